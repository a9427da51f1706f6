/** Chooses the clock for work that only confirms that nothing has changed. */
import type { Clock } from "./seams.ts";

/**
 * Returns the clock for heartbeats, leases, keep-alives and the polling of files. On a real machine that is
 * the clock itself. A simulation may slow it down on all machines at once, so never compare its monotonic
 * time with that of `clock`, and do not use it for a delay that users have set.
 */
export function heartbeatClock(clock: Clock): Clock {
  return clock.heartbeats ?? clock;
}

/**
 * For a heartbeat that is part of a regular tick. The function returns false while a simulation has slowed
 * the heartbeats down and they have hardly moved since it last returned true. On a real machine it is true.
 */
export function heartbeatDue(clock: Clock): () => boolean {
  const { heartbeats } = clock;
  let lastMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (heartbeats === undefined) return true;
    if (heartbeats.monotonicMs() - lastMs < 1000) return false;
    lastMs = heartbeats.monotonicMs();
    return true;
  };
}
