/**
 * Numbers as history keeps them: a tag, then as few bytes as give the same number back.
 *
 *   0 to 3   a decimal number of so many places, times ten to their power, as a variable-length integer
 *   4        f32        5        f64
 *
 * A thermometer says 21.3, not 21.299999: three bytes instead of eight.
 */
const PLACES = [1, 10, 100, 1000] as const;
const F32 = 4;
const F64 = 5;
/** Most bytes of one number. */
export const VALUE_BYTES_MAX = 9;
const INTEGER_MAX = 2 ** 27;

const scratch = new DataView(new ArrayBuffer(8));

/** Writes an integer of up to 53 bits as a varint, lowest bits first; returns the position behind it. */
export function writeVarint(bytes: Uint8Array, at: number, value: number): number {
  let rest = value;
  let position = at;
  while (rest >= 0x80) {
    // The conversion to 32 bits keeps the lowest ones, and is much faster than a remainder.
    bytes[position] = rest | 0x80;
    rest = rest < 2 ** 31 ? rest >> 7 : Math.floor(rest / 0x80);
    position += 1;
  }
  bytes[position] = rest;
  return position + 1;
}

export function varintsOf(numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(numbers.length * VALUE_BYTES_MAX);
  const end = numbers.reduce((at, number) => writeVarint(bytes, at, number), 0);
  return bytes.subarray(0, end);
}

export function writeValue(bytes: Uint8Array, at: number, value: number): number {
  for (let places = 0; places < PLACES.length; places += 1) {
    const power = PLACES[places] as number;
    const whole = Math.round(value * power);
    if (!(Math.abs(whole) < INTEGER_MAX)) break;
    if (whole / power !== value || Object.is(value, -0)) continue;
    bytes[at] = places;
    return writeVarint(bytes, at + 1, whole < 0 ? -whole * 2 - 1 : whole * 2);
  }
  const isShort = Object.is(Math.fround(value), value);
  bytes[at] = isShort ? F32 : F64;
  if (isShort) scratch.setFloat32(0, value, true);
  else scratch.setFloat64(0, value, true);
  const length = isShort ? 4 : 8;
  for (let byte = 0; byte < length; byte += 1) bytes[at + 1 + byte] = scratch.getUint8(byte);
  return at + 1 + length;
}

/** Reads on from `at`, which each call moves. */
export class ValueReader {
  readonly bytes: Uint8Array;
  at: number;

  constructor(bytes: Uint8Array, at: number) {
    this.bytes = bytes;
    this.at = at;
  }

  varint(): number {
    let value = 0;
    for (let factor = 1; ; factor *= 0x80) {
      const byte = this.#next();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
  }

  value(): number {
    const tag = this.#next();
    const power = PLACES[tag];
    if (power !== undefined) {
      const zigzag = this.varint();
      return (zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2) / power;
    }
    const length = tag === F32 ? 4 : 8;
    for (let byte = 0; byte < length; byte += 1) scratch.setUint8(byte, this.#next());
    return tag === F32 ? scratch.getFloat32(0, true) : scratch.getFloat64(0, true);
  }

  /** Reads ASCII. */
  text(length: number): string {
    let text = "";
    while (text.length < length) text += String.fromCharCode(this.#next());
    return text;
  }

  /** Damage ends a list early; it must not read for ever. */
  #next(): number {
    const byte = this.bytes[this.at];
    if (byte === undefined) throw new RangeError("A chunk of history is truncated.");
    this.at += 1;
    return byte;
  }
}
