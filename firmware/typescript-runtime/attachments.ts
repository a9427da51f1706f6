/**
 * An array can have a further reference at +8. The result of a match has its other properties there, and an
 * array of keys has its index (keys.ts).
 */
import { strideOf } from "./heap";
import { allocate, reserve } from "./memory";
import { ARRAY_ID, sizeOf, UNDEFINED } from "./values";

export const ATTACHED_BYTES: u32 = 12;

/** Returns such an array, which takes over the storage of the given one. That one must not be used again. */
export function withAttachment(plain: u32): u32 {
  plain = reserve(strideOf(ATTACHED_BYTES), plain);
  const array = allocate(ATTACHED_BYTES, ARRAY_ID);
  store<u64>(array, load<u64>(plain));
  return array;
}

export function attach(array: u32, attachment: u32): void {
  store<u32>(array, attachment, 8);
}

export function attachmentOf(array: u32): u32 {
  return sizeOf(array) > 8 ? load<u32>(array, 8) : UNDEFINED;
}
