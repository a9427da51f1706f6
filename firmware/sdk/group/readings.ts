/**
 * The latest readings of each board. A board adds one of its own to a frame about once a second, in turn. The boards have no
 * common time, so a reading travels with its age.
 *
 *   on the line   +0 value f64   +8 the digest of its name u32   +12 age in milliseconds u32
 */
import { identity, nowMs, readClock, SIZE_MAX } from "./node";

export const READING_BYTES: u32 = 16;

const READINGS_MAX: u32 = 4;
const SEND_EVERY_MS: u32 = 900;
const DIGESTS: usize = memory.data(4 * READINGS_MAX, 4);
/** For each reading and board: +0 value f64, +8 the time of the reading i64, as TIME_OFFSET_MS more, or 0. */
const TABLE: usize = memory.data(READINGS_MAX * SIZE_MAX * 16, 8);
/** Keeps the time of a reading above 0 if it is from before this board's start. */
const TIME_OFFSET_MS: u64 = 0x1_0000_0000;
let count: u32 = 0;
let turn: u32 = 0;
let sendAtMs: u64 = 0;

/** Returns the reading's index, or -1 if the app has too many, or already has this one. */
export function declareReading(digest: u32): i32 {
  if (count == READINGS_MAX || indexOf(digest) >= 0) return -1;
  store<u32>(DIGESTS + 4 * count, digest);
  count += 1;
  return count - 1;
}

export function recordReading(index: u32, value: f64): void {
  readClock();
  note(entryOf(index, identity.number), value, 0);
}

export function readingValue(index: u32, number: u32): f64 {
  return load<f64>(entryOf(index, number));
}

/** Returns -1 if there is no such reading. */
export function readingAgeMs(index: u32, number: u32): f64 {
  const entry = entryOf(index, number);
  readClock();
  return load<u64>(entry, 8) == 0 ? -1 : <f64>ageOf(entry);
}

/** Writes the reading whose turn it is. Returns false if none is due. */
export function writeDueReading(to: usize): bool {
  if (count == 0 || nowMs() < sendAtMs) return false;
  turn = turn + 1 < count ? turn + 1 : 0;
  const entry = entryOf(turn, identity.number);
  if (load<u64>(entry, 8) == 0) return false;
  sendAtMs = nowMs() + SEND_EVERY_MS;
  store<f64>(to, load<f64>(entry));
  store<u32>(to, load<u32>(DIGESTS + 4 * turn), 8);
  store<u32>(to, ageOf(entry), 12);
  return true;
}

export function takeReading(number: u32, from: usize): void {
  const index = indexOf(load<u32>(from, 8));
  if (index >= 0) note(entryOf(index, number), load<f64>(from), load<u32>(from, 12));
}

function note(entry: usize, value: f64, ageMs: u32): void {
  store<f64>(entry, value);
  store<u64>(entry, nowMs() + TIME_OFFSET_MS - ageMs, 8);
}

/** An age stays at 49 days. */
function ageOf(entry: usize): u32 {
  return <u32>min<u64>(nowMs() + TIME_OFFSET_MS - load<u64>(entry, 8), u32.MAX_VALUE);
}

function entryOf(index: u32, number: u32): usize {
  return TABLE + 16 * (index * SIZE_MAX + number - 1);
}

function indexOf(digest: u32): i32 {
  for (let index: u32 = 0; index < count; index += 1)
    if (load<u32>(DIGESTS + 4 * index) == digest) return index;
  return -1;
}
