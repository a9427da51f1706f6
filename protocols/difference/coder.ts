/**
 * The format of a packed chunk, which firmware/system/update/unpack.ts reads. It is LZ77 behind an adaptive binary
 * arithmetic coder. A board needs no window in RAM for it, because a copy reads from flash: the image that the board
 * runs counts as lying right before the new one. So one format is both a difference and a compressed image.
 *
 *   chunk   = step* END
 *   step    = BYTE, 8 bits | COPY, distance, length | COPY_AGAIN, length      the last one keeps the distance
 *   number  = for each bit below the highest, lowest first: 1 and that bit. Then 0, unless there were 23.
 *
 * A kind is written as so many 1s, and then a 0 unless it is END. Each bit has a context, whose chance of a 0 moves
 * a sixteenth of the way towards each bit that it codes. Most contexts depend on whether the offset in the image is
 * even, because instructions have 2 or 4 bytes. The chances carry over from chunk to chunk.
 */

export const BYTE = 0;
export const COPY_AGAIN = 1;
export const COPY = 2;
const END = 3;
export type StepKind = typeof BYTE | typeof COPY_AGAIN | typeof COPY;

const NUMBER_BITS_MAX = 23;
const NUMBER_CONTEXTS = 2 * NUMBER_BITS_MAX;
/** The first context of each group. */
const BYTES = 0;
const KINDS = 512;
const DISTANCES = KINDS + 3 * 2 * END;
const LENGTHS = DISTANCES + NUMBER_CONTEXTS;
const CONTEXTS = LENGTHS + 2 * 2 * NUMBER_CONTEXTS;

const CERTAIN = 4096;
const BITS_OF_CHANCE = Float32Array.from({ length: CERTAIN }, (_, chance) => Math.log2(CERTAIN / chance));

/** Each method returns the bits that its part of a step takes. It writes that part only while `isWriting` is true. */
export class StepCoder {
  isWriting = true;
  readonly #chances = new Uint16Array(CONTEXTS).fill(CERTAIN / 2);
  #written: number[] = [];
  #low = 0;
  #high = 0xffff_ffff;

  get writtenBytes(): number {
    return this.#written.length;
  }

  /** `last` is the kind of the step before, and `offset` is that of the step's first byte in the new image. */
  kind(kind: StepKind | typeof END, last: StepKind, offset: number): number {
    const first = KINDS + (2 * last + (offset & 1)) * END;
    let bits = 0;
    for (let ones = 0; ones < kind; ones += 1) bits += this.#bit(first + ones, 1);
    return kind === END ? bits : bits + this.#bit(first + kind, 0);
  }

  byte(value: number, offset: number): number {
    const first = BYTES + 256 * (offset & 1);
    let bits = 0;
    for (let shift = 7; shift >= 0; shift -= 1)
      bits += this.#bit(first + ((value + 256) >> (shift + 1)), (value >> shift) & 1);
    return bits;
  }

  distance(distance: number): number {
    return this.#number(DISTANCES, distance);
  }

  length(length: number, kind: StepKind, offset: number): number {
    return this.#number(LENGTHS + (2 * (kind - COPY_AGAIN) + (offset & 1)) * NUMBER_CONTEXTS, length);
  }

  /** Returns the chunk, and begins the next. A board reads zeros behind a chunk, so one byte settles the last bit. */
  endChunk(last: StepKind, offset: number): Uint8Array {
    this.kind(END, last, offset);
    const chunk = Uint8Array.of(...this.#written, (this.#low >>> 24) + 1);
    this.#written = [];
    this.#low = 0;
    this.#high = 0xffff_ffff;
    return chunk;
  }

  #number(first: number, value: number): number {
    let bits = 0;
    let context = first;
    for (let rest = value; rest > 1; rest >>>= 1, context += 2)
      bits += this.#bit(context, 1) + this.#bit(context + 1, rest & 1);
    return context === first + NUMBER_CONTEXTS ? bits : bits + this.#bit(context, 0);
  }

  #bit(context: number, bit: number): number {
    const chance = this.#chances[context] as number;
    if (this.isWriting) this.#write(context, chance, bit);
    return BITS_OF_CHANCE[bit ? CERTAIN - chance : chance] as number;
  }

  #write(context: number, chance: number, bit: number): void {
    const middle = this.#low + ((this.#high - this.#low) >>> 12) * chance;
    if (bit) this.#low = middle + 1;
    else this.#high = middle;
    this.#chances[context] = bit ? chance - (chance >> 4) : chance + ((CERTAIN - chance) >> 4);
    while ((this.#low ^ this.#high) >>> 24 === 0) {
      this.#written.push(this.#low >>> 24);
      this.#low = (this.#low << 8) >>> 0;
      this.#high = ((this.#high << 8) | 0xff) >>> 0;
    }
  }
}
