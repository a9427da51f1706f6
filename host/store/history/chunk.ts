/**
 * A chunk holds some readings or roll-ups of one series, oldest first. Its header is little-endian.
 *
 *   0 format u8    1 reserved u8    2 count u16    4 clock u32    8 first u32    12 last u32
 *  16 burst u16 (chunk-builder.ts); for roll-ups in rows, the position of the last one
 *  18 the lower half of the CRC-32 of all other bytes, u16
 *  20 format 2: one column (columns.ts) for each field of the entries
 *     format 1: rows of varints and values (values.ts), as version 0.3.0 stored them; also an empty chunk
 *       a reading: time since the one before, value
 *       a roll-up: units since the one before, count, lastMs, last, and min, max and sum if count is above 1
 *     format 3: readings with the times of other chunks (files/shared-times.ts)
 *       the number of parts; for each, the times to skip, the times to take, and the bytes of a column of times,
 *       as varints, and then that column; at last the column of the values
 *
 * `first` and `last` count from the start of the chunk's span: milliseconds for readings, and minutes or
 * hours for roll-ups. `clock` names the clock that gave the times (clocks.ts).
 */

import { concat, viewOf } from "../../../protocols/bytes.ts";
import { crc32 } from "../../../protocols/crc.ts";
import { packColumn, readColumn, readFirstIntegers } from "./columns.ts";
import { ValueReader, varintsOf } from "./values.ts";

const ROWS = 1;
const COLUMNS = 2;
const BORROWING = 3;
const ENTRIES_MAX = 0xffff;
const CRC_AT = 18;
export const HEADER_BYTES = 20;
const ROLLUP_FIELDS = ["at", "count", "lastMs", "min", "max", "sum", "last"] as const;

