/** `new` and `instanceof` with any value on their right, such as a constructor function. */

import ts from "typescript";
import type { Arguments, Body, Condition } from "./body.ts";
import { builtInOf } from "./built-ins.ts";
import { callValue } from "./calls.ts";
import { libraryClass } from "./classes.ts";
import { conditionValue } from "./comparisons.ts";
import { truthOf } from "./conversions.ts";
import { dispatch, isOf, split } from "./dispatch.ts";
import { throwError } from "./exceptions.ts";
import { openShape } from "./extensions.ts";
import { isArrayShape } from "./freezing.ts";
import { ALL_KINDS } from "./inferred.ts";
import { readMember } from "./members.ts";
import type { Named } from "./named.ts";
import { named } from "./names.ts";
import { allocateObject } from "./objects.ts";
import { callOutlined } from "./outline.ts";
import { setPrototype } from "./properties.ts";
import { lineageOf, type Shape } from "./shapes.ts";
import { isResumable } from "./syntax.ts";
import type { Value } from "./values.ts";
import type { World } from "./world.ts";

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
  const direct = named(body, name);
  if (direct?.kind === "class" || direct?.kind === "typed array") return isOfClass(body, given, direct);
  const value = body.hold(given);
  return truthOf(
    body,
    dispatch(body, body.expression(name), (variant) => {
      const target = builtInOf(variant)?.target;
      if (typeof variant === "number" || variant.kind !== "closure")
        return {
          key: "other",
          run: () => throwError(body, "TypeError", "Right-hand side of 'instanceof' is not callable"),
        };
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
  if (isStandard("Array")) return having(isArrayShape);
  return having((shape) => lineageOf(shape).some(({ declaration }) => declaration === target.declaration));
}
