/**
 * Chooses what a board copies, and what travels. For a stretch of the image at a time, it finds the cheapest path of
 * steps at the coder's present prices. It then lets the coder learn from that path, as the board's side will.
 */
import type { Copies } from "../manifest.ts";
import { BYTE, COPY, COPY_AGAIN, StepCoder, type StepKind } from "./coder.ts";
import { Sources } from "./sources.ts";

const STRETCH_BYTES = 256;
/** A copy of this length is taken at once, which ends the stretch. */
const LONG_COPY_BYTES = 48;

/**
 * `running` is the image that the board runs, and may be empty. The board is expected to have the first `from` bytes
 * of `image` already. The copies stay valid if it has not.
 */
export function copiesFor(image: Uint8Array, running: Uint8Array, from = 0): Copies {
  return new Search(image, running, from).run();
}

class Search {
  /** The running image, and behind it the new one. */
  readonly #bytes: Uint8Array;
  readonly #imageStart: number;
  readonly #sources: Sources;
  readonly #coder = new StepCoder();
  readonly #copies: number[] = [];
  /** The place in `#bytes` at which the stretch begins. */
  #start: number;
  /** For each length of the stretch, these hold the cheapest path's bits and its last step. */
  readonly #bits = new Float32Array(STRETCH_BYTES + LONG_COPY_BYTES);
  readonly #kinds = new Uint8Array(this.#bits.length);
  readonly #lengths = new Int32Array(this.#bits.length);
  readonly #distances = new Int32Array(this.#bits.length).fill(1);
  /** The bits of each short length, by kind and parity. They are 0 until the stretch has needed them. */
  readonly #lengthBits = new Float32Array(2 * (COPY + 1) * LONG_COPY_BYTES);
  #longCopy: { readonly length: number; readonly distance: number } | undefined;

  constructor(image: Uint8Array, running: Uint8Array, from: number) {
    this.#bytes = new Uint8Array(running.length + image.length);
    this.#bytes.set(running);
    this.#bytes.set(image, running.length);
    this.#imageStart = running.length;
    this.#start = running.length + from;
    this.#sources = new Sources(this.#bytes);
  }

  run(): Copies {
    while (this.#start < this.#bytes.length) {
      const path = [];
      for (let end = this.#explore(); end > 0; end -= this.#lengths[end] as number) path.push(end);
      for (const end of path.reverse())
        this.#take(
          this.#kinds[end] as StepKind,
          this.#lengths[end] as number,
          this.#distances[end] as number,
        );
      if (this.#longCopy === undefined) continue;
      const { length, distance } = this.#longCopy;
      this.#take(distance === this.#distances[0] ? COPY_AGAIN : COPY, length, distance);
    }
    return Int32Array.from(this.#copies);
  }

  /** Returns the length of the stretch. */
  #explore(): number {
    const end = Math.min(STRETCH_BYTES, this.#bytes.length - this.#start);
    this.#coder.isWriting = false;
    this.#bits.fill(Number.POSITIVE_INFINITY, 1);
    this.#lengthBits.fill(0);
    this.#longCopy = undefined;
    for (let done = 0; done < end; done += 1) {
      this.#tryStepsAfter(done);
      if (this.#longCopy !== undefined) return done;
    }
    return end;
  }

  #tryStepsAfter(done: number): void {
    const bytes = this.#bytes;
    const at = this.#start + done;
    const distance = this.#distances[done] as number;
    const byteBits = this.#coder.byte(bytes[at] as number, at - this.#imageStart);
    this.#reach(done, BYTE, 1, distance, this.#bitsWith(BYTE, done) + byteBits);
    const again = distance > at ? 0 : this.#matching(at, at - distance);
    if (again > 0) this.#tryCopies(done, COPY_AGAIN, distance, 1, again);
    if (again >= LONG_COPY_BYTES) return;
    // A new distance costs more than the last one, so it must bring more bytes.
    let longest = Math.max(again, 1);
    const count = this.#sources.find(at);
    for (let index = 0; index < count; index += 1) {
      const source = this.#sources.found[index] as number;
      if (bytes[source + longest] !== bytes[at + longest]) continue;
      const length = this.#matching(at, source);
      if (length <= longest) continue;
      this.#tryCopies(done, COPY, at - source, longest + 1, length);
      longest = length;
    }
  }

  #tryCopies(done: number, kind: StepKind, distance: number, shortest: number, longest: number): void {
    if (longest >= LONG_COPY_BYTES) {
      this.#longCopy = { length: longest, distance };
      return;
    }
    const offset = this.#start + done - this.#imageStart;
    const bits = this.#bitsWith(kind, done) + (kind === COPY ? this.#coder.distance(distance) : 0);
    const row = (2 * kind + (offset & 1)) * LONG_COPY_BYTES;
    for (let length = shortest; length <= longest; length += 1) {
      this.#lengthBits[row + length] ||= this.#coder.length(length, kind, offset);
      this.#reach(done, kind, length, distance, bits + (this.#lengthBits[row + length] as number));
    }
  }

  #bitsWith(kind: StepKind, done: number): number {
    const offset = this.#start + done - this.#imageStart;
    return (this.#bits[done] as number) + this.#coder.kind(kind, this.#kinds[done] as StepKind, offset);
  }

  #reach(done: number, kind: StepKind, length: number, distance: number, bits: number): void {
    const end = done + length;
    if (bits >= (this.#bits[end] as number)) return;
    this.#bits[end] = bits;
    this.#kinds[end] = kind;
    this.#lengths[end] = length;
    this.#distances[end] = distance;
  }

  #matching(at: number, source: number): number {
    const bytes = this.#bytes;
    let length = 0;
    while (at + length < bytes.length && bytes[at + length] === bytes[source + length]) length += 1;
    return length;
  }

  /** The next stretch begins behind this step, so the step goes into place 0 of the path. */
  #take(kind: StepKind, length: number, distance: number): void {
    const coder = this.#coder;
    const offset = this.#start - this.#imageStart;
    coder.isWriting = true;
    coder.kind(kind, this.#kinds[0] as StepKind, offset);
    if (kind === COPY) coder.distance(distance);
    if (kind === BYTE) coder.byte(this.#bytes[this.#start] as number, offset);
    else {
      coder.length(length, kind, offset);
      this.#copies.push(offset, length, distance);
    }
    this.#kinds[0] = kind;
    this.#distances[0] = distance;
    this.#start += length;
  }
}
