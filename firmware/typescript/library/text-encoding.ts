/** `TextEncoder` and `TextDecoder` for UTF-8, as the WHATWG Encoding Standard defines them. */

import { bytesOf } from "./array-buffer.ts";
import { unsupported } from "./primitives";
import { codePointOf } from "./string.ts";

const REPLACEMENT = 0xfffd;
const BYTE_ORDER_MARK = 0xfeff;
/** A decoder converts this many code units at a time, so that a long text needs no long array. */
const PIECE_UNITS = 64;

export class TextEncoderObject {
  get encoding(): string {
    return "utf-8";
  }

  /** @exact */
  encode(given: unknown = ""): Uint8Array {
    const text = `${given}`;
    let count: i32 = 0;
    for (let at: i32 = 0; at < text.length; at++) {
      const size = sizeOf(codePointOf(text, at));
      count += size;
      if (size === 4) at++;
    }
    const bytes = new Uint8Array(count);
    this.encodeInto(text, bytes);
    return bytes;
  }

  encodeInto(text: string, target: Uint8Array): { read: number; written: number } {
    let read: i32 = 0;
    let written: i32 = 0;
    while (read < text.length) {
      const found = codePointOf(text, read);
      const point = found >= 0xd800 && found < 0xe000 ? REPLACEMENT : found;
      const size = sizeOf(point);
      if (written + size > target.length) break;
      target[written++] = size === 1 ? point : (0xf00 >> size) | (point >> (6 * size - 6));
      for (let shift = 6 * size - 12; shift >= 0; shift -= 6)
        target[written++] = 0x80 | ((point >> shift) & 63);
      read += size === 4 ? 2 : 1;
    }
    return { read, written };
  }
}

export class TextDecoderObject {
  readonly fatal: boolean;
  readonly ignoreBOM: boolean;
  /** The code point that is being read, its missing bytes, and the range of its next byte. */
  private point: i32 = 0;
  private left: i32 = 0;
  private low = 0x80;
  private high = 0xbf;
  private hasBegun = false;

  constructor(encoding: unknown = "utf-8", options?: { fatal?: unknown; ignoreBOM?: unknown }) {
    if (encoding !== "utf-8" && encoding !== "utf8" && encoding !== "UTF-8")
      unsupported("TextDecoder supports only UTF-8");
    this.fatal = !!options?.fatal;
    this.ignoreBOM = !!options?.ignoreBOM;
  }

  get encoding(): string {
    return "utf-8";
  }

  decode(source?: unknown, options?: { stream?: unknown }): string {
    const units: number[] = [];
    let text = "";
    if (source !== undefined)
      for (const byte of bytesOf(source)) {
        this.read(byte, units);
        if (units.length < PIECE_UNITS) continue;
        text += String.fromCharCode(...units);
        units.length = 0;
      }
    if (!options?.stream) {
      if (this.left > 0) this.replace(units);
      this.hasBegun = false;
    }
    return text + String.fromCharCode(...units);
  }

  private read(byte: number, units: number[]): void {
    if (this.left > 0 && (byte < this.low || byte > this.high)) this.replace(units);
    // These bounds of a second byte exclude overlong forms, surrogates and what lies above U+10FFFF.
    this.low = byte === 0xe0 ? 0xa0 : byte === 0xf0 ? 0x90 : 0x80;
    this.high = byte === 0xed ? 0x9f : byte === 0xf4 ? 0x8f : 0xbf;
    if (this.left > 0) {
      this.point = (this.point << 6) | (byte & 63);
      if (--this.left === 0) this.add(this.point, units);
    } else if (byte < 0x80) this.add(byte, units);
    else if (byte < 0xc2 || byte > 0xf4) this.replace(units);
    else {
      this.left = byte < 0xe0 ? 1 : byte < 0xf0 ? 2 : 3;
      this.point = byte & (0x3f >> this.left);
    }
  }

  private replace(units: number[]): void {
    this.left = 0;
    this.hasBegun = false;
    if (this.fatal) throw new TypeError("The encoded data was not valid for encoding utf-8");
    this.add(REPLACEMENT, units);
  }

  private add(point: number, units: number[]): void {
    if (point > 0xffff) units.push(0xd7c0 + (point >> 10));
    if (point !== BYTE_ORDER_MARK || this.hasBegun || this.ignoreBOM)
      units.push(point > 0xffff ? 0xdc00 | (point & 0x3ff) : point);
    this.hasBegun = true;
  }
}

function sizeOf(point: number): number {
  return point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
}
