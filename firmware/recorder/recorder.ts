/**
 * The flight recorder. The build links these functions into an app, between it and the system
 * (boards/toolchain/recorder/link.ts). They are WebAssembly like the app, so they record the same on every processor.
 *
 * A replay needs a snapshot of the app, and every input since. A fresh snapshot has no history behind it, so the recorder keeps two
 * generations. When the newer has filled its half of the memory, the older goes, and a third begins:
 *
 *   | snapshot, inputs | snapshot, inputs | reserve |
 *
 * That happens between two callbacks, where there is no stack to save. The reserve is for the callback that passes the limit.
 * If two snapshots do not fit, there is only one generation.
 *
 * This module must have neither globals nor static data, because only its functions are linked.
 */
import {
  APP_DATA,
  BUILD,
  CURSOR,
  HASH,
  HEADER_BYTES,
  IMPORTS_MAX,
  IS_HELD,
  IS_IN_CALLBACK,
  MAGIC,
  NEEDED_BYTES,
  PREVIOUS,
  RECORDING,
  STATE,
  STATUS,
} from "./layout";

/** These are addresses of the recorder's variables. */
const GENERATION: usize = STATUS + 24;
const DUE: usize = STATUS + 28;
const END: usize = STATUS + 32;
const MEMORY_END: usize = STATUS + RECORDING;
const HOST_CALL: usize = STATUS + 40;
const CALLBACKS_TO_WAIT: usize = STATUS + 44;

/** The states, and the first bytes of the records, are those of protocols/recording.ts. */
const RUNNING: u8 = 0;
const FULL: u8 = 1;
const TOO_LARGE: u8 = 2;
const MOVING: u8 = 3;
const OFF: u8 = 4;
const ENTER: u32 = 0xf0;
const LEAVE: u32 = 0xf8;
const WRITE: u32 = 0xf9;
const COLLECT: u32 = 0xfa;
const SNAPSHOT: u32 = 0xfb;

/** No record is longer than this, apart from the bytes of a write and a snapshot. */
const RECORD_BYTES_MAX: u32 = 12;
/** A snapshot that did not fit is tried again after so many callbacks. */
const RETRY_CALLBACKS: u32 = 1024;
/** As in firmware/sdk/host.ts. */
const HOST_CALL_BYTES: i32 = 80;

export function begin(build: u32, end: u32, memoryEnd: u32): void {
  if (state() == OFF) return;
  store<u32>(STATUS, build, BUILD);
  store<u32>(END, end);
  store<u32>(MEMORY_END, memoryEnd);
  store<u32>(GENERATION, records());
  store<u32>(DUE, records() + half());
  commit(records());
  store<u32>(STATUS, MAGIC);
}

export function enter(kind: u32, first: u32, second: u32): void {
  store<u8>(STATUS, 1, IS_IN_CALLBACK);
  store<u32>(STATUS, 0, HASH);
  const at = open(ENTER + kind, 0);
  if (at != 0) commit(putWord(putWord(at, first), second));
}

/** The hash of all that the app has passed to the system lets a replay check itself. */
export function leave(status: u32): void {
  mix(status);
  const at = open(LEAVE, 0);
  store<u8>(STATUS, 0, IS_IN_CALLBACK);
  if (at == 0) return;
  const hash = load<u32>(STATUS, HASH);
  store<u8>(at, <u8>(hash >> 16));
  store<u8>(at, <u8>(hash >> 24), 1);
  commit(at + 2);
}

/** Most results are the same as the import's previous one, or near it. */
export function noteCall(index: u32, argumentHash: u32, result: i64): void {
  mix(argumentHash);
  const previous = PREVIOUS + 8 * index;
  const change = result - load<i64>(previous);
  const at = open(change == 0 ? index : IMPORTS_MAX + index, 0);
  if (at == 0) return;
  store<i64>(previous, result);
  commit(change == 0 ? at : putNumber(at, change));
}

/** Notes bytes that the system has written into the app's memory. A negative length is a status. */
export function noteWrite(address: u32, length: i32): void {
  const memoryEnd = load<u32>(MEMORY_END);
  if (length <= 0 || address > memoryEnd || <u32>length > memoryEnd - address) return;
  let at = open(WRITE, length);
  if (at == 0) return;
  at = putWord(putWord(at, address), length);
  memory.copy(at, address, length);
  commit(at + length);
}

/** The C program around a component can change the block of a call, and the bytes that the block names. */
export function noteHostCall(call: u32): void {
  if (call == 0 || call + HOST_CALL_BYTES > load<u32>(MEMORY_END)) return;
  noteWrite(call, HOST_CALL_BYTES);
  noteWrite(load<u32>(call, 32), load<i32>(call, 36));
}
export function noteHostListener(call: u32): void {
  store<u32>(HOST_CALL, call);
}
export function noteCallFromHost(isFromHost: bool): void {
  if (isFromHost) noteHostCall(load<u32>(HOST_CALL));
}

/** Processors disagree about the bits of a NaN, so all NaNs have one hash. */
export function hashOfFloat(bits: u64): u32 {
  const high = <u32>(bits >> 32);
  return (high & 0x7fff_ffff) > 0x7ff0_0000 ? 1 : high ^ <u32>bits;
}

