/** `structuredClone`. It does not recurse, so deeply nested input cannot overflow the stack. */

import { arrayBufferOf, viewOfBuffer } from "./array-buffer.ts";
import { ErrorObject, hasCause } from "./errors.ts";
import { Cursor } from "./iterator.ts";
import { DictionaryObject, entryOf, keysOf, writeEntry } from "./object.ts";
import {
  accessorKindOf,
  byteOffsetOf,
  createArray,
  hasElement,
  isArray,
  isTypedArray,
  refuseImitation,
  unsupported,
  useJson,
} from "./primitives";
import { RegExpObject } from "./regexp.ts";
import { WeakCollection } from "./weak-collections.ts";

export function structuredClone(value: unknown): unknown {
  useJson();
  const copies = new Copies();
  const copy = copies.of(value);
  for (let index = 0; index < copies.sources.length; index++)
    copies.fill(copies.sources[index], copies.targets[index]);
  return copy;
}

class Copies {
  readonly sources: unknown[] = [];
  readonly targets: unknown[] = [];

  /** Returns the copy of a value, which `fill` completes later. */
  of(value: unknown): unknown {
    if (
      typeof value === "function" ||
      typeof value === "symbol" ||
      value instanceof Promise ||
      value instanceof Cursor ||
      value instanceof WeakCollection
    ) {
      const error = new Error("The value could not be cloned.");
      error.name = "DataCloneError";
      throw error;
    }
    if (typeof value !== "object" || value === null) return value;
    refuseImitation(value);
    for (let index = 0; index < this.sources.length; index++)
      if (this.sources[index] === value) return this.targets[index];
    const copy = this.begin(value);
    this.sources.push(value);
    this.targets.push(copy);
    return copy;
  }

  fill(source: unknown, target: unknown): void {
    if (target instanceof DictionaryObject)
      for (const key of keysOf(source)) {
        // Node copies in another order, which a getter would notice.
        if (accessorKindOf(source, key) & 1) unsupported("This built-in cannot call a getter");
        writeEntry(target, key, this.of(entryOf(source, key)));
      }
    else if (isArray(source) && isArray(target)) {
      for (let index = 0; index < source.length; index++)
        if (hasElement(source, index)) target[index] = this.of(source[index]);
    } else if (source instanceof Map && target instanceof Map)
      for (const [key, value] of source) target.set(this.of(key), this.of(value));
    else if (source instanceof Set && target instanceof Set)
      for (const value of source) target.add(this.of(value));
    else if (source instanceof Error && target instanceof Error) target.cause = this.of(source.cause);
  }

  private begin(value: unknown): unknown {
    if (isArray(value)) return createArray(value.length);
    if (value instanceof Map) return new Map();
    if (value instanceof Set) return new Set();
    if (value instanceof Date) return new Date(value.getTime());
    if (value instanceof RegExpObject) return value.copy();
    if (value instanceof ArrayBuffer) return value.slice(0);
    if (value instanceof ErrorObject) return errorLike(value);
    if (value instanceof DataView)
      return new DataView(this.of(value.buffer) as never, value.byteOffset, value.byteLength);
    if (!isTypedArray(value)) return new DictionaryObject();
    return viewOfBuffer(
      value,
      this.of(arrayBufferOf(value)) as never,
      byteOffsetOf(value),
      (value as unknown[]).length,
    );
  }
}

function errorLike(error: ErrorObject): Error {
  const { name } = error;
  const kind =
    name === "TypeError"
      ? TypeError
      : name === "RangeError"
        ? RangeError
        : name === "SyntaxError"
          ? SyntaxError
          : name === "ReferenceError"
            ? ReferenceError
            : Error;
  return new kind(`${error.message}`, hasCause(error) ? { cause: undefined } : undefined);
}
