/** Work that comes again and again, and keeps no process alive. */
import type { Clock, Dispose } from "./seams.ts";

/** Returns the monotonic time before which work has nothing to do, provided that nothing else happens until then. */
export type Due = () => number;

/** This is the due time of work that only follows events, or that waits for nothing at present. */
export const ON_EVENTS: Due = () => Number.POSITIVE_INFINITY;

/** Returns the due time of work that needs each of its turns while a condition holds, and none otherwise. */
export function dueWhile(isBusy: boolean): number {
  return isBusy ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
}

/**
 * Calls at each interval. With `dueMs`, a simulated clock may leave out the calls before that time, while nothing
 * else happens. A real clock never does, so a wrong due time cannot delay anything on a real machine.
 */
export function every(intervalMs: number, clock: Clock, call: () => void, dueMs?: Due): Dispose {
  const ring = (): void => {
    call();
    stop = arm();
  };
  const arm = (): Dispose =>
    (dueMs && clock.routineAlarm?.(intervalMs, ring, dueMs)) ??
    clock.alarm(intervalMs, ring, { background: true });
  let stop = arm();
  return () => stop();
}
