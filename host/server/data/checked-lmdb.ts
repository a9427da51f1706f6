/**
 * Opens an LMDB database that may be damaged. Unless it is as a clean shutdown left it, another process
 * checks it first. A damaged one is replaced by a repaired copy, and kept beside it.
 *
 * The history of a large database is checked afterwards, beside the gateway. Until then, each of its entries
 * is verified by its own checksum when it is read.
 */

import { fork } from "node:child_process";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { open, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { TardigradeError } from "../../../protocols/error.ts";
import { systemClock } from "../../io/clock.ts";
import { codeFile } from "../../io/code-file.ts";
import { renameDurably, replaceWithoutSync, syncTree } from "../../io/durable-files.ts";
import { isBusy, removeWhenFreeSync, retryWhileBusy } from "../../io/machine/busy-files.ts";
import { isDiskFull } from "../../io/machine/system-errors.ts";
import type { Dispose, Logger } from "../../io/seams.ts";
import { codeOf } from "../../model/ports.ts";
import type { DiskSpace } from "../../store/disk-space.ts";
import { HISTORY_FOLDER } from "../../store/files/file-reader.ts";
import { MARKS } from "../../store/history/periods.ts";
import { DATABASE, openLmdbState, READER_TABLE, type Rewriter } from "../../store/lmdb-state.ts";
import type { StateStore } from "../../store/state-store.ts";
import { DatabaseRewriter, removeDraft } from "./database-rewrite.ts";
import { diskSpace, measureDisk, sizeOfFile } from "./disk-space.ts";
import type { CheckMode } from "./lmdb-check.ts";

const MB = 2 ** 20;
/** A check may take this long, and a second for each megabyte. A damaged database may lead it in circles. */
const CHECK_MS = 30_000;
/** If the checking process needs longer than this to start, its time limit grows in proportion. */
const USUAL_START_MS = 2_000;
/** With less room, a start checks the database without writing to it. */
const CHECK_ROOM_BYTES = 4 * MB;
/** While this file exists, it has a part of the database (shrink.ts). */
export const SHRINKING = "shrinking.mdb";
/** It says where the entries lie in that file. */
export const SHRINKING_LIST = "shrinking.list";
/** The reading process could not look (state-check.ts). */
const NOT_READ = 2;
/** On Windows, this is the exit code after Ctrl-C. */
const STATUS_CONTROL_C_EXIT = 0xc000_013a;
/** Somebody ended it, or the kernel where memory was short: that says nothing about the database. */
const STOPPED: readonly unknown[] = ["SIGINT", "SIGTERM", "SIGHUP", "SIGKILL", STATUS_CONTROL_C_EXIT];
/** What the database was when it was closed. */
const CLOSED = "closed.json";
/** While this file exists, the next start checks the database. */
const SUSPECT = "suspect";
/** While this file exists, the history awaits its check. It has a byte for each start that has put that off. */
const UNCHECKED = "history-unchecked";
/** Damage in the history can be what ends the process, so the start after so many checks everything. */
const PUT_OFF_MAX = 2;
/** This is more than LMDB needs for its readers. */
const READER_TABLE_BYTES = 4096;
/** A failing disk must not fill up with damaged databases. */
const DAMAGED_KEPT = 2;
/** moveAside() gives a damaged database such a name. A person's copy of it has another. */
const DAMAGED = /^(.+)\.damaged-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d-\d{3}Z$/;

export interface CheckedLmdb {
  readonly store: StateStore;
  /** A simulated database has none. */
  readonly space?: DiskSpace;
  /**
   * Checks the history, and resolves with false if it is damaged. It is absent unless the start has left the
   * history out.
   */
  readonly checkRest?: ((signal: AbortSignal) => Promise<boolean>) | undefined;
  close(): Promise<void>;
}

export interface CheckedLmdbOptions {
  readonly logger: Logger;
  /** It must replace the database, move it away, or reject. */
  readonly onDamaged: () => Promise<void>;
  /** Lets a commit replace the database's file by a smaller one. */
  readonly compacts?: boolean;
  /** The caller runs checkRest(), so a file of this size may be opened before its history is checked. */
  readonly quickBytesMin?: number | undefined;
}

/** The caller holds the data folder. */
export async function openCheckedLmdb(
  path: string,
  { logger, onDamaged, compacts, quickBytesMin }: CheckedLmdbOptions,
): Promise<CheckedLmdb> {
  const data = dirname(path);
  await removeDraft(path);
  // A power cut came between the renames of a repair.
  if (existsSync(repairedPath(path))) await putRepairedInPlace(path);
  renewReaderTable(path);
  const mayPutOff = quickBytesMin !== undefined;
  if (isAsClosed(path) && (mayPutOff || !existsSync(join(path, UNCHECKED)))) await requireAccess(path);
  else if (!(mayPutOff && (await putOffHistory(path, quickBytesMin)))) {
    if (!(await isStateWhole(path, "start"))) await onDamaged();
    removeWhenFreeSync(join(path, UNCHECKED));
  }
  // If the database crashes this process, the next start checks it.
  for (const name of [CLOSED, SUSPECT]) removeWhenFreeSync(join(path, name));
  // Windows cannot replace a file that is open, and it is not tested that macOS keeps its locks then.
  const rewriter = compacts && process.platform === "linux" ? new DatabaseRewriter(path, logger) : undefined;
  const store = await openStore(path, rewriter).catch(async (error: unknown) => {
    if (codeOf(error) !== "STATE_CORRUPT") throw error;
    await onDamaged();
    return openStore(path, rewriter);
  });
  const close = async (): Promise<void> => {
    await store.close();
    try {
      writeFileSync(join(path, CLOSED), JSON.stringify(figuresOf(path)));
    } catch (error) {
      logger.warn(
        "the clean shutdown could not be recorded, so the next start checks the whole state first",
        { error: String(error) },
      );
    }
  };
  const reusableBytes = (): number =>
    Math.max(0, sizeOfFile(join(path, DATABASE)) - (store.usedBytes?.() ?? 0));
  const checkRest = async (signal: AbortSignal): Promise<boolean> => {
    const isWhole = await isStateWhole(path, "beside", signal);
    if (!isWhole) distrust(path);
    else if (!signal.aborted) removeWhenFreeSync(join(path, UNCHECKED));
    return isWhole;
  };
  const isUnchecked = existsSync(join(path, UNCHECKED));
  return { store, space: diskSpace(data, reusableBytes), ...(isUnchecked && { checkRest }), close };
}

/** Resolves with true if all but the history is intact, and the history may be checked later. */
async function putOffHistory(path: string, bytesMin: number): Promise<boolean> {
  const mark = join(path, UNCHECKED);
  if (existsSync(join(path, SUSPECT)) || sizeOfFile(mark) >= PUT_OFF_MAX) return false;
  if (figuresOf(path).bytes < bytesMin || (await freeBytesOf(path)) < CHECK_ROOM_BYTES) return false;
  try {
    appendFileSync(mark, "\n");
  } catch {
    return false;
  }
  return isStateWhole(path, "quick");
}

/** Makes the next start check the whole database. */
export function distrust(path: string): void {
  writeMark(join(path, SUSPECT));
}

/**
 * Makes the next start repair a damaged part of a data folder, if it is a database or a file of the history.
 */
export function markForRepair(data: string, part: string): void {
  if (part.endsWith("state")) distrust(join(data, part));
  if (part.startsWith(`state/${HISTORY_FOLDER}/`)) writeMark(join(data, part + MARKS.suspect));
}

function writeMark(path: string): void {
  try {
    writeFileSync(path, "");
  } catch {
    // There is no database, or the disk cannot record a clean shutdown either.
  }
}

/**
 * Replaces a damaged database by one that `fill` writes, and returns where the damaged one is then. `fill`
 * also gets a database for its own use. If it rejects, nothing has changed.
 */
export async function replaceLmdb(
  path: string,
  fill: (repaired: StateStore, scratch: StateStore) => Promise<void>,
): Promise<string> {
  const [draft, scratchPath] = [`${path}.repairing`, `${path}.repairing-scratch`];
  const remove = (...folders: string[]): Promise<unknown> =>
    Promise.all(folders.map((folder) => rm(folder, { recursive: true, force: true })));
  const earlier = readdirSync(dirname(path)).filter((name) => DAMAGED.exec(name)?.[1] === basename(path));
  const oldest = earlier
    .sort()
    .slice(0, 1 - DAMAGED_KEPT)
    .map((name) => join(dirname(path), name));
  await remove(draft, scratchPath, repairedPath(path), ...oldest);
  try {
    const [repaired, scratch] = [await openStore(draft), await openStore(scratchPath)];
    await fill(repaired, scratch).finally(() => Promise.all([repaired.close(), scratch.close()]));
    await syncTree(draft);
    await renameDurably(draft, repairedPath(path));
  } finally {
    await remove(draft, scratchPath);
  }
  return putRepairedInPlace(path);
}

/** Returns the folder of the damaged database. */
async function putRepairedInPlace(path: string): Promise<string> {
  for (const name of [HISTORY_FOLDER, SHRINKING, SHRINKING_LIST])
    if (existsSync(join(path, name))) await renameDurably(join(path, name), join(repairedPath(path), name));
  const damaged = existsSync(path) ? await moveAside(path, "damaged") : path;
  await renameDurably(repairedPath(path), path);
  return damaged;
}

export async function moveAside(path: string, kind: "damaged" | "set-aside"): Promise<string> {
  const to = `${path}.${kind}-${new Date().toISOString().replaceAll(/[:.]/g, "-")}`;
  await renameDurably(path, to);
  return to;
}

const repairedPath = (path: string): string => `${path}.repaired`;

export function openStore(path: string, rewriter?: Rewriter): Promise<StateStore> {
  return openLmdbState({
    path,
    rewriter,
    freeBytes: () => freeBytesOf(dirname(path)),
    pause: () => setImmediate(),
  });
}

/**
 * The table lists readers of processes that are gone, and a damaged one would keep the database shut. LMDB maps
 * the table, and a page that the disk has no room for ends the process. So the new table is written here, and a
 * full disk keeps the old one, which LMDB resets unless another process uses it.
 */
function renewReaderTable(path: string): void {
  const table = join(path, READER_TABLE);
  mkdirSync(path, { recursive: true });
  try {
    replaceWithoutSync(table, new Uint8Array(READER_TABLE_BYTES));
  } catch (cause) {
    removeWhenFreeSync(`${table}.partial`);
    // Windows keeps the file while an export or a backup uses it, which also shows that it is intact.
    if (isBusy(cause)) return;
    if (!isDiskFull(cause)) throw cause;
    if (sizeOfFile(table) > 0 && existsSync(join(path, DATABASE))) return;
    throw new TardigradeError("DISK_FULL", `The disk of ${path} is full; free space, then start again.`, {
      cause,
      context: { component: "state", operation: "open", path },
    });
  }
}

/**
 * When lmdb 3.5 fails to open a database, it locks a mutex that it has freed (env.cpp, closeEnv). Its Windows
 * build then hangs, so a database that another program holds would seem damaged.
 */
async function requireAccess(path: string): Promise<void> {
  try {
    await (await retryWhileBusy(() => open(join(path, DATABASE), "r+"))).close();
  } catch (cause) {
    if (!isBusy(cause)) return;
    const message = `The state database in ${path} cannot be opened. Close the program that uses it, or check its permissions.`;
    throw new TardigradeError("DISK_IO", message, { cause });
  }
}

async function freeBytesOf(folder: string): Promise<number> {
  return (await measureDisk(folder)).freeBytes;
}

/**
 * These change when the file is written. Earlier versions lack the last, so an upgrade computes the
 * checksums.
 */
function figuresOf(path: string): {
  readonly bytes: number;
  readonly changedMs: number;
  readonly hasHistorySums: true;
} {
  const { size, mtimeMs } = statSync(join(path, DATABASE));
  return { bytes: size, changedMs: mtimeMs, hasHistorySums: true };
}

function isAsClosed(path: string): boolean {
  if (!existsSync(join(path, DATABASE))) return true;
  try {
    return (
      !existsSync(join(path, SUSPECT)) &&
      readFileSync(join(path, CLOSED), "utf8") === JSON.stringify(figuresOf(path))
    );
  } catch {
    return false;
  }
}

/**
 * Another process reads it, since damage can end the one that does. Rejects when something beside the
 * database keeps it shut.
 */
export async function isStateWhole(path: string, wanted: CheckMode, signal?: AbortSignal): Promise<boolean> {
  // LMDB would take an empty file for a new database.
  if (figuresOf(path).bytes === 0) return false;
  await requireAccess(path);
  // A write that finds no room can crash the check, and the database would seem damaged.
  const mode = wanted === "start" && (await freeBytesOf(path)) < CHECK_ROOM_BYTES ? "read" : wanted;
  const child = fork(fileURLToPath(codeFile("state-check", import.meta.url)), [path, mode], {
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    signal,
  });
  const limitMs = CHECK_MS + (figuresOf(path).bytes / MB) * 1000;
  let isLate = false;
  const stop = (): void => {
    isLate = true;
    child.kill("SIGKILL");
  };
  // A machine is often overloaded just after a power cut, which must not look like damage.
  const forkedMs = performance.now();
  let cancel: Dispose | undefined;
  let verdict: number | undefined;
  child.on("message", (message) => {
    if (typeof message === "number") {
      verdict = message;
      return void child.kill("SIGKILL");
    }
    const slowness = Math.max(1, (performance.now() - forkedMs) / USUAL_START_MS);
    cancel = systemClock().alarm(limitMs * slowness, stop, { background: true });
  });
  const end = await new Promise<number | NodeJS.Signals | null>((resolve) => {
    child.once("error", () => resolve(mode === "quick" ? null : 0));
    child.once("exit", (code, signal) => resolve(verdict ?? code ?? signal));
  });
  cancel?.();
  if (mode === "quick") return end === 0;
  // Opening it here throws the reason.
  if (end === NOT_READ && (mode === "alone" || mode === "start"))
    await (await openLmdbState({ path })).close();
  // Beside a busy gateway, a check that takes too long proves nothing.
  return end === 0 || end === NOT_READ || (isLate ? mode === "beside" : STOPPED.includes(end));
}
