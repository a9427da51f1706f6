/**
 * `Object.freeze`. It sets a mark in the object's header, which only writes to shapes that get frozen test.
 */

import type { Body, Condition } from "../../infer/body.ts";
import { BOOLEAN, ofKinds } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { booleanValue, codeAs, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { conditionValue } from "../operations/comparisons.ts";
import { truthOf } from "../operations/conversions.ts";
import { dispatch, split } from "../operations/dispatch.ts";
import { throwError, throwUnmodelled } from "../operations/exceptions.ts";
import { PROTOTYPE } from "./extensions.ts";
import { rejectChange } from "./properties.ts";

export const CHANGING_METHODS: ReadonlySet<string> = new Set(
  "push pop shift unshift splice sort reverse fill copyWithin".split(" "),
);

export function isArrayShape({ kind, name }: Shape): boolean {
  return kind === "builtin" && name === "Array";
}

export function freeze(body: Body, given: Value): Value {
  const value = body.hold(given);
  dispatch(body, value, (variant) => {
    if (typeof variant === "number" || variant.kind === "sdk")
      return { key: "nothing", run: () => UNDEFINED_VALUE };
    if (variant.element)
      return {
        key: "typed",
        run: () =>
          throwError(
            body,
            "TypeError",
            "Cannot freeze a typed array",
            "Cannot freeze array buffer views with elements",
          ),
      };
    const { target, prototypeOf } = builtInOf(variant) ?? {};
    if (prototypeOf !== undefined) {
      if (prototypeOf.kind !== "class" || body.world.program.originOf(prototypeOf.declaration) !== "app")
        return {
          key: "built-in",
          run: () => throwUnmodelled(body, "The prototype of a built-in cannot be frozen"),
        };
      body.set(body.world.flag(prototypeOf.declaration, "has a frozen prototype"));
    }
    if (target?.kind === "class" || target?.kind === "module")
      body.set(body.world.flag(target.declaration, "is frozen"));
    body.set(body.world.flag(variant, "is frozen"));
    if (body.isSet(body.world.flag(variant, "is a prototype")))
      body.set(body.world.flag(PROTOTYPE, "is frozen"));
    return {
      key: "object",
      run: (one) => {
        body.emit(`$.freeze(${codeAs(one, "reference")});`);
        return UNDEFINED_VALUE;
      },
    };
  });
  return value;
}

export function isFrozen(body: Body, value: Value, among: (shape: Shape) => boolean = () => true): Value {
  const { world } = body;
  const shapes = world.shapes.where(
    value.type.shapes,
    (shape) => body.isSet(world.flag(shape, "is frozen")) && among(shape),
  );
  if (shapes === 0n) return booleanValue(false);
  return split(
    body,
    value,
    { kinds: 0, shapes },
    (one) => body.compute(ofKinds(BOOLEAN), `$.isFrozen(${codeAs(one, "reference")})`),
    () => booleanValue(false),
  );
}

/** Lowers a change that the app makes to an object. `isChange` can exempt a frozen object from the check. */
export function unlessFrozen(
  body: Body,
  object: Value,
  change: () => unknown,
  isChange = (): Condition => body.test(true),
): Value {
  const frozen =
    body.world.program.originOf(body.node) === "app" ? isFrozen(body, object) : booleanValue(false);
  const isRejected = body.select(
    truthOf(body, frozen),
    () => conditionValue(body, isChange()),
    () => booleanValue(false),
  );
  body.branch(truthOf(body, isRejected), () => rejectChange(body), change);
  return UNDEFINED_VALUE;
}

/** Throws if the method would change a frozen array. */
export function requireChangeable(body: Body, receiver: Value, method: string): void {
  if (CHANGING_METHODS.has(method) && body.world.program.originOf(body.node) === "app")
    body.branch(truthOf(body, isFrozen(body, receiver, isArrayShape)), () =>
      throwError(body, "TypeError", "Cannot change a frozen array"),
    );
}
