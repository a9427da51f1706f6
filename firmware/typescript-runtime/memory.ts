/**
 * The allocator. It hands out memory from the bottom up (heap.ts), and decides when to collect. Any
 * allocation can move every object of the app, so a function of the runtime that needs a reference afterwards
 * passes it through `reserve`.
 */
import { announce } from "../sdk/announce";
import { compact, dropIndexes, mark, roomyBytes, visit, visitBox } from "./collector";
import { fail, failOutOfMemory, site } from "./failure";
import { bottom, isWide, limit, lowerLimit, OBJECT_BYTES_MAX, openHeap, setTop, strideOf, top } from "./heap";
import { allowanceBytes, noteLiveData, reportHeapSize } from "./usage";
import { HEADER_BYTES, idOf, rarely, SIZE, STORAGE_ID, STRING_ID, sizeOf } from "./values";

const PAGE_BYTES: u32 = 65_536;
/** As in boards/toolchain/rehearsal/form.ts. */
const HEAP_GROWS: u32 = 0;

/** A collection that frees too little is repeated with the next of these efforts. */
const USUAL: u32 = 0;
const TRIMS_ARRAYS: u32 = 1;
const DROPS_INDEXES: u32 = 2;

export let isSetupOver: bool = false;
/** An allocation that would end above this address collects first. */
let dueTop: u32 = 0;
let collectedTop: u32 = 0;
/** These are roots for the runtime itself. */
let held: u32 = 0;
let heldBox: u64 = 0;
/** Only one variable or field holds this string, so it may grow in place (`appendUnit` in strings.ts). */
export let growingText: u32 = 0;
/** With COLLECTS_ALWAYS, each collection begins the heap with another amount of padding. */
let paddingBytes: u32 = 0;

/** Returns an object whose contents are zero. If the live data leaves no room for it, the app stops. */
export function allocate(bytes: u32, id: u32): u32 {
  const object = allocateUncleared(bytes, id);
  // Without a heap, memory is never used twice, so it is still zero.
  if (HEAP_BYTES == 0) return object;
  if (IS_SMALLEST || bytes > 16) clear(object, object + bytes);
  else if (bytes > 0) {
    store<u64>(object, 0);
    if (bytes > 8) store<u64>(object, 0, 8);
  }
  return object;
}

/** Writes zeros, in steps of 8 bytes. */
export function clear(from: u32, to: u32): void {
  for (; !IS_SMALLEST && from + 24 < to; from += 32) {
    store<u64>(from, 0);
    store<u64>(from, 0, 8);
    store<u64>(from, 0, 16);
    store<u64>(from, 0, 24);
  }
  for (; from < to; from += 8) store<u64>(from, 0);
}

/** The caller must set every reference in the object before anything else allocates. */
export function allocateUncleared(bytes: u32, id: u32): u32 {
  checkSize(bytes);
  const stride = (bytes + 15) & ~7;
  if (HEAP_BYTES == 0) openHeap();
  let header = top;
  if (HEAP_BYTES != 0 && header + stride > dueTop) {
    rarely();
    makeRoom(stride);
    header = top;
  }
  claim(header + stride);
  store<u32>(header, HEAP_BYTES == 0 ? id : id | (site << 16));
  store<u32>(header, bytes, SIZE);
  return header + HEADER_BYTES;
}

/** Makes sure that the next `bytes` are allocated without a collection. Returns where `reference` is then. */
export function reserve(bytes: u32, reference: u32): u32 {
  if (HEAP_BYTES == 0 || top + bytes <= dueTop) return reference;
  rarely();
  held = reference;
  makeRoom(bytes);
  return release();
}

/** Works like `reserve` for something that the app can do without. `bytesUntilDue` says whether it fits. */
export function reserveIfFree(bytes: u32, reference: u32): u32 {
  if (HEAP_BYTES == 0 || top + bytes <= dueTop) return reference;
  held = reference;
  finishCollection(collectFor(bytes, TRIMS_ARRAYS) ? bytes : 0);
  return release();
}

/** Returns how many bytes can be allocated before the next collection. */
export function bytesUntilDue(): u32 {
  return HEAP_BYTES == 0 ? PAGE_BYTES : fitting(max(dueTop, top) - top);
}

