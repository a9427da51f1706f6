/** The functions of `Math` that are compiled in place, so that the range of their results is known. */

import type { Body } from "../../infer/body.ts";
import {
  constantOf,
  FRACTION,
  I32_MAX,
  I32_MIN,
  isIntegerIn,
  MINUS_ZERO,
  NAN,
  ofRange,
  U32_MAX,
  WHOLE,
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
  type Value,
} from "../../infer/values.ts";
import { arithmetic, numberResult, tagged } from "./arithmetic.ts";
import { ANY_NUMBER, toSized } from "./conversions.ts";
import { forkCode, forked, integerTests, unforked } from "./quick-paths.ts";

type MathFunction = (body: Body, one: Value, other: Value) => Value;

/** These come from AssemblyScript's library. ECMAScript lets implementations differ in their last bits. */
const APPROXIMATED =
  "sin cos tan asin acos atan sinh cosh tanh asinh acosh atanh expm1 log log1p log2 log10 cbrt";

const FUNCTIONS: Readonly<Record<string, MathFunction>> = {
  floor: (body, value) => rounded(body, value, Math.floor, "floor<f64>", "flooredQuotient"),
  ceil: (body, value) => rounded(body, value, Math.ceil, "ceil<f64>"),
  trunc: (body, value) => rounded(body, value, Math.trunc, "trunc<f64>"),
  round: (body, value) => rounded(body, value, Math.round, "$.roundHalfUp", "roundedQuotient"),
  abs: (body, given) =>
    forked(body, [given], (value) => {
      const { low, high, kinds } = value.type;
      const zero = kinds & MINUS_ZERO ? WHOLE : 0;
      const type = ofRange(Math.max(low, -high, 0), Math.max(-low, high), (kinds & ~MINUS_ZERO) | zero);
      const low32 = isCheapInteger(value, I32_MIN, I32_MAX) ? `abs<i32>(${low32Of(value)})` : undefined;
      return numberResult(type, `abs<f64>(${floatOf(value)})`, low32, tagged("magnitude", value));
    }),
  sign: (body, given) => {
    const value = body.hold(given);
    const { low, high, kinds } = value.type;
    const type = ofRange(Math.sign(low), Math.sign(high), (kinds & ~FRACTION) | WHOLE);
    const code = low32Of(value);
    const low32 = isCheapInteger(value, I32_MIN, I32_MAX)
      ? `(i32(${code} > 0) - i32(${code} < 0))`
      : undefined;
    return numberResult(type, `$.signOf(${floatOf(value)})`, low32);
  },
  min: (body, ...values) => forked(body, values, (one, other) => extreme("min", one, other)),
  max: (body, ...values) => forked(body, values, (one, other) => extreme("max", one, other)),
  imul: (_, one, other) => typedValue(ofRange(I32_MIN, I32_MAX), `(${low32Of(one)} * ${low32Of(other)})`),
  clz32: (_, value) => typedValue(ofRange(0, 32), `clz<i32>(${low32Of(value)})`),
  fround: (body, value) => toSized(body, value, "f32"),
  sqrt: (_, value) => typedValue(ANY_NUMBER, `sqrt<f64>(${floatOf(value)})`),
  pow: (body, one, other) => arithmetic(body, "**", one, other),
  exp: (_, value) => typedValue(ANY_NUMBER, `$.exponential(${floatOf(value)})`),
  atan2: (_, one, other) => typedValue(ANY_NUMBER, `NativeMath.atan2(${floatOf(one)}, ${floatOf(other)})`),
  ...Object.fromEntries(
    APPROXIMATED.split(" ").map((name): [string, MathFunction] => [
      name,
      (_, value) => typedValue(ANY_NUMBER, `NativeMath.${name}(${floatOf(value)})`),
    ]),
  ),
};

export function isMathFunction(name: string): boolean {
  return Object.hasOwn(FUNCTIONS, name);
}

/** The arguments must be numbers. */
export function mathCall(body: Body, name: string, values: readonly Value[]): Value {
  const constants = values.map(({ type }) => constantOf(type));
  if (constants.every((constant) => constant !== undefined))
    return numberValue((Math[name as "max"] as (...values: number[]) => number)(...constants));
  const compute = FUNCTIONS[name] as MathFunction;
  const [one, other = numberValue(Number.NaN)] = values as readonly [Value, Value?];
  if (name === "min" || name === "max") return values.reduce((result, next) => compute(body, result, next));
  return compute(body, one, other);
}

function rounded(
  body: Body,
  value: Value,
  round: (value: number) => number,
  name: string,
  divide?: string,
): Value {
  const { low, high, kinds } = value.type;
  if ((kinds & FRACTION) === 0) return value;
  const zero = low < 0 && high > -1 && round !== Math.floor ? MINUS_ZERO : 0;
  const type = ofRange(round(low), round(high), (kinds & ~FRACTION) | WHOLE | zero);
  if (areLikelyWhole(value)) {
    const box = body.once("tagged", operandOf(value));
    const float = `${name}($.simpleNumber(${box}))`;
    return numberResult(type, float, undefined, `($.isInteger(${box}) ? ${box} : $.boxNumber(${float}))`);
  }
  // Dropping the fraction is what `| 0` does, so an integer division can stay one.
  const isTruncation = round === Math.trunc || (round === Math.floor && low >= 0);
  const float = `${name}(${floatOf(value)})`;
  const { quotientOf } = value;
  const divided = divide && quotientOf && tagged(divide, ...quotientOf.map(unforked));
  const box = divided && forkCode(integerTests(body, quotientOf), divided, `$.boxNumber(${float})`);
  return numberResult(type, float, isTruncation ? value.low32 : undefined, box);
}

function extreme(name: "min" | "max", one: Value, other: Value): Value {
  const [a, b] = [one.type, other.type];
  if (a.low > a.high || b.low > b.high) return numberValue(Number.NaN);
  const type = ofRange(Math[name](a.low, b.low), Math[name](a.high, b.high), a.kinds | b.kinds);
  const areIn = (low: number, high: number): boolean =>
    isIntegerIn(a, low, high) && isIntegerIn(b, low, high);
  const integer = areIn(I32_MIN, I32_MAX) ? "i32" : areIn(0, U32_MAX) ? "u32" : undefined;
  const low32 = integer && `i32(${name}<${integer}>(${low32Of(one)}, ${low32Of(other)}))`;
  const box = tagged(name === "min" ? "smaller" : "larger", one, other);
  const result = numberResult(type, `${name}<f64>(${floatOf(one)}, ${floatOf(other)})`, low32, box);
  const isBelow = name === "min" && (type.kinds & NAN) === 0;
  return simplified({ ...result, below: isBelow ? (one.below ?? other.below) : undefined });
}
