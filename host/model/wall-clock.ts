/** Defines when a wall clock counts as set, as stepped or as wrong, and how a step moves stored times. */
import type { Clock } from "../io/seams.ts";

/** The smallest step. A smaller difference can come from NTP's slewing, or from reading the two clocks. */
export const STEP_MS_MIN = 1000;
/** A poor crystal gains or loses this share of the time. */
const DRIFT_SHARE = 0.0002;
/** A step of this size is never taken for drift, and it raises an alert if it moves readings. */
const LARGE_STEP_MS = 60_000;
/** Clocks that are closer than this agree. */
export const CLOCK_TOLERANCE_MS = 5_000;
/** The end of 1979. Stored times (state/run-clocks.ts) and the fleet server's retention depend on it. */
export const UNSET_MS_MAX = 3650 * 86_400_000;

/** The earliest times that are believed where a clock must be more than set. */
export const BELIEVED_FROM_MS = {
  /** The clock of a third-party device may start in 2000 instead of 1970. */
  device: Date.UTC(2010, 0),
  /** Retention measures jumps from the last believed time, so a stale one would stop it for a day. */
  retention: Date.UTC(2025, 0),
  /** A certificate with a stale date would have expired. The first one gets this date instead. */
  certificate: Date.UTC(2026, 0),
} as const;

/** Returns whether a time comes from a clock that was set. A machine without a battery starts in 1970. */
export function isSetTime(wallMs: number): boolean {
  return wallMs >= UNSET_MS_MAX;
}

/** Returns whether a time is so far ahead of the clock that one of the two is wrong. */
export function isInFuture(timeMs: number, clock: Clock): boolean {
  return timeMs > clock.wallMs() + CLOCK_TOLERANCE_MS;
}

export function isLargeStep(stepMs: number): boolean {
  return Math.abs(stepMs) >= LARGE_STEP_MS;
}

/** Returns whether a clock that was right `ageMs` ago can have drifted by the step since. */
export function isDrift(stepMs: number, ageMs: number): boolean {
  return Math.abs(stepMs) < Math.min(ageMs * DRIFT_SHARE, LARGE_STEP_MS);
}

/** Detects that the wall clock was set, by comparing it with the monotonic clock. */
export class WallSteps {
  /** How long the machine had slept at the last look. Sleep is no step. */
  sleptMs = 0;
  readonly #clock: Clock;
  #offsetMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.look();
  }

  /** Returns how far the wall clock was set since the last call, which is usually 0. */
  look(): number {
    const aheadMs = this.#clock.wallMs() - this.#clock.monotonicMs();
    this.sleptMs = this.#clock.sleptMs?.() ?? 0;
    const offsetMs = aheadMs - this.sleptMs;
    const stepMs = offsetMs - this.#offsetMs;
    this.#offsetMs = offsetMs;
    return Math.abs(stepMs) < STEP_MS_MIN ? 0 : Math.round(stepMs);
  }
}

/** Returns the monotonic time plus the time in which the machine slept, because its devices kept running. */
export function passedMs(clock: Clock): number {
  return clock.monotonicMs() + (clock.sleptMs?.() ?? 0);
}

export interface ClockCorrection {
  readonly id: number;
  /** What must be added to the times that the clock gave. It includes all earlier corrections. */
  readonly correctionMs: number;
  /** Counts the clock's corrections, so that a receiver knows the newest in any order of arrival. */
  readonly revision: number;
}

export interface ClockMove {
  readonly stepMs: number;
  /** The time just after the step. */
  readonly wallMs: number;
  /** The clocks are this gateway's, and not another node's. */
  readonly isOwn: boolean;
  readonly clocks: readonly ClockCorrection[];
}
