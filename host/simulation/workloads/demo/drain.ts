/** Says when to stop waiting for readings that are on their way. A slow machine may need minutes for them. */
import type { Clock } from "../../../io/seams.ts";

export const DRAIN_MS = 60_000;

/** Returns a condition to be polled. It holds when nothing is missing, or when nothing has arrived for DRAIN_MS. */
export function drained(clock: Pick<Clock, "monotonicMs">, missing: () => number): () => boolean {
  let least = missing();
  let lastMs = clock.monotonicMs();
  return () => {
    const now = missing();
    if (now < least) [least, lastMs] = [now, clock.monotonicMs()];
    return now <= 0 || clock.monotonicMs() - lastMs >= DRAIN_MS;
  };
}
