/**
 * A site's turn in the waves of a job. A wave is a number of places, and the next wave opens when that many
 * sites have proven the change. The turn is a part of the column `review` of fleet.job_sites.
 */

import { Type } from "typebox";
import { DEFAULT_POLICY } from "../../model/service/rollouts.ts";
import type { Pace } from "../types.ts";

const WEEK_MS = 604_800_000;
const PATIENCE_MS = 30_000;
/** A rule is watched this much longer than it needs to fire. */
const RULE_MARGIN_MS = 30_000;

/**
 * The first three phases take up a place. A site is `skipped` if its turn has proven nothing, and `exempt` if
 * it had the state already. A site in any phase is corrected without waiting for a wave.
 */
export type Phase = "changing" | "watched" | "proven" | "skipped" | "exempt";

export interface Turn {
  readonly phase?: Phase | null;
  readonly beganMs?: number;
  /** When rules, or settings for a device that is online, were first sent. */
  readonly sentMs?: number;
  readonly watchedUntilMs?: number;
  /** The site has missed its deadline, and has differed ever since. */
  readonly isLate?: boolean;
}

/** The steps that version 0.4.0 has stored have no phase. */
export const PHASE = `coalesce(review->>'phase',
  case when state = 'running' then 'changing' when state = 'done' and review is null then 'proven' end)`;
export const countOf = (...phases: Phase[]): string =>
  `(select count(*)::int from fleet.job_sites where job = j.id and ${PHASE} = any('{${phases}}'))`;
/** Whether the job `j` has a free place: fewer sites have begun than its first unfinished wave allows. */
export const HAS_PLACE = `${countOf("changing", "watched", "proven")} <
  (select min(size) from unnest(j.waves) size where size > ${countOf("proven")})`;

/** The end of the watch of the step `s`, if other sites wait for it. */
export const WATCHED_UNTIL = `case when s.review->>'phase' = 'watched' and not is_stopped
  and exists (select from fleet.job_sites where job = s.job and state = 'waiting' and ${PHASE} is null)
  then (s.review->>'watchedUntilMs')::float8 end`;

export const PACE_FIELDS = {
  watchMs: Type.Optional(
    Type.Integer({ minimum: 0, maximum: WEEK_MS, description: "How long each wave of sites is watched" }),
  ),
  patienceMs: Type.Optional(
    Type.Integer({
      minimum: 1000,
      maximum: WEEK_MS,
      description: "How long a site may take to confirm settings or rules",
    }),
  ),
};

/** A release alone needs no further watch, because each site's own rollout has one. */
export function paceOf(
  request: Partial<Pace> & { readonly settings?: object; readonly rollout?: { readonly watchMs?: number } },
): Pace {
  const { settings = {}, rollout, patienceMs = PATIENCE_MS } = request;
  const usualMs = Object.keys(settings).length > 0 ? (rollout?.watchMs ?? DEFAULT_POLICY.watchMs) : 0;
  return { watchMs: request.watchMs ?? usualMs, patienceMs };
}

export function paceOfRules(
  request: Partial<Pace> & {
    readonly rulesWatchMs?: number;
    readonly rules?: readonly { readonly forSeconds?: number }[];
  },
): Pace {
  const longestMs = 1000 * Math.max(0, ...(request.rules ?? []).map(({ forSeconds = 0 }) => forSeconds));
  const { rulesWatchMs: watchMs = longestMs + RULE_MARGIN_MS, patienceMs = PATIENCE_MS } = request;
  return { watchMs, patienceMs };
}
