/**
 * The garbage collector. It marks what the roots reach, and slides it to the start of the heap, so the heap
 * cannot become fragmented. It needs no memory of its own: a header's link first chains the objects that wait
 * to be scanned, and then holds the object's new address (values.ts).
 *
 * `layouts()` is a table of u32 that chains the fields which can hold a reference. It starts with one entry
 * for each id from ARRAY_ID, which is 0 if there is no such field. The lower half of an entry is twice a
 * field's offset from the header, plus 1 for a box. The upper half is the offset of the next entry, or 0.
 *
 * The loops over all objects repeat the code of `visit`, because calls would make a pause half as long again.
 * The smallest form makes those calls, and takes every object by itself.
 */
import {
  bottom,
  end,
  isWide,
  limit,
  linkShift,
  OBJECT_BYTES_MAX,
  rootsStart,
  setTop,
  strideOf,
  top,
} from "./heap";
import { rootBytesInUse } from "./roots";
import {
  ARRAY_ID,
  HEADER_BYTES,
  INDEX_ID,
  idOf,
  LINK,
  REFERENCE_TAG,
  SIZE,
  STORAGE_ID,
  UNDEFINED,
} from "./values";
import { firstWeakEntry, linkWeakEntry, WEAK_KEY, WEAK_OWNER } from "./weak";

const END_OF_CHAIN: u32 = 8;

/** The header of the next object to scan. This is 0 while references are being updated. */
let waiting: u32 = 0;
/** Only an object whose header lies in this range is marked, or gets another address. */
let rangeStart: u32 = 0;
let rangeBytes: u32 = 0;
let trimsAll: bool = false;

/** Returns the size that the storage of a growing array gets, for this many bytes of elements. */
export function roomyBytes(used: u32): u32 {
  return (used + (used >> 1) + 16) & ~7;
}

/**
 * Marks everything that the roots reach, and returns its bytes. An array that has become shorter gives up its
 * spare room here. With `isTight`, every array does.
 */
export function mark(isTight: bool): u32 {
  trimsAll = isTight;
  rangeStart = bottom();
  rangeBytes = top - bottom();
  waiting = END_OF_CHAIN;
  visitAllRoots();
  let liveBytes = scanWaiting();
  if (isDefined(HAS_WEAK_ENTRIES))
    for (waiting = END_OF_CHAIN; markWeakEntries(); waiting = END_OF_CHAIN) liveBytes += scanWaiting();
  waiting = 0;
  return liveBytes;
}

/** Marks everything that the waiting objects reach, and returns their bytes with those. */
function scanWaiting(): u32 {
  let liveBytes: u32 = 0;
  if (IS_SMALLEST) {
    while (waiting != END_OF_CHAIN) {
      const header = waiting;
      waiting = linkOf(header);
      liveBytes += strideAt(header);
      visitFields(header);
    }
    return liveBytes;
  }
  for (let next = waiting; next != END_OF_CHAIN;) {
    const header = next;
    next = linkOf(header);
    liveBytes += ((u32(load<u16>(header, SIZE)) + 15) >> 3) << 3;
    const kind = u32(load<u16>(header)) - ARRAY_ID;
    if (i32(kind) <= i32(STORAGE_ID - ARRAY_ID)) {
      if (i32(kind) < 0) continue;
      waiting = next;
      visitArrayOrStorage(header);
      next = waiting;
      continue;
    }
    let entry = load<u32>(layouts() + (kind << 2));
    if (entry == 0) continue;
    for (; ; entry = load<u32>(layouts() + (entry >> 16))) {
      const at = header + ((entry << 16) >> 17);
      if (entry << 31 == 0 || load<u32>(at, 4) == REFERENCE_TAG) {
        const child = load<u32>(at) - HEADER_BYTES;
        if (child - bottom() < rangeBytes && load<u16>(child, LINK) == 0) {
          setLink(child, next);
          next = child;
        }
      }
      if (entry >> 16 == 0) break;
    }
  }
  return liveBytes;
}

/**
 * Moves the marked objects together, but leaves `gapBytes` free where the address `gapAt` was. That must be
 * the start of the heap, or the end of a marked object. The caller must fill the gap.
 */
export function compact(gapAt: u32, gapBytes: u32): void {
  if (IS_SMALLEST) return compactOneByOne(gapAt, gapBytes);
  rangeStart = top;
  const gap = assignAddresses(bottom(), gapAt, bottom());
  const newTop = assignAddresses(gapAt, top, gap + gapBytes);
  if (gapBytes != 0) rangeStart = min(rangeStart, gapAt);
  rangeBytes = top - rangeStart;
  visitAllRoots();
  if (isDefined(HAS_WEAK_ENTRIES)) updateWeakEntries();
  // If all garbage lies above the live objects, none of them moves.
  if (SAVES_FLASH || rangeStart != newTop) updateObjects();
  slide();
  // The C library copies overlapping ranges upwards byte by byte, so these pieces do not overlap.
  for (let from = newTop - gapBytes; gapBytes != 0 && from > gap;) {
    const bytes = min(gapBytes, from - gap);
    from -= bytes;
    memory.copy(from + gapBytes, from, bytes);
  }
  setTop(newTop);
}

