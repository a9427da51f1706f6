/**
 * A chunk holds what one series said for a while, oldest first. Little-endian.
 *
 *   0 format u8 (1)   1 reserved u8    2 count u16      4 clock u32
 *   8 first u32      12 last u32      16 burst or position of the last entry u16
 *  18 lower half of the CRC-32 of all other bytes u16
 *  20 entries
 *       a reading: time since the one before, value
 *       a roll-up: units since the one before, count, time of the last reading into the unit, then its
 *       value; where count is above 1 also min, max and sum
 *
 * `first` and `last` count from the start of the chunk's span: milliseconds of readings, minutes or hours of
 * roll-ups. `clock` names the clock that gave the times (clocks.ts). Appending in the order of time decodes
 * nothing but the header.
 */
import { crc32 } from "../../../protocols/crc.ts";
import { VALUE_BYTES_MAX, ValueReader, writeValue, writeVarint } from "./values.ts";

const FORMAT = 1;
const CRC_AT = 18;
const HEADER_BYTES = 20;
/** A chunk that has grown to this gets no more entries. */
export const CHUNK_BYTES_MAX = 600;
const ENTRY_BYTES_MAX = 5 * VALUE_BYTES_MAX + 16;
/**
 * The same for a large merge. LMDB gives such a chunk a page of its own, of 4,096 bytes with a header of 24,
 * whereas it leaves the pages of small chunks half empty.
 */
export const PAGE_CHUNK_BYTES_MAX = 4096 - 24 - ENTRY_BYTES_MAX;

export interface ChunkHeader {
  readonly count: number;
  readonly clock: number;
  readonly first: number;
  readonly last: number;
}

export interface RawEntry {
  /** Milliseconds into the span. */
  readonly at: number;
  readonly value: number;
}

export interface Rollup {
  /** Minute or hour of the span. */
  readonly at: number;
  count: number;
  /** Milliseconds of the last reading into the minute or hour. */
  lastMs: number;
  min: number;
  max: number;
  sum: number;
  last: number;
}

export function headerOf(chunk: Uint8Array): ChunkHeader {
  const view = viewOf(chunk);
  if (chunk.length < HEADER_BYTES || chunk[0] !== FORMAT) return { count: 0, clock: 0, first: 0, last: -1 };
  return {
    count: view.getUint16(2, true),
    clock: view.getUint32(4, true),
    first: view.getUint32(8, true),
    last: view.getUint32(12, true),
  };
}

/** A damaged chunk has no entries. The scan of the data folder finds it, and has it repaired. */
export function isChunkIntact(chunk: Uint8Array): boolean {
  return chunk.length >= HEADER_BYTES && viewOf(chunk).getUint16(CRC_AT, true) === checksumOf(chunk);
}

function checksumOf(chunk: Uint8Array): number {
  return crc32(chunk.subarray(HEADER_BYTES), crc32(chunk.subarray(0, CRC_AT))) & 0xffff;
}

export function rawEntries(chunk: Uint8Array): RawEntry[] {
  const { count, first } = headerOf(chunk);
  const reader = new ValueReader(chunk, HEADER_BYTES);
  const entries: RawEntry[] = [];
  if (!isChunkIntact(chunk)) return entries;
  let at = first;
  for (let number = 0; number < count; number += 1) {
    at += reader.varint();
    entries.push({ at, value: reader.value() });
  }
  return entries;
}

export function rollupEntries(chunk: Uint8Array): Rollup[] {
  const { count, first } = headerOf(chunk);
  const reader = new ValueReader(chunk, HEADER_BYTES);
  const entries: Rollup[] = [];
  if (!isChunkIntact(chunk)) return entries;
  let at = first;
  for (let number = 0; number < count; number += 1) {
    at += reader.varint();
    entries.push(readRollup(reader, at));
  }
  return entries;
}

/** One chunk while entries are added to it. */
export class ChunkBuilder {
  #bytes: Uint8Array<ArrayBuffer>;
  #end: number;
  #view: DataView;
  /** For readings, how many stand in the minute of the last; for roll-ups, where the last entry begins. */
  #mark: number;
  #count: number;
  readonly clock: number;
  #first: number;
  #last: number;

  /** Goes on with a chunk of this clock, or begins one. */
  constructor(clock: number, chunk?: Uint8Array) {
    this.#bytes = new Uint8Array(CHUNK_BYTES_MAX + ENTRY_BYTES_MAX);
    this.#view = viewOf(this.#bytes);
    const held = chunk !== undefined && isChunkIntact(chunk) ? chunk : undefined;
    const { count, first, last } = held === undefined ? { count: 0, first: 0, last: -1 } : headerOf(held);
    this.clock = clock;
    this.#count = count;
    this.#first = first;
    this.#last = last;
    this.#end = HEADER_BYTES;
    this.#mark = 0;
    if (held === undefined) return;
    this.#reserve(held.length);
    this.#bytes.set(held);
    this.#end = held.length;
    this.#mark = this.#view.getUint16(16, true);
  }

