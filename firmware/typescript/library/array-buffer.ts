/** `ArrayBuffer`. It refers to the typed array that holds the bytes. */

import { DataViewObject } from "./data-view.ts";
import { relativeIndex } from "./indexes.ts";
import {
  bufferOf,
  byteAt,
  bytesPerElement,
  createViewOfBytes,
  isTypedArray,
  kindNameOf,
  readsMessages,
  whole,
} from "./primitives";

export class ArrayBufferObject {
  /** `$bytes` must come from `bufferOf`. */
  constructor(readonly $bytes: Uint8Array) {}

  static construct(length?: number): ArrayBufferObject {
    const count = whole(length);
    if (readsMessages("RangeError") && count < 0) throw new RangeError("Invalid array buffer length");
    return new ArrayBufferObject(new Uint8Array(count));
  }

  /** @specialize */
  static isView(value: unknown): boolean {
    return isTypedArray(value) || value instanceof DataViewObject;
  }

  get byteLength(): number {
    return this.$bytes.length;
  }

  slice(start?: number, end?: number): ArrayBufferObject {
    const bytes = this.$bytes;
    const from = relativeIndex(start, bytes.length, 0);
    const copy = new Uint8Array(Math.max(relativeIndex(end, bytes.length, bytes.length) - from, 0));
    for (let index = 0; index < copy.length; index++) copy[index] = byteAt(bytes, from + index);
    return new ArrayBufferObject(copy);
  }

  toString(): string {
    return "[object ArrayBuffer]";
  }
}

export function arrayBufferOf(array: unknown): ArrayBufferObject {
  return new ArrayBufferObject(bufferOf(array));
}

/** Implements `new Int16Array(buffer, offset, length)`, where `model` is any Int16Array. @specialize */
export function viewOfBuffer(
  model: unknown,
  buffer: ArrayBufferObject,
  offset?: number,
  length?: number,
): unknown {
  const size = bytesPerElement(model);
  const from = whole(offset);
  const bytes = length === undefined ? buffer.byteLength - from : whole(length) * size;
  if (from < 0 || bytes < 0 || from + bytes > buffer.byteLength || ((from | bytes) & (size - 1)) !== 0)
    throw new RangeError(
      readsMessages("RangeError")
        ? misfitOf(model, buffer.byteLength, from, length === undefined ? undefined : whole(length))
        : "The typed array does not fit the buffer",
    );
  return createViewOfBytes(model, buffer.$bytes, from, (bytes / size) | 0);
}

function misfitOf(model: unknown, byteLength: i32, from: i32, length: number | undefined): string {
  const size = bytesPerElement(model);
  const isOdd = from >= 0 && from % size !== 0;
  if (isOdd || (from >= 0 && length === undefined && byteLength % size !== 0))
    return `${isOdd ? "start offset" : "byte length"} of ${kindNameOf(model)} should be a multiple of ${size}`;
  return from < 0 || length === undefined ? outsideMessage(from) : `Invalid typed array length: ${length}`;
}

export function outsideMessage(offset: i32): string {
  return `Start offset ${offset} is outside the bounds of the buffer`;
}

/** Returns a view of the bytes of an ArrayBuffer, a typed array or a DataView. */
export function bytesOf(source: unknown): Uint8Array {
  if (source instanceof Uint8Array) return source;
  if (source instanceof ArrayBuffer) return new Uint8Array(source);
  if (!isTypedArray(source) && !(source instanceof DataView))
    throw new TypeError(
      readsMessages("TypeError")
        ? 'The "list" argument must be an instance of SharedArrayBuffer, ArrayBuffer or ArrayBufferView.'
        : "An ArrayBuffer or a view of one is needed here",
    );
  const { buffer, byteOffset, byteLength } = source as DataView;
  return new Uint8Array(buffer, byteOffset, byteLength);
}
