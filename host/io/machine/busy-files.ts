/**
 * Windows refuses to replace a file that any process has open, and to rename a folder with such a file in it
 * (Microsoft, "FILE_RENAME_INFORMATION", "Special rules for renaming open files"). Virus scanners, indexers
 * and our own backups hold files for a moment, so these functions try again there.
 */
import { renameSync, unlinkSync } from "node:fs";
import { rename } from "node:fs/promises";
import { setTimeout as wait } from "node:timers/promises";
import { sleepSync } from "../thread-sleep.ts";

/** These pauses add up to a second, which is as long as the event loop may be blocked. */
const BLOCKING_PAUSES_MS = [10, 20, 70, 100, 300, 500];
/** After these ten seconds, the caller gets the error. */
const PAUSES_MS = [...BLOCKING_PAUSES_MS, 1000, 2000, 3000, 3000];

/** Returns whether an open file may be the cause. Windows reports missing permissions in the same way. */
export function isBusy(error: unknown): boolean {
  const { code = "" } = error as NodeJS.ErrnoException;
  return process.platform === "win32" && ["EPERM", "EACCES", "EBUSY"].includes(code);
}

export async function retryWhileBusy<T>(work: () => Promise<T>): Promise<T> {
  for (const pauseMs of PAUSES_MS) {
    try {
      return await work();
    } catch (error) {
      if (!isBusy(error)) throw error;
      await wait(pauseMs);
    }
  }
  return work();
}

export function retryWhileBusySync<T>(work: () => T): T {
  for (const pauseMs of BLOCKING_PAUSES_MS) {
    try {
      return work();
    } catch (error) {
      if (!isBusy(error)) throw error;
      sleepSync(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
    }
  }
  return work();
}

export function renameWhenFree(from: string, to: string): Promise<void> {
  return retryWhileBusy(() => rename(from, to));
}

export function renameWhenFreeSync(from: string, to: string): void {
  retryWhileBusySync(() => renameSync(from, to));
}

/** Removes a file if it exists. */
export function removeWhenFreeSync(path: string): void {
  try {
    retryWhileBusySync(() => unlinkSync(path));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  }
}
