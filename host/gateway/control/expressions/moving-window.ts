/** A window over one source. While it moves forward, each sample enters and leaves it once. */

import type { Sample } from "../../../model/sample.ts";
import type { Coverage } from "./coverage.ts";
import { numberOf } from "./functions.ts";
import type { Source } from "./source.ts";
import type { Input } from "./translation.ts";

export type Shape = NonNullable<Input["window"]>;

/**
 * What a run of samples adds up to. The mean is weighted by time, because many devices report only changes.
 */
export interface Summary {
  readonly area: number;
  readonly knownMs: number;
  /** The earliest time at which the value was known. */
  readonly firstMs: number;
  readonly min: number;
  readonly max: number;
}

export const EMPTY: Summary = {
  area: 0,
  knownMs: 0,
  firstMs: Number.POSITIVE_INFINITY,
  min: Number.POSITIVE_INFINITY,
  max: Number.NEGATIVE_INFINITY,
};

/**
 * It is a queue of two stacks, so nothing is ever subtracted, and a huge misreading leaves no rounding error:
 *
 *   samples   first │ older: a summary from each sample up to split │ newer: one summary up to end │ last
 */
export class MovingWindow {
  readonly #source: Source;
  readonly #shape: Shape;
  readonly #maxAgeMs: number;
  readonly #coverage: Coverage;
  #revision = -1;
  /** By the number of samples before `#split`. */
  #older: Summary[] = [];
  #newer = EMPTY;
  #split = 0;
  #end = 0;

  constructor(source: Source, shape: Shape, maxAgeMs: number, coverage: Coverage) {
    this.#coverage = coverage;
    this.#source = source;
    this.#shape = shape;
    this.#maxAgeMs = maxAgeMs;
  }

  /**
   * Returns NaN if the result is unknown at that time. With `isSoFar`, the window need not be full. `value` is the
   * value at that time, which may not be stored yet.
   */
  at(timeMs: number, isSoFar = false, value = this.#source.valueAt(timeMs, this.#maxAgeMs)): number {
    const fromMs = timeMs - this.#shape.spanMs;
    const present = numberOf(value);
    if (this.#shape.kind === "change")
      return present - numberOf(this.#source.valueAt(fromMs, this.#maxAgeMs));
    return this.resultOf(this.summary(fromMs, timeMs), present, timeMs, isSoFar);
  }

  /** Returns NaN if the value is unknown now, or if the window is still filling. */
  resultOf(summary: Summary, present: number, timeMs: number, isSoFar: boolean): number {
    const { area, knownMs, min, max } = summary;
    if (Number.isNaN(present) || !(isSoFar || this.#coverage.isFull(timeMs, summary))) return Number.NaN;
    if (this.#shape.kind === "movingMean") return min === max ? min : area / knownMs;
    return this.#shape.kind === "movingMin" ? Math.min(min, present) : Math.max(max, present);
  }

  summary(fromMs: number, toMs: number): Summary {
    const first = this.#source.indexAt(fromMs);
    const last = this.#source.indexAt(toMs);
    const newest = this.#summaryOf(last, fromMs, toMs);
    if (first === last) return newest;
    return merged(merged(this.#summaryOf(first, fromMs), newest), this.#between(first + 1, last));
  }

  #between(from: number, to: number): Summary {
    if (this.#revision !== this.#source.revision || to < this.#end || !this.#older[this.#split - from]) {
      this.#revision = this.#source.revision;
      this.#split = to;
      this.#end = to;
      this.#newer = EMPTY;
      this.#older = [EMPTY];
      for (let at = to - 1; at >= from; at -= 1)
        this.#older.push(merged(this.#summaryOf(at), this.#older.at(-1)));
    }
    for (; this.#end < to; this.#end += 1) this.#newer = merged(this.#newer, this.#summaryOf(this.#end));
    return merged(this.#newer, this.#older[this.#split - from]);
  }

  #summaryOf(at: number, fromMs = 0, toMs = (this.#source.samples[at + 1] as Sample).timeMs): Summary {
    const { timeMs = 0, value } = this.#source.samples[at] ?? {};
    const endMs = this.#source.isState ? toMs : Math.min(toMs, timeMs + this.#maxAgeMs);
    const [number, knownMs] = [numberOf(value), endMs - Math.max(timeMs, fromMs)];
    return Number.isNaN(number) || knownMs <= 0
      ? EMPTY
      : { area: number * knownMs, knownMs, firstMs: endMs - knownMs, min: number, max: number };
  }
}

export function merged(a: Summary, b = EMPTY): Summary {
  return {
    area: a.area + b.area,
    knownMs: a.knownMs + b.knownMs,
    firstMs: Math.min(a.firstMs, b.firstMs),
    min: Math.min(a.min, b.min),
    max: Math.max(a.max, b.max),
  };
}
