/** A counter that was replaced must not be confused with one that was misread, nor the other way round. */
import { expect, test } from "vitest";
import { finish } from "../../../../host/core/steps.ts";
import { counterIncreases } from "../../../../host/gateway/services/consumption/counter.ts";
import { Pace } from "../../../../host/gateway/services/consumption/pace.ts";

const HOUR = 3_600_000;

test.each([
  ["a misread value", (hour: number) => (hour === 60 ? 1000 : 0), 99],
  ["a busy hour", (hour: number) => (hour >= 90 ? 65 : 0), 164],
])("%s is not taken for the return of a meter that was replaced", (_, extraAt, total) => {
  const samples = Array.from({ length: 100 }, (_, hour) => ({
    timeMs: hour * HOUR,
    value: (hour < 30 ? 100 + hour : hour - 29) + extraAt(hour),
  }));
  const increases = finish(
    counterIncreases(samples, {
      pace: finish(Pace.of(samples, false)),
      wrapsAt: undefined,
      dayStartOf: () => 0,
    }),
  );
  expect(increases.reduce((sum, { amount }) => sum + amount, 0)).toBe(total);
});

test("a new meter's misread values are left out, whatever the old meter showed", () => {
  const wrong = [];
  for (const oldHours of [50, 200, 600, 1500, 2200, 2500, 2700, 5000])
    for (const afterHours of [6, 30, 100, 220, 450]) {
      const samples = Array.from({ length: oldHours + 700 }, (_, hour) => ({
        timeMs: hour * HOUR,
        value:
          0.4 * (hour < oldHours ? hour : hour - oldHours + 1) + (hour === oldHours + afterHours ? 1000 : 0),
      }));
      const facts = { pace: finish(Pace.of(samples, false)), wrapsAt: undefined, dayStartOf: () => 0 };
      const total = finish(counterIncreases(samples, facts)).reduce((sum, { amount }) => sum + amount, 0);
      if (Math.abs(total - 0.4 * (samples.length - 1)) > 1e-6) wrong.push([oldHours, afterHours].join());
    }
  expect(wrong).toEqual([]);
});

test("a second new meter that overtakes the first within an hour loses nothing, and is marked", () => {
  const valueAt = (hour: number) => (hour < 18 ? hour : hour < 20 ? hour - 18 : hour + 5);
  const samples = Array.from({ length: 40 }, (_, hour) => ({ timeMs: hour * HOUR, value: valueAt(hour) }));
  const facts = { pace: finish(Pace.of(samples, false)), wrapsAt: undefined, dayStartOf: () => 0 };
  const increases = finish(counterIncreases(samples, facts));
  expect(increases.reduce((sum, { amount }) => sum + amount, 0)).toBe(17 + 44);
  expect(increases.find(({ amount }) => amount === 24)?.isUncertain).toBe(true);
});
