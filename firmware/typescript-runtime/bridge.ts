/** Values on their way between an app and the SDK. */
import { LOG_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { callAt } from "../sdk/alarm";
import * as tardi from "../sdk/tardi";
import { Text } from "../sdk/text-buffer";
import { throwRangeError, throwTypeError } from "./exceptions";
import { allocate, isSetupOver } from "./memory";
import { codeUnitAt, longText, newString, setCodeUnit } from "./strings";
import { BIGINT_ID, sizeOf } from "./values";

const SAFE_INTEGER_MAX: f64 = 9_007_199_254_740_991;
const TWO_TO_THE_64: f64 = 18_446_744_073_709_551_616.0;
const REPLACEMENT: u32 = 0xfffd;

export function toLong(value: f64): i64 {
  if (abs(value) <= SAFE_INTEGER_MAX) return i64(value);
  if (!isNaN(value))
    throwRangeError(changetype<u32>("A 64-bit value above Number.MAX_SAFE_INTEGER must be a bigint"));
  return 0;
}
/** The SDK returns the highest u64 for a time that never comes. */
export function fromUnsignedLong(value: u64): f64 {
  return value == u64.MAX_VALUE ? Infinity : f64(value);
}

export function newBigint(value: u64): u32 {
  const bigint = allocate(8, BIGINT_ID);
  store<u64>(bigint, value);
  return bigint;
}
export function bigintText(bigint: u32, radix: u32): u32 {
  return longText(load<u64>(bigint), radix);
}
export function bigintNumber(bigint: u32): f64 {
  return f64(load<u64>(bigint));
}
/** Returns -1, 0 or 1. */
export function compareBigints(one: u32, other: u32): i32 {
  return orderOf(load<u64>(one), load<u64>(other));
}
/** Returns -1, 0 or 1, or NaN for NaN. It is exact also where the bigint has no double. */
export function compareBigintToNumber(bigint: u32, number: f64): f64 {
  if (isNaN(number)) return number;
  if (number < 0) return 1;
  if (number >= TWO_TO_THE_64) return -1;
  const order = orderOf(load<u64>(bigint), u64(number));
  return order == 0 && number != trunc(number) ? -1 : order;
}
function orderOf(one: u64, other: u64): i32 {
  return i32(one > other) - i32(one < other);
}
export function wholeNumberText(value: f64, radix: u32): u32 {
  return longText(u64(value), radix);
}
export function bigintOf(value: f64): u32 {
  return newBigint(u64(value));
}

/** Gives an array of the SDK the id of the typed array that has the same layout. */
export function adoptArray(array: u32, id: u32): u32 {
  store<u32>(array - 8, id);
  return array;
}

export function requireSetup(): void {
  if (isSetupOver)
    throwTypeError(
      changetype<u32>(
        "This call of the SDK works only at the top level, or in setup() before its first await",
      ),
    );
}

/** Calls `callback` at a time since boot, in place of the call that was asked for before. */
export function setAlarm(dueUs: f64, callback: () => void): void {
  callAt(u64(dueUs), callback);
}
export function clearAlarm(): void {
  callAt(0, null);
}

/** Encodes the code point at `index` as UTF-8. The result has the bytes from the lowest upwards. */
function encodedAt(text: u32, index: u32): u32 {
  let point = codeUnitAt(text, index);
  if (point < 0x80) return point;
  if (point < 0x800) return 0x80c0 | (point >> 6) | ((point & 63) << 8);
  if ((point & 0xf800) == 0xd800) {
    const next = (index + 1) << 1 < sizeOf(text) ? codeUnitAt(text, index + 1) : 0;
    if (point < 0xdc00 && (next & 0xfc00) == 0xdc00) {
      point = 0x10000 + ((point & 0x3ff) << 10) + (next & 0x3ff);
      const middle = (((point >> 12) & 63) << 8) | (((point >> 6) & 63) << 16);
      return 0x8080_80f0 | (point >> 18) | middle | ((point & 63) << 24);
    }
    point = REPLACEMENT;
  }
  return 0x80_80e0 | (point >> 12) | (((point >> 6) & 63) << 8) | ((point & 63) << 16);
}

/** The index of the first code unit that the last call of `encode` had no room for. */
let encodedEnd: u32 = 0;

function encode(text: u32, from: u32, buffer: usize, capacity: u32): u32 {
  let used: u32 = 0;
  for (encodedEnd = from; encodedEnd << 1 < sizeOf(text);) {
    let bytes = encodedAt(text, encodedEnd);
    let count: u32 = 1;
    for (let rest = bytes >> 8; rest != 0; rest >>= 8) count += 1;
    if (used + count > capacity) break;
    for (const end = used + count; used < end; bytes >>= 8) store<u8>(buffer + used++, bytes);
    encodedEnd += count == 4 ? 2 : 1;
  }
  return used;
}

/** Sends a log line. One that is too long for a record continues in further records. */
export function writeLog(level: u32, text: u32): void {
  const buffer = memory.data(LOG_BYTES_MAX);
  let from: u32 = 0;
  do {
    tardi.log(level, buffer, encode(text, from, buffer, LOG_BYTES_MAX));
    from = encodedEnd;
  } while (from << 1 < sizeOf(text));
}

/** Fills `scratch` with a string, for a parameter of the SDK that takes a Text. */
export function textOfString(scratch: Text, text: u32): void {
  scratch.length = encode(text, 0, changetype<usize>(scratch.bytes), scratch.bytes.length);
  if (encodedEnd << 1 < sizeOf(text))
    throwRangeError(changetype<u32>("A string for the SDK has more than 256 bytes"));
}

/** Decodes a Text. Each byte that does not begin a valid UTF-8 sequence becomes U+FFFD. */
export function stringOfText(source: Text): u32 {
  const text = newString(decode(source, 0));
  decode(source, text);
  return text;
}

/** Returns the number of code units, and writes them unless `text` is 0. */
function decode(source: Text, text: u32): u32 {
  let length: u32 = 0;
  for (let at = 0; at < source.length;) {
    let point = u32(source.at(at++));
    if (point >= 0x80) {
      let left = point < 0xc2 || point > 0xf4 ? -1 : point < 0xe0 ? 1 : point < 0xf0 ? 2 : 3;
      // These bounds of the second byte exclude overlong forms, surrogates and what lies above U+10FFFF.
      let low = point == 0xe0 ? 0xa0 : point == 0xf0 ? 0x90 : 0x80;
      let high = point == 0xed ? 0x9f : point == 0xf4 ? 0x8f : 0xbf;
      point &= 0x3f >> max(left, 0);
      for (; left > 0 && source.at(at) >= low && source.at(at) <= high; left -= 1) {
        point = (point << 6) | (source.at(at++) & 63);
        low = 0x80;
        high = 0xbf;
      }
      if (left != 0) point = REPLACEMENT;
    }
    if (point > 0xffff) {
      if (text != 0) setCodeUnit(text, length, 0xd7c0 + (point >> 10));
      length += 1;
      point = 0xdc00 | (point & 0x3ff);
    }
    if (text != 0) setCodeUnit(text, length, point);
    length += 1;
  }
  return length;
}
