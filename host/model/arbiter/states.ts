/**
 * The states of a decision. The state is not stored, but follows from the stored fields.
 *
 *   waiting     It is given up unless the device confirms it in time.
 *   running     It lasts until its end.
 *   standing    It lasts until a later decision wins.
 *   ended       It has reached its end, and now stands for the value that it leaves.
 *   withdrawn   It no longer counts.
 */
import type { Decision } from "./decisions.ts";

export type DecisionState = "waiting" | "running" | "standing" | "ended" | "withdrawn";

/** A branch of a run can add or remove an end. A value that is never reported is withdrawn once it is sent. */
const TRANSITIONS: Readonly<Record<DecisionState, readonly DecisionState[]>> = {
  waiting: ["waiting", "running", "standing", "ended", "withdrawn"],
  running: ["running", "standing", "ended", "withdrawn"],
  standing: ["standing", "running", "withdrawn"],
  ended: ["ended", "withdrawn"],
  withdrawn: ["withdrawn"],
};

const INVARIANTS: Readonly<Record<string, (decision: Decision, state: DecisionState) => boolean>> = {
  "A running decision has an end.": ({ untilMs }, state) => state !== "running" || untilMs !== undefined,
  "A decision that is over waits for nothing.": ({ outcome, giveUpMs }) => !outcome || giveUpMs === undefined,
  "Only an ordinary decision waits or ends with a value.": ({ rank }, state) =>
    rank === "ordinary" || (state !== "waiting" && state !== "ended"),
  "Only its expression ends an interlock or a condition.": ({ rank }, state) =>
    state !== "running" || rank === "ordinary" || rank === "override",
  "A higher rank always has a value.": ({ rank, value }) => rank === "ordinary" || value !== undefined,
};

export function stateOf({ outcome, giveUpMs, forMs }: Decision): DecisionState {
  return outcome ?? (giveUpMs !== undefined ? "waiting" : forMs !== undefined ? "running" : "standing");
}

/** Throws if the change is no transition. That is a mistake in the code, whatever has been stored. */
export function assertTransition(before: Decision, after: Decision): void {
  const [from, to] = [stateOf(before), stateOf(after)];
  if (!TRANSITIONS[from].includes(to))
    throw new Error(`The decision ${before.id} cannot go from ${from} to ${to}.`);
}

export function brokenInvariantOf(decision: Decision): string | undefined {
  return Object.entries(INVARIANTS).find(([, holds]) => !holds(decision, stateOf(decision)))?.[0];
}
