/**
 * The clock of one machine in a world: it runs a little fast or slow, its wall time jumps, and it stands
 * still while its process is paused.
 */

import type { ClockQuality } from "../../../protocols/app-data.ts";
import type { Clock, Dispose } from "../../io/seams.ts";

export class SkewedClock implements Clock {
  pendingAlarms = 0;
  readonly #world: Clock;
  /** Own milliseconds for one of the world. */
  #rate: number;
  /** Own time, and the world's, when the rate was set. */
  #ownMs = 0;
  #sinceMs: number;
  #wallOffsetMs = 0;
  /** What rang and came while the process was paused. */
  #held: (() => void)[] | undefined;
  #dead = false;

  constructor(world: Clock, rate = 1) {
    this.#world = world;
    this.#rate = rate;
    this.#sinceMs = world.monotonicMs();
  }

  monotonicMs(): number {
    return this.#ownMs + (this.#world.monotonicMs() - this.#sinceMs) * this.#rate;
  }
  /** Changes the rate; alarms that are set already ring when they would have. */
  setRate(rate: number): void {
    this.#ownMs = this.monotonicMs();
    this.#sinceMs = this.#world.monotonicMs();
    this.#rate = rate;
  }
  wallMs(): number {
    return Math.floor(this.#world.wallMs() + this.#wallOffsetMs);
  }
  /** The world is the time server. */
  async quality(): Promise<ClockQuality> {
    return Math.abs(this.#wallOffsetMs) < 1000 ? "synchronised" : "unsynchronised";
  }
  jumpWall(ms: number): void {
    this.#wallOffsetMs += ms;
  }

  alarm(delayMs: number, call: () => void): Dispose {
    // A shorter delay could be rounded away, and time would stand still for code that then waits again.
    return this.alarmOn(this.#world, delayMs > 0 ? Math.max(this.worldMsOf(delayMs), 0.001) : 0, call);
  }

  /** Converts a duration of this clock into one of the world. */
  protected worldMsOf(ownMs: number): number {
    return ownMs / this.#rate;
  }

  /** Sets an alarm that pauses and ends with this process. */
  protected alarmOn(clock: Pick<Clock, "alarm">, delayMs: number, call: () => void): Dispose {
    let isPending = true;
    const take = (): boolean => {
      if (!isPending) return false;
      isPending = false;
      this.pendingAlarms -= 1;
      return true;
    };
    const dispose = clock.alarm(delayMs, () => this.run(() => take() && call()));
    this.pendingAlarms += 1;
    return () => {
      if (take()) dispose();
    };
  }

  /** Calls now, when the process goes on after a pause, or never when it is dead. */
  run(call: () => void): void {
    if (this.#dead) return;
    if (this.#held !== undefined) this.#held.push(call);
    else call();
  }

  get isPaused(): boolean {
    return this.#held !== undefined;
  }
  /** The process is not scheduled: its alarms wait, and what arrives for it must. */
  pause(): void {
    this.#held ??= [];
  }
  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const call of held) this.run(call);
  }
  /** What was set rings no more. */
  end(): void {
    this.#dead = true;
    this.#held = undefined;
  }
}
