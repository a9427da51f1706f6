/**
 * The clock of a test's gateway. Its periodic work would take most of a simulated year, although no board is there.
 * So in a measurement, that work waits while the board's radio is off, and runs once before the board connects.
 */
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { SimulatedClock } from "../../machine/clock.ts";

export class RestingClock implements Clock {
  readonly #clock: SimulatedClock;
  readonly #held = new Set<() => void>();
  #isResting = false;

  constructor(clock: SimulatedClock) {
    this.#clock = clock;
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  wallMs(): number {
    return this.#clock.wallMs();
  }

  /** The time of a test is right by definition, whatever its clock chip says. */
  async quality(): Promise<"synchronised"> {
    return "synchronised";
  }

  alarm(delayMs: number, call: () => void, options?: { readonly background?: boolean }): Dispose {
    if (!options?.background) return this.#clock.alarm(delayMs, call);
    const ring = (): void => {
      if (this.#isResting) this.#held.add(arm);
      else call();
    };
    const arm = (): void => {
      cancel = this.#clock.alarm(0, ring);
    };
    let cancel = this.#clock.alarm(delayMs, ring);
    return () => {
      cancel();
      this.#held.delete(arm);
    };
  }

  get isResting(): boolean {
    return this.#isResting;
  }

  setResting(isResting: boolean): void {
    this.#isResting = isResting;
    if (isResting) return;
    for (const arm of this.#held) arm();
    this.#held.clear();
  }
}
