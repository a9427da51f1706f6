/** Measures the time since a run's start for `cooldownSeconds`. Only a restart needs the wall clock. */

import { passedMs } from "../../../../model/wall-clock.ts";
import type { TakeStep } from "../../../data/time/gateway-time.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";

/** A schedule whose interval equals the cooldown must not lose runs to the rounding of two clocks. */
const SLACK_MS = 50;

export class Cooldown {
  readonly #clock: GatewayHost["clock"];
  /** It is by passedMs(). */
  #originMs: number;
  /** The stored start, until the clock is first set. */
  #stored: { readonly startMs: number; readonly takeStep: TakeStep } | undefined;

  constructor({ clock, time }: GatewayHost, startMs: number, isResumed = false) {
    this.#clock = clock;
    this.#originMs = this.#originOf(startMs);
    this.#stored = isResumed ? { startMs, takeStep: time.follow() } : undefined;
  }

  /** Returns the start by the present wall clock. */
  startMs(): number {
    // A machine that has started without the right time learns only now how long it was off.
    if (this.#stored?.takeStep().stepMs) {
      this.#originMs = Math.min(this.#originMs, this.#originOf(this.#stored.startMs));
      this.#stored = undefined;
    }
    return Math.round(this.#clock.wallMs() - (passedMs(this.#clock) - this.#originMs));
  }

  covers(dueMs: number, seconds = 0): boolean {
    return Math.abs(dueMs - this.startMs()) < 1000 * seconds - SLACK_MS;
  }

  #originOf(startMs: number): number {
    return passedMs(this.#clock) - Math.max(this.#clock.wallMs() - startMs, 0);
  }
}
