/**
 * State in LMDB: a memory-mapped copy-on-write B+ tree. A transaction is visible when its promise resolves
 * and durable after flush(); a power cut gives back an earlier whole state, with the log offset that belongs
 * to it.
 *
 * Changes are gathered in memory and committed by a thread of the package's own, so that a slow disk's sync
 * never stops the event loop. A large transaction alone is written as it goes, in this thread.
 *
 * The package is native and optional, so it is loaded when a store is opened. Each commit also updates
 * the checksums of state-sums.ts, which lmdb-check.ts verifies.
 */

import type { RootDatabase } from "lmdb";
import { handledElsewhere } from "../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../protocols/error.ts";
import { importOptional } from "../io/machine/optional-package.ts";
import { isSystemError } from "../io/machine/system-errors.ts";
import { keyBytes } from "./key-bytes.ts";
import { Overlay } from "./overlay.ts";
import type { Change, StateReader, StateStore, StateTransaction } from "./state-store.ts";
import { HISTORY_SUMS_KEY, isHistoryKey, StateSums, SUMS_KEY } from "./state-sums.ts";

/** The files in a database's folder. */
export const DATABASE = "data.mdb";
export const READER_TABLE = "lock.mdb";
/** LMDB's own bound, minus what the key's encoding adds. */
export const LMDB_KEY_BYTES_MAX = 1900;
/** LMDB needs up to this many times the size of its entries. */
export const PAGE_FACTOR = 2;

/** A commit prepares this many changes between two pauses. */
const SLICE_CHANGES = 2000;

export interface LmdbStateOptions {
  /** Lets the event loop run while a large commit is prepared. */
  readonly pause?: () => Promise<void>;
  /** Folder of the database, which is made when absent. */
  readonly path: string;
  /** `path` names the file itself, and its table of readers has "-lock" after that name. */
  readonly isFile?: boolean;
  readonly rewriter?: Rewriter | undefined;
  /**
   * Room on its disk. Without it a full disk is found by the package, which tells standard error of each try
   * in words of its own.
   */
  readonly freeBytes?: () => Promise<number>;
  /** For a reader beside the gateway. */
  readonly readOnly?: boolean;
  /** Loads the package; the one that is installed by default. */
  readonly load?: () => Promise<Pick<typeof import("lmdb"), "open">>;
}

/** It may make a commit by writing a new database (host/server/data/database-rewrite.ts). */
export interface Rewriter {
  /** Never rejects. Unless it calls `useInstead`, the commit is made as usual. It closes what it replaces. */
  tryCommit(commit: PreparedCommit): Promise<void>;
  /** Resolves when the last new database is durable. */
  flush(): Promise<void>;
}

export interface PreparedCommit {
  readonly database: Database;
  readonly rows: readonly Row[];
  /** The size of the rows, and that of the entries that they replace or delete. */
  readonly writtenBytes: number;
  readonly replacedBytes: number;
  readonly sumsBefore: StateSums;
  readonly sumsAfter: StateSums;
  /** Takes a database that has all entries and these rows. */
  useInstead(database: Database): void;
}

export type Row = readonly [key: Uint8Array, value: Uint8Array | undefined];
export type Database = RootDatabase<Uint8Array, Uint8Array>;
export const SUMS_KEY_BYTES = new TextEncoder().encode(SUMS_KEY);
export const HISTORY_SUMS_KEY_BYTES = new TextEncoder().encode(HISTORY_SUMS_KEY);

export async function openLmdbState(options: LmdbStateOptions): Promise<StateStore> {
  return new LmdbState(await openLmdb(options), options);
}

export function lastCommitOf(database: Database): number {
  return (database.getStats() as { lastTxnId: number }).lastTxnId;
}

export function pagesOf(database: Database): { readonly usedBytes: number; readonly freeBytes: number } {
  const stats = database.getStats() as Record<
    "pageSize" | "lastPageNumber" | "treeBranchPageCount" | "treeLeafPageCount" | "overflowPages",
    number
  >;
  const used = stats.treeBranchPageCount + stats.treeLeafPageCount + stats.overflowPages;
  return { usedBytes: stats.pageSize * used, freeBytes: stats.pageSize * (stats.lastPageNumber - used) };
}

