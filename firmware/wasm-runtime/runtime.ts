/**
 * Instructions of WebAssembly that neither the processor nor the base has. boards/toolchain/back-end
 * puts those that an app uses into its image. Floats come and go as their bits. Addresses here are the
 * processor's and are not checked, so this module has no data and no variables of its own.
 */

// The compiler answers these itself (lower.ts).
declare function trap(kind: u32): void;
declare function arena_address(): u32;
declare function arena_bytes(): u32;
// Entries of the base's jump table.
declare function memset(to: u32, value: u32, length: u32): void;
declare function memmove(to: u32, from: u32, length: u32): void;
declare function __aeabi_fmul(x: u32, y: u32): u32;
declare function __aeabi_dmul(x: u64, y: u64): u64;
declare function __aeabi_dadd(x: u64, y: u64): u64;
declare function __aeabi_ddiv(x: u64, y: u64): u64;
declare function __aeabi_f2iz(x: u32): u32;
declare function __aeabi_f2uiz(x: u32): u32;
declare function __aeabi_f2lz(x: u32): u64;
declare function __aeabi_f2ulz(x: u32): u64;
declare function __aeabi_d2iz(x: u64): u32;
declare function __aeabi_d2uiz(x: u64): u32;
declare function __aeabi_d2lz(x: u64): u64;
declare function __aeabi_d2ulz(x: u64): u64;

/** Places in TRAP_KINDS. */
const TRAP_MEMORY: u32 = 2;
const TRAP_INVALID_CONVERSION: u32 = 5;

const SIGN32: u32 = 0x8000_0000;
const INFINITY32: u32 = 0x7f80_0000;
const NAN32: u32 = 0x7fc0_0000;
const SIGN64: u64 = 0x8000_0000_0000_0000;
const INFINITY64: u64 = 0x7ff0_0000_0000_0000;
const NAN64: u64 = 0x7ff8_0000_0000_0000;
const ONE64: u64 = 0x3ff0_0000_0000_0000;
/** The leading one that a double leaves out. */
const HIDDEN_BIT: u64 = 0x10_0000_0000_0000;

// Memory

/** Undoes `pack` of layout.ts, into memory that is zero. */
export function unpack(to: u32, from: u32, length: u32): void {
  const end = from + length;
  do {
    let at = to;
    for (let mask: u32 = load<u8>(from++); mask != 0; mask >>= 1) {
      if (mask << 31) store<u8>(at, load<u8>(from++));
      at += 1;
    }
    to += 8;
  } while (from < end);
}

export function memory_fill(to: u32, value: u32, length: u32): void {
  if (length > arena_bytes() || to > arena_bytes() - length) trap(TRAP_MEMORY);
  memset(arena_address() + to, value, length);
}
export function memory_copy(to: u32, from: u32, length: u32): void {
  if (length > arena_bytes() || max(to, from) > arena_bytes() - length) trap(TRAP_MEMORY);
  memmove(arena_address() + to, arena_address() + from, length);
}

// Integers

/** x * y + (high << 32), from products of 16 bits by 16. No sum of the middle can carry. */
export function multiply_long(x: u32, y: u32, high: u32): u64 {
  const first = (((x & 0xffff) * (y & 0xffff)) >> 16) + (x >> 16) * (y & 0xffff);
  high += first >> 16;
  high += ((first & 0xffff) + (x & 0xffff) * (y >> 16)) >> 16;
  high += (x >> 16) * (y >> 16);
  return ((<u64>high) << 32) | <u64>(x * y);
}

export function i32_clz(x: u32): u32 {
  let zeros: u32 = 32;
  if (x >> 16) {
    x >>= 16;
    zeros -= 16;
  }
  if (x >> 8) {
    x >>= 8;
    zeros -= 8;
  }
  if (x >> 4) {
    x >>= 4;
    zeros -= 4;
  }
  if (x >> 2) {
    x >>= 2;
    zeros -= 2;
  }
  return zeros - min<u32>(x, 2);
}
export function i32_ctz(x: u32): u32 {
  return 32 - clz(~x & (x - 1));
}
export function i32_popcnt(x: u32): u32 {
  x -= (x >> 1) & 0x5555_5555;
  x = (x & 0x3333_3333) + ((x >> 2) & 0x3333_3333);
  return (((x + (x >> 4)) & 0x0f0f_0f0f) * 0x0101_0101) >> 24;
}
export function i64_clz(x: u64): u64 {
  const high = <u32>(x >> 32);
  return <u64>(clz(high != 0 ? high : <u32>x) + <u32>(high != 0 ? 0 : 32));
}
export function i64_ctz(x: u64): u64 {
  const low = <u32>x;
  return <u64>(ctz(low != 0 ? low : <u32>(x >> 32)) + <u32>(low != 0 ? 0 : 32));
}
export function i64_popcnt(x: u64): u64 {
  return <u64>(popcnt(<u32>x) + popcnt(<u32>(x >> 32)));
}

