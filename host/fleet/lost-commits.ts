/**
 * Fetches again what the database may have lost after it was confirmed.
 *
 * fleet.epoch() returns a new id whenever commits can have vanished. Its table is unlogged, so it is empty
 * after a crash and on a promoted standby. Its key has the server's start time and the table's own id, which
 * a restore changes. Each heartbeat of a site has the position in its log up to which everything is
 * confirmed. The heartbeat that has survived therefore says from where the site must send again.
 */
import type { Query } from "./database.ts";

/** A site that has no position, or whose uplink has moved to another node, goes back this far. */
const FALLBACK = "1 hour";
const TITLE = "Send again what the database may have lost in a restart, failover or restore";

/**
 * Adds the sites that last wrote in another epoch to a resend job. Call it before their health is replaced.
 */
export async function recoverLostCommits(query: Query, sites: readonly string[]): Promise<void> {
  const [now] = await query<{ epoch: string }>("select fleet.epoch()::text as epoch");
  const rows = await query<{ site: string; epoch: string }>(
    "select site, epoch::text from fleet.sites where site = any($1) order by site for update",
    [sites],
  );
  const behind = rows.filter(({ epoch }) => epoch !== now?.epoch).map(({ site }) => site);
  if (behind.length > 0) await query(RESEND, [behind, now?.epoch]);
}

/**
 * Each epoch has one job, which a site joins when it writes again. So no step waits for a site that is gone.
 */
const RESEND = `with behind as (update fleet.sites set epoch = $2 where site = any($1) returning site, health),
  asked as (select site, left(health->>'position', 128) as position from behind where health->>'requests' <> 'off'),
  job as (
    insert into fleet.jobs (key, request, waves, created_by)
    select $2, jsonb_build_object('title', '${TITLE}', 'resend', jsonb_build_object('fromMs',
      (select floor(extract(epoch from max(last_seen) - interval '${FALLBACK}') * 1000) from fleet.sites))),
      array[${2 ** 31 - 1}], 'fleet server'
    where exists (select from asked)
    on conflict (key) do update set waves = excluded.waves returning id)
  insert into fleet.job_sites (job, site, cursor) select id, site, position from job, asked on conflict do nothing`;
