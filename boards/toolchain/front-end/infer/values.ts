/**
 * Values during lowering, and the conversions between their representations.
 *
 * A value's `code` is an AssemblyScript expression without side effects. It mentions only constants and
 * variables that keep their value, so it can be used late, twice or not at all.
 */
import {
  BOOLEAN,
  constantOf,
  FALSE,
  I32_MAX,
  I32_MIN,
  type Inferred,
  isIntegerIn,
  isOnly,
  MINUS_ZERO,
  NAN,
  NEVER,
  NULL,
  NUMBER,
  ofKinds,
  ofNumber,
  type Representation,
  representationOf,
  STRING,
  TRUE,
  U32_MAX,
  UNDEFINED,
  USUAL_FRACTION,
  WHOLE,
  without,
} from "./inferred.ts";
import type { Slot } from "./slot.ts";
import type { LocalObject, Variable } from "./unit.ts";

/**
 * Stands for one value of a variable, as a name does in SSA form. A variable gets a new one at each
 * assignment, where ways with different ones meet, and at the start of a loop that assigns to it.
 */
export type Identity = symbol;

export interface Value {
  readonly type: Inferred;
  /** This can be wider than `type` needs, after a test has narrowed the type. */
  readonly representation: Representation;
  readonly code: string;
  /** Computes `value | 0` with integers only. The floating-point form in `code` is then never evaluated. */
  readonly low32?: string | undefined;
  /** Computes a tagged number with doubles only, for a use that needs a double. */
  readonly float?: string | undefined;
  /** `code` computes `box` if these tests find integers, and otherwise `float` (quick-paths.ts). */
  readonly fork?: { readonly tests: readonly string[]; readonly box: string } | undefined;
  readonly guard?: Guard | undefined;
  /** A box with the same number, except that it may have undefined for NaN. It is cheaper than `code`. */
  readonly operand?: string | undefined;
  /** The value is the quotient of these two numbers, which are probably whole. */
  readonly quotientOf?: readonly [Value, Value] | undefined;
  /** The variable that was read, and which value it held. */
  readonly origin?: { readonly variable: Variable; readonly identity: Identity } | undefined;
  /** The value is the length of the string or typed array in this variable. */
  readonly lengthOf?: Variable | undefined;
  /** The value is less than the length of the string or typed array in this variable. */
  readonly below?: Variable | undefined;
  /** The value is always this string. */
  readonly text?: string | undefined;
  /** If the value is a string, it comes from one of these fields (field-texts.ts). */
  readonly textSlots?: readonly Slot[] | undefined;
  /** The value is a local object with these members, and its code means nothing (local-objects.ts). */
  readonly members?: ReadonlyMap<string, Value> | undefined;
  /** The value is the `this` of a call, and stands for this local object. Its code means nothing either. */
  readonly local?: LocalObject | undefined;
}

/** Describes an integer that can also be undefined or NaN, usually because an index may be out of range. */
export interface Guard {
  /** All of these hold if it is an integer. */
  readonly tests: readonly string[];
  /** Its lowest 32 bits in that case. */
  readonly integer: string;
}

/** Both kinds of integer are AssemblyScript's i32. The operations say whether they are signed. */
export const MACHINE_TYPES: Readonly<Record<Representation, string>> = {
  i32: "i32",
  u32: "i32",
  i64: "i64",
  f64: "f64",
  bool: "bool",
  reference: "u32",
  tagged: "u64",
  box: "u64",
};

/** The references that stand for these values, as in firmware/typescript-runtime/values.ts. */
export const CONSTANT_REFERENCES: ReadonlyMap<number, string> = new Map([
  [UNDEFINED, "u32(8)"],
  [NULL, "u32(16)"],
  [FALSE, "u32(24)"],
  [TRUE, "u32(32)"],
]);