// Products of normal numbers. The library gets zeros, infinities, NaNs and results near the ends of the
// range. Both significands have their leading one at the top. A one in the last place stands for all lower
// bits.

export function f32_mul(x: u32, y: u32): u32 {
  const first = ((x << 1) >> 24) - 1;
  const second = ((y << 1) >> 24) - 1;
  let exponent = first + second - 126;
  if (first >= 253 || second >= 253 || exponent >= 253) return __aeabi_fmul(x, y);
  const product = <u64>((x << 8) | SIGN32) * <u64>((y << 8) | SIGN32);
  let top = <u32>(product >> 32) | u32(<u32>product != 0);
  if (<i32>top < 0) exponent += 1;
  else top <<= 1;
  // The leading one, and a carry out of the rounding, each add one to the exponent.
  const rounding = ((top & 0xff) + 0x7f + ((top >> 8) & 1)) >> 8;
  return ((x ^ y) & SIGN32) | ((exponent << 23) + (top >> 8) + rounding);
}

export function f64_mul(x: u64, y: u64): u64 {
  const first = (<u32>(x >> 52) & 0x7ff) - 1;
  const second = (<u32>(y >> 52) & 0x7ff) - 1;
  let exponent = first + second - 1022;
  if (first >= 2045 || second >= 2045 || exponent >= 2045) return __aeabi_dmul(x, y);
  const a = (x << 11) | SIGN64;
  const b = (y << 11) | SIGN64;
  const low = (a & 0xffff_ffff) * (b & 0xffff_ffff);
  const middle = (a >> 32) * (b & 0xffff_ffff) + (low >> 32);
  const cross = (a & 0xffff_ffff) * (b >> 32) + (middle & 0xffff_ffff);
  let top = ((a >> 32) * (b >> 32) + (middle >> 32) + (cross >> 32)) | u64(<u32>(cross | low) != 0);
  if (<i64>top < 0) exponent += 1;
  else top <<= 1;
  const rounding = ((<u32>top & 0x7ff) + 0x3ff + ((<u32>top >> 11) & 1)) >> 11;
  return ((x ^ y) & SIGN64) | (((<u64>exponent) << 52) + (top >> 11) + <u64>rounding);
}

// Order. Floats order as their bits do; if one is negative, the other way round.

export function f32_eq(x: u32, y: u32): bool {
  if (x == y) return x << 1 <= INFINITY32 << 1;
  return (x | y) << 1 == 0;
}
export function f32_lt(x: u32, y: u32): bool {
  if (max(x << 1, y << 1) - 1 >= INFINITY32 << 1) return false;
  if (<i32>(x | y) < 0) return x > y;
  return x < y;
}
export function f32_le(x: u32, y: u32): bool {
  const larger = max(x << 1, y << 1);
  if (larger - 1 >= INFINITY32 << 1) return larger == 0;
  if (<i32>(x | y) < 0) return x >= y;
  return x <= y;
}
export function f32_min(x: u32, y: u32): u32 {
  if ((x & ~SIGN32) > INFINITY32 || (y & ~SIGN32) > INFINITY32) return NAN32;
  if (<i32>(x | y) < 0) return max(x, y);
  return min(x, y);
}
export function f32_max(x: u32, y: u32): u32 {
  if ((x & ~SIGN32) > INFINITY32 || (y & ~SIGN32) > INFINITY32) return NAN32;
  if (<i32>(x | y) < 0) return min(x, y);
  return max(x, y);
}
export function f64_min(x: u64, y: u64): u64 {
  if ((x & ~SIGN64) > INFINITY64 || (y & ~SIGN64) > INFINITY64) return NAN64;
  if (<i64>(x | y) < 0) return max(x, y);
  return min(x, y);
}
export function f64_max(x: u64, y: u64): u64 {
  if ((x & ~SIGN64) > INFINITY64 || (y & ~SIGN64) > INFINITY64) return NAN64;
  if (<i64>(x | y) < 0) return min(x, y);
  return max(x, y);
}

// Floats to integers. The limits are the first floats that do not fit, below zero and above; NaN lies beyond.

