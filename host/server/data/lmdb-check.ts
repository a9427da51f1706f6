/**
 * Checks a whole LMDB database. LMDB trusts its file, so damage can crash the process that calls this, or
 * send it in circles.
 */
import { type Database, lastCommitOf, openLmdb, SUMS_KEY_BYTES } from "../../store/lmdb-state.ts";
import { StateSums } from "../../store/state-sums.ts";

/**
 * `read` only reads, while another process may write, and `beside` does so slowly. `alone` also tries writes,
 * and rolls them back. `start` then commits the checksums, which a database of an earlier version lacks.
 */
export type CheckMode = "read" | "beside" | "alone" | "start";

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
  const transaction = database.useReadTransaction();
  const found = new StateSums();
  let storedBytes: Uint8Array | undefined;
  let previous: Uint8Array = new Uint8Array();
  let [count, stepBytes] = [0, 0];
  const trialKeys: Uint8Array[] = [];
  for (const entry of database.getRange({ transaction })) {
    const [key, value] = [Buffer.from(entry.key), Buffer.from(entry.value)];
    // A damaged branch page misleads a search, but not a walk.
    if (key.compare(previous) <= 0 || database.get(key, { transaction }) === undefined) return false;
    if (key.equals(SUMS_KEY_BYTES)) storedBytes = value;
    else if (isReadable(key.toString(), value)) found.change(key, undefined, value);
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
  if (mode === "start") database.putSync(SUMS_KEY_BYTES, found.encode(lastCommitOf(database) + 1));
  await database.close();
  return true;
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
