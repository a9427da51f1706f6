/**
 * Writes readings with their hourly roll-ups, and the newest value of each series.
 *
 * The hour that a series wrote last is *open*: its roll-up is in the series' row of fleet.latest, and not in
 * fleet.closed_hours. So a usual reading changes one row, in a table that does not grow with time. The view
 * fleet.hourly shows both. In the older layout (hourly-layout.ts), no hour is open. Every writer holds
 * the lock of the site's row.
 */

import { VALUE_MAX } from "../../gateway/services/forwarding/comparison/questions.ts";
import type { Total } from "../../store/history/entries.ts";
import { COPY_READINGS, copyData } from "./copy-data.ts";
import { arrayOf, type Query, storableJson, writeRows } from "./database.ts";
import { inIndexOrder } from "./index-order.ts";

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

interface Hour {
  readonly series: string;
  /** Hours since 1970. */
  readonly hour: number;
  count: number;
  sum: number;
  min: number;
  max: number;
  last: number;
  lastMs: number;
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
  { readings, series }: { readonly readings: readonly Reading[]; readonly series: readonly Series[] },
  sink: RawSink | undefined,
): Promise<Refusals> {
  const refusals: Refusals = (readings.length > 0 && (await sink?.(readings, query))) || new Map();
  const raw = sink === undefined ? readings : readings.filter((one) => one.isRepaired || refusals.has(one));
  if (raw.length > 0) await query(COPY_READINGS, [], copyData(inIndexOrder(raw, ({ of }) => of.series)));
  const { newest, others } = hoursOf(readings);
  if (series.length > 0 && (await isHourlyTable(query))) {
    await writeRows(query, LATEST, series);
    await writeRows(query, ADD_CLOSED, [...newest.values(), ...others]);
    return refusals;
  }
  const unusual = await writeUsual(query, series, newest);
  await writeRows(query, LATEST, unusual);
  const opening = unusual.flatMap((one) => newest.get(one) ?? []);
  const unusualIds = new Set(unusual.map((one) => one.series));
  const closing = [...opening, ...others.filter((one) => unusualIds.has(one.series))];
  if (closing.length > 0)
    await closeHours(query, "series = any($1::text::bigint[])", [arrayOf(closing, (one) => one.series)]);
  await writeRows(query, OPEN, opening);
  await writeRows(query, ADD_CLOSED, others);
  return refusals;
}

export async function isHourlyTable(query: Query): Promise<boolean> {
  return (
    (await query("select from pg_class where oid = 'fleet.hourly'::regclass and relkind <> 'v'")).length > 0
  );
}

/** Adds to the roll-ups of a series that has no open hour. */
export async function addHours(query: Query, series: string, totals: readonly Total[]): Promise<void> {
  await writeRows(
    query,
    ADD_CLOSED,
    totals.map((one) => ({ ...one, series, hour: Math.floor(one.lastMs / HOUR_MS) })),
  );
}

/** Moves the open hours of the series that meet a condition to fleet.closed_hours. */
export async function closeHours(query: Query, condition: string, values: readonly unknown[]): Promise<void> {
  await query(
    `with closed as (${CLOSE} where open_hour is not null and ${condition} ${MERGE_CLOSED} returning series)
     update fleet.latest set open_hour = null where series in (table closed)`,
    values,
  );
}

function hoursOf(readings: readonly Reading[]): {
  readonly newest: Map<Series, Hour>;
  readonly others: Hour[];
} {
  const [newest, others] = [new Map<Series, Hour>(), new Map<string, Hour>()];
  for (const { of, timeMs, value } of readings) {
    // A sum of huge values would overflow, and fail the whole publish.
    if (value === null || !(Math.abs(value) < VALUE_MAX)) continue;
    const [{ series }, hour] = [of, Math.floor(timeMs / HOUR_MS)];
    const isNewest = hour === Math.floor(of.ms / HOUR_MS);
    const known = isNewest ? newest.get(of) : others.get(`${series} ${hour}`);
    if (known === undefined) {
      const first = {
        series,
        hour,
        count: 1,
        sum: value,
        min: value,
        max: value,
        last: value,
        lastMs: timeMs,
      };
      if (isNewest) newest.set(of, first);
      else others.set(`${series} ${hour}`, first);
      continue;
    }
    known.count += 1;
    known.sum += value;
    known.min = Math.min(known.min, value);
    known.max = Math.max(known.max, value);
    if (timeMs >= known.lastMs) [known.last, known.lastMs] = [value, timeMs];
  }
  return { newest, others: [...others.values()] };
}

/**
 * Updates the known series whose readings continue their open hour or begin a later one. Returns the others.
 */
