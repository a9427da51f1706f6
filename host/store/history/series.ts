/** Which series the history holds, those of removed devices too. */

import { entriesIn, type RangeOptions, type StateReader } from "../state-store.ts";
import { BLOCKS_PREFIX, deviceOfBlock } from "./batches.ts";
import { seriesOfBlocks } from "./block.ts";
import { Corrections } from "./clocks.ts";
import { isDamage } from "./damage.ts";
import { allFiles, keysOf, spanOf } from "./periods.ts";
import { endOf, isStateSeries, placeOf, ROOT, type Span } from "./streams.ts";

export interface Series {
  readonly device: string;
  readonly metric: string;
}

const PAGE_KEYS = 1000;

/**
 * Returns the series, sorted. There is no index, so it reads every key. A damaged file is an error, unless it
 * lies outside the time that is `needed`.
 */
export function allSeries(
  reader: StateReader,
  { withStates = false, needed }: { readonly withStates?: boolean; readonly needed?: Span } = {},
): Series[] {
  const found = new Set<string>();
  const addAll = (range: RangeOptions): void => {
    for (const [key] of entriesIn(reader, range, PAGE_KEYS)) {
      const place = placeOf(key);
      if (place !== undefined) found.add(place.series);
    }
  };
  addAll({ from: ROOT, to: endOf(ROOT), withoutFiles: true });
  for (const { period } of allFiles(reader))
    try {
      addAll(keysOf(period));
    } catch (error) {
      const { fromMs, toMs } = spanOf(period);
      const isNeeded = (offMs: number): boolean =>
        !needed || (fromMs + offMs < needed.toMs && toMs + offMs > needed.fromMs);
      if (!isDamage(error) || new Corrections(reader).values.some(isNeeded)) throw error;
    }
  for (const [key, block] of entriesUnder(reader, BLOCKS_PREFIX))
    for (const { metric } of seriesOfBlocks([block])) found.add(`${deviceOfBlock(key)}/${metric}`);
  // The keys of format1.ts.
  for (const [key] of entriesUnder(reader, "history/")) found.add(key.split("/").slice(3).join("/"));
  return [...found].sort().flatMap((series) => {
    const [device = "", metric] = series.split("/");
    return metric === undefined || (isStateSeries(series) && !withStates)
      ? []
      : { device, metric: decodeURIComponent(metric) };
  });
}

/** Reads the entries a page at a time. An empty prefix stands for all. */
export function entriesUnder(reader: StateReader, prefix: string): Generator<readonly [string, Uint8Array]> {
  return entriesIn(
    reader,
    { from: prefix || "\u0001", to: prefix === "" ? "\u{10ffff}" : endOf(prefix) },
    PAGE_KEYS,
  );
}
