/** Collects the readings or the roll-ups of one span, and divides them into chunks that suit LMDB's pages. */
import {
  type Entries,
  encodeChunk,
  headerOf,
  mergeRollup,
  type RawEntry,
  type Rollup,
  rawEntries,
  rollupEntries,
} from "./chunk.ts";
import type { Stream } from "./streams.ts";

/** LMDB gives a value of over 2 KB pages of its own. Three small chunks and their keys share one page. */
const BYTES = { page: 4072, pageMin: 3300, small: 1280 };
/** A query decodes whole chunks, however small they are on disk. */
const ENTRIES_MAX = 4096;

export class ChunkBuilder {
  readonly clock: number;
  /** The time of the newest entry. */
  last = -1;
  /** The readings in the newest one's minute, over all chunks since it began. */
  burst = 0;
  /** Only one of the two lists is used. */
  readonly #readings: RawEntry[] = [];
  readonly #rollups: Rollup[] = [];
  #isSorted = true;

  constructor(clock: number) {
    this.clock = clock;
  }

  get count(): number {
    return this.#readings.length + this.#rollups.length;
  }

  /** They are sorted by time. Readings of one instant stay in the order of their arrival. */
  get readings(): readonly RawEntry[] {
    if (!this.#isSorted) this.#readings.sort((a, b) => a.at - b.at);
    this.#isSorted = true;
    return this.#readings;
  }

  addChunk(chunk: Uint8Array, { unitMs }: Stream): this {
    const { burst } = headerOf(chunk);
    if (unitMs === 1) for (const entry of rawEntries(chunk)) this.addRaw(entry, burst);
    else for (const entry of rollupEntries(chunk)) this.addRollup(entry);
    return this;
  }

  addRaw(entry: RawEntry, burst: number): void {
    this.#readings.push(entry);
    this.#isSorted &&= entry.at >= this.last;
    this.last = Math.max(this.last, entry.at);
    this.burst = Math.min(burst, 0xffff);
  }

  /** A roll-up of one reading keeps only that value. */
  addRollup({ at, count, lastMs, min, max, sum, last }: Rollup): void {
    const entry = { at, count, lastMs: Math.floor(lastMs), min, max, sum, last };
    if (count === 1) Object.assign(entry, { min: last, max: last, sum: last });
    const before = this.#rollups.findLastIndex((one) => one.at <= at);
    const same = this.#rollups[before];
    if (same?.at === at) mergeRollup(same, entry);
    else this.#rollups.splice(before + 1, 0, entry);
    this.last = Math.max(this.last, at);
  }

  /** Moves the newest reading to a new builder, in which the series goes on. */
  splitOffLast(): ChunkBuilder {
    const rest = new ChunkBuilder(this.clock);
    if (this.readings.length > 0) rest.addRaw(this.#readings.pop() as RawEntry, this.burst);
    return rest;
  }

  /** Returns all entries as one chunk. */
  chunk(): Uint8Array<ArrayBuffer> {
    return encodeChunk(this.#entries, this);
  }

  /** Returns chunks that each nearly fill a page, and small ones for the rest. */
  chunks(): Uint8Array<ArrayBuffer>[] {
    const [entries, chunks] = [this.#entries, [] as Uint8Array<ArrayBuffer>[]];
    for (let [from, count] = [0, ENTRIES_MAX]; from < entries.length;) {
      count = Math.min(count, entries.length - from);
      const chunk = encodeChunk(entries.slice(from, from + count), this);
      const { length } = chunk;
      if (length > BYTES.page) count = Math.floor((0.97 * count * BYTES.page) / length);
      else if (length > BYTES.small && length < BYTES.pageMin)
        count = Math.ceil(count / Math.ceil(length / (0.95 * BYTES.small)));
      else {
        chunks.push(chunk);
        from += count;
      }
    }
    return chunks;
  }

  get #entries(): Entries {
    return this.#rollups.length > 0 ? this.#rollups : this.readings;
  }
}
