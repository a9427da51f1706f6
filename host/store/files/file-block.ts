/**
 * A block of a sorted file (sorted-file.ts). Its numbers are little-endian.
 *
 *   0 "TGHB"   4 bytes of the whole block u32   8 CRC-32 of all that follows u32   12 kind u8
 *  13 bytes of the text, varint
 *     the text: each key without the characters that it shares with the key before, in UTF-8
 *     for each entry: shared characters, own characters and bytes of the value, as varints; then the value
 */

import { viewOf } from "../../../protocols/bytes.ts";
import { crc32 } from "../../../protocols/crc.ts";
import { ValueReader, writeVarint } from "../history/values.ts";

export type Entry = readonly [key: string, value: Uint8Array];

/** An index has the first key of each block below it. The root is the top index, and ends the file. */
export const BLOCK_KINDS = { data: 0, index: 1, root: 2 } as const;

export interface Block {
  readonly kind: number;
  readonly checksum: number;
  readonly entries: readonly Entry[];
}

export const BLOCK_HEADER_BYTES = 12;
export const BLOCK_BYTES_MAX = 2 ** 20;
const MAGIC = 0x4248_4754;
const ENTRY_HEADER_BYTES_MAX = 15;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function encodeBlock(kind: number, entries: readonly Entry[]): Uint8Array {
  const shared = entries.map(([key], at) => sharedLength(entries[at - 1]?.[0] ?? "", key));
  const text = encoder.encode(entries.map(([key], at) => key.slice(shared[at])).join(""));
  const valueBytes = entries.reduce((sum, [, value]) => sum + value.length, 0);
  const bytes = new Uint8Array(text.length + valueBytes + (entries.length + 2) * ENTRY_HEADER_BYTES_MAX);
  bytes[BLOCK_HEADER_BYTES] = kind;
  let end = writeVarint(bytes, BLOCK_HEADER_BYTES + 1, text.length);
  bytes.set(text, end);
  end += text.length;
  for (const [at, [key, value]] of entries.entries()) {
    const same = shared[at] as number;
    for (const number of [same, key.length - same, value.length]) end = writeVarint(bytes, end, number);
    bytes.set(value, end);
    end += value.length;
  }
  if (end > BLOCK_BYTES_MAX) throw new RangeError(`A block of ${end} bytes is too large for a sorted file.`);
  const view = viewOf(bytes);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, end, true);
  view.setUint32(8, crc32(bytes.subarray(BLOCK_HEADER_BYTES, end)), true);
  return bytes.subarray(0, end);
}

/** Returns the size of the block that begins at this position, or 0 if none does. */
export function blockBytesAt(bytes: Uint8Array, at: number): number {
  if (bytes[at] !== (MAGIC & 0xff) || at + BLOCK_HEADER_BYTES >= bytes.length) return 0;
  const view = viewOf(bytes);
  const length = view.getUint32(at + 4, true);
  const isPossible = length > BLOCK_HEADER_BYTES && length <= BLOCK_BYTES_MAX;
  return view.getUint32(at, true) === MAGIC && isPossible ? length : 0;
}

export function checksumOfBlock(bytes: Uint8Array): number {
  return viewOf(bytes).getUint32(8, true);
}

/** Returns undefined if the block is damaged. The values are views of `bytes`. */
export function decodeBlock(bytes: Uint8Array): Block | undefined {
  if (bytes.length === 0 || blockBytesAt(bytes, 0) !== bytes.length) return undefined;
  const checksum = checksumOfBlock(bytes);
  if (checksum !== crc32(bytes.subarray(BLOCK_HEADER_BYTES))) return undefined;
  const reader = new ValueReader(bytes, BLOCK_HEADER_BYTES);
  const kind = reader.varint();
  const text = decoder.decode(readBytes(reader));
  const entries: Entry[] = [];
  let key = "";
  for (let textAt = 0; reader.at < bytes.length;) {
    const same = reader.varint();
    const own = reader.varint();
    key = key.slice(0, same) + text.slice(textAt, textAt + own);
    textAt += own;
    entries.push([key, readBytes(reader)]);
  }
  return { kind, checksum, entries };
}

function readBytes(reader: ValueReader): Uint8Array {
  const length = reader.varint();
  reader.at += length;
  return reader.bytes.subarray(reader.at - length, reader.at);
}

/** Only ASCII is shared, so that no character is split. */
function sharedLength(a: string, b: string): number {
  let length = 0;
  while (a.charCodeAt(length) < 0x80 && a[length] === b[length]) length += 1;
  return length;
}