/** Makes each array of keys a plain array again, so that the next collection frees its index (keys.ts). */
export function dropIndexes(): void {
  for (let header = bottom(); header < top; header += strideOf(load<u32>(header, SIZE))) {
    if (load<u16>(header) != ARRAY_ID || load<u32>(header, SIZE) == 8) continue;
    const at = header + HEADER_BYTES + 8;
    if (load<u32>(at) != UNDEFINED && idOf(load<u32>(at)) != INDEX_ID) continue;
    store<u32>(header, 8, SIZE);
    // The place of the attachment becomes the header of an empty object that nothing refers to.
    store<u64>(at, 0);
  }
}

/** Marks an object in the first phase, and returns its new address in the second. */
export function visit(reference: u32): u32 {
  const header = reference - HEADER_BYTES;
  if (IS_SMALLEST ? header < bottom() || header >= top : header - rangeStart >= rangeBytes) return reference;
  const link = linkOf(header);
  if (waiting == 0) return link;
  if (link == 0) {
    setLink(header, waiting);
    waiting = header;
  }
  return reference;
}
export function visitBox(box: u64): u64 {
  return u32(box >> 32) == REFERENCE_TAG ? ((box >> 32) << 32) | visit(u32(box)) : box;
}
export function visitAt(address: u32): void {
  store<u32>(address, visit(load<u32>(address)));
}

/** Visits a field in which the SDK's objects of one class keep a string or an array of the app. */
export function visitSdkField(id: u32, offset: usize): void {
  for (let header = limit(); header < end(); header += strideOf(load<u32>(header, SIZE)))
    if (load<u32>(header) == id) visitAt(header + HEADER_BYTES + u32(offset));
}

function linkOf(header: u32): u32 {
  return u32(load<u16>(header, LINK)) << linkShift();
}
function setLink(header: u32, address: u32): void {
  store<u16>(header, address >> linkShift(), LINK);
}

function visitAllRoots(): void {
  visitRoots();
  for (let frame = rootsStart(); frame < rootsStart() + rootBytesInUse; frame += load<u16>(frame)) {
    const boxes = frame + load<u16>(frame, 2);
    for (let at = frame + 4; at < boxes; at += 4) visitAt(at);
    visitBoxes(boxes, frame + load<u16>(frame));
  }
}

/** Marks the entries whose map and key are alive. Returns whether it found one that was not marked yet. */
function markWeakEntries(): bool {
  let hasMarked = false;
  for (let entry = firstWeakEntry; entry != 0; entry = load<u32>(entry)) {
    if (isAlive(entry) || !isAlive(load<u32>(entry, WEAK_OWNER)) || !isAlive(load<u32>(entry, WEAK_KEY)))
      continue;
    visit(entry);
    hasMarked = true;
  }
  return hasMarked;
}

/** Removes the entries that are not marked, and links the others by the addresses that they will have. */
function updateWeakEntries(): void {
  let before: u32 = 0;
  for (let entry = firstWeakEntry; entry != 0; entry = load<u32>(entry)) {
    if (!isAlive(entry)) continue;
    linkWeakEntry(before, visit(entry));
    before = entry;
  }
  linkWeakEntry(before, 0);
}

/** Whether an object is marked, or lies where this collection frees nothing. */
function isAlive(reference: u32): bool {
  const header = reference - HEADER_BYTES;
  return header - rangeStart >= rangeBytes || linkOf(header) != 0;
}

/** What an array's storage gives up becomes an object that nothing refers to. */
function trim(array: u32): void {
  const storage = load<u32>(array);
  const used = load<u32>(array, 4) << 3;
  const size = u32(load<u16>(storage - HEADER_BYTES, SIZE));
  if (!IS_SMALLEST && size == used) return;
  const kept = trimsAll ? used : roomyBytes(used);
  if (kept >= size) return;
  store<u16>(storage - HEADER_BYTES, kept, SIZE);
  store<u32>(storage + kept, size - kept - HEADER_BYTES, SIZE);
}

/**
 * Notes in each marked object of a range where it goes, and returns the address after the last. Each run of
 * garbage becomes one object, which the later passes skip in one step.
 */