export function i32_trunc_f32_s(x: u32): u32 {
  if (x >= 0xcf00_0001 || <i32>x >= 0x4f00_0000) trap(TRAP_INVALID_CONVERSION);
  return __aeabi_f2iz(x);
}
export function i32_trunc_f32_u(x: u32): u32 {
  if (x >= 0xbf80_0000 || <i32>x >= 0x4f80_0000) trap(TRAP_INVALID_CONVERSION);
  return __aeabi_f2uiz(x);
}
export function i64_trunc_f32_s(x: u32): u64 {
  if (x >= 0xdf00_0001 || <i32>x >= 0x5f00_0000) trap(TRAP_INVALID_CONVERSION);
  return __aeabi_f2lz(x);
}
export function i64_trunc_f32_u(x: u32): u64 {
  if (x >= 0xbf80_0000 || <i32>x >= 0x5f80_0000) trap(TRAP_INVALID_CONVERSION);
  return __aeabi_f2ulz(x);
}
export function i32_trunc_f64_s(x: u64): u32 {
  if (x >= 0xc1e0_0000_0020_0000 || <i64>x >= 0x41e0_0000_0000_0000) trap(TRAP_INVALID_CONVERSION);
  return __aeabi_d2iz(x);
}
export function i32_trunc_f64_u(x: u64): u32 {
  if (x >= 0xbff0_0000_0000_0000 || <i64>x >= 0x41f0_0000_0000_0000) trap(TRAP_INVALID_CONVERSION);
  return __aeabi_d2uiz(x);
}
export function i64_trunc_f64_s(x: u64): u64 {
  if (x >= 0xc3e0_0000_0000_0001 || <i64>x >= 0x43e0_0000_0000_0000) trap(TRAP_INVALID_CONVERSION);
  return __aeabi_d2lz(x);
}
export function i64_trunc_f64_u(x: u64): u64 {
  if (x >= 0xbff0_0000_0000_0000 || <i64>x >= 0x43f0_0000_0000_0000) trap(TRAP_INVALID_CONVERSION);
  return __aeabi_d2ulz(x);
}

// Rounding and roots

/** The whole number next to x, towards zero or away from it. */
function whole(x: u64, isAway: bool): u64 {
  const exponent = (<i32>(x >> 52) & 0x7ff) - 1023;
  if (exponent >= 52) return (x & ~SIGN64) > INFINITY64 ? NAN64 : x;
  if (exponent < 0) return (x & SIGN64) | (isAway && (x & ~SIGN64) != 0 ? ONE64 : 0);
  const fraction = (HIDDEN_BIT - 1) >> <u64>exponent;
  if (isAway) x += fraction;
  return x & ~fraction;
}
export function f64_trunc(x: u64): u64 {
  return whole(x, false);
}
export function f64_floor(x: u64): u64 {
  return whole(x, <i64>x < 0);
}
export function f64_ceil(x: u64): u64 {
  return whole(x, <i64>x >= 0);
}
/** From 2^52 on doubles are whole, so a sum with it rounds, ties to even. */
export function f64_nearest(x: f64): f64 {
  const large = <f64>HIDDEN_BIT;
  if (abs(x) >= large) return x;
  return copysign(abs(x) + large - large, x);
}

/** Digit by digit: 53 and one to round by. A root never lies halfway between two doubles. */
export function f64_sqrt(x: u64): u64 {
  if ((x & ~SIGN64) == 0 || x == INFINITY64) return x;
  if (x > INFINITY64) return NAN64;
  let exponent = max(<i32>(x >> 52), 1);
  let rest = x - ((<u64>(exponent - 1)) << 52);
  for (; rest < HIDDEN_BIT; exponent -= 1) rest += rest;
  if ((exponent & 1) == 0) rest += rest;
  let twiceRoot: u64 = 0;
  for (let bit = HIDDEN_BIT << 1; bit != 0; bit >>= 1) {
    rest += rest;
    const trial = twiceRoot + bit;
    if (rest < trial) continue;
    rest -= trial;
    twiceRoot = trial + bit;
  }
  return ((<u64>((exponent + 1021) >> 1)) << 52) + ((twiceRoot + 2) >> 2);
}

// A double has more than twice a float's digits, so rounding twice does no harm.

export function f32_trunc(x: f32): f32 {
  return <f32>trunc(<f64>x);
}
export function f32_floor(x: f32): f32 {
  return <f32>floor(<f64>x);
}
export function f32_ceil(x: f32): f32 {
  return <f32>ceil(<f64>x);
}
export function f32_nearest(x: f32): f32 {
  return <f32>nearest(<f64>x);
}
export function f32_sqrt(x: f32): f32 {
  return <f32>sqrt(<f64>x);
}

// Doubles for tuned code on a Cortex-M0+ (boards/toolchain/back-end/tuning). As with products, the base gets
// infinities, NaNs and numbers near the ends of the range.

