/**
 * Writes sites' messages within one transaction. Every statement locks its rows in the order of their keys,
 * so that two instances do not deadlock.
 */

import { hash } from "node:crypto";
import { ClockUses } from "./clocks.ts";
import { type Query, storableJson } from "./database.ts";
import { recoverLostCommits } from "./lost-commits.ts";
import { type Sorted, seriesOf, wordsOf } from "./messages.ts";

const REJECTED_KEPT = 100;
const WORDS_MAX = 64;
const HOUR_MS = 3_600_000;
/** A backlog below this is the usual wait for the next batch. */
const BACKLOG_BYTES_MIN = 1024 * 1024;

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
}

/** Takes the raw readings in place of the table. It must tolerate repetitions. */
export type RawSink = (readings: readonly Reading[]) => Promise<void>;

/** Resolves with the sites that the database did not know. */
export async function writeMessages(
  query: Query,
  all: readonly Sorted[],
  sink?: RawSink,
): Promise<ReadonlySet<string>> {
  const fresh = await withoutRepeats(query, all);
  const known = new Map<string, Series>();
  const note = (
    site: string,
    device: string,
    { metric, unit, timeMs: ms, value }: Sorted["telemetry"][0]["readings"][0],
  ): Series => {
    const key = `${site}/${device}/${metric}`;
    const series = known.get(key) ?? {
      series: seriesOf(site, device, metric),
      site,
      device,
      metric,
      unit,
      ms,
      value,
    };
    known.set(key, ms >= series.ms ? Object.assign(series, { unit, ms, value }) : series);
    return series;
  };
  const [readings, events]: [Reading[], object[]] = [[], []];
  const clocks = new ClockUses();
  for (const { id, site, message, values } of fresh) {
    const first = Number.parseInt(id.slice(0, 8), 16);
    const timesMs = values === undefined ? [message.timeMs] : values.map(({ timeMs }) => timeMs);
    const clock = message.clock && clocks.add(site, message.clock, timesMs);
    for (const [at, one] of (values ?? []).entries())
      readings.push({
        of: note(site, message.device, one),
        timeMs: one.timeMs,
        value: one.value,
        nonce: first + at,
        clock,
        isTimeEstimated: "isTimeEstimated" in message && message.isTimeEstimated,
      });
    if (values === undefined || "histogram" in message) events.push({ site, message });
  }
  for (const { from, status } of all)
    for (const { device, values = {} } of status)
      for (const [metric, one] of Object.entries(values)) note(from, device, { ...one, metric });
  if (readings.length > 0) await writeReadings(query, readings, sink);
  await writeRows(query, LATEST, [...known.values()]);
  await writeRows(query, EVENTS, events);
  for (const { from, clock: moves } of all)
    for (const one of moves.flatMap((move) => move.clocks)) clocks.add(from, one, []);
  await clocks.write(query);
  await writePresent(query, all);
  await recoverLostCommits(
    query,
    all.map(({ from }) => from),
  );
  return writeSites(query, all);
}

async function withoutRepeats(query: Query, all: readonly Sorted[]) {
  const stored = all
    .flatMap(({ from: site, telemetry, event }) => [
      ...telemetry.map((message) => ({ site, message, values: message.readings })),
      ...event.map((message) => ({ site, message, values: undefined })),
    ])
    .map((one) => Object.assign(one, { id: hash("sha256", `${one.site}/${one.message.id}`).slice(0, 32) }));
  if (stored.length === 0) return [];
  const [row] = await query<{ ids: string | null }>(
    `with added as (
       insert into fleet.message_ids (id) select unnest($1::text::uuid[]) order by 1 on conflict do nothing returning id)
     select string_agg(id::text, ',') as ids from added`,
    [arrayOf(stored, ({ id }) => id)],
  );
  const added = new Set(row?.ids?.replaceAll("-", "").split(","));
  return stored.filter(({ id }) => added.delete(id));
}

async function writeReadings(
  query: Query,
  readings: readonly Reading[],
  sink: RawSink | undefined,
): Promise<void> {
  const raw =
    ", raw as (insert into fleet.readings select series, to_timestamp(ms / 1000), value, clock, guess from given)";
  await sink?.(readings);
  // A sum of huge values would overflow, and fail the whole publish.
  await query(
    `with given as (
       select unnest($1::text::bigint[]) as series, unnest($2::text::float8[]) as ms, unnest($3::text::float8[]) as value,
         unnest($4::text::bigint[]) as clock, unnest($5::text::boolean[]) as guess)
     ${sink === undefined ? raw : ""}
     insert into fleet.hourly as h
     select series, to_timestamp(floor(ms / ${HOUR_MS}) * 3600), count(*), sum(value), min(value), max(value)
     from given where abs(value) < 1e290 group by 1, 2 order by 1, 2
     on conflict (series, hour) do update set count = h.count + excluded.count, sum = h.sum + excluded.sum,
       min = least(h.min, excluded.min), max = greatest(h.max, excluded.max)`,
    [
      arrayOf(readings, ({ of }) => of.series),
      arrayOf(readings, ({ timeMs }) => timeMs),
      arrayOf(readings, ({ value }) => value ?? "null"),
      arrayOf(readings, ({ clock }) => clock ?? "null"),
      arrayOf(readings, ({ isTimeEstimated }) => (isTimeEstimated ? 1 : "null")),
    ],
  );
}

