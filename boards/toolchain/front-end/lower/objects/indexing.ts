/** `object[key]`, `key in object` and `delete object[key]`, where the key may be computed. */

import { isPrivateKey } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { ALL_SHAPES, constantOf, NULL, STRING, UNDEFINED } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { booleanValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { toText, truthOf } from "../operations/conversions.ts";
import { dispatch, type Plan, split } from "../operations/dispatch.ts";
import { readElement, writeElement } from "../operations/elements.ts";
import { throwError, throwForKind, throwUnsupported } from "../operations/exceptions.ts";
import { expectsNumber } from "../operations/quick-paths.ts";
import { libraryClass } from "./classes.ts";
import { lateKeysOf, showLateKeys } from "./construction.ts";
import { byKey, isError, isExtended, isExtensible, isNumericKey } from "./extensions.ts";
import {
  declaredMemberOf,
  dictionaryShape,
  isStandardMember,
  memberOf,
  methodNamesOf,
  sequenceOf,
} from "./member-lookup.ts";
import { fixedKeysPlan, nullishPlan, readMember, writeMember } from "./members.ts";
import { addProperty, deleteAdded, hasAdded, readAdded, rejectChange } from "./properties.ts";
import { matchProperty } from "./regexp.ts";
import { isSymbol, symbolShapesIn } from "./symbol-shapes.ts";
import { withKey } from "./symbols.ts";

/** A key of these kinds, such as "1", can stand for an index. */
const TEXTUAL = { kinds: STRING, shapes: ALL_SHAPES };
const COMPUTED_KEY = "A computed key is not supported for this kind of value";
/** Packages for dates put these names together from a unit, as in `date["set" + unit]`. */
const DATE_METHODS = Object.getOwnPropertyNames(Date.prototype).filter((name) =>
  /^[gs]et(?!Year)/.test(name),
);

/** `keysOf` returns the only members of a shape that the key can name. */
export function readIndexed(
  body: Body,
  object: Value,
  key: Value,
  keysOf?: (shape: Shape) => readonly string[],
  receiver?: Value,
): Value {
  if (symbolShapesIn(body, key) !== 0n)
    return withKey(body, key, (one) => readIndexed(body, object, one, keysOf, receiver));
  const name = nameIn(key);
  if (name !== undefined) return readMember(body, object, name);
  return dispatch(body, object, (variant): Plan => {
    const sequence = sequenceOf(body.world, variant);
    if (sequence !== undefined)
      return {
        key: sequence,
        run: (one) =>
          split(
            body,
            key,
            TEXTUAL,
            (text) => atText(body, key, () => body.library("readAtKey", one, toText(body, text))),
            (index) => readElement(body, sequence, one, index),
          ),
      };
    if (variant === UNDEFINED || variant === NULL)
      return nullishPlan(body, `${constantOf(key.type) ?? "an element"}`, "read");
    if (typeof variant === "number") return { key: "primitive", run: () => UNDEFINED_VALUE };
    if (variant === dictionaryShape(body.world))
      return { key: variant, run: (one) => body.library("readEntry", one, toText(body, key)) };
    // The results of all promises share one type, so an app without trusted types meets every class of the library here.
    if (isNumericKey(key) && isClosedClass(body.world, variant))
      return { key: "primitive", run: () => UNDEFINED_VALUE };
    if (keysOf === undefined && variant.declaration === libraryClass(body.world, "Date"))
      return {
        key: variant,
        run: (one) =>
          byKey(
            body,
            key,
            DATE_METHODS,
            (known) => readMember(body, one, known),
            () => throwUnsupported(body, COMPUTED_KEY),
          ),
      };
    return byName(body, variant, key, {
      names: keysOf?.(variant),
      found: (one, known) => readMember(body, one, known),
      missing: (one, text) =>
        readAdded(body, variant, one, text, {
          receiver,
          inherited: keysOf
            ? undefined
            : (inner, prototype, known, self) => readIndexed(inner, prototype, known, undefined, self),
          otherwise: () => UNDEFINED_VALUE,
        }),
    });
  });
}

/** `declaredKeys` are the strings that the key's type allows. If a class has them all, it is not extended. */
export function writeIndexed(
  body: Body,
  object: Value,
  key: Value,
  value: Value,
  declaredKeys?: readonly string[],
): Value {
  const { world } = body;
  if (symbolShapesIn(body, key) !== 0n)
    return withKey(body, key, (one) => writeIndexed(body, object, one, value, declaredKeys));
  const name = nameIn(key);
  if (name !== undefined) {
    writeMember(body, object, name, value);
    return UNDEFINED_VALUE;
  }
  return dispatch(body, object, (variant): Plan => {
    const sequence = sequenceOf(world, variant);
    if (typeof sequence === "object")
      return {
        key: sequence,
        run: (one) =>
          split(
            body,
            key,
            TEXTUAL,
            (text) => atText(body, key, () => body.library("writeAtKey", one, toText(body, text), value)),
            (index) => writeElement(body, sequence, one, index, value),
          ),
      };
    if (variant === UNDEFINED || variant === NULL)
      return nullishPlan(body, `${constantOf(key.type) ?? "an element"}`, "set");
    const refusal = fixedKeysPlan(body, variant);
    if (typeof variant === "number") return refusal;
    if (variant === dictionaryShape(world))
      return { key: variant, run: (one) => body.library("writeEntry", one, toText(body, key), value) };
    const kindOf = (known: string): string => declaredMemberOf(world, variant, known).kind;
    const isClosed = !isExtensible(world, variant) || declaredKeys?.every((one) => kindOf(one) !== "missing");
    return byName(body, variant, key, {
      found: (one, known) => {
        if (kindOf(known) === "method") return refusal.run(one);
        writeMember(body, one, known, value);
        return UNDEFINED_VALUE;
      },
      missing: (one, text) => (isClosed ? refusal.run(one) : addProperty(body, variant, one, text, value)),
    });
  });
}

export function hasProperty(body: Body, object: Value, key: Value): Value {
  const { world } = body;
  if (symbolShapesIn(body, key) !== 0n) return withKey(body, key, (one) => hasProperty(body, object, one));
  const name = nameIn(key);
  const always = (result: boolean): Plan => ({ key: result, run: () => booleanValue(result) });
  return dispatch(body, object, (variant): Plan => {
    if (typeof variant === "number" || variant === world.shapes.bigint || isSymbol(world, variant))
      return { key: "primitive", run: () => throwError(body, "TypeError", "`in` needs an object") };
    if (name !== undefined && variant === world.shapes.array && matchProperty(body, name))
      return { key: "match", run: (one) => body.library("hasAtKey", one, stringValue(name)) };
    if (name !== undefined && isStandardMember(variant, name)) return always(true);
    if (variant === dictionaryShape(world))
      return { key: variant, run: (one) => body.library("hasEntry", one, toText(body, key)) };
    const mayBeLate =
      name === undefined ||
      (name === "cause" && isError(world, variant)) ||
      lateKeysOf(world, variant).has(name);
    const late = mayBeLate ? showLateKeys(body, variant) : undefined;
    if (name !== undefined && !late && !isExtended(body, variant) && !isError(world, variant))
      return always(memberOf(body, variant, name).kind !== "missing");
    if (sequenceOf(world, variant) !== undefined)
      return { key: "sequence", run: (one) => body.library("hasAtKey", one, toText(body, key)) };
    return byName(body, variant, key, {
      found: (one, known) => {
        if (isError(world, variant) && (known === "name" || known === "message")) return booleanValue(true);
        if (late?.has(known)) return hasAdded(body, variant, one, stringValue(known), hasProperty);
        return known === "cause" && isError(world, variant)
          ? body.library("hasCause", one)
          : booleanValue(true);
      },
      missing: (one, text) => hasAdded(body, variant, one, text, hasProperty),
    });
  });
}

/** The key must be a string. */
export function deleteProperty(body: Body, object: Value, key: Value): Value {
  const { world } = body;
  return dispatch(body, object, (variant): Plan => {
    if (variant === UNDEFINED || variant === NULL)
      return {
        key: "nullish",
        run: () => throwError(body, "TypeError", "Cannot convert undefined or null to object"),
      };
    if (sequenceOf(world, variant) !== undefined)
      return {
        key: "sequence",
        run: (one) =>
          body.select(
            truthOf(body, body.library("deleteAtKey", one, key)),
            () => UNDEFINED_VALUE,
            () => rejectChange(body),
          ),
      };
    if (typeof variant === "number") return { key: "primitive", run: () => booleanValue(true) };
    if (variant === dictionaryShape(world))
      return { key: variant, run: (one) => body.library("deleteEntry", one, key) };
    const refusal = fixedKeysPlan(body, variant);
    if (!isExtensible(world, variant)) return refusal;
    const remove = (one: Value): Value => deleteAdded(body, variant, one, key);
    return byName(body, variant, key, {
      found: (one, known) => (variant.fields.has(known) ? refusal.run(one) : remove(one)),
      missing: remove,
    });
  });
}

/** Whether this is a class of the library or the SDK, such as Map. None of those has an index, and none can get one. */
function isClosedClass(world: World, shape: Shape): boolean {
  return (shape.kind === "class" || shape.kind === "sdk") && !isExtensible(world, shape);
}

/** An index from JSON can be a string, but hardly ever is. */
function atText(body: Body, key: Value, lower: () => Value): Value {
  return expectsNumber(body, key) ? body.rarely(lower) : lower();
}

/** Returns a key that is known when the app is built, unless it is an index. */
function nameIn({ text }: Value): string | undefined {
  return text === undefined || /^\d+$/.test(text) ? undefined : text;
}

/** Returns the plan that compares a key with the name of each member of a shape. */
function byName(
  body: Body,
  shape: Shape,
  key: Value,
  ways: {
    names?: readonly string[] | undefined;
    found(object: Value, name: string): Value;
    missing(object: Value, key: Value): Value;
  },
): Plan {
  if (shape.kind !== "literal" && !isExtensible(body.world, shape))
    return { key: "opaque", run: () => throwForKind(body, COMPUTED_KEY) };
  const names = ways.names ?? namesOf(body.world, shape);
  const run = (object: Value): Value => {
    const known = body.hold(
      isNumericKey(key) && constantOf(key.type) === undefined ? key : toText(body, key),
    );
    return byKey(
      body,
      known,
      names,
      (name) => ways.found(object, name),
      () => ways.missing(object, known),
    );
  };
  return { key: shape, run };
}

function namesOf(world: World, shape: Shape): readonly string[] {
  const names = new Set([
    ...shape.fields.keys(),
    ...methodNamesOf(world, shape),
    ...(builtInOf(shape)?.keys ?? []),
  ]);
  if (isError(world, shape)) names.add("stack").delete("$hasCause");
  return [...names].filter((name) => !isPrivateKey(name));
}
