/**
 * How often a series usually reports. It is learned from a fixed time before the day that is judged, so the
 * range of a report has no say, and a probe that begins to fail is measured against its good days.
 */

import { longestPauseMs } from "../../../model/gaps.ts";
import { GAP_MINUTES_MAX } from "../../../model/service/reports.ts";
import type { Summary } from "../../../store/history/summaries.ts";
import { DAY_MS, firstIndex, medianOf } from "../consumption/pace.ts";

export const LEARNED_MS = 31 * DAY_MS;
/** A device may report only when its value changes, so a report tolerates this pause unless the device was absent. */
const TOLERATED_MINUTES = 15;

/**
 * Returns 0 if there are too few readings. Each hour with readings has one vote, so that a burst of readings
 * does not make the ordinary pauses look long.
 */
export function usualIntervalMs(all: readonly Summary[], untilMs: number): number {
  const hours = all.slice(
    firstIndex(all, ({ fromMs }) => fromMs >= untilMs - LEARNED_MS),
    firstIndex(all, ({ toMs }) => toMs > untilMs),
  );
  const intervals = hours
    .slice(1)
    .map(({ lastMs, count }, at) => (lastMs - (hours[at] as Summary).lastMs) / count);
  const [first] = hours;
  if (first && first.count > 1) intervals.push((first.lastMs - first.fromMs) / (first.count - 1));
  return intervals.length === 0 ? 0 : medianOf(intervals);
}

/** Returns the longest pause that is no gap while the device is there. */
export function gapMinutesOf(usualMs: number): number {
  const minutes = Math.round(longestPauseMs(usualMs) / 60_000);
  return Math.min(Math.max(TOLERATED_MINUTES, minutes), GAP_MINUTES_MAX);
}
