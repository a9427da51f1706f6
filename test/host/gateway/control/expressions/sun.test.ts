/** sunrise() and sunset() against published times, and where the sun does not rise or set. */
import { expect, test } from "vitest";
import { clockValueAt } from "../../../../../host/gateway/control/expressions/clock-values.ts";

const place = (timeZone: string, latitude: number, longitude: number) => ({
  timeZone,
  location: { latitude, longitude },
});
const REYKJAVIK = place("Atlantic/Reykjavik", 64.14, -21.9);
const TROMSO = place("Europe/Oslo", 69.65, 18.96);

function minutesAt(site: typeof TROMSO, time: string): readonly number[] {
  return (["sunrise", "sunset"] as const).map((kind) =>
    Math.round(60 * Number(clockValueAt(kind, site, Date.parse(time)))),
  );
}

test.each([
  ["2026-06-21T00:01Z", 2 * 60 + 55, 24 * 60 + 4],
  ["2026-12-21T23:59Z", 11 * 60 + 21, 15 * 60 + 30],
])("at %s, Reykjavík's times are within a minute of the published ones", (time, ...published) => {
  for (const [at, minutes] of minutesAt(REYKJAVIK, time).entries())
    expect(Math.abs(minutes - Number(published[at]))).toBeLessThanOrEqual(1);
});

test("every hour of a polar day lies between sunrise and sunset, and none of a polar night", () => {
  expect(minutesAt(TROMSO, "2026-06-21T12:00Z")).toEqual([0, 1440]);
  expect(minutesAt(TROMSO, "2026-12-21T12:00Z")).toEqual([1440, 0]);
});

test("the times are those of the local day, also beyond the date line", () => {
  const minutes = minutesAt(place("Pacific/Kiritimati", 1.87, -157.4), "2026-03-20T00:10+14:00");
  expect(minutes.map((one) => Math.floor(one / 60))).toEqual([6, 18]);
});
