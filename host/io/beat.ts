/** Lets regular jobs share their wake-ups, because waking a process costs more than most of these jobs. */
import type { Clock } from "./seams.ts";

/** A timer may ring this much too early, and must not ring again for the same beat. */
const EARLY_MS = 5;

/** Returns the time until the clock next shows a multiple of `periodMs`. */
export function untilBeatMs(clock: Pick<Clock, "monotonicMs">, periodMs: number): number {
  return periodMs + EARLY_MS - ((clock.monotonicMs() + EARLY_MS) % periodMs);
}
