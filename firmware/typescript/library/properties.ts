/** Added properties, their attributes, and prototypes. The front end's extensions.ts stores them. */

import { ErrorObject } from "./errors.ts";
import { keysOf } from "./object.ts";
import {
  addedStateOf,
  extensionOf,
  fixedKeys,
  hiddenKeys,
  isArray,
  isClassPrototypeOf,
  isFrozen,
  isMatch,
  listedValue,
  prototypeOf,
  readsMessages,
  refuseArguments,
  symbolsOf,
  unsupported,
  unsupportedKind,
} from "./primitives";
import { rankOf } from "./sequence-keys.ts";

/** The bits of a property's state, which is 0 if the property is absent. */
export const PRESENT = 1;
export const ENUMERABLE = 2;
const WRITABLE = 4;
const CONFIGURABLE = 8;

/** The front end does not check a value against `never`. */
type Unchecked = never;

export class Property {
  next: Property | undefined = undefined;
  constructor(
    readonly key: string,
    public value: unknown,
    public state: number,
  ) {}
}

/** Sets or deletes a property in a list, and returns the list. */
export function withProperty(
  first: Property | undefined,
  key: string,
  value: unknown,
  state: number,
): Property | undefined {
  let before: Property | undefined;
  let found = first;
  for (; found !== undefined && found.key !== key; found = found.next) before = found;
  if (found !== undefined && state !== 0) {
    found.value = value;
    found.state = state;
    return first;
  }
  const next = state === 0 ? found?.next : new Property(key, value, state);
  if (before === undefined) return next;
  before.next = next;
  return first;
}

export function stateInList(first: Property | undefined, key: string): number {
  return findIn(first, key)?.state ?? 0;
}

export function valueInList(first: Property | undefined, key: string): unknown {
  return findIn(first, key)?.value;
}

/** Adds the added keys whose state has one of these bits. JavaScript lists array indexes first. */
export function addKeys(keys: string[], source: unknown, bits: number): string[] {
  for (let one = extensionOf(source); one instanceof Property; one = one.next) {
    if ((one.state & bits) === 0) continue;
    const rank = rankOf(one.key);
    let at = keys.length;
    for (; at > 0 && rankOf(keys[at - 1]) > rank; at--) keys[at] = keys[at - 1];
    keys[at] = one.key;
  }
  return keys;
}

/** Returns the state that a property has after `Object.defineProperty`. */
export function describedState(before: number, descriptor: Unchecked): number {
  const given = descriptor as Record<string, unknown>;
  const enumerable = "enumerable" in given ? given.enumerable : before & ENUMERABLE;
  const configurable = "configurable" in given ? given.configurable : before & CONFIGURABLE;
  const writable = "writable" in given ? given.writable : before & WRITABLE;
  const state =
    PRESENT | (enumerable ? ENUMERABLE : 0) | (writable ? WRITABLE : 0) | (configurable ? CONFIGURABLE : 0);
  if (before !== 0 && (before & CONFIGURABLE) === 0 && (state | (before & WRITABLE)) !== before)
    throw new TypeError("Cannot redefine the property");
  return state;
}

/** Checks the new value of a property that is not configurable. @specialize */
export function requireSameValue(state: number, before: unknown, after: unknown): void {
  if ((state & WRITABLE) === 0 && !Object.is(before, after))
    throw new TypeError("Cannot redefine the property");
}

/** Whether the nearest prototype that has this key is frozen, so that an assignment fails. */
export function inheritsFrozenKey(object: unknown, key: string): boolean {
  for (let one = prototypeOf(object); one !== undefined && one !== null; one = prototypeOf(one))
    if (Object.hasOwn(one as object, key)) return isFrozen(one);
  return false;
}

/** @specialize */
export function describesAccessors(descriptor: { get?: unknown; set?: unknown }): boolean {
  const { get, set } = descriptor;
  if (!("get" in descriptor || "set" in descriptor)) return false;
  if (
    "value" in descriptor ||
    "writable" in descriptor ||
    (get !== undefined && typeof get !== "function") ||
    (set !== undefined && typeof set !== "function")
  )
    throw new TypeError("Invalid property descriptor");
  return true;
}

