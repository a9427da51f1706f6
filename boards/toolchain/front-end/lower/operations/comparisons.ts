/** Comparisons. Each also narrows the types of the variables that it compares, on both of its ways. */
import ts from "typescript";
import { type Body, type Condition, type Facts, narrowed } from "../../infer/body.ts";
import { isNeverText } from "../../infer/field-texts.ts";
import {
  BOOLEAN,
  constantOf,
  FALSE,
  FRACTION,
  I32_MAX,
  I32_MIN,
  type Inferred,
  isNever,
  isOnly,
  join,
  MINUS_ZERO,
  NAN,
  NULL,
  NULLISH,
  NUMBER,
  ofRange,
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
  booleanValue,
  codeAs,
  floatOf,
  isBoxed,
  isCheapInteger,
  low32Of,
  numberValue,
  operandOf,
  unguarded,
  type Value,
} from "../../infer/values.ts";
import { assertFalse } from "./assertions.ts";
import { comparesBuffers } from "./buffers.ts";
import { builtInOf } from "./built-ins.ts";
import { toNumber } from "./conversions.ts";
import { isOf } from "./dispatch.ts";
import { forkCode, integerTests, unforked, withQuickPath } from "./quick-paths.ts";

export type Relation = "<" | "<=" | ">" | ">=";

/** Turns a condition into a boolean value. */
export function conditionValue(body: Body, { code, whenTrue, whenFalse }: Condition): Value {
  if (whenTrue === undefined && whenFalse === undefined) return body.end("unreachable();");
  return booleanValue(whenTrue === undefined ? false : whenFalse === undefined ? true : code);
}

export function strictEquality(body: Body, left: Value, right: Value): Condition {
  for (const [one, other] of [
    [left, right],
    [right, left],
  ] as const) {
    const { kinds, shapes } = other.type;
    if (shapes === 0n && [UNDEFINED, NULL, TRUE, FALSE].includes(kinds)) return isOf(body, one, kinds);
  }
  if (left.text !== undefined && right.text !== undefined) return body.test(left.text === right.text);
  if (isNeverText(body, left, right.text) || isNeverText(body, right, left.text)) {
    if (body.world.checksInference) assertFalse(body, equalityCode(body, left, right));
    return body.test(false);
  }
  const [a, b] = [left.type, right.type];
  const isConstant =
    (constantOf(a) !== undefined && constantOf(a) === constantOf(b)) || isOneBuiltIn(body, join(a, b));
  const facts = narrowed(narrowed(body.facts, left, common(a, b)), right, common(b, a));
  return {
    code: equalityCode(body, left, right),
    whenTrue: facts,
    whenFalse: isConstant
      ? undefined
      : narrowed(narrowed(body.facts, left, except(a, b)), right, except(b, a)),
  };
}

/** A package finds the global object by a test such as `global.Object === Object`. */
function isOneBuiltIn({ world }: Body, { kinds, shapes }: Inferred): boolean {
  const [only, ...others] = kinds === 0 ? world.shapes.in(shapes) : [];
  return only !== undefined && others.length === 0 && builtInOf(only)?.target !== undefined;
}

/** `==` differs from `===` only if the operands can be of different kinds. */
export function looseEquality(body: Body, left: Value, right: Value): Condition {
  if (isOnly(right.type, NULLISH)) return isOf(body, left, NULLISH);
  if (isOnly(left.type, NULLISH)) return isOf(body, right, NULLISH);
  const both = join(left.type, right.type);
  const groups = [both.kinds & NUMBER, both.kinds & STRING, both.kinds & BOOLEAN, both.shapes].filter(
    Boolean,
  );
  if (groups.length <= 1 && (both.kinds & NULLISH) !== NULLISH) return strictEquality(body, left, right);
  return body.test(codeAs(body.library("areLooselyEqual", left, right), "bool"));
}

export function relation(body: Body, operator: Relation, left: Value, right: Value): Condition {
  if (operator === ">") return relation(body, "<", right, left);
  if (operator === ">=") return relation(body, "<=", right, left);
  if (isOnly(left.type, STRING) && isOnly(right.type, STRING))
    return body.test(
      `($.compareStrings(${codeAs(left, "reference")}, ${codeAs(right, "reference")}) ${operator} 0)`,
    );
  const { bigint } = body.world.shapes;
  if ([left, right].every(({ type }) => type.kinds === 0 && type.shapes === bigint.bit))
    return body.test(
      `($.compareBigints(${codeAs(left, "reference")}, ${codeAs(right, "reference")}) ${operator} 0)`,
    );
  const mayBeBigint = ((left.type.shapes | right.type.shapes) & bigint.bit) !== 0n;
  if (!mayBeBigint && (!mayBeText(left.type) || !mayBeText(right.type)))
    return numberRelation(body, operator, toNumber(body, left), toNumber(body, right));
  const compare = (one: Value, other: Value): Value =>
    conditionValue(body, numberRelation(body, operator, one, other));
  const result = withQuickPath(body, [left, right], compare, (one, other) =>
    compare(body.library("compareValues", one, other), numberValue(0)),
  );
  return body.test(result.code);
}

/** An object becomes a string where it is added or compared. */
export function mayBeText({ kinds, shapes }: Inferred): boolean {
  return (kinds & STRING) !== 0 || shapes !== 0n;
}

function numberRelation(body: Body, operator: "<" | "<=", left: Value, right: Value): Condition {
  const isStrict = operator === "<";
  const mayBeNan = ((left.type.kinds | right.type.kinds) & NAN) !== 0;
  const reversed = ordered(body.facts, right, left, !isStrict);
  return {
    code: numberComparison(body, operator, left, right),
    whenTrue: ordered(body.facts, left, right, isStrict),
    whenFalse: mayBeNan ? body.facts : reversed,
  };
}