/** A time in the future comes from a wrong clock, and must not keep later values out. */
const LATEST = `insert into fleet.latest as l
  select series, site, device, metric, unit, to_timestamp(ms / 1000), value from json_to_recordset($1::text::json)
    as r(series bigint, site text, device text, metric text, unit text, ms float8, value float8) order by 1
  on conflict (series) do update set unit = excluded.unit, time = excluded.time, value = excluded.value
  where excluded.time >= l.time or l.time > now() + interval '1 minute'`;
const EVENTS = `insert into fleet.events
  select site, message->>'device', message->>'type', coalesce(to_timestamp((message->>'timeMs')::float8 / 1000), now()), message
  from json_to_recordset($1::text::json) as r(site text, message jsonb)`;
const DEVICES = `insert into fleet.devices as d
  select distinct on (site, device) site, device, presence, to_timestamp(ms / 1000), status, words
  from json_to_recordset($1::text::json) as r(site text, device text, presence text, ms float8, status jsonb, words text[])
  order by site, device, ms desc
  on conflict (site, device) do update set presence = excluded.presence, reported_at = excluded.reported_at,
    status = excluded.status, words = excluded.words
  where excluded.reported_at >= d.reported_at or d.reported_at > now() + interval '1 minute'`;
/** An alert that has ended stays so, in whichever order its messages come. */
const ALERTS = `insert into fleet.alerts as a
  select distinct on (1, 2, 3) site, alert->>'id', to_timestamp((alert->>'raisedMs')::float8 / 1000),
    to_timestamp((alert->>'clearedMs')::float8 / 1000), alert
  from json_to_recordset($1::text::json) as r(site text, alert jsonb, place int) order by 1, 2, 3, 4, place desc
  on conflict (site, id, raised) do update set cleared = excluded.cleared, alert = excluded.alert
  where not a.alert ? 'clearedMs'`;
const SITES = `insert into fleet.sites as s (site, health, rejected)
  select * from json_to_recordset($1::text::json) as r(site text, health jsonb, rejected int) order by 1
  on conflict (site) do update set last_seen = now(), health = s.health || excluded.health,
    rejected = s.rejected + excluded.rejected,
    backlog_growing_since = case when excluded.health = '{}' then s.backlog_growing_since
      when (excluded.health->>'backlogBytes')::float8 >= greatest((s.health->>'backlogBytes')::float8, ${BACKLOG_BYTES_MIN})
      then coalesce(s.backlog_growing_since, now()) end
  returning site, xmax = 0 as "isNew"`;
const REJECTED = `insert into fleet.rejected (site, reason, beginning)
  select * from json_to_recordset($1::text::json) as r(site text, reason text, beginning text)`;

async function writePresent(query: Query, all: readonly Sorted[]): Promise<void> {
  const devices = all.flatMap(({ from: site, status: messages }) =>
    messages.map(({ type, device, presence, timeMs: ms, values, ...status }) => {
      const { label, place, app, tags } = status;
      const words = presence === "removed" ? [] : wordsOf([device, site, label, place, app, tags].join());
      return { site, device, presence, ms, status, words: words.slice(0, WORDS_MAX) };
    }),
  );
  await writeRows(query, DEVICES, devices);
  const alerts = all.flatMap(({ from: site, alert: messages }) =>
    messages.map(({ alert }) => ({ site, alert })),
  );
  await writeRows(
    query,
    ALERTS,
    alerts.map((one, place) => ({ ...one, place })),
  );
}

async function writeSites(query: Query, all: readonly Sorted[]): Promise<ReadonlySet<string>> {
  const sites = [...Map.groupBy(all, ({ from }) => from)].map(([site, own]) => ({
    site,
    health: own.flatMap((one) => one.site).at(-1) ?? {},
    rejected: own.flatMap((one) => one.rejected),
  }));
  const rows = await writeRows(
    query,
    SITES,
    sites.map((one) => ({ ...one, rejected: one.rejected.length })),
  );
  for (const { site, rejected } of sites.filter((one) => one.rejected.length > 0)) {
    await writeRows(
      query,
      REJECTED,
      rejected.slice(0, REJECTED_KEPT).map((one) => ({ site, ...one })),
    );
    await query(
      `delete from fleet.rejected where site = $1 and number <=
         (select number from fleet.rejected where site = $1 order by number desc offset ${REJECTED_KEPT} limit 1)`,
      [site],
    );
  }
  return new Set(rows.filter(({ isNew }) => isNew).map(({ site }) => String(site)));
}

async function writeRows(query: Query, sql: string, rows: readonly object[]) {
  return rows.length === 0 ? [] : query(sql, [storableJson(rows)]);
}

/** Only for numbers and hexadecimal digits, which need no quotes. */
function arrayOf<T>(items: readonly T[], valueOfItem: (item: T) => string | number): string {
  return `{${items.map(valueOfItem).join()}}`;
}
