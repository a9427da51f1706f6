/** `Object`, the methods that all objects have, and dictionaries. */

import { checkedEntry } from "./collections.ts";
import { ErrorObject } from "./errors.ts";
import {
  addedStateOf,
  codeUnitAt,
  copySymbols,
  findKey,
  fixedKeys,
  hasHiddenKey,
  indexAfterInsertion,
  indexAfterRemoval,
  isArray,
  isClassPrototypeOf,
  isFrozen,
  isTypedArray,
  listedValue,
  mayHaveAccessors,
  presentElement,
  setElement,
  unsupported,
  unsupportedKind,
} from "./primitives";
import {
  addKeys,
  ENUMERABLE,
  inheritsFrom,
  isObject,
  ObjectReflection,
  PRESENT,
  requireValue,
} from "./properties.ts";
import { hasAtKey, indexKeysOf, rankOf } from "./sequence-keys.ts";

type Entries = Record<string, unknown>;

/** An object whose keys are not known when the app is built. The front end turns its accesses into calls. */
export class DictionaryObject {
  $keys: string[] = [];
  readonly $values: unknown[] = [];
}

export function readEntry(dictionary: DictionaryObject, key: string): unknown {
  return dictionary.$values[indexOfKey(dictionary, key)];
}
export function hasEntry(dictionary: DictionaryObject, key: string): boolean {
  return indexOfKey(dictionary, key) >= 0;
}

export function writeEntry(dictionary: DictionaryObject, key: string, value: unknown): void {
  const at = indexOfKey(dictionary, key);
  if (at < 0) addEntry(dictionary, key, value);
  else setElement(dictionary.$values, at, value);
}

function addEntry(dictionary: DictionaryObject, key: string, value: unknown): void {
  const keys = dictionary.$keys;
  const values = dictionary.$values;
  values.push(value);
  let at = keys.push(key) - 1;
  // JavaScript lists the keys that are array indexes first, in ascending order.
  if (key.length > 0 && codeUnitAt(key, 0) <= 0x39) {
    for (const rank = rankOf(key); at > 0 && rankOf(presentElement(keys, at - 1)) > rank; at--) {
      setElement(keys, at, presentElement(keys, at - 1));
      setElement(values, at, presentElement(values, at - 1));
    }
    setElement(keys, at, key);
    setElement(values, at, value);
  }
  dictionary.$keys = indexAfterInsertion(keys, at);
}

/** Sets a property in a dictionary, and creates that if there is none. */
export function withEntry(
  extension: DictionaryObject | undefined,
  key: string,
  value: unknown,
): DictionaryObject {
  const dictionary = extension ?? new DictionaryObject();
  writeEntry(dictionary, key, value);
  return dictionary;
}

export function deleteEntry(dictionary: DictionaryObject, key: string): boolean {
  const at = indexOfKey(dictionary, key);
  if (at >= 0) {
    dictionary.$keys.splice(at, 1);
    dictionary.$values.splice(at, 1);
    indexAfterRemoval(dictionary.$keys);
  }
  return true;
}

export function copyEntries(target: Entries, source: unknown): Entries {
  if (source !== undefined && source !== null)
    for (const key of mayHaveAccessors(source) || mayHaveAccessors(target)
      ? allKeysOf(source)
      : keysOf(source)) {
      if ((mayHaveAccessors(source) || mayHaveAccessors(target)) && !isListed(source, key)) continue;
      if (isFrozen(target)) throw new TypeError("Cannot change a frozen object");
      target[key] = entryOf(source, key);
    }
  copySymbols(target, source);
  return target;
}

type Visit = (key: string, value: unknown, context: unknown) => unknown;

/** These two are `forEachField` and `mapFields` for an object whose keys are not known when the app is built. @exact */
export function forEachEntry(source: Entries, visit: Visit, context: unknown): void {
  for (const key in source) visit(key, source[key], context);
}
/** @exact */
export function mapEntries(source: Entries, convert: Visit, context: unknown): DictionaryObject {
  const results = new DictionaryObject();
  for (const key in source) writeEntry(results, key, convert(key, source[key], context));
  return results;
}

export function keysOf(source: unknown): string[] {
  return addKeys(declaredKeysOf(source), source, ENUMERABLE);
}

/** An accessor can delete a later key, or change whether that is enumerable. So each key is tested when its turn comes. */
function allKeysOf(source: unknown): string[] {
  return addKeys(declaredKeysOf(source), source, PRESENT);
}
function isListed(source: unknown, key: string): boolean {
  if (source instanceof DictionaryObject) return hasEntry(source, key);
  const state = addedStateOf(source, key);
  return state === 0 ? declaredKeysOf(source).includes(key) : (state & ENUMERABLE) !== 0;
}

