/** The functions of `Object` and `Symbol` that are compiled in place, so that a key keeps its own type. */

import { isPrivateKey } from "../../analyse/syntax.ts";
import type { Arguments, Body, Condition } from "../../infer/body.ts";
import { NULLISH, UNDEFINED } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { argumentAt } from "../calls/calls.ts";
import { requirePlainDescriptor } from "../objects/conversion-order.ts";
import { isExtensible, openShape, stateOf, storedValueOf } from "../objects/extensions.ts";
import { freeze, isFrozen } from "../objects/freezing.ts";
import { hasProperty } from "../objects/indexing.ts";
import { methodNamesOf } from "../objects/member-lookup.ts";
import { openingPlan, readMember } from "../objects/members.ts";
import {
  defineAdded,
  newAccessors,
  requireRedefinable,
  setPrototype,
  splitAccessors,
} from "../objects/properties.ts";
import { registeredSymbol, withKey } from "../objects/symbols.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { strictEquality } from "../operations/comparisons.ts";
import { toText, truthOf } from "../operations/conversions.ts";
import { dispatch, isOf, split, variantsOf } from "../operations/dispatch.ts";
import { throwError, throwUnsupported } from "../operations/exceptions.ts";
import { allocateObject } from "../operations/objects.ts";

export function callReflection(body: Body, name: string, given: Arguments): Value {
  const at = (index: number): Value => body.hold(argumentAt(body, given, index));
  if (name === "for") return registeredSymbol(body, argumentAt(body, given, 0));
  if (name === "freeze") return freeze(body, at(0));
  if (name === "create") return create(body, at(0), at(1));
  const object = at(0);
  if (name === "getPrototypeOf") return body.library("visiblePrototypeOf", object);
  body.branch(truthOf(body, isFrozen(body, object)), () =>
    throwError(body, "TypeError", "Cannot change a frozen object"),
  );
  if (name === "setPrototypeOf") changePrototype(body, object, at(1));
  else
    withKey(body, at(1), (key) => {
      defineProperty(body, object, body.hold(toText(body, key)), at(2));
      return UNDEFINED_VALUE;
    });
  return object;
}

function create(body: Body, prototype: Value, descriptors: Value): Value {
  const shape = openShape(body.world, body.node, "created");
  const object = allocateObject(body, shape);
  setPrototype(body, shape, object, prototype);
  split(
    body,
    descriptors,
    { kinds: UNDEFINED },
    (absent) => absent,
    (all) => body.library("defineAll", object, all),
  );
  return object;
}

function changePrototype(body: Body, object: Value, prototype: Value): void {
  const { world } = body;
  const refuse = (): Value =>
    throwError(
      body,
      "TypeError",
      "an object is needed here",
      "Object.setPrototypeOf called on null or undefined",
    );
  body.branch(isOf(body, object, NULLISH), refuse);
  const [only, ...others] = variantsOf(body, prototype.type);
  const owner = only && others.length === 0 ? builtInOf(only)?.prototypeOf : undefined;
  dispatch(body, object, (variant) => {
    // The constructor of an error often sets the prototype that its object has already.
    if (typeof variant === "number" || (owner?.kind === "class" && owner.declaration === variant.declaration))
      return { key: "same", run: () => UNDEFINED_VALUE };
    if (variant.kind === "class" || builtInOf(variant) || !isExtensible(world, variant))
      return openingPlan(body, variant);
    return {
      key: variant,
      run: (one) => {
        body.library("refuseCycle", one, prototype);
        setPrototype(body, variant, one, prototype);
        return UNDEFINED_VALUE;
      },
    };
  });
}

function defineProperty(body: Body, object: Value, key: Value, descriptor: Value): void {
  requirePlainDescriptor(body, descriptor);
  const define = (shape: Shape, one: Value): Value => {
    for (const name of [...shape.fields.keys(), ...(builtInOf(shape)?.keys ?? [])].filter((field) =>
      shape.kind !== "closure" || builtInOf(shape) ? !isPrivateKey(field) : false,
    ))
      body.branch(strictEquality(body, key, stringValue(name)), () =>
        throwUnsupported(body, "A declared field cannot be defined again"),
      );
    // Calls of a method would not find what a computed key has defined (extensions.ts).
    if (key.text === undefined)
      for (const name of methodNamesOf(body.world, shape).filter((method) => !isPrivateKey(method)))
        body.branch(strictEquality(body, key, stringValue(name)), () =>
          throwError(body, "TypeError", "A computed key cannot replace a method"),
        );
    // A function gets its prototype when that is first read.
    if (key.text === "prototype") readMember(body, one, key.text);
    const before = stateOf(body, shape, one, key);
    const state = body.library("describedState", before, descriptor);
    const part = (name: string): Value => readMember(body, descriptor, name);
    const has = (name: string): Condition => truthOf(body, hasProperty(body, descriptor, stringValue(name)));
    const keptPair = (pair: Value): Value =>
      body.select(
        has("writable"),
        () => UNDEFINED_VALUE,
        () => pair,
      );
    const kept = (): Value =>
      body.select(
        truthOf(body, before),
        () => splitAccessors(body, storedValueOf(body, shape, one, key), keptPair, (stored) => stored),
        () => UNDEFINED_VALUE,
      );
    const value = body.select(
      truthOf(body, body.library("describesAccessors", descriptor)),
      () =>
        newAccessors(body, shape, one, key, (name, present) =>
          body.select(has(name), () => part(name), present),
        ),
      () => body.select(has("value"), () => part("value"), kept),
    );
    requireRedefinable(body, before, () => storedValueOf(body, shape, one, key), value);
    return defineAdded(body, shape, one, key, value, state);
  };
  dispatch(body, object, (variant) =>
    isExtensible(body.world, variant) && !builtInOf(variant)?.prototypeOf
      ? { key: variant, run: (one) => define(variant as Shape, one) }
      : openingPlan(body, variant),
  );
}
