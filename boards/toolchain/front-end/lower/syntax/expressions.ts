/** Lowers an expression, by the kind of its node. */
import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { isFunctionNode, isIncrement, unwrapped } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import {
  ALL_KINDS,
  FALSE,
  type Inferred,
  MINUS_ZERO,
  NAN,
  NULLISH,
  NUMBER,
  restrict,
  STRING,
  without,
} from "../../infer/inferred.ts";
import {
  booleanValue,
  NO_VALUE,
  NULL_VALUE,
  numberValue,
  stringValue,
  UNDEFINED_VALUE,
  type Value,
  withType,
} from "../../infer/values.ts";
import { namedValue } from "../built-ins/named-values.ts";
import { createClosure } from "../calls/calls.ts";
import { asDeclared } from "../objects/declared-types.ts";
import { arrayLiteral, bigintLiteral, objectLiteral, templateString } from "../objects/literals.ts";
import { overridesValueOf } from "../objects/member-lookup.ts";
import { regExpLiteral } from "../objects/regexp.ts";
import { arithmetic, isArithmetic, negation } from "../operations/arithmetic.ts";
import { conditionValue, mayBeText } from "../operations/comparisons.ts";
import { asAnnotated, concatenate, toNumber, toText, truthOf } from "../operations/conversions.ts";
import { split } from "../operations/dispatch.ts";
import { withQuickPath } from "../operations/quick-paths.ts";
import { lowerAwait } from "../operations/suspension.ts";
import { requireSupportedSyntax } from "../operations/unsupported.ts";
import { lowerAccess, lowerDelete, lowerNew, readThis } from "./access.ts";
import { lowerAppend, lowerUnitAppend } from "./appends.ts";
import { isTest, lowerCondition, typeOf } from "./conditions.ts";
import { lowerYield } from "./generators.ts";
import { lowerStatics } from "./statements.ts";
import { bind, bindLiteral, isPattern, placeOf } from "./targets.ts";

export function lowerExpression(body: Body, given: ts.Expression): Value {
  const node = unwrapped(given);
  if (node !== given) return body.expression(node);
  requireSupportedSyntax(body.world, node);
  if (ts.isNumericLiteral(node)) return numberValue(Number(node.text));
  if (ts.isStringLiteralLike(node)) return stringValue(node.text);
  if (ts.isBigIntLiteral(node)) return bigintLiteral(body, node);
  if (ts.isIdentifier(node) || ts.isCallExpression(node)) return lowerAccess(body, node);
  if (ts.isPropertyAccessExpression(node) || ts.isElementAccessExpression(node))
    return lowerAccess(body, node);
  if (ts.isBinaryExpression(node)) return lowerAppend(body, node) ?? lowerBinary(body, node);
  if (isIncrement(node)) return increment(body, node);
  if (ts.isPrefixUnaryExpression(node as ts.Node)) return lowerPrefix(body, node as ts.PrefixUnaryExpression);
  return lowerRare(body, given);
}

function lowerRare(body: Body, node: ts.Expression): Value {
  if (ts.isConditionalExpression(node))
    return body.select(
      lowerCondition(body, node.condition),
      () => body.expression(node.whenTrue),
      () => body.expression(node.whenFalse),
    );
  if (ts.isYieldExpression(node)) return lowerYield(body, node);
  if (ts.isRegularExpressionLiteral(node)) return regExpLiteral(body, node);
  if (ts.isClassExpression(node)) {
    lowerStatics(body, node);
    return namedValue(body, { kind: "class", declaration: node });
  }
  if (ts.isNewExpression(node)) return lowerNew(body, node);
  if (ts.isTemplateExpression(node)) return templateString(body, node);
  if (ts.isArrayLiteralExpression(node)) return arrayLiteral(body, node.elements);
  if (ts.isObjectLiteralExpression(node)) return objectLiteral(body, node);
  if (ts.isAssertionExpression(node)) {
    const value = asAnnotated(body, body.expression(node.expression), node.type);
    return body.world.program.originOf(node) === "library" ? asDeclared(body, value, node) : value;
  }
  if (ts.isTypeOfExpression(node)) return typeOf(body, body.expression(node.expression));
  if (ts.isAwaitExpression(node))
    return asDeclared(body, lowerAwait(body, body.expression(node.expression)), node);
  if (ts.isDeleteExpression(node)) return lowerDelete(body, unwrapped(node.expression));
  if (ts.isExpressionWithTypeArguments(node)) return body.expression(node.expression);
  if (ts.isVoidExpression(node)) body.expression(node.expression);
  if (ts.isVoidExpression(node) || ts.isOmittedExpression(node)) return UNDEFINED_VALUE;
  if (isFunctionNode(node)) return createClosure(body, node);
  switch (node.kind) {
    case ts.SyntaxKind.TrueKeyword:
    case ts.SyntaxKind.FalseKeyword:
      return booleanValue(node.kind === ts.SyntaxKind.TrueKeyword);
    case ts.SyntaxKind.NullKeyword:
      return NULL_VALUE;
    case ts.SyntaxKind.ThisKeyword:
      return readThis(body, node);
    default:
      return body.refuse(
        "This kind of expression is not supported. The guide to the firmware language lists what is.",
      );
  }
}

