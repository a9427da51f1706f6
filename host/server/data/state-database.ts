/**
 * Opens the state database of a gateway and the history's files. It first repairs them if they are damaged.
 */

import { existsSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { nodeDisk } from "../../io/disk.ts";
import { removeWhenFreeSync } from "../../io/machine/busy-files.ts";
import type { Clock, Disk, Logger } from "../../io/seams.ts";
import type { HistoryCheck } from "../../model/long-reads.ts";
import type { DiskSpace } from "../../store/disk-space.ts";
import { HISTORY_FOLDER } from "../../store/files/file-reader.ts";
import { HistoryFiles } from "../../store/files/history-files.ts";
import { historyDamaged } from "../../store/history/damage.ts";
import { isShrinkDue, usesFiles } from "../../store/history/format.ts";
import { allFiles, sizeOf } from "../../store/history/periods.ts";
import { DATABASE, READER_TABLE } from "../../store/lmdb-state.ts";
import type { StateStore } from "../../store/state-store.ts";
import { writeBehind } from "../../store/write-behind.ts";
import {
  type CheckedLmdb,
  distrust,
  isStateWhole,
  moveAside,
  openCheckedLmdb,
  replaceLmdb,
  SHRINKING,
} from "./checked-lmdb.ts";
import { sizeOfFile } from "./disk-space.ts";

/** This much of the state may be in memory only. A start reads that much of the log again. */
const STATE_BEHIND = { keysMax: 65_536, bytesMax: 8 * 2 ** 20 };
/** A start shrinks a database whose free pages have this size, and this many times that of its used ones. */
const SHRINK = { bytesMin: 64 * 2 ** 20, factor: 4 };

/** A gateway's start checks a smaller database whole, which costs little more than the checking process's start. */
export const QUICK_BYTES_MIN = 2 * 2 ** 20;
/** By then the devices have connected, and the disk has time for the check of the history. A query begins it at once. */
export const CHECK_AFTER_MS = 15_000;

export interface OpenedState {
  readonly store: StateStore;
  readonly historyFiles?: HistoryFiles;
  readonly space?: DiskSpace | undefined;
  /** It is there if the start has left the check of the history for later. */
  readonly laterCheck?: LaterCheck | undefined;
  /** Damaged files could not be repaired, so another restart would not help either. */
  readonly hasFailedRepair?: boolean;
  /** The folder to which this start has moved a damaged database. */
  readonly setAside?: string;
  /** What was done about the damage, and what is lost. */
  readonly report?: string;
  close(): Promise<void>;
}

export interface LaterCheck extends HistoryCheck {
  /** Resolves if it is damaged. The next start then repairs it. */
  readonly damaged: Promise<void>;
  close(): void;
}

interface StateOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** After a crash, a database of this size opens before its history is checked. By default, none does. */
  readonly quickBytesMin?: number;
}

type Damage = Pick<OpenedState, "setAside" | "report" | "hasFailedRepair">;

export function mustNotBeShrinking(path: string): void {
  if (existsSync(join(path, SHRINKING)))
    throw new TardigradeError(
      "DISK_IO",
      "The history is moving into files. Run this again when the gateway has started.",
    );
}

/**
 * A gateway that starts makes a new table of readers, and may then overwrite the pages that a process beside
 * it is reading. The returned function throws if that has happened. Open the database first, because the
 * gateway also replaces the table of a database that nobody reads (database-rewrite.ts).
 */
export function guardReading(path: string): () => void {
  mustNotBeShrinking(path);
  const table = () => statSync(join(path, READER_TABLE), { throwIfNoEntry: false })?.ino;
  const before = table();
  return () => {
    if (table() !== before)
      throw new TardigradeError("DISK_IO", "The gateway restarted in the meantime; run this again.");
  };
}

