/**
 * The file of users, tokens and devices on disk, shared by the gateway, which reads, and the command line,
 * which writes while the gateway runs. Written whole beside it, synced and renamed over it, readable by its
 * owner alone. The gateway looks at the file's state at most every LOOK_MS, so that a revocation counts
 * within that time and a flood of log-ins reads no file.
 */

import { mkdirSync, readFileSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { DISK_FAILURES, ignoring } from "../../protocols/dropped-errors.ts";
import { isTardigradeError, requestError, TardigradeError } from "../../protocols/error.ts";
import { giveToFolder } from "./durable-files.ts";
import { type HeldLock, KERNEL_LOCK, takeLock } from "./machine/lock-file.ts";
import type { Clock, Logger } from "./seams.ts";
import { mendFile, replaceWithSpare } from "./spare-copies.ts";

export const LOOK_MS = 500;
const FILE_BYTES_MAX = 64 * 1024 * 1024;
/** Enough for a script that adds forty devices at once, as others hold the lock for milliseconds. */
const TURN_MS = 15_000;
const TURN_LOOK_MS = 25;

/** Throws FILE_UNREADABLE. */
export function readText(path: string): string | undefined {
  try {
    if (statSync(path).size > FILE_BYTES_MAX) throw new Error("it is too large");
    return readFileSync(path, "utf8");
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw unreadable(path, cause);
  }
}

export function unreadable(path: string, cause: unknown): TardigradeError {
  const { code, message } = cause as NodeJS.ErrnoException;
  return code === "EACCES"
    ? new TardigradeError(
        "FILE_UNREADABLE",
        `${path} belongs to another account: use sudo, or the account that the gateway runs as. To give ` +
          "that account its folder, use `chown -R`.",
      )
    : new TardigradeError("FILE_UNREADABLE", `${path} cannot be read: ${message}`, { cause });
}

/** Replaces the text under a lock by what `change` returns; when it throws, the file stays. */
export async function changeText<T>(
  path: string,
  change: (text: string | undefined) => Promise<{ readonly text: string; readonly result: T }>,
): Promise<T> {
  mkdirSync(dirname(path), { recursive: true });
  return whileLocked(path, async () => {
    await mendFile(path).catch(ignoring(DISK_FAILURES, "ENOSPC"));
    const { text, result } = await change(readText(path));
    await replaceText(path, text);
    return result;
  });
}

/** Restores the file from its spare copy if it is damaged. */
export function mendText(path: string): Promise<void> {
  return whileLocked(path, () => mendFile(path));
}

/** For each file, the last change that this process has begun. */
const lastChanges = new Map<string, Promise<unknown>>();

/** The changes of one process keep their order. In a race for the lock, an older one could come last. */
function whileLocked<T>(path: string, work: () => Promise<T>): Promise<T> {
  const change = Promise.allSettled([lastChanges.get(path)]).then(() => withLock(path, work));
  lastChanges.set(path, change);
  return change.finally(() => {
    if (lastChanges.get(path) === change) lastChanges.delete(path);
  });
}

async function withLock<T>(path: string, work: () => Promise<T>): Promise<T> {
  const lock = await takeTurn(`${path}.lock`);
  try {
    giveToFolder(`${path}.lock${KERNEL_LOCK}`);
    return await work();
  } finally {
    await lock.release();
  }
}

async function takeTurn(path: string): Promise<HeldLock> {
  const endMs = performance.now() + TURN_MS;
  for (;;) {
    try {
      return await takeLock(path);
    } catch (error) {
      if (!isTardigradeError(error) || error.code !== "LOG_LOCKED" || performance.now() > endMs) throw error;
      await wait(TURN_LOOK_MS);
    }
  }
}

/** All of it or nothing: on a full disk the former text stays. */
async function replaceText(path: string, text: string): Promise<void> {
  if (Buffer.byteLength(text) > FILE_BYTES_MAX)
    throw requestError(`Nothing was changed: ${path} would be too large to be read.`);
  try {
    await replaceWithSpare(path, Buffer.from(text));
  } catch (cause) {
    throw new TardigradeError("DISK_IO", `${path} could not be written: ${(cause as Error).message}`, {
      cause,
    });
  }
}

/** The parsed file, read again when it changed. A bad file is logged, and the last good value stays. */
export function watchedFile<T>(options: {
  readonly path: string;
  readonly parse: (text: string | undefined) => T;
  readonly clock: Clock;
  readonly logger: Logger;
}): () => T {
  const { path, parse, clock, logger } = options;
  let seen = stampOf(path);
  // At the start a bad file is an error.
  let value = parse(readText(path));
  let lookedMs = clock.monotonicMs();
  return () => {
    const nowMs = clock.monotonicMs();
    if (nowMs - lookedMs < LOOK_MS) return value;
    lookedMs = nowMs;
    const stamp = stampOf(path);
    if (stamp === seen) return value;
    seen = stamp;
    try {
      value = parse(readText(path));
    } catch (error) {
      logger.error(`${path} is damaged; its previous contents stay in use`, { error });
    }
    return value;
  };
}

/** Returns a string that changes whenever the file is written, and is empty while there is none. */
export function stampOf(path: string): string {
  const found = statSync(path, { throwIfNoEntry: false });
  return found === undefined ? "" : `${found.ino} ${found.size} ${found.mtimeMs}`;
}
