/** Readings as they come, into values at even steps. */
import { argument } from "../core/policy/policy.ts";

const STEPS_MAX = 1e6;

export interface Timed {
  readonly timeMs: number;
  readonly value: number;
}

/**
 * Resamples points to even steps, from the first point to the last. Each value is the mean of its step, and
 * an empty step is interpolated linearly. Throws ARGUMENT.
 */
export function evenSteps(points: readonly Timed[], stepMs: number): number[] {
  if (!points.every(({ timeMs }, at) => timeMs >= (points[at - 1]?.timeMs ?? timeMs)))
    throw argument("steps", "Each point needs a timeMs, and the points must be sorted oldest first.");
  if (!(stepMs > 0 && (points.at(-1)?.timeMs ?? 0) - (points[0]?.timeMs ?? 0) < stepMs * STEPS_MAX))
    throw argument(
      "steps",
      `stepMs must be above 0, and make less than a million steps; ${stepMs} does not.`,
    );
  const values: number[] = [];
  const steps = Map.groupBy(points, ({ timeMs }) => Math.floor(timeMs / stepMs));
  let lastStep: number | undefined;
  for (const [step, own] of steps) {
    const value = own.reduce((sum, point) => sum + point.value, 0) / own.length;
    const [before = value, gap] = [values.at(-1), step - (lastStep ?? step - 1)];
    for (let at = 1; at <= gap; at += 1) values.push(before + ((value - before) * at) / gap);
    lastStep = step;
  }
  return values;
}
