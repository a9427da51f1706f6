/**
 * Decides which steps with `if` and `else` run. Neighbours that have the same two keys are one branch. A
 * branch and the `else` branches after it are decided together, so no step can change its own condition.
 */
import type { Step } from "../../../../model/service/automations.ts";
import type { StepRecord } from "./records.ts";

export function isConditional(step: Step): boolean {
  return step.if !== undefined || step.else === true;
}

export function isSameBranch(one: Step, other: Step): boolean {
  return one.if === other.if && !one.else === !other.else;
}

/** Returns whether two steps have the same `if`, and are the `else` of the same expressions. */
export function hasSameCondition(steps: readonly StepRecord[], one: StepRecord, other: StepRecord): boolean {
  const conditionOf = (last: StepRecord): string => {
    const chain = steps.slice(0, steps.indexOf(last) + 1).map(({ step }) => step);
    const first = chain.findLastIndex((step) => !step.else);
    return JSON.stringify([...new Set(chain.slice(first).map((step) => step.if))]);
  };
  return conditionOf(one) === conditionOf(other);
}

/** Gives a verdict to the step at a position, and to all steps that are decided with it. Returns those. */
export function decideBranches(
  steps: readonly StepRecord[],
  at: number,
  evaluate: (expression: string) => unknown,
): readonly StepRecord[] {
  const begins = ({ step }: StepRecord, index: number): boolean =>
    index === 0 || (!step.else && !isSameBranch(step, (steps[index - 1] as StepRecord).step));
  const first = steps.findLastIndex((one, index) => index <= at && begins(one, index));
  const end = steps.findIndex((one, index) => index > at && begins(one, index));
  const chain = steps.slice(first, end < 0 ? undefined : end);
  let last: StepRecord | undefined;
  /** The verdict of all later branches, once one is taken or unknown. */
  let rest: StepRecord["verdict"];
  for (const one of chain) {
    one.verdict ??= last && isSameBranch(one.step, last.step) ? last.verdict : rest;
    if (one.verdict === undefined) {
      const value = one.step.if === undefined || evaluate(one.step.if);
      one.verdict = value === undefined ? "unknown" : value === true;
    }
    if (one.verdict !== false) rest ??= one.verdict === true ? false : "unknown";
    last = one;
  }
  return chain;
}
