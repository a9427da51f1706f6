/** Which series the history holds, those of removed devices too. */

import { entriesIn, type RangeOptions, type StateReader } from "../state-store.ts";
import { BLOCKS_PREFIX, deviceOfBlock } from "./batches.ts";
import { seriesOfBlocks } from "./block.ts";
import { Corrections } from "./clocks.ts";
import { isDamage } from "./damage.ts";
import { allFiles, keysOf, nameOf, type PeriodFile, spanOf } from "./periods.ts";
import { endOf, isStateSeries, placeOf, ROOT, type Span } from "./streams.ts";

export interface Series {
  readonly device: string;
  readonly metric: string;
}

const PAGE_KEYS = 1000;

export interface SeriesOptions {
  readonly withStates?: boolean;
  /** A damaged file is an error, unless it lies outside this time. */
  readonly needed?: Span;
}

/** Returns the series, sorted. There is no index, so it reads every key. */
export function allSeries(reader: StateReader, options?: SeriesOptions): Series[] {
  return new SeriesFinder(options).find(reader);
}

/** Does the work of allSeries(). After an error, a further call skips the files that it has read. */
export class SeriesFinder {
  readonly #options: SeriesOptions;
  readonly #found = new Set<string>();
  readonly #readFiles = new Set<string>();

  constructor(options: SeriesOptions = {}) {
    this.#options = options;
  }

  find(reader: StateReader): Series[] {
    const found = this.#found;
    this.#addChunks(reader, { from: ROOT, to: endOf(ROOT), withoutFiles: true });
    for (const file of allFiles(reader)) if (!this.#readFiles.has(nameOf(file))) this.#addFile(reader, file);
    for (const [key, block] of entriesUnder(reader, BLOCKS_PREFIX))
      for (const { metric } of seriesOfBlocks([block])) found.add(`${deviceOfBlock(key)}/${metric}`);
    // The keys of format1.ts.
    for (const [key] of entriesUnder(reader, "history/")) found.add(key.split("/").slice(3).join("/"));
    return [...found].sort().flatMap((series) => {
      const [device = "", metric] = series.split("/");
      return metric === undefined || (isStateSeries(series) && !this.#options.withStates)
        ? []
        : { device, metric: decodeURIComponent(metric) };
    });
  }

  #addFile(reader: StateReader, file: PeriodFile): void {
    const { needed } = this.#options;
    try {
      this.#addChunks(reader, keysOf(file.period));
      this.#readFiles.add(nameOf(file));
    } catch (error) {
      const { fromMs, toMs } = spanOf(file.period);
      const isNeeded = (offMs: number): boolean =>
        !needed || (fromMs + offMs < needed.toMs && toMs + offMs > needed.fromMs);
      if (!isDamage(error) || new Corrections(reader).values.some(isNeeded)) throw error;
    }
  }

  #addChunks(reader: StateReader, range: RangeOptions): void {
    for (const [key] of entriesIn(reader, range, PAGE_KEYS)) {
      const place = placeOf(key);
      if (place !== undefined) this.#found.add(place.series);
    }
  }
}

/** Reads the entries a page at a time. An empty prefix stands for all. */
export function entriesUnder(reader: StateReader, prefix: string): Generator<readonly [string, Uint8Array]> {
  return entriesIn(
    reader,
    { from: prefix || "\u0001", to: prefix === "" ? "\u{10ffff}" : endOf(prefix) },
    PAGE_KEYS,
  );
}
