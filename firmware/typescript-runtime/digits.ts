/**
 * The exact decimal digits of a binary number, one after the other, by long division of large integers
 * (Steele and White, "How to print floating-point numbers accurately", 1990).
 *
 * After `beginDigits`, the number is numerator / denominator × 10^point, and the fraction lies in [0.1, 1).
 * `margin` is a quarter of the distance to the next double, on the numerator's scale.
 */

/**
 * Each limb has 16 bits, so that a product fits into a Cortex-M0+'s 32. The largest number has 1,090 bits.
 */
const INTEGER_BYTES = 144;
/** The bytes in use, which are the same for all four integers. */
let usedBytes: usize = 0;

/** Begins with the number mantissa × 2^exponent, which must be above 0. Returns `point`. */
export function beginDigits(mantissa: u64, exponent: i32): i32 {
  memory.fill(numerator(), 0, INTEGER_BYTES);
  memory.fill(denominator(), 0, INTEGER_BYTES);
  memory.fill(margin(), 0, INTEGER_BYTES);
  usedBytes = 10;
  store<u32>(numerator(), u32(mantissa << 2));
  store<u32>(numerator(), u32(mantissa >> 30), 4);
  store<u16>(denominator(), 4);
  store<u16>(margin(), 1);
  for (let left = abs(exponent); left > 0; left -= 15) {
    const factor = 1 << min(left, 15);
    if (exponent > 0) scaleUp(factor);
    else multiply(denominator(), factor);
  }
  let point = 1;
  for (; compare(numerator(), denominator()) < 0; point -= 1) scaleUp(10);
  multiply(denominator(), 10);
  for (; compare(numerator(), denominator()) >= 0; point += 1) multiply(denominator(), 10);
  return point;
}

export function nextDigit(): i32 {
  scaleUp(10);
  let digit = 0;
  for (; compare(numerator(), denominator()) >= 0; digit += 1)
    combine(numerator(), numerator(), denominator(), -1);
  return digit;
}

/**
 * Compares what is left after the digits so far with `quarters` quarters of the distance to the next double.
 */
export function compareRestBelow(quarters: i32): i32 {
  return combine(scratch(), numerator(), margin(), -quarters) < 0 ? -1 : i32(!isZero(scratch()));
}
/** Does the same for what is missing to the next higher last digit. */
export function compareRestAbove(quarters: i32): i32 {
  combine(scratch(), numerator(), margin(), quarters);
  return compare(denominator(), scratch());
}
/** Compares what is left after the digits so far with one half of the last digit. */
export function compareRestWithHalf(): i32 {
  combine(scratch(), numerator(), numerator(), 1);
  return compare(scratch(), denominator());
}
export function hasRest(): bool {
  return !isZero(numerator());
}
/** Stops the tracking of the margin, which would outgrow its integer after some hundred digits. */
export function dropMargin(): void {
  memory.fill(margin(), 0, INTEGER_BYTES);
}

function scaleUp(factor: u32): void {
  multiply(numerator(), factor);
  multiply(margin(), factor);
}

/** The highest limb in use stays zero, so that a sum has room. */
function multiply(integer: usize, factor: u32): void {
  let carry: u32 = 0;
  for (let at: usize = 0; at < usedBytes; at += 2) {
    carry = u32(load<u16>(integer + at)) * factor + (carry >> 16);
    store<u16>(integer + at, carry);
  }
  if (carry != 0 && load<u16>(integer + usedBytes - 2) != 0) usedBytes += 2;
}

/** Sets `result` to one + factor × other. Returns a negative number if that is below zero. */
function combine(result: usize, one: usize, other: usize, factor: i32): i32 {
  let carry = 0;
  for (let at: usize = 0; at < usedBytes; at += 2) {
    carry += i32(load<u16>(one + at)) + factor * i32(load<u16>(other + at));
    store<u16>(result + at, carry);
    carry >>= 16;
  }
  return carry;
}

function compare(one: usize, other: usize): i32 {
  for (let at = usedBytes; at > 0; at -= 2) {
    const difference = i32(load<u16>(one + at - 2)) - i32(load<u16>(other + at - 2));
    if (difference != 0) return difference;
  }
  return 0;
}

function isZero(integer: usize): bool {
  for (let at: usize = 0; at < usedBytes; at += 2) if (load<u16>(integer + at) != 0) return false;
  return true;
}

/** The mantissa of the positive double with these bits, including its hidden bit. */
export function mantissaOf(bits: u64): u64 {
  const fraction = bits & ((u64(1) << 52) - 1);
  return bits >> 52 == 0 ? fraction : fraction | (u64(1) << 52);
}
export function exponentOf(bits: u64): i32 {
  return max(i32(bits >> 52), 1) - 1075;
}

// These are functions, so that only an app that calls them has their memory.
function numerator(): usize {
  return memory.data(INTEGER_BYTES, 4);
}
function denominator(): usize {
  return memory.data(INTEGER_BYTES, 4);
}
function margin(): usize {
  return memory.data(INTEGER_BYTES, 4);
}
function scratch(): usize {
  return memory.data(INTEGER_BYTES, 4);
}
