/** Strings. They consist of UTF-16 code units, as in JavaScript and AssemblyScript. */
import { bottom, strideOf, top } from "./heap";
import {
  allocateUncleared,
  beginGrowingText,
  bytesUntilDue,
  exchangeHeldBox,
  extendIfLast,
  growInCollection,
  growingText,
  reserve,
  setGrowingText,
} from "./memory";
import { FALSE, HEADER_BYTES, NULL, rarely, SIZE, SPARE_ID, STRING_ID, sizeOf, TRUE } from "./values";

const LENGTH_TOO_LARGE: u32 = 0x100_0000;

/** The caller must set all its code units. */
export function newString(length: u32): u32 {
  return allocateUncleared(min(length, LENGTH_TOO_LARGE) << 1, STRING_ID);
}
export function codeUnitAt(text: u32, index: u32): u32 {
  return load<u16>(text + (index << 1));
}
/** This may be used only on a string that `newString` has just returned. */
export function setCodeUnit(text: u32, index: u32, unit: u32): void {
  store<u16>(text + (index << 1), unit);
}

/** Copies `piece` into a new string at `index`, and returns the index after it. */
export function copyString(target: u32, index: u32, piece: u32): u32 {
  const size = sizeOf(piece);
  copyUnits(target + (index << 1), piece, size);
  return index + (size >> 1);
}

/** The C library is quick only for long ranges that begin at multiples of four. */
function copyUnits(to: u32, from: u32, bytes: u32): void {
  if (IS_SMALLEST || (bytes >= 32 && (to | from) << 30 == 0)) return memory.copy(to, from, bytes);
  const last = from + bytes - 2;
  for (; from < last; from += 4) {
    store<u16>(to, load<u16>(from));
    store<u16>(to, load<u16>(from, 2), 2);
    to += 4;
  }
  if (from == last) store<u16>(to, load<u16>(from));
}

/**
 * Implements `text += piece`. `isOwned` says that `text` is a literal, or that this has returned it and
 * nothing else uses it. The result is followed by spare room, which later calls fill. That room is garbage,
 * so it never counts as live data.
 */
export function appendText(text: u32, piece: u32, isOwned: bool): u32 {
  const used = sizeOf(text);
  const size = used + sizeOf(piece);
  const filled = (size + 7) & ~7;
  const spare = text + ((used + 7) & ~7);
  const mayGrow = isOwned && text > bottom();
  let left = -1;
  if (mayGrow && spare < top && load<u16>(spare) == SPARE_ID)
    left = spare + load<u32>(spare, SIZE) - text - filled;
  if (left < 0) {
    exchangeHeldBox(piece);
    text = enlarged(text, filled + HEADER_BYTES, mayGrow);
    piece = u32(exchangeHeldBox(0));
    left = sizeOf(text) - filled - HEADER_BYTES;
  }
  store<u32>(text - HEADER_BYTES, size, SIZE);
  store<u32>(text + filled, SPARE_ID);
  store<u32>(text + filled, left, SIZE);
  copyUnits(text + used, piece, size - used);
  return text;
}

/** Returns a string of at least `needed` bytes that begins with `text`. */
function enlarged(text: u32, needed: u32, mayGrow: bool): u32 {
  if (HEAP_BYTES != 0 && mayGrow && strideOf(needed) > bytesUntilDue())
    return growInCollection(text, needed, 2 * needed);
  const bytes = max(needed, min(2 * needed + 32, bytesUntilDue() >> 1) & ~7);
  text = reserve(strideOf(bytes), text);
  const larger = allocateUncleared(bytes, STRING_ID);
  copyUnits(larger, text, sizeOf(text));
  return larger;
}

/**
 * Implements `text += String.fromCharCode(unit)`. `used` is the size that `text` had before `unit` was
 * computed, which may have appended to it too.
 */
export function appendUnit(text: u32, used: u32, unit: u32): u32 {
  if (!lengthenInPlace(text, used)) {
    rarely();
    text = lengthenSlowly(text, used);
  }
  store<u16>(text + used, unit);
  return text;
}

/** Returns a string with room for one more code unit, or 0 if that needs a copy or a collection. */
export function lengthenQuickly(text: u32, used: u32, site: u32): u32 {
  if (lengthenInPlace(text, used)) return text;
  return used == 0 ? beginGrowingText(site) : 0;
}

function lengthenInPlace(text: u32, used: u32): bool {
  if (text != growingText || sizeOf(text) != used || (used << 29 == 0 && !extendIfLast(text, used)))
    return false;
  store<u32>(text - HEADER_BYTES, used + 2, SIZE);
  return true;
}

