/** `new` and `instanceof` with any value on their right, such as a constructor function. */

import ts from "typescript";
import { isResumable } from "../../analyse/syntax.ts";
import type { Arguments, Body, Condition } from "../../infer/body.ts";
import { ALL_KINDS } from "../../infer/inferred.ts";
import type { Named } from "../../infer/named.ts";
import { lineageOf, type Shape } from "../../infer/shapes.ts";
import type { Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { callValue } from "../calls/calls.ts";
import { callOutlined } from "../calls/outline.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { conditionValue } from "../operations/comparisons.ts";
import { truthOf } from "../operations/conversions.ts";
import { dispatch, isOf, split } from "../operations/dispatch.ts";
import { readsMessages, throwError } from "../operations/exceptions.ts";
import { allocateObject } from "../operations/objects.ts";
import { requireDeclaredClass } from "../operations/variables.ts";
import { libraryClass } from "./classes.ts";
import { openShape } from "./extensions.ts";
import { withoutArguments } from "./imitations.ts";
import { readMember } from "./members.ts";
import { named } from "./names.ts";
import { setPrototype } from "./properties.ts";
import { isSymbol } from "./symbol-shapes.ts";

export function isConstructorFunction({ functionOf, program }: World, shape: Shape): boolean {
  const node = functionOf.get(shape)?.node;
  return (
    node !== undefined &&
    program.originOf(node) === "app" &&
    (ts.isFunctionDeclaration(node) || ts.isFunctionExpression(node)) &&
    !isResumable(node)
  );
}

export function constructValue(body: Body, callee: Value, given: Arguments): Value {
  const { world } = body;
  return dispatch(body, callee, (variant) => {
    const construct = builtInOf(variant)?.construct;
    if (construct !== undefined) return { key: variant, run: () => construct(body, given) };
    if (typeof variant === "number" || !isConstructorFunction(world, variant))
      return { key: "other", run: () => throwError(body, "TypeError", "The value is not a constructor") };
    const run = (closure: Value): Value => {
      const receiver = callOutlined(body, variant, "new", [closure], (inner, one) => {
        const shape = openShape(world, variant, "instance");
        const object = allocateObject(inner, shape);
        setPrototype(inner, shape, object, readMember(inner, one, "prototype"));
        return object;
      });
      return split(
        body,
        callValue(body, closure, { receiver, given }),
        { kinds: ALL_KINDS },
        () => receiver,
        (result) => result,
      );
    };
    return { key: variant, run };
  });
}

export function instanceOf(body: Body, given: Value, name: ts.Expression): Condition {
  const { world } = body;
  requireDeclaredClass(body, name);
  const direct = named(body, name);
  if (direct?.kind === "class" || direct?.kind === "typed array") return isOfClass(body, given, direct);
  const value = body.hold(given);
  return truthOf(
    body,
    dispatch(body, body.expression(name), (variant) => {
      const target = builtInOf(variant)?.target;
      if (typeof variant === "number" || variant.kind !== "closure") {
        const isPrimitive =
          typeof variant === "number" || variant === world.shapes.bigint || isSymbol(world, variant);
        const wanted = isPrimitive && readsMessages(body, "TypeError") ? "an object" : "callable";
        const message = `Right-hand side of 'instanceof' is not ${wanted}`;
        return { key: message, run: () => throwError(body, "TypeError", message) };
      }
      if (target !== undefined)
        return { key: variant, run: () => conditionValue(body, isOfClass(body, value, target)) };
      return {
        key: "function",
        run: (one) => body.library("isInstance", value, readMember(body, one, "prototype")),
      };
    }),
  );
}

export function isOfClass(body: Body, value: Value, target: Named): Condition {
  const { world } = body;
  const having = (test: (shape: Shape) => boolean): Condition =>
    isOf(body, value, 0, world.shapes.where(value.type.shapes, test));
  if (target.kind === "typed array")
    return having(({ element, name }) => element !== undefined && name === target.shape.name);
  if (target.kind !== "class") return body.test(false);
  const isStandard = (name: string): boolean => target.declaration === libraryClass(world, name);
  if (isStandard("Symbol")) return body.test(false);
  if (isStandard("Object")) return truthOf(body, body.library("inheritsFromObject", value));
  if (isStandard("Function")) return having(({ kind }) => kind === "closure");
  if (isStandard("Array")) return withoutArguments(body, value);
  return having((shape) => lineageOf(shape).some(({ declaration }) => declaration === target.declaration));
}
