/** Lets regular jobs share their wake-ups, because waking a process costs more than most of these jobs. */
import type { Clock, Dispose } from "./seams.ts";

/** A timer may ring this much too early, and must not ring again for the same beat. */
const EARLY_MS = 5;

/** Returns the time until the clock next shows a multiple of `periodMs`. */
export function untilBeatMs(clock: Pick<Clock, "monotonicMs">, periodMs: number): number {
  return periodMs + EARLY_MS - ((clock.monotonicMs() + EARLY_MS) % periodMs);
}

/**
 * Calls at each multiple of `periodMs` until the returned function is called, which `call` itself may do. The
 * first call can come at once. It keeps no process alive.
 */
export function onBeat(periodMs: number, clock: Clock, call: () => void): Dispose {
  const arm = (): Dispose =>
    clock.alarm(
      untilBeatMs(clock, periodMs),
      () => {
        stop = arm();
        call();
      },
      { background: true },
    );
  let stop = arm();
  return () => stop();
}
