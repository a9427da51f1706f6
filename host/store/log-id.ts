/**
 * The log's identity, worked out from a batch. A batch's checksum begins at a salt of log id, base and
 * position (segment.ts), and a CRC can be run backwards: so one whole batch tells the id, and a segment whose
 * header is damaged is still read.
 */
import { crc32 } from "../../protocols/crc.ts";
import { decodeBatchHeader, storedEnd } from "./segment.ts";

/** TABLE[b] is what byte b does to a CRC; each top byte stands in it once. */
const TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  // crc32 of one byte after a state of zero.
  return ~crc32(new Uint8Array([byte]), 0xffffffff) >>> 0;
});
const BY_TOP_BYTE = new Uint8Array(256);
TABLE.forEach((entry, byte) => {
  BY_TOP_BYTE[entry >>> 24] = byte;
});

/**
 * The id that makes the batch at the start of `bytes` whole at this place; undefined where there is none. Any
 * other batch has to confirm it.
 */
export function logIdOf(
  bytes: Uint8Array,
  place: { readonly base: number; readonly position: number },
): number | undefined {
  const header = decodeBatchHeader(bytes, 0, bytes.length);
  if (header === undefined) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const covered = bytes.subarray(8, storedEnd(bytes, 0, header));
  const salt = ~before(~view.getUint32(4, true) >>> 0, covered) >>> 0;
  const known = new Uint8Array(12);
  const knownView = new DataView(known.buffer);
  knownView.setUint32(0, place.base % 2 ** 32, true);
  knownView.setUint32(4, Math.floor(place.base / 2 ** 32), true);
  knownView.setUint32(8, place.position, true);
  return fourBytesTo(before(~salt >>> 0, known));
}

/** The state of a CRC before `bytes` took it to `state`. */
function before(state: number, bytes: Uint8Array): number {
  let crc = state;
  for (let at = bytes.length - 1; at >= 0; at -= 1) {
    const index = BY_TOP_BYTE[crc >>> 24] as number;
    crc = (((crc ^ (TABLE[index] as number)) << 8) | (index ^ (bytes[at] as number))) >>> 0;
  }
  return crc;
}

/** The four bytes, as a little-endian number, that take a fresh CRC to `state`. */
function fourBytesTo(state: number): number {
  const indexes = [0, 0, 0, 0];
  let crc = state;
  for (let at = 3; at >= 0; at -= 1) {
    const index = BY_TOP_BYTE[crc >>> 24] as number;
    indexes[at] = index;
    crc = ((crc ^ (TABLE[index] as number)) << 8) >>> 0;
  }
  let fresh = 0xffffffff;
  let id = 0;
  indexes.forEach((index, at) => {
    id += ((index ^ (fresh & 0xff)) & 0xff) * 2 ** (8 * at);
    fresh = ((fresh >>> 8) ^ (TABLE[index] as number)) >>> 0;
  });
  return id;
}
