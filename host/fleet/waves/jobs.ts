/** Creates and lists jobs, which are rows that every instance works on (job-runner.ts). */
import { type Static, Type } from "typebox";
import { summarizeRelease } from "../../../boards/toolchain/release/summary.ts";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { policyOf } from "../../gateway/services/rollouts/policy.ts";
import { closed, ShadowValue, Tag, valuesByName } from "../../model/operations/schema-parts.ts";
import { NewRollout } from "../../model/schemas/rollouts.ts";
import { isGroup, tagOf } from "../../model/tags.ts";
import { IS_ALLOWED, msOf, type Sites } from "../queries/queries.ts";
import { type Connections, type Query, storableJson } from "../storage/database.ts";
import type { FleetJob } from "../types.ts";
import { PACE_FIELDS, WATCHED_UNTIL } from "./turns.ts";

const LISTED_MAX = 50;
const WAVES = [10, 50];

export const NewJob = Type.Object(
  {
    rollout: Type.Optional(NewRollout),
    settings: Type.Optional(Type.Object({ tag: Tag, desired: valuesByName(ShadowValue) }, closed)),
    resend: Type.Optional(Type.Object({ fromMs: Type.Number({ minimum: 0, maximum: 1e14 }) }, closed)),
    sites: Type.Optional(Type.Array(Type.String({ pattern: "^[a-z0-9-]{1,31}$" }), { minItems: 1 })),
    /** The percentages of the sites that have begun after each wave. A single site goes before them. */
    waves: Type.Optional(Type.Array(Type.Number({ minimum: 0, maximum: 100 }), { maxItems: 20 })),
    ...PACE_FIELDS,
  },
  closed,
);
export type JobRequest = Static<typeof NewJob>;

export async function addRelease(query: Query, file: Buffer): Promise<ReturnType<typeof summarizeRelease>> {
  const release = summarizeRelease(file);
  await query("insert into fleet.releases values ($1, $2) on conflict do nothing", [release.id, file]);
  return release;
}

/** Throws NOT_FOUND. */
export async function releaseFile(query: Query, id: string): Promise<Uint8Array> {
  const [row] = await query<{ file: Uint8Array }>("select file from fleet.releases where id = $1", [id]);
  if (row === undefined)
    throw new TardigradeError(
      "NOT_FOUND",
      "There is no such release. Post its file to /api/fleet/releases first.",
    );
  return new Uint8Array(row.file);
}

/** The job covers the allowed sites that have the target's devices now. Throws REQUEST_INVALID. */
export async function checkedJob(query: Query, request: JobRequest, allowed: Sites) {
  const { rollout, settings, resend } = request;
  if ([rollout, settings, resend].filter(Boolean).length !== 1)
    throw requestError("A job needs exactly one of rollout, settings and resend.");
  const { release, target: typed } = rollout ?? {};
  policyOf(rollout ?? {});
  const target = typed?.trim().toLowerCase() ?? (settings && `tag:${settings.tag}`) ?? "";
  const rows = await query<{ site: string }>(
    `select site from fleet.sites s where ${IS_ALLOWED} and retired is null and not is_expected and ($4 or exists (
         select from fleet.devices where site = s.site and presence <> 'removed' and (device = $2 or status->'tags' ? $3)))`,
    [allowed, target, isGroup(target) ? tagOf(target) : "", resend !== undefined],
  );
  const fitting = rows.map(({ site }) => site);
  const sites = [...new Set(request.sites ?? fitting)];
  const unfit = sites.find((site) => !fitting.includes(site));
  if (unfit !== undefined || sites.length === 0)
    throw requestError(`You have no site${unfit ? ` "${unfit}"` : ""}${target && ` with ${target}`}.`);
  const file = release === undefined ? undefined : summarizeRelease(await releaseFile(query, release));
  return { sites, target, release: file };
}

export function createJob(
  database: Connections,
  request: JobRequest,
  { by, allowed }: { readonly by: string; readonly allowed: Sites },
): Promise<{ readonly id: unknown }> {
  const { settings, resend, waves } = request;
  return database.transaction(async (query) => {
    const { sites, target, release: file } = await checkedJob(query, request, allowed);
    const what = file ? `${file.name} ${file.version}` : JSON.stringify(settings?.desired);
    const title = resend
      ? `Send again from ${new Date(resend.fromMs).toISOString()}`
      : `${what} to ${target}`;
    const early = resend ? [] : earlyWaves(sites.length, waves);
    const [job] = await query(
      "insert into fleet.jobs (request, waves, created_by) values ($1::text::jsonb, $2, $3) returning id",
      [storableJson({ ...request, title }), [...early, sites.length], by],
    );
    await query("insert into fleet.job_sites (job, site) select $1, unnest($2::text[])", [job?.id, sites]);
    return { id: job?.id };
  });
}

/** Returns how many sites have begun after each wave but the last. */
export function earlyWaves(sites: number, percentages: readonly number[] = WAVES): number[] {
  return [1, ...percentages.map((percent) => Math.ceil((sites * percent) / 100))];
}

/** No further site begins. Only somebody who has all of the job's sites can stop it. Throws NOT_FOUND. */
export async function stopJob(query: Query, allowed: Sites, id: number): Promise<void> {
  const rows = await query(
    `update fleet.jobs set is_stopped = true where id in ($2, -$2::int) and ($1::text[] is null or not request ? 'wanted')
       and not exists (select from fleet.job_sites where job = $2 and not ${IS_ALLOWED}) returning id`,
    [allowed, id],
  );
  if (rows.length === 0)
    throw new TardigradeError("NOT_FOUND", `There is no job ${id} that covers only your sites.`);
}

export function listJobs(query: Query, allowed: Sites): Promise<FleetJob[]> {
  return query(
    `select id, request->>'title' as title, created_by as by, ${msOf("created")} as "createdMs",
       case when bool_or(state = 'failed') then 'failed' when bool_and(state = 'done') then 'done'
         when is_stopped then 'stopped' else 'running' end as state,
       json_agg(json_strip_nulls(json_build_object('site', site, 'state', state, 'detail', detail,
         'watchedUntilMs', ${WATCHED_UNTIL})) order by site) as sites
     from fleet.jobs join fleet.job_sites s on job = id where ${IS_ALLOWED} and not request ? 'wanted' group by id order by id desc limit ${LISTED_MAX}`,
    [allowed],
  );
}
