/**
 * Finds a time such as `sunset() + 3h` that leaves its day in some season. `hour()` begins again at midnight,
 * so a lamp that should burn until then goes off early in summer, long after its rule was tried.
 */
import { zoneOffsetMs } from "../../../core/time-zone.ts";
import { DAY_MS, HOUR_MS } from "../../../store/history/streams.ts";
import { sunTimesOf } from "../../control/expressions/sun.ts";
import type { Term } from "../../control/expressions/translation.ts";
import { termsIn } from "./comparisons.ts";
import type { RuleSettings } from "./site-model.ts";
import type { Report } from "./value-model.ts";

/** The sun's times are nearly the same in each year, so a day of each week of one year stands for all. */
const DAYS_MS = Array.from({ length: 52 }, (_, week) => Date.UTC(2026, 0, 4) + 7 * week * DAY_MS);

export function checkSunTimes(root: Term, { location, timeZone }: RuleSettings, report: Report): void {
  const shifted = termsIn(root)
    .filter(({ op, args }) => /^[<>]/.test(op) && args.some(({ text }) => text === "hour()"))
    .flatMap(({ args }) => args.flatMap((term) => shiftOf(term) ?? []));
  for (const { text, sun, hours } of location ? shifted : []) {
    const leavesDay = (dayMs: number): boolean => {
      const timeMs = location && sunTimesOf(location, timeZone, dayMs)[sun];
      if (timeMs === undefined) return false;
      const hour = (timeMs + zoneOffsetMs(timeZone, timeMs) - dayMs) / HOUR_MS + hours;
      return hours > 0 ? hour > 24 : hour < 0;
    };
    const wrapped = hours - 24 * Math.sign(hours);
    // The same time on the other side of midnight is the remedy, and each of the two leaves its day.
    const isHandled = shifted.some((other) => other.sun === sun && Math.abs(other.hours - wrapped) < 1e-6);
    if (isHandled || !DAYS_MS.some(leavesDay)) continue;
    const rest = `${sun}() ${wrapped < 0 ? "-" : "+"} ${Number(Math.abs(wrapped).toFixed(4))}h`;
    report(
      `${text} is ${hours > 0 ? "after" : "before"} midnight on some days, and hour() does not go beyond midnight; for the rest of that time, also compare with ${rest}`,
      true,
    );
  }
}

function shiftOf({ op, args, text }: Term) {
  const sun = (["sunrise", "sunset"] as const).find((one) => args.some((arg) => arg.text === `${one}()`));
  const { value, unit } = args.find((arg) => typeof arg.value === "number") ?? {};
  if (sun === undefined || typeof value !== "number" || (op !== "+" && op !== "-")) return undefined;
  return { text, sun, hours: (op === "-" ? -value : value) / (unit === "s" ? 3600 : 1) };
}
