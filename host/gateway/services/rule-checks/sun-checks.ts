/**
 * Checks the comparisons of `hour()` with the sun's times, on the days of a whole year. `hour()` begins again at
 * midnight. So a lamp that should burn until `sunset() + 3h` goes off early in summer, long after its rule was tried.
 */
import { zoneOffsetMs } from "../../../core/time-zone.ts";
import { DAY_MS, HOUR_MS } from "../../../store/history/streams.ts";
import { sunTimesOf } from "../../control/expressions/sun.ts";
import type { Term } from "../../control/expressions/translation.ts";
import { partsOfChain, termsIn } from "./comparisons.ts";
import type { RuleSettings } from "./site-model.ts";
import type { Report } from "./value-model.ts";

/** The sun's times are nearly the same in each year, so a day of each week of one year stands for all. */
const DAYS_MS = Array.from({ length: 52 }, (_, week) => Date.UTC(2026, 0, 4) + 7 * week * DAY_MS);

/** A site without a location is checked with these hours. */
const EQUINOX = { sunrise: 6, sunset: 18 } as const;

/** The sunrise or the sunset, and the hours that are added to it. */
interface SunTime {
  readonly text: string;
  readonly sun: keyof typeof EQUINOX;
  readonly hours: number;
}

export function checkSunTimes(root: Term, settings: RuleSettings, report: Report): void {
  const all = termsIn(root);
  for (const term of all)
    if (term.op === "&&" && isEmptyRange(partsOfChain(term, all), settings))
      report(`${term.text} is never true; did you mean to join the comparisons with "or"?`);
  if (settings.location) checkMidnight(all, settings, report);
}

/** Returns whether these comparisons ask for a time that begins after its end, on every day. */
function isEmptyRange(parts: readonly Term[], settings: RuleSettings): boolean {
  const ordered = parts.map(({ op, args }) =>
    op.startsWith("<") ? args : op.startsWith(">") ? args.toReversed() : [],
  );
  const limitsAt = (side: 0 | 1): SunTime[] =>
    ordered.flatMap((sides) => (sides[1 - side]?.text === "hour()" && sunTimeOf(sides[side] as Term)) || []);
  const isAlwaysLater = (start: SunTime, end: SunTime): boolean =>
    !DAYS_MS.some((dayMs) => hourOf(start, settings, dayMs) <= hourOf(end, settings, dayMs));
  return limitsAt(0).some((start) => limitsAt(1).some((end) => isAlwaysLater(start, end)));
}

function checkMidnight(all: readonly Term[], settings: RuleSettings, report: Report): void {
  const shifted = all
    .filter(({ op, args }) => /^[<>]/.test(op) && args.some(({ text }) => text === "hour()"))
    .flatMap(({ args }) => args.flatMap((term) => sunTimeOf(term) ?? []))
    .filter(({ hours }) => hours !== 0);
  for (const time of shifted) {
    const { text, sun, hours } = time;
    const leavesDay = (dayMs: number): boolean =>
      hours > 0 ? hourOf(time, settings, dayMs) > 24 : hourOf(time, settings, dayMs) < 0;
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

/** Returns NaN for a day on which the sun does not rise or set. */
function hourOf({ sun, hours }: SunTime, { location, timeZone }: RuleSettings, dayMs: number): number {
  if (location === undefined) return EQUINOX[sun] + hours;
  const timeMs = sunTimesOf(location, timeZone, dayMs)[sun];
  return timeMs === undefined
    ? Number.NaN
    : (timeMs + zoneOffsetMs(timeZone, timeMs) - dayMs) / HOUR_MS + hours;
}

function sunTimeOf(term: Term): SunTime | undefined {
  const { op, args, text } = term;
  const sun = (["sunrise", "sunset"] as const).find((one) =>
    [term, ...args].some((it) => it.text === `${one}()`),
  );
  if (sun === undefined) return undefined;
  if (text === `${sun}()`) return { text, sun, hours: 0 };
  const { value, unit } = args.find((arg) => typeof arg.value === "number") ?? {};
  if (typeof value !== "number" || (op !== "+" && op !== "-")) return undefined;
  return { text, sun, hours: (op === "-" ? -value : value) / (unit === "s" ? 3600 : 1) };
}
