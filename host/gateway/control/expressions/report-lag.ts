/**
 * A state that comes with timed readings has their time. The device's clock may only be slow, so a duration
 * that such a state begins must also pass after its arrival.
 */
import type { Applied } from "../../data/state/apply-message.ts";

/** Storing a report can take this long. */
const STORING_MS = 1500;

export interface ReportLag {
  readonly timeMs: number;
  readonly lagMs: number;
}

export function reportLagOf(
  { row, reportedMs }: Extract<Applied, { type: "reported" }>,
  nowMs: number,
): ReportLag | undefined {
  const lagMs = nowMs - reportedMs;
  return row.model !== undefined && lagMs > STORING_MS ? { timeMs: reportedMs, lagMs } : undefined;
}

/** A verdict waits until no late sample has come for `quiet`, but no longer than `most`. */
export const CATCH_UP_MS = { quiet: 5000, most: 60_000 };
