/** Writes history as version 0.3.0 stored it, for tests of its reader and its migration (store/history/chunk.ts). */
import { encodeChunk, headerOf, rawEntries, rollupEntries } from "../../host/store/history/chunk.ts";
import { entriesUnder } from "../../host/store/history/series.ts";
import { OPEN_PREFIX, placeOf, ROOT } from "../../host/store/history/streams.ts";
import { varintsOf, writeValue } from "../../host/store/history/values.ts";
import type { StateStore } from "../../host/store/state-store.ts";
import { concat } from "../../protocols/bytes.ts";
import { crc32 } from "../../protocols/crc.ts";

const ENTRIES_MAX = 130;

function bytesOf(value: number): Uint8Array {
  const bytes = new Uint8Array(16);
  return bytes.subarray(0, writeValue(bytes, 0, value));
}

/** Returns the chunk in format 1. */
function inRows(chunk: Uint8Array, isRaw: boolean): Uint8Array {
  const entries = isRaw ? rawEntries(chunk) : rollupEntries(chunk);
  const rows = entries.map((entry, index) => {
    const step = entry.at - (entries[index - 1]?.at ?? headerOf(chunk).first);
    if ("value" in entry) return concat([varintsOf([step]), bytesOf(entry.value)]);
    const { count, lastMs, last, min, max, sum } = entry;
    return concat([
      varintsOf([step, count, lastMs]),
      ...(count > 1 ? [last, min, max, sum] : [last]).map(bytesOf),
    ]);
  });
  const bytes = Buffer.concat([Uint8Array.of(1), chunk.subarray(1, 20), ...rows]);
  if (!isRaw) bytes.writeUInt16LE(bytes.length - (rows.at(-1)?.length ?? 0), 16);
  bytes.writeUInt16LE(crc32(concat([bytes.subarray(0, 18), bytes.subarray(20)])) & 0xffff, 18);
  return bytes;
}

/** Replaces the full chunks by ones in format 1, which hold fewer entries. */
export async function unpackHistory(store: StateStore): Promise<void> {
  const full = [...entriesUnder(store, ROOT)].filter(([key]) => !key.startsWith(OPEN_PREFIX) && placeOf(key));
  await store.transaction((transaction) => {
    for (const [key] of full) transaction.delete(key);
    for (const [key, chunk] of full) {
      const isRaw = placeOf(key)?.stream.unitMs === 1;
      const entries = isRaw ? rawEntries(chunk) : rollupEntries(chunk);
      for (let at = 0; at < entries.length; at += ENTRIES_MAX) {
        const piece = encodeChunk(entries.slice(at, at + ENTRIES_MAX), headerOf(chunk));
        const name = `${headerOf(piece).first.toString(36)}${".".repeat(headerOf(chunk).clock)}`;
        transaction.put(key.slice(0, key.lastIndexOf("/") + 1) + name, inRows(piece, isRaw));
      }
    }
  });
}
