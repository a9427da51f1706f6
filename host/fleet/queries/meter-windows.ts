/**
 * Chooses the part of a meter's history that explains a period, so that a report's cost does not grow with
 * the meter's age. It is the period's quarter of the year, and on each side twice as many hours with a change
 * as the longest fault has changes. It never depends on the report's range.
 */
import { FAULT_CHANGES_MAX } from "../../gateway/services/consumption/counter.ts";
import type { Period } from "../../model/service/consumption.ts";
import type { Span } from "../../store/history/streams.ts";
import type { Query } from "../storage/database.ts";
import { msOf } from "./queries.ts";

const CHANGED_HOURS = 2 * FAULT_CHANGES_MAX;
const QUARTER_MONTHS = 3;
const END_MS = Date.UTC(9999, 0);

export interface MeterWindow extends Span {
  /** Its first and last period. */
  readonly first: Period;
  last: Period;
}

export async function meterWindows(
  query: Query,
  series: string,
  periods: readonly Period[],
): Promise<MeterWindow[]> {
  const windows: MeterWindow[] = [];
  for (const [month, own] of Map.groupBy(periods, firstMonthOf)) {
    const seconds = [month, month + QUARTER_MONTHS].map((one) => Date.UTC(2000, one) / 1000);
    const span = (await query<Span>(EDGES, [series, ...seconds]))[0] as Span;
    const last = own.at(-1) as Period;
    const before = windows.at(-1);
    if (before?.fromMs === span.fromMs && before.toMs === span.toMs) before.last = last;
    else windows.push({ ...span, first: own[0] as Period, last });
  }
  return windows;
}

/** Returns the first month of a period's quarter, counted from January 2000. */
function firstMonthOf(period: Period): number {
  // The name of a week has no month.
  const name = period.name.includes("W") ? new Date(period.toMs).toISOString() : period.name;
  const month = (Number(name.slice(0, 4)) - 2000) * 12 + Number(name.slice(5, 7)) - 1;
  return Math.floor(month / QUARTER_MONTHS) * QUARTER_MONTHS;
}

const edge = (side: string, order: string): string => `(select ${msOf("hour")} from (
    select hour, max <> lag(max) over (order by hour ${order}) as has_changed from fleet.closed_hours where series = $1 and hour ${side}) h
  where has_changed order by hour ${order} offset ${CHANGED_HOURS} limit 1)`;
const EDGES = `select coalesce(${edge("< to_timestamp($2)", "desc")}, 0) as "fromMs",
  coalesce(${edge(">= to_timestamp($3)", "asc")}, ${END_MS}) as "toMs"`;
