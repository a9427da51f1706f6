/**
 * Notices that the database may have lost what it had confirmed, and notes from where each site must send
 * its log again.
 *
 * fleet.epoch() returns a new id whenever commits can have vanished. Its table is unlogged, so it is empty
 * after a crash and on a promoted standby. Its key has the server's start time and the table's own id, which
 * a restore changes. Each heartbeat of a site has the position in its log up to which everything is
 * confirmed, so the heartbeat that has survived says where to begin. The site asks for that position when it
 * sees the new epoch (comparison.ts). A site that cannot compare gets a job instead.
 */
import type { Query } from "./database.ts";

const TITLE = "Send again what the database may have lost in a restart, failover or restore";

/** Resolves with the epoch. Call it before anything else of these sites is written. */
export async function noticeLostCommits(query: Query, sites: readonly string[]): Promise<string> {
  const [{ epoch = "", behind = [] } = {}] = await query<{ epoch?: string; behind?: string[] }>(
    `select present::text as epoch, array(select site from fleet.sites where site = any($1) and epoch <> present) as behind
     from fleet.epoch() present`,
    [sites],
  );
  if (behind.length > 0) await query(RESEND, [behind, epoch]);
  return epoch;
}

/**
 * Each epoch has one job, which a site joins when it writes again, so no step waits for a site that is gone.
 * A site sends its backlog in order, so its newest readings show how far it had got.
 */
const RESEND = `with behind as (
    update fleet.sites set epoch = $2,
      resend_from = case when health->'compares' = 'true' or not health ? 'state'
        then coalesce(resend_from, left(health->>'position', 4096), '') end
    where site in (select site from fleet.sites where site = any($1) and epoch <> $2 order by site for no key update)
    returning *),
  asked as (
    select site, (select coalesce(extract(epoch from max(hour) - interval '1 hour') * 1000, 0)
        from fleet.latest l, lateral (select max(hour) as hour from fleet.hourly where series = l.series and hour <= last_seen) h
        where l.site = behind.site) as from_ms
    from behind where resend_from is null and health->>'requests' <> 'off'),
  job as (
    insert into fleet.jobs (key, request, waves, created_by)
    select $2, '{"title":"${TITLE}","resend":{"fromMs":0}}', array[${2 ** 31 - 1}], 'fleet server'
    where exists (select from asked)
    on conflict (key) do update set waves = excluded.waves returning id)
  insert into fleet.job_sites (job, site, from_ms) select id, site, from_ms from job, asked on conflict do nothing`;
