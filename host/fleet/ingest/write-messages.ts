/**
 * Writes sites' messages within one transaction, which first locks the sites' rows in the order of their
 * names.
 */

import { REFUSED_VERSIONS } from "../../../protocols/uplink.ts";
import { isFailureMark } from "../../model/impossible-values.ts";
import { isSuperseded, versionAt } from "../../store/history/replaced.ts";
import { identifySenders, noteTwins } from "../identity/senders.ts";
import { msOf } from "../queries/queries.ts";
import { ClockUses } from "../storage/clocks.ts";
import { type Query, writeRows } from "../storage/database.ts";
import { noticeLostCommits } from "../storage/lost-commits.ts";
import { uuidOf } from "../storage/message-ids.ts";
import { cachedSeriesOf, type Sorted, sortMessages, wordsOf } from "../storage/messages.ts";
import { freshMessages, freshReadings } from "../storage/repeats.ts";
import {
  type RawSink,
  type Reading,
  type Refusals,
  type Series,
  writeReadings,
} from "../storage/write-readings.ts";
import { applyEdit, replacedRanges } from "./history-edits.ts";

const REJECTED_KEPT = 100;
const WORDS_MAX = 64;
/** A backlog below this is the usual wait for the next batch. */
const BACKLOG_BYTES_MIN = 1024 * 1024;

export interface Written {
  readonly epoch: string;
  /** The number of new readings. */
  readonly readings: number;
  /** The ids of the sites whose messages were written, by the names under which they sent them. */
  readonly accepted: ReadonlyMap<string, string>;
  /** The ids of the sites that the database did not know, or that were merged. */
  readonly unknown: ReadonlySet<string>;
}

interface LockedSite {
  readonly site: string;
  /** The time of its newest repaired reading. */
  readonly ms: number | null;
  /** The end of its last replaced range. */
  readonly replacedMs: number | null;
  readonly version: string | null;
  readonly isNew: boolean;
  readonly hasPosition: boolean;
}

type Fresh = Awaited<ReturnType<typeof freshMessages>>;

interface Writing {
  readonly query: Query;
  readonly sink: RawSink | undefined;
  readonly clocks: ClockUses;
  readonly repairedUntilMs: ReadonlyMap<string, number>;
  readonly replacedUntilMs: Map<string, number>;
}

export async function writeMessages(
  query: Query,
  given: readonly Sorted[],
  sink?: RawSink,
): Promise<Written> {
  const ids = await identifySenders(query, given);
  const identified = given.flatMap((one) => {
    const from = ids.get(one.from);
    return from === undefined ? [] : { ...one, from, sentAs: one.from };
  });
  const sites = await lockSites(query, identified);
  const outdated = outdatedAmong(sites, identified);
  const accepted = new Set(sites.flatMap(({ site }) => (outdated.has(site) ? [] : site)));
  const all = identified.filter(({ from }) => accepted.has(from));
  const heartbeats = identified.flatMap(({ from, site }) =>
    outdated.has(from) ? sortMessages(from, site) : [],
  );
  const epoch = await noticeLostCommits(query, [...accepted, ...outdated]);
  const { readings, refusals } = await writeStored(query, all, sites, sink);
  await writePresent(query, all);
  const placed = new Set(sites.filter(({ hasPosition }) => hasPosition).map(({ site }) => site));
  await noteTwins(
    query,
    all.filter(({ from }) => !placed.has(from)),
  );
  await writeSites(query, [...all, ...heartbeats, ...noticesOf(refusals)]);
  return {
    epoch,
    readings,
    accepted: new Map([...ids].filter(([, id]) => accepted.has(id))),
    unknown: new Set(sites.filter(({ isNew }) => isNew).map(({ site }) => site)),
  };
}

/** Returns the sites that are refused for their version (identity/outdated.ts). */
function outdatedAmong(sites: readonly LockedSite[], all: readonly Sorted[]): Set<string> {
  const stated = new Map(
    all.flatMap(({ from, site }) => site.map(({ version }) => [from, version] as const)),
  );
  return new Set(
    sites.flatMap(({ site, version }) =>
      REFUSED_VERSIONS.test(stated.get(site) ?? version ?? "") ? site : [],
    ),
  );
}

