/** A profile is a list of steps, such as "18=5?1.014 21/1 21=2". README.md explains how to write one. */
export interface Step {
  readonly celsius: number;
  readonly minutes: number;
  readonly isRamp: boolean;
  /** The gravity at which the step ends early, or 0. */
  readonly goal: number;
}

export const DAY_MINUTES = 1440;
const STEP_DAYS_MAX = 60;

/** Returns undefined if the text is not a valid list of steps. */
export function parseSteps(text: string): Step[] | undefined {
  const steps: Step[] = [];
  for (const word of text.split(" ")) {
    if (word === "") continue;
    const isRamp = word.includes("/");
    const goalAt = word.indexOf("?");
    const numbers = (goalAt < 0 ? word : word.slice(0, goalAt)).split(isRamp ? "/" : "=");
    if (numbers.length !== 2 || numbers.includes("")) return undefined;
    const celsius = Number(numbers[0]);
    const days = Number(numbers[1]);
    if (!(celsius >= 0 && celsius <= 35 && days > 0 && days <= STEP_DAYS_MAX)) return undefined;
    const goal = goalAt < 0 ? 0 : Number(word.slice(goalAt + 1));
    if (goalAt >= 0 && !(goal >= 0.99 && goal <= 1.15)) return undefined;
    steps.push({ celsius, minutes: days * DAY_MINUTES, isRamp, goal });
  }
  return steps;
}

/** Returns the target after some minutes of a step. After the last step, its temperature stays. */
export function targetAt(steps: readonly Step[], index: number, minutes: number): number | undefined {
  const step = steps.at(index);
  if (step === undefined) return steps.at(-1)?.celsius;
  if (!step.isRamp) return step.celsius;
  const from = steps.at(index - 1)?.celsius ?? step.celsius;
  return from + (step.celsius - from) * Math.min(minutes / step.minutes, 1);
}
