/** Writes readings as CBOR with one class, and reads them back with another. */
import { samples } from "./input.ts";

const UNSIGNED = 0;
const NEGATIVE = 1;
const ARRAY = 4;

class Writer {
  length = 0;
  readonly bytes = new Uint8Array(1024);

  head(major: number, value: number): void {
    if (value < 24) this.put((major << 5) | value);
    else if (value < 256) this.put((major << 5) | 24, value);
    else this.put((major << 5) | 25, value >> 8, value & 0xff);
  }

  integer(value: number): void {
    if (value < 0) this.head(NEGATIVE, -1 - value);
    else this.head(UNSIGNED, value);
  }

  private put(...bytes: number[]): void {
    for (const byte of bytes) this.bytes[this.length++] = byte;
  }
}

class Reader {
  private at = 0;
  private readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  head(): { major: number; value: number } {
    const first = this.bytes[this.at++];
    const short = first & 31;
    let value = short < 24 ? short : this.bytes[this.at++];
    if (short === 25) value = (value << 8) | this.bytes[this.at++];
    return { major: first >> 5, value };
  }
}

export function run(): number {
  const writer = new Writer();
  writer.head(ARRAY, samples.length);
  for (const sample of samples) writer.integer((sample - 2048) >> (sample & 7));
  const reader = new Reader(writer.bytes);
  let sum = writer.length;
  for (let left = reader.head().value; left > 0; left--) {
    const { major, value } = reader.head();
    sum += major === NEGATIVE ? -1 - value : value;
  }
  return Math.abs(sum);
}
