/**
 * Arithmetic. Every operation has JavaScript's result. It is computed with integers if the ranges of the
 * operands prove that this gives the same result. Other whole numbers are tagged, so that they stay integers
 * until they overflow (firmware/typescript-runtime/tagged.ts). So are unknown numbers, such as settings. What usually
 * has a fraction is a double.
 */

import type { Body } from "../../infer/body.ts";
import {
  constantOf,
  FRACTION,
  I32_MAX,
  I32_MIN,
  type Inferred,
  isIntegerIn,
  MINUS_ZERO,
  NAN,
  ofKinds,
  ofRange,
  representationOf,
  U32_MAX,
  WHOLE,
  without,
} from "../../infer/inferred.ts";
import {
  areLikelyWhole,
  floatOf,
  isCheapInteger,
  low32Of,
  numberValue,
  operandOf,
  simplified,
  typedValue,
  unguarded,
  type Value,
} from "../../infer/values.ts";
import { ANY_NUMBER, toSized } from "./conversions.ts";
import { forkCode, forked, integerTests, unforked } from "./quick-paths.ts";

const SAFE = Number.MAX_SAFE_INTEGER;

const FOLDS = {
  "+": (a: number, b: number) => a + b,
  "-": (a: number, b: number) => a - b,
  "*": (a: number, b: number) => a * b,
  "/": (a: number, b: number) => a / b,
  "%": (a: number, b: number) => a % b,
  "**": (a: number, b: number) => a ** b,
  "&": (a: number, b: number) => a & b,
  "|": (a: number, b: number) => a | b,
  "^": (a: number, b: number) => a ^ b,
  "<<": (a: number, b: number) => a << b,
  ">>": (a: number, b: number) => a >> b,
  ">>>": (a: number, b: number) => a >>> b,
} as const;
export type ArithmeticOperator = keyof typeof FOLDS;

export function isArithmetic(operator: string): operator is ArithmeticOperator {
  return Object.hasOwn(FOLDS, operator);
}

/** Both operands must be numbers. */
export function arithmetic(body: Body, operator: ArithmeticOperator, left: Value, right: Value): Value {
  const [a, b] = [constantOf(left.type), constantOf(right.type)];
  if (a !== undefined && b !== undefined) return numberValue(FOLDS[operator](a, b));
  switch (operator) {
    case "+":
    case "-":
    case "*": {
      const type =
        operator === "*"
          ? productType(left.type, right.type)
          : sumType(left.type, operator === "+" ? right.type : negatedType(right.type));
      return forked(body, [left, right], (one, other) => exact(operator, one, other, type));
    }
    case "/":
      return quotient(body, left, right);
    case "%":
      // A remainder of doubles is so slow that tags are always worth trying.
      return { ...remainder(unforked(left), unforked(right)), float: undefined };
    case "**":
      return power(body, left, right);
    default:
      return bitwise(body, operator, left, right);
  }
}

export function negation(body: Body, value: Value): Value {
  return forked(body, [value], negative);
}

function negative(value: Value): Value {
  const low32 = isCheapInteger(value, -SAFE, SAFE) ? `(i32(0) - ${low32Of(value)})` : undefined;
  const result = numberResult(
    negatedType(value.type),
    `(-${floatOf(value)})`,
    low32,
    tagged("negative", value),
  );
  return constantOf(value.type) === undefined ? result : numberValue(-(constantOf(value.type) as number));
}

/** Returns the call of a function of firmware/typescript-runtime/tagged.ts, unless fractions are expected. */
export function tagged(name: string, ...values: readonly Value[]): string | undefined {
  return areLikelyWhole(...values) ? `$.${name}(${values.map(operandOf).join(", ")})` : undefined;
}

/** Chooses among the forms of a result. `low32` must equal the result whenever that is a 32-bit integer. */
export function numberResult(type: Inferred, float: string, low32: string | undefined, box?: string): Value {
  const representation = representationOf(type);
  if ((representation === "i32" || representation === "u32") && low32 !== undefined)
    return simplified({ type, representation, code: low32 });
  if (box === undefined) return simplified({ type, representation: "f64", code: float, low32 });
  const value = simplified({ type, representation: "tagged", code: box, low32 });
  return type.kinds & FRACTION ? { ...value, float } : value;
}

/**
 * Sums and products of integers are exact up to 2^53, so their lowest 32 bits are those of 32-bit arithmetic.
 */
