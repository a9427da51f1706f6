/**
 * A gateway's clock for a test of days. The gateway's ticks would be nearly all of that test's cost, so this clock lets
 * them come less often. Whatever a tick notices is then late by up to that time. After five minutes without a
 * tick, the gateway reports an absence.
 */
import type { Clock, Dispose } from "../../../host/io/seams.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";

/** Work with a shorter interval keeps it, because the gateway's timestamps depend on such work. */
const TICK_MS = 10_000;

export class SparseRoutine extends SkewedClock {
  /** A test may change it. It applies after the next tick. */
  tickMs: number;

  constructor(world: Clock, tickMs: number) {
    super(world);
    this.tickMs = tickMs;
  }

  routineAlarm(intervalMs: number, call: () => void): Dispose {
    return this.alarm(intervalMs < TICK_MS ? intervalMs : Math.max(intervalMs, this.tickMs), call);
  }
}
