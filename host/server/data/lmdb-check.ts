/**
 * Checks an LMDB database. LMDB trusts its file, so damage can crash the process that calls this, or
 * send it in circles.
 */

import { endOf } from "../../store/history/streams.ts";
import {
  type Database,
  HISTORY_SUMS_KEY_BYTES,
  lastCommitOf,
  openLmdb,
  SUMS_KEY_BYTES,
} from "../../store/lmdb-state.ts";
import { HISTORY_PREFIXES, isHistoryKey, StateSums } from "../../store/state-sums.ts";

/**
 * `read` only reads, while another process may write, and `beside` does so slowly. `alone` also tries writes,
 * and rolls them back. `start` then commits the checksums, which a database of an earlier version lacks.
 * `quick` is like `alone`, but leaves out the history. If it fails, only another mode can tell damage.
 */
export type CheckMode = "read" | "beside" | "alone" | "start" | "quick";

export interface LmdbCheckOptions {
  readonly path: string;
  readonly mode: CheckMode;
  /** Judges an entry by its own format. */
  readonly isReadable: (key: string, value: Uint8Array) => boolean;
  /** Is awaited after each megabyte or so. */
  readonly pause: () => Promise<unknown>;
}

const STEP_BYTES = 2 ** 20;
/**
 * A page of 4 KB is mostly at least half full, so a write after this many bytes reaches nearly every page.
 */
const TRIAL_BYTES = 1024;

/** Resolves with whether the database is intact. Some damage makes it reject. */
export async function checkLmdb({ path, mode, isReadable, pause }: LmdbCheckOptions): Promise<boolean> {
  const readOnly = mode === "read" || mode === "beside";
  const database = await openLmdb({ path, readOnly });
  if (mode === "quick") return checkWithoutHistory(database);
  const transaction = database.useReadTransaction();
  const found = new StateSums();
  const history = new StateSums();
  let storedBytes: Uint8Array | undefined;
  let previous: Uint8Array = new Uint8Array();
  let [count, stepBytes] = [0, 0];
  const trialKeys: Uint8Array[] = [];
  for (const entry of database.getRange({ transaction })) {
    const [key, value] = [Buffer.from(entry.key), Buffer.from(entry.value)];
    // A damaged branch page misleads a search, but not a walk.
    if (key.compare(previous) <= 0 || database.get(key, { transaction }) === undefined) return false;
    const text = key.toString();
    if (key.equals(SUMS_KEY_BYTES)) storedBytes = value;
    else if (isReadable(text, value)) (isHistoryKey(text) ? history : found).change(key, undefined, value);
    else return false;
    [previous, count] = [key, count + 1];
    if (stepBytes >= trialKeys.length * TRIAL_BYTES) trialKeys.push(key);
    stepBytes += key.length + value.length;
    if (stepBytes < STEP_BYTES) continue;
    if (!readOnly) tryWrites(database, trialKeys);
    [stepBytes, trialKeys.length] = [0, 0];
    await pause();
  }
  transaction.done();
  found.add(history);
  if (storedBytes !== undefined) {
    const stored = StateSums.decode(storedBytes);
    if (stored === undefined) return false;
    const isCurrent = readOnly || stored.commit === lastCommitOf(database);
    if (isCurrent && Buffer.compare(found.encode(stored.commit), storedBytes) !== 0) return false;
  }
  if (!readOnly) {
    if (count !== (database.getStats() as { entryCount: number }).entryCount) return false;
    tryWrites(database, trialKeys);
  }
  if (mode === "start") saveSums(database, found, history);
  await database.close();
  return true;
}

function saveSums(database: Database, all: StateSums, history: StateSums): void {
  const commit = lastCommitOf(database) + 1;
  const before = database.getBinary(HISTORY_SUMS_KEY_BYTES);
  const after = history.isZero ? undefined : history.encode(0);
  all.change(HISTORY_SUMS_KEY_BYTES, before, after);
  database.transactionSync(() => {
    if (after === undefined) database.removeSync(HISTORY_SUMS_KEY_BYTES);
    else database.putSync(HISTORY_SUMS_KEY_BYTES, after);
    database.putSync(SUMS_KEY_BYTES, all.encode(commit));
  });
}

/** The other entries and the history's sums must add up to the sums of the whole database. */
async function checkWithoutHistory(database: Database): Promise<boolean> {
  const history = StateSums.decode(database.getBinary(HISTORY_SUMS_KEY_BYTES) ?? new StateSums().encode(0));
  if (history === undefined) return false;
  const found = history.sums;
  const trialKeys: Uint8Array[] = [];
  let previous: Uint8Array = new Uint8Array();
  let bytes = 0;
  for (const range of rangesBesideHistory())
    for (const walked of database.getKeys(range)) {
      const key = Buffer.from(walked);
      if (key.compare(previous) <= 0) return false;
      const value = database.getBinary(key);
      if (value === undefined) return false;
      if (!key.equals(SUMS_KEY_BYTES)) found.change(key, undefined, value);
      previous = key;
      bytes += key.length + value.length;
      if (bytes < TRIAL_BYTES) continue;
      trialKeys.push(key);
      bytes = 0;
    }
  const stored = database.getBinary(SUMS_KEY_BYTES);
  if (stored === undefined || Buffer.compare(found.encode(lastCommitOf(database)), stored) !== 0)
    return false;
  do tryWrites(database, trialKeys.splice(0, STEP_BYTES / TRIAL_BYTES));
  while (trialKeys.length > 0);
  await database.close();
  return true;
}

function rangesBesideHistory(): { start?: Uint8Array; end?: Uint8Array }[] {
  const starts = HISTORY_PREFIXES.map((prefix) => ({ start: Buffer.from(endOf(prefix)) }));
  return [{}, ...starts].map((range, at) => {
    const next = HISTORY_PREFIXES[at];
    return next === undefined ? range : { ...range, end: Buffer.from(next) };
  });
}

/**
 * Only a write uses the free space inside a page, and only a large one goes through the list of free pages.
 */
function tryWrites(database: Database, keys: readonly Uint8Array[]): void {
  const rollBack = new Error("The trial is over.");
  try {
    database.transactionSync(() => {
      for (const key of keys) database.putSync(key, new Uint8Array(1));
      database.putSync(SUMS_KEY_BYTES, new Uint8Array(STEP_BYTES));
      throw rollBack;
    });
  } catch (error) {
    if (error !== rollBack) throw error;
  }
}
