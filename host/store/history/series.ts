/** Which series the history holds, those of removed devices too. */

import { entriesIn, type RangeOptions, type StateReader } from "../state-store.ts";
import { BLOCKS_PREFIX, batchPrefix, deviceOfBlock, readBatches } from "./batches.ts";
import { seriesOfBlocks } from "./block.ts";
import { Corrections } from "./clocks.ts";
import { isDamage } from "./damage.ts";
import { allFiles, keysOf, nameOf, type PeriodFile, periodsIn, spanOf } from "./periods.ts";
import { endOf, isStateSeries, OPEN_PREFIX, placeOf, ROOT, type Span } from "./streams.ts";

export interface Series {
  readonly device: string;
  readonly metric: string;
}

const PAGE_KEYS = 1000;

export interface SeriesOptions {
  readonly withStates?: boolean;
  /** A damaged file is an error, unless it lies outside this time. */
  readonly needed?: Span;
  /** Only the keys of these devices are read. */
  readonly devices?: ReadonlySet<string> | undefined;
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
    const { devices } = this.#options;
    const prefixes = devices
      ? [OPEN_PREFIX, ...periodsIn(reader).map((period) => keysOf(period).from)]
      : [ROOT];
    for (const prefix of prefixes) this.#addChunks(reader, prefix, { withoutFiles: true });
    for (const file of allFiles(reader)) if (!this.#readFiles.has(nameOf(file))) this.#addFile(reader, file);
    for (const [key, block] of this.#blocks(reader))
      for (const { metric } of seriesOfBlocks([block])) found.add(`${deviceOfBlock(key)}/${metric}`);
    // The keys of format1.ts.
    for (const [key] of entriesUnder(reader, "history/")) found.add(key.split("/").slice(3).join("/"));
    return [...found].sort().flatMap((series) => {
      const [device = "", metric] = series.split("/");
      return metric === undefined ||
        devices?.has(device) === false ||
        (isStateSeries(series) && !this.#options.withStates)
        ? []
        : { device, metric: decodeURIComponent(metric) };
    });
  }

  #addFile(reader: StateReader, file: PeriodFile): void {
    const { needed } = this.#options;
    try {
      this.#addChunks(reader, keysOf(file.period).from);
      this.#readFiles.add(nameOf(file));
    } catch (error) {
      const { fromMs, toMs } = spanOf(file.period);
      const isNeeded = (offMs: number): boolean =>
        !needed || (fromMs + offMs < needed.toMs && toMs + offMs > needed.fromMs);
      if (!isDamage(error) || new Corrections(reader).values.some(isNeeded)) throw error;
    }
  }

  /** If only some devices are wanted, a device's id must follow the prefix in each key. */
  #addChunks(reader: StateReader, prefix: string, options?: Pick<RangeOptions, "withoutFiles">): void {
    const { devices } = this.#options;
    for (const from of devices?.values().map((device) => `${prefix}${device}/`) ?? [prefix])
      for (const [key] of entriesIn(reader, { from, to: endOf(from), ...options }, PAGE_KEYS)) {
        const place = placeOf(key);
        if (place !== undefined) this.#found.add(place.series);
      }
  }

  *#blocks(reader: StateReader): Generator<readonly [string, Uint8Array]> {
    const { devices } = this.#options;
    if (devices === undefined) return yield* entriesUnder(reader, BLOCKS_PREFIX);
    for (const { number } of readBatches(reader))
      for (const device of devices) {
        const key = batchPrefix(number) + device;
        const block = reader.get(key);
        if (block !== undefined) yield [key, block];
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
