/** Writes readings with their hourly roll-ups, and the newest value of each series. */
import { arrayOf, type Query, writeRows } from "./database.ts";

const HOUR_MS = 3_600_000;

export interface Series {
  readonly series: string;
  readonly site: string;
  readonly device: string;
  readonly metric: string;
  /** Those of the newest value. */
  unit: string;
  ms: number;
  value: number | null;
}

export interface Reading {
  readonly of: Series;
  readonly timeMs: number;
  readonly value: number | null;
  /** A number that is the same whenever this reading comes, and differs for the others of its message. */
  readonly nonce: number;
  /** The key of the clock that gave the time, if the site may correct it (clocks.ts). */
  readonly clock?: string | undefined;
  readonly isTimeEstimated?: boolean;
  /** Its site is sending its log again. */
  readonly isResent?: boolean;
  /** It comes from its site's history, and not in a message. */
  readonly isRepaired?: boolean;
}

/** The readings that another store has refused for good, with its reasons. */
export type Refusals = ReadonlyMap<Reading, string>;

/** Takes the raw readings in place of the table, within their transaction. It must tolerate repetitions. */
export type RawSink = (readings: readonly Reading[], query: Query) => Promise<Refusals>;

/**
 * With a sink, the table gets only the readings that the sink refuses, so that they are not lost, and the
 * repaired ones, so that they are recognised later (repeats.ts).
 */
export async function writeReadings(
  query: Query,
  readings: readonly Reading[],
  sink: RawSink | undefined,
): Promise<Refusals> {
  if (readings.length === 0) return new Map();
  const refusals: Refusals = (await sink?.(readings, query)) ?? new Map();
  // unnest() fills a short array up with nulls.
  const flags = (isSet: (reading: Reading) => boolean | undefined): string =>
    readings.some(isSet) ? arrayOf(readings, (reading) => (isSet(reading) ? 1 : "null")) : "{}";
  await query(READINGS, [
    arrayOf(readings, ({ of }) => of.series),
    arrayOf(readings, ({ timeMs }) => timeMs),
    arrayOf(readings, ({ value }) => value ?? "null"),
    arrayOf(readings, ({ clock }) => clock ?? "null"),
    flags(({ isTimeEstimated }) => isTimeEstimated),
    flags(({ isRepaired }) => isRepaired),
    flags((reading) => refusals.has(reading)),
    sink === undefined,
  ]);
  return refusals;
}

export async function writeLatest(query: Query, series: readonly Series[]): Promise<void> {
  await writeRows(query, LATEST, series);
}

/** A sum of huge values would overflow, and fail the whole publish. */
const READINGS = `with given as (
    select unnest($1::text::bigint[]) as series, unnest($2::text::float8[]) as ms, unnest($3::text::float8[]) as value,
      unnest($4::text::bigint[]) as clock, unnest($5::text::boolean[]) as guess, unnest($6::text::boolean[]) as repaired,
      unnest($7::text::boolean[]) as refused),
  raw as (
    insert into fleet.readings select series, to_timestamp(ms / 1000), value, clock, guess, repaired from given
    where $8 or repaired or refused)
  insert into fleet.hourly as h
  select series, to_timestamp(floor(ms / ${HOUR_MS}) * 3600), count(*), sum(value), min(value), max(value)
  from given where abs(value) < 1e290 group by 1, 2 order by 1, 2
  on conflict (series, hour) do update set count = h.count + excluded.count, sum = h.sum + excluded.sum,
    min = least(h.min, excluded.min), max = greatest(h.max, excluded.max)`;
/** A time in the future comes from a wrong clock, and must not keep later values out. */
const LATEST = `insert into fleet.latest as l
  select series, site, device, metric, unit, to_timestamp(ms / 1000), value from json_to_recordset($1::text::json)
    as r(series bigint, site text, device text, metric text, unit text, ms float8, value float8) order by 1
  on conflict (series) do update set unit = excluded.unit, time = excluded.time, value = excluded.value
  where excluded.time >= l.time or l.time > now() + interval '1 minute'`;
