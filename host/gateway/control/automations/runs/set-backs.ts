/**
 * Finds the steps that a run owes once it has changed something. They count as `always`.
 *
 * A step *sets back* if it stops or locks what the run has changed, or returns it to its former value or its usual
 * mode. A step that starts or unlocks anything never does, and neither does the next stage of a ramp.
 *
 * A set-back keeps its place in the order. In "fan on, wait, heater off, wait, fan off", the two steps before the last
 * are the fan's *run-on*. The run owes those too, and the fan goes off only after them.
 */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Step } from "../../../../model/service/automations.ts";
import { isConditional } from "./branches.ts";
import { type Effect, type EffectOf, isUsualMode } from "./effects.ts";
import { isWait, type Steps, valueIn } from "./timed-steps.ts";

export interface JudgedSteps extends Steps {
  readonly effectOf: EffectOf;
}

/** Returns whether a state has this value just before the step that changes it. */
export type IsFormer = (device: string, state: string, value: Value) => boolean;

/** Returns the positions of the steps that set back what the step `at` changes. */
export function setBacksOf(run: JudgedSteps, at: number, isFormer: IsFormer): readonly number[] {
  const { device = run.device, set = {} } = run.steps[at] as Step;
  return Object.entries(set).flatMap(([state, value]) => {
    if (run.effectOf(device, state, value) === "stops") return [];
    const ends = [...run.steps.entries()].filter(([later, step]) => {
      const other = later > at ? valueOn(run, step, device, state) : undefined;
      if (other === undefined || other === value) return false;
      return step.always ?? leadsBack(run, run.steps.slice(at, later), step, isFormer);
    });
    // The run may not take a branch, so the steps after it are owed as well.
    const sure = ends.findIndex(([, step]) => !isConditional(step));
    return ends.slice(0, sure < 0 ? undefined : sure + 1).flatMap(([end, { always }]) => (always ? [] : end));
  });
}

/** Returns the positions of the steps that must be done before the set-back at `end`. */
export function runOnOf(
  run: JudgedSteps,
  end: number,
  isVariable: (step: Step) => boolean,
): readonly number[] {
  const { device = run.device, set = {} } = run.steps[end] as Step;
  const states = Object.keys(set);
  // A door has no reason to stay open for another device.
  if (states.every((state) => run.isLock?.(device, state))) return [];
  const isOwn = (step: Step): boolean =>
    states.some((state) => valueOn(run, step, device, state) !== undefined);
  const has = (step: Step, effect: Effect): boolean => !isOwn(step) && effectsOf(run, step).includes(effect);
  const before = run.steps.slice(0, end);
  // The waits up to the last start are working time, which ends with the run.
  const start = Math.max(
    before.findIndex(isOwn),
    before.findLastIndex((step) => effectsOf(run, step).includes("starts")),
  );
  const found: number[] = [];
  let hasWaited = false;
  for (const [at, step] of before.slice(0, before.findLastIndex(isWait) + 1).entries()) {
    if (at <= start) continue;
    const isOtherLoad = has(step, "adjusts") && (step.device ?? run.device) !== device && !isVariable(step);
    // Only after a wait can a command or a set point be what ends the work.
    const mayEndWork = has(step, "stops") || (hasWaited && (isOtherLoad || step.command !== undefined));
    if (isWait(step) ? found.length > 0 && step.always !== false : mayEndWork) found.push(at);
    hasWaited ||= isWait(step);
  }
  return found;
}

/** Returns whether a step of a run-on can be taken at any time. A late "off" would stay if its "on" is skipped. */
export function isHarmlessAt(run: JudgedSteps, at: number): boolean {
  const step = run.steps[at] as Step;
  const { device = run.device, set } = step;
  if (set === undefined) return isWait(step);
  const isUndone = (state: string): boolean =>
    run.steps.slice(at + 1).some((later) => {
      const value = valueOn(run, later, device, state);
      return value !== undefined && run.effectOf(device, state, value) !== "stops";
    });
  return effectsOf(run, step).every((effect) => effect === "stops") && !Object.keys(set).some(isUndone);
}

/** `since` has the steps from the one that has changed a state up to `step`. */
function leadsBack(run: JudgedSteps, since: readonly Step[], step: Step, isFormer: IsFormer): boolean {
  const { device = run.device, set = {} } = step;
  return Object.entries(set).every(([state, value]) => {
    const effect = run.effectOf(device, state, value);
    if (effect !== "adjusts") return effect === "stops";
    const wasStopped = since.some((one) => {
      const earlier = valueOn(run, one, device, state);
      return earlier !== undefined && run.effectOf(device, state, earlier) === "stops";
    });
    return !wasStopped && (isUsualMode(value) || isFormer(device, state, value));
  });
}

function effectsOf(run: JudgedSteps, { device = run.device, set = {} }: Step): readonly Effect[] {
  return Object.entries(set).map(([state, value]) => run.effectOf(device, state, value));
}

function valueOn(run: Steps, step: Step, device: string, state: string): Value | undefined {
  return (step.device ?? run.device) === device ? valueIn(step, state) : undefined;
}
