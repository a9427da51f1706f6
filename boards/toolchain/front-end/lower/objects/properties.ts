/**
 * JavaScript's rules for the properties that extensions.ts stores: attributes, accessors and inheritance from
 * a prototype. The code for each rule appears only in a program that can need it.
 */

import ts from "typescript";
import { isSloppy } from "../../analyse/module-syntax.ts";
import { type Body, type Condition, negated } from "../../infer/body.ts";
import { NULL, UNDEFINED } from "../../infer/inferred.ts";
import { type Field, lineageOf, type Shape } from "../../infer/shapes.ts";
import { booleanValue, numberValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { callValue } from "../calls/calls.ts";
import { callOutlined } from "../calls/outline.ts";
import { arithmetic } from "../operations/arithmetic.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { conditionValue, strictEquality } from "../operations/comparisons.ts";
import { toText, truthOf } from "../operations/conversions.ts";
import { dispatch, split } from "../operations/dispatch.ts";
import { throwError, throwForKind, throwUnmodelled } from "../operations/exceptions.ts";
import { addField, allocateObject, loadField, storeField } from "../operations/objects.ts";
import {
  CONFIGURABLE,
  ENUMERABLE,
  hasField,
  hiddenOf,
  isExtended,
  isNumericKey,
  PLAIN,
  PROTOTYPE,
  putProperty,
  setHidden,
  stateOf,
  storedValueOf,
  WRITABLE,
} from "./extensions.ts";
import { allowsImplicitCalls, refuseGetter, runGetter } from "./implicit-calls.ts";

/** Reads a property of a prototype. A getter gets `receiver` as its `this`. */
type ReadInherited = (body: Body, prototype: Value, key: Value, receiver: Value) => Value;

const ACCESSORS = "accessors";
/** The keys that a prototype may have as read-only. */
const INHERITED = "inherited attributes";

/** Reads an added or inherited property, or lowers `otherwise` if the object can have neither. */
export function readAdded(
  body: Body,
  shape: Shape,
  object: Value,
  key: Value,
  ways: { receiver?: Value | undefined; inherited: ReadInherited | undefined; otherwise(): Value },
): Value {
  const { receiver = object, inherited, otherwise } = ways;
  if (key.text === "__proto__")
    return body.select(
      truthOf(body, body.library("inheritsFromObject", object)),
      otherwise,
      () => UNDEFINED_VALUE,
    );
  const callGetter = (pair: Value): Value =>
    withAccessor(
      body,
      pair,
      "get",
      () => UNDEFINED_VALUE,
      (getter) => runGetter(body, () => callValue(body, getter, { receiver, given: [] })),
    );
  // All readers share the functions that ask a prototype, so those cannot refuse a getter.
  if (inherited && !allowsImplicitCalls(body) && isNoted(body, ACCESSORS, key))
    splitAccessors(
      body,
      findAccessors(body, object, key),
      () => refuseGetter(body),
      (none) => none,
    );
  return body.select(
    truthOf(body, stateOf(body, shape, object, key)),
    () => splitAccessors(body, storedValueOf(body, shape, object, key), callGetter, (value) => value),
    () =>
      inherited
        ? askPrototype(body, shape, [object, key, receiver], "read", inherited, otherwise)
        : otherwise(),
  );
}

/** Implements `in` for added and inherited properties. */
export function hasAdded(
  body: Body,
  shape: Shape,
  object: Value,
  key: Value,
  inherited: ReadInherited,
): Value {
  const ask = (): Value =>
    askPrototype(body, shape, [object, key, UNDEFINED_VALUE], "has", inherited, () => UNDEFINED_VALUE);
  return body.select(
    truthOf(body, stateOf(body, shape, object, key)),
    () => booleanValue(true),
    () => conditionValue(body, truthOf(body, ask())),
  );
}

/** Assigns to a property that the shape does not declare. The shape must be extensible. */
export function addProperty(body: Body, shape: Shape, object: Value, key: Value, value: Value): Value {
  if (builtInOf(shape)?.write?.(body, key.text, value)) return UNDEFINED_VALUE;
  const isHidden = shape.kind === "closure" && key.text === "prototype";
  const put = (state: Value): Value => putProperty(body, shape, object, key, value, state);
  const isReadOnly = shape.kind === "closure" && (key.text === "name" || key.text === "length");
  const add = (): Value => put(numberValue(isHidden ? PLAIN - ENUMERABLE : PLAIN));
  const create = (): Value => {
    if (isReadOnly) return rejectChange(body);
    if (!hasField(body, shape, PROTOTYPE) || !body.isSet(body.world.flag(PROTOTYPE, "is frozen")))
      return shadow();
    const isFrozen = truthOf(body, body.library("inheritsFrozenKey", object, toText(body, key)));
    return body.select(isFrozen, () => rejectChange(body), shadow);
  };
  const shadow = (): Value => {
    if (!isNoted(body, INHERITED, key) || !hasField(body, shape, PROTOTYPE)) return add();
    return body.select(hasBit(body, findState(body, object, key), WRITABLE), add, () => rejectChange(body));
  };
  if (shape.kind === "closure" && (key.text === "caller" || key.text === "arguments"))
    return throwUnmodelled(body, "A function cannot get a `caller` or `arguments`");
  const store = (): Value => {
    if (!isNoted(body, shape, key)) return create();
    const state = stateOf(body, shape, object, key);
    return body.select(
      truthOf(body, state),
      () =>
        body.select(
          hasBit(body, state, WRITABLE),
          () => put(state),
          () => rejectChange(body),
        ),
      create,
    );
  };
  if (!isNoted(body, ACCESSORS, key)) return store();
  const callSetter = (pair: Value): Value =>
    withAccessor(
      body,
      pair,
      "set",
      () => rejectChange(body),
      (setter) => callValue(body, setter, { receiver: object, given: [value] }),
    );
  return splitAccessors(body, findAccessors(body, object, key), callSetter, store);
}

export function deleteAdded(body: Body, shape: Shape, object: Value, key: Value): Value {
  const state = stateOf(body, shape, object, key);
  const remove = (): Value => putProperty(body, shape, object, key, UNDEFINED_VALUE, numberValue(0));
  body.branch(truthOf(body, state), () =>
    isNoted(body, shape, key)
      ? body.select(hasBit(body, state, CONFIGURABLE), remove, () => rejectChange(body))
      : remove(),
  );
  return booleanValue(true);
}

/** Sets a property whose state may differ from that of a plain one. */
export function defineAdded(
  body: Body,
  shape: Shape,
  object: Value,
  key: Value,
  value: Value,
  state: Value,
): Value {
  note(body, shape, key);
  if (body.isSet(body.world.flag(shape, "is a prototype"))) note(body, INHERITED, key);
  return putProperty(body, shape, object, key, value, state);
}

/** Returns a pair of accessors for a property. `choose` returns a new one, or lowers the present one. */
export function newAccessors(
  body: Body,
  shape: Shape,
  object: Value,
  key: Value,
  choose: (name: "get" | "set", present: () => Value) => Value,
): Value {
  const { world } = body;
  note(body, ACCESSORS, key);
  body.set(world.flag(shape, ACCESSORS));
  const made = world.memo(body.node, ACCESSORS, () =>
    world.shapes.add({ name: ACCESSORS, kind: "internal" }),
  );
  const present = ownAccessors(body, shape, object, key, () => UNDEFINED_VALUE);
  const pair = allocateObject(body, made);
  for (const name of ["get", "set"] as const) {
    const field = made.fields.get(name) ?? addField(world, made, name);
    const kept = (): Value =>
      withAccessor(
        body,
        present,
        name,
        () => UNDEFINED_VALUE,
        (one) => one,
      );
    storeField(body, pair, field, choose(name, kept));
  }
  return pair;
}

/** Throws if `Object.defineProperty` would give a property with this state another value or other accessors. */
export function requireRedefinable(body: Body, state: Value, stored: () => Value, next: Value): void {
  const fail = (): Value => throwError(body, "TypeError", "Cannot redefine the property");
  const compareAccessors = (before: Value, after: Value): Value => {
    for (const name of ["get", "set"] as const) {
      const of = (pair: Value): Value =>
        withAccessor(
          body,
          pair,
          name,
          () => UNDEFINED_VALUE,
          (one) => one,
        );
      body.branch(negated(strictEquality(body, of(before), of(after))), fail);
    }
    return UNDEFINED_VALUE;
  };
  const compare = (): Value =>
    splitAccessors(
      body,
      stored(),
      (before) => splitAccessors(body, next, (after) => compareAccessors(before, after), fail),
      (before) =>
        splitAccessors(body, next, fail, (after) => body.library("requireSameValue", state, before, after)),
    );
  body.branch(truthOf(body, state), () => body.branch(negated(hasBit(body, state, CONFIGURABLE)), compare));
}

/** Whether a value can be an object that has accessors of its own, or a setter from one of the app's classes. */
export function mayHaveAccessors(body: Body, { type }: Value): boolean {
  const { program, shapes } = body.world;
  const declaresOne = ({ declaration }: Shape): boolean =>
    declaration !== undefined &&
    program.originOf(declaration) === "app" &&
    declaration.members.some(ts.isSetAccessor);
  return shapes
    .in(type.shapes)
    .some((shape) => body.isSet(body.world.flag(shape, ACCESSORS)) || lineageOf(shape).some(declaresOne));
}

/** Returns 1 if an added property has a getter, plus 2 if it has a setter. */
export function accessorKindOf(body: Body, shape: Shape, object: Value, key: Value): Value {
  if (!isNoted(body, ACCESSORS, key)) return numberValue(0);
  const pair = ownAccessors(body, shape, object, key, () => UNDEFINED_VALUE);
  const bit = (name: "get" | "set", value: number): Value =>
    withAccessor(
      body,
      pair,
      name,
      () => numberValue(0),
      () => numberValue(value),
    );
  return arithmetic(body, "+", bit("get", 1), bit("set", 2));
}

/** The methods of a class are found by its shape, so no other object can inherit them. */
export function setPrototype(body: Body, shape: Shape, object: Value, prototype: Value): void {
  const { shapes } = body.world;
  const plain = shapes.where(
    prototype.type.shapes,
    (one) =>
      builtInOf(one)?.isRoot ??
      (one.kind === "literal" || one.kind === "closure" || one.name === "Dictionary"),
  );
  const message = "A prototype must be a plain object or null. To inherit from a class, use `extends`";
  if (prototype.type.shapes !== 0n && plain === 0n && !(prototype.type.kinds & NULL))
    body.refuse(`${message}.`);
  for (const one of shapes.in(plain)) body.set(body.world.flag(one, "is a prototype"));
  setHidden(
    body,
    shape,
    object,
    PROTOTYPE,
    split(
      body,
      prototype,
      { kinds: NULL, shapes: plain },
      (one) => one,
      () => throwForKind(body, message),
    ),
  );
}

/** A change that is not allowed throws, except outside strict mode. */
export function rejectChange(body: Body): Value {
  return isSloppy(body.node)
    ? UNDEFINED_VALUE
    : throwError(body, "TypeError", "Cannot change a read-only property");
}

/** Each step to a prototype is a function, because inference may find that a chain has no end. */
function askPrototype(
  body: Body,
  shape: Shape,
  [object, key, receiver]: readonly [Value, Value, Value],
  purpose: string,
  ask: ReadInherited,
  otherwise: () => Value,
): Value {
  const { text } = key;
  const step = (prototype: Value): Value =>
    callOutlined(
      body,
      shape,
      text === undefined ? `${purpose}.${isNumericKey(key)}` : `${purpose} ${text}`,
      [prototype, text === undefined ? key : UNDEFINED_VALUE, receiver],
      (inner, one, computed, self) =>
        split(
          inner,
          one,
          { kinds: NULL },
          () => UNDEFINED_VALUE,
          (next) => ask(inner, next, text === undefined ? computed : stringValue(text), self),
        ),
    );
  return split(body, hiddenOf(body, shape, object, PROTOTYPE), { kinds: UNDEFINED }, otherwise, step);
}

function findAccessors(body: Body, object: Value, key: Value): Value {
  const none = (): Value => UNDEFINED_VALUE;
  return dispatch(body, object, (variant) => {
    if (typeof variant === "number" || !isExtended(body, variant)) return { key: "none", run: none };
    const inherited = (one: Value): Value =>
      askPrototype(body, variant, [one, key, UNDEFINED_VALUE], ACCESSORS, findAccessors, none);
    return { key: variant, run: (one) => ownAccessors(body, variant, one, key, () => inherited(one)) };
  });
}

/** Returns the state of the nearest added property with this key, or that of a plain one if there is none. */
function findState(body: Body, object: Value, key: Value): Value {
  const none = (): Value => numberValue(PLAIN);
  return dispatch(body, object, (variant) => {
    if (typeof variant === "number" || !isExtended(body, variant)) return { key: "none", run: none };
    const run = (one: Value): Value => {
      const own = stateOf(body, variant, one, key);
      const inherited = (): Value => {
        const state = askPrototype(body, variant, [one, key, UNDEFINED_VALUE], INHERITED, findState, none);
        return split(body, state, { kinds: UNDEFINED }, none, (found) => found);
      };
      return body.select(truthOf(body, own), () => own, inherited);
    };
    return { key: variant, run };
  });
}

function ownAccessors(body: Body, shape: Shape, object: Value, key: Value, absent: () => Value): Value {
  const read = (): Value =>
    splitAccessors(
      body,
      storedValueOf(body, shape, object, key),
      (pair) => pair,
      () => UNDEFINED_VALUE,
    );
  return body.select(truthOf(body, stateOf(body, shape, object, key)), read, absent);
}

export function splitAccessors(
  body: Body,
  value: Value,
  yes: (pair: Value) => Value,
  no: (value: Value) => Value,
): Value {
  const shapes = body.world.shapes.where(
    value.type.shapes,
    ({ kind, name }) => kind === "internal" && name === ACCESSORS,
  );
  return split(body, value, { kinds: 0, shapes }, yes, no);
}

function withAccessor(
  body: Body,
  pair: Value,
  name: "get" | "set",
  absent: () => Value,
  present: (accessor: Value) => Value,
): Value {
  const accessor = dispatch(body, pair, (variant) => ({
    key: variant,
    run: (one) =>
      typeof variant === "number" ? one : loadField(body, one, variant.fields.get(name) as Field),
  }));
  return split(body, accessor, { kinds: UNDEFINED }, absent, present);
}

export function hasBit(body: Body, state: Value, bit: number): Condition {
  return truthOf(body, arithmetic(body, "&", state, numberValue(bit)));
}

/** Notes that a key needs more than a plain store, in one shape or because of accessors. */
function note(body: Body, subject: unknown, { text }: Value): void {
  body.set(body.world.flag(subject, "some key"));
  body.set(body.world.flag(subject, text === undefined ? "every key" : `key ${text}`));
}

function isNoted(body: Body, subject: unknown, { text }: Value): boolean {
  const names = text === undefined ? ["some key"] : ["every key", `key ${text}`];
  return names.some((name) => body.isSet(body.world.flag(subject, name)));
}
