/** The parts of a node are closed, whatever fails. */
import { expect, test, vi } from "vitest";
import { closeAll, closedOnFailure } from "../../../../host/server/machine/closers.ts";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";

test("every closer is called, and the first error is thrown", async () => {
  const last = vi.fn();
  await expect(closeAll([() => Promise.reject("first"), () => Promise.reject("second"), last])).rejects.toBe(
    "first",
  );
  await expect(closeAll([() => Promise.reject("only")])).rejects.toBe("only");
  await closeAll([last]);
  expect(last).toHaveBeenCalledTimes(2);
});

test.each([
  [100, 100],
  [9000, 3000],
])("a failed start whose part closes in %d ms is reported after %d ms", async (closeMs, expectedMs) => {
  const clock = new SimulatedClock();
  const close = () => new Promise<void>((resolve) => clock.alarm(closeMs, resolve));
  const failure = closedOnFailure(Promise.reject("no start"), [close], clock).catch((error) => [
    error,
    clock.monotonicMs(),
  ]);
  await clock.advance(10_000);
  expect(await failure).toEqual(["no start", expectedMs]);
});
