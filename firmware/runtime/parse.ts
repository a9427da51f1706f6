/** Decimal digits to the nearest double. The library has checked the syntax before. */
import { beginDigits, dropMargin, exponentOf, hasRest, mantissaOf, nextDigit } from "./digits";
import { codeUnitAt } from "./strings";

const POINT: u32 = 0x2e;
/** Integers of up to 15 digits and powers of ten up to 10^22 are exact in a double. */
const EXACT_DIGITS = 15;
const EXACT_POWER = 22;

/** `from` to `to` holds digits with at most one point among them. `exponent` is the number after the "e". */
export function decimalValue(text: u32, from: u32, to: u32, exponent: i32): f64 {
  let point = exponent;
  let count = 0;
  let first = to;
  let value: f64 = 0;
  let isFraction = false;
  for (let at = from; at < to; at += 1) {
    const unit = codeUnitAt(text, at);
    if (unit == POINT) isFraction = true;
    else if (count > 0 || unit != 0x30) {
      if (count++ == 0) first = at;
      if (count <= EXACT_DIGITS) value = value * 10 + f64(unit - 0x30);
      if (!isFraction) point += 1;
    } else if (isFraction) point -= 1;
  }
  if (count == 0) return 0;
  if (count > EXACT_DIGITS || abs(point - count) > EXACT_POWER) return nearestTo(text, first, to, point);
  let scale: f64 = 1;
  for (let left = abs(point - count); left > 0; left -= 1) scale *= 10;
  return point < count ? value / scale : value * scale;
}

/** Positive doubles are ordered as their bit patterns are, so a binary search finds the nearest. */
function nearestTo(text: u32, first: u32, to: u32, point: i32): f64 {
  let low: u64 = 0;
  let high = reinterpret<u64>(Infinity);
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
