/** The clock of one board, which may run faster or slower than the time of its test. It begins at 0. */
import type { BoardClock } from "../../../../boards/simulators/virtual/wire-clock.ts";

export class DriftingClock implements BoardClock {
  readonly #clock: BoardClock;
  #rate = 1;
  /** Both clocks' times at the last change of the rate. */
  #sinceMs: number;
  #ownMs = 0;

  constructor(clock: BoardClock) {
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
  }

  /** An alarm that is already set keeps its time. */
  setRate(rate: number): void {
    this.#ownMs = this.monotonicMs();
    this.#sinceMs = this.#clock.monotonicMs();
    this.#rate = rate;
  }

  monotonicMs(): number {
    return this.#ownMs + (this.#clock.monotonicMs() - this.#sinceMs) * this.#rate;
  }

  alarm(delayMs: number, call: () => void): () => void {
    return this.#clock.alarm(delayMs / this.#rate, call);
  }
}