export function hasOwnKey(source: unknown, key: string): boolean {
  return ObjectObject.hasOwn(source, key);
}

function declaredKeysOf(source: unknown): string[] {
  if (source instanceof DictionaryObject) return source.$keys.slice();
  if (source === undefined || source === null)
    throw new TypeError("Cannot convert undefined or null to object");
  if (typeof source === "string" || isArray(source) || isTypedArray(source))
    return indexKeysOf(source as never);
  return fixedKeys(source);
}

/** Reads a property that `keysOf` has listed. @exact */
export function entryOf(source: unknown, key: string): unknown {
  return listedValue(source, key);
}

export class ObjectObject extends ObjectReflection {
  static keys(source: unknown): string[] {
    return keysOf(source);
  }
  static values(source: unknown): unknown[] {
    const values: unknown[] = [];
    for (const key of mayHaveAccessors(source) ? allKeysOf(source) : keysOf(source))
      if (!mayHaveAccessors(source) || isListed(source, key)) values.push(entryOf(source, key));
    return values;
  }
  static entries(source: unknown): unknown[] {
    const entries: unknown[] = [];
    for (const key of mayHaveAccessors(source) ? allKeysOf(source) : keysOf(source))
      if (!mayHaveAccessors(source) || isListed(source, key)) entries.push([key, entryOf(source, key)]);
    return entries;
  }
  static fromEntries(entries: Iterable<readonly [unknown, unknown]>): unknown {
    const dictionary = new DictionaryObject();
    for (const entry of entries) writeEntry(dictionary, `${checkedEntry(entry)[0]}`, entry[1]);
    return dictionary;
  }
  /** @loose */
  static assign(target: Entries, ...sources: object[]): Entries {
    if ((typeof target !== "object" && typeof target !== "function") || target === null)
      unsupportedKind(target, "Object.assign needs an object as its target");
    for (const source of sources) {
      // In Node, this key would replace the target's prototype.
      if (source instanceof DictionaryObject && hasEntry(source, "__proto__"))
        throw new TypeError("A computed key cannot be __proto__");
      copyEntries(target, source);
    }
    return target;
  }
  static hasOwn(source: unknown, key: unknown): boolean {
    if (typeof key === "symbol") {
      requireValue(source);
      return addedStateOf(source, key) !== 0;
    }
    const name = `${key}`;
    if (typeof source === "string" || isArray(source) || isTypedArray(source))
      return hasAtKey(source as never, name) && !(name === "length" && isTypedArray(source));
    if (source instanceof ErrorObject) {
      if (name === "cause" && source.$hasCause) return true;
      if (name === "stack" || (name === "message" && addedStateOf(source, "\0no message") === 0)) return true;
    }
    return (
      addedStateOf(source, name) !== 0 || hasHiddenKey(source, name) || declaredKeysOf(source).includes(name)
    );
  }
  static is(one: unknown, other: unknown): boolean {
    if (typeof one !== "number" || typeof other !== "number") return one === other;
    return one === other ? 1 / one === 1 / other : Number.isNaN(one) && Number.isNaN(other);
  }
}

/** Every value other than null and undefined has these methods, unless it has its own. */
export class AnyObject {
  /** @exact */
  toString(): string {
    if (this instanceof DictionaryObject && hasEntry(this, "toString"))
      unsupported("toString is not supported in an object whose keys change. Use a class");
    const tag: unknown = (this as never)[Symbol.toStringTag];
    return typeof tag === "string" ? `[object ${tag}]` : "[object Object]";
  }

  /** @specialize */
  valueOf(): unknown {
    return this;
  }

  isPrototypeOf(object: unknown): boolean {
    if ((this ?? null) === null && isObject(object))
      throw new TypeError("Cannot convert undefined or null to object");
    return inheritsFrom(object, this) || (object !== this && isClassPrototypeOf(this, object));
  }

  propertyIsEnumerable(key: unknown): boolean {
    if (typeof key === "symbol") return (addedStateOf(this, key) & ENUMERABLE) !== 0;
    return keysOf(this).includes(`${key}`);
  }
  hasOwnProperty(key: unknown): boolean {
    return ObjectObject.hasOwn(this, key);
  }
}

export class FunctionObject {
  toString(): string {
    return unsupportedKind(this, "A function cannot be converted to a string. Was it meant to be called?");
  }
}

export class BooleanObject {
  static call(value: unknown): boolean {
    return !!value;
  }
  toString(this: boolean): string {
    return `${this}`;
  }
}

function indexOfKey(dictionary: DictionaryObject, key: string): number {
  return findKey(dictionary.$keys, key);
}
