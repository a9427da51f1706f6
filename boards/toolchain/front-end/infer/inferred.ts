/**
 * What the front end knows about a value: which kinds it can be of, the range of its numbers, and which
 * shapes its objects can have. This is inferred from what the program does, not taken from its annotations,
 * because TypeScript's types are allowed to be wrong. It decides how the value is represented.
 */

export const UNDEFINED = 1;
export const NULL = 2;
export const FALSE = 4;
export const TRUE = 8;
export const STRING = 16;
/** Integers other than -0, and the infinities if the range includes them. */
export const WHOLE = 32;
/**
 * This part of FRACTION says that fractions are to be expected, as after a division. An *unknown* number,
 * such as a setting, has only the other part. The bit chooses between doubles and tags, and proves nothing.
 */
export const USUAL_FRACTION = 512;
export const FRACTION: number = 64 | USUAL_FRACTION;
export const MINUS_ZERO = 128;
export const NAN = 256;

export const NULLISH = UNDEFINED | NULL;
export const BOOLEAN = FALSE | TRUE;
export const NUMBER = WHOLE | FRACTION | MINUS_ZERO | NAN;
export const ALL_KINDS = NULLISH | BOOLEAN | STRING | NUMBER;
export const ALL_SHAPES = -1n;
/** Arrays have the second shape (shapes.ts). */
const ARRAY_BIT = 2n;

export const I32_MIN = -(2 ** 31);
export const I32_MAX = 2 ** 31 - 1;
export const U32_MAX = 2 ** 32 - 1;
/** No string or array is longer, because an object has at most 64 KB. */
export const LENGTH_MAX = 65_535;

export interface Inferred {
  readonly kinds: number;
  /** The range of the numbers other than NaN. It includes 0 if the value can be -0. */
  readonly low: number;
  readonly high: number;
  /** One bit for each shape (shapes.ts). */
  readonly shapes: bigint;
  /** One bit for each family that its arrays can belong to (array-families.ts). */
  readonly families: bigint;
  /** Whether it can be a string other than a literal. Equal literals have the same address. */
  readonly hasComputedText: boolean;
  /** The range of lengths of the typed arrays among the objects. Arrays begin with at least `shortest`. */
  readonly shortest: number;
  readonly longest: number;
}

/**
 * How a value is held. firmware/typescript-runtime/values.ts describes references and boxes. A *tagged* value is a box
 * that holds no string and no object, so the collector need not know it.
 */
export type Representation = "i32" | "u32" | "i64" | "f64" | "bool" | "reference" | "tagged" | "box";

/** The value of an expression that is never reached, or never ends normally. */
export const NEVER: Inferred = {
  kinds: 0,
  low: Infinity,
  high: -Infinity,
  shapes: 0n,
  families: 0n,
  hasComputedText: false,
  shortest: Infinity,
  longest: -Infinity,
};

export function ofKinds(kinds: number): Inferred {
  const type = { ...NEVER, kinds, hasComputedText: (kinds & STRING) !== 0 };
  return kinds & NUMBER & ~NAN ? { ...type, low: -Infinity, high: Infinity } : type;
}

export function ofRange(low: number, high: number, kinds: number = WHOLE): Inferred {
  const isWhole = (kinds & FRACTION) === 0;
  const from = (isWhole ? Math.ceil(low) : low) + 0;
  const to = (isWhole ? Math.floor(high) : high) + 0;
  if (!(from <= to) || (kinds & NUMBER & ~NAN) === 0) return { ...NEVER, kinds: kinds & ~(NUMBER & ~NAN) };
  return { ...NEVER, kinds: from <= 0 && to >= 0 ? kinds : kinds & ~MINUS_ZERO, low: from, high: to };
}

export function ofNumber(value: number): Inferred {
  if (Number.isNaN(value)) return ofKinds(NAN);
  if (Object.is(value, -0)) return ofRange(0, 0, MINUS_ZERO);
  return ofRange(value, value, Math.floor(value) === value ? WHOLE : FRACTION);
}

export function ofShapes(shapes: bigint): Inferred {
  return { ...NEVER, shapes, shortest: 0, longest: LENGTH_MAX };
}

export function isNever({ kinds, shapes }: Inferred): boolean {
  return kinds === 0 && shapes === 0n;
}

