/** Detects that the wall clock was set, by comparing it with the monotonic clock. */
import type { Clock } from "../../io/seams.ts";

/** The smallest step. A smaller difference can come from NTP's slewing, or from reading the two clocks. */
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

  /** Returns how far the wall clock was set since the last call, which is usually 0. */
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

/** Returns the monotonic time plus the time in which the machine slept, because its devices kept running. */
export function passedMs(clock: Clock): number {
  return clock.monotonicMs() + (clock.sleptMs?.() ?? 0);
}
