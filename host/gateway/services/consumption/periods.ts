/** The hours, days and months of a time zone. A day can have 23 or 25 hours, and an hour 30 minutes. */
import { requestError } from "../../../../protocols/error.ts";
import { timeOfLocal, zoneOffsetMs } from "../../../core/time-zone.ts";
import {
  type ConsumptionQuery,
  PERIODS_MAX,
  type Period,
  type PeriodUnit,
} from "../../../model/service/consumption.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const USUAL_COUNT: Readonly<Record<PeriodUnit, number>> = { hour: 24, day: 31, month: 12 };

type Zone = string | undefined;

/** Returns the periods that a query names, without those in the future. Throws REQUEST_INVALID. */
export function* eachPeriod(
  zone: Zone,
  { by = "day", from, to }: Pick<ConsumptionQuery, "by" | "from" | "to">,
  nowMs: number,
): Generator<Period> {
  const lastMs = Math.min(to === undefined ? nowMs : spanOf(zone, to).toMs - 1, nowMs);
  let fromMs = startOf(zone, by, from === undefined ? lastMs : spanOf(zone, from).fromMs);
  if (from === undefined)
    for (let count = 1; count < USUAL_COUNT[by]; count += 1) fromMs = startOf(zone, by, fromMs - 1);
  else if (spanOf(zone, from).fromMs > lastMs)
    throw requestError(`The start, ${from}, is after the end or in the future.`);
  let count = 0;
  for (const period of periodsIn(zone, by, fromMs, lastMs)) {
    if (count === PERIODS_MAX) {
      const message = `The range has more than ${PERIODS_MAX} ${by}s. Ask for a shorter range or for longer periods.`;
      throw requestError(message);
    }
    count += 1;
    yield period;
  }
}

/** Returns whether the query's first day has not begun in the zone. */
export function startsLater(zone: Zone, { from }: Pick<ConsumptionQuery, "from">, nowMs: number): boolean {
  return from !== undefined && spanOf(zone, from).fromMs > nowMs;
}

/** Yields the periods from the one that begins at `firstMs` to the one that contains `lastMs`. */
export function* periodsIn(zone: Zone, by: PeriodUnit, firstMs: number, lastMs: number): Generator<Period> {
  for (let fromMs = firstMs; fromMs <= lastMs; ) {
    const toMs = endOf(zone, by, fromMs);
    yield { name: nameOf(zone, by, fromMs), fromMs, toMs };
    fromMs = toMs;
  }
}

/** Returns the period that contains the time. */
export function periodAt(zone: Zone, by: PeriodUnit, timeMs: number): Period {
  const fromMs = startOf(zone, by, timeMs);
  return { name: nameOf(zone, by, fromMs), fromMs, toMs: endOf(zone, by, fromMs) };
}

/** Returns the start of the period that contains the time. */
export function startOf(zone: Zone, by: PeriodUnit, timeMs: number): number {
  const local = new Date(timeMs + zoneOffsetMs(zone, timeMs));
  const day = by === "month" ? 1 : local.getUTCDate();
  let startMs = timeOfLocal(zone, Date.UTC(local.getUTCFullYear(), local.getUTCMonth(), day));
  while (by === "hour" && endOf(zone, by, startMs) <= timeMs) startMs = endOf(zone, by, startMs);
  return startMs;
}

function endOf(zone: Zone, by: PeriodUnit, startMs: number): number {
  const localMs = startMs + zoneOffsetMs(zone, startMs);
  if (by === "hour") return startMs - localMs + (Math.floor(localMs / HOUR_MS) + 1) * HOUR_MS;
  if (by === "day") return timeOfLocal(zone, (Math.floor(localMs / DAY_MS) + 1) * DAY_MS);
  const local = new Date(localMs);
  return timeOfLocal(zone, Date.UTC(local.getUTCFullYear(), local.getUTCMonth() + 1));
}

/** An hour's name has its offset from UTC, because one hour comes twice when daylight saving time ends. */
function nameOf(zone: Zone, by: PeriodUnit, startMs: number): string {
  const offsetMs = zoneOffsetMs(zone, startMs);
  const local = new Date(startMs + offsetMs).toISOString();
  if (by !== "hour") return local.slice(0, by === "day" ? 10 : 7);
  const offset = `${offsetMs < 0 ? "-" : "+"}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`;
  return `${local.slice(0, 10)} ${local.slice(11, 16)} ${offset}`;
}

function spanOf(zone: Zone, text: string): Pick<Period, "fromMs" | "toMs"> {
  const [, year, month, day] = /^(\d{4})(?:-(\d\d)(?:-(\d\d))?)?$/.exec(text.trim()) ?? [];
  const first = new Date(Date.UTC(Number(year), Number(month ?? 1) - 1, Number(day ?? 1)));
  if (!(first.getTime() >= 0) || !first.toISOString().startsWith(text.trim())) {
    const message = `"${text.slice(0, 40)}" is not a day, month or year; write it like 2026-03-01, 2026-03 or 2026.`;
    throw requestError(message);
  }
  const nextMs = day === undefined ? Date.UTC(Number(year), Number(month ?? 12)) : first.getTime() + DAY_MS;
  return { fromMs: timeOfLocal(zone, first.getTime()), toMs: timeOfLocal(zone, nextMs) };
}
