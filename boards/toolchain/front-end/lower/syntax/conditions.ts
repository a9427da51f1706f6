/** Expressions that are used as tests: comparisons, `!`, `&&`, `||`, `typeof`, `instanceof` and `in`. */

import ts from "typescript";
import { nameOf, unwrapped } from "../../analyse/syntax.ts";
import { type Body, type Condition, joinFacts, negated } from "../../infer/body.ts";
import { BOOLEAN, NULL, NUMBER, STRING, UNDEFINED } from "../../infer/inferred.ts";
import { stringValue, type Value } from "../../infer/values.ts";
import { hasComputed } from "../objects/built-in-keys.ts";
import { findMembers, libraryClass } from "../objects/classes.ts";
import { convertedFirst } from "../objects/conversion-order.ts";
import { isRealArray } from "../objects/imitations.ts";
import { instanceOf } from "../objects/instances.ts";
import { named } from "../objects/names.ts";
import { isSymbol } from "../objects/symbol-shapes.ts";
import { looseEquality, type Relation, relation, strictEquality } from "../operations/comparisons.ts";
import { truthOf } from "../operations/conversions.ts";
import { dispatch, isOf, type Variant } from "../operations/dispatch.ts";

const PRIMITIVE_TYPES: ReadonlyMap<number, string> = new Map([
  [UNDEFINED, "undefined"],
  [NULL, "object"],
  [BOOLEAN, "boolean"],
  [NUMBER, "number"],
  [STRING, "string"],
]);
const TESTS = new Set(["<", "<=", ">", ">=", "==", "!=", "===", "!==", "instanceof", "in"]);

export function isTest(operator: string): boolean {
  return TESTS.has(operator);
}

export function lowerCondition(body: Body, expression: ts.Expression): Condition {
  if (!body.isReachable) return body.test(false);
  const node = unwrapped(expression);
  if (ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.ExclamationToken)
    return negated(lowerCondition(body, node.operand));
  if (ts.isBinaryExpression(node)) {
    const operator = node.operatorToken.getText();
    if (operator === "&&")
      return conjunction(body, lowerCondition(body, node.left), () => lowerCondition(body, node.right));
    if (operator === "||")
      return negated(
        conjunction(body, negated(lowerCondition(body, node.left)), () =>
          negated(lowerCondition(body, node.right)),
        ),
      );
    if (isTest(operator)) return body.at(node, () => comparison(body, node, operator));
  }
  if (ts.isCallExpression(node) && node.arguments.length === 1) {
    const [argument] = node.arguments as readonly ts.Expression[] as [ts.Expression];
    const shapes = shapesTestedBy(body, node.expression);
    if (shapes !== undefined && !ts.isSpreadElement(argument))
      return named(body, node.expression)?.kind === "function"
        ? isRealArray(body, body.expression(argument))
        : isOf(body, body.expression(argument), 0, shapes);
  }
  return truthOf(body, body.expression(node));
}

export function typeOf(body: Body, value: Value): Value {
  return dispatch(body, value, (variant) => {
    const name = typeNameOf(body, variant);
    return { key: name, run: () => stringValue(name) };
  });
}

/** A call of `Array.isArray`, or of the library's own tests for arrays, narrows its argument. */
function shapesTestedBy(body: Body, callee: ts.Expression): bigint | undefined {
  const { world } = body;
  const target = named(body, callee);
  if (target?.kind !== "primitive" && target?.kind !== "function") return undefined;
  const { declaration } = target;
  const name = target.kind === "primitive" ? nameOf(declaration) : undefined;
  if (name === "isTypedArray") return world.shapes.typedBits;
  const [isArray] = findMembers(world, libraryClass(world, "Array"), "isArray", true);
  return name === "isArray" || declaration === isArray ? world.shapes.array.bit : undefined;
}

function conjunction(body: Body, left: Condition, lowerRight: () => Condition): Condition {
  if (left.whenTrue === undefined) return left;
  if (left.whenFalse === undefined) {
    body.facts = left.whenTrue;
    return lowerRight();
  }
  const { statements, result: right } = body.apart(left.whenTrue, lowerRight);
  const facts = { whenTrue: right.whenTrue, whenFalse: joinFacts(left.whenFalse, right.whenFalse) };
  const second = right.whenTrue === undefined ? "false" : right.whenFalse === undefined ? "true" : right.code;
  if (statements.length === 0) return { ...facts, code: `(${left.code} && ${second})` };
  const code = body.temporary("bool", "false");
  const yes = [...statements, { kind: "line" as const, text: `${code} = ${second};`, node: body.node }];
  body.add({ kind: "if", test: left.code, yes, no: [], node: body.node });
  // The right side may have assigned to variables, so the facts from before it no longer hold.
  body.facts = joinFacts(facts.whenTrue, facts.whenFalse);
  return { ...facts, code };
}

function comparison(body: Body, node: ts.BinaryExpression, operator: string): Condition {
  if (operator === "instanceof") return instanceOf(body, body.expression(node.left), node.right);
  const [one, other] = [unwrapped(node.left), unwrapped(node.right)];
  const isEquality = operator.startsWith("=") || operator.startsWith("!");
  const finish = (condition: Condition): Condition =>
    operator.startsWith("!") ? negated(condition) : condition;
  if (isEquality && ts.isTypeOfExpression(one) && ts.isStringLiteralLike(other))
    return finish(hasType(body, body.expression(one.expression), other.text));
  if (isEquality && ts.isTypeOfExpression(other) && ts.isStringLiteralLike(one))
    return finish(hasType(body, body.expression(other.expression), one.text));
  const left = body.expression(one);
  const right = body.expression(other);
  if (!body.isReachable) return body.test(false);
  if (operator === "in") return truthOf(body, hasComputed(body, body.hold(right), body.hold(left)));
  if (!isEquality) {
    const first = operator.startsWith(">") ? convertedFirst(body, left, right) : left;
    return body.isReachable ? relation(body, operator as Relation, first, right) : body.test(false);
  }
  return finish(operator.length === 3 ? strictEquality(body, left, right) : looseEquality(body, left, right));
}

function hasType(body: Body, value: Value, name: string): Condition {
  const kinds = [...PRIMITIVE_TYPES].reduce((all, [kind, type]) => (type === name ? all | kind : all), 0);
  const shapes = body.world.shapes.where(value.type.shapes, (shape) => typeNameOf(body, shape) === name);
  return isOf(body, value, kinds, shapes);
}

function typeNameOf(body: Body, variant: Variant): string {
  if (typeof variant === "number") return PRIMITIVE_TYPES.get(variant) as string;
  if (isSymbol(body.world, variant)) return "symbol";
  return variant.kind === "closure" ? "function" : variant === body.world.shapes.bigint ? "bigint" : "object";
}
