/** Moves what a site has stored under a second id to its first one, and leaves out what both have. */
import type { Generation } from "../../../protocols/uplink.ts";
import { GROUP } from "../alerts/conditions.ts";
import { addGeneration } from "../generations/generations.ts";
import { msOf } from "../queries/queries.ts";
import type { Query } from "../storage/database.ts";
import { seriesOf, sortMessages } from "../storage/messages.ts";
import { freshMessages } from "../storage/repeats.ts";
import { closeHours, type Reading, type Series, writeReadings } from "../storage/write-readings.ts";

const PAGE = 10_000;
type Ids = readonly [from: string, to: string];

/** Call it within a transaction that holds the rows of both sites. */
export async function mergeSites(query: Query, ids: Ids, hasOtherStore: boolean): Promise<void> {
  const [from, to] = ids;
  // Without raw readings in the database, what the site sends again would be added to the moved roll-ups.
  const movesHours = !hasOtherStore || (await query(SENDS_AGAIN, [to])).length === 0;
  const all = await query<Series>(
    `select series::text, site, device, metric, unit, ${msOf("time")} as ms, value from fleet.latest where site = $1`,
    [from],
  );
  for (const one of all)
    await moveSeries(
      query,
      one.series,
      { ...one, site: to, series: seriesOf(to, one.device, one.metric) },
      movesHours,
    );
  await moveEvents(query, ids);
  await moveAlerts(query, ids);
  await moveDecisions(query, ids);
  await query("update fleet.clocks set site = $2 where site = $1", ids);
  await query(DEVICES, ids);
  // The first id keeps its position, because after a restore the site must send again from there.
  // The mark makes the next confirmation ask the site for its present state, and for a comparison.
  await query(
    `update fleet.sites s set last_seen = greatest(s.last_seen, o.last_seen), needs_review = true,
       is_expected = false, health = s.health || '{"isMerged":true}'
     from fleet.sites o where o.site = $1 and s.site = $2`,
    ids,
  );
  await forgetSite(query, from);
  // A renewal that has waited for this transaction must still fail.
  await query(TAKE_LEASE);
}

/** Removes a site whose readings have been moved, or that has none. */
export async function forgetSite(query: Query, site: string): Promise<void> {
  for (const table of ["latest", "events", "devices", "alerts", "rejected", "job_sites", "sites"])
    await query(`delete from fleet.${table} where site = $1`, [site]);
  await query(
    "delete from fleet.records where kind in ('site twin', 'replaced until', 'behind') and key = $1",
    [site],
  );
}

/** The readings count as repaired, so that they are recognised if their messages come again (repeats.ts). */
async function moveSeries(query: Query, from: string, of: Series, movesHours: boolean): Promise<void> {
  const both = [from, of.series];
  await writeReadings(query, { readings: [], series: [of] }, undefined);
  for await (const page of pagesOf<Omit<Reading, "of">>(query, LACKING, both)) {
    const readings = page.map((one) => ({ ...one, clock: one.clock ?? undefined, of, isRepaired: true }));
    await writeReadings(query, { readings, series: [of] }, undefined);
  }
  await query(
    `update fleet.sites set repaired_until = greatest(repaired_until, (select max(time) from fleet.readings where series = $1))
     where site = $2`,
    [from, of.site],
  );
  await closeHours(query, "series in ($1, $2)", both);
  if (movesHours) await query(FULLER_HOURS, both);
  for (const table of ["readings", "closed_hours", "gaps"])
    await query(`delete from fleet.${table} where series = $1`, [from]);
  await query("delete from fleet.records where kind = 'replaced' and key = $1", [from]);
}

async function moveEvents(query: Query, [from, to]: Ids): Promise<void> {
  for await (const page of pagesOf<{ message: object }>(
    query,
    "select message from fleet.events where site = $1",
    [from],
  )) {
    const fresh = await freshMessages(query, [
      sortMessages(
        to,
        page.map(({ message }) => message),
      ),
    ]);
    await query("update fleet.events set site = $2 where site = $1 and message->>'id' = any($3)", [
      from,
      to,
      fresh.map(({ id }) => id),
    ]);
  }
}

