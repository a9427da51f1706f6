/**
 * Several writers may want one output: people, automations, the device's own button, conditions and interlocks. They
 * write on different nodes, so nobody can simply overwrite a value. Each stores a decision instead, and the arbiter
 * chooses the winner by rank and order (decision 46). states.ts has the life of one decision.
 *
 * Each function takes the output and the time, and returns the next output, or the same object if nothing changes.
 */
import type { Value } from "../../../protocols/messages.generated.ts";
import {
  type Decision,
  type Doubt,
  mergeOutput,
  type Output,
  type Outputs,
  revisionOf,
  type Seen,
  SLOTS,
} from "./decisions.ts";
import { assertTransition } from "./states.ts";

export type Proposal = Omit<Decision, "revision" | "order">;

/** What an output's timed decisions leave behind. */
export interface Next {
  readonly decision: Decision;
  readonly value: Value;
  readonly atMs: number;
}

export function isOff(value: Value | null | undefined): boolean {
  return value === false || (typeof value === "string" && value.toLowerCase() === "off");
}

export function presentValue(decision: Decision | undefined): Value | undefined {
  return decision?.outcome === "ended" ? (decision.after ?? decision.value) : decision?.value;
}

export function isRunning({ forMs, outcome }: Decision): boolean {
  return forMs !== undefined && outcome === undefined;
}

/** Returns whether the decision undoes changes at the device. */
export function isHeld({ rank, isEnforced }: Decision): boolean {
  return rank === "interlock" || rank === "condition" || isEnforced === true;
}

/** Returns whether a change at the device, or its restart, would leave one of its outputs wrong. */
export function hasOutputAtRisk(outputs: Outputs = {}): boolean {
  return Object.values(outputs).some((output) => {
    const winner = winnerOf(output);
    return winner !== undefined && (isHeld(winner) || !isOff(presentValue(winner) ?? false));
  });
}

/** Returns a name that changes whenever the decision has to be delivered again. */
export function deliveryName({ id, order, outcome }: Decision): string {
  return `${id}@${order}${outcome ?? ""}`;
}

export function decisionIn({ decisions }: Output, id: string): Decision | undefined {
  return decisions.find((one) => one.id === id);
}

export function winnerOf(output: Output): Decision | undefined {
  const held = output.decisions.filter(({ rank, outcome }) => rank !== "ordinary" && outcome === undefined);
  const interlocks = held.filter(({ rank }) => rank === "interlock");
  return (
    interlocks.find(({ value }) => isOff(value)) ??
    interlocks[0] ??
    held.find(({ rank }) => rank === "override") ??
    held[0] ??
    ordinaryWinnerOf(output)
  );
}

/** The latest wins, but the end of a timed decision yields to another that is still running. */
export function ordinaryWinnerOf({ decisions }: Output): Decision | undefined {
  const live = decisions.filter(
    (one) =>
      one.rank === "ordinary" && one.outcome !== "withdrawn" && one.delivery !== "action" && !one.hasYielded,
  );
  const unended = live.find(({ outcome }) => outcome === undefined);
  return live.some((one) => isRunning(one) && one.value === unended?.value) ? unended : live[0];
}

export function standsForAutomation(decision: Decision | undefined): boolean {
  return decision?.source === "automation" || decision?.repeatsAutomation === true;
}

/** `later` is a decision that is known to have been made afterwards, whatever the wall clock has said. */
export function decide(output: Output, proposal: Proposal, nowMs: number, later?: Decision): Output {
  const { rank, source, value, atMs, by } = proposal;
  const before = ordinaryWinnerOf(output);
  const meetsAutomation = rank === "ordinary" && source !== "automation" && standsForAutomation(before);
  const isSame = value === presentValue(before);
  const decision = {
    ...proposal,
    order: Math.min(orderAt(output, atMs, nowMs), (later?.order ?? Number.POSITIVE_INFINITY) - 1),
    ...(before?.isEnforced &&
      isSame &&
      source === "automation" &&
      proposal.forMs === undefined && { isEnforced: true }),
    ...(meetsAutomation && isSame && { repeatsAutomation: true }),
    ...(meetsAutomation && !isSame && source === "fleet" && { hasYielded: true }),
  };
  let next = put(output, decision, nowMs);
  const replaced = decisionIn(output, decision.id);
  // A decision that yields changes nothing. The one in its slot may be what has switched a run off.
  if (decision.hasYielded && replaced !== undefined && !replaced.hasYielded)
    next = put(next, { ...replaced, id: "former" }, nowMs);
  if (rank === "ordinary" && value !== undefined)
    for (const one of output.decisions) {
      if (!isRunning(one) || one.order > decision.order) continue;
      const isReplaced =
        one.rank === "override"
          ? (source === "person" || source === "device") && proposal.delivery === undefined
          : one.by === by && (proposal.forMs ?? proposal.outcome) !== undefined;
      if (isReplaced) next = withdraw(next, one.id, nowMs);
    }
  const isFirm =
    (proposal.outcome ?? proposal.giveUpMs ?? proposal.isUncertain) === undefined &&
    ordinaryWinnerOf(next)?.id === decision.id;
  if (rank === "condition") return withoutDoubt(next, nowMs);
  // The backup may lack a later decision than a change that the device made before the restore.
  const { doubt } = output;
  const precedesRestore = doubt?.reason === "restored" && atMs < doubt.atMs && doubt.atMs <= nowMs;
  return isFirm && !precedesRestore ? settled(next, nowMs) : next;
}

