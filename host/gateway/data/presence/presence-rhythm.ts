/**
 * After which silence a device is missed: what is long for one that speaks each second is usual for one that
 * wakes every three minutes. So each device's own pauses are the measure, the newest few of them.
 *
 *   pauses    | | | | |      |           a second apart: missed after the floor, a minute
 *             |    |    |    |           three minutes apart: missed after three times that
 *             |  ||        |  |||        a battery's sensor, when something changes: missed after a day
 */
import { MissedPauses } from "./missed-pauses.ts";

const PAUSES_KEPT = 8;
/** Pauses that make a rhythm. */
const PAUSES_MIN = 3;
/** Until then. */
export const UNKNOWN_MS = 300_000;
/** Between two words of one moment. */
const ONE_MOMENT_MS = 500;
/** So many times the longest usual pause. */
const PATIENCE = 3;
/** One outage is no habit: a pause so many times the median. */
const OUTAGE = 10;
/** If all pauses but one differ by less than this factor, a longer one was an outage too. */
const PUNCTUAL = 1.25;
/** What speaks when it likes says a word a day, if only of its battery. */
export const NO_RHYTHM_MS = 25 * 3_600_000;
/** Longest by shortest pause of what keeps time all the same. */
const STEADY = 2;
/** A pause of this length does not lie within one waking. */
const SLEEP_MS_MIN = 240_000;

/**
 * Returns whether a sleeper's longest pause was an outage, which shows even among a few pauses. If the others
 * are short, they may all lie within one waking, and the longest may be its sleep.
 */
export function isLoneOutage(longestMs = 0, secondLongestMs = 0): boolean {
  return secondLongestMs >= SLEEP_MS_MIN && longestMs > PATIENCE * secondLongestMs;
}

export class Rhythm {
  readonly #pausesMs: number[] = [];
  /** Most devices never need it. */
  #missed: MissedPauses | undefined;

  get isKnown(): boolean {
    return this.#pausesMs.length >= PAUSES_MIN;
  }

  add(pauseMs: number): void {
    if (pauseMs < ONE_MOMENT_MS) return;
    this.#missed?.addUsual();
    this.#pausesMs.push(pauseMs);
    if (this.#pausesMs.length > PAUSES_KEPT) this.#pausesMs.shift();
  }

  /** Works like add(), for a pause in which the device went offline after it had been online for `stayedMs`. */
  addMissed(pauseMs: number, stayedMs: number): void {
    if (!this.isKnown) return this.add(pauseMs);
    this.#missed ??= new MissedPauses();
    for (const ms of this.#missed.addMissed(pauseMs, stayedMs)) this.add(ms);
  }

  /** `floorMs` is the least that counts as silence; `isFree` is for a device that speaks when it likes. */
  silenceMs(floorMs: number, isFree = false): number {
    const longestMs = Math.max(...this.#pausesMs);
    if (isFree) {
      const isSteady =
        this.#pausesMs.length === PAUSES_KEPT && longestMs <= Math.min(...this.#pausesMs) * STEADY;
      return isSteady ? Math.max(floorMs, OUTAGE * longestMs) : NO_RHYTHM_MS;
    }
    if (!this.isKnown) return Math.max(floorMs, UNKNOWN_MS);
    if (PATIENCE * longestMs <= floorMs) return floorMs;
    const sorted = this.#pausesMs.toSorted((a, b) => a - b);
    const medianMs = sorted[sorted.length >> 1] as number;
    const isPunctual = sorted.length === PAUSES_KEPT && Number(sorted.at(-2)) <= PUNCTUAL * Number(sorted[0]);
    if (isLoneOutage(longestMs, sorted.at(-2))) sorted.pop();
    const usualMs = sorted.findLast(
      (pauseMs) => pauseMs <= medianMs * (isPunctual ? PUNCTUAL : OUTAGE),
    ) as number;
    return Math.max(floorMs, PATIENCE * usualMs);
  }
}
