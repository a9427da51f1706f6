/**
 * Decides whether the server may change anything at the sites.
 *
 * The sites' generations cannot show all that a database has lost. For example, no site hears that a job was
 * stopped. So the record of the kind `database` is a seal. It has the id
 * of the transaction that wrote it, which a row from a dump no longer matches. It also has an epoch, which
 * vanishes in a crash, a failover or a recovery from files (lost-commits.ts).
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { HEARTBEAT_MS, isGeneration } from "../../../protocols/uplink.ts";
import { SITE_TOPIC } from "../identity/names.ts";
import type { SiteLink } from "../identity/site-link.ts";
import { NOW_MS } from "../queries/queries.ts";
import type { Connections, Query } from "../storage/database.ts";
import { SCHEMA_LOCK } from "../storage/migrations.ts";
import { nextGeneration, noticeSitesAhead } from "./generations.ts";

/** After a recovery, the sites get this long to report their generations. */
const LISTEN_MS = 1.5 * HEARTBEAT_MS;
/** Whoever begins or ends a hold takes this lock. */
export const LOCK_HOLD = `select pg_advisory_xact_lock(${SCHEMA_LOCK + 20})`;
/** The reasons for a hold. The database's own has an empty key. */
export const BEHIND = `select key, value from fleet.records where kind = 'behind'
  and key not in (select site from fleet.sites where retired is not null)`;
/** Whether the job `j` can still change a site. */
export const IS_OPEN = `not j.is_stopped and not j.request ? 'resend' and (j.request ? 'wanted'
  or exists (select from fleet.job_sites where job = j.id and state in ('waiting', 'running')))`;
const SEAL = `select value, case when xmin::text <> value->>'writer' then 'restored'
    when value->>'epoch' not in (select id::text from fleet.epochs) then 'recovered' end as cause
  from fleet.records where kind = 'database'`;
export const IS_HELD = `(exists (${BEHIND}) or exists (select from (${SEAL}) seal
  where cause is not null or ${NOW_MS} - (value->>'recoveredMs')::float8 between 0 and ${LISTEN_MS}))`;

/** While a step ran, its job was stopped or replaced, or another instance finished the step. */
export class JobStopped extends Error {}

export async function noticeBehind(database: Connections, link: Pick<SiteLink, "confirm">): Promise<void> {
  const outdated = await database.transaction(async (query) => {
    await query(LOCK_HOLD);
    const before = await query(BEHIND);
    const wasBroken = await renewSeal(query);
    await noticeSitesAhead(query);
    const after = await query(BEHIND);
    const added = after.map(({ key }) => key).filter((key) => !before.some((one) => one.key === key));
    return query<{ site: string }>(
      `select ${SITE_TOPIC} as site from fleet.sites where retired is null and ($1 or site = any($2))`,
      [wasBroken && after.length > 0, added],
    );
  });
  // The person must see what the devices have now, and not what they had at the time of the backup.
  for (const { site } of outdated) link.confirm(site, { digests: [], refresh: true });
}

/**
 * Runs between a site's ticket and the request that uses it, and returns the request's further fields. The
 * ticket soon expires, so an instance that stalls after this check changes nothing.
 */
export async function permitChange(
  database: Connections,
  { site, jobKey }: { readonly site: string; readonly jobKey: string },
  { verb, generation: present }: { readonly verb: string; readonly generation: unknown },
): Promise<object> {
  const fields = await database.transaction(async (query) => {
    // A restored database may have given the job's id to another job.
    const [job] = await query(
      `select is_stopped, ${IS_HELD} as is_held from fleet.jobs j join fleet.job_sites on job = id
       where key = $1 and site = $2 and state = 'running' for share of j`,
      [jobKey, site],
    );
    // A stopped job still withdraws a rollout that no device has taken.
    if (job === undefined || (job.is_stopped && verb !== "rollout/steer")) throw new JobStopped();
    if (job.is_held) return undefined;
    if (present !== null && !isGeneration(present))
      throw new TardigradeError("REQUEST_INVALID", "The site has named no valid generation with its ticket.");
    const generation = await nextGeneration(query, site, present);
    return generation && { generation };
  });
  if (fields !== undefined) return fields;
  throw new TardigradeError("LINK_DOWN", "Nothing is sent while the database may be behind the sites.");
}

/** Returns whether the seal was broken. */
async function renewSeal(query: Query): Promise<boolean> {
  const [seal] = await query<{ cause: string | null }>(SEAL);
  if (seal?.cause === null) return false;
  await query(
    `with held as (
       insert into fleet.records select 'behind', '', json_build_object('cause', $1::text, 'sinceMs', ${NOW_MS})
       where exists (select from fleet.jobs j where ${IS_OPEN}) and $1 = 'restored'
       on conflict (kind, key) do update set value = excluded.value)
     insert into fleet.records values ('database', '', json_build_object('writer', txid_current() % ${2 ** 32},
       'epoch', fleet.epoch(), 'recoveredMs', case when $1 = 'recovered' then ${NOW_MS} end))
     on conflict (kind, key) do update set value = excluded.value`,
    [seal?.cause ?? null],
  );
  return seal !== undefined;
}
