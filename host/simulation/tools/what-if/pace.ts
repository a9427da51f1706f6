/** How often a device sends its readings. */

const NO_OUTAGE_BELOW = 4;

/** Returns the longest of these pauses, apart from one that may have been an outage. It is 0 if there are none. */
export function usualPauseMs(pausesMs: readonly number[]): number {
  return pausesMs.toSorted((a, b) => b - a)[pausesMs.length < NO_OUTAGE_BELOW ? 0 : 1] ?? 0;
}

/** Returns a function that gives these pauses in turn, again and again, without the outage. */
export function cycleOf(pausesMs: readonly number[]): () => number {
  const longestMs = usualPauseMs(pausesMs);
  let turns = 0;
  return () => Math.min(pausesMs[turns++ % pausesMs.length] ?? 0, longestMs);
}
