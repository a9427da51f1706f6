/**
 * Arithmetic on boxes that probably hold integers. Each operation tries 32 bits first, and takes doubles if
 * an operand or the result does not fit. An operand can also be undefined, which counts as NaN.
 *
 * The compiler copies the first part into loops. A function whose name ends in "Slowly" is never copied.
 */
import { roundHalfUp, toInt32 } from "./numbers";
import {
  boxInteger,
  boxNumber,
  isInteger,
  isNumber,
  MINUS_ZERO_BOX,
  NAN_BOX,
  rarely,
  simpleNumber,
  TRUE,
  UNDEFINED,
} from "./values";

export function sum(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one)) {
    const result = i32(one) + i32(other);
    if (((result ^ i32(one)) & (result ^ i32(other))) >= 0) return boxInteger(result);
  }
  rarely();
  return addSlowly(one, other);
}

export function difference(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one)) {
    const result = i32(one) - i32(other);
    if (((i32(one) ^ i32(other)) & (i32(one) ^ result)) >= 0) return boxInteger(result);
  }
  rarely();
  return subtractSlowly(one, other);
}

export function product(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one) && i32(i16(one)) == i32(one) && i32(i16(other)) == i32(other)) {
    const result = i32(one) * i32(other);
    if (result != 0) return boxInteger(result);
    if ((i32(one) | i32(other)) >= 0) return boxInteger(0);
  }
  rarely();
  return multiplySlowly(one, other);
}

/** The factor must be above 0, and its product with `limit` must fit into an i32. */
export function scaled(box: u64, factor: i32, limit: u32): u64 {
  if (isInteger(box) && u32(box) + limit <= limit << 1) return boxInteger(i32(box) * factor);
  rarely();
  return multiplySlowly(box, boxInteger(factor));
}

export function negative(box: u64): u64 {
  if (isInteger(box) && u32(box) << 1 != 0) return boxInteger(-i32(box));
  rarely();
  return negateSlowly(box);
}

export function magnitude(box: u64): u64 {
  if (isInteger(box)) {
    if (i32(box) >= 0) return box;
    if (u32(box) << 1 != 0) return boxInteger(-i32(box));
  }
  rarely();
  return dropSignSlowly(box);
}

export function remainder(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one) && i32(other) > 0) {
    // The index of a ring buffer seldom needs the division.
    if (u32(one) < u32(other)) return one;
    if (i32(one) >= 0) return boxInteger(u32(one) % u32(other));
  }
  rarely();
  return takeRemainderSlowly(one, other);
}

/** Returns the remainder of two integers. It is -0 if a negative dividend leaves none. */
export function signedRemainder(dividend: i32, divisor: i32): u64 {
  const rest = dividend % divisor;
  return rest == 0 && dividend < 0 ? MINUS_ZERO_BOX : boxInteger(rest);
}

/** Implements `Math.floor(one / other)`. */
export function flooredQuotient(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one) && i32(other) > 0) {
    const sign = u32(i32(one) >> 31);
    return boxInteger(((u32(one) ^ sign) / u32(other)) ^ sign);
  }
  rarely();
  return divideAndFloorSlowly(one, other);
}

/** Implements `Math.round(one / other)`. */
export function roundedQuotient(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one) && i32(other) > 0 && i32(one) >= 0)
    return boxInteger((u32(one) + (u32(other) >> 1)) / u32(other));
  rarely();
  return divideAndRoundSlowly(one, other);
}

/** Implements `(one / other) | 0`. */
export function quotientBits(one: u64, other: u64): i32 {
  if (isInteger(other) && isInteger(one) && i32(other) > 0) {
    const sign = u32(i32(one) >> 31);
    return ((((u32(one) ^ sign) - sign) / u32(other)) ^ sign) - sign;
  }
  rarely();
  return toInt32(divideSlowly(one, other));
}

export function isLess(one: u64, other: u64): bool {
  if (isInteger(other) && isInteger(one)) return i32(one) < i32(other);
  rarely();
  return isLessSlowly(one, other);
}

export function isAtMost(one: u64, other: u64): bool {
  if (isInteger(other) && isInteger(one)) return i32(one) <= i32(other);
  rarely();
  return isAtMostSlowly(one, other);
}

