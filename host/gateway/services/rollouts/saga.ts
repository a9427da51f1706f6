/**
 * A rollout is a saga whose steps are waves and whose compensation is the boards' other slot. These are its
 * decisions: the record and the devices' reports in, the next record out.
 *
 *                  ┌── next wave ──┐
 *                  ▼               │
 *   paused ◄─► updating ──────► watching ──► done
 *      │ failures  │ failures      │ worse    │ a person
 *      └───────────┴──► reverting ◄┴──────────┘
 *                           └──► reverted
 */

import { requestError } from "../../../../protocols/error.ts";
import { excessOf } from "../../../model/crashes/release-health.ts";
import { isOpen, type RolloutAction, type SteerOptions, waveName } from "../../../model/service/rollouts.ts";
import { type Figures, isOut, type Report, type Rollout } from "./records.ts";

/** Standard deviations by which a count must have risen: from none, five are too many and four are chance. */
const SIGMAS = 2;
const REASON_CHARS_MAX = 400;

/** `reports`: of the devices of the waves so far. Undefined while nothing is to be decided. */
export function advanced(
  rollout: Rollout,
  reports: ReadonlyMap<string, Report>,
  nowMs: number,
): Rollout | undefined {
  const { state, wave, ends, step, policy } = rollout;
  const all = [...reports.values()];
  const isSettled = all.filter(({ settled }) => settled === step).length === ends[wave];
  const stop = (next: "paused" | "reverting" | "reverted", why: string): Rollout => ({
    ...moved(rollout, next, nowMs),
    reason: `${waveName(wave)}: ${why}`.slice(0, REASON_CHARS_MAX),
    isAlarming: true,
  });
  if (state === "reverting") {
    const isAlarming =
      rollout.isAlarming || all.some((report) => report.phase !== "reverted" && !isOut(report));
    return isSettled ? { ...moved(rollout, "reverted", nowMs), isAlarming } : undefined;
  }
  if (!isOpen(rollout)) return undefined;
  const failed = [...reports].filter(([, { phase }]) => phase === "failed");
  const [first] = failed;
  if (first !== undefined && failed.length > policy.failuresMax)
    return {
      ...stop("reverting", `${failed.length} of ${ends[wave]} failed. ${first[0]}: ${first[1].problem}`),
      failedDevice: first[0],
    };
  if (!isSettled || state === "paused") return undefined;
  const isLast = wave + 1 === ends.length;
  const nextWave = (): Rollout => ({ ...moved(rollout, "updating", nowMs), wave: wave + 1 });
  if (all.length > 0 && all.every(isOut)) {
    const canary = [...reports].find(([, { phase }]) => phase === "refused");
    if (!isLast) return nextWave();
    // A refusal says nothing against the release, so the tag goes on keeping it for other devices.
    if (rollout.catchesUp !== undefined || canary === undefined) return moved(rollout, "done", nowMs);
    return stop("reverted", `every device refused the release. ${canary[0]}: ${canary[1].problem}`);
  }
  const updated = all.filter(({ phase }) => phase === "updated");
  if (updated.length === 0)
    return stop("paused", "no device runs the release, so the wave cannot be evaluated.");
  if (state === "updating") return moved(rollout, "watching", nowMs);
  const worse = whatIsWorse(rollout, updated);
  if (worse !== undefined) return stop("reverting", worse);
  return isLast ? moved(rollout, "done", nowMs) : nextWave();
}

/** Puts a rollout's next record into the list. Once a release goes back anywhere, no tag keeps it. */
export function listWith(list: readonly Rollout[], next: Rollout): readonly Rollout[] {
  return list
    .map((one) => (one.id === next.id ? next : one))
    .map((one) => (next.state === "reverting" && one.release === next.release ? unkept(one) : one));
}

export function unkept(rollout: Rollout): Rollout {
  return rollout.isKept ? { ...rollout, isKept: undefined } : rollout;
}

const ACTIONS = {
  pause: { to: "paused", from: ["updating", "watching"], already: ["paused"], word: "Paused" },
  resume: { to: "updating", from: ["paused"], already: ["updating", "watching"], word: "Resumed" },
  // Once more for the devices that were away the first time.
  revert: {
    to: "reverting",
    from: ["updating", "watching", "paused", "done", "reverted"],
    already: ["reverting"],
    word: "Reverted",
  },
} as const;

/** Throws REQUEST_INVALID. */
export function steered(
  rollout: Rollout,
  action: RolloutAction,
  { by, nowMs, ignoreHolds = false }: SteerOptions & { by: string; nowMs: number },
): Rollout {
  if (ignoreHolds && action !== "resume" && action !== "revert")
    throw requestError("Only resume and revert can ignore the holds of apps.");
  if (action === "unkeep") return unkept(rollout);
  const { to, from, already, word } = ACTIONS[action];
  if (already.some((state) => state === rollout.state))
    return ignoreHolds && !rollout.ignoresHolds
      ? { ...rollout, ignoresHolds: true, step: rollout.step + 1 }
      : rollout;
  if (!from.some((state) => state === rollout.state))
    throw requestError(`Rollout ${rollout.id} is ${rollout.state}, and cannot be ${word.toLowerCase()}.`);
  const reason = rollout.state === "reverted" ? rollout.reason : `${word} by ${by}.`;
  return {
    ...moved(rollout, to, nowMs),
    reason: action === "resume" ? undefined : reason,
    isAlarming: false,
    // What was allowed for an update that has ended does not apply to its revert, which may come weeks later.
    ignoresHolds: ignoreHolds || (isOpen(rollout) && rollout.ignoresHolds) || undefined,
  };
}

function moved(rollout: Rollout, state: Rollout["state"], sinceMs: number): Rollout {
  return { ...rollout, state, sinceMs, step: rollout.step + 1 };
}

/** The same devices, for as long a time before and after. */
function whatIsWorse({ policy: { metric } }: Rollout, updated: readonly Report[]): string | undefined {
  const sums = (reports: readonly Report[], figure: Exclude<keyof Figures, "crash">) => ({
    was: reports.reduce((sum, { before }) => sum + (before?.[figure] ?? 0), 0),
    is: reports.reduce((sum, { after }) => sum + (after?.[figure] ?? 0), 0),
  });
  for (const figure of ["errors", "restarts"] as const) {
    const { was, is } = sums(
      updated.filter(({ after }) => after !== undefined),
      figure,
    );
    if (excessOf(was, is) > SIGMAS) return `${figure} rose from ${was} to ${is}.`;
  }
  const measured = updated.filter(({ before, after }) => before?.mean !== undefined && after !== undefined);
  const { was, is } = sums(measured, "mean");
  if (metric === undefined || Math.abs(is - was) <= (Math.abs(was) * metric.percent) / 100) return undefined;
  const [from, to] = [was, is].map((sum) => Number((sum / measured.length).toPrecision(4)));
  return `${metric.name} went from ${from} to ${to}, more than ${metric.percent} %.`;
}
