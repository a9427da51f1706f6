/** `DataView`, over the bytes of a typed array. */

import { ArrayBufferObject, outsideMessage } from "./array-buffer.ts";
import { bitsOfFloat, byteAt, byteCount, floatFromBits, readsMessages, setByteAt, whole } from "./primitives";

export class DataViewObject {
  readonly byteOffset: number;
  readonly byteLength: number;

  readonly buffer: ArrayBufferObject;

  constructor(buffer: unknown, offset?: number, length?: number) {
    if (!(buffer instanceof ArrayBufferObject))
      throw new TypeError("First argument to DataView constructor must be an ArrayBuffer");
    this.buffer = buffer;
    const from = whole(offset);
    const count = length === undefined ? byteCount(buffer.$bytes) - from : whole(length);
    if (from < 0 || count < 0 || from + count > byteCount(buffer.$bytes)) {
      if (!readsMessages("RangeError"))
        throw new RangeError("The DataView lies outside the bounds of the buffer");
      const isOutside = from < 0 || from > byteCount(buffer.$bytes);
      throw new RangeError(isOutside ? outsideMessage(from) : `Invalid DataView length ${count}`);
    }
    this.byteOffset = from;
    this.byteLength = count;
  }

  getUint8(at: number): number {
    return this.read(this.place(at, 1), 1, false) & 0xff;
  }
  getInt8(at: number): number {
    return i8(this.getUint8(at));
  }
  getUint16(at: number, isLittleEndian?: boolean): number {
    return this.read(this.place(at, 2), 2, isLittleEndian) & 0xffff;
  }
  getInt16(at: number, isLittleEndian?: boolean): number {
    return i16(this.getUint16(at, isLittleEndian));
  }
  getInt32(at: number, isLittleEndian?: boolean): number {
    return this.read(this.place(at, 4), 4, isLittleEndian);
  }
  getUint32(at: number, isLittleEndian?: boolean): number {
    return this.getInt32(at, isLittleEndian) >>> 0;
  }
  getFloat32(at: number, isLittleEndian?: boolean): number {
    return floatFromBits(0, this.getInt32(at, isLittleEndian), 4);
  }
  getFloat64(at: number, isLittleEndian?: boolean): number {
    const place = this.place(at, 8);
    const first = this.read(place, 4, isLittleEndian);
    const second = this.read(place + 4, 4, isLittleEndian);
    return isLittleEndian ? floatFromBits(second, first, 8) : floatFromBits(first, second, 8);
  }

  setUint8(at: number, value: number): void {
    this.write(this.place(at, 1), 1, value | 0, false);
  }
  setInt8(at: number, value: number): void {
    this.setUint8(at, value);
  }
  setUint16(at: number, value: number, isLittleEndian?: boolean): void {
    this.write(this.place(at, 2), 2, value | 0, isLittleEndian);
  }
  setInt16(at: number, value: number, isLittleEndian?: boolean): void {
    this.setUint16(at, value, isLittleEndian);
  }
  setUint32(at: number, value: number, isLittleEndian?: boolean): void {
    this.write(this.place(at, 4), 4, value | 0, isLittleEndian);
  }
  setInt32(at: number, value: number, isLittleEndian?: boolean): void {
    this.setUint32(at, value, isLittleEndian);
  }
  setFloat32(at: number, value: number, isLittleEndian?: boolean): void {
    this.setUint32(at, bitsOfFloat(value, 4, false), isLittleEndian);
  }
  setFloat64(at: number, value: number, isLittleEndian?: boolean): void {
    const place = this.place(at, 8);
    this.write(place, 4, bitsOfFloat(value, 8, !isLittleEndian) | 0, isLittleEndian);
    this.write(place + 4, 4, bitsOfFloat(value, 8, !!isLittleEndian) | 0, isLittleEndian);
  }

  toString(): string {
    return "[object DataView]";
  }

  private place(offset: number, bytes: number): number {
    const at = whole(offset);
    if (at < 0 || at + bytes > this.byteLength)
      throw new RangeError("Offset is outside the bounds of the DataView");
    return this.byteOffset + at;
  }
  private read(place: number, bytes: number, isLittleEndian: boolean | undefined): number {
    const all = this.buffer.$bytes;
    const step = isLittleEndian ? -1 : 1;
    let at: i32 = (isLittleEndian ? place + bytes - 1 : place) | 0;
    let value = 0;
    for (let left: i32 = bytes | 0; left > 0; left--) {
      value = (value << 8) | byteAt(all, at);
      at = (at + step) | 0;
    }
    return value;
  }
  private write(place: number, bytes: number, value: number, isLittleEndian: boolean | undefined): void {
    const all = this.buffer.$bytes;
    const step = isLittleEndian ? 1 : -1;
    let at: i32 = (isLittleEndian ? place : place + bytes - 1) | 0;
    let rest: i32 = value | 0;
    for (let left: i32 = bytes | 0; left > 0; left--) {
      setByteAt(all, at, rest);
      rest >>= 8;
      at = (at + step) | 0;
    }
  }
}
