/**
 * Values that a board imitates with another kind of value. `arguments` is an array, and `Array.prototype`, `Number.prototype`
 * and their relatives are plain objects. Where code could tell, it gets Node's answer or an error.
 *
 * An `arguments` that code may inspect gets a mark, in the place where a match has its details (regexp.ts).
 */
import ts from "typescript";
import { isAssigned, isReference, walk } from "../../analyse/syntax.ts";
import { type Body, type Condition, negated } from "../../infer/body.ts";
import { stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { conditionValue } from "../operations/comparisons.ts";
import { toText, truthOf } from "../operations/conversions.ts";
import { isOf, split, type Variant } from "../operations/dispatch.ts";
import { throwError } from "../operations/exceptions.ts";
import { libraryClass } from "./classes.ts";
import { detailOf } from "./regexp.ts";

const WRAPPERS: readonly string[] = ["Array", "Number", "String", "Boolean"];

/** Returns the value of the variable `arguments`, which is `list`. */
export function argumentsValue(body: Body, list: ts.Node, values: Value): Value {
  if (!mayBeInspected(body.world, list)) return values;
  const marked = body.library("markedArguments", values);
  body.write(body.world.flag("arguments", "marked"), marked.type);
  return marked;
}

export function isArguments(body: Body, value: Value): Condition {
  if (!mayBeArguments(body, value)) return body.test(false);
  const read = detailOf(body, "isArguments") ?? (() => UNDEFINED_VALUE);
  const array = { kinds: 0, shapes: body.world.shapes.array.bit };
  return truthOf(body, body.hold(split(body, value, array, read, () => UNDEFINED_VALUE)));
}

/** Implements `Array.isArray`. */
export function isRealArray(body: Body, given: Value): Condition {
  const { world } = body;
  const prototype = world.shapes.where(given.type.shapes, (shape) => wrapperOf(world, shape) === "Array");
  return withoutArguments(body, given, prototype);
}

/** Tests whether a value is an array other than `arguments`, or has one of these shapes. */
export function withoutArguments(body: Body, given: Value, shapes = 0n): Condition {
  const all = body.world.shapes.array.bit | shapes;
  if (!mayBeArguments(body, given)) return isOf(body, given, 0, all);
  const value = body.hold(given);
  const isMarked = conditionValue(body, isArguments(body, value));
  const { code, whenTrue } = isOf(body, value, 0, all);
  return { code: `(${code} && ${negated(truthOf(body, isMarked)).code})`, whenTrue, whenFalse: body.facts };
}

export function refuseArguments(body: Body, value: Value): Value {
  if (mayBeArguments(body, value))
    body.branch(isArguments(body, value), () => throwError(body, "TypeError", "`arguments` is not an array"));
  return UNDEFINED_VALUE;
}

export function refuseImitation(body: Body, value: Value): Value {
  const { world } = body;
  const shapes = world.shapes.where(value.type.shapes, (shape) => wrapperOf(world, shape) !== undefined);
  if (shapes !== 0n)
    body.branch(isOf(body, value, 0, shapes), () =>
      throwError(body, "TypeError", "The prototype of a built-in holds no value"),
    );
  return refuseArguments(body, value);
}

/** Throws if `arguments` is asked for a member that only an array has, or the reverse. */
export function refuseArrayMember(body: Body, object: Value, key: string | undefined): void {
  if (key === undefined || body.world.program.originOf(body.node) !== "app") return;
  const differs = Object.hasOwn(Array.prototype, key) || key === "callee" || key === "__proto__";
  if (differs && key !== "length" && key !== "toString") refuseArguments(body, object);
}

/** Throws if a write would change the length of `arguments`, which in Node does not follow its elements. */
export function refuseLengthening(body: Body, object: Value, key: Value): void {
  if (!mayBeArguments(body, object) || body.world.program.originOf(body.node) !== "app") return;
  body.branch(isArguments(body, object), () => {
    const isInside = body.library("isElementKey", object, toText(body, key));
    body.branch(negated(truthOf(body, isInside)), () => refuseArguments(body, object));
  });
}

/** Implements `Object.prototype.toString` for a value whose class has this tag. */
export function tagText(body: Body, value: Value, tag: string): Value {
  return body.select(
    isArguments(body, value),
    () => stringValue("[object Arguments]"),
    () => stringValue(`[object ${tag}]`),
  );
}

/** Returns the name of a class whose prototype is, in Node, itself an array or a wrapped value. */
export function wrapperOf(world: World, variant: Variant): string | undefined {
  const owner = builtInOf(variant)?.prototypeOf;
  if (owner?.kind !== "class") return undefined;
  return WRAPPERS.find((name) => owner.declaration === libraryClass(world, name));
}

function mayBeArguments(body: Body, { type }: Value): boolean {
  return (
    type.families !== 0n &&
    (body.read(body.world.flag("arguments", "marked")).families & type.families) !== 0n
  );
}

function mayBeInspected({ program }: World, list: ts.Node): boolean {
  let isInspected = false;
  walk(list.parent, (use) => {
    isInspected ||= isReference(use) && program.declarationOf(use) === list && !readsOnlyElements(use);
  });
  return isInspected;
}

function readsOnlyElements(use: ts.Node): boolean {
  const { parent } = use;
  if (ts.isPropertyAccessExpression(parent)) return parent.name.text === "length" && !isAssigned(parent);
  if (ts.isElementAccessExpression(parent))
    return (
      parent.expression === use && !isAssigned(parent) && !ts.isStringLiteralLike(parent.argumentExpression)
    );
  if (!ts.isCallExpression(parent)) return ts.isSpreadElement(parent) || ts.isForOfStatement(parent);
  const copying = parent.arguments[0] === use ? /(\bslice\.call|^Array\.from)$/ : /\.apply$/;
  return copying.test(parent.expression.getText());
}