/** The alert manager must forget the second id's open alerts, or it would report them as resolved. */
async function moveAlerts(query: Query, ids: Ids): Promise<void> {
  await query(TAKE_LEASE);
  await query(
    `delete from fleet.records where kind = 'alerts' and value->>'group' in (
       select ${GROUP} from fleet.alerts where site = $1 and cleared is null and id not like 'fleet %')`,
    [ids[0]],
  );
  await query(ALERTS, ids);
}

/** A job that has waited for the first id must not undo what the site has taken under the second. */
async function moveDecisions(query: Query, ids: Ids): Promise<void> {
  const [from, to] = ids;
  const [known] = await query<{ value: Generation[] }>(
    "delete from fleet.records where kind = 'generation' and key = $1 returning value",
    [from],
  );
  for (const generation of known?.value ?? []) await addGeneration(query, to, generation);
  await query(
    `insert into fleet.records select kind, $2, value from fleet.records where kind = 'behind' and key = $1
     on conflict (kind, key) do update set value = excluded.value`,
    ids,
  );
  await query(OVERTAKEN, ids);
  await query(
    `delete from fleet.job_sites s using fleet.job_sites o, fleet.jobs j
     where s.site = $2 and o.site = $1 and o.job = s.job and j.id = s.job and not request ? 'resend'`,
    ids,
  );
  await query(
    "update fleet.job_sites set site = $2 where site = $1 and job not in (select job from fleet.job_sites where site = $2)",
    ids,
  );
}

async function* pagesOf<Row>(query: Query, sql: string, values: readonly unknown[]): AsyncIterable<Row[]> {
  await query(`declare moved no scroll cursor for ${sql}`, values);
  for (;;) {
    const page = await query<Row>(`fetch ${PAGE} from moved`);
    if (page.length === 0) break;
    yield page;
  }
  await query("close moved");
}

/** Without its lease, the notifying instance cannot write, and reads the records again. */
const TAKE_LEASE =
  "update fleet.leases set holder = 'merge', until = clock_timestamp() + interval '1 second' where name = 'alerts'";
const OVERTAKEN = `update fleet.job_sites s set state = 'done', is_idle = true,
    detail = 'Skipped, because the site has begun a later job under its new name.'
  from fleet.jobs j where j.id = s.job and site = $2 and state in ('waiting', 'running') and not request ?| '{wanted,resend}'
    and job < (select max(job) from fleet.job_sites join fleet.jobs l on l.id = job
      where site = $1 and state <> 'waiting' and not l.request ? 'resend')`;
const SENDS_AGAIN = `select from fleet.sites where site = $1 and epoch <> fleet.epoch()
  and (health->'compares' = 'true' or health->>'requests' <> 'off')`;
const LACKING = `select (extract(epoch from time) * 1000)::float8 as "timeMs", value, 0 as nonce, clock::text,
    coalesce(is_time_estimated, false) as "isTimeEstimated"
  from (select *, row_number() over (partition by time, value) as copy from fleet.readings where series = $1) r
  where copy > (select count(*) from fleet.readings where series = $2 and time = r.time and value is not distinct from r.value)`;
/** This matters where the raw readings have expired, or are in another store. */
const FULLER_HOURS = `insert into fleet.closed_hours as h
  select $2, hour, count, sum, min, max, last, last_ms from fleet.closed_hours where series = $1
  on conflict (series, hour) do update set (count, sum, min, max, last, last_ms) =
    (excluded.count, excluded.sum, excluded.min, excluded.max, excluded.last, excluded.last_ms) where excluded.count > h.count`;
const DEVICES = `insert into fleet.devices as d
  select $2, device, presence, reported_at, status, words, states, states_at from fleet.devices where site = $1
  on conflict do nothing`;
const ALERTS = `insert into fleet.alerts as a (site, id, raised, cleared, alert, received, acknowledged, is_owed)
  select $2, id, raised, cleared, alert, received, acknowledged, is_owed from fleet.alerts where site = $1 and id not like 'fleet %'
  on conflict (site, id, raised) do update set cleared = excluded.cleared, alert = excluded.alert,
    acknowledged = coalesce(a.acknowledged, excluded.acknowledged) where not a.alert ? 'clearedMs'`;
