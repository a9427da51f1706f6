/**
 * How JavaScript's values are represented.
 *
 * A *reference* has 32 bits. It is the address of a string or object, or one of the small constants below.
 * A *box* has 64 bits and can hold any value: a number is its own bit pattern, and a reference has all 32
 * upper bits set, which no arithmetic result has.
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

/** Ids below 256 belong to AssemblyScript's classes. boards/toolchain/typescript/shapes.ts has the rest. */
export const STRING_ID: u32 = 2;
export const BIGINT_ID: u32 = 256;
export const ARRAY_ID: u32 = 257;
export const STORAGE_ID: u32 = 258;

export const HEADER_BYTES: u32 = 8;
/** Offsets from the start of a header. */
export const SIZE: usize = 4;
export const LINK: usize = 6;
/** The upper half of a box that holds a reference. */
export const REFERENCE_TAG: u32 = 0xffff_ffff;

export function idOf(reference: u32): u32 {
  return load<u16>(reference - 8);
}
export function sizeOf(reference: u32): u32 {
  return load<u32>(reference - 4);
}

export function boxNumber(value: f64): u64 {
  return reinterpret<u64>(value);
}
export function boxReference(reference: u32): u64 {
  return (u64(REFERENCE_TAG) << 32) | u64(reference);
}
/**
 * A NaN from memory or from the SDK can have any bits, including those of a reference. This replaces them.
 */
export function withPlainNaN(value: f64): f64 {
  return reinterpret<u64>(value) << 1 > u64(0xffe0_0000_0000_0000) ? NaN : value;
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
  if (isNumber(box)) return reinterpret<f64>(box);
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
  return isNumber(box) ? isTruthyNumber(reinterpret<f64>(box)) : isTruthyReference(u32(box));
}

/** Implements `===` for references. Strings and bigints are compared by their contents. */
export function areEqualReferences(one: u32, other: u32): bool {
  if (one == other) return true;
  const id = idOf(one);
  if ((id != STRING_ID && id != BIGINT_ID) || id != idOf(other) || sizeOf(one) != sizeOf(other)) return false;
  for (let at: u32 = 0; at < sizeOf(one); at += 2)
    if (load<u16>(one + at) != load<u16>(other + at)) return false;
  return true;
}
export function areEqual(one: u64, other: u64): bool {
  if (isNumber(one) != isNumber(other)) return false;
  if (isNumber(one)) return reinterpret<f64>(one) == reinterpret<f64>(other);
  return areEqualReferences(u32(one), u32(other));
}
