/**
 * `Map` and `Set`. Their entries form a list in the order of insertion, and a lookup walks that list. That
 * takes the least memory, and the heap of a board holds no more than about a thousand entries.
 */
import { Cursor, ENTRIES, KEYS, VALUES } from "./iterator.ts";

class Entry {
  next: Entry | undefined = undefined;
  /** A deleted entry points back to the one before it, so that an iterator that stands on it can go on. */
  isDeleted = false;

  constructor(
    readonly key: unknown,
    public value: unknown,
  ) {}
}

export function isSameValueZero(one: unknown, other: unknown): boolean {
  return one === other || (Number.isNaN(one) && Number.isNaN(other));
}

/** A string has elements too, but is no pair of a key and a value. */
export function checkedEntry<Pair>(entry: Pair): Pair {
  if (typeof entry !== "object") throw new TypeError("An entry must be an array of a key and a value");
  return entry;
}

export class EntryIterator extends Cursor {
  constructor(
    private entry: Entry | undefined,
    private readonly kind: number,
  ) {
    super();
  }
  advance(): boolean {
    this.entry = this.entry && following(this.entry);
    return this.entry !== undefined;
  }
  take(): unknown {
    const { key, value } = this.entry as Entry;
    return this.kind === KEYS ? key : this.kind === VALUES ? value : [key, value];
  }
}

export class Collection {
  /** This entry holds nothing, and stands before the first. */
  protected readonly head = new Entry(undefined, undefined);
  private count = 0;

  get size(): number {
    return this.count;
  }
  has(key: unknown): boolean {
    return this.before(key).next !== undefined;
  }
  delete(key: unknown): boolean {
    const before = this.before(key);
    if (before.next === undefined) return false;
    this.removeAfter(before, before.next);
    return true;
  }
  clear(): void {
    while (this.head.next !== undefined) this.removeAfter(this.head, this.head.next);
  }
  /** @specialize */
  forEach(visit: (value: unknown, key: unknown, collection: unknown) => void): void {
    for (let entry = following(this.head); entry !== undefined; entry = following(entry))
      visit(entry.value, entry.key, this);
  }
  keys(): EntryIterator {
    return new EntryIterator(this.head, KEYS);
  }
  values(): EntryIterator {
    return new EntryIterator(this.head, VALUES);
  }
  entries(): EntryIterator {
    return new EntryIterator(this.head, ENTRIES);
  }

  /** Returns the entry before the one with this key, or the last entry if there is none. */
  protected before(key: unknown): Entry {
    let entry = this.head;
    while (entry.next !== undefined && !isSameValueZero(entry.next.key, key)) entry = entry.next;
    return entry;
  }
  protected put(key: unknown, value: unknown): void {
    const before = this.before(key);
    if (before.next !== undefined) before.next.value = value;
    else {
      before.next = new Entry(key === 0 ? 0 : key, value);
      this.count = (this.count + 1) & 0xffff;
    }
  }
  private removeAfter(before: Entry, entry: Entry): void {
    before.next = entry.next;
    entry.next = before;
    entry.isDeleted = true;
    this.count = (this.count - 1) & 0xffff;
  }
}

export class MapObject extends Collection {
  constructor(entries?: Iterable<readonly [unknown, unknown]> | null) {
    super();
    if (entries !== undefined && entries !== null)
      for (const entry of entries) this.put(checkedEntry(entry)[0], entry[1]);
  }
  get(key: unknown): unknown {
    return this.before(key).next?.value;
  }
  set(key: unknown, value: unknown): this {
    this.put(key, value);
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
    this.put(value, value === 0 ? 0 : value);
    return this;
  }
  toString(): string {
    return "[object Set]";
  }
}

function following(entry: Entry): Entry | undefined {
  let live = entry;
  while (live.isDeleted) live = live.next as Entry;
  return live.next;
}
