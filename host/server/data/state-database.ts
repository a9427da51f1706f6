/**
 * The state store of a gateway. A database that was not closed in order, or that changed since, is read from
 * end to end by another process first; one that is damaged is set aside under a name that is told, and the
 * gateway builds its state anew from the log.
 */
import { fork } from "node:child_process";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { open, statfs } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { codeFile } from "../../io/code-file.ts";
import {
  isBusy,
  removeWhenFreeSync,
  renameWhenFreeSync,
  retryWhileBusy,
} from "../../io/machine/busy-files.ts";
import type { Clock, Logger } from "../../io/seams.ts";
import { openLmdbState, ROOM_BYTES_MIN } from "../../store/lmdb-state.ts";
import type { StateStore } from "../../store/state-store.ts";
import { writeBehind } from "../../store/write-behind.ts";

const MB = 2 ** 20;
/** How much of the state is in memory alone; a start reads so much of the log again. */
const STATE_BEHIND = { keysMax: 65_536, bytesMax: 8 * MB };
/**
 * Longest look at a database, beside a second for each of its megabytes: a damaged one may lead in circles.
 */
const CHECK_MS = 30_000;
export const DATABASE = "data.mdb";
/** The reading process could not look (state-check.ts). */
const NOT_READ = 2;
/** On Windows, this is the exit code after Ctrl-C. */
const STATUS_CONTROL_C_EXIT = 0xc000_013a;
/** Somebody ended it, or the kernel where memory was short: that says nothing about the database. */
const STOPPED: readonly unknown[] = ["SIGINT", "SIGTERM", "SIGHUP", "SIGKILL", STATUS_CONTROL_C_EXIT];
/** What the database was when it was closed. */
const CLOSED = "closed.json";

export interface OpenedState {
  readonly store: StateStore;
  /** Folder of a damaged state, which this start has set aside. */
  readonly setAside: string | undefined;
  close(): Promise<void>;
}

/**
 * For who reads beside a gateway. One that starts makes a new table of readers, and then no longer spares
 * their pages: the returned function throws if that has happened.
 */
export function guardReading(path: string): () => void {
  const table = () => statSync(join(path, "lock.mdb"), { throwIfNoEntry: false })?.ino;
  const before = table();
  return () => {
    if (table() !== before)
      throw new TardigradeError("DISK_IO", "The gateway restarted in the meantime; run this again.");
  };
}

/** The caller holds the data folder. */
export async function openState(
  data: string,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): Promise<OpenedState> {
  const path = join(data, "state");
  // LMDB maps its lock file: where the disk has no page for that, the process ends, and the database would
  // seem damaged.
  if ((await freeBytesOf(data)) < ROOM_BYTES_MIN)
    throw new TardigradeError("DISK_FULL", `The disk of ${data} is full; free space, then start again.`, {
      context: { component: "state", operation: "open", path },
    });
  removeReaderTable(path);
  let setAside: string | undefined;
  if (isAsClosed(path)) await requireAccess(path);
  else if (!(await isStateWhole(path))) setAside = moveAway(path, logger);
  const options = { path, freeBytes: () => freeBytesOf(data) };
  let below: StateStore;
  try {
    below = await openLmdbState(options);
  } catch (error) {
    if (!isTardigradeError(error) || error.code !== "STATE_CORRUPT") throw error;
    setAside = moveAway(path, logger);
    below = await openLmdbState(options);
  }
  removeWhenFreeSync(join(path, CLOSED));
  const store = writeBehind({ store: below, clock, ...STATE_BEHIND });
  const close = async (): Promise<void> => {
    let isWritten = true;
    await store.close().catch((error: unknown) => {
      isWritten = false;
      logger.warn("the latest state could not be saved; the next start rebuilds it from the log", {
        error: String(error),
      });
    });
    await below.close();
    if (!isWritten) return;
    try {
      writeFileSync(join(path, CLOSED), JSON.stringify(figuresOf(path)));
    } catch (error) {
      logger.warn(
        "the clean shutdown could not be recorded, so the next start checks the whole state first",
        { error: String(error) },
      );
    }
  };
  return { store, setAside, close };
}

/** The table lists readers of processes that are gone, and a damaged one would keep the database shut. */
function removeReaderTable(path: string): void {
  try {
    removeWhenFreeSync(join(path, "lock.mdb"));
  } catch (error) {
    // Windows keeps the file while an export or a backup uses it, which also shows that it is intact.
    if (!isBusy(error)) throw error;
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
  const { bavail, bfree, bsize } = await statfs(folder);
  // The last few percent of many disks are root's.
  return (process.getuid?.() === 0 ? bfree : bavail) * bsize;
}

/** The stamp of the database file: what changes when somebody writes to it. */
function figuresOf(path: string): { readonly bytes: number; readonly changedMs: number } {
  const { size, mtimeMs } = statSync(join(path, DATABASE));
  return { bytes: size, changedMs: mtimeMs };
}

function isAsClosed(path: string): boolean {
  if (!existsSync(join(path, DATABASE))) return true;
  try {
    return readFileSync(join(path, CLOSED), "utf8") === JSON.stringify(figuresOf(path));
  } catch {
    return false;
  }
}

/**
 * Another process reads it, since damage can end the one that does. Rejects when something beside the
 * database keeps it shut.
 */
export async function isStateWhole(path: string): Promise<boolean> {
  await requireAccess(path);
  const child = fork(fileURLToPath(codeFile("state-check", import.meta.url)), [path], {
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  const limitMs = CHECK_MS + (figuresOf(path).bytes / MB) * 1000;
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    child.kill("SIGKILL");
  }, limitMs);
  const end = await new Promise<number | NodeJS.Signals | null>((resolve) => {
    child.once("error", () => resolve(0));
    child.once("exit", (code, signal) => resolve(code ?? signal));
  });
  clearTimeout(timer);
  // It says why itself.
  if (end === NOT_READ) await (await openLmdbState({ path })).close();
  return end === 0 || end === NOT_READ || (!isLate && STOPPED.includes(end));
}

function moveAway(path: string, logger: Logger): string {
  const to = `${path}.set-aside-${new Date().toISOString().replaceAll(/[:.]/g, "-")}`;
  renameWhenFreeSync(path, to);
  logger.error("the state database is damaged; it was moved aside and is being rebuilt from the log", {
    code: "STATE_CORRUPT",
    setAside: to,
  });
  return to;
}