/** @specialize */
export function defineAll(target: unknown, descriptors: unknown): unknown {
  if (!isObject(target))
    throw new TypeError(
      readsMessages("TypeError")
        ? "Object.defineProperties called on non-object"
        : "an object is needed here",
    );
  const keys = keysOf(descriptors);
  // One invalid descriptor keeps all from being applied.
  for (const key of keys) Object.defineProperty({}, key, listedValue(descriptors, key) as Unchecked);
  for (const key of keys) Object.defineProperty(target, key, listedValue(descriptors, key) as Unchecked);
  for (const key of symbolsOf(descriptors))
    Object.defineProperty(target, key, (descriptors as Unchecked)[key]);
  return target;
}

/** @specialize */
export function prototypeFor(base: { prototype?: unknown }): unknown {
  return base.prototype;
}

/** Implements `Object.getPrototypeOf`. @specialize */
export function visiblePrototypeOf(object: unknown): unknown {
  refuseArguments(object);
  if (readsMessages("TypeError")) requireValue(object);
  const prototype = prototypeOf(object);
  return prototype === undefined ? (object as Unchecked)["__proto__" as string] : prototype;
}

/** Implements an assignment to `__proto__`. @specialize */
export function changePrototype(object: unknown, prototype: unknown): void {
  if (typeof prototype === "object" || typeof prototype === "function")
    Object.setPrototypeOf(object, prototype);
}

export function refuseCycle(object: unknown, prototype: unknown): void {
  if (object === prototype || inheritsFrom(prototype, object)) throw new TypeError("Cyclic __proto__ value");
}

export function inheritsFrom(object: unknown, prototype: unknown): boolean {
  for (let one = prototypeOf(object); one !== undefined; one = prototypeOf(one))
    if (one === prototype) return true;
  return false;
}

/** Implements `instanceof` for a function with this `prototype`. @specialize */
export function isInstance(value: unknown, prototype: unknown): boolean {
  if (!isObject(prototype) && isObject(value)) throw new TypeError("an object is needed here");
  return inheritsFrom(value, prototype) || (value !== prototype && isClassPrototypeOf(prototype, value));
}

export function inheritsFromObject(value: unknown): boolean {
  return isObject(value) && !inheritsFrom(value, null);
}

/** @specialize */
export function requireValue(source: unknown): void {
  if ((source ?? null) === null) throw new TypeError("Cannot convert undefined or null to object");
}

/** @specialize */
export function isObject(value: unknown): boolean {
  return typeof value === "function" || (typeof value === "object" && value !== null);
}

/** @specialize @exact */
export function defaultExportOf(exports: { __esModule?: unknown; default?: unknown } | null): unknown {
  return exports?.__esModule ? (exports.default ?? exports) : exports;
}

/** Further static members of `Object`. The front end's reflection.ts has `create` and its relatives. */
export class ObjectReflection {
  /** @specialize */
  static call1(value: unknown): unknown {
    if (value === undefined || value === null) return {};
    return isObject(value) ? value : unsupportedKind(value, "Object() cannot wrap a primitive value");
  }

  /** @specialize */
  static defineProperties(target: unknown, descriptors: unknown): unknown {
    return defineAll(target, descriptors);
  }

  static getOwnPropertyNames(source: unknown): string[] {
    if (typeof source === "function" || source instanceof ErrorObject)
      unsupportedKind(source, "The hidden properties of a function or an error cannot be listed");
    const hidden = hiddenKeys(source);
    if (hidden !== undefined) return addKeys(hidden, source, PRESENT);
    if (extensionOf(source) !== undefined) return addKeys(fixedKeys(source), source, PRESENT);
    if (source instanceof RegExp) return ["lastIndex"];
    refuseArguments(source);
    const keys = keysOf(source);
    if (isMatch(source)) keys.splice(-3, 0, "length");
    else if (typeof source === "string" || isArray(source)) keys.push("length");
    return keys;
  }

  static getOwnPropertySymbols(source: unknown): unknown[] {
    const hasSymbol = addedStateOf(source, "\0@iterator") + addedStateOf(source, "\0@toStringTag") !== 0;
    return hasSymbol ? unsupported("A well-known symbol cannot be listed") : symbolsOf(source);
  }

  static isFrozen(value: unknown): boolean {
    return !isObject(value) || isFrozen(value);
  }
}

function findIn(first: Property | undefined, key: string): Property | undefined {
  let found = first;
  while (found !== undefined && found.key !== key) found = found.next;
  return found;
}
