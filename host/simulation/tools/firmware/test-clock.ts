/** The time of a firmware test. All waiting goes through here, so this is where a trap fails the test. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { SimulatedClock } from "../../machine/clock.ts";

/** Milliseconds, or with a unit: "500ms", "10s", "5m", "24h", "7d". */
export type Duration = number | `${number}${"ms" | "s" | "m" | "h" | "d"}`;

/**
 * The virtual clock, which stands still between calls. A call that advances it rejects with APP_TRAP if the
 * app has trapped.
 */
export interface TestClock {
  /** The time in milliseconds since 1970, as in readings and events. */
  readonly nowMs: number;
  advance(time: Duration): Promise<void>;
  /**
   * Advances time in steps of 10 ms until the condition holds, and returns the milliseconds that passed.
   * Rejects with TIMED_OUT after `within` (default a minute).
   */
  until(condition: () => boolean, within?: Duration): Promise<number>;
}

const UNIT_MS = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000, d: 86_400_000, us: 0.001 } as const;
const LOOK_MS = 10;
/** A long wait ends so soon after a trap. */
const STRETCH_MS = 10_000;
/** A call waits so long for a board that sleeps. */
export const AWAY_MS_MAX = 7 * UNIT_MS.d;

/** NaN for what is no number with a unit. */
export function parseDuration(text: string): number {
  const [, count, unit] = /^(\d*\.?\d+) ?(us|ms|s|min|m|h|d)$/.exec(text) ?? [];
  return Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
}

export class VirtualTime implements TestClock {
  readonly #clock: SimulatedClock;
  readonly #check: () => void;
  #isPassing = false;

  /** `check` is called before and after time passes, and throws what should end the test. */
  constructor(clock: SimulatedClock, check: () => void) {
    this.#clock = clock;
    this.#check = check;
  }

  get nowMs(): number {
    return this.#clock.wallMs();
  }

  async advance(time: Duration): Promise<void> {
    let leftMs = msOf(time);
    if (this.#isPassing)
      throw new TardigradeError(
        "ARGUMENT",
        "Virtual time is already being advanced: an await is missing before this call.",
      );
    this.#isPassing = true;
    try {
      for (this.#check(); leftMs > 0;) {
        const stretchMs = Math.min(leftMs, this.#idleMs(STRETCH_MS) + STRETCH_MS);
        leftMs -= stretchMs;
        await this.#clock.advance(stretchMs);
        this.#check();
      }
    } finally {
      this.#isPassing = false;
    }
  }

  async until(condition: () => boolean, within: Duration = "1m"): Promise<number> {
    const limitMs = msOf(within);
    let passedMs = 0;
    for (this.#check(); !condition(); passedMs += LOOK_MS) {
      if (passedMs >= limitMs)
        throw new TardigradeError(
          "TIMED_OUT",
          `This condition did not become true within ${limitMs / 1000} s of virtual time: ${condition}`,
        );
      await this.advance(LOOK_MS);
    }
    return passedMs;
  }

  /** Lets time pass until `isOver`, or for `withinMs`. The time in which the board is away does not count. */
  async whileReachable(isOver: () => boolean, withinMs: number, isAway?: () => boolean): Promise<void> {
    let [passedMs, awayMs] = [0, 0];
    for (this.#check(); !isOver() && passedMs < withinMs;) {
      if (awayMs >= AWAY_MS_MAX)
        throw new TardigradeError(
          "TIMED_OUT",
          `The board has slept or been offline for ${durationText(AWAY_MS_MAX)}. Wake it with a pin, or restore its link.`,
        );
      const isSkipped = isAway?.() === true;
      // The first step lets the promises of the call go on, which may set an earlier alarm.
      const stepMs = LOOK_MS + (isSkipped && awayMs > 0 ? Math.min(this.#idleMs(LOOK_MS), AWAY_MS_MAX) : 0);
      await this.advance(stepMs);
      if (isSkipped) awayMs += stepMs;
      else passedMs += stepMs;
    }
  }

  /** Returns the whole steps that pass before the next alarm, in milliseconds. */
  #idleMs(stepMs: number): number {
    const nowMs = this.#clock.monotonicMs();
    return Math.floor(((this.#clock.nextAlarmMs ?? nowMs) - nowMs) / stepMs) * stepMs;
  }

  /** Time passes until the promise is settled, for at most a minute beyond the promise's own timeout. */
  async settled<T>(promise: Promise<T>, timeoutMs = 0, isAway?: () => boolean): Promise<T> {
    let isSettled = false;
    const mark = (): void => {
      isSettled = true;
    };
    promise.then(mark, mark);
    const withinMs = (timeoutMs > 0 ? Math.min(timeoutMs, UNIT_MS.d) : 0) + UNIT_MS.m;
    await this.whileReachable(() => isSettled, withinMs, isAway);
    if (isSettled) return promise;
    throw new TardigradeError(
      "TIMED_OUT",
      `The gateway has not responded within ${withinMs / 1000} s of virtual time.`,
    );
  }
}

export function msOf(time: Duration): number {
  const ms = typeof time === "number" ? time : parseDuration(time);
  if (ms >= 0 && Number.isFinite(ms)) return ms;
  throw new TardigradeError(
    "ARGUMENT",
    `"${time}" is not a duration; write milliseconds, or "1.5s", "10m", "24h".`,
  );
}

export function wallMsOf(at: string | Date): number {
  // Without its zone a time would be another on each machine.
  const ms = typeof at !== "string" || /(Z|[+-]\d\d:\d\d)$/.test(at) ? new Date(at).getTime() : Number.NaN;
  if (ms > 0) return ms;
  throw new TardigradeError("ARGUMENT", `"${at}" is not a time with a zone, such as 2026-07-01T06:00+02:00.`);
}

/** Returns a rounded text such as "90 s" or "2.5 days". */
export function durationText(ms: number): string {
  const unit = (["d", "h", "min", "s"] as const).find((one) => ms >= 2 * UNIT_MS[one]) ?? "ms";
  return `${Number((ms / UNIT_MS[unit]).toFixed(1))} ${unit === "d" ? "days" : unit}`;
}
