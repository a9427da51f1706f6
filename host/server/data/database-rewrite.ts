/**
 * Keeps a small database from being mostly free pages. LMDB copies each page that a commit changes, keeps the
 * old pages for two more commits, and never shortens its file. A merge changes nearly every page of a small
 * site, so its file would have about ten times the size of its entries.
 *
 * Such a commit writes a new file instead, whose pages are full. That is less to write than the half-empty
 * pages that it would have copied. Readers use the old file until the last step:
 *
 *   1. copy the entries with the commit's changes to a draft, check them against the checksums, and sync it
 *   2. give the draft's table of readers, and then the draft, the names of the old ones
 *   3. sync the folder, and close the old file
 *
 * A crash leaves the old file or the new one, and a start discards the table of readers in any case. Another
 * process that reads the database would never see the new file, so commits are ordinary while there is one.
 */
import { renameSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { giveToFolder, syncPath } from "../../io/durable-files.ts";
import type { Logger } from "../../io/seams.ts";
import {
  DATABASE,
  type Database,
  lastCommitOf,
  openLmdb,
  type PreparedCommit,
  pagesOf,
  READER_TABLE,
  type Rewriter,
  type Row,
  SUMS_KEY_BYTES,
  writeRows,
} from "../../store/lmdb-state.ts";
import { StateSums } from "../../store/state-sums.ts";
import { measureDisk } from "./disk-space.ts";

const DRAFT = "draft.mdb";
/** LMDB gives the table this name. */
const DRAFT_TABLE = `${DRAFT}-lock`;
const OLD_TABLE = "old-lock.mdb";

/** Fewer free bytes are not worth a new file. */
const FREE_BYTES_MIN = 256 * 1024;
/** Other commits wait for a rewrite. A larger database needs its free pages again within a day. */
const USED_BYTES_MAX = 16 * 2 ** 20;
/** The pages that a commit copies have about this many times the size of the entries that it replaces. */
const COPIED_FACTOR = 4;
/** A draft must not take the last of the disk from the log. */
const SPARE_BYTES = 4 * USED_BYTES_MAX;
/** The event loop runs after a slice of this size. An entry counts for ENTRY_BYTES more. */
const SLICE_BYTES = 2 ** 20;
const ENTRY_BYTES = 256;

export class DatabaseRewriter implements Rewriter {
  readonly #path: string;
  readonly #logger: Logger;
  /** Resolves when the name of the newest file is durable. */
  #named: Promise<void> = Promise.resolve();
  #hasFailed = false;

  /** `path` is the database's folder. */
  constructor(path: string, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  async tryCommit(commit: PreparedCommit): Promise<void> {
    if (this.#hasFailed || !isDue(commit) || hasOtherReaders(commit.database)) return;
    try {
      if ((await measureDisk(this.#path)).freeBytes >= SPARE_BYTES) await this.#rewrite(commit);
    } catch (error) {
      this.#hasFailed = true;
      this.#logger.warn(
        "the state database could not be compacted, and keeps its size until the next start",
        {
          error: String(error),
        },
      );
    }
  }

  /** A sync that has failed is tried again. */
  flush(): Promise<void> {
    this.#named = this.#named.catch(() => syncPath(this.#path));
    return this.#named;
  }

  async #rewrite(commit: PreparedCommit): Promise<void> {
    await using undo = new AsyncDisposableStack();
    undo.defer(() => removeDraft(this.#path));
    // The last to close the old file waits while the disk frees it, and that must not be the event loop.
    undo.use(await open(join(this.#path, DATABASE)));
    const draft = await openLmdb({ path: join(this.#path, DRAFT), isFile: true });
    let unused = draft;
    undo.defer(() => unused.close());
    await copyWithChanges(commit, draft);
    await syncPath(join(this.#path, DRAFT));
    if (hasOtherReaders(commit.database)) return;
    putDraftInPlace(this.#path);
    commit.useInstead(draft);
    unused = commit.database;
    this.#named = syncPath(this.#path);
    await this.#named;
  }
}

/** Removes what a rewrite has left in the database's folder. */
export async function removeDraft(path: string): Promise<void> {
  for (const name of [DRAFT, DRAFT_TABLE, OLD_TABLE]) await rm(join(path, name), { force: true });
}

/** Returns whether half of the file is free, or would be after this commit. */
function isDue({ database, replacedBytes, writtenBytes }: PreparedCommit): boolean {
  const { usedBytes, freeBytes } = pagesOf(database);
  if (usedBytes + writtenBytes - replacedBytes > USED_BYTES_MAX) return false;
  return Math.max(freeBytes, COPIED_FACTOR * replacedBytes) >= Math.max(usedBytes, FREE_BYTES_MIN);
}

/** Each line of LMDB's list begins with a reader's process. A reader stays listed until it closes the file. */
function hasOtherReaders(database: Database): boolean {
  database.readerCheck();
  return (database.readerList().match(/^ *\d+/gm) ?? []).some((pid) => Number(pid) !== process.pid);
}

/**
 * A reader opens the database before its table. So the table goes first, and no reader can have the new file
 * without being in its table. One that gets the old file at this moment reads a state that stays as it is.
 */
function putDraftInPlace(path: string): void {
  const rename = (from: string, to: string): void => renameSync(join(path, from), join(path, to));
  for (const name of [DRAFT, DRAFT_TABLE]) giveToFolder(join(path, name));
  rename(READER_TABLE, OLD_TABLE);
  try {
    rename(DRAFT_TABLE, READER_TABLE);
    rename(DRAFT, DATABASE);
  } catch (error) {
    rename(OLD_TABLE, READER_TABLE);
    throw error;
  }
}

/** Rejects if the old file is damaged, because a repair needs that file as it is. */
async function copyWithChanges(commit: PreparedCommit, draft: Database): Promise<void> {
  const found = new StateSums();
  const slice: Row[] = [];
  let bytes = 0;
  let count = 0;
  const save = (): Promise<void> => writeRows(draft, slice.splice(0), { append: true });
  for (const [key, value] of withChanges(checkedEntries(commit.database, found), commit.rows)) {
    if (value === undefined) continue;
    slice.push([key, value]);
    count += 1;
    bytes += key.length + value.length + ENTRY_BYTES;
    if (bytes < SLICE_BYTES) continue;
    await save();
    bytes = 0;
  }
  if (slice.length > 0) await save();
  if (Buffer.compare(found.encode(0), commit.sumsBefore.encode(0)) !== 0)
    throw new Error("Its entries fail their checksums.");
  // LMDB silently leaves out a key that is appended out of order.
  if ((draft.getStats() as { entryCount: number }).entryCount !== count)
    throw new Error("The copy lacks entries.");
  await writeRows(draft, [[SUMS_KEY_BYTES, commit.sumsAfter.encode(lastCommitOf(draft) + 1)]]);
  await draft.flushed;
}

/** Yields all entries but the checksums, and adds them to `found`. */
function* checkedEntries(database: Database, found: StateSums): Generator<Row> {
  let previous: Uint8Array = new Uint8Array();
  for (const entry of database.getRange()) {
    const key = new Uint8Array(entry.key);
    // A damaged page could lead the walk in circles.
    if (Buffer.compare(key, previous) <= 0) throw new Error("Its keys are out of order.");
    previous = key;
    if (Buffer.compare(key, SUMS_KEY_BYTES) === 0) continue;
    const value = new Uint8Array(entry.value);
    found.change(key, undefined, value);
    yield [key, value];
  }
}

/** Yields sorted entries and unsorted changes in the order of their keys. A change hides its key's entry. */
function* withChanges(entries: Iterable<Row>, changes: readonly Row[]): Generator<Row> {
  const waiting = changes.toSorted(([a], [b]) => Buffer.compare(a, b)).reverse();
  for (const entry of entries) {
    let order = -1;
    while (order < 0 && waiting.length > 0) {
      order = Buffer.compare((waiting.at(-1) as Row)[0], entry[0]);
      if (order <= 0) yield waiting.pop() as Row;
    }
    if (order !== 0) yield entry;
  }
  yield* waiting.reverse();
}
