/**
 * A pause in which a device was missed is an outage, and must not make the gateway more patient. It is the device's
 * new habit only if it happens again:
 *
 *   |||||||||        |||||||||||||     an outage
 *   |||||||||     |        |           it has begun to sleep, or to report seldom: learnt at the second pause
 *   ||||     ||||     ||||     ||||    it runs on a timer: learnt at the third pause of one length
 */

/** A device that is there for longer has not merely woken. */
export const WAKING_MS_MAX = 20_000;
const TIMED_PAUSES = 3;
/** A timer's pauses differ by less than this factor. */
const PUNCTUAL = 1.1;
/** A device that has worked for more of its usual pauses has recovered, so its next outage stands alone. */
const USUAL_PAUSES_MAX = 9;

export class MissedPauses {
  #missedMs: readonly number[] = [];
  #usualPauses = 0;

  /** Notes a pause in which nobody missed the device. */
  addUsual(): void {
    this.#usualPauses += 1;
  }

  /** Returns the pauses that are a habit now. `stayedMs` is how long the device was there before this one. */
  addMissed(pauseMs: number, stayedMs: number): readonly number[] {
    const isWaking = stayedMs < WAKING_MS_MAX;
    const earlier = this.#usualPauses > USUAL_PAUSES_MAX ? [] : this.#missedMs;
    const isAlike = (ms: number): boolean => Math.max(ms / pauseMs, pauseMs / ms) < PUNCTUAL;
    const all = [...earlier.filter((ms) => isWaking || isAlike(ms)), pauseMs];
    const isHabit = all.length >= (isWaking ? 2 : TIMED_PAUSES);
    this.#usualPauses = 0;
    this.#missedMs = isHabit ? [] : all;
    return isHabit ? all : [];
  }
}
