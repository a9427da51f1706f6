/**
 * Memory for encoded records. An ArrayBuffer for each record would cost more than encoding it, so small
 * records are cut from a shared one. Records are dropped in about the order in which they were made.
 */
const SHARED_BYTES = 32 * 1024;
const SMALL_BYTES = 1024;

let shared = new ArrayBuffer(0);
let usedBytes = 0;

/** Returns zeros that nobody else gets. */
export function recordMemory(bytes: number): Uint8Array<ArrayBuffer> {
  if (bytes > SMALL_BYTES) return new Uint8Array(bytes);
  if (usedBytes + bytes > shared.byteLength) [shared, usedBytes] = [new ArrayBuffer(SHARED_BYTES), 0];
  usedBytes += bytes;
  return new Uint8Array(shared, usedBytes - bytes, bytes);
}
