/** Only work that is slow by itself misses its deadline. */
import { expect, test } from "vitest";
import { DeadlineError, withDeadline } from "../../../host/io/deadline.ts";

const nothing = () => undefined;
const sleep = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
function compute(cpuMs = Number.POSITIVE_INFINITY) {
  const before = process.threadCpuUsage();
  while (process.threadCpuUsage(before).user / 1000 < cpuMs)
    for (let turn = 0; turn < 100_000; turn += 1) Math.random();
}

test("endless work is stopped", () => {
  expect(() => withDeadline(50, compute, nothing)).toThrow(DeadlineError);
});

test("work that is slow once, as in a garbage collection, gets another attempt", () => {
  const attempts = [compute];
  expect(withDeadline(100, () => attempts.shift()?.() ?? "done", nothing)).toBe("done");
});

test("work that waits for the processor is not charged for the reset", () => {
  const attempts = [sleep, sleep];
  const reset = () => compute(100);
  expect(withDeadline(100, () => attempts.shift()?.() ?? "done", reset)).toBe("done");
});
