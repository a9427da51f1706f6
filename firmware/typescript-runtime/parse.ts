/** Reads numbers from text, each as the nearest double or as a bigint. */
import { newBigint } from "./bridge";
import { beginDigits, dropMargin, exponentOf, hasRest, mantissaOf, nextDigit } from "./digits";
import { codeUnitAt, isStringAt, unitOrZero } from "./strings";
import { boxInteger, boxNumber, sizeOf } from "./values";

const POINT: u32 = 0x2e;
/** Integers of up to 15 digits and powers of ten up to 10^22 are exact in a double. */
const EXACT_DIGITS = 15;
const EXACT_POWER = 22;

/** Nine digits fit into an i32. */
const INTEGER_DIGITS = 9;
/** The digits after the first 15 add fewer than this many steps from one double to the next. */
const ESTIMATE_STEPS: u64 = 127;
const PLUS: u32 = 0x2b;
const MINUS: u32 = 0x2d;
/** Setting this bit turns an ASCII letter into lower case. */
const LOWER: u32 = 0x20;

let end: u32 = 0;

/** Returns where the last call of `readDecimal` or `readDigits` stopped. */
export function endOfNumber(): u32 {
  return end;
}

/** Reads as much of a decimal number as there is. Returns NaN if there is none. */
export function readDecimal(text: u32, start: u32): f64 {
  const sign = unitOrZero(text, start);
  const from = start + u32(sign == PLUS || sign == MINUS);
  const point = afterDigits(text, from);
  const to = unitOrZero(text, point) == POINT ? afterDigits(text, point + 1) : point;
  let value = Infinity;
  if (point != from || to > point + 1) value = decimalValue(text, from, to, readExponent(text, to));
  else if (isStringAt(text, from, changetype<u32>("Infinity"))) end = from + 8;
  else return NaN;
  return sign == MINUS ? -value : value;
}

/** Reads as many digits as there are, and returns their number in a box. */
export function readDigits(text: u32, from: u32, radix: u32): u64 {
  let integer: u64 = 0;
  let scale: f64 = 1;
  for (end = from; ; end += 1) {
    const digit = digitOf(unitOrZero(text, end));
    if (digit >= radix) break;
    if (integer >> 25 == 0) integer = u32(integer) * radix + digit;
    else if (integer >> 58 == 0) integer = integer * radix + digit;
    else {
      // A one in the last place stands for all further digits, so the result is rounded only once.
      integer |= u64(digit != 0);
      scale *= f64(i32(radix));
    }
  }
  if (integer >> 31 == 0) return boxInteger(i32(integer));
  return boxNumber(radix == 10 ? decimalValue(text, from, end, 0) : f64(integer) * scale);
}

/** Reads digits as a bigint. It ends before a digit that does not fit 64 bits. */
export function readBigint(text: u32, from: u32, radix: u32): u32 {
  let integer: u64 = 0;
  for (end = from; ; end += 1) {
    const digit = digitOf(unitOrZero(text, end));
    if (digit >= radix || integer > (u64.MAX_VALUE - digit) / radix) break;
    integer = integer * radix + digit;
  }
  return newBigint(integer);
}

export function afterDigits(text: u32, from: u32): u32 {
  while (from << 1 < sizeOf(text) && u32(load<u16>(text + (from << 1))) - 0x30 < 10) from += 1;
  return from;
}

/** Returns 36 for a character that is a digit in no radix. */
export function digitOf(unit: u32): u32 {
  return unit - 0x30 < 10 ? unit - 0x30 : min<u32>((unit | LOWER) - 0x61, 26) + 10;
}

function readExponent(text: u32, at: u32): i32 {
  end = at;
  if ((unitOrZero(text, at) | LOWER) != 0x65) return 0;
  const sign = unitOrZero(text, at + 1);
  let exponent = 0;
  for (at += 1 + u32(sign == PLUS || sign == MINUS); unitOrZero(text, at) - 0x30 < 10; end = ++at)
    exponent = min(exponent * 10 + i32(codeUnitAt(text, at) & 15), 1_000_000);
  return sign == MINUS ? -exponent : exponent;
}

/** `from` to `to` holds digits with at most one point among them. `exponent` is the number after the "e". */
function decimalValue(text: u32, from: u32, to: u32, exponent: i32): f64 {
  let point = exponent;
  let count = 0;
  let first = to;
  let integer: u64 = 0;
  let isFraction = false;
  for (let at = from; at < to; at += 1) {
    const unit = codeUnitAt(text, at);
    if (unit == POINT) isFraction = true;
    else if (count > 0 || unit != 0x30) {
      if (count++ == 0) first = at;
      if (count <= EXACT_DIGITS) integer = ((integer + (integer << 2)) << 1) + (unit - 0x30);
      if (!isFraction) point += 1;
    } else if (isFraction) point -= 1;
  }
  if (count == 0) return 0;
  const power = point - min(count, EXACT_DIGITS);
  if (abs(power) > EXACT_POWER) return nearestTo(text, first, to, point, 0);
  let value = count > INTEGER_DIGITS ? f64(integer) : f64(i32(integer));
  if (power != 0) value = power < 0 ? value / powerOfTen(-power) : value * powerOfTen(power);
  return count > EXACT_DIGITS ? nearestTo(text, first, to, point, reinterpret<u64>(value)) : value;
}

function powerOfTen(exponent: i32): f64 {
  let integer = 1;
  for (; exponent > 0 && integer < 1_000_000_000; exponent -= 1) integer *= 10;
  let power = f64(integer);
  for (; exponent > 0; exponent -= 1) power *= 10;
  return power;
}

/** Positive doubles are ordered as their bit patterns are, so a binary search finds the nearest. */
function nearestTo(text: u32, first: u32, to: u32, point: i32, estimate: u64): f64 {
  let low = estimate;
  let high = estimate == 0 ? reinterpret<u64>(Infinity) : estimate + ESTIMATE_STEPS;
  while (low < high) {
    const bits = (low + high) >> 1;
    // This is the number halfway between the double and the next one.
    const halfwayPoint = beginDigits(mantissaOf(bits) * 2 + 1, exponentOf(bits) - 1);
    const order = point == halfwayPoint ? compareDigits(text, first, to) : point - halfwayPoint;
    if (order > 0 || (order == 0 && (bits & 1) != 0)) low = bits + 1;
    else high = bits;
  }
  return reinterpret<f64>(low);
}

function compareDigits(text: u32, first: u32, to: u32): i32 {
  dropMargin();
  for (let at = first; at < to; at += 1) {
    const unit = codeUnitAt(text, at);
    const difference = unit == POINT ? 0 : i32(unit) - 0x30 - nextDigit();
    if (difference != 0) return difference;
  }
  return -i32(hasRest());
}