/** Returns the facts where `lower` is less than `upper`, or not greater. */
function ordered(facts: Facts, lower: Value, upper: Value, isStrict: boolean): Facts {
  const [a, b] = [lower.type, upper.type];
  if (isStrict ? !(a.low < b.high) : !(a.low <= b.high)) return undefined;
  const isStep = (type: Inferred): boolean => isStrict && (type.kinds & FRACTION) === 0;
  const high = isStep(a) ? Math.ceil(b.high) - 1 : b.high;
  const low = isStep(b) ? Math.floor(a.low) + 1 : a.low;
  const below = (isStrict ? upper.lengthOf : undefined) ?? upper.below ?? lower.below;
  const first = narrowed(facts, lower, ofRange(a.low, Math.min(a.high, high), a.kinds & ~NAN), below);
  return narrowed(first, upper, ofRange(Math.max(b.low, low), b.high, b.kinds & ~NAN));
}

/** Every operator here is false for NaN. */
function numberComparison(body: Body, operator: "<" | "<=" | "==", left: Value, right: Value): string {
  const { one, other, tests } = unguarded(left, right);
  const areIn = (low: number, high: number): boolean =>
    isCheapInteger(one, low, high) && isCheapInteger(other, low, high);
  const type = areIn(I32_MIN, I32_MAX)
    ? "i32"
    : areIn(0, U32_MAX)
      ? "u32"
      : areIn(I32_MIN, U32_MAX)
        ? "i64"
        : undefined;
  if (type === undefined || (type === "i64" && [left, right].some(isBoxed))) {
    const isTagged = [left, right].every((value) => areLikelyWhole(value) || isBoxed(value));
    const float = `(${floatOf(left)} ${operator} ${floatOf(right)})`;
    if (!isTagged) return float;
    if (operator === "==") return `$.areEqual(${codeAs(left, "box")}, ${operandOf(right)})`;
    const boxes = [left, right].map(unforked).map(operandOf).join(", ");
    // The limit of a whole counter is hardly ever a fraction.
    const isLimit =
      ts.isForStatement(body.node.parent ?? body.node) &&
      (left.type.kinds & right.type.kinds & FRACTION) === 0;
    return forkCode(
      isLimit ? [] : integerTests(body, [left, right]),
      `$.${operator === "<" ? "isLess" : "isAtMost"}(${boxes})`,
      float,
    );
  }
  const [a, b] = [one, other].map((value) =>
    type === "i64" ? codeAs(value, type) : `${type}(${low32Of(value)})`,
  );
  return `(${[...tests, `${a} ${operator} ${b}`].join(" && ")})`;
}

function equalityCode(body: Body, left: Value, right: Value): string {
  const both = join(left.type, right.type);
  if (isOnly(both, NUMBER)) return numberComparison(body, "==", left, right);
  // undefined equals no number, as NaN does not.
  const isNumeric = (one: Value, other: Value): boolean =>
    isOnly(one.type, NUMBER | UNDEFINED) && isOnly(other.type, NUMBER);
  if (isNumeric(left, right) || isNumeric(right, left))
    return numberComparison(body, "==", toNumber(body, left), toNumber(body, right));
  if (isOnly(both, BOOLEAN)) return `(${codeAs(left, "bool")} == ${codeAs(right, "bool")})`;
  const shared = common(left.type, right.type);
  const mayBeBuffers = comparesBuffers(body, shared);
  const [mayBeNumber, otherMayBeNumber] = [left, right].map(({ type }) => (type.kinds & NUMBER) !== 0);
  // `referenceIn` gives TRUE for a number.
  if (both.kinds & NUMBER && (mayBeNumber ? right : left).type.kinds & (NUMBER | TRUE))
    return `$.areEqual(${codeAs(left, "box")}, ${codeAs(right, "box")})`;
  const one = mayBeNumber ? `$.referenceIn(${codeAs(left, "box")})` : codeAs(left, "reference");
  const other = otherMayBeNumber ? `$.referenceIn(${codeAs(right, "box")})` : codeAs(right, "reference");
  const hasContents =
    mayBeBuffers ||
    (shared.kinds & STRING && both.hasComputedText) ||
    shared.shapes & body.world.shapes.bigint.bit;
  return hasContents ? `$.areEqualReferences(${one}, ${other})` : `(${one} == ${other})`;
}

/** Returns those values of `type` that can be equal to a value of `other`. */
function common(type: Inferred, other: Inferred): Inferred {
  const zeros = other.kinds & (WHOLE | MINUS_ZERO) ? WHOLE | MINUS_ZERO : 0;
  const kinds = type.kinds & (other.kinds | zeros) & NUMBER & ~NAN;
  const numbers = ofRange(Math.max(type.low, other.low), Math.min(type.high, other.high), kinds);
  const rest = restrict(type, other.kinds & ~NUMBER, other.shapes);
  return isNever(numbers) ? rest : join(rest, numbers);
}

/** Returns those values of `type` that can differ from a value of `other`. */
function except(type: Inferred, other: Inferred): Inferred {
  const constant = constantOf(other);
  if (constant === undefined || type.kinds & FRACTION) return type;
  const low = type.low === constant ? type.low + 1 : type.low;
  const high = type.high === constant ? type.high - 1 : type.high;
  return join(without(type, NUMBER), ofRange(low, high, type.kinds & NUMBER));
}
