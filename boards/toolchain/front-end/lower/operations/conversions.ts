/** JavaScript's conversions to numbers, strings and booleans, and the conversions to sized numbers. */

import ts from "typescript";
import { type Body, type Condition, narrowed } from "../../infer/body.ts";
import {
  ALL_SHAPES,
  BOOLEAN,
  constantOf,
  FALSE,
  FRACTION,
  I32_MAX,
  I32_MIN,
  type Inferred,
  isIntegerIn,
  isOnly,
  join,
  MINUS_ZERO,
  NAN,
  NEVER,
  NULL,
  NULLISH,
  NUMBER,
  ofKinds,
  ofRange,
  representationOf,
  restrict,
  STRING,
  TRUE,
  U32_MAX,
  UNDEFINED,
  WHOLE,
  without,
} from "../../infer/inferred.ts";
import {
  areLikelyWhole,
  codeAs,
  floatLiteral,
  floatOf,
  isBoxed,
  isCheapInteger,
  low32Of,
  numberValue,
  operandOf,
  simplified,
  stringValue,
  typedValue,
  type Value,
} from "../../infer/values.ts";
import { isOf, split } from "./dispatch.ts";
import { propagateIfThrown } from "./exceptions.ts";
import { withQuickPath } from "./quick-paths.ts";

export const INTEGER_RANGES: Readonly<Record<string, readonly [number, number]>> = {
  i8: [-128, 127],
  u8: [0, 255],
  i16: [-32_768, 32_767],
  u16: [0, 65_535],
  i32: [I32_MIN, I32_MAX],
  u32: [0, U32_MAX],
};
const SIZED_TYPES = new Set([...Object.keys(INTEGER_RANGES), "i64", "u64", "f32", "f64"]);
export const ANY_NUMBER: Inferred = ofKinds(NUMBER);
export const ANY_STRING: Inferred = ofKinds(STRING);

export function toNumber(body: Body, value: Value): Value {
  const { type } = value;
  if (isOnly(type, NUMBER)) return value;
  if (!isOnly(type, NUMBER | BOOLEAN | NULLISH))
    return withQuickPath(
      body,
      [value],
      (number) => number,
      (other) => body.library("valueToNumber", other),
    );
  const converted = [
    restrict(type, NUMBER),
    type.kinds & UNDEFINED ? ofKinds(NAN) : NEVER,
    type.kinds & (NULL | FALSE) ? ofRange(0, 0) : NEVER,
    type.kinds & TRUE ? ofRange(1, 1) : NEVER,
  ].reduce(join);
  if (value.representation === "bool") return simplified(typedValue(converted, low32Of(value)));
  if (
    isBoxed(value) &&
    type.kinds & (NULL | BOOLEAN) &&
    areLikelyWhole(value) &&
    !body.world.program.savesFlash
  )
    return simplified({ type: converted, representation: "tagged", code: `$.numberIn(${value.code})` });
  if (!isBoxed(value) || !isOnly(type, NUMBER | UNDEFINED))
    return simplified({ type: converted, representation: "f64", code: floatOf(value) });
  const { code: operand, low32, guard } = value;
  return simplified({
    type: converted,
    representation: "tagged",
    code: `$.asNumber(${operand})`,
    operand,
    low32,
    guard,
  });
}

export function toText(body: Body, value: Value): Value {
  const { type } = value;
  if (isOnly(type, STRING))
    return { ...value, representation: "reference", code: codeAs(value, "reference") };
  if (type.shapes !== 0n) return body.library("valueToText", value);
  const constant = constantOf(type);
  if (constant !== undefined) return stringValue(`${constant}`);
  if ((type.kinds & NUMBER) === 0)
    return typedValue(ANY_STRING, `$.referenceText(${codeAs(value, "reference")})`);
  const numbers = restrict(type, NUMBER);
  // Integers have routines of their own, so that an app that prints only those needs less flash.
  if (!isIntegerIn(numbers, I32_MIN, I32_MAX) && !isIntegerIn(numbers, 0, U32_MAX))
    return body.allocate(ANY_STRING, `$.primitiveText(${codeAs(value, "box")})`);
  return split(
    body,
    value,
    { kinds: NUMBER },
    (integer) => {
      const code = low32Of(integer);
      return body.allocate(
        ANY_STRING,
        numbers.low < 0 ? `$.signedText(${code})` : `$.integerText(${code}, false)`,
      );
    },
    (other) => toText(body, other),
  );
}

/** Joins strings with a single allocation. */
export function concatenate(body: Body, texts: readonly Value[]): Value {
  const parts = texts
    .filter(({ text }) => text !== "")
    .map((part) => (part.text === undefined ? body.hold(part) : part));
  if (parts.every(({ text }) => text !== undefined))
    return stringValue(parts.map(({ text }) => text).join(""));
  if (parts.length === 1) return parts[0] as Value;
  const codes = parts.map((part) => codeAs(part, "reference"));
  const sizes = parts.map(({ text }, at) =>
    text === undefined ? `$.sizeOf(${codes[at]})` : `u32(${2 * text.length})`,
  );
  const joined = body.allocate(ANY_STRING, `$.newString((${sizes.join(" + ")}) >> 1)`);
  body.emit(`${codes.reduce((index, code) => `$.copyString(${joined.code}, ${index}, ${code})`, "0")};`);
  return joined;
}

