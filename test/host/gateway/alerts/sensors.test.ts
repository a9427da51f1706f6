/** The built-in checks, on devices whose metrics come in separate messages. */
import { expect, test } from "vitest";
import { builtInChecks, type Check } from "../../../../host/gateway/features/alerts/watches/checks.ts";
import { MINUTE_MS } from "../../../../host/gateway/features/alerts/watches/watch.ts";

test("a sensor is not stale for the time that its whole device was away", () => {
  const check = builtInChecks("temperature", "Cel")[0] as Check;
  const heardAt = (minute: number) =>
    check.verdict({ newestMs: minute * MINUTE_MS, nowMs: minute * MINUTE_MS });
  for (let minute = 0; minute <= 500; minute += 5) {
    check.add(20 + (minute % 2), minute * MINUTE_MS);
    heardAt(minute);
  }
  // Back after two hours, it tells of its relay first.
  expect([heardAt(620), heardAt(624)]).toEqual(["well", "well"]);
  for (let minute = 625; minute < 670; minute += 5) heardAt(minute);
  expect(heardAt(670)).toMatchObject({ code: "READING_STALE" });
});
