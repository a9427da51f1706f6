/** How fast a meter usually counts. A step is judged against that, and never against the meter's value. */
import { STEP_ITEMS, type Steps } from "../../../core/steps.ts";

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** A step of this many times the usual amount is unlikely, and one of the second factor is far off. */
export const UNLIKELY = 8;
export const FAR_OFF = 100;
const SELECTION_ROUNDS_MAX = 24;

export interface Sample {
  readonly timeMs: number;
  readonly value: number;
  /** An operator has entered the value, so it is never left out. */
  readonly isEntered?: boolean;
  /** The meter is known to have begun again since the reading before, and has counted this in between. */
  readonly restart?: Pick<Increase, "amount" | "isUnknown">;
}

export interface Increase {
  readonly fromMs: number;
  readonly toMs: number;
  readonly amount: number;
  /** The meter may have counted more in this time. */
  readonly isUnknown?: boolean;
  /** The readings can also be understood in another way, which gives another amount. */
  readonly isUncertain?: boolean;
  /** The step to its last reading is far larger than the meter's others. */
  readonly jump?: "jump counted" | "jump left out";
  readonly isReset?: boolean;
  /** The first of the readings in this time that are left out. */
  readonly glitch?: Sample | undefined;
  /** The reading at its end. */
  readonly end: Sample;
}

export class Pace {
  readonly #step: number;
  readonly #perMs: number;

  constructor(step: number, perMs: number) {
    this.#step = step;
    this.#perMs = perMs;
  }

  /** Medians are used, so that faults do not count. Steps from and to 0 are too often faults. */
  static *of(samples: readonly Sample[], mayFall: boolean): Steps<Pace> {
    const [steps, rates]: [number[], number[]] = [[], []];
    for (let at = 1; at < samples.length; at += 1) {
      if (at % STEP_ITEMS === 0) yield;
      const [from, to] = [samples[at - 1] as Sample, samples[at] as Sample];
      const step = mayFall ? Math.abs(to.value - from.value) : to.value - from.value;
      if (step <= 0 || from.value === 0 || to.value === 0) continue;
      steps.push(step);
      rates.push(step / Math.max(to.timeMs - from.timeMs, 1000));
    }
    const usualStep = medianOf(steps);
    yield;
    return new Pace(usualStep, medianOf(rates));
  }

  /**
   * Returns an amount as a multiple of what the meter usually counts in this time, or in an hour if that is
   * longer. It is 0 if the meter has never counted.
   */
  factorOf(amount: number, spanMs: number): number {
    return Math.abs(amount) / Math.max(this.#step, this.usualIn(Math.max(spanMs, HOUR_MS)));
  }

  factorBetween(from: Sample, to: Sample): number {
    return this.factorOf(to.value - from.value, to.timeMs - from.timeMs);
  }

  usualIn(spanMs: number): number {
    return this.#perMs * spanMs;
  }
}

/** Returns the lower median, or infinity for no numbers. */
export function medianOf(numbers: ArrayLike<number>): number {
  const all = new Float64Array(numbers);
  const middle = (all.length - 1) >> 1;
  // This is Hoare's selection. It cannot place NaN, and its worst case is slow, so a sort finishes the work.
  let [low, high] = [0, all.length - 1];
  for (
    let rounds = all.includes(Number.NaN) ? 0 : SELECTION_ROUNDS_MAX;
    rounds > 0 && low < high;
    rounds -= 1
  ) {
    const pivot = all[middle] as number;
    let left = low;
    let right = high;
    while (left <= right) {
      while ((all[left] as number) < pivot) left += 1;
      while ((all[right] as number) > pivot) right -= 1;
      if (left > right) break;
      const swapped = all[left] as number;
      all[left++] = all[right] as number;
      all[right--] = swapped;
    }
    if (right < middle) low = left;
    if (left > middle) high = right;
  }
  if (low < high) all.subarray(low, high + 1).sort();
  return all[middle] ?? Number.POSITIVE_INFINITY;
}

export function increaseBetween(from: Sample, end: Sample): Increase {
  return { fromMs: from.timeMs, toMs: end.timeMs, amount: end.value - from.value, end };
}
