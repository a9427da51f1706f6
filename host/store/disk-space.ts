/** The room on a data folder's disk, and how much of it a gateway must give back. */
import { isTardigradeError } from "../../protocols/error.ts";

export interface DiskRoom {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The database's file keeps these free bytes unless it is small, and uses them before it grows. */
  readonly reusableBytes: number;
}

export interface DiskSpace {
  measure(): Promise<DiskRoom>;
  /** Keeps a file that a start on a full disk can give up. */
  keepStartReserve(): Promise<void>;
}

const RESERVE = { bytes: 512 * 2 ** 20, shareMax: 1 / 4 };
/** The warning comes at twice the reserve, but no more than this share of the disk before it. */
const WARNING_SHARE_MAX = 1 / 10;
/** The log and the history each keep this share of the disk, however much another program writes. */
export const KEPT_SHARE = 1 / 10;

/** Returns what should stay free. Half of it is enough to write any file of the history again. */
export function reserveOf(
  { totalBytes }: Pick<DiskRoom, "totalBytes">,
  fileSizes: readonly number[],
): number {
  const largest = fileSizes.reduce((most, size) => Math.max(most, size), 0);
  return Math.min(totalBytes * RESERVE.shareMax, RESERVE.bytes + 2 * largest);
}

/** Returns the free space at which people are told, so that they can act before the reserve costs any history. */
export function warningBytesOf(totalBytes: number, fileSizes: readonly number[]): number {
  const reserve = reserveOf({ totalBytes }, fileSizes);
  return reserve + Math.min(reserve, totalBytes * WARNING_SHARE_MAX);
}

/** Returns how many bytes the reserve lacks. It is negative if the disk has more. */
export function lackingBytes(room: DiskRoom, fileSizes: readonly number[]): number {
  const reserve = reserveOf(room, fileSizes);
  // The log cannot use the database's free pages, so they stand for only a part of the reserve.
  return reserve - room.freeBytes - Math.min(room.reusableBytes, (3 / 4) * reserve);
}

/** Throws every error again, except DISK_FULL. */
export function ignoreFullDisk(error: unknown): void {
  if (!isTardigradeError(error) || error.code !== "DISK_FULL") throw error;
}
