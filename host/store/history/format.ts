/**
 * Says how far a store's history has been converted. Version 0.3.0 stored chunks as rows, and version 0.4.0 kept
 * all of them in the database. All forms are always read.
 */
import type { StateReader, StateTransaction } from "../state-store.ts";

/** Its value is the key from which chunks may still be rows. */
const KEY = "history-packed-until";

export function packedUntil(reader: StateReader): string {
  return new TextDecoder().decode(reader.get(KEY));
}

export function notePacked(transaction: StateTransaction, until: string): void {
  transaction.put(KEY, new TextEncoder().encode(until));
}

/** Its value is 1 while the database still has the size from before the files, and 0 afterwards. */
export const FILES_KEY = "history-in-files";
const SHRINK_BYTES_MIN = 8 * 2 ** 20;

export function usesFiles(reader: StateReader): boolean {
  return reader.get(FILES_KEY) !== undefined;
}

export function isShrinkDue(reader: StateReader): boolean {
  return reader.get(FILES_KEY)?.[0] === 1;
}

/** From now on, closed periods move into files. Returns whether the next start shrinks the database. */
export function beginFiles(transaction: StateTransaction, databaseBytes: number): boolean {
  transaction.put(FILES_KEY, Uint8Array.of(Number(databaseBytes >= SHRINK_BYTES_MIN)));
  return isShrinkDue(transaction);
}
