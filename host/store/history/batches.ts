/**
 * The keys of recent readings. Each checkpoint saves one batch, which has a block (block.ts) for each device:
 *
 *   recent/block/<batch>/<device>   the blocks of a batch are adjacent, so saving it writes few pages
 *   recent/index                    the parts of all batches, as JSON
 *   recent/unsaved/<device>         the block that is still growing; this key exists only in memory
 */
import type { StateReader, StateTransaction } from "../state-store.ts";
import { digitsOf, type Span } from "./streams.ts";

export const BLOCKS_PREFIX = "recent/block/";
export const UNSAVED_PREFIX = "recent/unsaved/";
export const INDEX_KEY = "recent/index";

/** The times that one clock has given to the readings of a batch. */
export interface BatchPart extends Span {
  readonly clock: number;
}

export interface Batch {
  readonly number: number;
  readonly savedMs: number;
  readonly series: number;
  readonly bytes: number;
  readonly parts: readonly BatchPart[];
}

/** Every query reads the index, which seldom changes. */
let parsed: { readonly text: string; readonly batches: readonly Batch[] } = { text: "[]", batches: [] };
const decoder = new TextDecoder();

/** Returns the saved batches, oldest first. */
export function readBatches(reader: StateReader): readonly Batch[] {
  const bytes = reader.get(INDEX_KEY);
  if (bytes === undefined) return [];
  const text = decoder.decode(bytes);
  if (text !== parsed.text) parsed = { text, batches: JSON.parse(text) as Batch[] };
  return parsed.batches;
}

export function writeBatches(transaction: StateTransaction, batches: readonly Batch[]): void {
  if (batches.length === 0) transaction.delete(INDEX_KEY);
  else transaction.put(INDEX_KEY, new TextEncoder().encode(JSON.stringify(batches)));
}

export function batchPrefix(number: number): string {
  return `${BLOCKS_PREFIX}${digitsOf(number)}/`;
}

export function deviceOfBlock(key: string): string {
  return key.slice(batchPrefix(0).length);
}
