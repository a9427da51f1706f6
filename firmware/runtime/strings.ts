/** Strings. They consist of UTF-16 code units, as in JavaScript and AssemblyScript. */
import { strideOf } from "./heap";
import { allocate, reserve } from "./memory";
import { FALSE, NULL, STRING_ID, sizeOf, TRUE } from "./values";

const LENGTH_TOO_LARGE: u32 = 0x100_0000;

export function newString(length: u32): u32 {
  return allocate(min(length, LENGTH_TOO_LARGE) << 1, STRING_ID);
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
  memory.copy(target + (index << 1), piece, sizeOf(piece));
  return index + (sizeOf(piece) >> 1);
}

export function substring(text: u32, from: u32, to: u32): u32 {
  if (to <= from) return changetype<u32>("");
  if ((to - from) << 1 == sizeOf(text)) return text;
  text = reserve(strideOf((to - from) << 1), text);
  const part = newString(to - from);
  memory.copy(part, text + (from << 1), (to - from) << 1);
  return part;
}

export function isStringAt(text: u32, index: u32, piece: u32): bool {
  if (index > sizeOf(text) >> 1 || (index << 1) + sizeOf(piece) > sizeOf(text)) return false;
  for (let at: u32 = 0; at < sizeOf(piece); at += 2)
    if (load<u16>(text + (index << 1) + at) != load<u16>(piece + at)) return false;
  return true;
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
  let length = u32(isNegative) + 1;
  for (let rest = magnitude; rest >= 10; rest /= 10) length += 1;
  const text = newString(length);
  for (let rest = magnitude; length > 0; rest /= 10) setCodeUnit(text, --length, 0x30 + (rest % 10));
  if (isNegative) setCodeUnit(text, 0, 0x2d);
  return text;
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
