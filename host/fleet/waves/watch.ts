/** Watches the sites whose turn it is, keeps their deadlines, and stops a job that does harm. */
import { tagOf } from "../../gateway/tags.ts";
import { type Connections, type Query, storableJson } from "../database.ts";
import type { Desired } from "../desired/wanted.ts";
import { IS_HELD } from "../generations/hold.ts";
import type { JobRequest } from "../jobs.ts";
import { msOf } from "../queries.ts";
import { SILENT_MS } from "../site-watch.ts";
import type { JobStep, Pace } from "../types.ts";
import { countOf, NOW_MS, PHASE, paceOf, paceOfRules, type Turn } from "./turns.ts";

/** A change that works nowhere, or that cuts sites off, must not go through all of them one by one. */
const SKIPPED_MAX = 3;

interface Step extends Pick<JobStep, "site" | "state"> {
  readonly job: number;
  readonly request: JobRequest & Partial<Desired>;
  readonly review: (Turn & { readonly devices?: number; readonly conforming?: number }) | null;
  readonly nowMs: number;
  readonly heardMs: number;
  readonly isUnreachable: boolean;
  /** The wave is not the last, and other sites have not begun. */
  readonly protectsOthers: boolean;
}

export async function watchTurns(database: Connections): Promise<void> {
  const { query } = database;
  const steps = await query<Step>(
    `with open as materialized (
       select id, request, ${countOf("proven")} < (select max(size) from unnest(waves[:cardinality(waves) - 1]) size)
         and exists (select from fleet.job_sites where job = id and state = 'waiting' and ${PHASE} is null) as protects
       from fleet.jobs j where not is_stopped and not request ? 'resend' and not ${IS_HELD}
         and (request ? 'wanted' or id in (select job from fleet.job_sites where state in ('waiting', 'running'))))
     select job, site, state, request, review, protects as "protectsOthers", ${NOW_MS} as "nowMs",
       ${msOf("last_seen")} as "heardMs", probe_failures >= 4 as "isUnreachable"
     from open join fleet.job_sites on job = id join fleet.sites using (site)
     where ${PHASE} in ('changing', 'watched') order by job, site`,
  );
  for (const step of steps) {
    const { job, site, request, review, protectsOthers } = step;
    const pace = (job < 0 ? paceOfRules : paceOf)(request.wanted ?? request);
    const turn = nextTurn(step, pace);
    const harm = protectsOthers && pace.watchMs > 0 ? await findHarm(query, step) : undefined;
    const failure =
      harm ?? (protectsOthers && turn?.phase === "skipped" ? await findFutility(query, job) : undefined);
    if (failure !== undefined) await database.transaction((inside) => failStep(inside, step, failure));
    else if (turn !== undefined)
      await query(
        `update fleet.job_sites set review = coalesce(review, '{}') || $3::text::jsonb
         where job = $1 and site = $2 and state = $4 and coalesce(review, 'null') = $5::text::jsonb`,
        [job, site, JSON.stringify(turn), step.state, JSON.stringify(review)],
      );
  }
}

/** Returns what changes in a turn. */
function nextTurn(step: Step, { watchMs, patienceMs }: Pace): Turn | undefined {
  const { state, review, nowMs, heardMs } = step;
  const { phase, sentMs, beganMs = nowMs, watchedUntilMs = 0, conforming = 0 } = review ?? {};
  const isSilent = nowMs - heardMs > SILENT_MS;
  if (phase === "watched") {
    if (nowMs < watchedUntilMs) return undefined;
    // Only a site that is heard after the watch can have reported all its alerts.
    if (heardMs < watchedUntilMs) return isSilent ? { phase: "skipped" } : undefined;
    return { phase: state === "done" || conforming > 0 ? "proven" : "skipped" };
  }
  const watched = { phase: "watched", watchedUntilMs: nowMs + watchMs } as const;
  if (state === "done") return watchMs > 0 ? watched : { phase: "proven" };
  // No device has taken anything, so another site gets the place.
  if (state === "waiting" && sentMs === undefined) return { phase: null };
  // A site's rollout has deadlines of its own.
  const isRollingOut = state === "running" && (step.request.release ?? step.request.rollout) && step.job > 0;
  const isLate = isRollingOut ? isSilent || step.isUnreachable : nowMs > (sentMs ?? beganMs) + patienceMs;
  // A device that has not confirmed a value may still have acted on it, so the site is watched all the same.
  return isLate ? { ...watched, isLate } : undefined;
}

/**
 * Settings do harm if one of the devices has broken a rule or failed since. Rules do harm if they fire for
 * most devices. A value that a device does not take is only a difference.
 */
async function findHarm(query: Query, { job, site, request, review }: Step): Promise<string | undefined> {
  // A site's rollout restarts devices, and judges them by itself.
  const isRollingOut = review?.phase === "changing" && (request.release ?? request.rollout);
  const sinceMs = review?.sentMs ?? (isRollingOut ? undefined : review?.beganMs);
  if (sinceMs === undefined) return undefined;
  const target = request.wanted?.tag ?? request.settings?.tag ?? request.rollout?.target ?? "";
  const kinds =
    job < 0
      ? "strpos(alert->>'rule', ', fleet rule for ' || $2) > 0"
      : `(alert ? 'rule' or alert->>'severity' in ('error', 'critical')) and alert->>'severity' <> 'info'
         and alert->>'code' !~ '^(OUTPUT|AUTOMATION)_'`;
  const [found] = await query<{ devices: number; summary: string }>(
    `select greatest(count(distinct device), max(case when jsonb_typeof(alert->'deviceCount') = 'number'
         then (alert->'deviceCount')::float8 end)) as devices,
       left(min(coalesce(alert->>'summary', alert->>'message')), 500) as summary
     from fleet.alerts join fleet.devices using (site)
     where site = $1 and (status->'tags' ? $2 or device = $2) and alert->'devices' ? device
       and ${msOf("received")} >= $3 and ${kinds}`,
    [site, tagOf(target), sinceMs],
  );
  const tolerated = job < 0 ? (review?.devices ?? 0) / 2 : 0;
  return found && found.devices > tolerated ? `An alert followed the change: ${found.summary}` : undefined;
}

async function findFutility(query: Query, job: number): Promise<string | undefined> {
  const found = await query(
    `select from fleet.jobs j where id = $1 and ${countOf("proven")} = 0 and ${countOf("skipped")} + 1 >= ${SKIPPED_MAX}`,
    [job],
  );
  return found.length > 0
    ? `None of the first ${SKIPPED_MAX} sites has shown that the change works.`
    : undefined;
}

/** Stops the job too. Call it within a transaction. */
export async function failStep(
  query: Query,
  { job, site }: Pick<Step, "job" | "site">,
  detail: string,
): Promise<void> {
  await query("update fleet.jobs set is_stopped = true where id in ($1, -$1::int)", [job]);
  await query(
    `update fleet.job_sites set state = 'failed', detail = left($3::text::json #>> '{}', 1000),
       review = coalesce(review, '{}') || jsonb_build_object('failedMs', ${NOW_MS}) where job = $1 and site = $2`,
    [job, site, storableJson(detail)],
  );
}
