/** Raw DEFLATE (RFC 1951). Both functions are synchronous and deterministic, so simulations may use them. */
import { deflateRawSync, inflateRawSync } from "node:zlib";

/** Level 1 is the quickest, and 9 gives the fewest bytes. */
export function deflate(bytes: Uint8Array, level = 6): Uint8Array {
  return deflateRawSync(bytes, { level });
}

/** Throws a RangeError if the input is damaged, or if it holds more than `bytesMax`. */
export function inflate(packed: Uint8Array, bytesMax: number): Uint8Array<ArrayBuffer> {
  try {
    return new Uint8Array(inflateRawSync(packed, { maxOutputLength: bytesMax }));
  } catch (cause) {
    throw new RangeError(`The compressed data is damaged, or holds more than ${bytesMax} bytes.`, { cause });
  }
}
