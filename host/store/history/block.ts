/**
 * A block holds the readings that one device sent between two checkpoints, in the order of their arrival. It
 * is a list of entries, followed by their CRC-32 (little-endian). Each entry begins with one byte:
 *
 *   0 to 5   a value (values.ts) of the current metric; the next metric then becomes the current one
 *   6        a new metric, which becomes the current one: length and text of its escaped name
 *   7        the number of the metric that becomes the current one
 *   8, 9     milliseconds by which the time moves forwards or backwards; metric 0 becomes the current one
 *   10       the number of the clock that gives the times from here on (clocks.ts)
 *
 * Numbers are varints. A device that always sends the same metrics needs one time and the bare values.
 *
 * A saved block may be packed instead. It then begins with 11, and has for each series: the length and text
 * of its name, its clock, its count, and the length and bytes of two columns (columns.ts) with its times and
 * its values. Times of length 0 are those of the series before.
 */

import { crc32 } from "../../../protocols/crc.ts";
import { packColumn, readColumn } from "./columns.ts";
import { escapedMetric } from "./streams.ts";
import { VALUE_BYTES_MAX, ValueReader, writeValue, writeVarint } from "./values.ts";

const NEW_METRIC = 6;
const METRIC = 7;
const LATER = 8;
const EARLIER = 9;
const CLOCK = 10;
const PACKED = 11;
const CRC_BYTES = 4;
/** A value, and a clock, a time and a metric's number before it. */
const READING_BYTES_MAX = 4 * VALUE_BYTES_MAX;
const FIRST_BYTES = 512;

/** The readings of one metric by one clock, with their times as that clock gave them. */
export interface BlockSeries {
  /** Its escaped name. */
  readonly metric: string;
  readonly clock: number;
  readonly points: { readonly timeMs: number; readonly value: number }[];
}

export class BlockBuilder {
  readonly metrics: string[] = [];
  #bytes = new Uint8Array(FIRST_BYTES);
  #end = 0;
  #metric = 0;
  #timeMs = 0;
  #clock = 0;

  get sizeBytes(): number {
    return this.#end;
  }