/** The caller holds the data folder. */
export async function openState(
  data: string,
  { clock, logger, quickBytesMin }: StateOptions,
  machine: { readonly openDatabase: typeof openCheckedLmdb; disk(folder: string): Disk } = {
    openDatabase: openCheckedLmdb,
    disk: nodeDisk,
  },
): Promise<OpenedState> {
  const path = join(data, "state");
  let damage: Damage = {};
  const note = (more: Damage): void => {
    if (more.report !== undefined)
      damage = { ...damage, ...more, report: `${damage.report ?? ""} ${more.report}`.trim() };
  };
  const onDamaged = async (): Promise<void> => {
    logger.error("the state database is damaged, and is being repaired", { code: "STATE_CORRUPT" });
    note(await repair(data, path));
  };
  const has = (name: string): boolean => existsSync(join(path, name));
  // A new database would name none of the files, and they would be deleted. An empty file is repaired.
  if (has(HISTORY_FOLDER) && !has(DATABASE) && !has(SHRINKING)) writeFileSync(join(path, DATABASE), "");
  // That empty file is a new database whose first start was interrupted.
  if (has(SHRINKING) && sizeOfFile(join(path, DATABASE)) === 0) removeWhenFreeSync(join(path, DATABASE));
  const open = (): Promise<CheckedLmdb> =>
    machine.openDatabase(path, { logger, onDamaged, compacts: true, quickBytesMin });
  let below = await open();
  // Shrinking takes long, so a start after a crash leaves it to a later one.
  if (!has(SHRINKING) && below.checkRest === undefined && (await shouldShrink(below))) {
    await closeToShrink(path, below, logger);
    below = await open();
  }
  const historyFiles = new HistoryFiles(below.store, machine.disk(path));
  if (has(SHRINKING)) {
    const { finishShrinking } = await import("./shrink.ts");
    if (!(await finishShrinking(path, historyFiles, clock.wallMs())))
      note({
        report: "Some entries were damaged while the history moved into files, and are lost. Check the disk.",
      });
  }
  note(await repairSuspects(data, historyFiles));
  const store = writeBehind({ store: historyFiles.store, clock, ...STATE_BEHIND });
  const laterCheck = below.checkRest && checkLater(below.checkRest, clock, logger);
  const close = async (): Promise<void> => {
    laterCheck?.close();
    await store.close().catch((error: unknown) => {
      distrust(path);
      logger.warn("the latest state could not be saved; the next start rebuilds it from the log", {
        error: String(error),
      });
    });
    await below.close();
  };
  return { store, historyFiles, space: below.space, laterCheck, ...damage, close };
}

function checkLater(
  checkRest: NonNullable<CheckedLmdb["checkRest"]>,
  clock: Clock,
  logger: Logger,
): LaterCheck {
  const ended = new AbortController();
  const damaged = Promise.withResolvers<void>();
  const check = async (): Promise<boolean> => {
    const isWhole = await checkRest(ended.signal).catch((error: unknown) => {
      logger.warn("the history could not be checked; the next start tries again", { error: String(error) });
      return true;
    });
    later.isOpen = !isWhole;
    if (isWhole) return true;
    logger.error("the history in the state database is damaged", { code: "STATE_CORRUPT" });
    damaged.resolve();
    return false;
  };
  let checked: Promise<boolean> | undefined;
  const begin = (): Promise<boolean> => {
    checked ??= check();
    return checked;
  };
  const finish = async (): Promise<void> => {
    if (!(await begin())) throw historyDamaged("the database has failed its check after a crash");
  };
  const cancel = clock.alarm(CHECK_AFTER_MS, begin, { background: true });
  const close = (): void => {
    cancel();
    ended.abort();
  };
  const later = { isOpen: true, finish, damaged: damaged.promise, close };
  return later;
}

async function shouldShrink({ store, space }: CheckedLmdb): Promise<boolean> {
  if (space === undefined || !usesFiles(store)) return false;
  const bytesMin = Math.max(SHRINK.bytesMin, SHRINK.factor * (store.usedBytes?.() ?? 0));
  return isShrinkDue(store) || (await space.measure()).reusableBytes > bytesMin;
}

async function closeToShrink(path: string, database: CheckedLmdb, logger: Logger): Promise<void> {
  logger.info(
    "the state database is being shrunk; this can take a minute for each gigabyte, and may be interrupted",
  );
  const largestFileBytes = Math.max(0, ...allFiles(database.store).map(sizeOf));
  await database.close();
  const { beginShrinking } = await import("./shrink.ts");
  if (!(await isStateWhole(path, "start"))) distrust(path);
  else if (!(await beginShrinking(path, largestFileBytes)))
    logger.warn("the disk has too little room to shrink the state database; the next start tries again");
}

async function repairSuspects(data: string, files: HistoryFiles): Promise<Damage> {
  const suspects = await files.suspects();
  if (suspects.length === 0) return {};
  const { repairFiles } = await import("./file-repair.ts");
  try {
    const report = await repairFiles(data, files, suspects);
    return report === undefined ? {} : { report };
  } catch (error) {
    return {
      hasFailedRepair: true,
      report: `Files of the history are damaged, and their repair failed (${(error as Error).message}). The next start tries again.`,
    };
  }
}

async function repair(data: string, path: string): Promise<Damage> {
  const [{ DamagedState }, { repairState }] = await Promise.all([
    import("./damaged-state.ts"),
    import("./state-repair.ts"),
  ]);
  try {
    let losses = "";
    const setAside = await replaceLmdb(path, async (repaired, replayed) => {
      using old = new DamagedState(path);
      const files = new HistoryFiles(repaired, nodeDisk(path));
      losses = await repairState({ disk: nodeDisk(data), old, files, repaired: files.store, replayed });
    });
    return {
      setAside,
      report: `The state database was damaged, and has been repaired. ${losses} Check the disk, and then delete ${setAside}.`,
    };
  } catch (error) {
    const setAside = await moveAside(path, "set-aside");
    return {
      setAside,
      report: `The state database was damaged, and is rebuilt from the log because its repair failed (${(error as Error).message}). Older history is missing until \`tardi repair --salvage\` recovers it from ${setAside}.`,
    };
  }
}
