/** Finds the steps "set, wait, set back", which the arbiter takes as one decision with an end. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import { isOff } from "../../../../model/arbiter/arbiter.ts";
import type { Automation, End, Step } from "../../../../model/service/automations.ts";
import { isSameValue } from "../../../../model/value-words.ts";
import type { DeviceRow } from "../../../data/state/device-row.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { fixedSeconds, lateMsOf } from "../short-forms.ts";
import { isConditional, isSameBranch } from "./branches.ts";
import { type EffectOf, isUsualMode } from "./effects.ts";

/** A run that is going well takes each of its last steps within this time, and so keeps their order. */
const STEP_MS = 2000;

/** It stands for a step whose branch was not taken. */
export const LEFT_OUT: Step = {};

export interface Steps extends Pick<Automation, "steps" | "lateSeconds"> {
  /** The device of the steps that name none. */
  readonly device: string;
  readonly isLock?: (device: string, state: string) => boolean;
  readonly effectOf?: EffectOf;
}

export function isWait({ waitSeconds, waitUntil }: Step): boolean {
  return waitSeconds !== undefined || waitUntil !== undefined;
}

export function switchesOff(run: Omit<Steps, "steps">, { set, device = run.device }: Step): boolean {
  if (set === undefined) return false;
  return Object.entries(set).every(([state, value]) => isOff(value) && !run.isLock?.(device, state));
}

/**
 * Returns whether a run only switches off, and so may be the other half of another automation's "on". Its decisions have
 * the time at which it was due, so later ones win.
 */
export function runsHoweverLate(run: Steps): boolean {
  const acting = run.steps.filter(({ notify }) => notify === undefined);
  const isSureOff = (step: Step): boolean =>
    switchesOff(run, step) && step.always !== false && !isConditional(step);
  return run.lateSeconds === undefined && acting.length > 0 && acting.every(isSureOff);
}

/** Returns the ends of the states that the step `at` sets, counted from the start of the step `from`. */
export function endsOf(run: Steps, at: number, from: number = at + 1): readonly End[] {
  return Object.keys(run.steps[at]?.set ?? {}).flatMap((state): End | [] => {
    const end = lastStepOf(run, at, state);
    if (end === undefined || end.at < from) return [];
    return { state, value: end.value, isAlways: end.isSure, inMs: longestMs(run, from, end.at) };
  });
}

/** Returns the states that the step `at` sets back. */
export function statesEndedBy(run: Steps, at: number): readonly string[] {
  return startsOf(run, at).flatMap((start) => statesBetween(run, start, at));
}

/** Returns the positions of the steps whose states the step `at` sets back. */
export function startsOf(run: Steps, at: number): readonly number[] {
  return [...run.steps.keys()].filter((start) => start < at && statesBetween(run, start, at).length > 0);
}

function statesBetween(run: Steps, start: number, end: number): readonly string[] {
  return Object.keys(run.steps[start]?.set ?? {}).filter(
    (state) => lastStepOf(run, start, state)?.at === end,
  );
}

/** Returns whether one of the automations gives a device's state this value for a time. */
export function isTimedValue(
  automations: readonly Automation[],
  { id }: DeviceRow,
  state: string,
  value: Value,
): boolean {
  return automations.some(({ steps, device = id }) =>
    steps.some((step, at) => {
      const given = (step.device ?? device) === id ? valueIn(step, state) : undefined;
      if (given === undefined || !isSameValue(given, value)) return false;
      return lastStepOf({ steps, device }, at, state) !== undefined;
    }),
  );
}

/** A later step that sets the same state of the same device. */
interface Later {
  readonly at: number;
  readonly value: Value;
  readonly always: boolean | undefined;
  /** It is the end whatever the state was before. Otherwise the device's owner decides (step-decisions.ts). */
  readonly isSure: boolean;
}

function lastStepOf(run: Steps, first: number, state: string): Later | undefined {
  const { steps, device: own, isLock, effectOf } = run;
  const start = steps[first] as Step;
  const { device = own } = start;
  const given = valueIn(start, state) as Value;
  const stops = (value: Value): boolean =>
    effectOf ? effectOf(device, state, value) === "stops" : isOff(value);
  const later = steps.flatMap((step, at): Later | [] => {
    const value = at > first && (step.device ?? own) === device ? valueIn(step, state) : undefined;
    if (value === undefined || isAlternative(steps.slice(first, at), step)) return [];
    const isSure = step.always ?? (!stops(given) && (stops(value) || isUsualMode(value)));
    return { at, value, always: step.always, isSure };
  });
  const end = later.find(({ value, always }) => always ?? stops(value)) ?? later.at(-1);
  if (end === undefined || end.value === given || String(end.value).includes("{{")) return undefined;
  const isImplied = isLock?.(device, state)
    ? end.isSure && stops(end.value)
    : !followsOtherDevice(steps.slice(first, end.at), own);
  return (end.always ?? isImplied) ? end : undefined;
}

/** A step in another branch than the first is an end only if a wait is sure to come between them. */
function isAlternative([start = {}, ...between]: readonly Step[], step: Step): boolean {
  const isSure = (one: Step): boolean => !isConditional(one) || isSameBranch(one, start);
  return !isSure(step) && !between.some((one) => isWait(one) && isSure(one));
}

/** In "fan on, wait, heater off, wait, fan off", only the run knows whether the heater has gone off. */
function followsOtherDevice(between: readonly Step[], own: string): boolean {
  const device = between[0]?.device ?? own;
  const isOther = (step: Step): boolean =>
    step.command !== undefined || (step.set !== undefined && (step.device ?? own) !== device);
  return between.slice(between.findIndex(isWait), between.findLastIndex(isWait)).some(isOther);
}

export function valueIn({ set = {} }: Step, state: string): Value | undefined {
  return Object.entries(set).find(([name]) => keyOfName(name) === keyOfName(state))?.[1];
}

/** A valve must not close by itself while the run is still trying to start the pump. */
function longestMs(run: Steps, from: number, to: number): number {
  return run.steps.slice(from, to).reduce((sumMs, step, at, all) => {
    if (isWait(step)) return sumMs + 1000 * fixedSeconds(step.waitSeconds ?? step.timeoutSeconds);
    if (step.notify !== undefined || step === LEFT_OUT) return sumMs;
    const isLast =
      (step.always || switchesOff(run, step) || step.publish !== undefined) && !all.slice(at).some(isWait);
    return sumMs + (isLast ? STEP_MS : lateMsOf(run));
  }, STEP_MS);
}
