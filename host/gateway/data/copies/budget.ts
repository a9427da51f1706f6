/** What a gateway reads and sends for another that catches up: a token bucket that may run into debt. */
import type { Clock } from "../../../io/seams.ts";

export const CATCH_UP_BYTES_PER_SECOND = 4_000_000;
/** So that a takeover, which may read 16 MiB to find its few records, does not wait. */
const BURST_SECONDS = 8;

export class Budget {
  readonly #clock: Clock;
  readonly #bytesPerMs: number;
  /** When all that was spent is paid for. */
  #paidMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  spend(bytes: number): void {
    const savedSinceMs = this.#clock.monotonicMs() - BURST_SECONDS * 1000;
    this.#paidMs = Math.max(this.#paidMs, savedSinceMs) + bytes / this.#bytesPerMs;
  }

  /** Resolves when the debt is paid. */
  async ready(): Promise<void> {
    const waitMs = this.#paidMs - this.#clock.monotonicMs();
    if (waitMs > 0)
      await new Promise<void>((resolve) => this.#clock.alarm(waitMs, resolve, { background: true }));
  }
}
