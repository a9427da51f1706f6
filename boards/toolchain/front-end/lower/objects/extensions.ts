/**
 * Where an object keeps the properties that its shape does not declare. A key that is written out gets two
 * hidden fields in the shape: one for the value, which has a type of its own, and one for the *state*. That
 * is 0 while the property is absent, and holds its attributes otherwise. Computed keys go into a list
 * (library/properties.ts). If the program lists a shape's keys, that list also keeps the order of all of
 * them.
 *
 * An object in static data has globals in place of the fields.
 */

import ts from "typescript";
import { isPrivateKey, SYMBOL_PREFIX } from "../../analyse/syntax.ts";
import { type Body, negated } from "../../infer/body.ts";
import { type Inferred, isOnly, NEVER, NUMBER, ofRange, restrict, UNDEFINED } from "../../infer/inferred.ts";
import { lineageOf, type Shape } from "../../infer/shapes.ts";
import { Slot } from "../../infer/slot.ts";
import type { Unit } from "../../infer/unit.ts";
import {
  NO_VALUE,
  numberValue,
  stringValue,
  UNDEFINED_VALUE,
  type Value,
  withType,
} from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { callOutlined } from "../calls/outline.ts";
import { strictEquality } from "../operations/comparisons.ts";
import { toText, truthOf } from "../operations/conversions.ts";
import type { Variant } from "../operations/dispatch.ts";
import { addField, isStaticShape, loadField, storeField } from "../operations/objects.ts";

/** The bits of a state, as in library/properties.ts. */
export const ENUMERABLE = 2;
export const WRITABLE = 4;
export const CONFIGURABLE = 8;
export const PLAIN = 15;

export const PROTOTYPE = "\0prototype";
export const LIST = "\0list";
/** The names of the hidden fields begin with this. */
export const ADDED = "\0added";

interface Cell {
  load(body: Body, object: Value): Value;
  store(body: Body, object: Value, value: Value): void;
}
interface Added {
  readonly value: Cell;
  readonly state: Cell;
}

export function isError({ program }: World, variant: Variant): boolean {
  const root = typeof variant === "number" ? undefined : lineageOf(variant).at(-1);
  return root?.declaration !== undefined && root.declaration === program.libraryExport("ErrorObject");
}

/** Returns the shape of plain objects that have only added properties. */
export function openShape(world: World, subject: unknown, name: string): Shape {
  return world.memo(subject, `open ${name}`, () =>
    world.shapes.add({ name: "Object", kind: "literal", isAsserted: true }),
  );
}

/** Functions, errors, open objects and the objects of the app's own classes can be extended. */
export function isExtensible(world: World, variant: Variant): boolean {
  if (typeof variant === "number") return false;
  if (variant.declaration === undefined)
    return variant.kind === "closure" || (variant.kind === "literal" && !variant.isDynamic);
  return world.program.originOf(variant.declaration) === "app" || isError(world, variant);
}

export function isExtended(body: Body, variant: Variant): boolean {
  return isExtensible(body.world, variant) && body.isSet(body.world.flag(variant, "is extended"));
}

/** Only a key that is written out can replace a method, so that the other methods keep their direct calls. */
export function mayBeAdded(body: Body, variant: Variant, key: string, isMethod: boolean): boolean {
  if (!isExtended(body, variant)) return false;
  return (
    hasField(body, variant, key) ||
    (!isMethod && (hasComputedKeys(body, variant) || hasField(body, variant, PROTOTYPE)))
  );
}

export function hasField(body: Body, variant: Variant, key: string): boolean {
  return body.isSet(body.world.flag(variant, `has ${key}`));
}

/** Returns the prototype or the list of an object, or undefined if it has none. */
export function hiddenOf(body: Body, variant: Variant, object: Value, key: string): Value {
  if (!hasField(body, variant, key)) return UNDEFINED_VALUE;
  const { state, value } = fieldsFor(body, variant as Shape, key);
  return body.select(
    truthOf(body, state.load(body, object)),
    () => value.load(body, object),
    () => UNDEFINED_VALUE,
  );
}

export function setHidden(body: Body, shape: Shape, object: Value, key: string, given: Value): void {
  if (!body.isReachable) return;
  const { state, value } = fieldsFor(body, shape, key);
  value.store(body, object, given);
  state.store(body, object, numberValue(PLAIN));
}

/** Returns the list that has all added keys of an object in their order. */
export function listedExtensionOf(body: Body, variant: Variant, object: Value): Value {
  body.set(body.world.flag(variant, "is listed"));
  return hiddenOf(body, variant, object, LIST);
}

/** Returns the keys for the symbols that the objects of a shape can have. */
export function symbolKeysOf(body: Body, variant: Variant): readonly string[] {
  if (!isExtensible(body.world, variant) || !body.isSet(body.world.flag(variant, "has symbols"))) return [];
  const { keys, readers } = tableOf(body.world, variant as Shape);
  readers.add(body.unit);
  return [...keys.keys()].filter(isSymbolKey);
}

function isSymbolKey(key: string): boolean {
  return key.startsWith(SYMBOL_PREFIX);
}

/** Whether a key is a number, so that `list[i]` need not find every method where `list` may be an object. */
export function isNumericKey({ type }: Value): boolean {
  return isOnly(type, NUMBER | UNDEFINED);
}

/** Compares a key with those of the names that it can stand for. */
export function byKey(
  body: Body,
  key: Value,
  names: readonly string[],
  found: (name: string) => Value,
  missing: () => Value,
): Value {
  const possible = names.filter(
    (name) => !isNumericKey(key) || name === `${Number(name)}` || name === "undefined",
  );
  const text = possible.length === 0 ? key : body.hold(toText(body, key));
  return possible.reduceRight(
    (otherwise, name) => () =>
      body.select(strictEquality(body, text, stringValue(name)), () => found(name), otherwise),
    missing,
  )();
}

