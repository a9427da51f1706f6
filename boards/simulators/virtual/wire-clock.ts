/**
 * A virtual board's time. A transfer takes its time on the wires while the host's clock stands, so the board
 * runs ahead of that clock until it has caught up. And within a transfer the host's clock does not count: a
 * pause of this process must not stretch a time slot.
 */
import { MS, type Timeline } from "../../parts/timeline.ts";

/** The part of the host's clock seam that a board needs. */
export interface BoardClock {
  monotonicMs(): number;
  alarm(delayMs: number, call: () => void): () => void;
}

/** Node's timers take 31 bits of milliseconds. */
export const SLEEP_MS_MAX = 2 ** 31 - 1;

export class WireClock {
  /** The sum of all waits. */
  spentNs = 0;
  readonly #clock: BoardClock;
  readonly #time: Timeline;
  /** The wires count from here, so that a double holds their nanoseconds for months. */
  readonly #originMs: number;
  #ns = 0;
  #depth = 0;
  #isPowered = false;
  #armedNs = Number.POSITIVE_INFINITY;
  #disarm = (): void => {};

  constructor(clock: BoardClock, time: Timeline) {
    this.#clock = clock;
    this.#time = time;
    this.#originMs = clock.monotonicMs();
    time.source = { nowNs: () => (this.#depth > 0 ? this.#ns : this.now()), rescheduled: () => this.#arm() };
  }

  /** The board's time, with the wires brought up to it. */
  now(): number {
    this.#reach(this.hostNs);
    return this.#ns;
  }
  get hostNs(): number {
    return (this.#clock.monotonicMs() - this.#originMs) * MS;
  }
  /** The board waits without sleeping. */
  spend(ns: number): void {
    this.spentNs += ns;
    this.#reach(this.#ns + ns);
  }

  /** Around each call into the firmware. */
  enter(): void {
    this.#depth += 1;
    this.now();
  }
  leave(): void {
    this.#depth -= 1;
    this.#arm();
  }

  /** A board that is off holds no timer; its wires catch up when somebody asks the time. */
  setPowered(isPowered: boolean): void {
    this.now();
    this.#isPowered = isPowered;
    this.#arm();
  }

  #reach(ns: number): void {
    if (ns > this.#ns) this.#ns = ns;
    this.#time.run(this.#ns);
  }

  #arm(): void {
    const dueNs = this.#isPowered ? this.#time.dueNs : Number.POSITIVE_INFINITY;
    if (this.#depth > 0 || dueNs === this.#armedNs) return;
    this.#disarm();
    this.#armedNs = dueNs;
    if (dueNs === Number.POSITIVE_INFINITY) return;
    const delayMs = Math.max(0, (dueNs - this.hostNs) / MS);
    this.#disarm = this.#clock.alarm(Math.min(delayMs, SLEEP_MS_MAX), () => {
      this.#armedNs = Number.POSITIVE_INFINITY;
      // Rounding may leave the host's clock a hair before the event.
      if (delayMs <= SLEEP_MS_MAX) this.#reach(Math.max(dueNs, this.hostNs));
      this.#arm();
    });
  }
}