/** Commits the rows. With `append`, pages are filled, and each key must be above all that are there. */
export async function writeRows(
  database: Database,
  rows: readonly Row[],
  { append = false } = {},
): Promise<void> {
  // The package's types know this option only for putSync().
  const options = (append ? { append } : undefined) as never;
  try {
    await database.batch(() => {
      for (const [key, value] of rows) {
        if (value === undefined) database.remove(key);
        else database.put(key, value, options);
      }
    });
  } catch (error) {
    const failure = await failureOf(error);
    // The package waits for ever for the sync of a failed commit, unless another follows. This one is empty.
    await database.remove(UNUSED_KEY).catch(failureOf);
    throw failure;
  }
}

export async function openLmdb(options: LmdbStateOptions): Promise<Database> {
  const lmdb = await load(options.load ?? importLmdb);
  try {
    return lmdb.open({
      path: options.path,
      readOnly: options.readOnly ?? false,
      encoding: "binary",
      keyEncoding: "binary",
      // One reader, the event loop: the cache of decoded values would hold a second copy of everything.
      cache: false,
      maxReaders: 16,
      noSubdir: options.isFile ?? false,
      // It would begin transactions of its own, whose failures nobody could hear.
      eventTurnBatching: false,
    });
  } catch (cause) {
    const { message } = cause as Error;
    if (isSystemError(cause, "refused") || isSystemError(cause, "full"))
      throw new TardigradeError(
        "DISK_IO",
        `The state database in ${options.path} cannot be opened: ${message}`,
        {
          ...{ cause, context: { component: "state", operation: "open", path: options.path } },
        },
      );
    throw new TardigradeError(
      "STATE_CORRUPT",
      `The state database in ${options.path} cannot be opened; remove that folder, and it is rebuilt from the log.`,
      { cause, context: { component: "state", operation: "open", path: options.path } },
    );
  }
}

/** One transaction's view of a database that another process may be writing, into an empty folder. */
export async function copyLmdb({ from, to }: { readonly from: string; readonly to: string }): Promise<void> {
  const database = (await load(importLmdb)).open({
    path: from,
    readOnly: true,
    noSubdir: false,
    maxReaders: 16,
  });
  await database.backup(to, true).finally(() => database.close());
}

function importLmdb(): Promise<typeof import("lmdb")> {
  return importOptional("lmdb", () => import("lmdb"));
}

async function load<T>(loader: () => Promise<T>): Promise<T> {
  try {
    return await loader();
  } catch (cause) {
    throw new TardigradeError(
      "DEPENDENCY_MISSING",
      "The package `lmdb` could not be loaded; run `npm install lmdb`, or keep the state in memory (store.state: memory).",
      { cause, context: { component: "state", operation: "load" } },
    );
  }
}

class LmdbState implements StateStore {
  #database: Database;
  readonly #rewriter: Rewriter | undefined;
  readonly #freeBytes: LmdbStateOptions["freeBytes"];
  readonly #pause: LmdbStateOptions["pause"];
  readonly #decoder = new TextDecoder();
  #last: Promise<void> = Promise.resolve();
  /** Resolves when the last successful commit is durable. */
  #synced: Promise<void> = Promise.resolve();
  #closed = false;
  /** The sums are undefined in a database of an earlier version, until a check has computed them. */
  #sums: StateSums | undefined;

  constructor(database: Database, { freeBytes, pause, rewriter }: LmdbStateOptions) {
    this.#rewriter = rewriter;
    this.#pause = pause;
    this.#database = database;
    this.#freeBytes = freeBytes;
    const stored = StateSums.decode(database.getBinary(SUMS_KEY_BYTES) ?? new Uint8Array());
    const commit = lastCommitOf(database);
    this.#sums = commit === 0 ? new StateSums() : stored?.commit === commit ? stored.sums : undefined;
  }

  get(key: string): Uint8Array | undefined {
    this.#mustBeOpen();
    const found = this.#database.getBinary(this.#keyOf(key));
    return found === undefined ? undefined : new Uint8Array(found.buffer, found.byteOffset, found.byteLength);
  }