/** Here and below, a key must be a string or numeric. */
export function stateOf(body: Body, shape: Shape, object: Value, key: Value): Value {
  return readPart(body, shape, object, key, "state");
}

/** The property must be present. The result can be a pair of accessors (properties.ts). */
export function storedValueOf(body: Body, shape: Shape, object: Value, key: Value): Value {
  return readPart(body, shape, object, key, "value");
}

/** Sets the value and the state of a property. The state 0 deletes it. */
export function putProperty(
  body: Body,
  shape: Shape,
  object: Value,
  key: Value,
  value: Value,
  state: Value,
): Value {
  if (!body.isReachable) return NO_VALUE;
  const { world } = body;
  if (key.text === undefined)
    return callOutlined(
      body,
      shape,
      `put ${isNumericKey(key)}`,
      [object, key, value, state],
      (inner, one, text, given, bits) =>
        byAddedKey(
          inner,
          shape,
          text,
          (name) => putProperty(inner, shape, one, name, given, bits),
          () => {
            inner.write(computedValues(world, shape), given.type);
            return putInList(inner, shape, one, toText(inner, text), given, bits);
          },
        ),
    );
  const fields = fieldsFor(body, shape, key.text);
  if (body.isSet(world.flag(shape, "is listed")) && !key.text.startsWith("\0"))
    body.branch(negated(strictEquality(body, fields.state.load(body, object), state)), () =>
      putInList(body, shape, object, key, UNDEFINED_VALUE, state),
    );
  fields.value.store(body, object, value);
  fields.state.store(body, object, state);
  return UNDEFINED_VALUE;
}

function putInList(
  body: Body,
  shape: Shape,
  ...values: [object: Value, key: Value, value: Value, state: Value]
): Value {
  return callOutlined(body, shape, "list", values, (inner, object, ...rest) => {
    setHidden(
      inner,
      shape,
      object,
      LIST,
      inner.library("withProperty", hiddenOf(inner, shape, object, LIST), ...rest),
    );
    return UNDEFINED_VALUE;
  });
}

function readPart(body: Body, shape: Shape, object: Value, key: Value, part: keyof Added): Value {
  const inList = (inner: Body, one: Value, text: Value): Value => {
    if (!hasComputedKeys(inner, shape) || text.text?.startsWith("\0"))
      return part === "state" ? numberValue(0) : inner.checked(NO_VALUE);
    const found = inner.library(
      part === "state" ? "stateInList" : "valueInList",
      hiddenOf(inner, shape, one, LIST),
      toText(inner, text),
    );
    const { kinds, shapes } = inner.read(computedValues(inner.world, shape));
    return part === "state" ? found : inner.checked(withType(found, restrict(found.type, kinds, shapes)));
  };
  if (key.text !== undefined && hasField(body, shape, key.text))
    return fieldsFor(body, shape, key.text)[part].load(body, object);
  if (key.text !== undefined || !isExtended(body, shape)) return inList(body, object, key);
  return callOutlined(body, shape, `${part} ${isNumericKey(key)}`, [object, key], (inner, one, text) =>
    byAddedKey(
      inner,
      shape,
      text,
      (name) => readPart(inner, shape, one, name, part),
      () => inList(inner, one, text),
    ),
  );
}

function byAddedKey(
  body: Body,
  shape: Shape,
  key: Value,
  found: (name: Value) => Value,
  missing: () => Value,
): Value {
  const { keys, readers } = tableOf(body.world, shape);
  readers.add(body.unit);
  return byKey(
    body,
    key,
    [...keys.keys()].filter((name) => !isPrivateKey(name)),
    (name) => found(stringValue(name)),
    missing,
  );
}

function computedValues(world: World, variant: Variant): Slot {
  return world.flag(variant, "computed values");
}

function hasComputedKeys(body: Body, variant: Variant): boolean {
  return body.isSet(computedValues(body.world, variant));
}

/** The readers are the functions that compare a computed key with all keys. */
function tableOf(world: World, shape: Shape): { keys: Map<string, Added>; readers: Set<Unit> } {
  return world.memo(shape, "added keys", () => ({ keys: new Map(), readers: new Set() }));
}

function fieldsFor(body: Body, shape: Shape, key: string): Added {
  const { world } = body;
  const { keys, readers } = tableOf(world, shape);
  const known = keys.get(key);
  if (known !== undefined) return known;
  const added = { value: newCell(world, shape, NEVER), state: newCell(world, shape, ofRange(0, PLAIN)) };
  keys.set(key, added);
  body.set(world.flag(shape, "is extended"));
  body.set(world.flag(shape, `has ${key}`));
  if (isSymbolKey(key)) body.set(world.flag(shape, "has symbols"));
  for (const reader of readers) world.lowerAgain(reader);
  return added;
}

function newCell(world: World, shape: Shape, initial: Inferred): Cell {
  const slot = new Slot();
  const name = world.uniqueName("property");
  world.write(slot, initial);
  if (!isStaticShape(world, shape)) {
    const field = addField(world, shape, ADDED + name, { content: slot, isHidden: true });
    return {
      load: (body, object) => loadField(body, object, field),
      store: (body, object, value) => storeField(body, object, field, value),
    };
  }
  const declaration = ts.factory.createIdentifier(name);
  world.globals.set(declaration, {
    name,
    declaration,
    slot,
    owner: undefined,
    cell: undefined,
    isChecked: false,
    isConstant: false,
  });
  return {
    load: (body) => body.load(body.read(slot), name),
    store: (body, _, value) => body.emit(`${name} = ${body.codeFor(slot, value)};`),
  };
}
