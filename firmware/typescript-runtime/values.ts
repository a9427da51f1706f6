/**
 * How JavaScript's values are represented.
 *
 * A *reference* has 32 bits. It is the address of a string or object, or one of the small constants below.
 * A *box* has 64 bits and can hold any value. Its upper half is a tag: 0 for a reference, and 1 for a signed
 * integer of 32 bits. Any other number is its own bit pattern with 2 added to the upper half. A number that
 * fits the integer form always has it, and there is only one NaN, so equal boxes mean the same value.
 *
 * Every string and object has this header, which agrees with AssemblyScript's in the id and the size:
 *
 *   -8 id u16    -6 site u16    -4 size in bytes u16    -2 link u16    0 contents
 *
 * The site is the line of the app that allocated it (failure.ts). The link is 0 except during a collection,
 * so all other code reads the size as a u32.
 *
 * The first 40 bytes of memory stay zero, so the id of each constant reads as 0.
 */

/** An array element that was never set. */
export const HOLE: u32 = 0;
export const UNDEFINED: u32 = 8;
export const NULL: u32 = 16;
export const FALSE: u32 = 24;
export const TRUE: u32 = 32;

/** Ids below 256 belong to AssemblyScript's classes. boards/toolchain/front-end/infer/shapes.ts has the rest. */
export const STRING_ID: u32 = 2;
/** The index of an array of keys (keys.ts). AssemblyScript has far fewer classes. */
export const INDEX_ID: u32 = 255;
export const BIGINT_ID: u32 = 256;
export const ARRAY_ID: u32 = 257;
export const STORAGE_ID: u32 = 258;
/** Room for the string before it to grow into (strings.ts). Nothing refers to it. */
export const SPARE_ID: u32 = 279;

export const HEADER_BYTES: u32 = 8;
/** Offsets from the start of a header. */
export const SIZE: usize = 4;
export const LINK: usize = 6;
export const REFERENCE_TAG: u32 = 0;
const INTEGER_TAG: u32 = 1;
const DOUBLE_OFFSET: u64 = 0x2_0000_0000;
export const NAN_BOX: u64 = 0x7ff8_0002_0000_0000;
export const MINUS_ZERO_BOX: u64 = 0x8000_0002_0000_0000;

/**
 * Marks a way that is seldom taken. The store changes nothing, and the compiler for chips takes it as a hint
 * (boards/toolchain/back-end/tuning/hints.ts).
 */
export function rarely(): void {
  if (!IS_SMALLEST) store<u8>(0, 0);
}

export function idOf(reference: u32): u32 {
  return load<u16>(reference - 8);
}
export function sizeOf(reference: u32): u32 {
  return load<u32>(reference - 4);
}

export function boxInteger(value: i32): u64 {
  return (u64(INTEGER_TAG) << 32) | u64(u32(value));
}

export function boxUnsigned(value: u32): u64 {
  return i32(value) >= 0 ? boxInteger(value) : (u64(value) << 21) + (0x41d0_0000_0000_0000 + DOUBLE_OFFSET);
}

/** The value must fit into an i32 or a u32. */
export function boxLong(value: i64): u64 {
  return value < 0 ? boxInteger(i32(value)) : boxUnsigned(u32(value));
}

export function boxNumber(value: f64): u64 {
  const bits = reinterpret<u64>(value);
  const high = u32(bits >> 32);
  const low = u32(bits);
  const exponent = ((high << 1) >> 21) - 1023;
  if (exponent > 31) {
    if (bits == 0) return boxInteger(0);
    if (exponent == 1024 && ((high << 12) | low) != 0) return NAN_BOX;
  } else if (low << 11 == 0) {
    const leading = 0x8000_0000 | (high << 11) | (low >> 21);
    const sign = i32(high) >> 31;
    const integer = (i32(leading >> (31 - exponent)) ^ sign) - sign;
    if ((leading << exponent) << 1 == 0 && (integer ^ sign) >= 0) return boxInteger(integer);
  }
  return bits + DOUBLE_OFFSET;
}

export function boxReference(reference: u32): u64 {
  return u64(reference);
}

/** A NaN from memory or from the SDK can have any bits. This gives it the same on every board. */
export function withPlainNaN(value: f64): f64 {
  return reinterpret<u64>(value) << 1 > u64(0xffe0_0000_0000_0000) ? NaN : value;
}

export function isInteger(box: u64): bool {
  return u32(box >> 32) == INTEGER_TAG;
}

export function isNumber(box: u64): bool {
  return u32(box >> 32) != REFERENCE_TAG;
}
/** Returns the reference in a box. For a number it returns TRUE, whose id is 0 and which is not nullish. */
export function referenceIn(box: u64): u32 {
  return isNumber(box) ? TRUE : u32(box);
}

/** Converts a number, a boolean, null or undefined to a number. */
export function simpleNumber(box: u64): f64 {
  if (u32(box >> 32) > INTEGER_TAG) return reinterpret<f64>(box - DOUBLE_OFFSET);
  if (isNumber(box)) return f64(i32(box));
  return u32(box) == UNDEFINED ? NaN : u32(box) == TRUE ? 1 : 0;
}

export function isTruthyNumber(value: f64): bool {
  return (reinterpret<u64>(value) << 1) - 1 < u64(0xffe0_0000_0000_0000);
}
export function isTruthyReference(reference: u32): bool {
  if (reference < TRUE) return false;
  const id = idOf(reference);
  return id == STRING_ID ? sizeOf(reference) != 0 : id != BIGINT_ID || load<u64>(reference) != 0;
}
export function isTruthy(box: u64): bool {
  if (isInteger(box)) return u32(box) != 0;
  return isNumber(box) ? box != NAN_BOX && box != MINUS_ZERO_BOX : isTruthyReference(u32(box));
}

/** Implements `===` for references. Strings, bigints and ArrayBuffers are compared by their contents. */
export function areEqualReferences(one: u32, other: u32): bool {
  if (one == other) return true;
  const size = sizeOf(one);
  if (size != sizeOf(other)) return false;
  const id = idOf(one);
  if (isDefined(BUFFER_ID) && id == BUFFER_ID) return id == idOf(other) && load<u32>(one) == load<u32>(other);
  if ((id != STRING_ID && id != BIGINT_ID) || id != idOf(other)) return false;
  // Names often begin alike, so this starts at the end.
  for (let at = i32(size) - 2; at >= 0; at -= 2)
    if (load<u16>(one + at) != load<u16>(other + at)) return false;
  return true;
}

export function areEqual(one: u64, other: u64): bool {
  if (isInteger(one) && isInteger(other)) return u32(one) == u32(other);
  rarely();
  return areEqualSlowly(one, other);
}

function areEqualSlowly(one: u64, other: u64): bool {
  if (!isNumber(one | other)) return areEqualReferences(u32(one), u32(other));
  return one != NAN_BOX && withPlainZero(one) == withPlainZero(other);
}

export function withPlainZero(box: u64): u64 {
  return box == MINUS_ZERO_BOX ? boxInteger(0) : box;
}
