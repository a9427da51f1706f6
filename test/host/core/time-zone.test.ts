/** Local times of time zones. The expected values are from the IANA database, as `zdump -v` prints it. */
import { expect, test } from "vitest";
import { isTimeZone, timeOfLocal, timesOfLocal, zoneOffsetMs } from "../../../host/core/time-zone.ts";

const at = (text: string): number => Date.parse(`${text}Z`);

test("offsets follow daylight saving time, and include half hours and quarters", () => {
  const hours = (zone: string, time: string): number => zoneOffsetMs(zone, at(time)) / 3_600_000;
  expect(hours("Europe/Berlin", "2026-03-29T00:59:59")).toBe(1);
  expect(hours("Europe/Berlin", "2026-03-29T01:00")).toBe(2);
  expect(hours("America/St_Johns", "2026-01-01T00:00")).toBe(-3.5);
  expect(hours("Asia/Kathmandu", "2026-01-01T00:00")).toBe(5.75);
  expect(hours("UTC", "2026-01-01T00:00")).toBe(0);
});

test("a repeated local time has two times, and a skipped one is moved forward", () => {
  expect(timesOfLocal("Europe/Berlin", at("2026-10-25T02:30"))).toEqual([
    at("2026-10-25T00:30"),
    at("2026-10-25T01:30"),
  ]);
  expect(timesOfLocal("Europe/Berlin", at("2026-03-29T02:30"))).toEqual([]);
  expect(timeOfLocal("Europe/Berlin", at("2026-03-29T02:30"))).toBe(at("2026-03-29T01:30"));
  expect(timeOfLocal("America/Santiago", at("2026-09-06T00:00"))).toBe(at("2026-09-06T04:00"));
});

test("only IANA names are time zones", () => {
  expect(["Europe/Berlin", "UTC", "Europe/Berlim", "+01:00", ""].filter(isTimeZone)).toEqual([
    "Europe/Berlin",
    "UTC",
  ]);
});
