/**
 * Arrays. An array object has the reference to its storage at +0 and its length at +4. The storage is a row
 * of boxes, and those beyond the length are holes.
 */
import { allocate, extend } from "./memory";
import { ARRAY_ID, boxReference, HOLE, STORAGE_ID, sizeOf, UNDEFINED } from "./values";

/** Nothing this long fits into memory, and multiplying it by an element's size cannot overflow. */
const LENGTH_TOO_LARGE: u32 = 0x100_0000;

export function newArray(length: u32): u32 {
  const array = allocate(8, ARRAY_ID);
  const storage = allocate(0, STORAGE_ID);
  store<u32>(array, storage);
  resize(array, length);
  return array;
}

export function newTypedArray(length: u32, shift: u32, id: u32): u32 {
  return allocate(min(length, LENGTH_TOO_LARGE) << shift, id);
}

/**
 * A view of a typed array has the reference to that array at +0, its length at +4 and its byte offset at +8.
 */
export function newView(buffer: u32, offset: u32, length: u32, id: u32): u32 {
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
  if (index >= arrayLength(array)) resize(array, min(index, LENGTH_TOO_LARGE) + 1);
  store<u64>(load<u32>(array) + (index << 3), box);
}

/** Copies elements, including holes. The ranges may overlap, and must lie inside their arrays. */
export function copyElements(target: u32, at: u32, source: u32, from: u32, count: u32): void {
  memory.copy(load<u32>(target) + (at << 3), load<u32>(source) + (from << 3), count << 3);
}

export function resize(array: u32, length: u32): void {
  let storage = load<u32>(array);
  const used = arrayLength(array) << 3;
  const needed = min(length, LENGTH_TOO_LARGE) << 3;
  let holesEnd = used;
  if (needed > sizeOf(storage)) {
    if (!extend(storage, needed)) {
      // Growing by half keeps the garbage of repeated pushes in proportion to the array.
      const larger = allocate(max(needed, (used + (used >> 1) + 16) & ~7), STORAGE_ID);
      memory.copy(larger, storage, used);
      storage = larger;
      store<u32>(array, storage);
    }
    holesEnd = sizeOf(storage);
  }
  for (let at = min(used, needed); at < holesEnd; at += 8) store<u64>(storage + at, boxReference(HOLE));
  store<u32>(array, length, 4);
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
