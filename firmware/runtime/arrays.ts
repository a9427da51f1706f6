/**
 * Arrays. An array object has the reference to its storage at +0 and its length at +4. The storage is a row
 * of boxes, and those beyond the length are holes.
 */
import { allocate, exchangeHeldBox, growStorage, reserve } from "./memory";
import { ARRAY_ID, boxReference, HEADER_BYTES, HOLE, STORAGE_ID, sizeOf, UNDEFINED } from "./values";

/** Nothing this long fits into memory, and multiplying it by an element's size cannot overflow. */
const LENGTH_TOO_LARGE: u32 = 0x100_0000;

export function newArray(length: u32): u32 {
  const bytes = min(length, LENGTH_TOO_LARGE) << 3;
  reserve(2 * HEADER_BYTES + 8 + bytes, 0);
  const array = allocate(8, ARRAY_ID);
  const storage = allocate(bytes, STORAGE_ID);
  store<u32>(array, storage);
  store<u32>(array, length, 4);
  fillWithHoles(storage, storage + bytes);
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

export function hasElementAt(array: u32, index: u32): bool {
  return index < arrayLength(array) && load<u64>(load<u32>(array) + (index << 3)) != boxReference(HOLE);
}

export function elementAt(array: u32, index: u32): u64 {
  return hasElementAt(array, index) ? load<u64>(load<u32>(array) + (index << 3)) : boxReference(UNDEFINED);
}

export function setElementAt(array: u32, index: u32, box: u64): void {
  if (index >= arrayLength(array)) {
    exchangeHeldBox(box);
    array = resize(array, min(index, LENGTH_TOO_LARGE) + 1);
    box = exchangeHeldBox(0);
  }
  initializeElement(array, index, box);
}

/** The index must be below the array's length. */
export function initializeElement(array: u32, index: u32, box: u64): void {
  store<u64>(load<u32>(array) + (index << 3), box);
}

/** Copies elements, including holes. The ranges may overlap, and must lie inside their arrays. */
export function copyElements(target: u32, at: u32, source: u32, from: u32, count: u32): void {
  memory.copy(load<u32>(target) + (at << 3), load<u32>(source) + (from << 3), count << 3);
}

/** Returns where the array is afterwards. */
export function resize(array: u32, length: u32): u32 {
  const used = arrayLength(array) << 3;
  const needed = min(length, LENGTH_TOO_LARGE) << 3;
  const grows = needed > sizeOf(load<u32>(array));
  if (grows) array = growStorage(array, needed);
  const storage = load<u32>(array);
  fillWithHoles(storage + min(used, needed), storage + (grows ? sizeOf(storage) : used));
  store<u32>(array, length, 4);
  return array;
}

function fillWithHoles(from: u32, to: u32): void {
  for (let at = from; at < to; at += 8) store<u64>(at, boxReference(HOLE));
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
