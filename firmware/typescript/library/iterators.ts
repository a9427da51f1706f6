/** Iteration, for `for…of`, `for…in`, spread and destructuring. */
import { Collection, MapObject, SetObject } from "./collections.ts";
import { closeAfterError, closeCursor, ProtocolCursor } from "./generator.ts";
import { ClosableCursor, Cursor, KEYS, VALUES } from "./iterator.ts";
import { DictionaryObject, hasEntry, keysOf } from "./object.ts";
import {
  addedStateOf,
  extensionOf,
  isArray,
  isTypedArray,
  prototypeOf,
  readsMessages,
  substring,
} from "./primitives";
import { isObject } from "./properties.ts";
import { codePointOf } from "./string.ts";

export class IndexIterator extends Cursor {
  private index = -1;
  private isDone = false;

  constructor(
    private readonly array: unknown[],
    private readonly kind: number,
  ) {
    super();
  }
  advance(): boolean {
    if (!this.isDone) this.index = (this.index + 1) | 0;
    this.isDone ||= this.index >= this.array.length;
    return !this.isDone;
  }
  take(): unknown {
    if (this.kind === KEYS) return this.index;
    return this.kind === VALUES ? this.array[this.index] : [this.index, this.array[this.index]];
  }
}

/** Gives the code points of a string, each as a string. */
export class TextIterator extends Cursor {
  private from = 0;
  private to = 0;

  constructor(private readonly text: string) {
    super();
  }
  advance(): boolean {
    this.from = this.to;
    if (this.from >= this.text.length) return false;
    this.to = (this.from + (codePointOf(this.text, this.from) > 0xffff ? 2 : 1)) | 0;
    return true;
  }
  take(): string {
    return substring(this.text, this.from, this.to);
  }
}

/** Gives the keys of an object for `for…in`, except those that are deleted before their turn. */
export class KeyIterator extends Cursor {
  private readonly keys: string[];
  private key: string | undefined = undefined;

  constructor(private readonly source: unknown) {
    super();
    this.keys = source === undefined || source === null ? [] : keysOf(source);
    for (let one = prototypeOf(source); one !== undefined && one !== null; one = prototypeOf(one))
      for (const key of keysOf(one))
        if (!this.keys.includes(key) && addedStateOf(source, key) === 0) this.keys.push(key);
  }
  advance(): boolean {
    const { source } = this;
    do this.key = this.keys.shift();
    while (this.key !== undefined && isDeleted(source, this.key));
    return this.key !== undefined;
  }
  take(): unknown {
    return this.key;
  }
}

function isDeleted(source: unknown, key: string): boolean {
  if (source instanceof DictionaryObject) return !hasEntry(source, key);
  return extensionOf(source) !== undefined && !(key in (source as object));
}

export function iterate(source: unknown): Cursor {
  if (isArray(source) || isTypedArray(source)) return new IndexIterator(source as never, VALUES);
  if (typeof source === "string") return new TextIterator(source);
  if (source instanceof MapObject) return source.entries();
  if (source instanceof SetObject) return source.values();
  if (source instanceof Cursor) return source;
  if (!hasIterator(source)) throw new TypeError("the value is not iterable");
  const iterator: unknown = (source as { [Symbol.iterator](): unknown })[Symbol.iterator]();
  if (!isObject(iterator))
    throw new TypeError(
      readsMessages("TypeError")
        ? "Result of the Symbol.iterator method is not an object"
        : "The iterator is not an object",
    );
  return iterator instanceof Cursor ? iterator : new ProtocolCursor(iterator as never);
}

/** @specialize */
export function isIterable(source: unknown): boolean {
  if (typeof source === "string" || isArray(source) || isTypedArray(source)) return true;
  return source instanceof Collection || source instanceof Cursor || hasIterator(source);
}

/** @specialize */
function hasIterator(source: unknown): boolean {
  return source !== undefined && source !== null && typeof (source as never)[Symbol.iterator] === "function";
}

/** @specialize */
export function appendAll<T>(target: T[], source: unknown): T[] {
  for (const value of source as Iterable<T>) target.push(value);
  return target;
}

export function listOf(source: unknown): unknown[] {
  return appendAll([], source);
}

/** Returns the first elements, for destructuring. A built-in iterator keeps the others. */
export function firstElements(source: unknown, count: number): unknown[] {
  const list: unknown[] = [];
  const cursor = iterate(source);
  while (list.length < count && cursor.advance()) list.push(cursor.take());
  if (cursor instanceof ClosableCursor && list.length === count) cursor.close();
  return list;
}

/** Gives the elements one by one, for a pattern that runs code between them. An iterator that has thrown is not closed. */
export class PatternReader {
  private isDone = false;

  constructor(private readonly cursor: Cursor) {}

  read(): unknown {
    if (this.isDone) return undefined;
    this.isDone = true;
    if (!this.cursor.advance()) return undefined;
    this.isDone = false;
    return this.cursor.take();
  }
  rest(): unknown[] {
    const list: unknown[] = [];
    for (let value = this.read(); !this.isDone; value = this.read()) list.push(value);
    return list;
  }
  close(): void {
    if (!this.isDone) closeCursor(this.cursor);
  }
  closeAfterError(): void {
    if (!this.isDone) closeAfterError(this.cursor);
  }
}