/** Whether the value is always of one of these kinds. */
export function isOnly(type: Inferred, kinds: number): boolean {
  return (type.kinds & ~kinds) === 0 && type.shapes === 0n;
}

/** Returns the number, if the value is always the same number. */
export function constantOf(type: Inferred): number | undefined {
  if (type.shapes !== 0n) return undefined;
  if (type.kinds === NAN) return Number.NaN;
  if (type.kinds === MINUS_ZERO) return -0;
  return isOnly(type, WHOLE | FRACTION) && type.low === type.high ? type.low : undefined;
}

/** Whether the value is always an integer in this range. It may be -0. */
export function isIntegerIn(type: Inferred, low: number, high: number): boolean {
  return isOnly(type, WHOLE | MINUS_ZERO) && type.low >= low && type.high <= high;
}

export function join(one: Inferred, other: Inferred): Inferred {
  return {
    kinds: one.kinds | other.kinds,
    low: Math.min(one.low, other.low),
    high: Math.max(one.high, other.high),
    shapes: one.shapes | other.shapes,
    families: one.families | other.families,
    hasComputedText: one.hasComputedText || other.hasComputedText,
    shortest: Math.min(one.shortest, other.shortest),
    longest: Math.max(one.longest, other.longest),
  };
}

/** Keeps only the given kinds and shapes. */
export function restrict(type: Inferred, kinds: number, shapes = 0n): Inferred {
  const numbers = ofRange(type.low, type.high, type.kinds & kinds);
  return {
    ...type,
    kinds: numbers.kinds,
    low: numbers.low,
    high: numbers.high,
    shapes: type.shapes & shapes,
    families: shapes & ARRAY_BIT ? type.families : 0n,
    hasComputedText: type.hasComputedText && (kinds & STRING) !== 0,
  };
}

export function without(type: Inferred, kinds: number, shapes = 0n): Inferred {
  return restrict(type, ~kinds, ~shapes);
}

export function isSame(one: Inferred, other: Inferred): boolean {
  return (
    one.kinds === other.kinds &&
    one.shapes === other.shapes &&
    one.families === other.families &&
    one.hasComputedText === other.hasComputedText &&
    haveSameRanges(one, other)
  );
}

export function haveSameRanges(one: Inferred, other: Inferred): boolean {
  return (
    one.low === other.low &&
    one.high === other.high &&
    one.shortest === other.shortest &&
    one.longest === other.longest
  );
}

const UPPER_BOUNDS = [0, 255, LENGTH_MAX, 2 ** 20, 2 ** 26, I32_MAX, U32_MAX, 2 ** 53, Infinity];
const LOWER_BOUNDS = [0, -1, -LENGTH_MAX, -(2 ** 26), I32_MIN, -(2 ** 53), -Infinity];

/** Moves each bound that has grown to the next of a few round values, so that inference ends. */
export function widen(before: Inferred, grown: Inferred): Inferred {
  const lower = LOWER_BOUNDS.find((bound) => bound <= grown.low) ?? -Infinity;
  const upper = UPPER_BOUNDS.find((bound) => bound >= grown.high) ?? Infinity;
  return {
    ...grown,
    low: grown.low < before.low ? lower : grown.low,
    high: grown.high > before.high ? upper : grown.high,
    shortest: grown.shortest < before.shortest ? 0 : grown.shortest,
    longest: grown.longest > before.longest ? LENGTH_MAX : grown.longest,
  };
}

/** Returns the smallest representation that holds every such value exactly. */
export function representationOf(type: Inferred): Representation {
  if (isOnly(type, BOOLEAN)) return "bool";
  if ((type.kinds & NUMBER) === 0) return "reference";
  if (!isOnly(type, ~STRING)) return "box";
  if (isOnly(type, NUMBER) && type.kinds & USUAL_FRACTION) return "f64";
  if (type.kinds !== WHOLE) return "tagged";
  if (type.low >= I32_MIN && type.high <= I32_MAX) return "i32";
  if (type.low < I32_MIN || type.high > U32_MAX) return "tagged";
  // Bit operations give signed results, so a variable that starts as 0xffffffff needs 33 bits.
  return type.low >= 0 ? "u32" : "i64";
}