  get isFull(): boolean {
    return this.#end >= CHUNK_BYTES_MAX;
  }
  get sizeBytes(): number {
    return this.#end;
  }
  get isEmpty(): boolean {
    return this.#count === 0;
  }
  get first(): number {
    return this.#first;
  }
  get last(): number {
    return this.#last;
  }

  /** Readings of the last one's minute, over all chunks since it began. */
  get burst(): number {
    return this.#mark;
  }

  addRaw(entry: RawEntry, burst: number): void {
    if (entry.at < this.#last) {
      const entries = rawEntries(this.chunk());
      entries.splice(entries.findLastIndex(({ at }) => at <= entry.at) + 1, 0, entry);
      this.#clear();
      for (const one of entries) this.addRaw(one, burst);
      return;
    }
    this.#reserve(this.#end + ENTRY_BYTES_MAX);
    this.#step(entry.at);
    this.#end = writeValue(this.#bytes, this.#end, entry.value);
    this.#mark = Math.min(burst, 0xffff);
  }

  addRollup(entry: Rollup): void {
    if (entry.at < this.#last) {
      const entries = rollupEntries(this.chunk());
      const same = entries.find(({ at }) => at === entry.at);
      if (same === undefined) entries.splice(entries.findLastIndex(({ at }) => at < entry.at) + 1, 0, entry);
      else mergeRollup(same, entry);
      this.#clear();
      for (const one of entries) this.addRollup(one);
      return;
    }
    this.#reserve(this.#end + ENTRY_BYTES_MAX);
    let rollup = entry;
    if (entry.at === this.#last && this.#count > 0) {
      const reader = new ValueReader(this.#bytes, this.#mark);
      reader.varint();
      const held = readRollup(reader, entry.at);
      mergeRollup(held, entry);
      rollup = held;
      // Its step in time stays as it is.
      const body = new ValueReader(this.#bytes, this.#mark);
      body.varint();
      this.#end = writeRollup(this.#bytes, body.at, rollup);
      return;
    }
    this.#mark = this.#end;
    this.#step(entry.at);
    this.#end = writeRollup(this.#bytes, this.#end, rollup);
  }

  /** The chunk as it is kept. */
  chunk(): Uint8Array<ArrayBuffer> {
    this.#view.setUint8(0, FORMAT);
    this.#view.setUint16(2, this.#count, true);
    this.#view.setUint32(4, this.clock, true);
    this.#view.setUint32(8, this.#first, true);
    this.#view.setUint32(12, Math.max(this.#last, 0), true);
    this.#view.setUint16(16, this.#mark, true);
    const chunk = this.#bytes.slice(0, this.#end);
    viewOf(chunk).setUint16(CRC_AT, checksumOf(chunk), true);
    return chunk;
  }

  #step(at: number): void {
    if (this.#count === 0) this.#first = at;
    this.#end = writeVarint(this.#bytes, this.#end, this.#count === 0 ? 0 : at - this.#last);
    this.#last = at;
    this.#count += 1;
  }

  #clear(): void {
    this.#count = 0;
    this.#last = -1;
    this.#end = HEADER_BYTES;
  }

  #reserve(length: number): void {
    if (length <= this.#bytes.length) return;
    const larger = new Uint8Array(length * 2);
    larger.set(this.#bytes.subarray(0, this.#end));
    this.#bytes = larger;
    this.#view = viewOf(larger);
  }
}

/** Adds what `other` counted to `into`; both are of one minute or hour. */
export function mergeRollup(into: Rollup, other: Rollup): void {
  if (other.lastMs >= into.lastMs) {
    into.lastMs = other.lastMs;
    into.last = other.last;
  }
  into.count += other.count;
  into.sum += other.sum;
  if (other.min < into.min) into.min = other.min;
  if (other.max > into.max) into.max = other.max;
}

/** Adds one reading to the minute or hour that it is of. */
export function addToRollup(into: Rollup, lastMs: number, value: number): void {
  if (lastMs >= into.lastMs) {
    into.lastMs = lastMs;
    into.last = value;
  }
  into.count += 1;
  into.sum += value;
  if (value < into.min) into.min = value;
  if (value > into.max) into.max = value;
}

function readRollup(reader: ValueReader, at: number): Rollup {
  const count = reader.varint();
  const lastMs = reader.varint();
  const last = reader.value();
  if (count === 1) return { at, count, lastMs, min: last, max: last, sum: last, last };
  return { at, count, lastMs, last, min: reader.value(), max: reader.value(), sum: reader.value() };
}

function writeRollup(bytes: Uint8Array, at: number, rollup: Rollup): number {
  let end = writeVarint(bytes, at, rollup.count);
  end = writeVarint(bytes, end, rollup.lastMs);
  end = writeValue(bytes, end, rollup.last);
  if (rollup.count === 1) return end;
  end = writeValue(bytes, end, rollup.min);
  end = writeValue(bytes, end, rollup.max);
  return writeValue(bytes, end, rollup.sum);
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
