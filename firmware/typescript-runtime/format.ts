/**
 * Numbers as text, with exactly the digits that JavaScript gives (ECMA-262, Number::toString and toFixed).
 */
import {
  beginDigits,
  compareRestAbove,
  compareRestBelow,
  compareRestWithHalf,
  dropMargin,
  exponentOf,
  mantissaOf,
  nextDigit,
} from "./digits";
import { digitCount, newString, referenceText, setCodeUnit, signedText, tenthOf } from "./strings";
import { boxNumber, isInteger, isNumber, simpleNumber } from "./values";

/** Most numbers are written from a fraction of 60 bits. This is its 1. */
const ONE: u64 = 0x1000_0000_0000_0000;

let count = 0;
/** The number is 0.digits × 10^point. */
let point = 0;
/** The string that is being written, and the index of its next character. */
let text: u32 = 0;
let written: u32 = 0;

/** Converts any value other than an object to a string. */
export function primitiveText(box: u64): u32 {
  if (isInteger(box)) return signedText(i32(box));
  if (!isNumber(box)) return referenceText(u32(box));
  const value = simpleNumber(box);
  if (IS_SMALLEST || !findQuickly(value, -1)) {
    if (value == 0) return signedText(0);
    if (!isFinite(value)) return changetype<u32>(isNaN(value) ? "NaN" : value < 0 ? "-Infinity" : "Infinity");
    findShortest(value);
  }
  return point > 21 || point < -5 ? exponential(value, count) : positional(value, max(count - point, 0));
}

export function fixedText(value: f64, decimals: i32): u32 {
  if (!IS_SMALLEST && findQuickly(value, decimals)) return positional(value, decimals);
  if (!(abs(value) < 1e21)) return primitiveText(boxNumber(value));
  begin(value);
  roundTo(value, point + decimals);
  return positional(value, decimals);
}

export function precisionText(value: f64, precision: i32): u32 {
  begin(value);
  roundTo(value, precision);
  return point > precision || point < -5
    ? exponential(value, precision)
    : positional(value, precision - point);
}

/** `decimals` is -1 for as many as the number needs. */
export function exponentialText(value: f64, decimals: i32): u32 {
  if (decimals < 0 && value != 0) findShortest(value);
  else {
    begin(value);
    roundTo(value, max(decimals, 0) + 1);
  }
  return exponential(value, max(count, max(decimals, 0) + 1));
}

function begin(value: f64): void {
  const bits = reinterpret<u64>(abs(value));
  count = 0;
  point = bits == 0 ? 1 : beginDigits(mantissaOf(bits), exponentOf(bits));
}

/**
 * Finds so many decimals, or for -1 the fewest, with 64-bit integers. Returns false unless the number lies
 * between 2^-7 and 2^32, where that is exact. A number below 1 begins with zeros.
 */
function findQuickly(value: f64, decimals: i32): bool {
  const bits = reinterpret<u64>(value);
  const shift = (u32(bits >> 52) & 0x7ff) - 1016;
  if (shift > 38) return false;
  let whole = shift < 7 ? 0 : (u32(bits >> 21) | 0x8000_0000) >> (38 - shift);
  count = point = digitCount(whole);
  for (let at = count - 1; at >= 0; at -= 1) {
    const tenth = tenthOf(whole);
    store<u8>(digits() + at, whole - 10 * tenth);
    whole = tenth;
  }
  let rest = ((((bits << 12) >> 11) | (u64(1) << 53)) << shift) & (ONE - 1);
  // This is half the distance to the next double. No number of 17 digits lies exactly that far away.
  let margin: u64 = decimals < 0 ? u64(1) << shift : 0;
  for (let left = decimals; left != 0 && rest >= margin && rest + margin < ONE; left -= 1) {
    rest = (rest + (rest << 2)) << 1;
    margin = (margin + (margin << 2)) << 1;
    store<u8>(digits() + count++, u32(rest >> 60));
    rest &= ONE - 1;
  }
  const isTieDown = decimals < 0 && (digitAt(count - 1) & 1) == 0;
  if (rest >= (ONE >> 1) + u64(isTieDown)) roundUp();
  return true;
}

/** Finds the fewest digits that are read back as the same number. */
function findShortest(value: f64): void {
  begin(value);
  const bits = reinterpret<u64>(abs(value));
  // The double below a power of two is only half as far away. A tie is read as the even mantissa.
  const quartersBelow = bits << 12 == 0 && bits >> 52 > 1 ? 1 : 2;
  const tie = i32((bits & 1) == 0);
  while (true) {
    const digit = nextDigit();
    store<u8>(digits() + count++, digit);
    const fitsBelow = compareRestBelow(quartersBelow) < tie;
    const fitsAbove = compareRestAbove(2) < tie;
    if (fitsAbove && (!fitsBelow || compareRestWithHalf() + (digit & 1) > 0)) roundUp();
    if (fitsBelow || fitsAbove) return;
  }
}

function roundTo(value: f64, wanted: i32): void {
  if (value == 0 || wanted < 0) return;
  dropMargin();
  while (count < wanted) store<u8>(digits() + count++, nextDigit());
  if (compareRestWithHalf() >= 0) roundUp();
}

function roundUp(): void {
  while (count > 0 && digitAt(count - 1) == 9) count -= 1;
  if (count == 0) {
    store<u8>(digits() + count++, 0);
    point += 1;
  }
  store<u8>(digits() + count - 1, digitAt(count - 1) + 1);
}

/**
 * `toFixed(100)` of a number below 1e21 has the most digits. Only an app that calls this has their memory.
 */
function digits(): usize {
  return memory.data(124);
}

function digitAt(index: i32): i32 {
  return index >= 0 && index < count ? load<u8>(digits() + index) : 0;
}

function positional(value: f64, decimals: i32): u32 {
  writeDigits(value, min(point - 1, 0), point, point + decimals, 0);
  return text;
}

function exponential(value: f64, precision: i32): u32 {
  const exponent = abs(point - 1);
  writeDigits(value, 0, 1, precision, 3 + i32(exponent >= 10) + i32(exponent >= 100));
  put(0x65);
  put(point < 1 ? 0x2d : 0x2b);
  if (exponent >= 100) put(0x30 + exponent / 100);
  if (exponent >= 10) put(0x30 + ((exponent / 10) % 10));
  put(0x30 + (exponent % 10));
  return text;
}

function writeDigits(value: f64, from: i32, pointAt: i32, to: i32, suffixLength: i32): void {
  // The bits tell this faster than a comparison of doubles. They exclude -0.
  const isNegative = reinterpret<u64>(value) > u64(1) << 63;
  text = newString(i32(isNegative) + to - from + i32(pointAt < to) + suffixLength);
  written = 0;
  if (isNegative) put(0x2d);
  for (let index = from; index < to; index += 1) {
    if (index == pointAt) put(0x2e);
    put(0x30 + digitAt(index));
  }
}

function put(unit: u32): void {
  setCodeUnit(text, written++, unit);
}
