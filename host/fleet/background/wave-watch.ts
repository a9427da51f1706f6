/** Watches the sites whose turn it is, keeps their deadlines, and stops a job that does harm. */
import { tagOf } from "../../model/tags.ts";
import type { Desired } from "../desired/wanted.ts";
import { IS_HELD } from "../generations/hold.ts";
import { msOf, NOW_MS, SILENT_MS } from "../queries/queries.ts";
import { type Connections, type Query, storableJson } from "../storage/database.ts";
import type { JobStep, Pace } from "../types.ts";
import type { JobRequest } from "../waves/jobs.ts";
import { countOf, PHASE, paceOf, paceOfRules, type Turn } from "../waves/turns.ts";

/** A change that works nowhere, or that cuts sites off, must not go through all of them one by one. */
const SKIPPED_MAX = 3;
const SUMMARY = "left(coalesce(alert->>'summary', alert->>'message'), 500)";

interface Step extends Pick<JobStep, "site" | "state"> {
  readonly job: number;
  readonly request: JobRequest & Partial<Desired>;
  readonly review: (Turn & { readonly conforming?: number }) | null;
  readonly nowMs: number;
  readonly heardMs: number;
  readonly isUnreachable: boolean;
  /** Any alert of the site has arrived during its turn. */
  readonly hasAlerts: boolean;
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
       ${msOf("last_seen")} as "heardMs", probe_failures >= 4 as "isUnreachable",
       protects and exists (select from fleet.alerts a
         where a.site = s.site and received >= to_timestamp((review->>'beganMs')::float8 / 1000)) as "hasAlerts"
     from open join fleet.job_sites s on job = id join fleet.sites using (site)
     where ${PHASE} in ('changing', 'watched') order by job, site`,
  );
  for (const step of steps) {
    const { job, site, request, review, protectsOthers } = step;
    const pace = (job < 0 ? paceOfRules : paceOf)(request.wanted ?? request);
    const turn = nextTurn(step, pace);
    const harm =
      protectsOthers && step.hasAlerts && pace.watchMs > 0 ? await findHarm(query, step) : undefined;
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

/** Settings do harm if a device has broken a rule or failed since. A value that it ignores only differs. */
async function findHarm(query: Query, { job, site, request, review }: Step): Promise<string | undefined> {
  const target = tagOf(request.wanted?.tag ?? request.settings?.tag ?? request.rollout?.target ?? "");
  if (job < 0) return findNoise(query, job, target);
  // A site's rollout restarts devices, and judges them by itself.
  const isRollingOut = review?.phase === "changing" && (request.release ?? request.rollout);
  const [found] = await query(
    `select ${SUMMARY} as summary from fleet.alerts join fleet.devices using (site)
     where site = $1 and (status->'tags' ? $2 or device = $2) and alert->'devices' ? device and ${msOf("received")} >= $3
       and (alert->>'severity' in ('error', 'critical') or alert ? 'rule' and alert->>'severity' = 'warning')
       and alert->>'code' !~ '^(OUTPUT|AUTOMATION)_' order by received limit 1`,
    [site, target, review?.sentMs ?? (isRollingOut ? null : review?.beganMs)],
  );
  return found && `An alert followed the change: ${found.summary}`;
}

/** Rules do harm if they fire for most devices that have them. A single device may really be too warm. */
async function findNoise(query: Query, job: number, tag: string): Promise<string | undefined> {
  const [found] = await query(
    `select min(summary) as summary from fleet.job_sites s, lateral (
       select min(${SUMMARY}) as summary, greatest(count(distinct device),
         max(case when jsonb_typeof(alert->'deviceCount') = 'number' then (alert->'deviceCount')::numeric end)) as firing
       from fleet.alerts a, jsonb_array_elements_text(alert->'devices') device
       where a.site = s.site and ${msOf("received")} >= (review->>'sentMs')::float8 and right(alert->>'rule', length($2)) = $2) own
     where job = $1 and review ? 'sentMs' having sum(firing) > greatest(1, sum((review->>'devices')::int) / 2)`,
    [job, `, fleet rule for ${tag}`],
  );
  return found && `The rules fire for most devices that have them, for example: ${found.summary}`;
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
