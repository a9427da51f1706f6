/** Strings as keys of arrays, typed arrays and strings, such as the "1" that a message has for an index. */
import {
  codeUnitAt,
  copyElements,
  createArray,
  hasElement,
  isArguments,
  isArray,
  isMatch,
  isStringAt,
  refuseArguments,
  unsupported,
} from "./primitives";

/** An array, a typed array or a string. The front end does not check a value against `never`. */
type Indexed = never;

/** @specialize */
export function readAtKey(sequence: Indexed, key: string): unknown {
  if (isMatch(sequence) && isMatchKey(key)) {
    const { index, input, groups } = sequence as RegExpMatchArray;
    return key === "index" ? index : key === "input" ? input : groups;
  }
  return key === "length" ? lengthOf(sequence) : sequence[rankOf(key)];
}

/** @specialize */
export function writeAtKey(array: unknown[], key: string, value: unknown): void {
  if (key === "length") array.length = value as never;
  else if (rankOf(key) < Infinity) array[rankOf(key)] = value;
  else unsupported("An array cannot get a property that is not an index");
}

export function hasAtKey(sequence: Indexed, key: string): boolean {
  if ((isMatch(sequence) && isMatchKey(key)) || (isArguments(sequence) && key === "callee")) return true;
  const index = rankOf(key);
  return key === "length" || (index < lengthOf(sequence) && hasElement(sequence, index));
}

export function isElementKey(sequence: Indexed, key: string): boolean {
  return rankOf(key) < lengthOf(sequence);
}

/** Returns false if the property cannot be deleted. */
export function deleteAtKey(sequence: unknown, key: string): boolean {
  if (!hasAtKey(sequence as Indexed, key)) return true;
  if (isMatch(sequence) && isMatchKey(key)) throw new TypeError("A match cannot lose this property");
  refuseArguments(sequence);
  if (key === "length" || !isArray(sequence)) return false;
  copyElements(sequence, rankOf(key), createArray(1), 0, 1);
  return true;
}

export function indexKeysOf(sequence: Indexed): string[] {
  const keys: string[] = [];
  for (let index = 0; index < lengthOf(sequence); index++)
    if (hasElement(sequence, index)) keys.push(`${index}`);
  if (isMatch(sequence)) keys.push("index", "input", "groups");
  return keys;
}

/** Returns the array index that a key stands for, or Infinity. */
export function rankOf(key: string): number {
  if (key.length === 0 || (key.length > 1 && key.charCodeAt(0) === 0x30)) return Infinity;
  let rank = 0;
  for (let index = 0; index < key.length; index++) {
    const digit = key.charCodeAt(index) - 0x30;
    if (digit < 0 || digit > 9) return Infinity;
    rank = rank * 10 + digit;
  }
  return rank < 0xffff_ffff ? rank : Infinity;
}

/** Whether a table of the front end's built-in-keys.ts has the key's FNV-1a hash. */
export function hasHashOf(table: string, key: string): boolean {
  let hash: i32 = 0x811c_9dc5 | 0;
  for (let at: i32 = 0; at < key.length; at++) hash = Math.imul(hash ^ codeUnitAt(key, at), 0x0100_0193);
  for (let at: i32 = 0; at < table.length; at += 2)
    if (codeUnitAt(table, at) === hash >>> 17 && codeUnitAt(table, (at + 1) | 0) === (hash & 0x7fff))
      return true;
  return false;
}

/** Whether a table has this key. Each of its names follows a character that is the name's length. */
export function hasName(table: string, key: string): boolean {
  for (let at: i32 = 0; at < table.length; at += codeUnitAt(table, at) + 1)
    if (codeUnitAt(table, at) === key.length && isStringAt(table, at + 1, key)) return true;
  return false;
}

function isMatchKey(key: string): boolean {
  return key === "index" || key === "input" || key === "groups";
}

function lengthOf(sequence: ArrayLike<unknown>): number {
  return sequence.length;
}
