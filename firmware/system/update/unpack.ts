/**
 * Reads the steps of a packed chunk, whose format protocols/difference/coder.ts describes. Any bytes give steps, so
 * nothing is refused here. Wrong steps make a wrong image, which the signed digest refuses.
 */
import { UNPACKING, work } from "../update-record";

export const BYTE: u32 = 0;
export const COPY: u32 = 2;
export const END: u32 = 3;

const NUMBER_CONTEXTS: u32 = 46;
/** The first context of each group. */
const BYTES: u32 = 0;
const KINDS: u32 = 512;
const DISTANCES: u32 = KINDS + 3 * 2 * END;
const LENGTHS: u32 = DISTANCES + NUMBER_CONTEXTS;
const CONTEXTS: u32 = LENGTHS + 2 * 2 * NUMBER_CONTEXTS;
const CERTAIN: u32 = 4096;

/** It lies in the work area, because a global would take RAM in a base without updates too. The chances follow it. */
@unmanaged
class Decoder {
  /** The part of the chunk that is still to be read. */
  next: usize = 0;
  end: usize = 0;
  low: u32 = 0;
  high: u32 = 0;
  value: u32 = 0;
  lastKind: u32 = 0;
}

/** Forgets what the earlier chunks have taught. A chance is stored as its difference from one half. */
export function unpackAnew(): void {
  memory.fill(work() + UNPACKING, 0, offsetof<Decoder>() + 2 * CONTEXTS);
}

export function unpackStart(ptr: usize, length: u32): void {
  const decoder = theDecoder();
  decoder.next = ptr;
  decoder.end = ptr + length;
  // An empty range makes the first bit read four bytes.
  decoder.low = 0;
  decoder.high = 0;
}

/** `parity` is the lowest bit of the offset at which the step begins. */
export function unpackKind(parity: u32): u32 {
  const decoder = theDecoder();
  const first = KINDS + (2 * decoder.lastKind + parity) * END;
  let kind: u32 = 0;
  while (kind < END && bit(first + kind) != 0) kind += 1;
  if (kind != END) decoder.lastKind = kind;
  return kind;
}

export function unpackByte(parity: u32): u32 {
  let bits: u32 = 1;
  while (bits < 256) bits = 2 * bits + bit(BYTES + 256 * parity + bits);
  return bits - 256;
}

export function unpackDistance(): u32 {
  return number(DISTANCES);
}

export function unpackLength(parity: u32): u32 {
  return number(LENGTHS + (2 * (theDecoder().lastKind - 1) + parity) * NUMBER_CONTEXTS);
}

function theDecoder(): Decoder {
  return changetype<Decoder>(work() + UNPACKING);
}

function number(first: u32): u32 {
  let lower: u32 = 0;
  let highest: u32 = 1;
  for (let context = first; context < first + NUMBER_CONTEXTS && bit(context) != 0; context += 2) {
    lower += highest * bit(context + 1);
    highest *= 2;
  }
  return highest + lower;
}

function bit(context: u32): u32 {
  const decoder = theDecoder();
  while ((decoder.low ^ decoder.high) >> 24 == 0) {
    decoder.low <<= 8;
    decoder.high = (decoder.high << 8) | 0xff;
    decoder.value = (decoder.value << 8) | (decoder.next < decoder.end ? <u32>load<u8>(decoder.next) : 0);
    decoder.next += 1;
  }
  const place = changetype<usize>(decoder) + offsetof<Decoder>() + 2 * context;
  let chance = <u32>load<i16>(place) + CERTAIN / 2;
  const middle = decoder.low + ((decoder.high - decoder.low) >> 12) * chance;
  const isOne = decoder.value > middle;
  if (isOne) {
    decoder.low = middle + 1;
    chance -= chance >> 4;
  } else {
    decoder.high = middle;
    chance += (CERTAIN - chance) >> 4;
  }
  store<i16>(place, <i16>(chance - CERTAIN / 2));
  return isOne ? 1 : 0;
}
