/**
 * The allocator. It hands out memory from the bottom up:
 *
 *   static data | created until setup() returned | created later | free
 *               bottom                           permanentEnd    top      bottom + HEAP_BYTES
 *
 * What exists when setup() returns is permanent and never moves, so the SDK may keep pointers to it.
 * collector.ts frees and moves the rest.
 */
import { announce } from "../sdk/announce";
import { fail, failOutOfMemory } from "./failure";
import { HEADER_BYTES, sizeOf } from "./values";

/** A chip keeps the app's globals in the last of its 64 KB. Addresses must also fit into a header's link. */
const MEMORY_END: u32 = 64_512;
const PAGE_BYTES: u32 = 65_536;
/** As in boards/toolchain/rehearsal/form.ts. */
const HEAP_GROWS: u32 = 0;

export let top: u32 = 0;
/** This is 0 until setup() has returned. */
export let permanentEnd: u32 = 0;

export function bottom(): u32 {
  return (u32(__heap_base) + 7) & ~7;
}
export function limit(): u32 {
  return min(bottom() + HEAP_BYTES, MEMORY_END);
}
export function roundedSize(bytes: u32): u32 {
  return (bytes + 7) & ~7;
}
export function setTop(address: u32): void {
  top = address;
}
export function endSetup(): void {
  if (top == 0) top = bottom();
  permanentEnd = top;
}

/** Returns an object whose contents are zero. If there is no room, it stops the app. */
export function allocate(bytes: u32, id: u32): u32 {
  if (top == 0) top = bottom();
  const object = top + HEADER_BYTES;
  claim(object, bytes);
  store<u32>(object - 8, id);
  store<u32>(object - 4, bytes);
  return object;
}

/** Enlarges an object where it lies, if it is the last one. Returns whether that was possible. */
export function extend(object: u32, bytes: u32): bool {
  if (object <= permanentEnd || object + roundedSize(sizeOf(object)) != top) return false;
  claim(object, bytes);
  store<u32>(object - 4, bytes);
  return true;
}

function claim(object: u32, bytes: u32): void {
  const end = object + roundedSize(bytes);
  // Without a heap, only setup() allocates, and the build has run it and has reported what does not fit.
  if (HEAP_BYTES == 0) announce(HEAP_GROWS, end);
  else if (end > limit()) failOutOfMemory(end - top, limit() - top);
  if (end > PAGE_BYTES) unreachable();
  for (let at = top; at < end; at += 4) store<u32>(at, 0);
  top = end;
}

export function requireSetup(): void {
  if (permanentEnd != 0)
    fail(
      changetype<u32>(
        "This call of the SDK works only at the top level, or in setup() before its first await",
      ),
    );
}

/** Takes the place of AssemblyScript's `__new`, which creates the SDK's objects. They must be permanent. */
export function allocateForSdk(bytes: usize, id: u32): usize {
  if (permanentEnd != 0) unreachable();
  return allocate(u32(bytes), id);
}
/** Takes the place of AssemblyScript's `__alloc`. */
export function allocateBytesForSdk(bytes: usize): usize {
  return allocateForSdk(bytes, 0);
}