export function truthOf(body: Body, value: Value): Condition {
  const { type, representation } = value;
  const { bigint } = body.world.shapes;
  const truthy = without(
    type,
    NULLISH | FALSE | MINUS_ZERO | NAN | (type.low === type.high && type.low === 0 ? WHOLE : 0),
  );
  const zeros = ofRange(
    Math.max(type.low, 0),
    Math.min(type.high, 0),
    type.kinds & (WHOLE | MINUS_ZERO | NAN),
  );
  const falsy = join(restrict(type, NULLISH | FALSE | STRING, bigint.bit), zeros);
  if (
    representation !== "bool" &&
    (type.kinds & (NUMBER | STRING)) === 0 &&
    (type.shapes & bigint.bit) === 0n
  )
    return isOf(body, value, TRUE, ALL_SHAPES);
  const codes = {
    bool: value.code,
    i32: `(${value.code} != 0)`,
    u32: `(${value.code} != 0)`,
    i64: `(${value.code} != 0)`,
    f64: isCheapInteger(value) ? `(${low32Of(value)} != 0)` : `$.isTruthyNumber(${value.code})`,
    reference: `$.isTruthyReference(${value.code})`,
    tagged: isCheapInteger(value) ? `(${low32Of(value)} != 0)` : `$.isTruthy(${value.code})`,
    box: `$.isTruthy(${value.code})`,
  };
  return {
    code: codes[representation],
    whenTrue: narrowed(
      body.facts,
      value,
      truthy.kinds === WHOLE && truthy.low === 0 ? { ...truthy, low: 1 } : truthy,
    ),
    whenFalse: narrowed(body.facts, value, falsy),
  };
}

/** Returns the name of the sized number type that an annotation names, such as `u8`. */
export function sizedTypeOf(body: Body, node: ts.TypeNode | undefined): string | undefined {
  if (node === undefined || !ts.isTypeReferenceNode(node)) return undefined;
  const { checker, originOf } = body.world.program;
  return body.world.memo(node, "sized", () => {
    const named = checker.getSymbolAtLocation(node.typeName);
    const symbol = named && named.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(named) : named;
    const alias = symbol?.declarations?.find(ts.isTypeAliasDeclaration);
    if (alias === undefined) return undefined;
    if (originOf(alias) !== "standard") return sizedTypeOf(body, alias.type);
    return SIZED_TYPES.has(alias.name.text) ? alias.name.text : undefined;
  });
}

/** Converts a value that is stored in something with this annotation, if it names a sized number type. */
export function asAnnotated(body: Body, value: Value, annotation: ts.TypeNode | undefined): Value {
  const sized = sizedTypeOf(body, annotation);
  if (sized === undefined || sized === "f64") return value;
  const isOptional =
    annotation !== undefined && "questionToken" in annotation.parent && annotation.parent.questionToken;
  if (!isOptional) return toSized(body, value, sized);
  return split(
    body,
    value,
    { kinds: UNDEFINED },
    (absent) => absent,
    (given) => toSized(body, given, sized),
  );
}

/** Converts as a typed array does when a value is stored in it: an integer wraps around. */
export function toSized(body: Body, given: Value, sized: string): Value {
  const value = toNumber(body, given);
  if (sized === "f64") return value;
  if (sized === "f32") return typedValue(ANY_NUMBER, `f64(f32(${floatOf(value)}))`);
  const range = INTEGER_RANGES[sized];
  if (range === undefined) {
    if (isIntegerIn(value.type, -Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)) return value;
    body.markSite();
    const safe = ofRange(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
    const long = body.compute(safe, `f64($.toLong(${floatOf(value)}))`, "f64");
    propagateIfThrown(body);
    return long;
  }
  const code = low32Of(value);
  const { low, high } = truncatedRange(value.type);
  if (low >= range[0] && high <= range[1])
    return simplified({
      ...typedValue(ofRange(low, high), code),
      below: value.type.low >= 0 ? value.below : undefined,
    });
  const constant = constantOf(value.type);
  const size = range[1] - range[0] + 1;
  if (constant !== undefined)
    return numberValue((((((constant | 0) - range[0]) % size) + size) % size) + range[0]);
  return typedValue(ofRange(...range), sized.endsWith("32") ? code : `i32(${sized}(${code}))`);
}

/**
 * Converts an argument for the SDK. A number outside the range becomes the nearest limit, and NaN becomes 0.
 */
export function saturated(body: Body, given: Value, range: readonly [number, number]): Value {
  const value = toNumber(body, given);
  const { low, high } = truncatedRange(value.type);
  const clamp = (bound: number): number => Math.min(Math.max(bound, range[0]), range[1]);
  const type = ofRange(clamp(low), clamp(high));
  if (low >= range[0] && high <= range[1]) return simplified(typedValue(type, low32Of(value)));
  if (isCheapInteger(value, I32_MIN, I32_MAX)) {
    const code = `min<i32>(max<i32>(${low32Of(value)}, ${type.low | 0}), ${Math.min(type.high, I32_MAX)})`;
    return simplified(typedValue(type, code));
  }
  if (isBoxed(value) && type.high <= I32_MAX)
    return simplified(typedValue(type, `$.limited(${operandOf(value)}, ${type.low}, ${type.high})`));
  const code = `$.saturate(${floatOf(value)}, ${floatLiteral(range[0])}, ${floatLiteral(range[1])})`;
  return simplified({ type, representation: representationOf(type), code });
}

/** Returns the range of a number without its fraction, where NaN counts as 0. */
export function truncatedRange({ kinds, low, high }: Inferred): { low: number; high: number } {
  const cut = kinds & FRACTION ? Math.trunc : (bound: number): number => bound;
  const zero = kinds & NAN ? [0] : [];
  return { low: Math.min(cut(low), ...zero) + 0, high: Math.max(cut(high), ...zero) + 0 };
}