export const NO_VALUE: Value = { type: NEVER, representation: "bool", code: "false" };
export const UNDEFINED_VALUE: Value = typedValue(ofKinds(UNDEFINED), "u32(8)");
export const NULL_VALUE: Value = typedValue(ofKinds(NULL), "u32(16)");

/** `code` must be in the representation that `type` calls for. */
export function typedValue(type: Inferred, code: string): Value {
  return { type, representation: representationOf(type), code };
}

export function booleanValue(code: string | boolean): Value {
  if (code === true || code === "true") return typedValue(ofKinds(TRUE), "true");
  if (code === false || code === "false") return typedValue(ofKinds(FALSE), "false");
  return typedValue(ofKinds(BOOLEAN), code);
}

export function numberValue(value: number): Value {
  const type = ofNumber(value);
  return isOnly(type, WHOLE) && isIntegerIn(type, I32_MIN, U32_MAX)
    ? typedValue(type, integerLiteral(value))
    : { type, representation: "f64", code: floatLiteral(value) };
}

/** Returns the bits of the box that holds a number, as in firmware/typescript-runtime/values.ts. */
export function boxBitsOf(value: number): bigint {
  if (Object.is(value, value | 0)) return (1n << 32n) | BigInt(value >>> 0);
  const [bits = 0n] = Number.isNaN(value)
    ? [0x7ff8n << 48n]
    : new BigUint64Array(Float64Array.of(value).buffer);
  return bits + (2n << 32n);
}

