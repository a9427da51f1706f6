/** JavaScript's conversions between numbers, and the arithmetic that WebAssembly has no instruction for. */

/** No index or length comes near this, and sums of such numbers fit into 32 bits. */
const WHOLE_MAX: i32 = 0x100_0000;

/** Implements ToInt32 on the bit pattern, which is much faster than floating-point arithmetic on a chip. */
export function toInt32(value: f64): i32 {
  const high = u32(reinterpret<u64>(value) >> 32);
  const low = u32(reinterpret<u64>(value));
  const exponent = i32((high >> 20) & 0x7ff) - 1023;
  if (exponent < 0 || exponent > 83) return 0;
  const leading = 0x8000_0000 | (high << 11) | (low >> 21);
  let magnitude: u32;
  if (exponent <= 31) magnitude = leading >> (31 - exponent);
  else if (exponent < 52) magnitude = (leading << (exponent - 31)) | (low >> (52 - exponent));
  else magnitude = low << (exponent - 52);
  return i32(high) < 0 ? -i32(magnitude) : i32(magnitude);
}

/** Drops the fraction and limits the result to the range from `low` to `high`. NaN gives 0. */
export function saturate(value: f64, low: f64, high: f64): i32 {
  return toInt32(value < low ? low : value > high ? high : value);
}
export function toWhole(value: f64): i32 {
  return saturate(value, -WHOLE_MAX, WHOLE_MAX);
}
/** Converts as a Uint8ClampedArray does: halves round to the even neighbour. */
export function toClamped(value: f64): i32 {
  return saturate(nearest(value), 0, 255);
}

export function roundHalfUp(value: f64): f64 {
  const above = ceil(value);
  return above - 0.5 > value ? above - 1 : above;
}

export function signOf(value: f64): f64 {
  return value > 0 ? 1 : value < 0 ? -1 : value;
}

/** The part of the last product that did not fit into it. */
let productError: f64 = 0;

/** Multiplies two numbers that each consist of a value and a small correction (Dekker, 1971). */
function preciseProduct(one: f64, oneError: f64, other: f64, otherError: f64): f64 {
  const product = one * other;
  const oneHigh = upperHalf(one);
  const otherHigh = upperHalf(other);
  const oneLow = one - oneHigh;
  const otherLow = other - otherHigh;
  const error = oneHigh * otherHigh - product + oneHigh * otherLow + oneLow * otherHigh + oneLow * otherLow;
  const correction = error + one * otherError + oneError * other;
  const sum = product + correction;
  productError = correction - (sum - product);
  return sum;
}
function upperHalf(value: f64): f64 {
  const scaled = value * 134_217_729;
  return scaled - (scaled - value);
}

/** Implements `**` for a whole exponent with twice the precision, so that `10 ** -5` is exactly 1e-5. */
export function wholePower(base: f64, exponent: i32): f64 {
  let result: f64 = 1;
  let error: f64 = 0;
  let rough: f64 = 1;
  const factor = exponent < 0 ? 1 / base : base;
  let factorError: f64 = 0;
  if (exponent < 0) factorError = (1 - preciseProduct(factor, 0, base, 0) - productError) * factor;
  for (let bit = 31 - clz(abs(exponent)); bit >= 0; bit -= 1) {
    rough *= rough;
    result = preciseProduct(result, error, result, error);
    error = productError;
    if (((abs(exponent) >>> bit) & 1) == 0) continue;
    rough *= factor;
    result = preciseProduct(result, error, factor, factorError);
    error = productError;
  }
  // At zero and near infinity the corrections are not numbers.
  return isNaN(result) || result == 0 ? rough : result;
}

export function power(base: f64, exponent: f64): f64 {
  const whole = toInt32(exponent);
  if (f64(whole) == exponent && whole >= -1100 && whole <= 1100) return wholePower(base, whole);
  if (abs(base) == 1 && !isFinite(exponent)) return NaN;
  // AssemblyScript takes an exponent that is almost whole for a whole one, so the sign is decided here.
  const isWhole = trunc(exponent) == exponent;
  if (base < 0 && isFinite(base) && !isWhole) return NaN;
  const magnitude = abs(base) ** exponent;
  return isWhole && trunc(exponent / 2) != exponent / 2 ? copysign(magnitude, base) : magnitude;
}

/** AssemblyScript's result for 1 is one bit above `Math.E`. */
export function exponential(value: f64): f64 {
  return value == 1 ? NativeMath.E : NativeMath.exp(value);
}

/** Reads a float of 4 or 8 bytes from its bits. */
export function floatFromBits(high: u32, low: u32, bytes: u32): f64 {
  return bytes == 4 ? f64(reinterpret<f32>(low)) : reinterpret<f64>((u64(high) << 32) | low);
}
/** Returns the upper or lower 32 bits of a float of 4 or 8 bytes. */
export function bitsOfFloat(value: f64, bytes: u32, isHigh: bool): u32 {
  const plain = isNaN(value) ? NaN : value;
  return bytes == 4 ? reinterpret<u32>(f32(plain)) : u32(reinterpret<u64>(plain) >> (isHigh ? 32 : 0));
}
