/** A profile is a list of steps, which the brewer edits as a table. */
import type { ArgumentValues } from "tardigrade/app";

export const STEP = {
  celsius: { type: "number", min: 0, max: 35, unit: "Cel", label: "Target" },
  days: { type: "number", min: 0.001, max: 60, label: "Days" },
  isRamp: { type: "boolean", default: false, label: "Ramp" },
  goal: { type: "number", min: 0.99, max: 1.15, isOptional: true, label: "End at gravity" },
} as const;
export type Step = ArgumentValues<typeof STEP>;

export const FIRST_STEPS = [
  { celsius: 18, days: 5, goal: 1.014 },
  { celsius: 21, days: 1, isRamp: true },
  { celsius: 21, days: 2 },
  { celsius: 2, days: 2, isRamp: true },
  { celsius: 2, days: 4 },
];
export const DAY_MINUTES = 1440;
export const minutesOf = (step: Step) => step.days * DAY_MINUTES;

export function checkSteps(steps: readonly Step[]): true | string {
  if (steps.length > 24) return "A profile can have 24 steps.";
  return steps.at(0)?.isRamp === false || "A profile must begin with a step that is no ramp.";
}

/** Returns the target after some minutes of a step. After the last step, its temperature stays. */
export function targetAt(steps: readonly Step[], index: number, minutes: number): number | undefined {
  const step = steps.at(index);
  if (step === undefined) return steps.at(-1)?.celsius;
  if (!step.isRamp) return step.celsius;
  const from = steps.at(index - 1)?.celsius ?? step.celsius;
  return from + (step.celsius - from) * Math.min(minutes / minutesOf(step), 1);
}
