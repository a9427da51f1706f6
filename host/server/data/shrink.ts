/**
 * Gives the space of a large database back to the disk, which LMDB never does. It needs no room for a second
 * copy, because it cuts the old file from its end as it goes:
 *
 *   1. list where each value lies in the old file, and then rename that file
 *   2. copy all entries but full chunks to a new database
 *   3. move the chunks in the file's last part into the history's files, sync them, and cut that part off
 *
 * Chunks keep their keys, so the next start can repeat a step that was interrupted.
 */

import { readSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "../../../protocols/crc.ts";
import { nodeDisk } from "../../io/disk.ts";
import { renameDurably, syncPath } from "../../io/durable-files.ts";
import type { Entry } from "../../store/files/file-block.ts";
import { type HistoryFiles, STEP_CHUNKS } from "../../store/files/history-files.ts";
import {
  decodePointer,
  encodePointer,
  SortedFileWriter,
  scanSortedFile,
} from "../../store/files/sorted-file.ts";
import { isDamage } from "../../store/history/damage.ts";
import { beginFiles, FILES_KEY, usesFiles } from "../../store/history/format.ts";
import { allFiles, periodOf, sizeOf } from "../../store/history/periods.ts";
import { DATABASE, PAGE_FACTOR } from "../../store/lmdb-state.ts";
import { HISTORY_SUMS_KEY, SUMS_KEY } from "../../store/state-sums.ts";
import { SHRINKING, SHRINKING_LIST } from "./checked-lmdb.ts";
import { DamagedState } from "./damaged-state.ts";
import { measureDisk, sizeOfFile } from "./disk-space.ts";

const STEP_BYTES_MIN = 256 * 1024;

/** Does step 1 for an intact database that is closed. Returns false if the disk has too little room. */
export async function beginShrinking(path: string, largestFileBytes: number): Promise<boolean> {
  await rm(join(path, SHRINKING_LIST), { force: true });
  const neededBytes = await writeList(path).catch(() => Number.POSITIVE_INFINITY);
  if ((await measureDisk(path)).freeBytes < neededBytes + largestFileBytes) {
    await rm(join(path, SHRINKING_LIST), { force: true });
    return false;
  }
  await syncPath(path);
  await renameDurably(join(path, DATABASE), join(path, SHRINKING));
  return true;
}

/** Does steps 2 and 3. Resolves with whether all entries were intact. */
export async function finishShrinking(path: string, files: HistoryFiles, nowMs: number): Promise<boolean> {
  const { database } = files;
  let isIntact = true;
  if (!usesFiles(database)) {
    isIntact = await copyEntries(
      path,
      files,
      nowMs,
      (key) => periodOf(key) === undefined && key !== FILES_KEY,
    );
    await database.transaction((transaction) => void beginFiles(transaction, 0));
  }
  await files.tidy();
  for (let size = sizeOfFile(join(path, SHRINKING)); size > 0;) {
    const spareBytes = (await measureDisk(path)).freeBytes - Math.max(0, ...allFiles(database).map(sizeOf));
    const cut = Math.max(0, size - Math.max(STEP_BYTES_MIN, Math.floor(spareBytes / (PAGE_FACTOR + 2))));
    const isInStep = (key: string, end: number): boolean =>
      periodOf(key) !== undefined && end > cut && end <= size;
    isIntact = (await copyEntries(path, files, nowMs, isInStep)) && isIntact;
    await database.flush();
    await using old = await open(join(path, SHRINKING), "r+");
    await old.truncate(cut);
    await old.sync();
    size = cut;
  }
  for (const name of [SHRINKING, SHRINKING_LIST]) await rm(join(path, name), { force: true });
  return isIntact;
}

/** Returns the room that the later steps need. */
async function writeList(path: string): Promise<number> {
  using old = new DamagedState(path);
  const list = await nodeDisk(path).open(SHRINKING_LIST, { create: true });
  try {
    const writer = new SortedFileWriter(list);
    const bytesByPeriod = new Map<string | undefined, number>();
    for (const { key, offset, read } of old.pages.current(old.gaps)) {
      const value = read();
      if (key !== SUMS_KEY) writer.add([key, encodePointer([offset, value.length, crc32(value)])]);
      bytesByPeriod.set(periodOf(key), (bytesByPeriod.get(periodOf(key)) ?? 0) + key.length + value.length);
    }
    await writer.finish();
    if (old.gaps.length > 0) return Number.POSITIVE_INFINITY;
    const otherBytes = bytesByPeriod.get(undefined) ?? 0;
    bytesByPeriod.delete(undefined);
    return PAGE_FACTOR * (otherBytes + 2 * STEP_BYTES_MIN) + Math.max(0, ...bytesByPeriod.values());
  } finally {
    await list.close();
  }
}

/**
 * `isWanted` gets each key, and the end of its value in the old file. Resolves with whether all were intact.
 */
async function copyEntries(
  path: string,
  files: HistoryFiles,
  nowMs: number,
  isWanted: (key: string, end: number) => boolean,
): Promise<boolean> {
  const batch: Entry[] = [];
  let period: string | undefined;
  let isIntact = true;
  const save = async (nextPeriod: string | undefined): Promise<void> => {
    await files.database.transaction((transaction) => {
      for (const [key, value] of batch.splice(0)) transaction.put(key, value);
    });
    // If the period's file is damaged, its chunks stay in the database until the file is repaired.
    if (period !== undefined && period !== nextPeriod)
      await files.write(period, nowMs).catch((error: unknown) => isDamage(error) || Promise.reject(error));
    period = nextPeriod;
  };
  await using old = await open(join(path, SHRINKING));
  const list = await nodeDisk(path).open(SHRINKING_LIST);
  const root = await scanSortedFile(list, async (entries) => {
    for (const [key, pointer] of entries) {
      // The new database has sums of its own.
      if (key === HISTORY_SUMS_KEY) continue;
      const [offset, bytes, checksum] = decodePointer(pointer);
      if (!isWanted(key, offset + bytes)) continue;
      if (periodOf(key) !== period || batch.length >= 4 * STEP_CHUNKS) await save(periodOf(key));
      const value = new Uint8Array(bytes);
      readSync(old.fd, value, 0, bytes, offset);
      if (crc32(value) === checksum) batch.push([key, value]);
      else isIntact = false;
    }
  }).finally(() => list.close());
  await save(undefined);
  return isIntact && root !== undefined;
}
