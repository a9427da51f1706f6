/**
 * Moves batches of recent readings into the chunks of their series, which also rolls them up. Each step adds
 * readings and deletes their blocks in one transaction, so a crash neither loses nor repeats any.
 */
import type { StateReader, StateStore, StateTransaction } from "../state-store.ts";
import { BLOCKS_PREFIX, batchPrefix, deviceOfBlock, readBatches, writeBatches } from "./batches.ts";
import { isBlockIntact, seriesOfBlocks } from "./block.ts";
import { DAY_MS, endOf, MINUTE_MS } from "./streams.ts";
import { type OnRawFull, writeSeries } from "./write.ts";

/** A merge rewrites about three pages for each series. With this pause, that comes to 100 MB a day. */
const PAUSE_MS_PER_SERIES = 10_000;
const PAUSE_MS_MIN = 10 * MINUTE_MS;
/** A query looks into every batch of its range. This many are a day of checkpoints. */
export const BATCHES_MAX = 288;
/** A step reads this much, and finishes its last device. Each series counts for SERIES_BYTES more. */
const STEP_BYTES = 64 * 1024;
/** This is a day of ten values every ten seconds. A device with more takes several steps. */
const DEVICE_BYTES_MAX = 192 * 1024;
const SERIES_BYTES = 256;

/**
 * Returns the number of the newest batch if it is time to merge. Batches are kept for `keptMsMax` at most.
 */
export function dueBatch(reader: StateReader, nowMs: number, keptMsMax = DAY_MS): number | undefined {
  return untilMergeMs(reader, nowMs, keptMsMax) > 0 ? undefined : readBatches(reader).at(-1)?.number;
}

/** Returns how long it is until the batches must be merged, if no further one comes. */
export function untilMergeMs(reader: StateReader, nowMs: number, keptMsMax: number): number {
  const batches = readBatches(reader);
  if (batches[0] === undefined) return Number.POSITIVE_INFINITY;
  const pauseMs = Math.max(PAUSE_MS_MIN, ...batches.map(({ series }) => series * PAUSE_MS_PER_SERIES));
  // A clock that was set back must not put the merge off.
  const ageMs = Math.abs(nowMs - batches[0].savedMs);
  return batches.length >= BATCHES_MAX ? 0 : Math.min(pauseMs, keptMsMax, DAY_MS) - ageMs;
}

/**
 * Merges some blocks of the batches up to the number `last`. Returns true when none is left.
 * `onDamaged` gets the device of each block that cannot be read.
 */
export function mergeStep(
  transaction: StateTransaction,
  last: number,
  onDamaged?: (device: string) => void,
  onRawFull?: OnRawFull,
): boolean {
  const batches = readBatches(transaction);
  const prefixes = batches.filter(({ number }) => number <= last).map(({ number }) => batchPrefix(number));
  const to = endOf(batchPrefix(last));
  for (let [from, bytes] = [BLOCKS_PREFIX, 0]; bytes < STEP_BYTES;) {
    const [first] = transaction.range({ from, to, limit: 1 });
    if (first === undefined) {
      writeBatches(transaction, batches.slice(prefixes.length));
      return true;
    }
    const device = deviceOfBlock(first[0]);
    const blocks: Uint8Array[] = [];
    for (const key of new Set([first[0], ...prefixes.map((prefix) => prefix + device)])) {
      const block = bytes < DEVICE_BYTES_MAX ? transaction.get(key) : undefined;
      if (block === undefined) continue;
      transaction.delete(key);
      if (isBlockIntact(block)) blocks.push(block);
      else onDamaged?.(device);
      bytes += block.length;
    }
    bytes += SERIES_BYTES * mergeBlocks(transaction, device, blocks, onRawFull);
    from = `${first[0]}\0`;
  }
  return false;
}

/** Merges every saved batch. */
export async function mergeAll(state: StateStore): Promise<void> {
  const last = readBatches(state).at(-1)?.number;
  for (let isDone = false; last !== undefined && !isDone;)
    await state.transaction((transaction) => {
      isDone = mergeStep(transaction, last);
    });
}

/** Adds one device's blocks to its chunks, and returns the number of their series. */
export function mergeBlocks(
  transaction: StateTransaction,
  device: string,
  blocks: readonly Uint8Array[],
  onRawFull?: OnRawFull,
): number {
  const all = seriesOfBlocks(blocks);
  for (const { metric, clock, points } of all) {
    const count = writeSeries({ transaction, series: `${device}/${metric}`, clock }, points);
    if (count > 0) onRawFull?.(device, metric, count);
  }
  return all.length;
}