async function writeUsual(
  query: Query,
  series: readonly Series[],
  newest: ReadonlyMap<Series, Hour>,
): Promise<Series[]> {
  const { left = [], unusual = [] } = Object.groupBy(series, (one) => {
    const hour = newest.get(one);
    return hour?.lastMs === one.ms && hour.last === one.value ? "left" : "unusual";
  });
  let rest = inIndexOrder(left, (one) => one.series);
  for (const sql of [CONTINUE_HOUR, BEGIN_HOUR]) {
    if (rest.length === 0) break;
    const hours = rest.map((one) => newest.get(one) as Hour);
    // unnest() fills a short array up with nulls.
    const sums = hours.some(({ count }) => count > 1) ? hours : [];
    const units = new Map<string, number>();
    const [row] = await query<{ places: number[] | null }>(sql, [
      new BigInt64Array(hours.map((one) => BigInt(one.series))),
      new Float64Array(hours.map(({ lastMs }) => lastMs)),
      new Float64Array(hours.map(({ last }) => last)),
      new Float64Array(rest.map(({ unit }) => units.get(unit) ?? units.set(unit, units.size + 1).size)),
      ...(["count", "sum", "min", "max"] as const).map(
        (figure) => new Float64Array(sums.map((one) => one[figure])),
      ),
      JSON.parse(storableJson([...units.keys()])),
    ]);
    const places = row?.places ?? [];
    if (places.length === rest.length) return unusual;
    const done = new Set(places);
    rest = rest.filter((_, at) => !done.has(at + 1));
  }
  return [...unusual, ...rest];
}

const OPEN_COLUMNS = "open_hour, open_count, open_sum, open_min, open_max, open_last, open_last_ms";
const CLOSE = `insert into fleet.closed_hours as h select series, ${OPEN_COLUMNS} from fleet.latest`;
const MERGE_CLOSED = `on conflict (series, hour) do update set count = h.count + excluded.count, sum = h.sum + excluded.sum,
  min = least(h.min, excluded.min), max = greatest(h.max, excluded.max), last_ms = greatest(h.last_ms, excluded.last_ms),
  last = case when h.last_ms > excluded.last_ms then h.last else excluded.last end`;
/** "offset 0" has each expression calculated once. */
const USUAL = `(select id, ms, last, place, ($9::text[])[unit] as given_unit, to_timestamp(ms / 1000) as at,
    to_timestamp(floor(ms / ${HOUR_MS}) * 3600) as hour,
    coalesce(count, 1) as count, coalesce(sum, last) as sum, coalesce(min, last) as min, coalesce(max, last) as max
  from (select unnest($1::bigint[]) as id, unnest($2::float8[]) as ms, unnest($3::float8[]) as last, unnest($4::float8[]) as unit,
    unnest($5::float8[]) as count, unnest($6::float8[]) as sum, unnest($7::float8[]) as min, unnest($8::float8[]) as max,
    generate_series(1, cardinality($2)) as place) given offset 0) g`;
const CONTINUE_HOUR = `with done as (
    update fleet.latest set time = at, value = last, unit = given_unit, (${OPEN_COLUMNS}) =
      (hour, open_count + count, open_sum + sum, least(open_min, min), greatest(open_max, max), last, ms)
    from ${USUAL} where series = id and open_hour = hour and time <= at and open_last_ms <= ms returning place)
  select json_agg(place) as places from done`;
/** All parts of a statement see the rows as they were before it. */
const BEGIN_HOUR = `with done as (
    update fleet.latest set time = at, value = last, unit = given_unit, (${OPEN_COLUMNS}) = (hour, count, sum, min, max, last, ms)
    from ${USUAL} where series = id and open_hour < hour and time <= at
      and (select 1 from fleet.closed_hours c where c.series = id and c.hour = g.hour) is null returning series, place),
  closed as (${CLOSE} join done using (series) ${MERGE_CLOSED})
  select json_agg(place) as places from done`;
const GIVEN_HOURS = `select series, to_timestamp(hour * 3600) as hour, count, sum, min, max, last, "lastMs" as last_ms
  from json_to_recordset($1::text::json)
    as r(series bigint, hour float8, count int, sum float8, min float8, max float8, last float8, "lastMs" float8)`;
const ADD_CLOSED = `insert into fleet.closed_hours as h ${GIVEN_HOURS} ${MERGE_CLOSED}`;
const OPEN = `with given as (${GIVEN_HOURS}),
  taken as (delete from fleet.closed_hours h using given g where h.series = g.series and h.hour = g.hour returning h.*),
  merged as (
    select series, hour, sum(count) as count, sum(sum) as sum, min(min) as min, max(max) as max,
      (array_agg(last order by last_ms desc nulls last))[1] as last, max(last_ms) as last_ms
    from (table given union all table taken) parts group by 1, 2)
  update fleet.latest l set (${OPEN_COLUMNS}) = (hour, count, sum, min, max, last, last_ms) from merged where l.series = merged.series`;
/** A time in the future comes from a wrong clock, and must not keep later values out. */
const LATEST = `insert into fleet.latest as l
  select series, site, device, metric, unit, to_timestamp(ms / 1000), value from json_to_recordset($1::text::json)
    as r(series bigint, site text, device text, metric text, unit text, ms float8, value float8) order by 1
  on conflict (series) do update set unit = excluded.unit, time = excluded.time, value = excluded.value
  where excluded.time >= l.time or l.time > now() + interval '1 minute'`;
