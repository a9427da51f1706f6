/** The functions of library/primitives.d.ts that look into objects. They are compiled in place. */

import { isAsync, isResumable } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { STRING } from "../../infer/inferred.ts";
import { lineageOf, type Shape } from "../../infer/shapes.ts";
import { booleanValue, numberValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { callValue } from "../calls/calls.ts";
import { baseNameOf, libraryClass } from "../objects/classes.ts";
import { noteNoMessage } from "../objects/construction.ts";
import { refuseConversion } from "../objects/conversion-order.ts";
import { byKey, hiddenOf, isExtended, listedExtensionOf, PROTOTYPE, stateOf } from "../objects/extensions.ts";
import { isFrozen } from "../objects/freezing.ts";
import { isArguments, isRealArray, refuseArguments, refuseImitation } from "../objects/imitations.ts";
import { isConstructorFunction, isOfClass } from "../objects/instances.ts";
import { dictionaryShape, memberOf, overridesValueOf } from "../objects/member-lookup.ts";
import { readMember } from "../objects/members.ts";
import { titleOfNamed } from "../objects/names.ts";
import { accessorKindOf, mayHaveAccessors } from "../objects/properties.ts";
import { createMatch, matchProperty } from "../objects/regexp.ts";
import { withKey } from "../objects/symbols.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { conditionValue } from "../operations/comparisons.ts";
import { toText } from "../operations/conversions.ts";
import { dispatch, isOf, split, type Variant } from "../operations/dispatch.ts";
import { arrayOf } from "../operations/elements.ts";
import { readsMessages } from "../operations/exceptions.ts";

export const OBJECT_PRIMITIVES: Readonly<Record<string, (body: Body, object: Value, key: Value) => Value>> = {
  extensionOf: (body, object) =>
    ifExtended(body, object, UNDEFINED_VALUE, (shape, one) => listedExtensionOf(body, shape, one)),
  prototypeOf: (body, object) =>
    ifExtended(body, object, UNDEFINED_VALUE, (shape, one) => hiddenOf(body, shape, one, PROTOTYPE)),
  addedStateOf: (body, object, key) =>
    ifExtended(body, object, numberValue(0), (shape, one) =>
      withKey(body, key, (name) => stateOf(body, shape, one, toText(body, name))),
    ),
  accessorKindOf: (body, object, key) =>
    ifExtended(body, object, numberValue(0), (shape, one) =>
      accessorKindOf(body, shape, one, toText(body, key)),
    ),
  hiddenKeys: (body, object) =>
    dispatch(body, object, (variant) => {
      const keys = builtInOf(variant)?.call ? undefined : builtInOf(variant)?.hidden;
      return { key: keys, run: () => (keys ? arrayOf(body, keys.map(stringValue)) : UNDEFINED_VALUE) };
    }),
  hasHiddenKey: (body, object, key) =>
    dispatch(body, object, (variant) => {
      const keys = hiddenKeysOf(body, variant);
      return {
        key: keys.join(),
        run: () =>
          byKey(
            body,
            key,
            keys,
            () => booleanValue(true),
            () => booleanValue(false),
          ),
      };
    }),
  isClassPrototypeOf: (body, prototype, object) =>
    dispatch(body, prototype, (variant) => {
      const owner = builtInOf(variant)?.prototypeOf;
      return {
        key: owner,
        run: () => (owner ? conditionValue(body, isOfClass(body, object, owner)) : booleanValue(false)),
      };
    }),
  mayBeThenable: (body, value) => {
    const hasThen = (shape: Shape): boolean => /field|added|entry/.test(memberOf(body, shape, "then").kind);
    const shapes = body.world.shapes.where(value.type.shapes, hasThen);
    // Only the type is needed, so the code is dropped.
    const { result } = body.apart(body.facts, () =>
      split(
        body,
        value,
        { kinds: 0, shapes },
        (one) => readMember(body, one, "then"),
        () => UNDEFINED_VALUE,
      ),
    );
    const mayBeFunction = body.world.shapes.in(result.type.shapes).some(({ kind }) => kind === "closure");
    return mayBeFunction || mayHaveAccessors(body, value)
      ? conditionValue(body, isOf(body, value, 0, shapes))
      : booleanValue(false);
  },
  isFrozen: (body, object) => isFrozen(body, object),
  callValueOf: (body, object) => {
    const shapes = body.world.shapes.where(object.type.shapes, (shape) => overridesValueOf(body, shape));
    return split(
      body,
      object,
      { kinds: 0, shapes },
      (one) => callConversion(body, one, "valueOf"),
      (one) => one,
    );
  },
  callToString: (body, object) => callConversion(body, object, "toString"),
  kindNameOf: (body, object) =>
    dispatch(body, object, (variant) => {
      const name = typeof variant === "number" ? "" : kindNameOf(body, variant);
      return { key: name, run: () => stringValue(name) };
    }),
  createMatch,
  isMatch: (body, value) => {
    const read = matchProperty(body, "input");
    if (read === undefined) return booleanValue(false);
    const array = { kinds: 0, shapes: body.world.shapes.array.bit };
    return conditionValue(
      body,
      isOf(
        body,
        split(body, value, array, read, () => UNDEFINED_VALUE),
        STRING,
      ),
    );
  },
  isArguments: (body, value) => conditionValue(body, isArguments(body, value)),
  isRealArray: (body, value) => conditionValue(body, isRealArray(body, value)),
  refuseArguments,
  refuseImitation,
  refuseConversion,
  mayHaveAccessors: (body, value) => booleanValue(mayHaveAccessors(body, value)),
  noteNoMessage,
  readsMessages: (body, name) => booleanValue(readsMessages(body, name.text as string)),
};

/** Returns the object itself if the property is no function, because a conversion then tries the other. */
function callConversion(body: Body, object: Value, key: string): Value {
  const { shapes } = body.world;
  const stored = shapes.where(object.type.shapes, (shape) => memberOf(body, shape, key).kind !== "method");
  const callStored = (given: Value): Value => {
    const receiver = body.hold(given);
    const callee = readMember(body, receiver, key);
    const functions = shapes.where(callee.type.shapes, ({ kind }) => kind === "closure");
    return split(
      body,
      callee,
      { kinds: 0, shapes: functions },
      (one) => callValue(body, one, { receiver, given: [] }),
      () => receiver,
    );
  };
  return split(body, object, { kinds: 0, shapes: stored }, callStored, (one) => body.method(one, key));
}

function ifExtended(
  body: Body,
  object: Value,
  otherwise: Value,
  read: (shape: Shape, object: Value) => Value,
): Value {
  return dispatch(body, object, (variant) =>
    isExtended(body, variant)
      ? { key: variant, run: (one) => read(variant as Shape, one) }
      : { key: "plain", run: () => otherwise },
  );
}

function hiddenKeysOf({ world }: Body, variant: Variant): readonly string[] {
  if (typeof variant !== "number" && variant.declaration === libraryClass(world, "RegExp"))
    return ["lastIndex"];
  const aggregate = libraryClass(world, "AggregateError");
  if (typeof variant !== "number" && lineageOf(variant).some(({ declaration }) => declaration === aggregate))
    return ["errors"];
  const hidden = builtInOf(variant)?.hidden ?? [];
  if (typeof variant === "number" || variant.kind !== "closure") return hidden;
  const hasPrototype = builtInOf(variant)?.target?.kind === "class" || isConstructorFunction(world, variant);
  return [...new Set(["length", "name", ...(hasPrototype ? ["prototype"] : []), ...hidden])];
}

function kindNameOf(body: Body, shape: Shape): string {
  const { world } = body;
  const target = builtInOf(shape)?.target;
  if (target?.kind === "class" && world.program.originOf(target.declaration) !== "library") {
    const base = baseNameOf(target.declaration);
    return `class ${titleOfNamed(body, target)}${base ? ` extends ${base.getText()}` : ""}`;
  }
  const node = world.functionOf.get(shape)?.node;
  if (node && isResumable(node)) return isAsync(node) ? "AsyncFunction" : "GeneratorFunction";
  return shape === dictionaryShape(world) ? "Object" : shape.name;
}
