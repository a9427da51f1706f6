/**
 * Arrays. An array object has the reference to its storage at +0 and its length at +4. The storage is a row
 * of boxes, and those beyond the length are holes.
 */
import { allocate, clear, exchangeHeldBox, growStorage, reserve } from "./memory";
import {
  ARRAY_ID,
  boxInteger,
  boxReference,
  HEADER_BYTES,
  HOLE,
  isInteger,
  rarely,
  STORAGE_ID,
  sizeOf,
  UNDEFINED,
} from "./values";

/** Nothing this long fits into memory, and multiplying it by an element's size cannot overflow. */
const LENGTH_TOO_LARGE: u32 = 0x100_0000;

export function newArray(length: u32): u32 {
  const bytes = min(length, LENGTH_TOO_LARGE) << 3;
  reserve(2 * HEADER_BYTES + 8 + bytes, 0);
  const array = allocate(8, ARRAY_ID);
  const storage = allocate(bytes, STORAGE_ID);
  store<u32>(array, storage);
  store<u32>(array, length, 4);
  return array;
}

export function newTypedArray(length: u32, shift: u32, id: u32): u32 {
  return allocate(min(length, LENGTH_TOO_LARGE) << shift, id);
}

/**
 * A view of a typed array has the reference to that array at +0, its length at +4 and its byte offset at +8.
 */
export function newView(buffer: u32, offset: u32, length: u32, id: u32): u32 {
  buffer = reserve(HEADER_BYTES + 16, buffer);
  const view = allocate(12, id);
  store<u32>(view, buffer);
  store<u32>(view, length, 4);
  store<u32>(view, offset, 8);
  return view;
}
export function viewBuffer(view: u32): u32 {
  return load<u32>(view);
}
export function viewOffset(view: u32): u32 {
  return load<u32>(view, 8);
}

/** This is also the length of a view. */
export function arrayLength(array: u32): u32 {
  return load<u32>(array, 4);
}

export function elementAddress(array: u32, index: u32): u32 {
  return load<u32>(array) + (index << 3);
}

export function hasElementAt(array: u32, index: u32): bool {
  return index < arrayLength(array) && load<u64>(elementAddress(array, index)) != boxReference(HOLE);
}

export function elementAt(array: u32, index: u32): u64 {
  if (index < arrayLength(array)) {
    const box = load<u64>(elementAddress(array, index));
    if (isInteger(box)) return boxInteger(i32(box));
    if (box != boxReference(HOLE)) return box;
  }
  rarely();
  return boxReference(UNDEFINED);
}

/** The array must have no holes. */
export function denseElementAt(array: u32, index: u32): u64 {
  if (index < arrayLength(array)) return load<u64>(elementAddress(array, index));
  rarely();
  return boxReference(UNDEFINED);
}

/** The array must have nothing but holes and integers. */
export function integerAt(array: u32, index: u32): u64 {
  if (index < arrayLength(array)) {
    const box = load<u64>(elementAddress(array, index));
    if (isInteger(box)) return box;
  }
  rarely();
  return boxReference(UNDEFINED);
}

/** The array must have no numbers. */
export function referenceAt(array: u32, index: u32): u32 {
  if (index < arrayLength(array)) {
    const reference = load<u32>(elementAddress(array, index));
    if (reference != HOLE) return reference;
  }
  rarely();
  return UNDEFINED;
}

/** Sets an element at or beyond the array's end. */
export function extendSlowly(array: u32, index: u32, box: u64): void {
  exchangeHeldBox(box);
  array = resize(array, min(index, LENGTH_TOO_LARGE) + 1);
  initializeElement(array, index, exchangeHeldBox(0));
}

/** Returns the new length. */
export function pushElement(array: u32, box: u64): u32 {
  const length = arrayLength(array);
  const storage = load<u32>(array);
  if (!IS_SMALLEST && length << 3 < sizeOf(storage)) {
    store<u32>(array, length + 1, 4);
    store<u64>(storage + (length << 3), box);
  } else {
    rarely();
    extendSlowly(array, length, box);
  }
  return length + 1;
}

/** The index must be below the array's length. */
export function initializeElement(array: u32, index: u32, box: u64): void {
  store<u64>(elementAddress(array, index), box);
}

/** Converting an argument can run the app's code, so the array may have become shorter than `to`. */
export function fillElements(array: u32, from: u32, to: u32, box: u64): void {
  let at = elementAddress(array, from);
  const end = elementAddress(array, min(to, arrayLength(array)));
  for (; !IS_SMALLEST && at + 24 < end; at += 32) {
    store<u64>(at, box);
    store<u64>(at, box, 8);
    store<u64>(at, box, 16);
    store<u64>(at, box, 24);
  }
  for (; at < end; at += 8) store<u64>(at, box);
}

/** Copies elements, including holes. The ranges may overlap. The source may have become too short. */
export function copyElements(target: u32, at: u32, source: u32, from: u32, count: u32): void {
  count = max(min<i32>(count, arrayLength(source) - from), 0);
  memory.copy(elementAddress(target, at), elementAddress(source, from), count << 3);
}

export function reverseElements(array: u32): void {
  let high = elementAddress(array, arrayLength(array)) - 8;
  for (let low = load<u32>(array); low < high; low += 8) {
    const box = load<u64>(low);
    store<u64>(low, load<u64>(high));
    store<u64>(high, box);
    high -= 8;
  }
}

/** The length must not be above the array's. */
export function truncate(array: u32, length: u32): void {
  clear(elementAddress(array, length), elementAddress(array, arrayLength(array)));
  store<u32>(array, length, 4);
}

/** Returns where the array is afterwards. */
export function resize(array: u32, length: u32): u32 {
  const used = arrayLength(array) << 3;
  const needed = min(length, LENGTH_TOO_LARGE) << 3;
  const grows = needed > sizeOf(load<u32>(array));
  if (grows) array = growStorage(array, needed);
  const storage = load<u32>(array);
  clear(storage + min(used, needed), storage + (grows ? sizeOf(storage) : used));
  store<u32>(array, length, 4);
  return array;
}

/** These access the bytes of a typed array, for a DataView, which has checked the index. */
export function byteCount(buffer: u32): u32 {
  return sizeOf(buffer);
}
export function byteAt(buffer: u32, index: u32): u32 {
  return load<u8>(buffer + index);
}
export function setByteAt(buffer: u32, index: u32, value: u32): void {
  store<u8>(buffer + index, value);
}
