/**
 * Writes sites' messages within one transaction. Every statement locks its rows in the order of their keys,
 * so that two instances do not deadlock.
 */

import { ClockUses } from "./clocks.ts";
import { type Query, writeRows } from "./database.ts";
import { noticeLostCommits } from "./lost-commits.ts";
import { type Sorted, seriesOf, sortMessages, wordsOf } from "./messages.ts";
import { msOf } from "./queries.ts";
import { freshMessages, freshReadings } from "./repeats.ts";
import {
  type RawSink,
  type Reading,
  type Refusals,
  type Series,
  writeLatest,
  writeReadings,
} from "./write-readings.ts";

const REJECTED_KEPT = 100;
const WORDS_MAX = 64;
/** A backlog below this is the usual wait for the next batch. */
const BACKLOG_BYTES_MIN = 1024 * 1024;

export interface Written {
  readonly epoch: string;
  /** The sites that the database did not know. */
  readonly unknown: ReadonlySet<string>;
}

export async function writeMessages(query: Query, all: readonly Sorted[], sink?: RawSink): Promise<Written> {
  const sites = all.map(({ from }) => from);
  const epoch = await noticeLostCommits(query, sites);
  const repairedUntilMs = await excludeRepairs(query, sites);
  const fresh = await freshMessages(query, all);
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
        isResent: message.otherId !== undefined,
      });
    if (values === undefined || "histogram" in message) events.push({ site, message });
  }
  for (const { from, status } of all)
    for (const { device, values = {} } of status)
      for (const [metric, one] of Object.entries(values)) note(from, device, { ...one, metric });
  const refusals = await writeReadings(query, await freshReadings(query, readings, repairedUntilMs), sink);
  await writeLatest(query, [...known.values()]);
  await writeRows(query, EVENTS, events);
  for (const { from, clock: moves } of all)
    for (const one of moves.flatMap((move) => move.clocks)) clocks.add(from, one, []);
  await clocks.write(query);
  await writePresent(query, all);
  return { epoch, unknown: await writeSites(query, [...all, ...noticesOf(refusals)]) };
}

/**
 * Keeps the comparison from adding readings of these sites until the commit, but no other writer waits.
 * Resolves with the time of each site's newest repaired reading.
 */
async function excludeRepairs(query: Query, sites: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const rows = await query<{ site: string; ms: number | null }>(
    `select site, ${msOf("repaired_until")} as ms from fleet.sites where site = any($1) order by site for key share`,
    [sites],
  );
  return new Map(rows.map(({ site, ms }) => [site, ms ?? -1]));
}

function noticesOf(refusals: Refusals): Sorted[] {
  return [...Map.groupBy(refusals, ([{ of }]) => of.site)].map(([site, own]) => ({
    ...sortMessages(site, []),
    rejected: own.map(
      ([
        {
          of: { device, metric },
          timeMs,
          value,
        },
        why,
      ]) => ({
        reason: `The store at readings.url does not take this reading, so it is in the table readings: ${why}`,
        beginning: JSON.stringify({ device, metric, timeMs, value }),
      }),
    ),
  }));
}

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
/** A site that does not compare sends no clock corrections either, so its times may differ for good. */
const SITES = `insert into fleet.sites as s (site, health, rejected)
  select * from json_to_recordset($1::text::json) as r(site text, health jsonb, rejected int) order by 1
  on conflict (site) do update set last_seen = now(), health = s.health || excluded.health,
    rejected = s.rejected + excluded.rejected,
    comparable_since = case when excluded.health->'compares' = 'false' then now() else s.comparable_since end,
    resend_from = case when excluded.health->'compares' = 'false' then null else s.resend_from end,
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
    health: own.flatMap((one) => one.site.map((health) => ({ compares: false, ...health }))).at(-1) ?? {},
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
