/**
 * Applies the edits that sites make to their histories. fleet.records has the versions of each series'
 * replaced ranges, as the site has them, so the order of arrival does not matter. The caller locks the site.
 */
import { VALUE_MAX } from "../../gateway/services/forwarding/comparison/questions.ts";
import { startOf, type Total, wholeHours } from "../../store/history/entries.ts";
import { isSuperseded, newsIn, type Replaced, withNews } from "../../store/history/replaced.ts";
import { HOUR_MS, type Span } from "../../store/history/streams.ts";
import { msOf } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";
import { type Sorted, seriesOf } from "../storage/messages.ts";
import { addHours, closeHours } from "../storage/write-readings.ts";

type Telemetry = Sorted["telemetry"][number];
type Edit = NonNullable<Telemetry["edit"]>;

export async function replacedRanges(
  query: Query,
  series: readonly string[],
): Promise<Map<string, Replaced[]>> {
  if (series.length === 0) return new Map();
  const rows = await query<{ series: string; ranges: Replaced[] }>(
    "select key as series, value->'ranges' as ranges from fleet.records where kind = 'replaced' and key = any($1)",
    [[...new Set(series)]],
  );
  return new Map(rows.map((row) => [row.series, row.ranges]));
}

/** Empties the edit's range and adds its hours. Resolves with the readings that are to be written. */
export async function applyEdit(
  query: Query,
  site: string,
  message: Telemetry,
  edit: Edit,
): Promise<Telemetry["readings"]> {
  const { device, storedMs } = message;
  const { metric, unit, fromMs, toMs, version } = edit;
  const series = seriesOf(site, device, metric);
  const [{ ranges = [], newestMs = 0 } = {}] = await query<{ ranges?: Replaced[]; newestMs?: number }>(
    `select value->'ranges' as ranges, value->'newestMs' as "newestMs" from fleet.records where kind = 'replaced' and key = $1`,
    [series],
  );
  // An edit that was overtaken may erase a later import. With a lower version, the comparison sends it again.
  const isOvertaken = storedMs !== undefined && storedMs < newestMs;
  const news = edit.replaces
    ? newsIn([{ fromMs, toMs, version: version - Number(isOvertaken) }], ranges)
    : [];
  await closeHours(query, "series = $1", [series]);
  for (const range of news) await erase(query, series, range, edit);
  await query(SAVE, [
    series,
    JSON.stringify({ ranges: withNews(ranges, news), newestMs: Math.max(storedMs ?? 0, newestMs) }),
  ]);
  if (news.length > 0)
    await query(
      `insert into fleet.records as r values ('replaced until', $1, to_json($2::float8))
       on conflict (kind, key) do update set value = excluded.value where r.value::text::float8 < $2`,
      [site, toMs],
    );
  const hours = edit.hours.filter(({ lastMs }) => !isSuperseded(ranges, lastMs, version));
  await addHours(query, series, hours);
  const last = hours.at(-1);
  if (last !== undefined) await query(LATEST, [series, site, device, metric, unit, last.lastMs, last.last]);
  const held = await query<{ ms: number }>(
    `select ${msOf("time")} as ms from fleet.readings where ${IN_RANGE}`,
    [series, fromMs, toMs],
  );
  const times = new Set(held.map(({ ms }) => ms));
  return message.readings.filter(({ timeMs }) => !times.has(timeMs));
}

async function erase(query: Query, series: string, range: Span, edit: Edit): Promise<void> {
  const hours = wholeHours(range);
  const rest: Total[] = [];
  for (const hourMs of new Set(
    [range.fromMs, range.toMs].filter((ms) => ms % HOUR_MS !== 0).map((ms) => startOf(ms, HOUR_MS)),
  )) {
    const isKept = await hasRawHour(query, series, hourMs);
    rest.push(
      ...(isKept
        ? await query<Total>(REST, [series, hourMs, hourMs + HOUR_MS, range.fromMs, range.toMs])
        : (edit.rest ?? []).filter(({ lastMs }) => startOf(lastMs, HOUR_MS) === hourMs)),
    );
  }
  await query(`delete from fleet.readings where ${IN_RANGE}`, [series, range.fromMs, range.toMs]);
  await query(
    `delete from fleet.closed_hours where series = $1 and hour >= ${timeOf("$2")} and hour < ${timeOf("$3")}`,
    [series, hours.fromMs, hours.toMs],
  );
  await addHours(query, series, rest);
  await query(FALL_BACK, [series, range.fromMs, range.toMs]);
}

/** Resolves with whether the table of raw readings has all that the hour's roll-up has counted. */
export async function hasRawHour(query: Query, series: string, hourMs: number): Promise<boolean> {
  const lacking = await query(
    `select from fleet.hourly where series = $1 and hour = ${timeOf("$2")} and count > (select count(*) ${COUNTED})`,
    [series, hourMs, hourMs + HOUR_MS],
  );
  return lacking.length === 0;
}

const timeOf = (ms: string): string => `to_timestamp(${ms}::float8 / 1000)`;
const IN_RANGE = `series = $1 and time >= ${timeOf("$2")} and time < ${timeOf("$3")}`;
const COUNTED = `from fleet.readings where ${IN_RANGE} and abs(value) < ${VALUE_MAX}`;
const REST = `select count(*)::int as count, sum(value), min(value), max(value),
    (array_agg(value order by time desc))[1] as last, ${msOf("max(time)")} as "lastMs"
  ${COUNTED} and (time < ${timeOf("$4")} or time >= ${timeOf("$5")}) having count(*) > 0`;
const SAVE = `insert into fleet.records values ('replaced', $1, $2::text::json)
  on conflict (kind, key) do update set value = excluded.value`;
const LATEST = `insert into fleet.latest as l values ($1, $2, $3, $4, $5, ${timeOf("$6")}, $7)
  on conflict (series) do update set time = excluded.time, value = excluded.value where excluded.time > l.time`;
/** Gives a series whose newest reading has gone the one before, or removes the series if there is none. */
const FALL_BACK = `with newest as (
    select coalesce(to_timestamp(last_ms / 1000), hour) as at, coalesce(last, sum / count) as last
    from fleet.closed_hours where series = $1 and count > 0 order by hour desc limit 1),
  emptied as (delete from fleet.latest where ${IN_RANGE} and not exists (table newest))
  update fleet.latest set time = at, value = last from newest where ${IN_RANGE}`;
