/**
 * Finds a key of a Map, a Set or a dictionary. The keys lie in an array, in their order. A long one has an
 * *index* as its attachment: a hash table with linear probing, whose u16 entries are positions in the array
 * plus one. An index only saves time, so the collector drops it if the heap is full, and then nothing of it
 * takes any room. The next insertion that finds room creates it again.
 *
 * Objects move, so they have no hash. They are left out of the index, and searched one by one.
 */
import { arrayLength } from "./arrays";
import { ATTACHED_BYTES, attach, attachmentOf, withAttachment } from "./attachments";
import { strideOf } from "./heap";
import { allocateUncleared, bytesUntilDue, clear, reserveIfFree } from "./memory";
import {
  areEqualReferences,
  boxInteger,
  HOLE,
  INDEX_ID,
  idOf,
  isInteger,
  isNumber,
  STRING_ID,
  sizeOf,
  UNDEFINED,
  withPlainZero,
} from "./values";

/** This is 2^32 divided by the golden ratio (Knuth's multiplicative hashing). */
const GOLDEN: u32 = 0x9e37_79b1;
const NO_HASH = -1;
/** So many keys are searched one by one, which saves the memory of an index. */
const UNINDEXED_MAX: u32 = 8;
const INDEX_BYTES_MIN: u32 = 64;

/** A key is often read and then written, so the position that was found last is tried first. */
let lastFound: u32 = 0;

/** Returns the position of a key, or -1. */
export function findKey(keys: u32, key: u64): i32 {
  if (IS_SMALLEST) return findWithoutIndex(keys, withPlainZero(key));
  const storage = load<u32>(keys);
  const last = lastFound;
  if (last < arrayLength(keys) && load<u64>(storage + (last << 3)) == key) return last;
  const index = attachmentOf(keys);
  if (!SAVES_FLASH && isInteger(key) && index != UNDEFINED) return findInteger(storage, index, u32(key));
  if (!isInteger(key)) key = withPlainZero(key);
  let offset = index == UNDEFINED ? NO_HASH : hashOf(key);
  let at = i32(arrayLength(keys));
  while (true) {
    if (offset < 0) at -= 1;
    else {
      at = i32(load<u16>(index + (offset & (sizeOf(index) - 2)))) - 1;
      offset += 2;
    }
    if (at < 0) return at;
    const other = load<u64>(storage + (at << 3));
    if (other == key) break;
    if (!isNumber(other | key) && u32(other) != HOLE && areEqualReferences(u32(other), u32(key))) break;
  }
  lastFound = at;
  return at;
}

/**
 * Call this after a key was inserted at a position. Returns the array that has the keys from then on. The
 * index is at most three quarters full.
 */
export function indexAfterInsertion(keys: u32, at: u32): u32 {
  const count = arrayLength(keys);
  if (IS_SMALLEST || count <= UNINDEXED_MAX) return keys;
  let bytes = INDEX_BYTES_MIN;
  while (3 * bytes < 8 * count) bytes <<= 1;
  const index = attachmentOf(keys);
  if (index != UNDEFINED) {
    if (bytes <= sizeOf(index)) {
      indexKeys(keys, at == count - 1 ? at : 0);
      return keys;
    }
    attach(keys, UNDEFINED);
  }
  const needed = strideOf(ATTACHED_BYTES) + strideOf(bytes);
  keys = reserveIfFree(needed, keys);
  if (bytesUntilDue() < needed) return keys;
  keys = withAttachment(keys);
  attach(keys, allocateUncleared(bytes, INDEX_ID));
  indexKeys(keys, 0);
  return keys;
}

/** Call this after keys were removed. It allocates nothing. */
export function indexAfterRemoval(keys: u32): void {
  if (IS_SMALLEST || attachmentOf(keys) == UNDEFINED) return;
  if (arrayLength(keys) <= UNINDEXED_MAX) attach(keys, UNDEFINED);
  else indexKeys(keys, 0);
}

function findInteger(storage: u32, index: u32, key: u32): i32 {
  const mask = sizeOf(index) - 2;
  for (let offset = hashOf(boxInteger(key)); ; offset += 2) {
    const at = i32(load<u16>(index + (offset & mask))) - 1;
    if (at < 0) return at;
    if (load<u64>(storage + (at << 3)) != boxInteger(key)) continue;
    lastFound = at;
    return at;
  }
}

/** Enters the keys from a position on. From position 0, it empties the index first. */
function indexKeys(keys: u32, from: u32): void {
  const index = attachmentOf(keys);
  const mask = sizeOf(index) - 2;
  if (from == 0) clear(index, index + mask);
  for (let at = from; at < arrayLength(keys); at += 1) {
    const key = load<u64>(load<u32>(keys) + (at << 3));
    let offset = key == HOLE ? NO_HASH : hashOf(key);
    if (offset < 0) continue;
    while (load<u16>(index + (offset & mask)) != 0) offset += 2;
    store<u16>(index + (offset & mask), at + 1);
  }
}

function hashOf(key: u64): i32 {
  let hash = u32(key) + u32(key >> 32);
  if (!isNumber(key)) {
    let at = u32(key);
    if (idOf(at) != STRING_ID) return NO_HASH;
    const last = at + sizeOf(at) - 2;
    for (hash = 0; at < last; at += 4) hash = (hash + load<u32>(at)) * GOLDEN;
    if (at == last) hash += load<u16>(at);
  }
  return ((hash ^ (hash >> 15)) * GOLDEN) >> 16;
}

function findWithoutIndex(keys: u32, key: u64): i32 {
  let at = i32(arrayLength(keys));
  while (--at >= 0) {
    const other = load<u64>(load<u32>(keys) + (at << 3));
    if (other == key) break;
    if (!isNumber(other | key) && u32(other) != HOLE && areEqualReferences(u32(other), u32(key))) break;
  }
  return at;
}
