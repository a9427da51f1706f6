/** A profile is a list of steps, such as "18=5? 21/1 21=2". README.md explains how to write one. */
export interface Step {
  readonly celsius: number;
  readonly minutes: number;
  readonly phase: "ferment" | "hold" | "ramp";
}

export const DAY_MINUTES = 1440;
const STEP_DAYS_MAX = 60;

/** Returns undefined if the text is not a valid profile. */
export function parseProfile(text: string): Step[] | undefined {
  const steps: Step[] = [];
  for (const word of text.trim().split(" ")) {
    const isFermenting = word.endsWith("?");
    const isRamp = word.includes("/");
    const numbers = (isFermenting ? word.slice(0, -1) : word).split(isRamp ? "/" : "=");
    if (numbers.length !== 2 || numbers.includes("")) return undefined;
    const celsius = Number(numbers[0]);
    const days = Number(numbers[1]);
    if (!(celsius >= 0 && celsius <= 35 && days > 0 && days <= STEP_DAYS_MAX)) return undefined;
    if (isRamp && (isFermenting || steps.length === 0)) return undefined;
    const phase = isRamp ? "ramp" : isFermenting ? "ferment" : "hold";
    steps.push({ celsius, minutes: days * DAY_MINUTES, phase });
  }
  return steps;
}

/** Returns the target after some minutes of a step. After the last step, its temperature stays. */
export function targetAt(steps: readonly Step[], index: number, minutes: number): number | undefined {
  const step = steps.at(index);
  if (step === undefined) return steps.at(-1)?.celsius;
  if (step.phase !== "ramp") return step.celsius;
  const from = steps.at(index - 1)?.celsius ?? step.celsius;
  return from + (step.celsius - from) * Math.min(minutes / step.minutes, 1);
}