function exact(operator: "+" | "-" | "*", left: Value, right: Value, type: Inferred): Value {
  const { one, other, tests } = unguarded(left, right);
  const isExact = [one.type, other.type, without(type, NAN)].every((each) => isIntegerIn(each, -SAFE, SAFE));
  const integer = `(${low32Of(one)} ${operator} ${low32Of(other)})`;
  const float = `(${floatOf(left)} ${operator} ${floatOf(right)})`;
  const box =
    operator === "*"
      ? taggedProduct(left, right)
      : tagged(operator === "+" ? "sum" : "difference", left, right);
  if (isExact && tests.length > 0) {
    const test = tests.join(" && ");
    const isSmall = representationOf(without(type, NAN)) === "i32";
    const guarded = isSmall ? `$.boxIf(${test}, ${integer})` : box;
    return { ...numberResult(type, float, `(${test} ? ${integer} : 0)`, guarded), guard: { tests, integer } };
  }
  const result = numberResult(type, float, isExact ? integer : undefined, box);
  // What is less than a length stays so when something is taken away. The length itself becomes so.
  if (operator !== "-" || right.type.kinds & NAN || right.type.low < 0) return result;
  return { ...result, below: left.below ?? (right.type.low >= 1 ? left.lengthOf : undefined) };
}

/** With a small positive factor, one comparison of the other shows that the product fits. */
function taggedProduct(left: Value, right: Value): string | undefined {
  const factor = [left, right].find(({ type }) => isIntegerIn(type, 1, 0xffff));
  if (factor === undefined || !areLikelyWhole(left, right)) return tagged("product", left, right);
  const limit = Math.floor(I32_MAX / factor.type.high);
  return `$.scaled(${operandOf(factor === left ? right : left)}, ${low32Of(factor)}, ${limit})`;
}

function negatedType(type: Inferred): Inferred {
  const zeros =
    (hasZero(type) && type.kinds & WHOLE ? MINUS_ZERO : 0) | (type.kinds & MINUS_ZERO ? WHOLE : 0);
  return ofRange(-type.high, -type.low, (type.kinds & ~MINUS_ZERO) | zeros);
}

function sumType(a: Inferred, b: Inferred): Inferred {
  const isNan = (a.high === Infinity && b.low === -Infinity) || (a.low === -Infinity && b.high === Infinity);
  const kinds = WHOLE | ((a.kinds | b.kinds) & (FRACTION | NAN)) | (a.kinds & b.kinds & MINUS_ZERO);
  return spanned([a, b], [a.low + b.low, a.high + b.high], kinds | (isNan ? NAN : 0));
}

function productType(a: Inferred, b: Inferred): Inferred {
  const isNan = (isUnbounded(a) && hasZero(b)) || (isUnbounded(b) && hasZero(a));
  const givesMinusZero = (zero: Inferred, other: Inferred): boolean =>
    (zero.kinds & MINUS_ZERO) !== 0 || (hasZero(zero) && mayBeNegative(other));
  const mayBeZero = givesMinusZero(a, b) || givesMinusZero(b, a) || ((a.kinds | b.kinds) & FRACTION) !== 0;
  const kinds = WHOLE | ((a.kinds | b.kinds) & (FRACTION | NAN)) | (isNan ? NAN : 0);
  const corners = [a.low * b.low, a.low * b.high, a.high * b.low, a.high * b.high];
  const bounds = corners.map((corner) => (Number.isNaN(corner) ? 0 : corner));
  return spanned([a, b], bounds, kinds | (mayBeZero && maySignsDiffer(a, b) ? MINUS_ZERO : 0));
}

function quotient(body: Body, left: Value, right: Value): Value {
  const [a, b] = [left.type, right.type];
  const power = powerOfTwoIn(right);
  const code = `(${floatOf(left)} ${power ? `* ${floatOf(numberValue(1 / power))}` : `/ ${floatOf(right)}`})`;
  const quotientOf = areLikelyWhole(left, right) ? ([left, right] as const) : undefined;
  const bits = tagged("quotientBits", unforked(left), unforked(right));
  const low32 =
    integerDivision("div", left, right) ??
    (bits && forkCode(integerTests(body, [left, right]), bits, `$.toInt32(${code})`));
  if (hasZero(b) || isUnbounded(b)) return { ...numberResult(ANY_NUMBER, code, low32), quotientOf };
  const kinds = WHOLE | FRACTION | ((a.kinds | b.kinds) & NAN) | (maySignsDiffer(a, b) ? MINUS_ZERO : 0);
  const type = spanned([a, b], [a.low / b.low, a.low / b.high, a.high / b.low, a.high / b.high], kinds);
  return { ...numberResult(type, code, low32), quotientOf };
}

/** Returns the value if it is a constant power of two from 1 to 2^32. */
function powerOfTwoIn({ type }: Value): number | undefined {
  const constant = constantOf(type) ?? 0;
  return isIntegerIn(type, 1, 2 ** 32) && constant > 0 && (constant & (constant - 1)) === 0
    ? constant
    : undefined;
}