export function smaller(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one)) return boxInteger(min(i32(one), i32(other)));
  rarely();
  return takeSmallerSlowly(one, other);
}

export function larger(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one)) return boxInteger(max(i32(one), i32(other)));
  rarely();
  return takeLargerSlowly(one, other);
}

/** Implements `box | 0`. */
export function bitsIn(box: u64): i32 {
  if (isInteger(box)) return i32(box);
  rarely();
  return takeBitsSlowly(box);
}

/** The number must fit into an i32 or a u32. */
export function longIn(box: u64): i64 {
  if (isInteger(box)) return i64(i32(box));
  rarely();
  return i64(u32(takeBitsSlowly(box)));
}

/** The result is negative for a number that is no index. */
export function indexIn(box: u64): i32 {
  if (isInteger(box)) return i32(box);
  rarely();
  return findIndexSlowly(box);
}

/** Drops the fraction and limits the result to a range of signed integers. NaN gives 0. */
export function limited(box: u64, low: i32, high: i32): i32 {
  let integer = i32(box);
  if (!isInteger(box)) {
    rarely();
    integer = limitSlowly(box);
  }
  return min(max(integer, low), high);
}

/** Converts undefined to NaN, and keeps a number. */
export function asNumber(box: u64): u64 {
  return box >> 32 == 0 ? NAN_BOX : box;
}

/** Converts a boolean, null or undefined to a number, and keeps a number. */
export function numberIn(box: u64): u64 {
  if (isNumber(box)) return box;
  rarely();
  return u32(box) == UNDEFINED ? NAN_BOX : boxInteger(i32(u32(box) == TRUE));
}

export function isIntegerIn(box: u64, low: u32, high: u32): bool {
  return isInteger(box) && u32(box) - low <= high - low;
}

export function boxIf(isValid: bool, integer: i32): u64 {
  if (isValid) return boxInteger(integer);
  rarely();
  return NAN_BOX;
}

function addSlowly(one: u64, other: u64): u64 {
  return boxNumber(simpleNumber(one) + simpleNumber(other));
}

function subtractSlowly(one: u64, other: u64): u64 {
  return boxNumber(simpleNumber(one) - simpleNumber(other));
}

function multiplySlowly(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one)) {
    const result = i64(i32(one)) * i64(i32(other));
    if (result == i64(i32(result)) && i32(result) != 0) return boxInteger(i32(result));
  }
  return boxNumber(simpleNumber(one) * simpleNumber(other));
}

function negateSlowly(box: u64): u64 {
  return boxNumber(-simpleNumber(box));
}

function dropSignSlowly(box: u64): u64 {
  return boxNumber(abs(simpleNumber(box)));
}

function takeRemainderSlowly(one: u64, other: u64): u64 {
  if (isInteger(other) && isInteger(one) && i32(other) > 0) return signedRemainder(i32(one), i32(other));
  return boxNumber(simpleNumber(one) % simpleNumber(other));
}

function divideSlowly(one: u64, other: u64): f64 {
  return simpleNumber(one) / simpleNumber(other);
}

function divideAndFloorSlowly(one: u64, other: u64): u64 {
  return boxNumber(floor(divideSlowly(one, other)));
}

function divideAndRoundSlowly(one: u64, other: u64): u64 {
  return boxNumber(roundHalfUp(divideSlowly(one, other)));
}

function isLessSlowly(one: u64, other: u64): bool {
  return simpleNumber(one) < simpleNumber(other);
}

function isAtMostSlowly(one: u64, other: u64): bool {
  return simpleNumber(one) <= simpleNumber(other);
}

function takeSmallerSlowly(one: u64, other: u64): u64 {
  return boxNumber(min(simpleNumber(one), simpleNumber(other)));
}

function takeLargerSlowly(one: u64, other: u64): u64 {
  return boxNumber(max(simpleNumber(one), simpleNumber(other)));
}

function takeBitsSlowly(box: u64): i32 {
  return toInt32(simpleNumber(box));
}

function findIndexSlowly(box: u64): i32 {
  return box == MINUS_ZERO_BOX ? 0 : -1;
}

function limitSlowly(box: u64): i32 {
  const value = simpleNumber(box);
  return abs(value) > i32.MAX_VALUE ? i32(i64(box) >> 63) ^ i32.MAX_VALUE : toInt32(value);
}
