/**
 * Reads a segment batch by batch. Where a whole one is missing, three things can have happened:
 *
 *   the log ends here     nothing but zeros follows
 *   a torn tail           the power went while batches were being written; sectors persist in any order, so
 *                         whole batches may follow a damaged one. None was acknowledged
 *   damage                what is not whole had been synced. A whole batch further on proves it, since it
 *                         carries the offset that was synced when it was written; so does a next segment, and
 *                         so may the caller. All whole batches behind it count
 */
import type { DiskFile } from "../io/seams.ts";
import {
  BATCH_HEADER_BYTES,
  type BatchHeader,
  decodeBatchHeader,
  isBatchWhole,
  lastNonZero,
  looksLikeBatch,
  SEGMENT_HEADER_BYTES,
  type SegmentHeader,
  saltOf,
} from "./segment.ts";
import { SegmentWindow } from "./segment-window.ts";

export const WINDOW_BYTES = 1024 * 1024;
/** A batch's start is remembered once in so many bytes. */
export const INDEX_SPACING_BYTES = 64 * 1024;

/** Positions between which nothing can be read. */
export interface Hole {
  readonly from: number;
  readonly to: number;
}

export interface Scan {
  /** Position behind the last whole batch. */
  readonly end: number;
  /** Position behind the last byte that is not zero. */
  readonly written: number;
  readonly index: number[];
  readonly holes: Hole[];
  readonly batches: number;
  readonly records: number;
  /** What the first batch states: how far the log was synced then. */
  readonly firstProven: number | undefined;
  /** Position below which the last batch proves everything synced. */
  readonly lastProven: number;
  readonly lastIsProof: boolean;
}

type PlacedBatch = BatchHeader & { readonly position: number };

/** `syncedEnd` is an offset below which everything was synced, as others know. */
export async function scanSegment(file: DiskFile, header: SegmentHeader, syncedEnd: number): Promise<Scan> {
  const limit = Math.min(header.bytes, file.sizeBytes());
  const scanner = new Scanner(new SegmentWindow(file, { windowBytes: WINDOW_BYTES, limit }), header, limit);
  const index: number[] = [];
  const holes: Hole[] = [];
  let position = SEGMENT_HEADER_BYTES;
  let batches = 0;
  let records = 0;
  let firstProven: number | undefined;
  let lastProven = SEGMENT_HEADER_BYTES;
  let lastIsProof = false;
  /** Known from the first place on that holds no batch. */
  let written: number | undefined;
  for (;;) {
    let batch = await scanner.at(position);
    if (batch === undefined) {
      written ??= await lastWritten(file, position, limit);
      batch = await scanner.behind(position, written, syncedEnd);
      if (batch === undefined) break;
      holes.push({ from: position, to: batch.position });
      position = batch.position;
    }
    const last = index.at(-1);
    if (last === undefined || position - last >= INDEX_SPACING_BYTES) index.push(position);
    firstProven ??= batch.proven;
    lastProven = Math.max(lastProven, batch.proven - header.base);
    lastIsProof = batch.records === 0;
    batches += 1;
    records += batch.records;
    position += BATCH_HEADER_BYTES + batch.bodyBytes;
  }
  return {
    ...{ end: position, written, index, holes, batches, records },
    ...{ firstProven, lastProven, lastIsProof },
  };
}

/**
 * Returns the position of the first intact batch after a damaged one, or `end` if there is none before it.
 */
export async function endOfDamage(
  file: DiskFile,
  header: SegmentHeader,
  position: number,
  end: number,
): Promise<number> {
  const limit = Math.min(end, file.sizeBytes());
  const scanner = new Scanner(new SegmentWindow(file, { windowBytes: WINDOW_BYTES, limit }), header, limit);
  return (await scanner.behind(position, limit, Number.POSITIVE_INFINITY))?.position ?? end;
}

class Scanner {
  readonly #window: SegmentWindow;
  readonly #segment: SegmentHeader;
  readonly #limit: number;

  constructor(window: SegmentWindow, segment: SegmentHeader, limit: number) {
    this.#window = window;
    this.#segment = segment;
    this.#limit = limit;
  }

  /** The whole batch that begins here. */
  async at(position: number): Promise<PlacedBatch | undefined> {
    const room = this.#limit - position;
    if (room < BATCH_HEADER_BYTES) return undefined;
    const batch = decodeBatchHeader(await this.#window.at(position, BATCH_HEADER_BYTES), 0, room);
    if (batch === undefined) return undefined;
    const bytes = await this.#window.at(position, BATCH_HEADER_BYTES + batch.bodyBytes);
    return isBatchWhole(bytes, 0, batch, saltOf(this.#segment, position))
      ? { ...batch, position }
      : undefined;
  }

  /** The next whole batch behind damage, if the damage is proven to have been synced. */
  async behind(position: number, written: number, syncedEnd: number): Promise<PlacedBatch | undefined> {
    const offset = this.#segment.base + position;
    const first = await this.#next(position + 8, written);
    let proof = first;
    while (proof !== undefined && offset >= syncedEnd && proof.proven <= offset)
      proof = await this.#next(proof.position + BATCH_HEADER_BYTES + proof.bodyBytes, written);
    return proof === undefined ? undefined : first;
  }

  /** The first whole batch from `from` on, wherever it begins. */
  async #next(from: number, written: number): Promise<PlacedBatch | undefined> {
    for (let position = from; position < written; position += 8) {
      const bytes = await this.#window.at(position, BATCH_HEADER_BYTES);
      let at = 0;
      while (at + BATCH_HEADER_BYTES <= bytes.length && !looksLikeBatch(bytes, at)) at += 8;
      position += at;
      const batch = await this.at(position);
      if (batch !== undefined) return batch;
    }
    return undefined;
  }
}

/** Position after the last byte that is not zero, at least `from`. */
async function lastWritten(file: DiskFile, from: number, limit: number): Promise<number> {
  let found = from;
  // Fresh buffers would hold a whole segment of zeros until the collector runs.
  let bytes: Uint8Array<ArrayBuffer> | undefined;
  for (let at = from; at < limit; at += WINDOW_BYTES) {
    bytes = await file.read(at, Math.min(WINDOW_BYTES, limit - at), bytes);
    const last = lastNonZero(bytes);
    if (last >= 0) found = at + last + 1;
  }
  return found;
}
