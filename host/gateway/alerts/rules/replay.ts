/**
 * Rebuilds a track from stored samples. It reads back to a time at which the track was at rest, so the result
 * is that of a track which has seen the whole series.
 */

import { finish, STEP_ITEMS, type Steps } from "../../../core/steps.ts";
import type { Breach } from "../../../model/alerts/breach.ts";
import type { Sample } from "../../../model/sample.ts";
import type { Span } from "../../../store/history/streams.ts";
import type { Stored } from "../../control/expressions/stored-samples.ts";
import { type Check, METRIC_CALM_MS } from "./checks.ts";
import type { Track } from "./tracks.ts";

const HOUR_MS = 3_600_000;
/** How far each attempt reads back. The last is more than a week, which is the longest `forSeconds`. */
const LOOK_BACK_MS = [2 * METRIC_CALM_MS, 1.5 * HOUR_MS, 8 * HOUR_MS, 36 * HOUR_MS, 192 * HOUR_MS] as const;

export interface Replayed {
  readonly track: Track;
  /** The breaches that the track has closed, the oldest first. */
  readonly closed: Breach[];
}

export class Replay {
  readonly #read: (fromMs: number) => Steps<Stored>;
  readonly #fromMs: number;
  readonly #isEmpty: ((span: Span) => boolean) | undefined;
  readonly #attempts: Stored[] = [];
  #range: readonly [low: number, high: number] | undefined;

  /**
   * The verdicts will be right from `fromMs` on. `read` returns the samples since a time. `isEmpty` says that
   * a span has none, which spares a new series the longer attempts.
   */
  constructor(read: (fromMs: number) => Steps<Stored>, fromMs: number, isEmpty?: (span: Span) => boolean) {
    this.#isEmpty = isEmpty;
    this.#read = read;
    this.#fromMs = fromMs;
  }

  get samples(): Stored["samples"] {
    return (this.#attempts.at(-1) ?? this.#stored(0)).samples;
  }

  /** Returns true if the check has nothing to find, which is usual and much cheaper to see than by run(). */
  isSafeFor({ safe }: Check): boolean {
    if (safe === undefined) return false;
    this.#range ??= this.#findRange();
    return this.#range[0] >= safe[0] && this.#range[1] <= safe[1];
  }

  /**
   * `open` is a breach that is known not to have closed before `fromMs`. It spares reading back to its start.
   */
  run(check: Check, open?: Breach): Replayed {
    return finish(this.runInSteps(check, open));
  }

  *runInSteps(check: Check, open?: Breach): Steps<Replayed> {
    for (let attempt = 0; ; attempt += 1) {
      const { samples, isCut } = yield* this.#load(attempt);
      const track = check.begin(this.#fromMs - (LOOK_BACK_MS[attempt] ?? 0));
      const earlier = samples.slice(0, samples.findLastIndex(({ timeMs }) => timeMs < this.#fromMs) + 1);
      let hasRested = false;
      for (const [at, sample] of earlier.entries()) {
        if (at % STEP_ITEMS === 0) yield;
        hasRested ||= track.restsAt(sample.timeMs);
        track.add(sample);
      }
      hasRested ||= track.restsAt(this.#fromMs);
      const isOld = open !== undefined && open.firedMs < this.#fromMs && !hasRested;
      // A burn rate also depends on the readings of the six hours before.
      const canResume = isOld && earlier.length > 0 && (check.rule?.objective === undefined || attempt >= 2);
      if (!(hasRested || canResume || isCut || attempt === LOOK_BACK_MS.length - 1)) continue;
      const lacksStart = open && (samples[0]?.timeMs ?? Number.POSITIVE_INFINITY) > open.sinceMs;
      if (open !== undefined && (isOld || (lacksStart && earlier.length === 0))) track.resume(open);
      const closed: Breach[] = [];
      for (let at = earlier.length; at < samples.length; at += 1) {
        if (at % STEP_ITEMS === 0) yield;
        const breach = track.add(samples[at] as Sample);
        if (breach !== undefined) closed.push(breach);
      }
      return { track, closed };
    }
  }

  /** Returns the range of the values that have held since a calm time before `fromMs`. */
  #findRange(): readonly [number, number] {
    const calmMs = this.#fromMs - METRIC_CALM_MS;
    const attempt = LOOK_BACK_MS.findIndex(
      (_, at) => (this.#stored(at).samples[0]?.timeMs ?? calmMs) < calmMs,
    );
    let [low, high] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
    for (const { value } of attempt < 0 ? this.samples : this.#stored(attempt).samples) {
      low = Math.min(low, Number(value));
      high = Math.max(high, Number(value));
    }
    return [low, high];
  }

  #stored(attempt: number): Stored {
    return this.#attempts[attempt] ?? finish(this.#load(attempt));
  }

  *#load(attempt: number): Steps<Stored> {
    const [first] = this.#attempts;
    if (first !== undefined && attempt === 1 && this.#attempts.length === 1 && this.#beginsIn(first))
      this.#attempts.push(...LOOK_BACK_MS.slice(1).map(() => first));
    this.#attempts[attempt] ??= yield* this.#read(this.#fromMs - (LOOK_BACK_MS[attempt] ?? 0));
    return this.#attempts[attempt];
  }

  /** Returns whether no further attempt would find more than the first. */
  #beginsIn({ samples: [oldest] }: Stored): boolean {
    const span = { fromMs: this.#fromMs - Math.max(...LOOK_BACK_MS), toMs: this.#fromMs - LOOK_BACK_MS[0] };
    return (oldest?.timeMs ?? 0) >= this.#fromMs - METRIC_CALM_MS && this.#isEmpty?.(span) === true;
  }
}
