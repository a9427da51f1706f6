/**
 * How often a series usually reports. It is learned from a fixed time before the day that is judged, so the
 * range of a report has no say, and a probe that begins to fail is measured against its good days.
 */

import { firstIndex } from "../../../io/first-index.ts";
import { longestPauseMs } from "../../../model/gaps.ts";
import { GAP_MINUTES_MAX } from "../../../model/service/reports.ts";
import type { Summary } from "../../../store/history/summaries.ts";
import { DAY_MS, medianOf } from "../consumption/pace.ts";

export const LEARNED_MS = 31 * DAY_MS;
/** A device may report only when its value changes, so a report tolerates this pause unless the device was absent. */
const TOLERATED_MINUTES = 15;

/**
 * Returns 0 if there are too few readings. Each hour with readings has one vote, so that a burst of readings
 * does not make the ordinary pauses look long.
 */
export function usualIntervalMs(all: readonly Summary[], untilMs: number): number {
  const from = firstIndex(all, ({ fromMs }) => fromMs >= untilMs - LEARNED_MS);
  const to = firstIndex(all, ({ toMs }) => toMs > untilMs);
  const first = all[from];
  if (first === undefined || to <= from) return 0;
  const intervals = new Float64Array(to - from);
  for (let at = from + 1; at < to; at += 1) {
    const { lastMs, count } = all[at] as Summary;
    intervals[at - from] = (lastMs - (all[at - 1] as Summary).lastMs) / count;
  }
  intervals[0] = (first.lastMs - first.fromMs) / (first.count - 1);
  const votes = first.count > 1 ? intervals : intervals.subarray(1);
  return votes.length === 0 ? 0 : medianOf(votes);
}

/** Returns the longest pause that is no gap while the device is there. */
export function gapMinutesOf(usualMs: number): number {
  const minutes = Math.round(longestPauseMs(usualMs) / 60_000);
  return Math.min(Math.max(TOLERATED_MINUTES, minutes), GAP_MINUTES_MAX);
}
