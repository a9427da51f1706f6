/**
 * The methods of arrays and typed arrays that change or copy them, and the static members of `Array`. Most
 * are compiled for each call, because the elements of all arrays that pass through a function get one type.
 */

import { arrayBufferOf } from "./array-buffer.ts";
import { SequenceSearch, type Visitor } from "./array-search.ts";
import { relativeIndex } from "./indexes.ts";
import { appendAll, isIterable, listOf } from "./iterators.ts";
import {
  bufferOf,
  byteOffsetOf,
  bytesPerElement,
  checkLength,
  compareBigints,
  copyElements,
  createLike,
  createView,
  fillElements,
  hasElement,
  isArray,
  isPlainOrder,
  isRealArray,
  isTypedArray,
  lengthen,
  noteHoles,
  presentElement,
  readsMessages,
  refuseImitation,
  resize,
  reverseElements,
  setElement,
  truncate,
  whole,
} from "./primitives";
import { requireValue } from "./properties.ts";
import { sortByHalves, sortList } from "./sort.ts";

type Comparer<T> = (one: T, other: T) => unknown;

/** No heap can hold arrays that are nested more deeply. */
const DEPTH_MAX = 8192;

/** What arrays and typed arrays have in common. */
class Sequence<T> extends SequenceSearch<T> {
  /** @specialize */
  map<Result>(this: T[], convert: Visitor<T, Result>): Result[] {
    const length = this.length;
    const mapped = createLike<Result>(this, length);
    for (let index = 0; index < length; index++)
      if (hasElement(this, index))
        setElement(mapped, index, convert(presentElement(this, index), index, this));
      else noteHoles(mapped);
    return mapped;
  }
  /** @specialize */
  filter(this: T[], test: Visitor<T, unknown>): T[] {
    const length = this.length;
    const kept: T[] = [];
    for (let index = 0; index < length; index++) {
      if (!hasElement(this, index)) continue;
      const value = presentElement(this, index);
      if (test(value, index, this)) kept.push(value);
    }
    return isArray(this as unknown) ? kept : fillFrom(createLike<T>(this, kept.length), kept, 0);
  }
  /** @specialize */
  slice(this: T[], start?: number, end?: number): T[] {
    const from = relativeIndex(start, this.length, 0);
    const count = Math.max(relativeIndex(end, this.length, this.length) - from, 0);
    const part = createLike<T>(this, count);
    if (isArray(this as unknown)) copyElements(part, 0, this, from, count);
    else for (let index = 0; index < count; index++) part[index] = this[from + index];
    return part;
  }

  /** @specialize @exact */
  fill(this: T[], value: T, start?: number, end?: number): T[] {
    const from = relativeIndex(start, this.length, 0);
    const to = relativeIndex(end, this.length, this.length);
    if (isArray(this as unknown)) fillElements(this, from, to, value);
    else {
      const once = (typeof value === "object" || typeof value === "symbol" ? +(value as never) : value) as T;
      for (let index = from; index < to; index++) this[index] = once;
    }
    return this;
  }

  /** @specialize */
  sort(this: T[], compare?: Comparer<T>): T[] {
    const length = this.length;
    const sorted = sortedElements(this, compare);
    if (!isArray(this as unknown)) return fillFrom(this, sorted, 0);
    // Holes go to the end, and the comparison may have made the array shorter.
    if (this.length < sorted.length) lengthen(this, sorted.length);
    lengthen(sorted, length);
    copyElements(this, 0, sorted, 0, Math.min(length, this.length));
    return this;
  }

  /** @specialize */
  toSorted(this: T[], compare?: Comparer<T>): T[] {
    return copyOf(this).sort(compare as never);
  }
  /** @specialize */
  toReversed(this: T[]): T[] {
    return copyOf(this).reverse();
  }
  with(this: T[], index: number, value: T): T[] {
    const at = whole(index) < 0 ? whole(index) + this.length : whole(index);
    // A typed array converts the value before it checks the index.
    const isConverted = !isArray(this as unknown) && (typeof value === "object" || typeof value === "symbol");
    const stored = (isConverted ? +(value as never) : value) as T;
    if (at < 0 || at >= this.length)
      throw new RangeError(
        isArray(this as unknown) ? `Invalid index : ${index}` : "Invalid typed array index",
      );
    const copy = copyOf(this);
    copy[at] = stored;
    return copy;
  }
}

export class ArrayObject<T> extends Sequence<T> {
  static construct(...values: unknown[]): unknown[] {
    const first = values[0];
    if (values.length !== 1 || typeof first !== "number") return values;
    const array: unknown[] = [];
    setLength(array, first);
    return array;
  }
  static isArray(value: unknown): boolean {
    return isRealArray(value);
  }
  static of<T>(...values: T[]): T[] {
    return values;
  }
  /** @specialize */
  static from(source: unknown, convert?: (value: unknown, index: number) => unknown): unknown[] {
    if (!convert) return elementsOf(source);
    if (!isIterable(source)) return convertedElements(source, convert);
    const list: unknown[] = [];
    for (const value of source as Iterable<unknown>) list.push(convert(value, list.length));
    return list;
  }

