/**
 * Whether somebody has set the wall clock: between two looks it goes as far as the monotonic one, else it was
 * set.
 */
import type { Clock } from "../../io/seams.ts";

/** Less is taken for the slewing of NTP, and for the time between two readings of clocks. */
export const STEP_MS_MIN = 1000;

/** A wall clock that shows less than this has not been set since its machine started. */
export const UNSET_MS_MAX = 3650 * 86_400_000;
/** A poor crystal gains or loses this share of the time. */
const DRIFT_SHARE = 0.0002;
/** A step of this size is never taken for drift, and it raises an alert if it moves readings. */
export const LARGE_STEP_MS = 60_000;

/** Returns whether a clock that was right `ageMs` ago can have drifted by the step since. */
export function isDrift(stepMs: number, ageMs: number): boolean {
  return Math.abs(stepMs) < Math.min(ageMs * DRIFT_SHARE, LARGE_STEP_MS);
}

/** Looks whether the wall clock was set. */
export class WallSteps {
  readonly #clock: Clock;
  #offsetMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offsetMs = offsetOf(clock);
  }

  /** How far the wall clock was set since the last look, 0 mostly. */
  look(): number {
    const offsetMs = offsetOf(this.#clock);
    const stepMs = offsetMs - this.#offsetMs;
    this.#offsetMs = offsetMs;
    return Math.abs(stepMs) < STEP_MS_MIN ? 0 : Math.round(stepMs);
  }
}

function offsetOf(clock: Clock): number {
  return clock.wallMs() - passedMs(clock);
}

/** What monotonicMs() says, and the time in which the machine slept: the devices around it did not. */
export function passedMs(clock: Clock): number {
  return clock.monotonicMs() + (clock.sleptMs?.() ?? 0);
}