function lowerPrefix(body: Body, node: ts.PrefixUnaryExpression): Value {
  if (node.operator === ts.SyntaxKind.ExclamationToken) return testValue(body, node);
  const value = toNumber(body, body.expression(node.operand));
  if (node.operator === ts.SyntaxKind.MinusToken) return negation(body, value);
  return node.operator === ts.SyntaxKind.TildeToken ? arithmetic(body, "^", value, numberValue(-1)) : value;
}

function increment(body: Body, node: ts.PrefixUnaryExpression | ts.PostfixUnaryExpression): Value {
  const place = placeOf(body, node.operand);
  const before = toNumber(body, place.read());
  const sum = arithmetic(
    body,
    node.operator === ts.SyntaxKind.PlusPlusToken ? "+" : "-",
    before,
    numberValue(1),
  );
  const after = body.world.program.isSmallest && ts.isPrefixUnaryExpression(node) ? body.hold(sum) : sum;
  place.write(after);
  return ts.isPrefixUnaryExpression(node) ? after : before;
}

function lowerBinary(body: Body, node: ts.BinaryExpression): Value {
  const operator = node.operatorToken.getText();
  if (isTest(operator)) return testValue(body, node);
  if (operator === "=") return assignment(body, node);
  const right = (): Value => body.expression(node.right);
  if (!operator.endsWith("=")) {
    const left = body.expression(node.left);
    return operator === "," ? right() : combine(body, operator, left, right);
  }
  const place = placeOf(body, node.left);
  const appended = operator === "+=" ? lowerUnitAppend(body, node, place) : undefined;
  if (appended !== undefined) return appended;
  const store = (value: Value): Value => {
    place.write(value);
    return value;
  };
  const plain = operator.slice(0, -1);
  if (isArithmetic(plain)) return store(combine(body, plain, place.read(), right));
  return combine(body, plain, place.read(), () => store(right()));
}

function assignment(body: Body, node: ts.BinaryExpression): Value {
  if (ts.isExpressionStatement(node.parent) && bindLiteral(body, node.left, node.right))
    return UNDEFINED_VALUE;
  const place = isPattern(node.left) ? undefined : placeOf(body, node.left);
  const value = body.expression(node.right);
  if (place === undefined) bind(body, node.left, value);
  else place.write(value);
  return value;
}

function combine(body: Body, operator: string, left: Value, lowerRight: () => Value): Value {
  if (operator === "??") return split(body, left, { kinds: NULLISH }, lowerRight, (value) => value);
  if (operator === "&&" || operator === "||") {
    const value = body.hold(left);
    const falsy = (): Value =>
      withType(value, restrict(value.type, NULLISH | FALSE | STRING | NUMBER, body.world.shapes.bigint.bit));
    const truthy = (): Value => withType(value, without(value.type, NULLISH | FALSE | MINUS_ZERO | NAN));
    return operator === "&&"
      ? body.select(truthOf(body, value), lowerRight, falsy)
      : body.select(truthOf(body, value), truthy, lowerRight);
  }
  const right = lowerRight();
  if (!body.isReachable || !isArithmetic(operator)) return NO_VALUE;
  if (
    (left.type.shapes | right.type.shapes) === body.world.shapes.bigint.bit &&
    ((left.type.kinds | right.type.kinds) & (operator === "+" ? ~NULLISH : ALL_KINDS)) === 0
  )
    return body.refuse(
      "Arithmetic on a bigint is not supported. Use numbers, which are exact up to 2 ** 53.",
    );
  return operator === "+"
    ? sum(body, left, right)
    : arithmetic(body, operator, toNumber(body, left), toNumber(body, right));
}

/** `+` joins if either side is a string or an object, and adds otherwise. */
function sum(body: Body, left: Value, right: Value): Value {
  const types = [left.type, right.type];
  const addAny = (): Value =>
    withQuickPath(
      body,
      [left, right],
      (one, other) => arithmetic(body, "+", one, other),
      (one, other) => body.library("addValues", one, other),
    );
  if (types.some((type) => hasOwnValueOf(body, type))) return addAny();
  if (!types.some(mayBeText)) return arithmetic(body, "+", toNumber(body, left), toNumber(body, right));
  if (
    types.some(
      ({ kinds, shapes }) => (kinds & ~STRING) === 0 && (shapes & body.world.shapes.bigint.bit) === 0n,
    )
  )
    return mayAddObjects(body, types)
      ? body.library("addValues", left, right)
      : concatenate(body, [toText(body, left), toText(body, right)]);
  // Two elements of an array of strings can be undefined, and then their sum is NaN.
  if (isJavaScript(body.node)) return addAny();
  const { flags } = body.world.program.checker.getTypeAtLocation(body.node);
  if (flags & ts.TypeFlags.StringLike && types.every(({ kinds }) => kinds & ~STRING))
    body.set(body.world.hasNumbersAsText);
  return addAny();
}

function testValue(body: Body, node: ts.Expression): Value {
  return conditionValue(body, lowerCondition(body, node));
}

function hasOwnValueOf(body: Body, { shapes }: Inferred): boolean {
  return body.world.shapes.in(shapes).some((shape) => overridesValueOf(body, shape));
}

/** In JavaScript, the `toString` of an object may return a number. */
function mayAddObjects(body: Body, types: readonly Inferred[]): boolean {
  return isJavaScript(body.node) && !types.some(({ kinds, shapes }) => kinds === STRING && shapes === 0n);
}
