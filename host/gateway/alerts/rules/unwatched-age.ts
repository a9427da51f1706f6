/** The age of a reading counts only the time in which a gateway has listened. */
import type { Clock } from "../../../io/seams.ts";
import type { Breach } from "../../../model/alerts/breach.ts";
import { type Records, SITE_GAP } from "../../../model/alerts/records.ts";

const MINUTE_MS = 60_000;

/**
 * To be called at a start. Returns a function that says whether a reading is too old only because no gateway was
 * running. That has an alert of its own, or the alert about the clock's step if the machine has learnt the time late.
 */
export function absenceTest(records: Records, clock: Clock): (breach: Breach) => boolean {
  const start = { wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs() };
  return ({ sinceMs, firedMs }) => {
    const nowMs = clock.wallMs();
    // A gap in the future comes from a wrong clock.
    const isCovered = (fromMs: number, toMs: number): boolean =>
      fromMs < firedMs && toMs <= nowMs && nowMs < firedMs + toMs - Math.max(fromMs, sinceMs);
    const gap = records.all("gaps").get(SITE_GAP);
    // The gateway may have run for a minute after its last note.
    if (gap !== undefined && isCovered(gap.fromMs + MINUTE_MS, gap.toMs)) return true;
    const startedMs = nowMs - (clock.monotonicMs() - start.monotonicMs);
    return sinceMs <= start.wallMs && isCovered(start.wallMs, startedMs);
  };
}
