/**
 * Where things lie in the memory of an app that has a heap:
 *
 *   static data | root stack | the app's objects | free | the SDK's objects |
 *               rootsStart() bottom()            top    limit()             end()
 *
 * The collector frees and moves the app's objects. The SDK's objects stay where they are for ever, because
 * the SDK and the system keep pointers to them. In an app without a heap, all objects lie from `bottom()`.
 */
import { HEADER_BYTES } from "./values";

/** A chip keeps the app's globals in the same RAM. */
const GLOBALS_BYTES: u32 = 1024;
const PAGE_BYTES: u32 = 65_536;
/** A header has 16 bits for the size, and the collector adds the header's own bytes to it. */
export const OBJECT_BYTES_MAX: u32 = 65_520;

/** No address has more bits, because the 16 bits of a header's link count in steps of 8 bytes at most. */
const ADDRESS_BITS: u32 = 19;

/** This is 0 until the first allocation. */
export let top: u32 = 0;
let sdkBytes: u32 = 0;

export function rootsStart(): u32 {
  return (u32(__heap_base) + 7) & ~7;
}
export function bottom(): u32 {
  return rootsStart() + ROOT_BYTES;
}
export function limit(): u32 {
  return end() - sdkBytes;
}
export function end(): u32 {
  return min(bottom() + HEAP_BYTES, u32(MEMORY_BYTES) - GLOBALS_BYTES);
}
/** Returns whether addresses can need more than 16 bits. The optimizer makes a constant of it. */
export function isWide(): bool {
  return u32(MEMORY_BYTES) > PAGE_BYTES && (HEAP_BYTES == 0 || end() > OBJECT_BYTES_MAX);
}

/** Returns by how many bits an address is shifted to fit into the link of a header. */
export function linkShift(): u32 {
  if (u32(MEMORY_BYTES) > 1 << ADDRESS_BITS) ERROR("The addresses of this layout do not fit into a link.");
  return isWide() ? ADDRESS_BITS - 16 : 0;
}
/** Combines an address and a number below 4,096 into a word that no other such pair gives. */
export function pairOf(address: u32, number: u32): u32 {
  return address | (number << ADDRESS_BITS);
}

export function setTop(address: u32): void {
  top = address;
}
export function openHeap(): void {
  if (top == 0) top = bottom();
}
export function lowerLimit(bytes: u32): void {
  sdkBytes += bytes;
}
export function usedBytes(): u32 {
  return top - bottom() + sdkBytes;
}

/** Returns the bytes that an object of this size takes with its header and its padding. */
export function strideOf(bytes: u32): u32 {
  return (bytes + (HEADER_BYTES + 7)) & ~7;
}
