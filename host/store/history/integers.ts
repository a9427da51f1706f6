/**
 * Compresses a column of 32-bit integers. Each is stored as its difference from the one before. Those lose
 * their usual size and their common divisor, so steady times and values take no bits at all.
 *
 *   first, usual step and divisor as varints; nothing follows a divisor of 0
 *   for each group of 32 steps: a width of 6 bits, then a Rice code for each step unless all are usual
 *
 * A Rice code has the number's upper part as so many zeros and a one, and then `width` lower bits. An outlier
 * has 16 zeros and all its 32 bits. Bits fill each byte from the lowest. All arithmetic wraps around.
 */
import { type ValueReader, writeVarint } from "./values.ts";

const GROUP = 32;
const WIDTH_BITS = 6;
const ALL_USUAL = 63;
const OUTLIER_ZEROS = 16;
/** Three bytes have at least this many bits from any position in the first. */
const PEEKED_BITS = 17;

export const integerBytesMax = (count: number): number => 24 + 7 * count;
const zigzag = (number: number): number => (number << 1) ^ (number >> 31);
const unzigzag = (number: number): number => (number >>> 1) ^ -(number & 1);

/** Writes the first `count` numbers, which it overwrites. Returns the position after them. */
export function writeIntegers(bytes: Uint8Array, start: number, numbers: Int32Array, count: number): number {
  let at = writeVarint(bytes, start, zigzag(numbers[0] as number) >>> 0);
  if (count === 1) return at;
  for (let index = count - 1; index > 0; index -= 1)
    numbers[index] = (numbers[index] as number) - (numbers[index - 1] as number);
  const usual = usualStepOf(numbers, count);
  let divisor = 0;
  for (let index = 1; index < count && divisor !== 1; index += 1)
    divisor = commonDivisor(Math.abs(((numbers[index] as number) - usual) | 0), divisor);
  for (let index = 1; index < count && divisor !== 0; index += 1)
    numbers[index] = (((numbers[index] as number) - usual) | 0) / divisor;
  const centre = divisor === 0 || count <= GROUP ? 0 : centreOf(numbers, count);
  at = writeVarint(bytes, writeVarint(bytes, at, zigzag(usual + Math.imul(centre, divisor)) >>> 0), divisor);
  if (divisor === 0) return at;
  for (let index = 1; index < count; index += 1) numbers[index] = zigzag((numbers[index] as number) - centre);
  const bits = new BitWriter(bytes, at);
  for (let from = 1; from < count; from += GROUP)
    writeGroup(bits, numbers, from, Math.min(count, from + GROUP));
  return bits.finish();
}

export function readIntegers(reader: ValueReader, into: Int32Array, count: number): void {
  let number = unzigzag(reader.varint());
  into[0] = number;
  if (count === 1) return;
  const usual = unzigzag(reader.varint());
  const divisor = reader.varint() | 0;
  const bits = new BitReader(reader.bytes, reader.at);
  for (let from = 1; from < count; from += GROUP) {
    const width = divisor === 0 ? ALL_USUAL : bits.read(WIDTH_BITS);
    for (let index = from, end = Math.min(count, from + GROUP); index < end; index += 1) {
      number =
        (number + usual + (width === ALL_USUAL ? 0 : Math.imul(unzigzag(bits.rice(width)), divisor))) | 0;
      into[index] = number;
    }
  }
  reader.at = bits.end;
}

/** Returns the middle of three steps, or 0 if the steps are nearer to that. */
function usualStepOf(steps: Int32Array, count: number): number {
  const [a, b, c] = [steps[1] as number, steps[count >> 1] as number, steps[count - 1] as number];
  return ifNearer(steps, count, Math.max(Math.min(a, b), Math.min(Math.max(a, b), c)));
}

/** Three steps of irregular times miss their period by several milliseconds, which the mean finds. */
function centreOf(steps: Int32Array, count: number): number {
  let sum = 0;
  for (let index = 1; index < count; index += 1) sum += steps[index] as number;
  return ifNearer(steps, count, Math.round(sum / (count - 1)) | 0);
}

function ifNearer(steps: Int32Array, count: number, centre: number): number {
  let gain = 0;
  for (let index = 1; index < count && centre !== 0; index += 1)
    gain += Math.abs(steps[index] as number) - Math.abs((steps[index] as number) - centre);
  return gain > 0 ? centre : 0;
}

function commonDivisor(a: number, b: number): number {
  return b === 0 ? a : commonDivisor(b, a % b);
}

function writeGroup(bits: BitWriter, steps: Int32Array, from: number, end: number): void {
  // The mean length gives the width, because an outlier changes it less than the mean size.
  let lengths = 0;
  for (let index = from; index < end; index += 1) lengths += 32 - Math.clz32(steps[index] as number);
  if (lengths === 0) return bits.write(ALL_USUAL, WIDTH_BITS);
  const width = Math.min(31, Math.floor(lengths / (end - from)));
  bits.write(width, WIDTH_BITS);
  for (let index = from; index < end; index += 1) {
    const step = steps[index] as number;
    const isOutlier = step >>> width >= OUTLIER_ZEROS;
    if (isOutlier) bits.write(0, OUTLIER_ZEROS);
    else bits.write(1 << (step >>> width), (step >>> width) + 1);
    bits.write(step, isOutlier ? 32 : width);
  }
}

class BitWriter {
  readonly #bytes: Uint8Array;
  #at: number;
  #held = 0;
  #count = 0;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes;
    this.#at = at;
  }

  /** Writes the lowest `count` bits. */
  write(number: number, count: number): void {
    const now = Math.min(count, 16);
    this.#held |= (number & ((1 << now) - 1)) << this.#count;
    for (this.#count += now; this.#count >= 8; this.#count -= 8) {
      this.#bytes[this.#at++] = this.#held;
      this.#held >>= 8;
    }
    if (count > now) this.write(number >>> now, count - now);
  }

  finish(): number {
    this.write(0, 7);
    return this.#at;
  }
}

/** Beyond the last byte it reads zeros. The caller has verified a checksum. */
class BitReader {
  readonly #bytes: Uint8Array;
  #bit: number;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes;
    this.#bit = 8 * at;
  }

  get end(): number {
    return (this.#bit + 7) >> 3;
  }

  read(count: number): number {
    if (count > 16) return this.read(16) | (this.read(count - 16) << 16);
    const number = this.#peek() & ((1 << count) - 1);
    this.#bit += count;
    return number;
  }

  rice(width: number): number {
    const bits = this.#peek();
    const next = bits & 0xffff;
    const zeros = 31 - Math.clz32(next & -next);
    // Nearly every code lies within the bits of one look.
    if (next !== 0 && zeros + width < PEEKED_BITS) {
      this.#bit += zeros + 1 + width;
      return (zeros << width) | ((bits >> (zeros + 1)) & ((1 << width) - 1));
    }
    this.#bit += next === 0 ? OUTLIER_ZEROS : zeros + 1;
    return next === 0 ? this.read(32) : (zeros << width) | this.read(width);
  }

  #peek(): number {
    const bytes = this.#bytes;
    const at = this.#bit >> 3;
    return ((bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8) | ((bytes[at + 2] ?? 0) << 16)) >> (this.#bit & 7);
  }
}
