/** A window over a series that comes and goes is as full as it will ever be. */
import { expect, test } from "vitest";
import { Coverage } from "../../../../../host/gateway/control/expressions/coverage.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const START = 1000 * 24 * HOUR;

/** The series had a reading each minute in the `awake` hours, and in the first `minutes` of the hour `now`. */
function isFull(windowHours: number, awake: readonly number[], now: number, minutes: number): boolean {
  const points = awake.map((hour) => ({ timeMs: START + hour * HOUR, count: 60 }));
  const host = { history: { newest: () => ({ points }) } };
  const source = { series: { name: "flow" }, device: "pump", resets: 0 };
  const coverage = new Coverage(host as never, source as never, windowHours * HOUR, 5 * MINUTE);
  const sinceMs = START + now * HOUR;
  return coverage.isFull(sinceMs + minutes * MINUTE, { knownMs: minutes * MINUTE, firstMs: sinceMs });
}

const DAY_LONG = Array.from({ length: 30 }, (_, hour) => hour);

test.each([
  ["a pump that runs every five hours", 2, [0, 5], 10, 15, true],
  ["that pump just after its start", 2, [0, 5], 10, 5, false],
  ["that pump on its second day", 2, [0, 5, 10, 15, 20, 25], 30, 15, true],
  ["a new device after its first outage", 2, [0], 10, 15, false],
  ["a device that is younger than the window", 48, [0, 5], 10, 59, false],
  ["a steady device after a second outage", 2, DAY_LONG.filter((hour) => hour !== 9), 32, 55, false],
] as const)("%s", (_, windowHours, awake, now, minutes, expected) => {
  expect(isFull(windowHours, awake, now, minutes)).toBe(expected);
});