export interface ChunkHeader {
  readonly count: number;
  readonly clock: number;
  readonly first: number;
  readonly last: number;
  readonly burst: number;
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

export type Entries = readonly RawEntry[] | readonly Rollup[];

/** A run of times within the column of another chunk. */
export interface TimesPart {
  readonly column: Uint8Array;
  readonly skip: number;
  readonly count: number;
}

export function borrowsTimes(chunk: Uint8Array): boolean {
  return chunk[0] === BORROWING;
}

export function isInRows(chunk: Uint8Array): boolean {
  return chunk[0] === ROWS;
}

export function headerOf(chunk: Uint8Array): ChunkHeader {
  const view = viewOf(chunk);
  if (chunk.length < HEADER_BYTES || (chunk[0] !== ROWS && chunk[0] !== COLUMNS && chunk[0] !== BORROWING))
    return { count: 0, clock: 0, first: 0, last: -1, burst: 0 };
  return {
    count: view.getUint16(2, true),
    clock: view.getUint32(4, true),
    first: view.getUint32(8, true),
    last: view.getUint32(12, true),
    burst: view.getUint16(16, true),
  };
}

/** To writers a damaged chunk has no entries, so that new readings are stored. Readers (read.ts) throw. */
export function isChunkIntact(chunk: Uint8Array): boolean {
  return chunk.length >= HEADER_BYTES && viewOf(chunk).getUint16(CRC_AT, true) === checksumOf(chunk);
}

function checksumOf(chunk: Uint8Array): number {
  return crc32(chunk.subarray(HEADER_BYTES), crc32(chunk.subarray(0, CRC_AT))) & 0xffff;
}

/** Returns the times and the values of an intact chunk of readings. */
export function rawColumns(chunk: Uint8Array): readonly [times: number[], values: number[]] {
  const { count, first } = headerOf(chunk);
  const reader = new ValueReader(chunk, HEADER_BYTES);
  const [times, values]: [number[], number[]] = [[], []];
  if (count === 0) return [times, values];
  if (!isInRows(chunk)) return [readTimes(reader, count), readColumn(reader, count)];
  for (let at = first; times.length < count;) {
    at += reader.varint();
    times.push(at);
    values.push(reader.value());
  }
  return [times, values];
}

/** Returns the times of an intact chunk of readings that is not in rows, and the bytes that they take. */
export function splitReadings(chunk: Uint8Array): { readonly times: number[]; readonly timeBytes: number } {
  const reader = new ValueReader(chunk, HEADER_BYTES);
  const times = readTimes(reader, headerOf(chunk).count);
  return { times, timeBytes: reader.at - HEADER_BYTES };
}

/** Returns the chunk with these parts in the place of its times, which take `timeBytes`. */
export function borrowingChunk(
  chunk: Uint8Array,
  parts: readonly TimesPart[],
  timeBytes: number,
): Uint8Array {
  const joined = concat([
    chunk.subarray(0, HEADER_BYTES),
    varintsOf([parts.length]),
    ...parts.flatMap(({ skip, count, column }) => [varintsOf([skip, count, column.length]), column]),
    chunk.subarray(HEADER_BYTES + timeBytes),
  ]);
  joined[0] = BORROWING;
  viewOf(joined).setUint16(CRC_AT, checksumOf(joined), true);
  return joined;
}

/** Reads the numbers that come before a part's column. */
export function readTimesPart(reader: ValueReader): Record<"skip" | "count" | "bytes", number> {
  return { skip: reader.varint(), count: reader.varint(), bytes: reader.varint() };
}

function readTimes(reader: ValueReader, total: number): number[] {
  if (!borrowsTimes(reader.bytes)) return readColumn(reader, total);
  const times = new Array<number>(total);
  let found = 0;
  for (let parts = reader.varint(); parts > 0; parts -= 1) {
    const { skip, count, bytes } = readTimesPart(reader);
    if (count === 0 || skip + count > ENTRIES_MAX || found + count > total) break;
    const lent = readFirstIntegers(new ValueReader(reader.bytes, reader.at), skip + count);
    for (let index = 0; index < count; index += 1) times[found + index] = lent[skip + index] as number;
    found += count;
    reader.at += bytes;
  }
  if (found < total) throw new RangeError("A chunk of history lacks some of its times.");
  return times;
}

export function rawEntries(chunk: Uint8Array): RawEntry[] {
  if (!isChunkIntact(chunk)) return [];
  const [times, values] = rawColumns(chunk);
  return times.map((at, index) => ({ at, value: values[index] as number }));
}

export function rollupEntries(chunk: Uint8Array): Rollup[] {
  const { count, first } = headerOf(chunk);
  const reader = new ValueReader(chunk, HEADER_BYTES);
  const entries: Rollup[] = [];
  if (count === 0 || !isChunkIntact(chunk)) return entries;
  if (!isInRows(chunk)) {
    const [times = [], counts, lastMs, min, max, sum, last] = ROLLUP_FIELDS.map(() =>
      readColumn(reader, count),
    );
    return times.map(
      (at, index) =>
        ({
          at,
          count: counts?.[index],
          lastMs: lastMs?.[index],
          min: min?.[index],
          max: max?.[index],
          sum: sum?.[index],
          last: last?.[index],
        }) as Rollup,
    );
  }
  let at = first;
  for (let number = 0; number < count; number += 1) {
    at += reader.varint();
    entries.push(readRollup(reader, at));
  }
  return entries;
}

/** The entries are sorted, and there are at most 65,535. */
export function encodeChunk(
  entries: Entries,
  { clock, burst }: Pick<ChunkHeader, "clock" | "burst">,
): Uint8Array<ArrayBuffer> {
  const isEmpty = entries.length === 0;
  const parts = isEmpty ? [] : columnsOf(entries).map((column) => packColumn(column).slice());
  const chunk = concat([new Uint8Array(HEADER_BYTES), ...parts]);
  const view = viewOf(chunk);
  view.setUint8(0, isEmpty ? ROWS : COLUMNS);
  view.setUint16(2, entries.length, true);
  view.setUint32(4, clock, true);
  view.setUint32(8, entries[0]?.at ?? 0, true);
  view.setUint32(12, entries.at(-1)?.at ?? 0, true);
  view.setUint16(16, burst, true);
  view.setUint16(CRC_AT, checksumOf(chunk), true);
  return chunk;
}

function areReadings(entries: Entries): entries is readonly RawEntry[] {
  return entries[0] === undefined || "value" in entries[0];
}

function columnsOf(entries: Entries): number[][] {
  if (areReadings(entries))
    return [entries.map(({ at }) => Math.floor(at)), entries.map(({ value }) => value)];
  return ROLLUP_FIELDS.map((field) => entries.map((entry) => entry[field]));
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
