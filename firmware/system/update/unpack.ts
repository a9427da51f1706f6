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

let next: usize = 0;
let end: usize = 0;
let low: u32 = 0;
let high: u32 = 0;
let value: u32 = 0;
let lastKind: u32 = BYTE;

/** Forgets what the earlier chunks have taught. A chance is stored as its difference from one half. */
export function unpackAnew(): void {
  memory.fill(work() + UNPACKING, 0, 2 * CONTEXTS);
  lastKind = BYTE;
}

export function unpackStart(ptr: usize, length: u32): void {
  next = ptr;
  end = ptr + length;
  // An empty range makes the first bit read four bytes.
  low = 0;
  high = 0;
}

/** `parity` is the lowest bit of the offset at which the step begins. */
export function unpackKind(parity: u32): u32 {
  const first = KINDS + (2 * lastKind + parity) * END;
  let kind: u32 = 0;
  while (kind < END && bit(first + kind) != 0) kind += 1;
  if (kind != END) lastKind = kind;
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
  return number(LENGTHS + (2 * (lastKind - 1) + parity) * NUMBER_CONTEXTS);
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
  while ((low ^ high) >> 24 == 0) {
    low <<= 8;
    high = (high << 8) | 0xff;
    value = (value << 8) | (next < end ? <u32>load<u8>(next) : 0);
    next += 1;
  }
  const place = work() + UNPACKING + 2 * context;
  let chance = <u32>load<i16>(place) + CERTAIN / 2;
  const middle = low + ((high - low) >> 12) * chance;
  const isOne = value > middle;
  if (isOne) {
    low = middle + 1;
    chance -= chance >> 4;
  } else {
    high = middle;
    chance += (CERTAIN - chance) >> 4;
  }
  store<i16>(place, <i16>(chance - CERTAIN / 2));
  return isOne ? 1 : 0;
}
