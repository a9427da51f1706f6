/** The hours, days, weeks, months and years of a time zone. A week begins on Monday. A day can have 23 or 25 hours, and an hour 30 minutes. */
import { requestError } from "../../../../protocols/error.ts";
import { timeOfLocal, zoneOffsetMs } from "../../../core/time-zone.ts";
import {
  type ConsumptionQuery,
  PERIODS_MAX,
  type Period,
  type PeriodUnit,
  RELATIVE_PERIODS,
  type RelativePeriod,
} from "../../../model/service/consumption.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const WEEK_MS = 7 * DAY_MS;
const NAME_CHARS = { day: 10, month: 7, year: 4 };
const USUAL_COUNT: Readonly<Record<PeriodUnit, number>> = { hour: 24, day: 31, week: 12, month: 12 };

type Zone = string | undefined;
type CalendarUnit = PeriodUnit | "year";

/**
 * Returns the periods that a query names, without those in the future. The first and the last are cut to its range.
 * Throws REQUEST_INVALID.
 */
export function* eachPeriod(
  zone: Zone,
  { by = "day", from, to }: Pick<ConsumptionQuery, "by" | "from" | "to">,
  nowMs: number,
): Generator<Period> {
  const toMs = to === undefined ? Number.POSITIVE_INFINITY : periodNamed(zone, to, nowMs).toMs;
  const lastMs = Math.min(toMs - 1, nowMs);
  let fromMs = from === undefined ? startOf(zone, by, lastMs) : periodNamed(zone, from, nowMs).fromMs;
  if (from === undefined)
    for (let count = 1; count < USUAL_COUNT[by]; count += 1) fromMs = startOf(zone, by, fromMs - 1);
  else if (fromMs > lastMs) throw requestError(`The start, ${from}, is after the end or in the future.`);
  let count = 0;
  for (const period of periodsIn(zone, by, startOf(zone, by, fromMs), lastMs)) {
    if (count === PERIODS_MAX) {
      const message = `The range has more than ${PERIODS_MAX} ${by}s. Ask for a shorter range or for longer periods.`;
      throw requestError(message);
    }
    count += 1;
    yield cutPeriod(zone, period, { fromMs, toMs });
  }
}

/** Returns the part of a period that lies in a range. */
export function cutPeriod(zone: Zone, period: Period, range: Pick<Period, "fromMs" | "toMs">): Period {
  const fromMs = Math.max(period.fromMs, range.fromMs);
  const toMs = Math.min(period.toMs, range.toMs);
  if (fromMs === period.fromMs && toMs === period.toMs) return period;
  const days = new Set([fromMs, toMs - 1].map((ms) => nameOf(zone, "day", ms)));
  return { name: period.name, fromMs, toMs, cutTo: [...days].join(" to ") };
}

/** Returns whether the query's first day has not begun in the zone. */
export function startsLater(zone: Zone, { from }: Pick<ConsumptionQuery, "from">, nowMs: number): boolean {
  return from !== undefined && periodNamed(zone, from, nowMs).fromMs > nowMs;
}

/** Yields the periods from the one that begins at `firstMs` to the one that contains `lastMs`. */
export function* periodsIn(zone: Zone, by: CalendarUnit, firstMs: number, lastMs: number): Generator<Period> {
  for (let fromMs = firstMs; fromMs <= lastMs;) {
    const toMs = endOf(zone, by, fromMs);
    yield { name: nameOf(zone, by, fromMs), fromMs, toMs };
    fromMs = toMs;
  }
}

/** Returns the period that contains the time. */
export function periodAt(zone: Zone, by: CalendarUnit, timeMs: number): Period {
  const fromMs = startOf(zone, by, timeMs);
  return { name: nameOf(zone, by, fromMs), fromMs, toMs: endOf(zone, by, fromMs) };
}

/** Returns the start of the period that contains the time. */
export function startOf(zone: Zone, by: CalendarUnit, timeMs: number): number {
  const local = new Date(timeMs + zoneOffsetMs(zone, timeMs));
  const daysBack = by === "week" ? (local.getUTCDay() + 6) % 7 : 0;
  const day = by === "month" || by === "year" ? 1 : local.getUTCDate() - daysBack;
  const month = by === "year" ? 0 : local.getUTCMonth();
  let startMs = timeOfLocal(zone, Date.UTC(local.getUTCFullYear(), month, day));
  while (by === "hour" && endOf(zone, by, startMs) <= timeMs) startMs = endOf(zone, by, startMs);
  return startMs;
}

function endOf(zone: Zone, by: CalendarUnit, startMs: number): number {
  const localMs = startMs + zoneOffsetMs(zone, startMs);
  if (by === "hour") return startMs - localMs + (Math.floor(localMs / HOUR_MS) + 1) * HOUR_MS;
  if (by === "day" || by === "week")
    return timeOfLocal(zone, Math.floor(localMs / DAY_MS) * DAY_MS + (by === "day" ? DAY_MS : WEEK_MS));
  const local = new Date(localMs);
  return timeOfLocal(zone, Date.UTC(local.getUTCFullYear(), local.getUTCMonth() + (by === "year" ? 12 : 1)));
}

/** An hour's name has its offset from UTC, because one hour comes twice when daylight saving time ends. */
function nameOf(zone: Zone, by: CalendarUnit, startMs: number): string {
  const offsetMs = zoneOffsetMs(zone, startMs);
  const local = new Date(startMs + offsetMs).toISOString();
  if (by === "week") return nameOfWeek(startMs + offsetMs);
  if (by !== "hour") return local.slice(0, NAME_CHARS[by]);
  const offset = `${offsetMs < 0 ? "-" : "+"}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`;
  return `${local.slice(0, 10)} ${local.slice(11, 16)} ${offset}`;
}

/** Returns the period that a name such as 2026-03, 2026-W13 or last-week means. Throws REQUEST_INVALID. */
export function periodNamed(zone: Zone, typed: string, nowMs: number): Period {
  const text = typed.trim().toLowerCase().replace(" ", "-");
  if (Object.hasOwn(RELATIVE_PERIODS, text)) {
    const { unit, back } = RELATIVE_PERIODS[text as RelativePeriod];
    const present = periodAt(zone, unit, nowMs);
    return back === 0 ? present : periodAt(zone, unit, present.fromMs - 1);
  }
  const [, year, week, month, day] = /^(\d{4})(?:-w(\d\d)|-(\d\d)(?:-(\d\d))?)?$/.exec(text) ?? [];
  // The fourth of January is always in the first week.
  const localMs = Date.UTC(
    Number(year),
    Number(month ?? 1) - 1,
    week ? 7 * Number(week) - 3 : Number(day ?? 1),
  );
  const unit = week ? "week" : day ? "day" : month ? "month" : "year";
  const period = localMs >= 0 ? periodAt(zone, unit, timeOfLocal(zone, localMs)) : undefined;
  if (period?.name.toLowerCase() === text) return period;
  throw requestError(
    `"${typed.slice(0, 40)}" is not a day, week, month or year; write it like 2026-03-01, 2026-W09, 2026-03, 2026 or last-week.`,
  );
}

/** A week belongs to the year of its Thursday (ISO 8601). */
function nameOfWeek(mondayMs: number): string {
  const thursday = new Date(mondayMs + 3 * DAY_MS);
  const year = thursday.getUTCFullYear();
  const week = Math.floor((thursday.getTime() - Date.UTC(year, 0)) / WEEK_MS) + 1;
  return `${year}-W${String(week).padStart(2, "0")}`;
}