export function lengthenSlowly(text: u32, used: u32): u32 {
  text = reserve(strideOf(used + 2), text);
  const longer = allocateUncleared(used + 2, STRING_ID);
  copyUnits(longer, text, used);
  setGrowingText(longer);
  return longer;
}

export function substring(text: u32, from: u32, to: u32): u32 {
  if (to <= from) return changetype<u32>("");
  if ((to - from) << 1 == sizeOf(text)) return text;
  text = reserve(strideOf((to - from) << 1), text);
  const part = newString(to - from);
  copyUnits(part, text + (from << 1), (to - from) << 1);
  return part;
}

export function isStringAt(text: u32, index: u32, piece: u32): bool {
  if (index > sizeOf(text) >> 1 || (index << 1) + sizeOf(piece) > sizeOf(text)) return false;
  const end = piece + sizeOf(piece);
  for (text += index << 1; piece < end; piece += 2) {
    if (load<u16>(text) != load<u16>(piece)) return false;
    text += 2;
  }
  return true;
}

/** Returns the first index from `from` on where `piece` is, or -1. `from` must not be above the length. */
export function findString(text: u32, from: u32, piece: u32): i32 {
  const size = sizeOf(piece);
  if (size == 0) return from;
  const first = load<u16>(piece);
  const last = i32(text + sizeOf(text) - size);
  for (let at = text + (from << 1); i32(at) <= last; at += 2) {
    // This loop calls nothing, so its values stay in registers.
    if (!IS_SMALLEST) while (load<u16>(at) != first && i32(at) < last) at += 2;
    if (load<u16>(at) == first && (size == 2 || isStringAt(text, (at - text) >> 1, piece)))
      return (at - text) >> 1;
  }
  return -1;
}

/** Returns the index of the next quote, backslash, control character or surrogate, or else the length. */
export function afterPlainJson(text: u32, from: u32): u32 {
  const end = text + sizeOf(text);
  let at = text + (from << 1);
  for (; at < end; at += 2) {
    const unit = u32(load<u16>(at));
    if (unit < 0x20 || unit == 0x22 || unit == 0x5c || unit >> 11 == 0x1b) break;
  }
  return (at - text) >> 1;
}

/** Returns 0 beyond the end. */
export function unitOrZero(text: u32, index: u32): u32 {
  return index << 1 < sizeOf(text) ? load<u16>(text + (index << 1)) : 0;
}

/** Returns a negative number, 0 or a positive number, by the order of the code units. */
export function compareStrings(one: u32, other: u32): i32 {
  for (let at: u32 = 0; at < min(sizeOf(one), sizeOf(other)); at += 2) {
    const difference = i32(load<u16>(one + at)) - i32(load<u16>(other + at));
    if (difference != 0) return difference;
  }
  return i32(sizeOf(one) - sizeOf(other));
}

/** Converts a string, a boolean, null or undefined to a string. */
export function referenceText(reference: u32): u32 {
  if (reference > TRUE) return reference;
  if (reference >= FALSE) return changetype<u32>(reference == TRUE ? "true" : "false");
  return changetype<u32>(reference == NULL ? "null" : "undefined");
}

export function integerText(magnitude: u32, isNegative: bool): u32 {
  const length = u32(isNegative) + digitCount(magnitude);
  const text = newString(length);
  for (let at = text + (length << 1); at > text; at -= 2) {
    const tenth = tenthOf(magnitude);
    store<u16>(at - 2, 0x30 + magnitude - 10 * tenth);
    magnitude = tenth;
  }
  if (isNegative) setCodeUnit(text, 0, 0x2d);
  return text;
}
export function digitCount(value: u32): u32 {
  let count: u32 = 1;
  for (let power: u32 = 10; value >= power && count < 10; power *= 10) count += 1;
  return count;
}

/** A multiplication is exact for small numbers, and much faster than a chip's division. */
export function tenthOf(value: u32): u32 {
  return !IS_SMALLEST && value >> 16 == 0 ? (value * 52_429) >> 19 : value / 10;
}

export function signedText(value: i32): u32 {
  return integerText(abs(value), value < 0);
}

export function longText(value: u64, radix: u32): u32 {
  let length: u32 = 1;
  for (let rest = value; rest >= radix; rest /= radix) length += 1;
  const text = newString(length);
  for (let rest = value; length > 0; rest /= radix) {
    const digit = u32(rest % radix);
    setCodeUnit(text, --length, digit + (digit < 10 ? 0x30 : 0x57));
  }
  return text;
}
