/**
 * A file of entries in the order of their keys, which is written once and never changed. It is a tree of
 * blocks (file-block.ts), so a search reads only a few kilobytes of it. A pointer has the checksum of its
 * block. The pointer to the root therefore vouches for the whole file.
 *
 * Each block can also be recognised by itself, so a damaged index costs no entries in a repair.
 */
import { ignoring } from "../../../protocols/dropped-errors.ts";
import type { DiskFile } from "../../io/seams.ts";
import type { Pointer } from "../history/periods.ts";
import { ValueReader, varintsOf } from "../history/values.ts";
import { compareKeys } from "../ordered-map.ts";
import {
  BLOCK_BYTES_MAX,
  BLOCK_KINDS,
  type Block,
  blockBytesAt,
  checksumOfBlock,
  decodeBlock,
  type Entry,
  encodeBlock,
} from "./file-block.ts";

/** A block ends when its keys and values have this size. */
const BLOCK_BYTES = 6 * 1024;
const SECTOR_BYTES = 4096;

export class SortedFileWriter {
  readonly #file: DiskFile;
  /** The unwritten entries of each level of the tree. The data is the first. */
  readonly #levels: { entries: Entry[]; bytes: number }[] = [];
  #offset = 0;

  /** The file must be empty. */
  constructor(file: DiskFile) {
    this.#file = file;
  }

  /** Keys must come in their order. */
  add(entry: Entry): void {
    this.#add(0, entry);
  }

  /** Makes the file durable, and returns its root. Returns undefined if it has no entries. */
  async finish(): Promise<Pointer | undefined> {
    if (this.#levels.length === 0) return undefined;
    let depth = 0;
    for (; depth === 0 || depth < this.#levels.length - 1; depth += 1) this.#endBlock(depth);
    const root = this.#write(BLOCK_KINDS.root, this.#levels[depth]?.entries ?? []);
    await this.#file.sync();
    return root;
  }

  #add(depth: number, entry: Entry): void {
    if ((this.#levels[depth]?.bytes ?? 0) >= BLOCK_BYTES) this.#endBlock(depth);
    const level = this.#levels[depth] ?? { entries: [], bytes: 0 };
    this.#levels[depth] = level;
    level.entries.push(entry);
    level.bytes += entry[0].length + entry[1].length;
  }

  #endBlock(depth: number): void {
    const entries = this.#levels[depth]?.entries ?? [];
    this.#levels[depth] = { entries: [], bytes: 0 };
    const pointer = this.#write(depth === 0 ? BLOCK_KINDS.data : BLOCK_KINDS.index, entries);
    this.#add(depth + 1, [entries[0]?.[0] ?? "", encodePointer(pointer)]);
  }

  #write(kind: number, entries: readonly Entry[]): Pointer {
    const bytes = encodeBlock(kind, entries);
    this.#file.write(this.#offset, bytes);
    this.#offset += bytes.length;
    return [this.#offset - bytes.length, bytes.length, checksumOfBlock(bytes)];
  }
}

/** Returns a key's value as a view of its block. `read` must throw if it cannot return an intact block. */
export function valueBelow(
  pointer: Pointer,
  key: string,
  read: (pointer: Pointer) => Block,
): Uint8Array | undefined {
  const { kind, entries } = read(pointer);
  const [found, value] = entries[lastNotAfter(entries, key)] ?? [];
  if (kind !== BLOCK_KINDS.data) return value && valueBelow(decodePointer(value), key, read);
  return found === key ? value : undefined;
}

/** Yields the entries with from <= key < to. `read` is as for valueBelow(). */
export function* entriesBelow(
  pointer: Pointer,
  range: { readonly from: string; readonly to: string },
  read: (pointer: Pointer) => Block,
): Generator<Entry> {
  const { kind, entries } = read(pointer);
  for (let at = lastNotAfter(entries, range.from); at < entries.length; at += 1) {
    const [key, value] = entries[at] as Entry;
    if (compareKeys(key, range.to) >= 0) return;
    if (kind !== BLOCK_KINDS.data) yield* entriesBelow(decodePointer(value), range, read);
    else if (compareKeys(key, range.from) >= 0) yield [key, value.slice()];
  }
}

/**
 * Reads a file from end to end, and passes on the entries of each intact block. Returns the root if the
 * whole file is intact.
 */
export async function scanSortedFile(
  file: DiskFile,
  onEntries?: (entries: readonly Entry[]) => void | Promise<void>,
): Promise<Pointer | undefined> {
  const size = file.sizeBytes();
  let root: Pointer | undefined;
  let intactBytes = 0;
  for (let offset = 0; offset < size;) {
    const window = await readAround(file, offset, Math.min(4 * BLOCK_BYTES_MAX, size - offset));
    const end = offset + window.length < size ? window.length - BLOCK_BYTES_MAX : window.length;
    let at = 0;
    while (at < end) {
      const length = blockBytesAt(window, at);
      const block = length === 0 ? undefined : decodeBlock(window.subarray(at, at + length));
      if (block?.kind === BLOCK_KINDS.data) await onEntries?.(block.entries);
      root = block?.kind === BLOCK_KINDS.root ? [offset + at, length, block.checksum] : undefined;
      if (block !== undefined) intactBytes += length;
      at += block === undefined ? 1 : length;
    }
    offset += at;
  }
  return intactBytes === size ? root : undefined;
}

export function encodePointer(pointer: Pointer): Uint8Array {
  return varintsOf(pointer);
}

export function decodePointer(bytes: Uint8Array): Pointer {
  const reader = new ValueReader(bytes, 0);
  return [reader.varint(), reader.varint(), reader.varint()];
}

/** Sectors that the disk cannot read come back as zeros, and fail their checksums. */
async function readAround(file: DiskFile, offset: number, length: number): Promise<Uint8Array> {
  const whole = await file.read(offset, length).catch(ignoring("DISK_IO"));
  if (whole?.length === length) return whole;
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at += SECTOR_BYTES)
    bytes.set(await file.read(offset + at, Math.min(SECTOR_BYTES, length - at)).catch(() => []), at);
  return bytes;
}

/** Returns the position of the last entry whose key is not after this one, or 0 if all are. */
function lastNotAfter(entries: readonly Entry[], key: string): number {
  let low = 0;
  for (let high = entries.length - 1; low < high;) {
    const middle = (low + high + 1) >> 1;
    if (compareKeys((entries[middle] as Entry)[0], key) <= 0) low = middle;
    else high = middle - 1;
  }
  return low;
}
