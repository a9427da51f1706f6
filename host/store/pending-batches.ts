/**
 * The records of a segment log that are not on disk yet, in the batches and at the offsets that they will
 * have.
 */

import { TardigradeError } from "../../protocols/error.ts";
import { Batch, BatchBuffers, type BatchPlace } from "./batch.ts";
import type { Segment } from "./recovery.ts";
import { BATCH_HEADER_BYTES, padded, RECORD_HEADER_BYTES, SEGMENT_HEADER_BYTES } from "./segment.ts";
import { LOG_DEFAULTS, type SegmentLogOptions } from "./segment-log-types.ts";
import { SegmentSizes } from "./segment-sizes.ts";

export class PendingBatches {
  readonly sizes: SegmentSizes;
  readonly recordBytesMax: number;
  readonly pendingBytesMax: number;
  readonly #options: SegmentLogOptions;
  readonly #buffers: BatchBuffers;
  /** Position of the next batch: base and size of its segment, position in it. */
  #tail: { base: number; bytes: number; position: number };
  /** Filled batches, oldest first, and the one being filled. */
  #filled: Batch[] = [];
  #open: Batch | undefined;
  #pendingBytes = 0;

  /** `last` is the log's newest segment. */
  constructor(options: SegmentLogOptions, last: Segment) {
    const { segmentBytes = LOG_DEFAULTS.segmentBytes } = options;
    this.#options = options;
    this.sizes = new SegmentSizes(segmentBytes, options.segmentBytesMax, last.base);
    this.recordBytesMax = Math.min(
      options.recordBytesMax ?? Number.POSITIVE_INFINITY,
      recordRoom(segmentBytes),
    );
    this.pendingBytesMax = options.pendingBytesMax ?? LOG_DEFAULTS.pendingBytesMax;
    this.#tail = { base: last.base, bytes: last.bytes, position: last.end };
    this.#buffers = new BatchBuffers(
      Math.min(options.batchBytesMax ?? LOG_DEFAULTS.batchBytesMax, segmentBytes),
    );
  }

  get end(): number {
    return this.#open?.next ?? this.#tail.base + this.#tail.position;
  }
  get bytes(): number {
    return this.#pendingBytes;
  }
  get filled(): readonly Batch[] {
    return this.#filled;
  }
  get isFilling(): boolean {
    return this.#open !== undefined;
  }

  /** Returns the record's offset. Throws RECORD_OVERSIZE or QUEUE_FULL. */
  add(payload: Uint8Array, subject: string | undefined): number {
    const bytes = payload.length;
    if (bytes > this.recordBytesMax) {
      throw new TardigradeError(
        "RECORD_OVERSIZE",
        `A record of ${bytes} bytes exceeds the log's limit of ${this.recordBytesMax}; split it.`,
      );
    }
    const takes = bytes + RECORD_HEADER_BYTES;
    if (this.#pendingBytes + takes > this.pendingBytesMax) {
      throw new TardigradeError(
        "QUEUE_FULL",
        "Too much data is waiting to be written to the log; try again shortly.",
      );
    }
    let batch = this.#open;
    if (batch === undefined || !batch.fits(bytes)) batch = this.#begin(bytes);
    if (subject !== undefined) batch = this.#introduce(subject, batch, bytes);
    const offset = batch.append(payload);
    this.#pendingBytes += takes;
    return offset;
  }

  /** Removes and returns the oldest filled batches, which are on disk now. Their buffers are used again. */
  take(count: number): readonly Batch[] {
    const done = this.#filled.splice(0, count);
    for (const { bodyBytes, buffer } of done) {
      this.#pendingBytes -= bodyBytes;
      this.#buffers.give(buffer);
    }
    return done;
  }

  /** Keeps the place after the segment's last batch for an empty one. Returns false if it is not free. */
  reserveProof({ base, end, bytes }: Segment): boolean {
    if (this.isFilling || this.#tail.base !== base || end + BATCH_HEADER_BYTES > bytes) return false;
    this.#tail = { ...this.#tail, position: end + BATCH_HEADER_BYTES };
    return true;
  }

  /** Writes what the record's segment needs to know first; returns the batch that then takes the record. */
  #introduce(subject: string, batch: Batch, recordBytes: number): Batch {
    const first = this.#options.introduce?.(subject, batch.base);
    if (first === undefined) return batch;
    const bytes = first.length + RECORD_HEADER_BYTES + recordBytes;
    if (bytes > this.recordBytesMax) return batch;
    const both = batch.fits(bytes) ? batch : this.#begin(bytes);
    both.append(first);
    this.sizes.introduced(both.base, first.length);
    this.#pendingBytes += first.length + RECORD_HEADER_BYTES;
    return both;
  }

  /** Closes the batch being filled and begins one with room for a record of `bytes`. */
  #begin(bytes: number): Batch {
    this.closeBatch();
    const batchBytes = BATCH_HEADER_BYTES + padded(RECORD_HEADER_BYTES + bytes);
    let roomBytes = batchRoom(this.#tail);
    if (batchBytes > roomBytes) {
      this.#tail = {
        base: this.#tail.base + this.#tail.bytes,
        bytes: this.sizes.after(this.#tail),
        position: SEGMENT_HEADER_BYTES,
      };
      roomBytes = batchRoom(this.#tail);
    }
    const place: BatchPlace = { base: this.#tail.base, position: this.#tail.position, roomBytes };
    const batch = new Batch(place, this.#buffers.take(batchBytes));
    this.#open = batch;
    return batch;
  }

  closeBatch(): void {
    const batch = this.#open;
    if (batch === undefined) return;
    this.#open = undefined;
    this.#filled.push(batch);
    this.#tail = { ...this.#tail, position: batch.position + batch.sizeBytes };
  }
}

/** What a batch may take: the end of a segment is kept for a proof. */
function batchRoom(tail: { readonly bytes: number; readonly position: number }): number {
  return tail.bytes - BATCH_HEADER_BYTES - tail.position;
}

function recordRoom(segmentBytes: number): number {
  return segmentBytes - SEGMENT_HEADER_BYTES - 2 * BATCH_HEADER_BYTES - RECORD_HEADER_BYTES - 8;
}