export function setGrowingText(text: u32): void {
  growingText = text;
}

/** Returns a string of one code unit for a line of the app, or 0 if a collection is due. The caller sets the unit. */
export function beginGrowingText(line: u32): u32 {
  const header = top;
  if (header + 16 > dueTop) return 0;
  setTop(header + 16);
  store<u32>(header, STRING_ID | ((line != 0 ? line : site) << 16));
  store<u32>(header, 2, SIZE);
  growingText = header + HEADER_BYTES;
  return growingText;
}

/** Gives an object 8 more bytes if it is the last one, and no collection is due. Returns whether it has. */
export function extendIfLast(object: u32, bytes: u32): bool {
  if (object + bytes != top || top + 8 > dueTop || (isWide() && bytes >= OBJECT_BYTES_MAX)) return false;
  setTop(top + 8);
  return true;
}

/** Keeps a value up to date during collections, and returns the one that was kept before. */
export function exchangeHeldBox(box: u64): u64 {
  const before = heldBox;
  heldBox = box;
  return before;
}

export function visitHeld(): void {
  held = visit(held);
  heldBox = visitBox(heldBox);
}

/**
 * Gives an array a storage of at least `needed` bytes, and returns where the array is then. The caller must
 * fill what lies beyond the array's length before anything else allocates.
 */
export function growStorage(array: u32, needed: u32): u32 {
  const storage = load<u32>(array);
  const used = load<u32>(array, 4) << 3;
  const wanted = max(needed, fitting(roomyBytes(used)));
  checkSize(needed);
  const isLast = (!IS_SMALLEST || HEAP_BYTES == 0) && storage + sizeOf(storage) == top;
  if (HEAP_BYTES != 0 && (isLast ? storage + needed : top + HEADER_BYTES + wanted) > dueTop)
    return growInCollection(array, needed, wanted);
  if (isLast) {
    const size = storage + wanted <= dueTop ? wanted : needed;
    claim(storage + size);
    store<u32>(storage - HEADER_BYTES, size, SIZE);
  } else {
    const larger = allocateUncleared(wanted, STORAGE_ID);
    memory.copy(larger, storage, used);
    store<u32>(array, larger);
  }
  if (HEAP_BYTES != 0) noteSite(load<u32>(array));
  return array;
}

/** Collects unless nothing was allocated since the last collection. */
export function collectIfAllocated(): void {
  if (HEAP_BYTES != 0 && top != collectedTop) makeRoom(0);
}

/** Leaves nothing but live data in the heap, and returns its end. Tests call this between callbacks. */
export function heap_collect(): u32 {
  collect(TRIMS_ARRAYS);
  finishCollection(0);
  return top;
}

export function endSetup(): void {
  if (HEAP_BYTES == 0) openHeap();
  isSetupOver = true;
  if (HEAP_BYTES == 0) return;
  makeRoom(0);
  reportHeapSize();
}

/**
 * Takes the place of AssemblyScript's `__new`, which creates the SDK's objects. The SDK's arguments must not
 * move during its call, so the generated code has collected before it.
 */
export function allocateForSdk(bytes: usize, id: u32): usize {
  if (isSetupOver) unreachable();
  if (HEAP_BYTES == 0) return allocate(u32(bytes), id);
  openHeap();
  const stride = strideOf(u32(bytes));
  requireRoom(stride);
  lowerLimit(stride);
  const header = limit();
  dueTop = min(dueTop, header);
  memory.fill(header, 0, stride);
  store<u32>(header, id);
  store<u32>(header, u32(bytes), SIZE);
  return header + HEADER_BYTES;
}
/** Takes the place of AssemblyScript's `__alloc`. */
export function allocateBytesForSdk(bytes: usize): usize {
  return allocateForSdk(bytes, 0);
}

/** Empties the frame of an async function that has continued, so that it keeps nothing alive. */
export function clearFrame(frame: u32): void {
  memory.fill(frame, 0, sizeOf(frame));
}

