/**
 * What a tag should have. A desired state is a job that never ends, and fleet.desired has each tag's newest.
 * Its rules have waves of their own, in a second job with the negative of that id.
 */
import { type Static, Type } from "typebox";
import { summarizeRelease } from "../../../boards/toolchain/release/summary.ts";
import { requestError } from "../../../protocols/error.ts";
import { checkedRules, FleetRules } from "../../gateway/services/fleet-rules/index.ts";
import { policyOf } from "../../gateway/services/rollouts/policy.ts";
import { fields, ShadowValue, Tag, valuesByName } from "../../model/operations/schema-parts.ts";
import { NewRollout } from "../../model/schemas/rollouts.ts";
import type { KeptRelease } from "../../model/service/rollouts.ts";
import { tagOf } from "../../model/tags.ts";
import { IS_ALLOWED, msOf, type Sites } from "../queries/queries.ts";
import { type Connections, type Query, storableJson } from "../storage/database.ts";
import type { DesiredView } from "../types.ts";
import { earlyWaves, NewJob, releaseFile } from "../waves/jobs.ts";
import { PACE_FIELDS, WATCHED_UNTIL } from "../waves/turns.ts";

export const DESIRED_MAX = 100;
/** A device that may fail without stopping its rollout would get the release again and again. */
const {
  target: _target,
  failuresMax: _failuresMax,
  keep: _keep,
  skipUnfit: _skipUnfit,
  ...rollout
} = NewRollout.properties;

export const NewDesired = fields({
  tag: Tag,
  rollout: Type.Optional(fields(rollout)),
  settings: Type.Optional(valuesByName(ShadowValue)),
  rules: Type.Optional(FleetRules),
  waves: NewJob.properties.waves,
  ...PACE_FIELDS,
  rulesWatchMs: PACE_FIELDS.watchMs,
  replaces: Type.Optional(
    Type.Integer({
      minimum: 0,
      description: "Refuse unless the tag's present job is this one, or 0 for none",
    }),
  ),
});

/** The request of a desired state's job. */
export interface Desired {
  readonly wanted: Omit<Static<typeof NewDesired>, "replaces">;
  readonly release?: KeptRelease | undefined;
}

const IS_SHOWN = "request->'wanted' ?| '{rollout,settings,rules}'";

export const ADD_RULE_JOBS = `insert into fleet.jobs (id, request, waves, is_stopped, created_by) overriding system value
  select -id, request - 'release', waves, is_stopped, created_by from fleet.desired d join fleet.jobs j on id = job
  where not exists (select from fleet.jobs where id = -d.job) for share of j on conflict do nothing`;

/** Throws REQUEST_INVALID or NOT_FOUND. */
export async function checkedDesired(
  query: Query,
  { replaces, ...given }: Static<typeof NewDesired>,
): Promise<Desired> {
  const wanted = {
    ...given,
    tag: tagOf(given.tag),
    ...(given.rules && { rules: checkedRules(given.rules) }),
  };
  const id = wanted.rollout?.release;
  policyOf(wanted.rollout ?? {});
  const release = id === undefined ? undefined : summarizeRelease(await releaseFile(query, id));
  // The digest of the rules depends on the order that the database gives their keys.
  const [stored] = await query<Desired>("select $1::text::jsonb as wanted", [storableJson(wanted)]);
  return { wanted, ...stored, release };
}

/** With only a tag, nothing is wanted any more, and the sites drop its rules. Throws REQUEST_INVALID. */
export function saveDesired(
  database: Connections,
  request: Static<typeof NewDesired>,
  by: string,
): Promise<{ readonly job: unknown }> {
  return database.transaction(async (query) => {
    const { wanted, release } = await checkedDesired(query, request);
    await query("lock table fleet.desired in exclusive mode");
    const all = await query(
      `select tag, job from fleet.desired join fleet.jobs on id = job where ${IS_SHOWN}`,
    );
    const before = all.find(({ tag }) => tag === wanted.tag)?.job ?? 0;
    if (before !== (request.replaces ?? before))
      throw requestError(
        `Somebody has changed the desired state of ${wanted.tag}. Look at it, and repeat your change.`,
      );
    if (before === 0 && all.length >= DESIRED_MAX)
      throw requestError(`At most ${DESIRED_MAX} tags can have a desired state; remove one.`);
    const sites = await query(
      "select distinct site from fleet.devices where presence <> 'removed' and status->'tags' ? $1",
      [wanted.tag],
    );
    await query(
      "update fleet.jobs set is_stopped = true from fleet.desired where id in (job, -job) and tag = $1",
      [wanted.tag],
    );
    const [saved] = await query(
      `with made as (insert into fleet.jobs (request, waves, created_by) values ($2::text::jsonb, $3, $4) returning id)
       insert into fleet.desired select $1, id from made on conflict (tag) do update set job = excluded.job returning job`,
      [
        wanted.tag,
        storableJson({ wanted, release }),
        [...earlyWaves(sites.length, wanted.waves), 2 ** 31 - 1],
        by,
      ],
    );
    await query(ADD_RULE_JOBS);
    await query(
      "update fleet.sites set needs_review = true where site in (select site from fleet.sites order by site for update)",
    );
    return { job: saved?.job };
  });
}

export function listDesired(query: Query, allowed: Sites): Promise<DesiredView[]> {
  return query(
    `select * from (
       select tag, job, created_by as by, ${msOf("created")} as "createdMs", is_stopped as "isStopped", request->'wanted' as wanted,
         (request->'release'->>'name') || ' ' || (request->'release'->>'version') as firmware,
         array(select jsonb_strip_nulls(jsonb_build_object('site', site, 'state', leading_step.state, 'detail', leading_step.detail,
             'devices', review->'devices', 'conforming', review->'conforming', 'differences', review->'differences',
             'watchedUntilMs', (select max(${WATCHED_UNTIL}) from fleet.job_sites s where job in (d.job, -d.job) and site = own.site)))
           from fleet.job_sites own, lateral (
             select case when state = 'waiting' and review->>'phase' = 'changing' and not is_stopped then 'running' else state end as state, detail
             from fleet.job_sites where site = own.site and (job = d.job or job = -d.job and (state = 'failed' or not is_idle))
             order by array_position('{failed,running,waiting}', state), job desc limit 1) leading_step
           where own.job = d.job and ${IS_ALLOWED} order by leading_step.state <> 'failed', site) as sites
       from fleet.desired d join fleet.jobs on id = job where ${IS_SHOWN}) shown
     where $1::text[] is null or cardinality(sites) > 0 order by tag`,
    [allowed],
  );
}
