import { expect, test } from "vitest";
import { unoDrained } from "../../../host/simulation/workloads/demo/uno-drain.ts";
import { ManualClock } from "../../support/manual-clock.ts";

/** The Uno is muted at 0, and polled from `fromMs` on. */
function drainedAt(fromMs: number, readingsMs: readonly number[]): number {
  const clock = new ManualClock();
  clock.nowMs = fromMs;
  const isDrained = unoDrained(clock, 0, () => readingsMs.filter((ms) => ms <= clock.nowMs).length);
  while (!isDrained()) clock.nowMs += 100;
  return clock.nowMs;
}

test("the thermometer's last reading is waited for, though the knob has long been quiet", () => {
  expect(drainedAt(100, [400, 1900])).toBe(3000);
});

test("readings that are still on their way are waited for, until a second has brought none", () => {
  expect(drainedAt(100, [2800, 3600])).toBe(4600);
  expect(drainedAt(10_000, [400])).toBe(11_000);
});
