/** How regularly a metric was reported, judged by its last stored readings. */

export const CADENCE_READINGS = 240;
/** This many regular readings show that a metric is reported on a schedule. */
const LEARNT = 60;
/**
 * A gap undoes this many of them. A sensor with a loose wire has a few gaps before it dies, whereas one that
 * reports on change has a gap in every few readings.
 */
const GAP_COSTS = 12;
const GAP_FACTOR = 2.5;
const RECENT_PAUSES = 8;

export interface Cadence {
  /** The longest of the recent pauses, apart from one outage. It is 0 if there were none. */
  readonly pauseMs: number;
  /** The median of the recent pauses, which several outages do not change. */
  readonly medianMs: number;
  /** The longest pause that came three times in a row. A pump may report less often while it rests. */
  readonly slowestMs: number;
  readonly isScheduled: boolean;
  /** The recent pauses were alike. That is enough where something else points to a fault too. */
  readonly isEven: boolean;
  /** It has had too few readings to tell how regular they are. */
  readonly isNew: boolean;
  /** It has sent the same value twice in a row, which a sensor that reports on change does not do. */
  readonly repeats: boolean;
  /** It has done that at its usual pace, which a metric with a dead band and a heartbeat does not do either. */
  readonly repeatsAtPace: boolean;
}

export function cadenceOf(readings: readonly { readonly timeMs: number; readonly last: number }[]): Cadence {
  const pausesMs = readings.slice(1).map(({ timeMs }, at) => timeMs - (readings[at]?.timeMs ?? 0));
  let steady = 0;
  for (const [at, pauseMs] of pausesMs.entries()) {
    const gain = pauseMs <= GAP_FACTOR * (pausesMs[at - 1] ?? pauseMs) ? 1 : -GAP_COSTS;
    steady = Math.min(Math.max(steady + gain, 0), 2 * LEARNT);
  }
  const recentMs = pausesMs.slice(-RECENT_PAUSES).sort((a, b) => a - b);
  const usualMs = recentMs.length === RECENT_PAUSES ? recentMs.slice(1, -1) : recentMs;
  const [shortestMs = 0, pauseMs = 0] = [usualMs[0], usualMs.at(-1)];
  const isPace = (ms: number, at: number): boolean =>
    [1, 2].every((back) => Math.abs((pausesMs[at - back] ?? 0) - ms) < ms / 10);
  return {
    pauseMs,
    medianMs: recentMs[(recentMs.length - 1) >> 1] ?? 0,
    slowestMs: Math.max(0, ...pausesMs.filter(isPace)),
    isScheduled: steady >= LEARNT,
    isEven: usualMs.length >= 2 && pauseMs <= 1.5 * shortestMs,
    isNew: pausesMs.length < RECENT_PAUSES,
    repeatsAtPace: pausesMs.some(
      (ms, at) => ms <= 1.5 * pauseMs && readings[at]?.last === readings[at + 1]?.last,
    ),
    repeats: readings.some(({ last }, at) => last === readings[at - 1]?.last),
  };
}
