/** `Object`, the methods that all objects have, and dictionaries. */
import { Collection } from "./collections.ts";
import { fixedKeys, isArray, isTypedArray, stop } from "./primitives";

type Entries = Record<string, unknown>;

/** An object whose keys are not known when the app is built. The front end turns its accesses into calls. */
export class DictionaryObject {
  readonly $keys: string[] = [];
  readonly $values: unknown[] = [];
}

export function readEntry(dictionary: DictionaryObject, key: string): unknown {
  return dictionary.$values[indexOfKey(dictionary, key)];
}
export function hasEntry(dictionary: DictionaryObject, key: string): boolean {
  return indexOfKey(dictionary, key) >= 0;
}

export function writeEntry(dictionary: DictionaryObject, key: string, value: unknown): void {
  const keys = dictionary.$keys;
  const values = dictionary.$values;
  let at = indexOfKey(dictionary, key);
  if (at < 0) {
    // JavaScript lists the keys that are array indexes first, in ascending order.
    const rank = rankOf(key);
    for (at = keys.length; at > 0 && rankOf(keys[at - 1]) > rank; at--) {
      keys[at] = keys[at - 1];
      values[at] = values[at - 1];
    }
    keys[at] = key;
  }
  values[at] = value;
}

export function deleteEntry(dictionary: DictionaryObject, key: string): boolean {
  const at = indexOfKey(dictionary, key);
  if (at >= 0) {
    dictionary.$keys.splice(at, 1);
    dictionary.$values.splice(at, 1);
  }
  return true;
}

export function copyEntries(target: Entries, source: unknown): Entries {
  if (source !== undefined && source !== null)
    for (const key of keysOf(source)) target[key] = entryOf(source, key);
  return target;
}

export function keysOf(source: unknown): string[] {
  if (source instanceof DictionaryObject) return source.$keys.slice();
  if (source === undefined || source === null)
    throw new TypeError("Cannot convert undefined or null to object");
  if (source === "") return [];
  if (typeof source === "string" || isArray(source) || isTypedArray(source))
    return stop("The keys of an array or a string cannot be listed. Use its method keys() or entries()");
  return typeof source !== "object" || source instanceof Collection ? [] : fixedKeys(source);
}

/** Reads a property that `keysOf` has listed. */
export function entryOf(source: unknown, key: string): unknown {
  return (source as never)[key];
}

export class ObjectObject {
  static keys(source: unknown): string[] {
    return keysOf(source);
  }
  static values(source: unknown): unknown[] {
    const values: unknown[] = [];
    for (const key of keysOf(source)) values.push(entryOf(source, key));
    return values;
  }
  static entries(source: unknown): unknown[] {
    const entries: unknown[] = [];
    for (const key of keysOf(source)) entries.push([key, entryOf(source, key)]);
    return entries;
  }
  static fromEntries(entries: Iterable<readonly [unknown, unknown]>): unknown {
    const dictionary = new DictionaryObject();
    for (const entry of entries) writeEntry(dictionary, `${entry[0]}`, entry[1]);
    return dictionary;
  }
  static assign(target: Entries, ...sources: object[]): Entries {
    for (const source of sources) copyEntries(target, source);
    return target;
  }
  static hasOwn(source: unknown, key: unknown): boolean {
    return keysOf(source).includes(`${key}`);
  }
  static is(one: unknown, other: unknown): boolean {
    if (typeof one !== "number" || typeof other !== "number") return one === other;
    return one === other ? 1 / one === 1 / other : Number.isNaN(one) && Number.isNaN(other);
  }
}

/** Every value other than null and undefined has these methods, unless it has its own. */
export class AnyObject {
  toString(): string {
    if (this instanceof DictionaryObject && hasEntry(this, "toString"))
      stop("toString is not supported in an object whose keys change. Use a class");
    return "[object Object]";
  }
  hasOwnProperty(key: unknown): boolean {
    return ObjectObject.hasOwn(this, key);
  }
}

export class FunctionObject {
  toString(): string {
    return stop("A function cannot be converted to a string. Was it meant to be called?");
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
  const keys = dictionary.$keys;
  for (let index = 0; index < keys.length; index++) if (keys[index] === key) return index;
  return -1;
}

/** Returns the array index that a key stands for, or Infinity. */
function rankOf(key: string): number {
  if (key.length === 0 || (key.length > 1 && key.charCodeAt(0) === 0x30)) return Infinity;
  let rank = 0;
  for (let index = 0; index < key.length; index++) {
    const digit = key.charCodeAt(index) - 0x30;
    if (digit < 0 || digit > 9) return Infinity;
    rank = rank * 10 + digit;
  }
  return rank < 0xffff_ffff ? rank : Infinity;
}