export function f64_add(x: u64, y: u64): u64 {
  if ((x & ~SIGN64) < (y & ~SIGN64)) {
    const larger = y;
    y = x;
    x = larger;
  }
  const first = ((<u32>(x >> 32)) << 1) >> 21;
  const second = ((<u32>(y >> 32)) << 1) >> 21;
  if (first >= 2046) return __aeabi_dadd(x, y);
  let distance = first - second;
  if (distance > 55) return x;
  if (second < 64) return __aeabi_dadd(x, y);
  // This has the sign and the exponent above a bit that says whether the signs differ.
  let top = ((<u32>(x >> 52)) << 1) | <u32>((x ^ y) >> 63);
  let high = (<u32>(y >> 32) & 0xf_ffff) | 0x10_0000;
  let low = <u32>y;
  // These are the bits below the result. A one in the last place stands for all lower bits.
  let rest: u32 = 0;
  if (distance >= 32) {
    rest = low;
    low = high;
    high = 0;
  }
  distance &= 31;
  if (distance != 0) {
    if (rest != 0) rest = (rest >> distance) | u32(rest << (32 - distance) != 0);
    rest |= low << (32 - distance);
    low = (low >> distance) | (high << (32 - distance));
    high >>= distance;
  }
  const small = ((<u64>high) << 32) | <u64>low;
  let sum = (x & (HIDDEN_BIT - 1)) | HIDDEN_BIT;
  if (top << 31 == 0) {
    sum += small;
    if (<u32>(sum >> 53) != 0) {
      rest = ((<u32>sum) << 31) | (rest >> 1) | (rest & 1);
      sum >>= 1;
      top += 2;
    }
  } else {
    sum -= small;
    if (rest != 0) sum -= 1;
    else if (sum == 0) return 0;
    for (rest = 0 - rest; <u32>(sum >> 52) == 0; rest <<= 1) {
      sum = (sum << 1) | <u64>(rest >> 31);
      top -= 2;
    }
  }
  return sum + ((<u64>((top >> 1) - 1)) << 52) + u64((rest | (<u32>sum & 1)) > SIGN32);
}

export function f64_sub(x: u64, y: u64): u64 {
  return f64_add(x, y ^ SIGN64);
}

/** Each step estimates 11 bits from a reciprocal. It is at most one too low, which the next step makes up. */
export function f64_div(x: u64, y: u64): u64 {
  const first = (<u32>(x >> 52) & 0x7ff) - 1;
  const second = (<u32>(y >> 52) & 0x7ff) - 1;
  const exponent = first - second + 1021;
  if (first >= 2046 || second >= 2046 || exponent >= 2044) return __aeabi_ddiv(x, y);
  let top = ((<u32>((x ^ y) >> 63)) << 11) | exponent;
  const divisor = (y & (HIDDEN_BIT - 1)) | HIDDEN_BIT;
  let rest = (x & (HIDDEN_BIT - 1)) | HIDDEN_BIT;
  if (rest < divisor) rest <<= 1;
  else top += 1;
  const reciprocal = u32.MAX_VALUE / (<u32>(divisor >> 36) + 1);
  let quotient: u64 = 0;
  do {
    const digit = (<u32>(rest >> 38) * reciprocal) >> 19;
    const carried = (digit * (<u32>divisor >> 16) + ((digit * (<u32>divisor & 0xffff)) >> 16)) >> 16;
    rest =
      (rest << 11) - (((<u64>(digit * <u32>(divisor >> 32) + carried)) << 32) | <u64>(digit * <u32>divisor));
    quotient = (quotient << 11) + <u64>digit;
  } while (<u32>(quotient >> 50) == 0);
  if (rest >= divisor) quotient += 1;
  // The quotient of two normal numbers never lies halfway between two others.
  return ((<u64>top) << 52) + ((quotient + 4) >> 3);
}

export function f64_convert_i32_s(x: i32): u64 {
  if (x == 0) return 0;
  const zeros = clz(abs(x));
  const top = ((<u32>x >> 31) << 11) + 1053 - zeros;
  return ((<u64>top) << 52) + ((<u64>(<u32>(abs(x) << zeros))) << 21);
}

export function f64_eq(x: u64, y: u64): bool {
  if (x == y) return (x & ~SIGN64) <= INFINITY64;
  return ((x | y) & ~SIGN64) == 0;
}

export function f64_lt(x: u64, y: u64): bool {
  if (<i64>x >= 0) return x < y && y <= INFINITY64;
  if (x <= y || x > (SIGN64 | INFINITY64)) return false;
  return <i64>y < 0 || (y <= INFINITY64 && (x | y) != SIGN64);
}

export function f64_le(x: u64, y: u64): bool {
  if (<i64>x >= 0) return y == SIGN64 ? x == 0 : x <= y && y <= INFINITY64;
  return x >= y && x <= (SIGN64 | INFINITY64) && (<i64>y < 0 || y <= INFINITY64);
}
