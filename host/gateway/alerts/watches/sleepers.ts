/** Decides whether a board that has stated its sleep is overdue. Nothing about it is learnt. */
import { backWithinMs, missedAfterMs } from "../../../model/sleep.ts";

/** A board that cannot connect doubles its pauses up to the lower of these (firmware/system/duty-cycle.ts). */
const BACK_OFF_MAX = { sleeps: 16, ms: 6 * 3_600_000 };
/** A board's clock may be fast, too. */
const EARLIEST = 0.95;

/** `listenedMs` is the time since this node's start, its takeover of the board, or the broker's return. */
export function isOverdue(sleepMs: number, silentMs: number, listenedMs: number): boolean {
  // The wall clock may have been set back since the board's last message.
  if (silentMs < 0) return listenedMs >= missedAfterMs(sleepMs);
  if (silentMs < missedAfterMs(sleepMs)) return false;
  const unheardMs = silentMs - listenedMs;
  if (unheardMs < EARLIEST * sleepMs) return true;
  // The board may have tried in vain meanwhile. Its present pause is then at most as long as all earlier ones.
  const pauseMs = Math.min(unheardMs, BACK_OFF_MAX.sleeps * sleepMs, BACK_OFF_MAX.ms);
  return listenedMs >= backWithinMs(Math.max(sleepMs, pauseMs));
}
