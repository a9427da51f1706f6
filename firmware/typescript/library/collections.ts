/**
 * `Map` and `Set`. Their keys lie in an array in the order of insertion, with an index beside it. A deleted
 * entry leaves a hole, and the entries move together when there are many holes.
 *
 * An iterator must find its place again after that. So each entry has a *serial*, which counts the insertions
 * before it. Serials are stored only for entries that have moved, and only once the collection was iterated.
 */
import { Cursor, ENTRIES, KEYS, VALUES } from "./iterator.ts";
import {
  findKey,
  hasElement,
  indexAfterInsertion,
  indexAfterRemoval,
  makeHole,
  presentElement,
  setElement,
  truncate,
} from "./primitives";

export function isSameValueZero(one: unknown, other: unknown): boolean {
  return one === other || (Number.isNaN(one) && Number.isNaN(other));
}

/** A string has elements too, but is no pair of a key and a value. */
export function checkedEntry<Pair>(entry: Pair): Pair {
  if (typeof entry !== "object") throw new TypeError("An entry must be an array of a key and a value");
  return entry;
}

export class EntryIterator extends Cursor {
  private at: i32 = -1;
  private serial = -1;
  private isDone = false;

  constructor(
    readonly collection: Collection,
    readonly kind: number,
  ) {
    super();
  }

  advance(): boolean {
    if (this.isDone) return false;
    this.at = this.collection.following(this.at, this.serial);
    this.serial = this.collection.serialAt(this.at);
    this.isDone = this.at < 0;
    return !this.isDone;
  }

  take(): unknown {
    const key = presentElement(this.collection.keyList, this.at);
    const value = this.collection.valueAt(this.at);
    return this.kind === KEYS ? key : this.kind === VALUES ? value : [key, value];
  }

  /** Returns an iterator that goes on from here, without moving this one. */
  copy(): EntryIterator {
    const copy = new EntryIterator(this.collection, this.kind);
    copy.at = this.at;
    copy.serial = this.serial;
    copy.isDone = this.isDone;
    return copy;
  }
}

/** All collections share this array until their first insertion, which saves 24 bytes in each. */
const NO_KEYS = newKeyList();

function newKeyList(): unknown[] {
  return [];
}

export class Collection {
  keyList = NO_KEYS;
  private holes: u16 = 0;
  /** The number of entries that have left the arrays. */
  private removed = 0;
  private wasIterated = false;
  private serials: number[] | undefined = undefined;

  get size(): number {
    return (this.keyList.length - this.holes) & 0xffff;
  }

  has(key: unknown): boolean {
    return findKey(this.keyList, key) >= 0;
  }

  delete(key: unknown): boolean {
    const at = findKey(this.keyList, key);
    if (at < 0) return false;
    makeHole(this.keyList, at);
    if (this instanceof MapObject) makeHole(this.valueList, at);
    this.holes++;
    if (4 * this.holes > this.keyList.length) this.closeHoles();
    return true;
  }

  clear(): void {
    this.shortenTo(0, undefined);
  }

  /** @specialize */
  forEach(visit: (value: unknown, key: unknown, collection: unknown) => void): void {
    for (let at = this.following(-1, -1); at >= 0;) {
      const serial = this.serialAt(at);
      visit(this.valueAt(at), presentElement(this.keyList, at), this);
      at = this.following(at, serial);
    }
  }

  keys(): EntryIterator {
    return new EntryIterator(this, KEYS);
  }

  values(): EntryIterator {
    return new EntryIterator(this, VALUES);
  }

  entries(): EntryIterator {
    return new EntryIterator(this, ENTRIES);
  }

  valueAt(at: i32): unknown {
    return presentElement(this instanceof MapObject ? this.valueList : this.keyList, at);
  }

  serialAt(at: i32): number {
    return this.serials?.[at] ?? at + this.removed;
  }

  /** Returns the position of the entry after the one that had this position and serial, or -1. */
  following(position: i32, serial: number): i32 {
    this.wasIterated = true;
    const { keyList } = this;
    let at = Math.min(position, keyList.length - 1);
    if (this.removed > 0) while (at >= 0 && this.serialAt(at) > serial) at--;
    for (at = (at + 1) | 0; at < keyList.length; at++) if (hasElement(keyList, at)) return at;
    return -1;
  }

  protected append(key: unknown): void {
    if (this.keyList === NO_KEYS) this.keyList = newKeyList();
    const count = this.keyList.push(key === 0 ? 0 : key);
    this.keyList = indexAfterInsertion(this.keyList, count - 1);
  }

  private closeHoles(): void {
    const { keyList } = this;
    const serials = this.wasIterated ? (this.serials ?? []) : undefined;
    let count: u16 = 0;
    for (let at = 0; at < keyList.length; at++) {
      if (!hasElement(keyList, at)) continue;
      if (serials !== undefined) serials[count] = this.serialAt(at);
      if (this instanceof MapObject) setElement(this.valueList, count, presentElement(this.valueList, at));
      setElement(keyList, count++, presentElement(keyList, at));
    }
    if (serials !== undefined) truncate(serials, count);
    this.shortenTo(count, serials);
  }

  private shortenTo(count: number, serials: number[] | undefined): void {
    this.removed += (this.keyList.length - count) & 0xffff;
    this.holes = 0;
    this.serials = serials;
    truncate(this.keyList, count);
    if (this instanceof MapObject) truncate(this.valueList, count);
    indexAfterRemoval(this.keyList);
  }
}

export class MapObject extends Collection {
  readonly valueList: unknown[] = [];

  constructor(entries?: Iterable<readonly [unknown, unknown]> | null) {
    super();
    if (entries !== undefined && entries !== null)
      for (const entry of entries) this.set(checkedEntry(entry)[0], entry[1]);
  }
  get(key: unknown): unknown {
    const at = findKey(this.keyList, key);
    return at < 0 ? undefined : presentElement(this.valueList, at);
  }
  set(key: unknown, value: unknown): this {
    const at = findKey(this.keyList, key);
    if (at >= 0) setElement(this.valueList, at, value);
    else {
      this.valueList.push(value);
      this.append(key);
    }
    return this;
  }
  toString(): string {
    return "[object Map]";
  }
}

export class SetObject extends Collection {
  constructor(values?: Iterable<unknown> | null) {
    super();
    if (values !== undefined && values !== null) for (const value of values) this.add(value);
  }
  add(value: unknown): this {
    if (!this.has(value)) this.append(value);
    return this;
  }
  toString(): string {
    return "[object Set]";
  }
}

export function entryIteratorTag(iterator: EntryIterator): string {
  return iterator.collection instanceof MapObject ? "Map Iterator" : "Set Iterator";
}
