/** Packs an image into the chunks that a board takes. It is cheap, so a transfer can begin anew at any offset. */
import type { Copies } from "../manifest.ts";
import { LIMITS } from "../table.ts";
import { BYTE, COPY, COPY_AGAIN, StepCoder, type StepKind } from "./coder.ts";

export interface PackedChunk {
  readonly bytes: Uint8Array;
  /** The board has this much of the image once it has carried the chunk out. */
  readonly end: number;
}

/** The longest step and the end of a chunk have 98 bits, and the least likely bit takes 8.1. */
const STEP_BYTES_MAX = 112;

/** The first chunk is for a board that begins anew at `from`. */
export function* packedChunks(
  image: Uint8Array,
  copies: Copies,
  from: number,
): Generator<PackedChunk, undefined> {
  const coder = new StepCoder();
  let last: StepKind = BYTE;
  let distance = 1;
  let next = 0;
  for (let at = from; at < image.length;) {
    const lastStart = at + LIMITS.UPDATE_UNPACKED_BYTES_MAX;
    do {
      while (next < copies.length && (copies[next] as number) + (copies[next + 1] as number) <= at) next += 3;
      const start = copies[next] ?? image.length;
      const kind: StepKind = at < start ? BYTE : copies[next + 2] === distance ? COPY_AGAIN : COPY;
      const length = kind === BYTE ? 1 : start + (copies[next + 1] as number) - at;
      coder.kind(kind, last, at);
      if (kind === COPY) {
        distance = copies[next + 2] as number;
        coder.distance(distance);
      }
      if (kind === BYTE) coder.byte(image[at] as number, at);
      else coder.length(length, kind, at);
      last = kind;
      at += length;
    } while (
      at < image.length &&
      at <= lastStart &&
      coder.writtenBytes <= LIMITS.UPDATE_CHUNK_BYTES - STEP_BYTES_MAX
    );
    yield { bytes: coder.endChunk(last, at), end: at };
  }
}

/** Returns the bytes of all chunks of a transfer that is not interrupted. */
export function packedBytes(image: Uint8Array, copies: Copies, from: number): number {
  let total = 0;
  for (const { bytes } of packedChunks(image, copies, from)) total += bytes.length;
  return total;
}