/** Writes what the sites' logs had: readings, events and clock corrections. */
async function writeStored(
  query: Query,
  all: readonly Sorted[],
  sites: readonly LockedSite[],
  sink: RawSink | undefined,
): Promise<{ readonly readings: number; readonly refusals: Refusals }> {
  const clocks = new ClockUses();
  const repairedUntilMs = new Map(sites.map(({ site, ms }) => [site, ms ?? -1]));
  const replacedUntilMs = new Map(sites.map(({ site, replacedMs }) => [site, replacedMs ?? 0]));
  const writing = { query, sink, clocks, repairedUntilMs, replacedUntilMs };
  const parts = [];
  const waiting: Fresh = [];
  for (const one of await freshMessages(query, all)) {
    if (one.values !== undefined && one.message.edit !== undefined) {
      const { site, message } = one;
      // An edit applies to the readings before it.
      parts.push(await writeFresh(writing, waiting.splice(0), []));
      one.values = await applyEdit(query, site, message, one.message.edit);
      replacedUntilMs.set(site, Number.POSITIVE_INFINITY);
    }
    waiting.push(one);
  }
  parts.push(await writeFresh(writing, waiting, all));
  for (const { from, clock: moves } of all)
    for (const one of moves.flatMap((move) => move.clocks)) clocks.add(from, one, []);
  await clocks.write(query);
  return {
    readings: parts.reduce((sum, { readings }) => sum + readings, 0),
    refusals: new Map(parts.flatMap(({ refusals }) => [...refusals])),
  };
}

/** Takes out the readings that were replaced after their site had stored them. */
async function dropReplaced({ query, replacedUntilMs }: Writing, fresh: Fresh): Promise<void> {
  const doubtful = fresh.filter(({ site, values }) =>
    values?.some(({ timeMs }) => timeMs < (replacedUntilMs.get(site) ?? 0)),
  );
  const keyOf = ({ site, message }: Fresh[number], metric: string): string =>
    cachedSeriesOf(site, message.device, metric);
  const ranges = await replacedRanges(
    query,
    doubtful.flatMap((one) => one.values?.map(({ metric }) => keyOf(one, metric)) ?? []),
  );
  for (const one of doubtful) {
    if (one.values === undefined) continue;
    const { edit, storedMs } = one.message;
    one.values = one.values.filter(
      ({ metric, timeMs }) =>
        !isSuperseded(
          ranges.get(keyOf(one, metric)) ?? [],
          timeMs,
          edit?.version ?? versionAt(storedMs ?? timeMs),
        ),
    );
  }
}

/** Writes new messages, and the newest values that the status messages in `all` have. */
async function writeFresh(
  writing: Writing,
  fresh: Fresh,
  all: readonly Sorted[],
): Promise<{ readonly readings: number; readonly refusals: Refusals }> {
  const { query, sink, clocks, repairedUntilMs } = writing;
  await dropReplaced(writing, fresh);
  const known = new Map<string, Series>();
  const note = (
    site: string,
    device: string,
    { metric, unit, timeMs: ms, value }: Sorted["telemetry"][0]["readings"][0],
  ): Series => {
    const key = cachedSeriesOf(site, device, metric);
    let series = known.get(key);
    if (series === undefined) {
      series = { series: key, site, device, metric, unit, ms, value };
      known.set(key, series);
    } else if (ms >= series.ms) Object.assign(series, { unit, ms, value });
    return series;
  };
  const [readings, events]: [Reading[], object[]] = [[], []];
  for (const { id, site, message, values } of fresh) {
    const first = sink ? Number.parseInt(uuidOf({ site, id }).slice(0, 8), 16) : 0;
    const timesMs = values === undefined ? [message.timeMs] : values.map(({ timeMs }) => timeMs);
    const clock = message.clock && clocks.add(site, message.clock, timesMs);
    for (const [at, one] of (values ?? []).entries())
      readings.push({
        of: note(site, message.device, one),
        timeMs: one.timeMs,
        // The site's history has a failed reading there too, and the two are compared.
        value: isFailureMark({ metric: one.metric, unit: one.unit, value: one.value ?? 0 })
          ? null
          : one.value,
        nonce: first + at,
        clock,
        isTimeEstimated: "isTimeEstimated" in message && message.isTimeEstimated,
        isResent: message.otherId !== undefined,
      });
    if (values === undefined || "histogram" in message || "change" in message) events.push({ site, message });
  }
  for (const { from, status } of all)
    for (const { device, values = {} } of status)
      for (const [metric, one] of Object.entries(values)) note(from, device, { ...one, metric });
  const added = await freshReadings(query, readings, repairedUntilMs);
  const refusals = await writeReadings(query, { readings: added, series: [...known.values()] }, sink);
  await writeRows(query, EVENTS, events);
  return { readings: added.length, refusals };
}

