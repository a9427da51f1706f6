/**
 * The numbers and strings of the log's compact format. A count is a varint. Any other number is a varint
 * whose lowest three bits say what it holds:
 *
 *   0 to 3   a decimal with so many places; the other bits are its digits, zigzag-encoded
 *   4, 5     nothing; a little-endian f32 or f64 follows
 *
 * Every number is read back exactly, and a value such as 21.5 takes two bytes.
 */
import { writeVarint } from "../../../store/history/values.ts";

const POWERS = [1, 10, 100, 1000] as const;
const [F32, F64, TAGS] = [4, 5, 8];
/** With the sign and the tag, these digits still fit into the 53 bits of a double. */
const DIGITS_MAX = 2 ** 48;
const NUMBER_BYTES_MAX = 9;
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export class CompactWriter {
  #bytes = new Uint8Array(1024);
  #view = new DataView(this.#bytes.buffer);
  #end = 0;

  /** Discards what was written before, also by a caller that threw in the middle. */
  start(): void {
    this.#end = 0;
  }

  /** Returns what was written since start(). The next write overwrites the result. */
  take(): Uint8Array {
    return this.#bytes.subarray(0, this.#end);
  }

  count(value: number): void {
    this.#reserve(NUMBER_BYTES_MAX);
    this.#end = writeVarint(this.#bytes, this.#end, value);
  }

  u32(value: number): void {
    this.#reserve(4);
    this.#view.setUint32(this.#end, value, true);
    this.#end += 4;
  }

  number(value: number): void {
    for (let places = 0; places < POWERS.length && !Object.is(value, -0); places += 1) {
      const power = POWERS[places] as number;
      const digits = Math.round(value * power);
      if (Math.abs(digits) < DIGITS_MAX && digits / power === value)
        return this.count((digits < 0 ? -digits * 2 - 1 : digits * 2) * TAGS + places);
    }
    const isShort = Object.is(Math.fround(value), value);
    // This reserves the room for the float too.
    this.count(isShort ? F32 : F64);
    if (isShort) this.#view.setFloat32(this.#end, value, true);
    else this.#view.setFloat64(this.#end, value, true);
    this.#end += isShort ? 4 : 8;
  }

  string(value: string): void {
    const bytes = encoder.encode(value);
    this.count(bytes.length);
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  #reserve(bytes: number): void {
    if (this.#end + bytes <= this.#bytes.length) return;
    const larger = new Uint8Array(2 * (this.#end + bytes));
    larger.set(this.#bytes);
    this.#bytes = larger;
    this.#view = new DataView(larger.buffer);
  }
}

/** Each method throws a RangeError if the bytes end too early. */
export class CompactReader {
  readonly #view: DataView;
  at: number;

  constructor(view: DataView, at: number) {
    this.#view = view;
    this.at = at;
  }

  count(): number {
    let value = 0;
    // Four bytes fit into a small integer, with which the engine is much faster.
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.#view.getUint8(this.at++);
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    return value + this.#largeCount() * 2 ** 28;
  }

  #largeCount(): number {
    for (let value = 0, factor = 1; ; factor *= 0x80) {
      const byte = this.#view.getUint8(this.at++);
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
  }

  u32(): number {
    return this.#view.getUint32(this.#skip(4), true);
  }

  number(): number {
    const tagged = this.count();
    if (tagged < 2 ** 28 && (tagged & 7) < F32) {
      const digits = tagged >> 4;
      return (tagged & TAGS ? -digits - 1 : digits) / (POWERS[tagged & 7] as number);
    }
    if (tagged === F32) return this.#view.getFloat32(this.#skip(4), true);
    if (tagged === F64) return this.#view.getFloat64(this.#skip(8), true);
    const [zigzag, power] = [Math.floor(tagged / TAGS), POWERS[tagged % TAGS]];
    if (power === undefined) throw new RangeError(`A number has the unknown tag ${tagged % TAGS}.`);
    return (zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2) / power;
  }

  string(): string {
    const length = this.count();
    return decoder.decode(
      new Uint8Array(this.#view.buffer, this.#view.byteOffset + this.#skip(length), length),
    );
  }

  #skip(bytes: number): number {
    this.at += bytes;
    if (this.at > this.#view.byteLength) throw new RangeError("The record ends too early.");
    return this.at - bytes;
  }
}
