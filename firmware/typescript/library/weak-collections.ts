/** `WeakMap` and `WeakSet`. The runtime's weak.ts keeps their entries, and the collector frees them. */
import { ArrayBufferObject } from "./array-buffer.ts";
import { checkedEntry } from "./collections.ts";
import { addWeakEntry, isRegistered, readsMessages, removeWeakEntry, weakEntryOf } from "./primitives";
import { isObject } from "./properties.ts";

/** weak.ts relies on the order of the first three fields. */
export class WeakEntry {
  constructor(
    readonly link: i32,
    readonly owner: unknown,
    readonly key: unknown,
    public value: unknown,
  ) {}
}

export class WeakCollection {
  has(key: unknown): boolean {
    return entryFor(this, key) !== undefined;
  }
  delete(key: unknown): boolean {
    const entry = entryFor(this, key);
    if (entry !== undefined) removeWeakEntry(entry);
    return entry !== undefined;
  }
}

export class WeakMapObject extends WeakCollection {
  constructor(entries?: Iterable<readonly [unknown, unknown]> | null) {
    super();
    if (entries !== undefined && entries !== null)
      for (const entry of entries) this.set(checkedEntry(entry)[0], entry[1]);
  }
  get(key: unknown): unknown {
    return entryFor(this, key)?.value;
  }
  set(key: unknown, value: unknown): this {
    put(this, key, value);
    return this;
  }
  toString(): string {
    return "[object WeakMap]";
  }
}

export class WeakSetObject extends WeakCollection {
  constructor(values?: Iterable<unknown> | null) {
    super();
    if (values !== undefined && values !== null) for (const value of values) this.add(value);
  }
  add(value: unknown): this {
    put(this, value, undefined);
    return this;
  }
  toString(): string {
    return "[object WeakSet]";
  }
}

function put(owner: WeakCollection, key: unknown, value: unknown): void {
  if (!canBeKey(key)) {
    if (!readsMessages("TypeError")) throw new TypeError("Invalid value used as weak key");
    throw new TypeError(
      owner instanceof WeakSetObject
        ? "Invalid value used in weak set"
        : "Invalid value used as weak map key",
    );
  }
  const entry = entryFor(owner, key);
  if (entry !== undefined) entry.value = value;
  else if (key instanceof ArrayBufferObject) addWeakEntry(new WeakEntry(0, key.$bytes, owner, value));
  else addWeakEntry(new WeakEntry(0, owner, key, value));
}

/**
 * Several objects can stand for one ArrayBuffer, so its entry names its bytes. Those can be a key themselves,
 * as a typed array. The entry therefore has them in the place of the owner, which keeps it alive just as well.
 */
function entryFor(owner: WeakCollection, key: unknown): WeakEntry | undefined {
  if (key instanceof ArrayBufferObject) return weakEntryOf(key.$bytes, owner) as WeakEntry | undefined;
  return canBeKey(key) ? (weakEntryOf(owner, key) as WeakEntry | undefined) : undefined;
}

/** @specialize */
function canBeKey(key: unknown): boolean {
  return isObject(key) || (typeof key === "symbol" && !isRegistered(key));
}