  /** The front end compiles a call without a spread in place. @specialize */
  push(this: T[], ...values: T[]): number {
    return appendAll(this, values).length;
  }
  /** @specialize */
  pop(this: T[]): T | undefined {
    const at = this.length - 1;
    const last = this[at];
    if (at >= 0) truncate(this, at);
    return last;
  }

  /** @specialize */
  shift(this: T[]): T | undefined {
    const first = this[0];
    if (this.length > 0) replaceRange(this, 0, 1, 0);
    return first;
  }

  /** @specialize */
  unshift(this: T[], ...values: T[]): number {
    replaceRange(this, 0, 0, values.length);
    copyElements(this, 0, values, 0, values.length);
    return this.length;
  }

  /** @specialize */
  splice1(this: T[], start: number): T[] {
    return this.splice(start, this.length);
  }
  /** @specialize */
  splice(this: T[], start: number, count: number, ...values: T[]): T[] {
    const from = relativeIndex(start, this.length, 0);
    const removed = this.slice(from, from + Math.max(whole(count), 0));
    replaceRange(this, from, removed.length, values.length);
    copyElements(this, from, values, 0, values.length);
    return removed;
  }
  toSpliced1(this: T[], start: number): T[] {
    return this.toSpliced(start, this.length);
  }
  toSpliced(this: T[], start: number, count: number, ...values: T[]): T[] {
    const copy = copyOf(this);
    copy.splice(start, count, ...values);
    return copy;
  }
  /** @specialize */
  concat(this: T[], ...others: (T | T[])[]): T[] {
    refuseImitation(this);
    const joined = this.slice();
    for (const other of others) {
      refuseImitation(other);
      const at = joined.length;
      if (isArray(other)) {
        lengthen(joined, at + other.length);
        copyElements(joined, at, other, 0, other.length);
      } else joined.push(other);
    }
    return joined;
  }
  /** @specialize */
  reverse(this: T[]): T[] {
    reverseElements(this);
    return this;
  }
  copyWithin(this: T[], target: number, start: number, end?: number): T[] {
    const to = relativeIndex(target, this.length, 0);
    const from = relativeIndex(start, this.length, 0);
    const count = Math.min(relativeIndex(end, this.length, this.length) - from, this.length - to);
    if (count > 0) copyElements(this, to, this, from, count);
    return this;
  }
  flat(this: T[], depth = 1): unknown[] {
    return flatten(this, Math.min(whole(depth), DEPTH_MAX));
  }
  /** @specialize */
  flatMap(this: T[], convert: Visitor<T, unknown>): unknown[] {
    const length = this.length;
    const list: unknown[] = [];
    for (let index = 0; index < length; index++)
      if (hasElement(this, index)) appendFlat(list, convert(presentElement(this, index), index, this));
    return list;
  }
}

export class TypedArrayObject<T> extends Sequence<T> {
  /** `Uint8Array.from(…)` and `new Uint8Array(…)` call this on an empty array of that kind. @specialize */
  from(this: T[], source: unknown, convert?: (value: unknown, index: number) => T): T[] {
    if (convert && !isIterable(source)) {
      const converted = convertedElements(source, convert) as T[];
      return fillFrom(createLike<T>(this, converted.length), converted, 0);
    }
    const given = (isArray(source) || isTypedArray(source) ? source : elementsOf(source)) as T[];
    // Node takes all elements before it calls `convert`, which may change them.
    const list = convert ? given.slice() : given;
    // The elements of a plain array are as large as those of any typed array.
    if (isTypedArray(list)) checkLength(this, list.length);
    const created = createLike<T>(this, list.length);
    for (let index = 0; index < list.length; index++)
      created[index] = convert ? convert(list[index], index) : list[index];
    return created;
  }
  of(this: T[], ...values: T[]): T[] {
    return fillFrom(createLike<T>(this, values.length), values, 0);
  }

  subarray(this: T[], start?: number, end?: number): T[] {
    const from = relativeIndex(start, this.length, 0);
    return createView(this, from, Math.max(relativeIndex(end, this.length, this.length) - from, 0));
  }

  get buffer(): object {
    return arrayBufferOf(this);
  }
  get byteLength(): number {
    return (this as never as T[]).length * bytesPerElement(this);
  }
  get byteOffset(): number {
    return byteOffsetOf(this);
  }
  get BYTES_PER_ELEMENT(): number {
    return bytesPerElement(this);
  }
  set(this: T[], given: unknown, offset?: number): void {
    const at = whole(offset);
    if (at < 0) throw new RangeError("offset is out of bounds");
    if (readsMessages("TypeError")) requireValue(given);
    const source = (isArray(given) || isTypedArray(given) ? given : elementsOf(given)) as T[];
    if (at + source.length > this.length) throw new RangeError("offset is out of bounds");
    const isShared = isTypedArray(source) && bufferOf(source) === bufferOf(this);
    fillFrom(this, isShared ? source.slice() : source, at);
  }
  reverse(this: T[]): T[] {
    for (let low = 0, high = this.length - 1; low < high; low++, high--)
      [this[low], this[high]] = [this[high], this[low]];
    return this;
  }
  copyWithin(this: T[], target: number, start: number, end?: number): T[] {
    const to = relativeIndex(target, this.length, 0);
    const from = relativeIndex(start, this.length, 0);
    const count = Math.min(relativeIndex(end, this.length, this.length) - from, this.length - to);
    if (to < from) for (let index = 0; index < count; index++) this[to + index] = this[from + index];
    else for (let index = count - 1; index >= 0; index--) this[to + index] = this[from + index];
    return this;
  }
}

