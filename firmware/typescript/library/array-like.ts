/**
 * The methods of `Array.prototype` that must see a value that is not an array itself, mostly because their
 * callback may change it. The front end runs the other methods on a copy.
 */
import { appendFlat, setLength } from "./array.ts";
import { Cursor, ENTRIES, KEYS, VALUES } from "./iterator.ts";
import { createMatch, isArray, isTypedArray, readsMessages, refuseConversion, whole } from "./primitives";
import { requireValue } from "./properties.ts";

/** Anything that has a length. The front end does not check a value against `never`. */
type Source = never;
type Visitor = (value: unknown, index: number, source: unknown) => unknown;
type Reducer = (result: unknown, value: unknown, index: number, source: unknown) => unknown;

export class ArrayLikeObject {
  /** Only an array is spread, so the value itself becomes the first element. @specialize */
  concat(this: Source, ...others: unknown[]): unknown[] {
    requireValue(this);
    return ([this] as unknown[]).concat(...others);
  }
  /** @specialize */
  forEach(this: Source, visit: Visitor): void {
    for (let index = 0, length = lengthOf(this); index < length; index++)
      if (hasIndex(this, index)) visit(this[index], index, this);
  }
  /** @specialize */
  some(this: Source, test: Visitor): boolean {
    for (let index = 0, length = lengthOf(this); index < length; index++)
      if (hasIndex(this, index) && test(this[index], index, this)) return true;
    return false;
  }
  /** @specialize */
  every(this: Source, test: Visitor): boolean {
    for (let index = 0, length = lengthOf(this); index < length; index++)
      if (hasIndex(this, index) && !test(this[index], index, this)) return false;
    return true;
  }
  /** @specialize */
  map(this: Source, convert: Visitor): unknown[] {
    const list: unknown[] = [];
    setLength(list, lengthOf(this));
    for (let index = 0; index < list.length; index++)
      if (hasIndex(this, index)) list[index] = convert(this[index], index, this);
    return list;
  }
  /** @specialize */
  filter(this: Source, test: Visitor): unknown[] {
    const list: unknown[] = [];
    for (let index = 0, length = lengthOf(this); index < length; index++) {
      if (!hasIndex(this, index)) continue;
      const value = this[index];
      if (test(value, index, this)) list.push(value);
    }
    return list;
  }
  /** @specialize */
  find(this: Source, test: Visitor): unknown {
    return search(this, test, 1, true);
  }
  /** @specialize */
  findIndex(this: Source, test: Visitor): unknown {
    return search(this, test, 1, false);
  }
  /** @specialize */
  findLast(this: Source, test: Visitor): unknown {
    return search(this, test, -1, true);
  }
  /** @specialize */
  findLastIndex(this: Source, test: Visitor): unknown {
    return search(this, test, -1, false);
  }
  /** @specialize */
  reduce(this: Source, combine: Reducer, ...first: unknown[]): unknown {
    return fold(this, combine, first, 1);
  }
  /** @specialize */
  reduceRight(this: Source, combine: Reducer, ...first: unknown[]): unknown {
    return fold(this, combine, first, -1);
  }
  /** @specialize */
  flatMap(this: Source, convert: Visitor): unknown[] {
    const list: unknown[] = [];
    for (let index = 0, length = lengthOf(this); index < length; index++)
      if (hasIndex(this, index)) appendFlat(list, convert(this[index], index, this));
    return list;
  }
  /** @specialize */
  join(this: Source, separator: unknown = ","): string {
    const list = indexedElements(this);
    // A conversion could change the elements that have been copied.
    for (const value of list) refuseConversion(value);
    return list.join(`${separator}`);
  }
  keys(this: Source): Cursor {
    return new ArrayLikeIterator(this, KEYS);
  }
  values(this: Source): Cursor {
    return new ArrayLikeIterator(this, VALUES);
  }
  entries(this: Source): Cursor {
    return new ArrayLikeIterator(this, ENTRIES);
  }
}

/** Reads the length again at each step. */
class ArrayLikeIterator extends Cursor {
  private index = -1;
  private isDone = false;

  constructor(
    private readonly source: Source,
    private readonly kind: number,
  ) {
    super();
    requireValue(source);
  }
  advance(): boolean {
    if (!this.isDone) this.index = (this.index + 1) | 0;
    this.isDone ||= this.index >= lengthOf(this.source);
    return !this.isDone;
  }
  take(): unknown {
    if (this.kind === KEYS) return this.index;
    const value: unknown = this.source[this.index];
    return this.kind === VALUES ? value : [this.index, value];
  }
}

class ArgumentsMark {
  readonly isArguments = true;
}

/** Returns a copy that the front end's imitations.ts tells from other arrays. @specialize */
export function markedArguments(values: unknown[]): unknown[] {
  const list: unknown[] = createMatch(new ArgumentsMark());
  for (const value of values) list.push(value);
  return list;
}

/** Returns the arguments for `apply`. @specialize */
export function argumentList(source: unknown): unknown[] {
  if (source === undefined || source === null) return [];
  if (typeof source !== "object" && typeof source !== "function")
    throw new TypeError(
      readsMessages("TypeError")
        ? "CreateListFromArrayLike called on non-object"
        : "an object is needed here",
    );
  return indexedElements(source as Source);
}

/** Copies the elements into an array, with holes for those that are absent. @specialize */
export function indexedElements(source: Source): unknown[] {
  const list: unknown[] = [];
  setLength(list, lengthOf(source));
  for (let index = 0; index < list.length; index++) if (hasIndex(source, index)) list[index] = source[index];
  return list;
}

/** @specialize */
function search(source: Source, test: Visitor, step: number, wantsValue: boolean): unknown {
  const length = lengthOf(source);
  for (let index = step > 0 ? 0 : length - 1; index >= 0 && index < length; index += step) {
    const value = source[index];
    if (test(value, index, source)) return wantsValue ? value : index;
  }
  return wantsValue ? undefined : -1;
}

/** @specialize */
function fold(source: Source, combine: Reducer, first: unknown[], step: number): unknown {
  const length = lengthOf(source);
  let hasResult = first.length > 0;
  let result = first[0];
  for (let index = step > 0 ? 0 : length - 1; index >= 0 && index < length; index += step) {
    if (!hasIndex(source, index)) continue;
    result = hasResult ? combine(result, source[index], index, source) : source[index];
    hasResult = true;
  }
  if (!hasResult) throw new TypeError("Reduce of empty array with no initial value");
  return result;
}

/** @specialize */
function lengthOf(source: Source): number {
  const length = whole(source["length" as string]);
  // `whole` gives this for any larger number too.
  if (length >= 2 ** 24) throw new RangeError("Invalid array length");
  return Math.max(length, 0);
}

/** The index must be below the length. A hole of an array counts as an element. @specialize */
function hasIndex(source: unknown, index: number): boolean {
  return typeof source !== "object" || isArray(source) || isTypedArray(source) || index in (source as object);
}
