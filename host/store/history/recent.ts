/**
 * Takes the readings of a whole fleet cheaply. Adding a reading to its series' chunk rewrites a page of the
 * database, and a fleet has thousands of series. So readings first collect in memory, each checkpoint saves
 * them as one batch (batches.ts), and merge.ts later moves many batches into the chunks together. Queries see
 * readings at every stage.
 */

import { handOver, type StateReader, type StateTransaction, type Work } from "../state-store.ts";
import { batchPrefix, readBatches, UNSAVED_PREFIX, writeBatches } from "./batches.ts";
import { BlockBuilder, isBlockIntact } from "./block.ts";
import { correctionOf } from "./clocks.ts";
import { type Reading, TIME_MS_MAX } from "./history.ts";
import { mergeBlocks } from "./merge.ts";
import type { OnRawFull } from "./write.ts";

/**
 * A device that sends this much between two checkpoints fills pages by itself, so its readings go straight
 * into chunks. That also limits what a query has to read.
 */
export const BLOCK_BYTES_MAX = 16 * 1024;

/** Readings that one device sent together. */
export interface DeviceReadings {
  readonly device: string;
  readonly readings: readonly Omit<Reading, "device">[];
}

export type ReadingsAdder = (device: string, readings: DeviceReadings["readings"]) => void;

export class RecentReadings {
  readonly onRawFull: OnRawFull | undefined;
  readonly #blockBytesMax: number;
  #blocks = new Map<string, BlockBuilder>();
  /** The index already lists this batch, whose blocks a checkpoint is still encoding. */
  #saving: { readonly prefix: string; readonly blocks: ReadonlyMap<string, BlockBuilder> } | undefined;
  readonly #busyDevices = new Set<string>();
  readonly #parts = new Map<number, { readonly clock: number; fromMs: number; toMs: number }>();
  #bytes = 0;

  constructor(blockBytesMax = BLOCK_BYTES_MAX, onRawFull?: OnRawFull) {
    this.onRawFull = onRawFull;
    this.#blockBytesMax = blockBytesMax;
  }

  get unsavedBytes(): number {
    return this.#bytes;
  }

  /** Like History.appendAll(). The transaction must not be saved without a call of save(). */
  add(transaction: StateTransaction, all: readonly DeviceReadings[], clock: number): void {
    if (all.length === 0) return;
    const add = this.adder(transaction, clock);
    for (const { device, readings } of all) add(device, readings);
  }

  /** Returns add() for single devices. It is valid until the transaction ends, or the clock is corrected. */
  adder(transaction: StateTransaction, clock: number): ReadingsAdder {
    const offMs = correctionOf(transaction, clock);
    const part = this.#parts.get(clock) ?? { clock, fromMs: TIME_MS_MAX, toMs: 0 };
    this.#parts.set(clock, part);
    return (device, readings) => {
      const block = this.#blocks.get(device) ?? this.#begin(device);
      this.#bytes -= block.sizeBytes;
      for (const reading of readings) {
        const timeMs = Math.floor(reading.timeMs - offMs);
        if (!(timeMs >= 0 && timeMs <= TIME_MS_MAX)) continue;
        block.add(reading.metric, clock, timeMs, reading.value);
        if (timeMs < part.fromMs) part.fromMs = timeMs;
        if (timeMs >= part.toMs) part.toMs = timeMs + 1;
      }
      if (block.sizeBytes < this.#blockBytesMax) this.#bytes += block.sizeBytes;
      else {
        mergeBlocks(transaction, device, [block.block()], this.onRawFull);
        this.#blocks.delete(device);
        this.#busyDevices.add(device);
      }
    };
  }

  /** Moves all readings of a device into its chunks. A damaged block stays for merge.ts to report. */
  merge(transaction: StateTransaction, device: string): void {
    const blocks: Uint8Array[] = [];
    for (const { number } of readBatches(transaction)) {
      const block = transaction.get(batchPrefix(number) + device);
      if (block === undefined || !isBlockIntact(block)) continue;
      transaction.delete(batchPrefix(number) + device);
      blocks.push(block);
    }
    // A merge that finds these blocks gone drops their batches from the index. This change of the index makes
    // that merge a checkpoint (checkpointed-state.ts), so that a crash cannot leave blocks without a batch.
    if (blocks.length > 0) writeBatches(transaction, readBatches(transaction));
    const unsaved = this.#blocks.get(device);
    this.#blocks.delete(device);
    this.#bytes -= unsaved?.sizeBytes ?? 0;
    mergeBlocks(
      transaction,
      device,
      unsaved === undefined ? blocks : [...blocks, unsaved.block()],
      this.onRawFull,
    );
  }

  /** Returns the value of a key that exists only in memory. */
  get(key: string): Uint8Array | undefined {
    const saving = this.#saving;
    if (saving && key.startsWith(saving.prefix))
      return saving.blocks.get(key.slice(saving.prefix.length))?.block();
    if (!key.startsWith(UNSAVED_PREFIX)) return undefined;
    return this.#blocks.get(key.slice(UNSAVED_PREFIX.length))?.block();
  }

  /** Returns the lowest number of a clock whose readings are not all in chunks yet. Clock 0 is never off. */
  firstClock(reader: StateReader): number {
    const saved = readBatches(reader).flatMap(({ parts }) => parts.map(({ clock }) => clock));
    return Math.min(...[...saved, ...this.#parts.keys()].filter((clock) => clock > 0));
  }

  /** Saves the readings as a batch, all at once. */
  save(transaction: StateTransaction, savedMs: number): void {
    for (const step of this.setAside(transaction, savedMs)) step(transaction);
  }

  /** Ends the batch, and returns a step for each of its blocks. Later readings belong to the next batch. */
  setAside(transaction: StateTransaction, savedMs: number): Iterable<Work> {
    const batches = readBatches(transaction);
    const number = (batches.at(-1)?.number ?? 0) + 1;
    const batch = { number, savedMs, series: 0, bytes: 0, parts: [...this.#parts.values()] };
    const blocks = this.#blocks;
    for (const [device, block] of blocks) {
      const isBusy = this.#busyDevices.has(device);
      if (isBusy) mergeBlocks(transaction, device, [block.block()], this.onRawFull);
      if (isBusy || block.sizeBytes === 0) blocks.delete(device);
      else {
        batch.series += block.metrics.length;
        batch.bytes += block.sizeBytes;
      }
    }
    if (batch.bytes > 0) writeBatches(transaction, [...batches, batch]);
    this.#saving = { prefix: batchPrefix(number), blocks };
    this.#blocks = new Map();
    this.#busyDevices.clear();
    this.#parts.clear();
    this.#bytes = 0;
    return this.#steps(batchPrefix(number), blocks);
  }

  *#steps(prefix: string, blocks: Map<string, BlockBuilder>): Generator<Work> {
    for (const [device, block] of blocks) {
      yield (transaction) => handOver(transaction, prefix + device, block.packed());
      blocks.delete(device);
    }
    this.#saving = undefined;
  }

  #begin(device: string): BlockBuilder {
    const block = new BlockBuilder();
    this.#blocks.set(device, block);
    return block;
  }
}