/** Resolves with the sites that are not retired. */
async function lockSites(query: Query, all: readonly Sorted[]): Promise<LockedSite[]> {
  const names = [...new Set(all.map(({ from }) => from))];
  // A conflict locks the row, even if nothing is updated.
  await query(
    `insert into fleet.sites (site, is_expected) select unnest($1::text[]), true order by 1
     on conflict (site) do update set rejected = 0 where false`,
    [names],
  );
  return query(
    `select site, ${msOf("repaired_until")} as ms, value as "replacedMs", health->>'version' as version,
       is_expected or health ? 'isMerged' as "isNew", health ? 'position' as "hasPosition"
     from fleet.sites left join fleet.records on kind = 'replaced until' and key = site where site = any($1) and retired is null`,
    [names],
  );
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
  select site, message->>'device', message->>'type',
    coalesce(to_timestamp(coalesce(message->>'timeMs', message->'change'->>'timeMs')::float8 / 1000), now()), message
  from json_to_recordset($1::text::json) as r(site text, message jsonb)`;
/** A removed device keeps its names, for reports about its past. */
const DEVICES = `insert into fleet.devices as d
  select distinct on (site, device) site, device, presence, to_timestamp(ms / 1000), status, words
  from json_to_recordset($1::text::json) as r(site text, device text, presence text, ms float8, status jsonb, words text[])
  order by site, device, ms desc
  on conflict (site, device) do update set presence = excluded.presence, reported_at = excluded.reported_at,
    status = case when excluded.presence = 'removed' then d.status else excluded.status end, words = excluded.words
  where excluded.reported_at >= d.reported_at or d.reported_at > now() + interval '1 minute'`;
const STATES = `update fleet.devices d set states = reported, states_at = to_timestamp(ms / 1000)
  from (select distinct on (site, device) * from json_to_recordset($1::text::json)
      as r(site text, device text, ms float8, reported jsonb, place int)
    where jsonb_typeof(reported) = 'object' order by site, device, ms desc, place desc) given
  where d.site = given.site and d.device = given.device
    and (states_at is null or states_at <= to_timestamp(ms / 1000) or states_at > now() + interval '1 minute')`;
const ACKNOWLEDGED_MS_MAX = 366 * 86_400_000;
/**
 * An alert that has ended stays so, in whichever order its messages come. Receivers are owed an ended alert that
 * its site marks as news, if it ended after the site joined. An acknowledgement keeps the time of its first arrival.
 */
const ALERTS = `insert into fleet.alerts as a (site, id, raised, cleared, alert, is_owed)
  select distinct on (1, 2, 3) site, alert->>'id', to_timestamp((alert->>'raisedMs')::float8 / 1000),
    to_timestamp((alert->>'clearedMs')::float8 / 1000),
    alert - '{isNews,history,siteAcknowledgement}'::text[] || case when "leftMs" is null then '{}' else
      jsonb_build_object('siteAcknowledgement', jsonb_build_object('timeMs', ${msOf("now()")}, 'forMs', "leftMs")) end,
    alert ? 'isNews' and exists (select from fleet.sites s where s.site = r.site and added < to_timestamp((alert->>'clearedMs')::float8 / 1000))
  from json_to_recordset($1::text::json) as r(site text, alert jsonb, "leftMs" float8, place int) order by 1, 2, 3, 4, place desc
  on conflict (site, id, raised) do update set cleared = excluded.cleared, is_owed = excluded.is_owed,
    alert = excluded.alert || case when a.alert ? 'siteAcknowledgement' and a.alert->'acknowledgedUntilMs' = excluded.alert->'acknowledgedUntilMs'
      then jsonb_build_object('siteAcknowledgement', a.alert->'siteAcknowledgement') else '{}' end
  where not a.alert ? 'clearedMs'`;
/** A site that does not compare sends no clock corrections either, so its times may differ for good. */
const SITES = `update fleet.sites s set last_seen = now(), health = (s.health - 'isMerged' - case when given.health = '{}' then '' else 'rules' end) || given.health,
    is_expected = false, needs_review = needs_review or "hasNews",
    rejected = s.rejected + given.rejected,
    comparable_since = case when given.health->'compares' = 'false' then now() else s.comparable_since end,
    resend_from = case when given.health->'compares' = 'false' then null else s.resend_from end,
    backlog_growing_since = case when given.health = '{}' then s.backlog_growing_since
      when (given.health->>'backlogBytes')::float8 >= greatest((s.health->>'backlogBytes')::float8, ${BACKLOG_BYTES_MIN})
      then coalesce(s.backlog_growing_since, now()) end
  from json_to_recordset($1::text::json) as given(site text, health jsonb, rejected int, "hasNews" boolean)
  where s.site = given.site`;
const REJECTED = `insert into fleet.rejected (site, reason, beginning)
  select * from json_to_recordset($1::text::json) as r(site text, reason text, beginning text)`;

async function writePresent(query: Query, all: readonly Sorted[]): Promise<void> {
  const devices = all.flatMap(({ from: site, sentAs, status: messages }) =>
    messages.map(({ type, device, presence, timeMs: ms, values, ...status }) => {
      const { label, place, app, tags } = status;
      const words =
        presence === "removed" ? [] : wordsOf([device, site, sentAs, label, place, app, tags].join());
      return { site, device, presence, ms, status, words: words.slice(0, WORDS_MAX) };
    }),
  );
  await writeRows(query, DEVICES, devices);
  const states = all.flatMap(({ from: site, status, event }) =>
    [...status, ...event].flatMap((one) =>
      "reported" in one && one.timeMs
        ? { site, device: one.device, ms: one.timeMs, reported: one.reported }
        : [],
    ),
  );
  await writeRows(
    query,
    STATES,
    states.map((one, place) => ({ ...one, place })),
  );
  const alerts = all.flatMap(({ from: site, alert: messages }) =>
    messages.map((message) => ({ site, alert: message.alert, leftMs: acknowledgedLeftMs(message) })),
  );
  await writeRows(
    query,
    ALERTS,
    alerts.map((one, place) => ({ ...one, place })),
  );
}

async function writeSites(query: Query, all: readonly Sorted[]): Promise<void> {
  const sites = [...Map.groupBy(all, ({ from }) => from)].map(([site, own]) => ({
    site,
    health: own.flatMap((one) => one.site.map((health) => ({ compares: false, ...health }))).at(-1) ?? {},
    rejected: own.flatMap((one) => one.rejected),
    hasNews: own.some(
      (one) => one.site.length + one.status.length > 0 || one.event.some(({ type }) => type === "state"),
    ),
  }));
  await writeRows(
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
}

/** Returns how long the acknowledgement in a site's message still lasted, if it has an end. */
function acknowledgedLeftMs(message: { readonly alert: object }): number | undefined {
  const { timeMs }: { readonly alert: object; readonly timeMs?: unknown } = message;
  const { acknowledgedUntilMs: untilMs }: { readonly acknowledgedUntilMs?: unknown } = message.alert;
  if (typeof untilMs !== "number" || typeof timeMs !== "number") return undefined;
  return Math.min(Math.max(untilMs - timeMs, 0), ACKNOWLEDGED_MS_MAX);
}
