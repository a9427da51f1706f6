/** The rules that keep stored decisions from switching something on when nobody can vouch for them. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import {
  amend,
  deadlineOf,
  decide,
  deliveryName,
  finish,
  isOff,
  isRunning,
  orderAt,
  ordinaryWinnerOf,
  presentValue,
  put,
  standsForAutomation,
  winnerOf,
  withDoubt,
  withdraw,
} from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../model/arbiter/decisions.ts";
import { isEqualAnswer, isNearAnswer } from "../../../model/value-answers.ts";
import { cutShort } from "../site-time.ts";
import { BY_DEVICE } from "./reports.ts";

/** A device's own timer has fired by this long after the end of its decision. */
const TIMER_LATE_MS = 10_000;
const BY_RESTORE = { ...BY_DEVICE, by: "the restore" } as const;

/** Returns whether this node has made the decision, or has seen another node make it. */
export type IsWitnessed = (decision: Decision) => boolean;

/** Replaces a winner that the device does not have, and that must not be sent. */
export function withoutRevival(
  output: Output,
  reported: Value | undefined,
  isWitnessed: IsWitnessed,
  nowMs: number,
): Output {
  const winner = winnerOf(output);
  const value = presentValue(winner);
  if (
    winner === undefined ||
    reported === undefined ||
    isEqualAnswer(value, reported) ||
    !needsReport(winner, isWitnessed) ||
    // Just after a start, an overdue end still waits for its run, and may become the winner.
    output.decisions.some((one) => deadlineOf(one) <= nowMs)
  )
    return output;
  if (isRunning(winner)) return withoutRevival(cutShort(output, winner, nowMs), reported, isWitnessed, nowMs);
  return withDoubt(
    decide(output, { ...BY_DEVICE, value: reported, atMs: nowMs }, nowMs),
    "not-restored",
    nowMs,
  );
}

/** Returns whether the decision may be sent only to a device that has just reported its value. */
export function needsReport(decision: Decision, isWitnessed: IsWitnessed): boolean {
  if (decision.isUncertain) return decision.value === true;
  return (
    isRunning(decision) && decision.giveUpMs === undefined && !isOff(decision.value) && !isWitnessed(decision)
  );
}

/** Returns whether the decision must wait until its run or its condition states it again. */
export function needsWriter(decision: Decision, isWitnessed: IsWitnessed): boolean {
  return (decision.giveUpMs !== undefined || decision.rank === "condition") && !isWitnessed(decision);
}

/** A backup lacks the decisions that came after it, and any of them may have been "off". */
export function afterRestore(output: Output, nowMs: number): Output {
  const winner = winnerOf(output);
  let next = output;
  for (const one of output.decisions.filter(isRunning)) {
    if (!isOff(one.value)) next = finish(next, one, Math.min(deadlineOf(one), nowMs), nowMs);
    // An override to off goes on, because somebody may be working on the machine.
    else if (one.rank !== "override") next = withdraw(next, one.id, nowMs);
  }
  // The end of a timed "off" would switch on.
  if (winner !== undefined && isRunning(winner) && isOff(winner.value))
    next = put(
      next,
      { ...BY_RESTORE, value: winner.value, atMs: nowMs, order: orderAt(next, nowMs, nowMs) },
      nowMs,
    );
  if (presentValue(winnerOf(next)) === undefined) return next;
  const last = ordinaryWinnerOf(next);
  const isDoubtful =
    last !== undefined && last.id !== SLOTS.desired && last.outcome === undefined && !isRunning(last);
  return withDoubt(isDoubtful ? amend(next, last, { isUncertain: true }, nowMs) : next, "restored", nowMs);
}

/**
 * Takes the first report after a restore, which has turned `stored` into `output`. If the device had an
 * automation's value, or a timer for it, and now has another, then a lost decision had replaced that value.
 * The value is still delivered, but head office no longer yields to it.
 */
export function afterFirstReport(
  stored: Output,
  output: Output,
  reported: Value | undefined,
  nowMs: number,
): Output {
  const { seen, doubt } = stored;
  const winner = winnerOf(output);
  if (doubt?.reason !== "restored" || seen === undefined || seen.revision > doubt.revision) return output;
  if (winner?.rank !== "ordinary" || winner.revision > doubt.revision || !standsForAutomation(winner))
    return output;
  const { isEnforced, isUncertain, atMs, order, untilMs = nowMs } = winner;
  const value = presentValue(winner);
  const hadIt =
    seen.answers === deliveryName(winner) ||
    (seen.timer?.startsWith(`${value}@`) && untilMs + TIMER_LATE_MS < nowMs);
  if (!hadIt || seen.isDifferent || reported === undefined || isNearAnswer(value as Value, reported))
    return output;
  return put(output, { ...BY_RESTORE, value, isEnforced, isUncertain, atMs, order: order + 1 }, nowMs);
}

/** A removed device may return with another job. As before its removal, it keeps its desired values. */
export function afterRemoval(output: Output, nowMs: number): Output {
  const last = ordinaryWinnerOf(output);
  if (last?.value === undefined || last.id === SLOTS.desired) return output;
  return decide(output, { ...BY_DEVICE, atMs: nowMs }, nowMs);
}