function remainder(left: Value, right: Value): Value {
  const [a, b] = [left.type, right.type];
  const fractions = (a.kinds | b.kinds) & FRACTION;
  const largest =
    Math.max(Math.abs(b.low), Math.abs(b.high)) - (fractions || b.high > SAFE || b.low < -SAFE ? 0 : 1);
  const isNan = hasZero(b) || isUnbounded(a) || (a.kinds | b.kinds) & NAN;
  const kinds = WHOLE | fractions | (isNan ? NAN : 0) | (mayBeNegative(a) ? MINUS_ZERO : 0);
  const bounds = [Math.min(Math.max(a.low, -largest), 0), Math.max(Math.min(a.high, largest), 0)];
  const low32 = integerDivision("rem", left, right);
  const isSigned = low32?.startsWith("i32.rem_s") && (a.kinds & MINUS_ZERO) === 0;
  const box = isSigned
    ? `$.signedRemainder(${low32Of(left)}, ${low32Of(right)})`
    : tagged("remainder", left, right);
  const result = numberResult(
    spanned([a, b], bounds, kinds),
    `(${floatOf(left)} % ${floatOf(right)})`,
    low32,
    box,
  );
  return isNan ? result : { ...result, below: right.lengthOf };
}

function integerDivision(name: "div" | "rem", left: Value, right: Value): string | undefined {
  const fits = (low: number, high: number): boolean =>
    isIntegerIn(left.type, low, high) && isIntegerIn(right.type, 1, high);
  const power = powerOfTwoIn(right);
  if (name === "rem" && power && isIntegerIn(left.type, 0, Number.MAX_VALUE))
    return `(${low32Of(left)} & i32(${(power - 1) | 0}))`;
  // The mask changes nothing, but it tells the compiler that a multiplication can replace the division.
  if (!power && constantOf(right.type) !== undefined && fits(0, 0xffff))
    return `i32.${name}_u(${low32Of(left)} & ${2 ** (32 - Math.clz32(left.type.high)) - 1}, ${low32Of(right)})`;
  const sign = fits(0, U32_MAX) ? "u" : fits(I32_MIN, I32_MAX) ? "s" : undefined;
  return sign && `i32.${name}_${sign}(${low32Of(left)}, ${low32Of(right)})`;
}

function power(body: Body, left: Value, right: Value): Value {
  if (constantOf(right.type) === 2) {
    const base = body.hold(left);
    return arithmetic(body, "*", base, base);
  }
  const isWhole = isIntegerIn(right.type, -1100, 1100);
  const code = isWhole
    ? `$.wholePower(${floatOf(left)}, ${low32Of(right)})`
    : `$.power(${floatOf(left)}, ${floatOf(right)})`;
  return typedValue(ANY_NUMBER, code);
}

function bitwise(
  body: Body,
  operator: "&" | "|" | "^" | "<<" | ">>" | ">>>",
  left: Value,
  right: Value,
): Value {
  const one = toSized(body, left, operator === ">>>" ? "u32" : "i32");
  const other = toSized(body, right, "i32");
  const [a, b] = [one.type, other.type];
  const code = `(${low32Of(one)} ${operator} ${low32Of(other)})`;
  const result = (low: number, high: number): Value => simplified(typedValue(ofRange(low, high), code));
  if (operator === "&") {
    const limits = [a, b].filter(({ low }) => low >= 0).map(({ high }) => high);
    return limits.length > 0 ? result(0, Math.min(...limits)) : result(I32_MIN, I32_MAX);
  }
  if (operator === "|" || operator === "^") {
    if (constantOf(b) === 0) return one;
    const isPositive = a.low >= 0 && b.low >= 0;
    return isPositive ? result(0, 2 ** (32 - Math.clz32(a.high | b.high)) - 1) : result(I32_MIN, I32_MAX);
  }
  const count = constantOf(b);
  const counts = count !== undefined ? [count & 31] : b.low >= 0 && b.high <= 31 ? [b.low, b.high] : [0, 31];
  const shifted = (bound: number, by: number): number =>
    Math.floor(bound * 2 ** (operator === "<<" ? by : -by));
  const bounds = counts.flatMap((by) => [shifted(a.low, by), shifted(a.high, by)]);
  const [low, high] = [Math.min(...bounds), Math.max(...bounds)];
  return operator === "<<" && (low < I32_MIN || high > I32_MAX)
    ? result(I32_MIN, I32_MAX)
    : result(low, high);
}

/** Returns the type that spans these bounds. An operand that is always NaN has no range, and gives NaN. */
function spanned(operands: readonly Inferred[], bounds: readonly number[], kinds: number): Inferred {
  if (operands.some(({ low, high }) => low > high)) return ofKinds(NAN);
  if (bounds.some(Number.isNaN)) return ofKinds(kinds);
  return ofRange(Math.min(...bounds), Math.max(...bounds), kinds);
}

function hasZero({ low, high }: Inferred): boolean {
  return low <= 0 && high >= 0;
}
function isUnbounded({ low, high }: Inferred): boolean {
  return low === -Infinity || high === Infinity;
}
function mayBeNegative({ low, kinds }: Inferred): boolean {
  return low < 0 || (kinds & MINUS_ZERO) !== 0;
}
function maySignsDiffer(a: Inferred, b: Inferred): boolean {
  return (mayBeNegative(a) && b.high >= 0) || (mayBeNegative(b) && a.high >= 0);
}