/** Implements `array.length = length`. */
export function setLength(array: unknown[], given: number): void {
  resize(array, wholeLength(given));
}

export function wholeLength(given: number): number {
  const length = +given;
  if (length !== length >>> 0) throw new RangeError("Invalid array length");
  return length >>> 0;
}

/** Returns a new array with the elements of an iterable, or of an object that has a length. */
function elementsOf(source: unknown): unknown[] {
  if (isIterable(source)) return listOf(source);
  const like = source as never;
  const list: unknown[] = [];
  setLength(list, Math.max(whole(lengthIn(source)), 0));
  for (let index = 0; index < list.length; index++) list[index] = like[index];
  return list;
}

/** Reads each element of an object that has a length just before it is converted. @specialize */
function convertedElements(source: unknown, convert: (value: unknown, index: number) => unknown): unknown[] {
  const list: unknown[] = [];
  const length = Math.max(whole(lengthIn(source)), 0);
  checkLength(list, length);
  for (let index = 0; index < length; index++) list.push(convert((source as never)[index], index));
  return list;
}

/** @loose */
function lengthIn(source: unknown): unknown {
  return typeof source === "number" || typeof source === "boolean"
    ? 0
    : (source as ArrayLike<unknown>).length;
}

/** @specialize */
function fillFrom<T>(target: T[], source: readonly T[], at: number): T[] {
  for (let index = 0; index < source.length; index++) target[at + index] = source[index];
  return target;
}

/** Unlike `slice`, this turns holes into undefined. @specialize */
function copyOf<T>(array: T[]): T[] {
  return fillFrom(createLike<T>(array, array.length), array, 0);
}

/** Moves the end of an array so that `added` elements have room where `removed` elements were. */
function replaceRange(array: unknown[], at: number, removed: number, added: number): void {
  const length = array.length;
  if (added > removed) lengthen(array, length + added - removed);
  copyElements(array, at + added, array, at + removed, length - at - removed);
  truncate(array, length + added - removed);
}

/** Appends the elements of an array without its holes, or else the value itself. @specialize */
export function appendFlat(list: unknown[], value: unknown): void {
  refuseImitation(value);
  if (!isArray(value)) list.push(value);
  else for (let at = 0; at < value.length; at++) if (hasElement(value, at)) list.push(value[at]);
}

/** This takes one level at a time, so that deeply nested input cannot overflow the stack. */
function flatten(array: unknown[], depth: number): unknown[] {
  let list = array;
  for (let left = depth, isNested = true; isNested; left = (left - 1) | 0) {
    const flatter: unknown[] = [];
    isNested = false;
    for (let index = 0; index < list.length; index++) {
      const value = list[index];
      refuseImitation(value);
      if (left > 0 && isArray(value)) {
        for (let at = 0; at < value.length; at++) if (hasElement(value, at)) flatter.push(value[at]);
        isNested = left > 1;
      } else if (hasElement(list, index)) flatter.push(value);
    }
    list = flatter;
  }
  return list;
}

/** @specialize */
function sortedElements<T>(array: T[], compare: Comparer<T> | undefined): T[] {
  const defined: T[] = [];
  let undefinedCount: i32 = 0;
  for (let index = 0; index < array.length; index++) {
    if (!hasElement(array, index)) continue;
    const value = presentElement(array, index);
    if (value === undefined) undefinedCount++;
    else defined.push(value);
  }
  if (isTypedArray(array as unknown))
    return sortByHalves(defined, compare ?? (compareElements as Comparer<T>));
  // Every stable sort gives the same result for a plain order, so the smaller one will do.
  const sorted = isPlainOrder(defined, compare)
    ? sortByHalves(defined, compare ?? (followsAsText as Comparer<T>))
    : sortList(defined, compare ?? (compareAsText as Comparer<T>));
  for (; undefinedCount > 0; undefinedCount--) sorted.push(undefined as T);
  return sorted;
}

/** @exact */
function compareAsText(one: unknown, other: unknown): number {
  return `${one}` < `${other}` ? -1 : 0;
}

function followsAsText(one: unknown, other: unknown): number {
  return `${one}` > `${other}` ? 1 : 0;
}

function compareElements(one: unknown, other: unknown): number {
  if (typeof one !== "bigint" || typeof other !== "bigint")
    return compareNumbers(one as number, other as number);
  return compareBigints(one, other);
}

/** -0 comes before 0, and NaN comes last. */
function compareNumbers(one: number, other: number): number {
  const isAfter =
    one > other || (Number.isNaN(one) && !Number.isNaN(other)) || (one === other && 1 / one > 1 / other);
  return isAfter ? 1 : 0;
}