function assignAddresses(from: u32, to: u32, target: u32): u32 {
  for (let header = from; header < to;) {
    const word = load<u32>(header, SIZE);
    if (word >> 16 != 0) {
      setLink(header, target + HEADER_BYTES);
      const stride = (word + 15) & 0xfff8;
      header += stride;
      target += stride;
      continue;
    }
    const first = header;
    for (let size = word; size >> 16 == 0; size = load<u32>(header, SIZE)) {
      if (isWide() && header - first + size > OBJECT_BYTES_MAX) break;
      header += (size + 15) & ~7;
      if (header >= to) break;
    }
    store<u32>(first, header - first - HEADER_BYTES, SIZE);
    if (first < rangeStart) rangeStart = first;
  }
  return target;
}

function updateObjects(): void {
  const to = top;
  const start = rangeStart;
  for (let next = bottom(); next < to;) {
    const header = next;
    const kind = u32(load<u16>(header)) - ARRAY_ID;
    const word = load<u32>(header, SIZE);
    next += (word + 15) & 0xfff8;
    if (word >> 16 == 0) continue;
    if (i32(kind) <= i32(STORAGE_ID - ARRAY_ID)) {
      if (i32(kind) >= 0) visitArrayOrStorage(header);
      continue;
    }
    let entry = load<u32>(layouts() + (kind << 2));
    if (entry == 0) continue;
    for (; ; entry = load<u32>(layouts() + (entry >> 16))) {
      const at = header + ((entry << 16) >> 17);
      if (entry << 31 == 0 || load<u32>(at, 4) == REFERENCE_TAG) {
        const child = load<u32>(at) - HEADER_BYTES;
        if (child >= start && child < to) store<u32>(at, linkOf(child));
      }
      if (entry >> 16 == 0) break;
    }
  }
}

/** Clears the links, and moves each run of marked objects down in one piece. */
function slide(): void {
  const to = top;
  let target = bottom();
  for (let header = target; header < to;) {
    const first = header;
    let word: u32 = 0;
    do {
      word = load<u32>(header, SIZE);
      if (word >> 16 == 0) break;
      store<u16>(header, 0, LINK);
      header += (word + 15) & 0xfff8;
    } while (header < to);
    if (target != first) memory.copy(target, first, header - first);
    target += header - first;
    header += (word + 15) & 0xfff8;
  }
}

function compactOneByOne(gapAt: u32, gapBytes: u32): void {
  let target = bottom();
  let gap = target;
  for (let header = target; header < top; header += strideAt(header)) {
    if (linkOf(header) == 0) continue;
    let moved = target + HEADER_BYTES;
    target += strideAt(header);
    if (header < gapAt) gap = target;
    else moved += gapBytes;
    setLink(header, moved);
  }
  visitAllRoots();
  if (isDefined(HAS_WEAK_ENTRIES)) updateWeakEntries();
  for (let header = bottom(); header < top; header += strideAt(header))
    if (linkOf(header) != 0) visitFields(header);
  target = bottom();
  for (let header = target; header < top;) {
    const stride = strideAt(header);
    if (linkOf(header) != 0) {
      setLink(header, 0);
      if (target != header) memory.copy(target, header, stride);
      target += stride;
    }
    header += stride;
  }
  setTop(target + gapBytes);
  if (gapBytes != 0) memory.copy(gap + gapBytes, gap, target - gap);
}

function strideAt(header: u32): u32 {
  return strideOf(load<u16>(header, SIZE));
}

function visitFields(header: u32): void {
  const kind = i32(load<u16>(header)) - i32(ARRAY_ID);
  if (kind < 0) return;
  if (kind <= i32(STORAGE_ID - ARRAY_ID)) return visitArrayOrStorage(header);
  let offset = u32(kind) << 2;
  do {
    const entry = load<u32>(layouts() + offset);
    if (entry == 0) return;
    const at = header + ((entry << 16) >> 17);
    if (entry << 31 == 0 || load<u32>(at, 4) == REFERENCE_TAG) visitAt(at);
    offset = entry >> 16;
  } while (offset != 0);
}

function visitArrayOrStorage(header: u32): void {
  const object = header + HEADER_BYTES;
  if (load<u16>(header) == STORAGE_ID) return visitBoxes(object, object + load<u16>(header, SIZE));
  if (waiting != 0) trim(object);
  visitAt(object);
  if (isDefined(HAS_ATTACHMENTS) && load<u16>(header, SIZE) > 8) visitAt(object + 8);
}

function visitBoxes(from: u32, to: u32): void {
  for (let at = from; at < to; at += 8) {
    if (load<u32>(at, 4) != REFERENCE_TAG) continue;
    if (IS_SMALLEST) {
      visitAt(at);
      continue;
    }
    const child = load<u32>(at) - HEADER_BYTES;
    if (child - rangeStart >= rangeBytes) continue;
    if (waiting == 0) store<u32>(at, linkOf(child));
    else if (load<u16>(child, LINK) == 0) {
      setLink(child, waiting);
      waiting = child;
    }
  }
}
