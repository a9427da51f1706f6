/**
 * A track follows one alert rule on one series, and turns its samples into breaches: by a lasting condition, by a
 * gap, or by a count. It has no clock, and does not change when it is asked, so the same samples always give the
 * same breaches.
 */

import type { Breach } from "../../../model/alerts/breach.ts";
import { EVENT_HOLD_SECONDS } from "../../../model/alerts/settings.ts";
import type { Sample } from "../../../model/sample.ts";
import type { Signal } from "./signals.ts";

export interface Track {
  /** Takes the next sample in the order of time. Returns the breach that had closed by then, if any. */
  add(sample: Sample): Breach | undefined;
  /** Returns the present breach as it will be at a time, if no further sample comes. */
  at(timeMs: number): Breach | undefined;
  /** Returns whether nothing from before its first sample can still matter at a time. */
  restsAt(timeMs: number): boolean;
  /** Continues a breach that began before the samples that are at hand. */
  resume(breach: Breach): void;
  /** A new track would judge the next samples in the same way. */
  readonly isBlank: boolean;
}

export interface Timing {
  /** The condition must hold for this long without a break. */
  readonly forMs: number;
  /** A breach closes after this long without a bad sample, so that a value at the limit is one alert. */
  readonly calmMs: number;
}

/** Each value holds until the next, because many devices report only changes. */
export class ConditionTrack implements Track {
  readonly #signal: Signal;
  readonly #timing: Timing;
  /** It is only pending until its `firedMs`. */
  #breach: Breach | undefined;
  #hasFired = false;
  #lastMs: number | undefined;
  #goodSinceMs: number | undefined;

  constructor(signal: Signal, timing: Timing) {
    this.#signal = signal;
    this.#timing = timing;
  }

  get isBlank(): boolean {
    return this.#breach === undefined && this.#signal.isPrimed === undefined;
  }

  add(last: Sample): Breach | undefined {
    const { timeMs } = last;
    const closed = this.#advance(timeMs);
    const judged = last.value === undefined ? "undecided" : this.#signal.judge(last);
    const [verdict, before] = [last.isExcused ? "good" : judged, this.#breach];
    const wasBad = before !== undefined && before.endedMs === undefined;
    const heldMs = Math.max(before?.heldMs ?? 0, wasBad ? timeMs - (this.#lastMs ?? timeMs) : 0);
    this.#lastMs = timeMs;
    const isGood = verdict === "good";
    this.#goodSinceMs = isGood && this.#signal.isPrimed !== false ? (this.#goodSinceMs ?? timeMs) : undefined;
    if (typeof verdict === "object") {
      const { sinceMs = timeMs, firedMs = timeMs + this.#timing.forMs, worst } = before ?? {};
      const isWorst = worst === undefined || verdict.excess > worst.excess;
      const { limit } = verdict;
      this.#breach = {
        sinceMs,
        firedMs,
        last,
        limit,
        heldMs,
        worst: isWorst ? { ...verdict, ...last } : worst,
      };
      this.#hasFired ||= timeMs >= firedMs;
    } else if (before === undefined || !this.#hasFired) this.#breach = undefined;
    else this.#breach = { ...before, last, heldMs, endedMs: before.endedMs ?? (isGood ? timeMs : undefined) };
    return closed;
  }

  at(timeMs: number): Breach | undefined {
    const breach = this.#breach;
    if (breach === undefined || (!this.#hasFired && timeMs <= breach.firedMs)) return undefined;
    const isClosed = breach.endedMs !== undefined && timeMs - breach.endedMs >= this.#timing.calmMs;
    return isClosed ? { ...breach, isClosed } : breach;
  }

  restsAt(timeMs: number): boolean {
    return this.#goodSinceMs !== undefined && timeMs - this.#goodSinceMs >= this.#timing.calmMs;
  }

  resume(breach: Breach): void {
    this.#breach = { ...breach, endedMs: this.#goodSinceMs };
    this.#hasFired = true;
  }

  #advance(timeMs: number): Breach | undefined {
    const breach = this.at(timeMs);
    this.#hasFired = breach !== undefined && !breach.isClosed;
    if (!breach?.isClosed) return undefined;
    this.#breach = undefined;
    return breach;
  }
}

/** A breach is a gap of more than `gapMs` after a sample. */
export class GapTrack implements Track {
  readonly isBlank = false;
  readonly #gapMs: number;
  #last: Sample | undefined;

  constructor(gapMs: number) {
    this.#gapMs = gapMs;
  }

  add(last: Sample): Breach | undefined {
    const breach = this.at(last.timeMs);
    this.#last = last;
    return breach && { ...breach, last, endedMs: last.timeMs, isClosed: true };
  }

  at(timeMs: number): Breach | undefined {
    const last = this.#last;
    if (last === undefined || timeMs - last.timeMs <= this.#gapMs) return undefined;
    return { sinceMs: last.timeMs, firedMs: last.timeMs + this.#gapMs, last };
  }

  restsAt(): boolean {
    return this.#last !== undefined;
  }

  resume({ last }: Breach): void {
    this.#last ??= last;
  }
}

export interface Counting {
  readonly counts: (sample: Sample) => boolean;
  readonly count: number;
  readonly withinMs: number;
  readonly holdMs: number;
}

/** A breach begins when `count` events come within `withinMs`, and closes `holdMs` after its last event. */
export class CountTrack implements Track {
  readonly #counting: Counting;
  /** The times of the events that are too few for a breach. */
  #timesMs: number[] = [];
  #breach: Breach | undefined;
  #quietSinceMs: number;
  /** A resumed breach has counted the events up to this time. */
  #countedMs = Number.NEGATIVE_INFINITY;

  /** The track gets all events since `fromMs`. */
  constructor(counting: Counting, fromMs: number) {
    this.#counting = counting;
    this.#quietSinceMs = fromMs;
  }

  get isBlank(): boolean {
    return this.#breach === undefined && this.#timesMs.length === 0;
  }

  add(last: Sample): Breach | undefined {
    const [{ timeMs }, { counts, count, withinMs }] = [last, this.#counting];
    if (!counts(last) || timeMs <= this.#countedMs) return undefined;
    this.#quietSinceMs = timeMs;
    const before = this.at(timeMs);
    if (before !== undefined && !before.isClosed) {
      const hasPaused = timeMs - before.last.timeMs >= EVENT_HOLD_SECONDS * 1000;
      this.#breach = {
        ...before,
        last,
        count: (before.count ?? 0) + 1,
        ...(hasPaused && { resumedMs: timeMs }),
      };
      return undefined;
    }
    const timesMs = [...this.#timesMs.filter((ms) => timeMs - ms <= withinMs), timeMs];
    const isEnough = timesMs.length >= count;
    this.#breach = isEnough ? { sinceMs: timesMs[0] ?? timeMs, firedMs: timeMs, last, count } : undefined;
    this.#timesMs = isEnough ? [] : timesMs;
    return before;
  }

  at(timeMs: number): Breach | undefined {
    const breach = this.#breach;
    if (breach === undefined || timeMs - breach.last.timeMs < this.#counting.holdMs) return breach;
    return { ...breach, endedMs: breach.last.timeMs, isClosed: true };
  }

  restsAt(timeMs: number): boolean {
    return timeMs - this.#quietSinceMs > Math.max(this.#counting.withinMs, this.#counting.holdMs);
  }

  resume(breach: Breach): void {
    this.#breach = breach;
    this.#countedMs = breach.last.timeMs;
    this.#timesMs = [];
  }
}