/** Returns whether a snapshot follows. An app with a heap collects its garbage first, and the replay must do the same. */
export function wantsSnapshot(): bool {
  if (state() == OFF || load<u8>(STATUS, IS_HELD) != 0) return false;
  if (state() == RUNNING && cursor() < load<u32>(DUE)) return false;
  if (state() == TOO_LARGE) {
    store<u32>(CALLBACKS_TO_WAIT, load<u32>(CALLBACKS_TO_WAIT) - 1);
    return load<u32>(CALLBACKS_TO_WAIT) == 0;
  }
  const at = open(COLLECT, 0);
  if (at != 0) commit(at);
  return true;
}

/** Drops the older generation, or both if the newer has a gap. */
export function beginSnapshot(): void {
  const generation = load<u32>(GENERATION);
  const kept = state() == RUNNING ? cursor() - generation : 0;
  setState(MOVING);
  memory.copy(records(), generation, kept);
  store<u32>(GENERATION, records() + kept);
  commit(put(records() + kept, SNAPSHOT));
}

export function noteGlobal(value: i64): void {
  const at = cursor();
  commit(at + RECORD_BYTES_MAX > load<u32>(END) ? at + RECORD_BYTES_MAX : putNumber(at, value));
}

/** The heap is free from `top` to `limit`. Returns true if the snapshot must be taken again, without the older generation. */
export function endSnapshot(top: u32, limit: u32): bool {
  const end = load<u32>(END);
  const generation = load<u32>(GENERATION);
  // The garbage becomes zeros, as it does in a replay.
  for (let address = top; address < limit; address += 8) store<u64>(address, 0);
  let at = pack(cursor(), APP_DATA, top);
  at = pack(putZeros(at, limit - top), limit, load<u32>(MEMORY_END));
  const snapshotBytes = at - generation;
  store<u32>(STATUS, snapshotBytes, NEEDED_BYTES);
  if (at + 2 * reserve() > end) {
    if (generation != records()) return true;
    store<u32>(CALLBACKS_TO_WAIT, RETRY_CALLBACKS);
    commit(records());
    setState(TOO_LARGE);
    return false;
  }
  const last = end - reserve();
  store<u32>(DUE, snapshotBytes + reserve() > half() ? last : min(generation + half(), last));
  memory.fill(PREVIOUS, 0, 8 * IMPORTS_MAX);
  commit(at);
  setState(RUNNING);
  return false;
}

/** Most of an app's memory is zero. Each 8 bytes become a mask of those that are not, followed by them. */
function pack(at: usize, from: usize, to: usize): usize {
  const last = load<u32>(END) - RECORD_BYTES_MAX;
  while (from < to) {
    const start = from;
    while (from < to && (load<u32>(from) | load<u32>(from, 4)) == 0) from += 8;
    at = putZeros(at, from - start);
    if (from == to) break;
    const maskAt = at++;
    let mask: u32 = 0;
    for (let bit: u32 = 1; bit < 256; bit <<= 1) {
      const byte = load<u8>(from++);
      if (byte == 0) continue;
      mask |= bit;
      if (maskAt <= last) store<u8>(at, byte);
      at += 1;
    }
    if (maskAt <= last) store<u8>(maskAt, <u8>mask);
  }
  return at;
}

/** The mask 0 is followed by the count of such groups. */
function putZeros(at: usize, bytes: u32): usize {
  if (bytes == 0) return at;
  return at + RECORD_BYTES_MAX > load<u32>(END) ? at + 2 : putWord(put(at, 0), bytes >> 3);
}

/** Begins a record, and returns the address behind its first byte. Returns 0 if nothing is recorded. */
function open(first: u32, moreBytes: u32): usize {
  if (state() != RUNNING) return 0;
  if (cursor() + RECORD_BYTES_MAX + moreBytes <= load<u32>(END)) return put(cursor(), first);
  setState(FULL);
  return 0;
}

/** A record counts only when it is whole, because the watchdog can stop the app anywhere. */
function commit(at: usize): void {
  store<u32>(STATUS, <u32>at, CURSOR);
}

function put(at: usize, byte: u32): usize {
  store<u8>(at, <u8>byte);
  return at + 1;
}
function putWord(at: usize, word: u32): usize {
  for (; word >= 128; word >>= 7) at = put(at, word | 128);
  return put(at, word);
}
/** The lowest bit becomes the sign, so that a small negative number is short too. */
function putNumber(at: usize, number: i64): usize {
  let bits = <u64>((number << 1) ^ (number >> 63));
  for (; bits >> 32 != 0; bits >>= 7) at = put(at, <u32>bits | 128);
  return putWord(at, <u32>bits);
}

function mix(word: u32): void {
  store<u32>(STATUS, (rotl<u32>(load<u32>(STATUS, HASH), 5) ^ word) * 0x9e37_79b1, HASH);
}
function records(): u32 {
  return load<u32>(MEMORY_END) + HEADER_BYTES;
}
function cursor(): u32 {
  return load<u32>(STATUS, CURSOR);
}
function state(): u8 {
  return load<u8>(STATUS, STATE);
}
function setState(next: u8): void {
  store<u8>(STATUS, next, STATE);
}
function reserve(): u32 {
  return (load<u32>(END) - records()) >> 4;
}
function half(): u32 {
  return (load<u32>(END) - records() - reserve()) >> 1;
}
