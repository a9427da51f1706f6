/** Decides from samples of an app's heap whether it leaks, and where. */
import type { HeapCensus } from "./heap-census.ts";

export interface Growth {
  /** A file and a line, such as "app.ts:12". */
  readonly line: string;
  readonly bytes: number;
}

/** Less growth than this can come from counters whose text gets longer. */
const LEAK_BYTES_MIN = 64;
const LINES_MAX = 3;

/** Returns the lowest and the highest value in each quarter of a series. */
export function quartersOf(values: readonly number[]): readonly { low: number; high: number }[] {
  return [0, 1, 2, 3].map((quarter) => {
    const from = Math.floor((quarter * values.length) / 4);
    const part = values.slice(from, Math.ceil(((quarter + 1) * values.length) / 4));
    return { low: Math.min(...part), high: Math.max(...part) };
  });
}

/**
 * Returns the lines whose live data still grows at the end of a run. The first half of the run is left for
 * buffers to fill. Each line is judged by itself, so that a queue which swings cannot hide a small leak.
 */
export function leaksIn(samples: readonly HeapCensus[]): readonly Growth[] {
  return largestGrowths(samples.at(-1), (line) => {
    const [, second, third, last] = quartersOf(samples.map(({ lines }) => lines[line] ?? 0));
    if (!second || !third || !last) return 0;
    const grows = third.low >= second.low && last.low > third.low && last.high > third.high;
    return grows && last.high > second.high ? last.low - second.low : 0;
  });
}

/** Returns the lines that hold the most. */
export function largestHolders(census: HeapCensus): readonly Growth[] {
  return largestGrowths(census, (line) => census.lines[line] ?? 0);
}

function largestGrowths(last: HeapCensus | undefined, bytesOf: (line: string) => number): readonly Growth[] {
  return Object.keys(last?.lines ?? {})
    .map((line) => ({ line, bytes: bytesOf(line) }))
    .filter(({ bytes }) => bytes >= LEAK_BYTES_MIN)
    .sort((one, other) => other.bytes - one.bytes)
    .slice(0, LINES_MAX);
}
