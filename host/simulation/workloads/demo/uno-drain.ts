/** When the last reading of the Uno has come. It counts nothing itself, so only time can tell. */
import type { Clock } from "../../../io/seams.ts";
import { UNO_SLOWEST_MS } from "../../tools/live-boards/uno-boards.ts";

/** For a reading's way through the gateway. */
const QUIET_MS = 1000;

/**
 * A condition to be polled, for an Uno that was muted at `mutedMs`. A reading sums up the samples of its
 * interval, so the slowest sensor gives one more up to a whole interval later.
 */
export function unoDrained(
  clock: Pick<Clock, "monotonicMs">,
  mutedMs: number,
  readings: () => number,
): () => boolean {
  let count = readings();
  let lastMs = Math.max(clock.monotonicMs(), mutedMs + UNO_SLOWEST_MS);
  return () => {
    const nowMs = clock.monotonicMs();
    if (readings() !== count) lastMs = Math.max(lastMs, nowMs);
    count = readings();
    return nowMs - lastMs >= QUIET_MS;
  };
}