  range(options: Parameters<StateReader["range"]>[0]): Iterable<readonly [string, Uint8Array]> {
    this.#mustBeOpen();
    const from = keyBytes(options.from);
    const to = keyBytes(options.to);
    if (compareBytes(from, to) >= 0) return [];
    // LMDB's reversed range excludes its end and includes its start: it begins below `to` and is cut at
    // `from` here.
    const reverse = options.reverse === true;
    const entries: (readonly [string, Uint8Array])[] = [];
    const range = this.#database.getRange({
      start: reverse ? to : from,
      ...(reverse ? {} : { end: to }),
      reverse,
    });
    const limit = options.limit ?? Number.POSITIVE_INFINITY;
    if (limit <= 0) return entries;
    let previous: Uint8Array | undefined;
    for (const { key, value } of range) {
      // A damaged branch page misleads the search, and whoever reads in pages would go in circles.
      if (!reverse && (previous ? compareBytes(key, previous) <= 0 : compareBytes(key, from) < 0))
        throw outOfOrder();
      previous = key;
      const order = reverse ? compareBytes(key, from) : compareBytes(to, key);
      if (order < 0 || (!reverse && order === 0)) break;
      if (reverse && compareBytes(key, to) >= 0) continue;
      const text = this.#decoder.decode(key);
      if (text === SUMS_KEY || text === HISTORY_SUMS_KEY) continue;
      entries.push([text, new Uint8Array(value)]);
      if (entries.length >= limit) break;
    }
    return entries;
  }

  async transaction(
    work: (transaction: StateTransaction) => void,
    options?: { readonly isLarge?: boolean },
  ): Promise<void> {
    return this.#inTurn(() => {
      if (options?.isLarge === true) return this.#large(work);
      const changes = new Overlay(this);
      changes.transact(work);
      return this.#commit(changes);
    });
  }

  commit(changes: Iterable<Change>): Promise<void> {
    return this.#inTurn(() => this.#commit(changes));
  }

  /** Each transaction reads what the one before has changed. */
  #inTurn(write: () => void | Promise<void>): Promise<void> {
    const done = this.#last.then(() => {
      this.#mustBeOpen();
      return write();
    });
    this.#last = done.catch(handledElsewhere);
    return done;
  }

  /**
   * LMDB splits a full page in the middle, so new keys in their order would leave every page half empty. Each
   * third new key is therefore written after the others, into the room that those splits have left.
   */
  async #commit(changes: Iterable<Change>): Promise<void> {
    const first: Row[] = [];
    const fillers: Row[] = [];
    const sums = this.#sums?.copy();
    const history = new StateSums();
    let bytes = 0;
    let replacedBytes = 0;
    let added = 0;
    for (const [text, value] of changes) {
      const key = this.#keyOf(text);
      const before = this.#database.getBinary(key);
      if (sums !== undefined) (isHistoryKey(text) ? history : sums).change(key, before, value);
      bytes += key.length + (value?.length ?? 0);
      if (before !== undefined) replacedBytes += key.length + before.length;
      added = before === undefined ? added + 1 : 0;
      (added % 3 === 2 ? fillers : first).push([key, value]);
      if ((first.length + fillers.length) % SLICE_CHANGES === 0) await this.#pause?.();
    }
    const rows = first.concat(fillers);
    if (rows.length === 0) return;
    rows.push(...this.#withHistory(sums, history));
    if (this.#freeBytes !== undefined && !this.#fits(bytes, await this.#freeBytes())) throw full();
    const database = this.#database;
    if (sums !== undefined && this.#sums !== undefined)
      await this.#rewriter?.tryCommit({
        database,
        rows,
        writtenBytes: bytes,
        replacedBytes,
        sumsBefore: this.#sums,
        sumsAfter: sums,
        useInstead: (rewritten) => {
          this.#database = rewritten;
        },
      });
    if (this.#database === database) {
      rows.push([SUMS_KEY_BYTES, sums?.encode(lastCommitOf(database) + 1)]);
      await writeRows(database, rows);
    }
    this.#synced = this.#database.flushed.then(() => undefined);
    this.#sums = sums;
  }

  /** Adds a commit's change of the history to `sums`, and returns the row with the history's own sums. */
  #withHistory(sums: StateSums | undefined, change: StateSums): Row[] {
    if (sums === undefined || change.isZero) return [];
    const before = this.#database.getBinary(HISTORY_SUMS_KEY_BYTES);
    const history = (before && StateSums.decode(before)?.sums) ?? new StateSums();
    history.add(change);
    const after = history.encode(0);
    sums.add(change);
    sums.change(HISTORY_SUMS_KEY_BYTES, before, after);
    return [[HISTORY_SUMS_KEY_BYTES, after]];
  }

  /** A commit that fails halfway would keep the last of the disk, which the log and a start need. */
  #fits(bytes: number, freeBytes: number): boolean {
    const lackingBytes = PAGE_FACTOR * bytes + ROOM_BYTES_MIN - freeBytes;
    if (lackingBytes <= 0 || freeBytes < ROOM_BYTES_MIN) return lackingBytes <= 0;
    return pagesOf(this.#database).freeBytes >= lackingBytes;
  }

  #large(work: (transaction: StateTransaction) => void): void {
    const sums = this.#sums?.copy();
    const history = new StateSums();
    const commit = lastCommitOf(this.#database) + 1;
    const write = (key: Uint8Array, value: Uint8Array | undefined): void => {
      if (value === undefined) this.#database.removeSync(key);
      else this.#database.putSync(key, value);
    };
    const change = (text: string, value?: Uint8Array): void => {
      const key = this.#keyOf(text);
      (isHistoryKey(text) ? history : sums)?.change(key, this.#database.getBinary(key), value);
      write(key, value);
    };
    this.#database.transactionSync(() => {
      work({
        get: (key) => this.get(key),
        range: (options) => this.range(options),
        put: change,
        delete: (key) => change(key),
      });
      for (const [key, value] of this.#withHistory(sums, history)) write(key, value);
      write(SUMS_KEY_BYTES, sums?.encode(commit));
    });
    this.#synced = this.#database.flushed.then(() => undefined);
    this.#sums = sums;
  }

  usedBytes(): number {
    return pagesOf(this.#database).usedBytes;
  }

  async flush(): Promise<void> {
    this.#mustBeOpen();
    await this.#synced;
    await this.#rewriter?.flush();
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    await this.#last;
    await this.#synced;
    await this.#database.close();
  }

  #keyOf(key: string): Uint8Array {
    const bytes = keyBytes(key);
    if (bytes.length === 0 || bytes.length > LMDB_KEY_BYTES_MAX) {
      throw new RangeError(`a key must have 1 to ${LMDB_KEY_BYTES_MAX} bytes, this one has ${bytes.length}`);
    }
    return bytes;
  }

  #mustBeOpen(): void {
    if (this.#closed) throw new Error("the state store is closed");
  }
}