/** Stores a decision with the order that it has. */
export function put(output: Output, decision: Omit<Decision, "revision">, nowMs: number): Output {
  return mergeOutput(output, { decisions: [{ ...decision, revision: nextRevision(output, nowMs) }] });
}

/** Changes a decision, along one of the transitions of its state. */
export function amend(output: Output, decision: Decision, change: Partial<Decision>, nowMs: number): Output {
  const next = { ...decision, ...change };
  assertTransition(decision, next);
  return put(output, next, nowMs);
}

export function withSeen(output: Output, seen: Omit<Seen, "revision" | "atMs">, nowMs: number): Output {
  return { ...output, seen: { ...seen, atMs: nowMs, revision: nextRevision(output, nowMs) } };
}

export function withDoubt(output: Output, reason: Doubt["reason"], nowMs: number): Output {
  return { ...output, doubt: { reason, atMs: nowMs, revision: nextRevision(output, nowMs) } };
}

function withoutDoubt(output: Output, nowMs: number): Output {
  return output.doubt?.reason === undefined ? output : withDoubt(output, undefined, nowMs);
}

/** Ends a doubt after an ordinary decision, unless a condition or an override, which may be stale, wins. */
function settled(output: Output, nowMs: number): Output {
  const isOverruled = output.decisions.some(
    ({ rank, outcome }) => (rank === "condition" || rank === "override") && outcome === undefined,
  );
  return isOverruled ? output : withoutDoubt(output, nowMs);
}

export function withdraw(output: Output, id: string, nowMs: number): Output {
  const decision = decisionIn(output, id);
  if (decision === undefined || decision.outcome !== undefined) return output;
  return amend(output, decision, { outcome: "withdrawn", giveUpMs: undefined }, nowMs);
}

/** Ends a decision as of `atMs`. A timed step leaves its last value, and any other leaves nothing. */
export function finish(output: Output, decision: Decision, atMs: number, nowMs: number): Output {
  if (decision.after === undefined) return withdraw(output, decision.id, nowMs);
  const order = Math.max(orderAt(output, atMs, nowMs), decision.order + 1);
  const last = ordinaryWinnerOf(output);
  const isEnforced = presentValue(last) === decision.after ? last?.isEnforced : undefined;
  return amend(output, decision, { isEnforced, outcome: "ended", giveUpMs: undefined, atMs, order }, nowMs);
}

/** Returns when the decision ends or is given up, or infinity. */
export function deadlineOf({ outcome, untilMs, giveUpMs }: Decision): number {
  return (outcome === undefined ? (untilMs ?? giveUpMs) : undefined) ?? Number.POSITIVE_INFINITY;
}

/** Finishes the decisions whose deadline is not after `throughMs`. */
export function expire(output: Output, nowMs: number, throughMs: number = nowMs): Output {
  return output.decisions
    .filter((one) => deadlineOf(one) <= throughMs)
    .sort((a, b) => deadlineOf(a) - deadlineOf(b))
    .reduce((next, one) => finish(next, one, Math.min(deadlineOf(one), nowMs), nowMs), output);
}

/** Notes that the device has the winner's value. That starts the time of each step that has waited for it. */
export function markApplied(output: Output, nowMs: number): Output {
  const value = presentValue(winnerOf(output));
  // Another node's decision may have explained the change since.
  const isExplained = output.doubt?.reason === "unwatched" && !ordinaryWinnerOf(output)?.isUncertain;
  let next = isExplained ? withoutDoubt(output, nowMs) : output;
  for (const one of output.decisions) {
    if (one.giveUpMs === undefined || one.value !== value) continue;
    const untilMs = one.forMs === undefined ? undefined : nowMs + one.forMs;
    next = amend(next, one, { giveUpMs: undefined, delivery: undefined, wasApplied: true, untilMs }, nowMs);
    next = settled(next, nowMs);
  }
  return next;
}

/** Returns the first other value that lasts, if the device takes the winner now and nobody decides again. */
export function nextOf(output: Output, nowMs: number): Next | undefined {
  if (!output.decisions.some(isRunning)) return undefined;
  const present = presentValue(winnerOf(output));
  let later = markApplied(output, nowMs);
  for (const atMs of later.decisions
    .filter(isRunning)
    .map(deadlineOf)
    .sort((a, b) => a - b)) {
    later = expire(later, atMs);
    const decision = winnerOf(later);
    const value = presentValue(decision);
    if (decision === undefined || value === undefined || value === present) continue;
    if (!isRunning(decision) || isOff(value)) return { decision, value, atMs };
  }
  return undefined;
}

/** Returns whether a later decision has taken the place of the desired value for good. */
export function isDesiredReplaced(output: Output): boolean {
  const desired = decisionIn(output, SLOTS.desired);
  const winner = ordinaryWinnerOf(output);
  if (desired?.outcome !== undefined) return true;
  if (desired === undefined || winner === undefined || winner.giveUpMs !== undefined || desired.delivery)
    return false;
  // Head office would only write its value again.
  if (desired.source === "fleet" && standsForAutomation(winner)) return false;
  return presentValue(winner) !== desired.value;
}

/** A decision from the future was made before the clock was set back, so it counts as an earlier one. */
export function orderAt({ decisions }: Output, atMs: number, nowMs: number): number {
  const earlier = decisions.filter((one) => one.atMs <= atMs || one.atMs > nowMs);
  return Math.max(atMs, ...earlier.map(({ order }) => order + 1));
}

function nextRevision(output: Output, nowMs: number): number {
  return Math.max(nowMs, revisionOf(output) + 1);
}
