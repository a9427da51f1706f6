/** Compares the sites that have sent news with the desired states, and gives those that differ a step. */

import { STATUS } from "../queries/devices.ts";
import { IS_ALLOWED, IS_SILENT, NOW_MS, type Sites } from "../queries/queries.ts";
import { type Connections, type Query, storableJson } from "../storage/database.ts";
import { type Plan, planOf, rulesPartOf, type SiteFacts } from "./plan.ts";
import { ADD_RULE_JOBS, type Desired } from "./wanted.ts";

const SITES_MAX = 25;
export const DIFFERENCES_MAX = 20;
/** Settings that a site has refused for a device are tried again after this time. */
const REFUSED_MS = 3_600_000;
const HAS_REFUSALS = `(review->>'refusedMs')::float8 > ${NOW_MS} - ${REFUSED_MS}`;

/** If an instance dies meanwhile, the sites' next heartbeats bring them back. */
export async function reviewSites({ query }: Connections, onError: (error: unknown) => void): Promise<void> {
  const due = await query<{ site: string }>(
    `update fleet.sites set needs_review = false, reviewed = now() where site in (
       select site from fleet.sites where (needs_review or reviewed < now() - interval '3 minutes') and retired is null
         and exists (table fleet.desired) order by reviewed limit ${SITES_MAX} for update skip locked) returning site`,
  );
  // The desired states of version 0.4.0 have no job for their rules.
  if (due.length > 0) await query(ADD_RULE_JOBS);
  for (const { site } of due) await reviewSite(query, site).catch(onError);
}

export function readDesired(query: Query): Promise<{ job: number; request: Desired; isStopped: boolean }[]> {
  return query(
    `select job, request, is_stopped as "isStopped" from fleet.desired join fleet.jobs on id = job order by tag`,
  );
}

/** Resolves with the facts of each site. They list the devices that have one of the tags, or this id. */
export async function readFacts(
  query: Query,
  sites: Sites,
  tags: readonly string[],
  device = "",
): Promise<Map<string, SiteFacts>> {
  const rows = await query<SiteFacts & { site: string }>(
    `select site, ${IS_SILENT} as "isSilent", health->>'requests' as requests, health->'rules' as rules,
       (select coalesce(json_agg((${STATUS}) - 'meanings' || jsonb_build_object('id', device, 'state', presence) order by device), '[]')
        from fleet.devices where site = s.site and presence <> 'removed' and (status->'tags' ?| $2 or device = $3)) as devices
     from fleet.sites s where ${IS_ALLOWED} and retired is null order by site`,
    [sites, tags, device],
  );
  return new Map(rows.map((row) => [row.site, row]));
}

/** Resolves with the site's plan for both jobs of each desired state. */
export async function plansOf(query: Query, site: string): Promise<Map<number, Plan>> {
  const jobs = await readDesired(query);
  const all = jobs.map(({ request }) => request);
  const tags = all.map(({ wanted }) => wanted.tag);
  const facts = (await readFacts(query, [site], tags)).get(site);
  const refusals = await query<Pick<SiteFacts, "refused"> & { job: number }>(
    `select job, review->'refused' as refused from fleet.desired join fleet.job_sites using (job)
     where site = $1 and ${HAS_REFUSALS}`,
    [site],
  );
  const plans = new Map<number, Plan>();
  if (facts === undefined) return plans;
  for (const { job, request } of jobs) {
    const plan = planOf(request, all, {
      ...facts,
      refused: refusals.find((one) => one.job === job)?.refused,
    });
    plans.set(job, plan).set(-job, rulesPartOf(plan));
  }
  return plans;
}

/** Sets a device aside, so that the site's other devices and the other sites can go on. */
export async function noteRefusal(
  query: Query,
  { job, site }: { readonly job: number; readonly site: string },
  device: string,
  message: string,
): Promise<void> {
  await query(
    `update fleet.job_sites set review = review || jsonb_build_object('refusedMs', ${NOW_MS},
       'refused', case when ${HAS_REFUSALS} then review->'refused' else '{}' end || $3::text::jsonb) where job = $1 and site = $2`,
    [job, site, storableJson({ [device]: message.slice(0, 300) })],
  );
  await query("update fleet.sites set needs_review = true where site = $1", [site]);
}

/** A site counts for a wave only if one of its devices shows that the state works. */
export function isDone({ canAct, differences, conforming, devices }: Plan): boolean {
  return !canAct && (conforming > 0 || devices + differences.length === 0);
}

async function reviewSite(query: Query, site: string): Promise<void> {
  const steps = [...(await plansOf(query, site))].map(([job, plan]) => ({
    job,
    concerns: plan.devices + plan.differences.length > 0,
    state: isDone(plan) ? "done" : "waiting",
    idle: !plan.canAct,
    differs: plan.differences.length > 0,
    hindered: plan.differences.some(({ why }) => why !== undefined),
    review: {
      devices: plan.devices,
      conforming: plan.conforming,
      differences: plan.differences.slice(0, DIFFERENCES_MAX),
    },
  }));
  // A time stays for as long as its condition holds. A site that has dropped its rules still counts.
  const since = (field: string): string =>
    `'${field}', case when excluded.review->>'${field}' is not null
       then coalesce(s.review->>'${field}', excluded.review->>'${field}')::float8 end`;
  await query(
    `with given as (select * from json_to_recordset($2::text::json)
         as r(job int, concerns boolean, state text, idle boolean, differs boolean, hindered boolean, review jsonb)
         where concerns or job < 0 and exists (select from fleet.job_sites where job = r.job and site = $1 and review ? 'beganMs')),
       gone as (delete from fleet.job_sites where site = $1 and review ? 'devices' and state in ('waiting', 'done')
         and job not in (select job from given))
     insert into fleet.job_sites as s (site, job, state, is_idle, review)
     select $1, job, state, idle, review || jsonb_build_object('phase', case when state = 'done' then 'exempt' end,
       'differsMs', case when differs then ${NOW_MS} end, 'hinderedMs', case when hindered then ${NOW_MS} end) from given
     on conflict (job, site) do update set is_idle = excluded.is_idle,
       review = s.review || excluded.review || jsonb_build_object(${since("differsMs")}, ${since("hinderedMs")},
         'phase', coalesce(s.review->>'phase', excluded.review->>'phase'),
         'isLate', s.review->'isLate' = 'true' and excluded.review->>'differsMs' is not null),
       state = case when s.state in ('waiting', 'done') then excluded.state else s.state end`,
    [site, storableJson(steps)],
  );
}
