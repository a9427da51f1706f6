/** Keeps the index of a list of keys up to date (firmware/runtime/keys.ts). */
import { indexKeys } from "./primitives";

export type KeyIndex = Uint16Array | undefined;

/** So many keys are searched one by one, which saves the memory of an index. */
const UNINDEXED_MAX = 8;
/** This suffices for the longest array of keys. With a limit, the length needs no check that could throw. */
const INDEX_LENGTH_MAX = 16_384;

/** Call this after a key was inserted at a position. The index is at most three quarters full. */
export function indexAfterInsertion(keys: unknown[], index: KeyIndex, at: number): KeyIndex {
  if (keys.length <= UNINDEXED_MAX) return undefined;
  if (index === undefined || 4 * keys.length > 3 * index.length)
    return newIndex(keys, index === undefined ? 32 : 2 * index.length);
  indexKeys(keys, index, at === keys.length - 1 ? at : 0);
  return index;
}

function newIndex(keys: unknown[], length: number): Uint16Array {
  const index = new Uint16Array(Math.min(length & 0x7fff, INDEX_LENGTH_MAX));
  indexKeys(keys, index, 0);
  return index;
}

/** Call this after keys were removed. It allocates nothing. */
export function indexAfterRemoval(keys: unknown[], index: KeyIndex): KeyIndex {
  if (index === undefined || keys.length <= UNINDEXED_MAX) return undefined;
  indexKeys(keys, index, 0);
  return index;
}