/** In a smaller memory, such an object would not fit anyway. */
function checkSize(bytes: u32): void {
  // This test is decided before the optimizer runs, so the message takes no memory either.
  if (IS_SMALLEST && u32(MEMORY_BYTES) <= PAGE_BYTES) return;
  if (isWide() && bytes > OBJECT_BYTES_MAX) fail(changetype<u32>("a string or an array exceeds 64 KB"));
}

function fitting(bytes: u32): u32 {
  return isWide() ? min(bytes, OBJECT_BYTES_MAX) : bytes;
}

function claim(end: u32): void {
  // Without a heap, only setup() allocates, and the build has run it and has reported what does not fit.
  if (HEAP_BYTES == 0) {
    announce(HEAP_GROWS, end);
    if (end > u32(MEMORY_BYTES)) unreachable();
  }
  setTop(end);
}

function makeRoom(bytes: u32): void {
  collectFor(bytes, greatestEffort());
  requireRoom(bytes);
  finishCollection(bytes);
}

/** Returns whether so many bytes are free afterwards. */
function collectFor(bytes: u32, effortMax: u32): bool {
  openHeap();
  for (let effort = USUAL; effort <= effortMax; effort += 1) {
    collect(effort);
    if (top + bytes <= limit()) return true;
  }
  return false;
}

function greatestEffort(): u32 {
  return isDefined(HAS_ATTACHMENTS) && !IS_SMALLEST ? DROPS_INDEXES : TRIMS_ARRAYS;
}

function markWith(effort: u32): u32 {
  if (isDefined(HAS_ATTACHMENTS) && !IS_SMALLEST && effort == DROPS_INDEXES) dropIndexes();
  return mark(effort != USUAL);
}

function collect(effort: u32): void {
  const liveBytes = markWith(effort);
  if (COLLECTS_ALWAYS) {
    // Every object moves, so a reference that the collector was not shown goes wrong at once.
    paddingBytes = 256 + ((paddingBytes + 8) & 255);
    if (effort != USUAL || bottom() + paddingBytes + liveBytes > limit()) paddingBytes = 0;
  }
  compact(bottom(), paddingBytes);
  if (paddingBytes == 0) return;
  memory.fill(bottom(), 0, paddingBytes);
  store<u32>(bottom(), paddingBytes - HEADER_BYTES, SIZE);
}

/**
 * A string, or the storage of an array, grows into a gap that the collector leaves behind it, so it never has
 * to exist twice. The sizes must be multiples of 8.
 */
export function growInCollection(object: u32, needed: u32, wanted: u32): u32 {
  checkSize(needed);
  wanted = fitting(wanted);
  held = object;
  for (let effort = USUAL; ; effort += 1) {
    const freeBytes = limit() - bottom() - markWith(effort);
    const storage = heldContents();
    const size = (u32(load<u16>(storage - HEADER_BYTES, SIZE)) + 7) & ~7;
    const missing = needed - size;
    // Spare room in one array must not crowd out everything else.
    const added = missing > freeBytes ? 0 : max(missing, min(wanted - size, (freeBytes >> 2) & ~7));
    compact(storage + size, added);
    store<u32>(heldContents() - HEADER_BYTES, size + added, SIZE);
    if (added != 0) break;
    if (effort == greatestEffort()) failOutOfMemory(missing, freeBytes);
  }
  noteSite(heldContents());
  finishCollection(0);
  return release();
}

function heldContents(): u32 {
  return idOf(held) == STRING_ID ? held : load<u32>(held);
}

function finishCollection(reservedBytes: u32): void {
  collectedTop = top;
  // Another string may have moved to that address.
  if (isDefined(HAS_GROWING_TEXT)) growingText = 0;
  noteLiveData(reservedBytes);
  dueTop = top + reservedBytes + (COLLECTS_ALWAYS ? 0 : allowanceBytes(reservedBytes));
}

function requireRoom(bytes: u32): void {
  if (top + bytes > limit()) failOutOfMemory(bytes, limit() - top);
}

/** A storage counts as allocated by the line that made it grow last. */
function noteSite(storage: u32): void {
  store<u16>(storage - HEADER_BYTES, site, 2);
}

function release(): u32 {
  const reference = held;
  held = 0;
  return reference;
}