  /** `timeMs` is a whole number, and not negative. */
  add(metric: string, clock: number, timeMs: number, value: number): void {
    this.#reserve(READING_BYTES_MAX);
    if (clock !== this.#clock) this.#entry(CLOCK, clock);
    if (timeMs !== this.#timeMs) {
      this.#entry(timeMs > this.#timeMs ? LATER : EARLIER, Math.abs(timeMs - this.#timeMs));
      this.#metric = 0;
    }
    this.#clock = clock;
    this.#timeMs = timeMs;
    if (this.metrics[this.#metric] !== metric) this.#select(metric);
    this.#end = writeValue(this.#bytes, this.#end, value);
    this.#metric += 1;
  }

  block(): Uint8Array {
    this.#reserve(CRC_BYTES);
    const block = this.#bytes.slice(0, this.#end + CRC_BYTES);
    new DataView(block.buffer).setUint32(this.#end, crc32(block.subarray(0, this.#end)), true);
    return block;
  }

  /** Returns the block in columns, unless that is larger. */
  packed(): Uint8Array {
    const [rows, packed] = [this.block(), new BlockBuilder()];
    packed.#reserve(rows.length);
    packed.#numbers(PACKED);
    let before: readonly number[] = [];
    for (const { metric, clock, times, values } of columnsOfBlocks([rows])) {
      packed.#text(metric);
      packed.#numbers(clock, times.length);
      if (times.length === before.length && times.every((ms, at) => ms === before[at])) packed.#numbers(0);
      else packed.#column(times);
      packed.#column(values);
      before = times;
    }
    return packed.sizeBytes < this.sizeBytes ? packed.block() : rows;
  }

  #column(numbers: readonly number[]): void {
    const bytes = packColumn(numbers);
    this.#numbers(bytes.length);
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  #numbers(...numbers: readonly number[]): void {
    this.#reserve(numbers.length * VALUE_BYTES_MAX);
    for (const number of numbers) this.#end = writeVarint(this.#bytes, this.#end, number);
  }

  #select(metric: string): void {
    this.#metric = this.metrics.indexOf(metric);
    if (this.#metric >= 0) return this.#entry(METRIC, this.#metric);
    this.#metric = this.metrics.push(metric) - 1;
    this.#numbers(NEW_METRIC);
    this.#text(escapedMetric(metric));
  }

  #text(name: string): void {
    this.#numbers(name.length);
    this.#reserve(name.length + READING_BYTES_MAX);
    for (let at = 0; at < name.length; at += 1) this.#bytes[this.#end + at] = name.charCodeAt(at);
    this.#end += name.length;
  }

  #entry(kind: number, number: number): void {
    this.#bytes[this.#end] = kind;
    this.#end = writeVarint(this.#bytes, this.#end + 1, number);
  }

  #reserve(bytes: number): void {
    if (this.#end + bytes <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.ceil((this.#end + bytes) * 1.5));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }
}

export function isBlockIntact(block: Uint8Array): boolean {
  const end = block.length - CRC_BYTES;
  if (end < 0) return false;
  return new DataView(block.buffer, block.byteOffset).getUint32(end, true) === crc32(block.subarray(0, end));
}

/**
 * Returns the series of one device's blocks, each in the order of time; readings of one instant stay in the
 * order of their arrival. `only` is the escaped name of the one metric to read. A damaged block has none.
 */
export function seriesOfBlocks(blocks: readonly Uint8Array[], only?: string): BlockSeries[] {
  return columnsOfBlocks(blocks, only).map(({ metric, clock, times, values }) => ({
    metric,
    clock,
    points: times
      .map((timeMs, at) => ({ timeMs, value: values[at] as number }))
      .sort((a, b) => a.timeMs - b.timeMs),
  }));
}

interface Columns extends Omit<BlockSeries, "points"> {
  readonly times: number[];
  readonly values: number[];
}

/** Returns where the readings of a series go, or false if they are not wanted. */
type ColumnsOf = (metric: string, clock: number) => Columns | false;

function columnsOfBlocks(blocks: readonly Uint8Array[], only?: string): Columns[] {
  const found = new Map<string, Columns>();
  const columnsOf: ColumnsOf = (metric, clock) => {
    if (only !== undefined && metric !== only) return false;
    const key = `${clock} ${metric}`;
    const series = found.get(key) ?? { metric, clock, times: [], values: [] };
    found.set(key, series);
    return series;
  };
  for (const block of blocks)
    if (isBlockIntact(block)) (block[0] === PACKED ? readPacked : readRows)(block, columnsOf);
  return [...found.values()];
}

function readPacked(block: Uint8Array, columnsOf: ColumnsOf): void {
  const reader = new ValueReader(block, 1);
  let timesAt = 0;
  let times: readonly number[] | undefined;
  while (reader.at < block.length - CRC_BYTES) {
    const series = columnsOf(reader.text(reader.varint()), reader.varint());
    const [count, timeBytes] = [reader.varint(), reader.varint()];
    if (timeBytes > 0) [timesAt, times] = [reader.at, undefined];
    reader.at += timeBytes;
    const valueBytes = reader.varint();
    if (series) {
      times ??= readColumn(new ValueReader(block, timesAt), count);
      for (const timeMs of times) series.times.push(timeMs);
      for (const value of readColumn(reader, count)) series.values.push(value);
    } else reader.at += valueBytes;
  }
}

function readRows(block: Uint8Array, columnsOf: ColumnsOf): void {
  const reader = new ValueReader(block, 0);
  const names: string[] = [];
  let lists: (Columns | false)[] = [];
  let [metric, timeMs, clock] = [0, 0, 0];
  while (reader.at < block.length - CRC_BYTES) {
    const kind = block[reader.at] as number;
    if (kind < NEW_METRIC) {
      const value = reader.value();
      lists[metric] ??= columnsOf(names[metric] ?? "", clock);
      const series = lists[metric];
      if (series) {
        series.times.push(timeMs);
        series.values.push(value);
      }
      metric += 1;
      continue;
    }
    reader.at += 1;
    const number = reader.varint();
    if (kind === METRIC) metric = number;
    else if (kind === NEW_METRIC) metric = names.push(reader.text(number)) - 1;
    else if (kind === CLOCK) [clock, lists] = [number, []];
    else {
      timeMs += kind === LATER ? number : -number;
      metric = 0;
    }
  }
}