/** No text has this encoding. */
const UNUSED_KEY = Uint8Array.of(0xff);
const COMMIT = { component: "state", operation: "commit" };
/** A disk with less is full. */
export const ROOM_BYTES_MIN = 64 * 1024;

/** The package says why in a promise beside its error. */
async function failureOf(error: unknown): Promise<TardigradeError> {
  const commitError = (error as { commitError?: Promise<unknown> }).commitError;
  const cause = (await Promise.resolve(commitError).catch((reason: unknown) => reason)) ?? error;
  if (isSystemError(cause, "full")) return full(cause);
  return new TardigradeError("DISK_IO", `The state database cannot be written: ${(cause as Error).message}`, {
    ...{ cause, context: COMMIT },
  });
}

function outOfOrder(): TardigradeError {
  return new TardigradeError(
    "STATE_CORRUPT",
    "The state database is damaged: its keys are out of order. Stop the gateway, run `tardi repair`, and start it again.",
    { context: { component: "state", operation: "read" } },
  );
}

function full(cause?: unknown): TardigradeError {
  return new TardigradeError(
    "DISK_FULL",
    "The state database cannot be written because the disk is full. Free some disk space.",
    {
      ...{ cause, context: COMMIT },
    },
  );
}

function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at += 1) {
    const difference = (a[at] as number) - (b[at] as number);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}