export function stringValue(text: string): Value {
  const escaped = text.replace(
    /[^ !#-[\]-~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
  return { ...typedValue({ ...NEVER, kinds: STRING }, `changetype<u32>("${escaped}")`), text };
}

export function integerLiteral(value: number): string {
  return `i32(${value | 0})`;
}

export function floatLiteral(value: number): string {
  const text = Object.is(value, -0) ? "-0" : `${value}`;
  return `f64(${/^-?\d+$/.test(text) ? `${text}.0` : text})`;
}

/** Replaces the code by a literal if the type allows only one value. */
export function simplified(value: Value): Value {
  const constant = constantOf(value.type);
  if (constant !== undefined) return { ...value, ...numberValue(constant), low32: undefined };
  if (value.type.shapes !== 0n) return value;
  const { kinds } = value.type;
  if (kinds === TRUE || kinds === FALSE) return { ...value, ...booleanValue(kinds === TRUE) };
  const code = CONSTANT_REFERENCES.get(kinds);
  return code === undefined ? value : { ...value, representation: "reference", code };
}

export function withType(value: Value, type: Inferred): Value {
  return simplified({ ...value, type });
}

/** Returns code for the value in another representation, which must be able to hold the value's type. */
export function codeAs(value: Value, wanted: Representation): string {
  const { representation, code } = value;
  if (wanted === "tagged" || wanted === "box") return boxOf(value);
  if (representation === wanted) return code;
  switch (wanted) {
    case "i32":
    case "u32":
      return low32Of(value);
    case "i64":
      if (isIntegerIn(value.type, I32_MIN, I32_MAX)) return `i64(i32(${low32Of(value)}))`;
      return isIntegerIn(value.type, 0, U32_MAX)
        ? `i64(u32(${low32Of(value)}))`
        : `$.longIn(${boxOf(value)})`;
    case "f64":
      return floatOf(value);
    case "bool":
      return `(${codeAs(value, "reference")} == u32(32))`;
    case "reference":
      return representation === "bool" ? `(${code} ? u32(32) : u32(24))` : `u32(u64(${code}))`;
  }
}

function boxOf(value: Value): string {
  const { type, representation, code } = value;
  const constant = constantOf(type);
  if (constant !== undefined) return `u64(0x${boxBitsOf(constant).toString(16)})`;
  if (representation === "bool" || (type.kinds & NUMBER) === 0)
    return `u64(u32(${codeAs(value, "reference")}))`;
  const needed = representationOf(type);
  if (needed === "i32") return `$.boxInteger(${low32Of(value)})`;
  if (isBoxed(value)) return code;
  if (needed === "u32") return `$.boxUnsigned(${low32Of(value)})`;
  return representation === "i64" ? `$.boxLong(${code})` : `$.boxNumber(${floatOf(value)})`;
}

export function isBoxed({ representation }: Value): boolean {
  return representation === "tagged" || representation === "box";
}

/** Returns a number as an argument for firmware/typescript-runtime/tagged.ts. */
export function operandOf(value: Value): string {
  return (value.type.kinds & NAN ? value.operand : undefined) ?? boxOf(value);
}

/** Whether no fraction is expected. Most such numbers fit into 32 bits when the app runs. */
export function areLikelyWhole(...values: readonly Value[]): boolean {
  return values.every(({ type }) => (type.kinds & USUAL_FRACTION) === 0);
}

/** Converts a number, a boolean, null or undefined to a double. */
export function floatOf(value: Value): string {
  const { representation, code, type } = value;
  const constant = constantOf(type);
  if (constant !== undefined) return floatLiteral(constant);
  if (value.float !== undefined) return value.float;
  switch (representation) {
    case "f64":
      return code;
    case "i32":
    case "bool":
      return `f64(i32(${code}))`;
    case "u32":
    case "i64":
      return `f64(${representation}(${code}))`;
    default:
      return representationOf(type) === "i32"
        ? `f64(i32(${low32Of(value)}))`
        : `$.simpleNumber(${operandOf(value)})`;
  }
}

/** Computes `value | 0` for a number, a boolean, null or undefined. */
export function low32Of(value: Value): string {
  const { representation, code, type, low32 } = value;
  const constant = constantOf(type);
  if (constant !== undefined) return integerLiteral(constant);
  if (representation === "i32" || representation === "u32") return code;
  if (representation === "bool" || representation === "i64") return `i32(${code})`;
  if (low32 !== undefined) return low32;
  if (representation === "f64") return `$.toInt32(${code})`;
  // The lower half of the boxes of -0 and NaN is 0.
  const isSmall = isOnly(type, WHOLE | MINUS_ZERO | NAN) && type.low >= I32_MIN && type.high <= I32_MAX;
  return isSmall && isBoxed(value) ? `i32(u64(${code}))` : `$.bitsIn(${operandOf(value)})`;
}

/** Whether the number is an integer that `low32Of` computes without floating-point arithmetic. */
export function isCheapInteger(value: Value, low: number = I32_MIN, high: number = U32_MAX): boolean {
  const isCheap = ["i32", "u32", "i64"].includes(value.representation) || value.low32 !== undefined;
  const isSmallBox = isBoxed(value) && isIntegerIn(value.type, I32_MIN, I32_MAX);
  return (isCheap || isSmallBox) && isIntegerIn(value.type, low, high);
}

/** Returns the numbers as they are where their guards hold, and the tests of those guards. */
export function unguarded(left: Value, right: Value): { one: Value; other: Value; tests: readonly string[] } {
  const [first, second] = [guardOf(left), guardOf(right)];
  const strip = (value: Value, guard: Guard | undefined): Value =>
    guard === undefined ? value : { ...value, type: without(value.type, NAN), low32: guard.integer };
  const tests = new Set([...(first?.tests ?? []), ...(second?.tests ?? [])]);
  return { one: strip(left, first), other: strip(right, second), tests: [...tests] };
}

function guardOf(value: Value): Guard | undefined {
  const { type, guard, operand = value.code } = value;
  if ((type.kinds & NAN) === 0 || (type.kinds & WHOLE) === 0) return undefined;
  const isSmall = type.kinds === (WHOLE | NAN) && type.low >= I32_MIN && type.high <= I32_MAX;
  if (guard !== undefined || !isSmall || !isBoxed(value) || !/^[\w$]+$/.test(operand)) return guard;
  return { tests: [`$.isInteger(${operand})`], integer: `i32(${operand})` };
}
