/**
 * Packs the chunks that earlier versions wrote as rows. Each step replaces a few chunks and notes its place
 * in one transaction. So a power cut loses nothing, and the next step has the pages that this one has freed.
 */
import type { StateReader, StateTransaction } from "../state-store.ts";
import { headerOf, isChunkIntact, isInRows } from "./chunk.ts";
import { ChunkBuilder } from "./chunk-builder.ts";
import { notePacked, packedUntil } from "./format.ts";
import { endOf, fullKey, OPEN_PREFIX, placeOf, ROOT } from "./streams.ts";
import { keepFull } from "./write.ts";

const STEP_CHUNKS = 128;
const END = endOf(ROOT);

export function isMigrated(reader: StateReader): boolean {
  return packedUntil(reader) === END;
}

/** Growing chunks are left out, because they are packed when they next change. */
export function migrationStep(transaction: StateTransaction): void {
  const found = [
    ...transaction.range({ from: packedUntil(transaction) || ROOT, to: END, limit: STEP_CHUNKS }),
  ];
  notePacked(transaction, found.length < STEP_CHUNKS ? END : `${found.at(-1)?.[0]}\0`);
  // A damaged chunk stays for the scan that repairs it.
  const old = found.filter(
    ([key, chunk]) => !key.startsWith(OPEN_PREFIX) && isInRows(chunk) && isChunkIntact(chunk),
  );
  const groups = Map.groupBy(
    old,
    ([key, chunk]) => `${key.slice(0, key.lastIndexOf("/"))} ${headerOf(chunk).clock}`,
  );
  for (const group of groups.values()) {
    const [firstKey, firstChunk] = group[0] as (typeof group)[number];
    const place = placeOf(firstKey);
    if (place === undefined) continue;
    const builder = new ChunkBuilder(headerOf(firstChunk).clock);
    for (const [key, chunk] of group.sort(([, a], [, b]) => headerOf(a).first - headerOf(b).first)) {
      builder.addChunk(chunk, place.stream);
      transaction.delete(key);
    }
    keepFull(transaction, fullKey(place.stream, place.span, place.series), builder);
  }
}
