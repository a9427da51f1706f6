/**
 * Shows a database and the history's files as one store. A chunk keeps its key when it moves into a file, so
 * the code above need not know where it is. All changes go to the database:
 *
 *   in the database    in the file    the store shows
 *   nothing            a chunk        the file's chunk
 *   a chunk            anything       the database's chunk
 *   an empty value     anything       nothing, because the chunk was deleted
 *
 * history-files.ts later writes the period's file again, and removes those entries from the database.
 */
import { isDamage } from "../history/damage.ts";
import {
  allFiles,
  decodeFile,
  FILE_PREFIX,
  fileOf,
  keysOf,
  PERIOD_LENGTH,
  periodOf,
  sizeOf,
} from "../history/periods.ts";
import { endOf, fullPrefix, ROOT, STREAMS } from "../history/streams.ts";
import { compareKeys } from "../ordered-map.ts";
import {
  type Change,
  commitTo,
  entriesIn,
  handOver,
  type RangeOptions,
  type StateReader,
  type StateStore,
  type StateTransaction,
} from "../state-store.ts";
import type { Entry } from "./file-block.ts";
import type { FileReader } from "./file-reader.ts";

const DELETED = new Uint8Array(0);
const END = endOf(ROOT);
const FULL_CHUNKS = STREAMS.map(fullPrefix).map((from) => ({ from, to: endOf(from) }));

export class FiledState implements StateStore {
  readonly database: StateStore;
  /** Counts the changes of full chunks. */
  changes = 0;
  /** The period whose file is being written, and its keys that have changed since that began. */
  writing: { readonly period: string; readonly changed: Set<string> } | undefined;
  readonly #files: FileReader;

  constructor(database: StateStore, files: FileReader) {
    this.database = database;
    this.#files = files;
  }

  get(key: string): Uint8Array | undefined {
    return this.#get(this.database, key);
  }

  range(options: RangeOptions): Iterable<Entry> {
    return this.#range(this.database, options);
  }

  transaction(
    work: (transaction: StateTransaction) => void,
    options?: { readonly isLarge?: boolean },
  ): Promise<void> {
    return this.database.transaction(
      (below) =>
        work({
          get: (key) => this.#get(below, key),
          range: (range) => this.#range(below, range),
          put: (key, value) => below.put(this.#noteChange(key), value),
          adopt: (key, value) => handOver(below, this.#noteChange(key), value),
          delete: (key) => this.#delete(below, this.#noteChange(key)),
        }),
      options,
    );
  }

  commit(changes: Iterable<Change>): Promise<void> {
    return commitTo(this.database, this.#forDatabase(changes));
  }

  usedBytes(): number {
    return allFiles(this.database).reduce(
      (sum, file) => sum + sizeOf(file),
      this.database.usedBytes?.() ?? 0,
    );
  }

  flush(): Promise<void> {
    return this.database.flush();
  }

  close(): Promise<void> {
    return this.database.close();
  }

  #noteChange(key: string): string {
    const period = periodOf(key);
    if (period === undefined) return key;
    this.changes += 1;
    if (this.writing?.period === period) this.writing.changed.add(key);
    return key;
  }

  /** The database runs this inside its transaction, so it sees the files as they are then. */
  *#forDatabase(changes: Iterable<Change>): Generator<Change> {
    for (const [key, value] of changes)
      yield [this.#noteChange(key), value ?? (this.#mayBeInFile(this.database, key) ? DELETED : undefined)];
  }

  #delete(below: StateTransaction, key: string): void {
    if (this.#mayBeInFile(below, key)) below.put(key, DELETED);
    else below.delete(key);
  }

  #mayBeInFile(database: StateReader, key: string): boolean {
    const period = periodOf(key);
    return (
      period !== undefined && (this.writing?.period === period || fileOf(database, period) !== undefined)
    );
  }

  #get(database: StateReader, key: string): Uint8Array | undefined {
    const value = database.get(key);
    const period = periodOf(key);
    if (period === undefined) return value;
    if (value !== undefined) return value.length === 0 ? undefined : value;
    const file = fileOf(database, period);
    try {
      return file && this.#files.entries(file, { from: key, to: `${key}\0` }).next().value?.[1];
    } catch (error) {
      // Only writers ask for one chunk, to find a free key. Damage must not stop new readings.
      if (isDamage(error)) return undefined;
      throw error;
    }
  }

  #range(database: StateReader, options: RangeOptions): Iterable<Entry> {
    const { from, to, limit = Number.POSITIVE_INFINITY } = options;
    if (!FULL_CHUNKS.some((some) => from < some.to && to > some.from)) return database.range(options);
    const filed = options.withoutFiles ? [].values() : this.#filed(database, options);
    const wanted = options.reverse ? Number.POSITIVE_INFINITY : Math.max(1, limit);
    const found: Entry[] = [];
    for (const entry of merged(entriesIn(database, { from, to }, wanted), filed)) {
      const isDeleted = entry[1].length === 0 && periodOf(entry[0]) !== undefined;
      if (!isDeleted && found.push(entry) >= wanted) break;
    }
    return (options.reverse ? found.reverse() : found).slice(0, limit);
  }

  *#filed(database: StateReader, { from, to }: RangeOptions): Generator<Entry> {
    const period = periodOf(from);
    // A query asks for one series in one period, and a look-up costs much less than a search.
    if (period !== undefined && from.startsWith(keysOf(period).from) && to <= keysOf(period).to) {
      const file = fileOf(database, period);
      if (file !== undefined) yield* this.#files.entries(file, { from, to });
      return;
    }
    const periods = {
      from: FILE_PREFIX + (from <= ROOT ? "" : from.slice(ROOT.length, ROOT.length + PERIOD_LENGTH)),
      to: to >= END ? endOf(FILE_PREFIX) : FILE_PREFIX + to.slice(ROOT.length),
    };
    for (const [, bytes] of entriesIn(database, periods, 4))
      yield* this.#files.entries(decodeFile(bytes), { from, to });
  }
}

/** Yields two sorted lists as one. Of two entries with the same key, that of `upper` counts. */
function* merged(upper: Iterable<Entry>, lower: Iterator<Entry, undefined>): Generator<Entry> {
  let below = lower.next().value;
  for (const entry of upper) {
    for (; below !== undefined && compareKeys(below[0], entry[0]) <= 0; below = lower.next().value)
      if (below[0] !== entry[0]) yield below;
    yield entry;
  }
  for (; below !== undefined; below = lower.next().value) yield below;
}
