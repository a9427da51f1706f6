/** The methods of arrays and typed arrays that only read them, in order. */
import { isSameValueZero } from "./collections.ts";
import { relativeIndex } from "./indexes.ts";
import { ENTRIES, KEYS, VALUES } from "./iterator.ts";
import { IndexIterator } from "./iterators.ts";
import { hasElement, isArguments, isArray, presentElement, refuseArguments, whole } from "./primitives";

export type Visitor<T, Result> = (value: T, index: number, array: T[]) => Result;
type Reducer<T, Result> = (result: Result, value: T, index: number, array: T[]) => Result;

export class SequenceSearch<T> {
  /** @specialize */
  at(this: T[], index: number): T | undefined {
    const at = whole(index);
    return this[at < 0 ? at + this.length : at];
  }

  indexOf(this: T[], wanted: T, from?: number): number {
    for (let index = relativeIndex(from, this.length, 0); index < this.length; index++)
      if (hasElement(this, index) && this[index] === wanted) return index;
    return -1;
  }
  lastIndexOf1(this: T[], wanted: T): number {
    return this.lastIndexOf(wanted, -1);
  }
  lastIndexOf(this: T[], wanted: T, from: number): number {
    const start = whole(from);
    for (let index = start < 0 ? this.length + start : Math.min(start, this.length - 1); index >= 0; index--)
      if (hasElement(this, index) && this[index] === wanted) return index;
    return -1;
  }
  includes(this: T[], wanted: T, from?: number): boolean {
    for (let index = relativeIndex(from, this.length, 0); index < this.length; index++)
      if (isSameValueZero(this[index], wanted)) return true;
    return false;
  }

  /** @specialize */
  forEach(this: T[], visit: Visitor<T, void>): void {
    const length = this.length;
    for (let index = 0; index < length; index++)
      if (hasElement(this, index)) visit(presentElement(this, index), index, this);
  }
  /** @specialize */
  some(this: T[], test: Visitor<T, unknown>): boolean {
    const length = this.length;
    for (let index = 0; index < length; index++)
      if (hasElement(this, index) && test(presentElement(this, index), index, this)) return true;
    return false;
  }
  /** @specialize */
  every(this: T[], test: Visitor<T, unknown>): boolean {
    const length = this.length;
    for (let index = 0; index < length; index++)
      if (hasElement(this, index) && !test(presentElement(this, index), index, this)) return false;
    return true;
  }
  /** @specialize */
  find(this: T[], test: Visitor<T, unknown>): T | undefined {
    const length = this.length;
    for (let index = 0; index < length; index++) {
      const value = this[index];
      if (test(value, index, this)) return value;
    }
    return undefined;
  }
  /** @specialize */
  findIndex(this: T[], test: Visitor<T, unknown>): number {
    const length = this.length;
    for (let index = 0; index < length; index++) if (test(this[index], index, this)) return index;
    return -1;
  }
  /** @specialize */
  findLast(this: T[], test: Visitor<T, unknown>): T | undefined {
    for (let index = this.length - 1; index >= 0; index--) {
      const value = this[index];
      if (test(value, index, this)) return value;
    }
    return undefined;
  }
  /** @specialize */
  findLastIndex(this: T[], test: Visitor<T, unknown>): number {
    for (let index = this.length - 1; index >= 0; index--) if (test(this[index], index, this)) return index;
    return -1;
  }

  /** @specialize */
  reduce1(this: T[], combine: Reducer<T, T>): T {
    const length = this.length;
    let index = 0;
    while (index < length && !hasElement(this, index)) index++;
    if (index >= length) throw new TypeError("Reduce of empty array with no initial value");
    let result = presentElement(this, index);
    for (index++; index < length; index++)
      if (hasElement(this, index)) result = combine(result, presentElement(this, index), index, this);
    return result;
  }
  /** @specialize */
  reduce<Result>(this: T[], combine: Reducer<T, Result>, initial: Result): Result {
    const length = this.length;
    let result = initial;
    for (let index = 0; index < length; index++)
      if (hasElement(this, index)) result = combine(result, presentElement(this, index), index, this);
    return result;
  }
  /** @specialize */
  reduceRight1(this: T[], combine: Reducer<T, T>): T {
    let index = this.length - 1;
    while (index >= 0 && !hasElement(this, index)) index--;
    if (index < 0) throw new TypeError("Reduce of empty array with no initial value");
    let result = this[index];
    for (index--; index >= 0; index--)
      if (hasElement(this, index)) result = combine(result, presentElement(this, index), index, this);
    return result;
  }
  /** @specialize */
  reduceRight<Result>(this: T[], combine: Reducer<T, Result>, initial: Result): Result {
    let result = initial;
    for (let index = this.length - 1; index >= 0; index--)
      if (hasElement(this, index)) result = combine(result, presentElement(this, index), index, this);
    return result;
  }

  /** @exact */
  join(this: T[], separator: unknown = ","): string {
    const between = `${separator}`;
    const length = this.length;
    let text = "";
    for (let index = 0; index < length; index++) {
      const value = this[index];
      refuseArguments(value);
      if (index > 0) text += between;
      text += isArray(value) ? nestedText(this, value) : `${value ?? ""}`;
    }
    return text;
  }
  toString(this: T[]): string {
    return isArguments(this) ? "[object Arguments]" : this.join();
  }

  keys(this: T[]): IndexIterator {
    return new IndexIterator(this, KEYS);
  }
  values(this: T[]): IndexIterator {
    return new IndexIterator(this, VALUES);
  }
  entries(this: T[]): IndexIterator {
    return new IndexIterator(this, ENTRIES);
  }
}

/** An array that is being converted to text, inside those of `outer`. */
class Nesting {
  index: i32 = 0;
  readonly length: i32;

  constructor(
    readonly array: unknown[],
    readonly outer: Nesting | undefined,
  ) {
    this.length = array.length;
  }
}

/** This does not recurse, so deep input cannot overflow the stack. An array inside itself gives no text. @exact */
function nestedText(outermost: unknown, array: unknown[]): string {
  let text = "";
  let open = array === outermost ? undefined : new Nesting(array, undefined);
  while (open !== undefined) {
    if (open.index >= open.length) {
      open = open.outer;
      continue;
    }
    if (open.index > 0) text += ",";
    const value = open.array[open.index++];
    refuseArguments(value);
    let same: Nesting | undefined = open;
    while (same !== undefined && same.array !== value) same = same.outer;
    if (!isArray(value)) text += `${value ?? ""}`;
    else if (same === undefined && value !== outermost) open = new Nesting(value, open);
  }
  return text;
}
