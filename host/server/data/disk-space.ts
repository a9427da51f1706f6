/**
 * Measures a data folder's disk, and keeps a reserve for starts on a full one. A start works without that room,
 * which another program may take first. But with it, the gateway can save its state, and so delete old data.
 */
import { randomFillSync } from "node:crypto";
import { statSync } from "node:fs";
import { appendFile, statfs, truncate } from "node:fs/promises";
import { join } from "node:path";
import type { DiskRoom, DiskSpace } from "../../store/disk-space.ts";

export const START_RESERVE = "start-reserve";
const RESERVE = { bytes: 8 * 2 ** 20, shareMax: 1 / 20 };
/** A start takes no more than this, so that the reserve lasts for several. */
const START_BYTES = 2 ** 20;
const WRITE_BYTES = 64 * 1024;

export async function measureDisk(folder: string): Promise<Omit<DiskRoom, "reusableBytes">> {
  const { bavail, bfree, blocks, bsize } = await statfs(folder);
  // Some network file systems do not report their size.
  if (blocks === 0) return { totalBytes: Number.MAX_SAFE_INTEGER, freeBytes: Number.MAX_SAFE_INTEGER };
  // The last few percent of many disks are root's.
  return { totalBytes: blocks * bsize, freeBytes: (process.getuid?.() === 0 ? bfree : bavail) * bsize };
}

export function diskSpace(data: string, reusableBytes: () => number): DiskSpace {
  const path = join(data, START_RESERVE);
  return {
    measure: async () => ({ ...(await measureDisk(data)), reusableBytes: reusableBytes() }),
    keepStartReserve: async () => {
      if (sizeOfFile(path) >= RESERVE.bytes) return;
      const wanted = Math.min(RESERVE.bytes, (await measureDisk(data)).totalBytes * RESERVE.shareMax);
      const bytes = new Uint8Array(WRITE_BYTES);
      // A file system that compresses would store no zeros.
      while (sizeOfFile(path) < wanted) await appendFile(path, randomFillSync(bytes), { mode: 0o600 });
    },
  };
}

/** Frees a part of the reserve if the disk is full. Resolves with whether it has. */
export async function useStartReserve(data: string): Promise<boolean> {
  const path = join(data, START_RESERVE);
  const size = sizeOfFile(path);
  const lacking = size === 0 ? 0 : START_BYTES - (await measureDisk(data)).freeBytes;
  if (lacking > 0) await truncate(path, Math.max(0, size - lacking));
  return lacking > 0;
}

/** A file that does not exist has the size 0. */
export function sizeOfFile(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}
