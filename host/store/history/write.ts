/** Adds readings of one series to its chunks, and rolls up the ones that are full. */
import type { StateTransaction } from "../state-store.ts";
import { addToRollup, headerOf, type Rollup } from "./chunk.ts";
import { ChunkBuilder } from "./chunk-builder.ts";
import { correctionOf } from "./clocks.ts";
import {
  AS_HOURS,
  DAY_MS,
  digitsOf,
  fullKey,
  HOURS,
  isStateSeries,
  MINUTE_MS,
  MINUTES,
  openKey,
  type Place,
  RAW,
  type Stream,
  streamOf,
} from "./streams.ts";

/** Raw readings of one series in one minute; further ones go into the roll-ups only. */
export const RAW_READINGS_PER_MINUTE_MAX = 6_000;
/** A growing chunk is written again at each merge, so it stays small. A day has 1,440 minutes. */
const GROWING_MAX = { readings: 1500, rollups: 192 };
/** LMDB would give a larger one a whole page. */
const GROWING_BYTES_MAX = 1900;
/** With more readings than this in its last minute, a series keeps a growing chunk, which counts them. */
const BURST_MIN = 100;
/** Up to this many readings of a clock that was briefly wrong are kept in the place of their roll-ups. */
const SHIFTED_MAX = 120;

/** Gets the number of a metric's readings that are only in the roll-ups, because their minute was full. */
export type OnRawFull = (device: string, metric: string, count: number) => void;

interface Timed {
  readonly timeMs: number;
  readonly value: number;
}

interface Writing {
  readonly transaction: StateTransaction;
  readonly series: string;
  /** Number of the clock that gave the times. */
  readonly clock: number;
}

/** `readings` in the order of time. Returns how many the raw stream had no room for. */
export function writeSeries(writing: Writing, readings: readonly Timed[]): number {
  const writer = new StreamWriter(writing, RAW);
  const left: Timed[] = [];
  // A state would stay wrong if its last change were left out.
  const burstStep = isStateSeries(writing.series) ? 0 : 1;
  for (const reading of readings) {
    const span = Math.floor(reading.timeMs / DAY_MS);
    const at = Math.floor(reading.timeMs) - span * DAY_MS;
    const { last, burst } = writer.at(span);
    const minute = Math.floor(at / MINUTE_MS);
    const newest = Math.floor(last / MINUTE_MS);
    const before = minute > newest ? 0 : burst;
    if (minute >= newest && before >= RAW_READINGS_PER_MINUTE_MAX) left.push(reading);
    else writer.at(span).addRaw({ at, value: reading.value }, minute < newest ? before : before + burstStep);
  }
  writer.finish();
  rollUp(writing, left, [MINUTES, HOURS]);
  return left.length;
}

/** Moves the entries of a growing chunk to full ones, and writes the roll-ups that they do not stand for. */
export function closeChunk(transaction: StateTransaction, place: Place, builder: ChunkBuilder): void {
  const { span, series } = place;
  const chunks = builder.chunks();
  let stream = place.stream;
  if (stream === RAW) {
    const readings = builder.readings.map(({ at, value }) => ({ timeMs: span * DAY_MS + at, value }));
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    // The hours of a clock that was put right are not those of the day, and a roll-up cannot be divided.
    const isShifted =
      readings.length <= SHIFTED_MAX &&
      Math.abs(correctionOf(transaction, builder.clock)) % HOURS.unitMs >= MINUTE_MS;
    stream = isStateSeries(series) || isShifted ? AS_HOURS : streamOf(readings, bytes);
    const missing = { raw: [MINUTES, HOURS], minute: [HOURS], hour: [] }[stream.keptAs];
    rollUp({ transaction, series, clock: builder.clock }, readings, missing);
  }
  putChunks(transaction, fullKey(stream, span, series), chunks);
}

export function keepFull(transaction: StateTransaction, prefix: string, builder: ChunkBuilder): void {
  putChunks(transaction, prefix, builder.chunks());
}

function putChunks(transaction: StateTransaction, prefix: string, chunks: readonly Uint8Array[]): void {
  for (const chunk of chunks) {
    let key = prefix + headerOf(chunk).first.toString(36);
    // Two chunks of a span may begin at the same time.
    while (transaction.get(key) !== undefined) key += ".";
    transaction.put(key, chunk);
  }
}

/** Adds readings to roll-ups, without NaN and infinities, which would spoil a sum for good. */
export function rollUp(writing: Writing, readings: readonly Timed[], streams: readonly Stream[]): void {
  const finite = readings.filter(({ value }) => Number.isFinite(value));
  if (finite.length === 0) return;
  for (const stream of streams) writeRollups(writing, stream, rollupsOf(finite, stream.unitMs));
}

/** Adds roll-ups, each with the number of its minute or hour since 1970. */
export function writeRollups(
  writing: Writing,
  stream: Stream,
  rollups: readonly { readonly unit: number; readonly rollup: Rollup }[],
): void {
  const units = stream.spanMs / stream.unitMs;
  const writer = new StreamWriter(writing, stream);
  for (const { unit, rollup } of rollups)
    writer.at(Math.floor(unit / units)).addRollup({ ...rollup, at: unit % units });
  writer.finish();
}

function rollupsOf(readings: readonly Timed[], unitMs: number): { unit: number; rollup: Rollup }[] {
  const rollups: { unit: number; rollup: Rollup }[] = [];
  for (const { timeMs, value } of readings) {
    const unit = Math.floor(timeMs / unitMs);
    const lastMs = timeMs - unit * unitMs;
    const newest = rollups.at(-1);
    if (newest?.unit === unit) addToRollup(newest.rollup, lastMs, value);
    else
      rollups.push({
        unit,
        rollup: { at: 0, count: 1, lastMs, min: value, max: value, sum: value, last: value },
      });
  }
  return rollups;
}

/** The chunks of one stream that grow: mostly one, more while a device sends what it kept for days. */
class StreamWriter {
  readonly #writing: Writing;
  readonly #stream: Stream;
  readonly #prefix: string;
  #span = -1;
  #builder: ChunkBuilder | undefined;

  constructor(writing: Writing, stream: Stream) {
    this.#writing = writing;
    this.#stream = stream;
    this.#prefix = openKey(stream, writing.series);
  }

  /** Returns the span's growing chunk. */
  at(span: number): ChunkBuilder {
    if (this.#builder === undefined || span !== this.#span) {
      this.finish();
      this.#span = span;
      this.#builder = this.#open(span);
    }
    return this.#builder;
  }

  finish(): void {
    const { transaction } = this.#writing;
    const [builder, key] = [this.#builder, this.#prefix + digitsOf(this.#span)];
    this.#builder = undefined;
    if (builder === undefined || builder.count === 0) return;
    const countMax = GROWING_MAX[this.#stream === RAW ? "readings" : "rollups"];
    const chunk = builder.count > countMax ? undefined : builder.chunk();
    if (chunk !== undefined && chunk.length <= GROWING_BYTES_MAX) return transaction.put(key, chunk);
    if (builder.burst > BURST_MIN) transaction.put(key, builder.splitOffLast().chunk());
    else transaction.delete(key);
    this.#settle(this.#span, builder);
  }

  #read(chunk: Uint8Array): ChunkBuilder {
    return new ChunkBuilder(headerOf(chunk).clock).addChunk(chunk, this.#stream);
  }

  #open(span: number): ChunkBuilder {
    const { transaction, clock } = this.#writing;
    const chunk = transaction.get(this.#prefix + digitsOf(span));
    if (chunk === undefined) this.#settleOlder(span);
    else if (headerOf(chunk).clock === clock) return this.#read(chunk);
    else this.#settle(span, this.#read(chunk));
    return new ChunkBuilder(clock);
  }

  #settleOlder(span: number): void {
    const { transaction } = this.#writing;
    const older = transaction.range({ from: this.#prefix, to: this.#prefix + digitsOf(span) });
    for (const [key, chunk] of older) {
      this.#settle(Number.parseInt(key.slice(this.#prefix.length), 36), this.#read(chunk));
      transaction.delete(key);
    }
  }

  #settle(span: number, builder: ChunkBuilder): void {
    const { transaction, series } = this.#writing;
    closeChunk(transaction, { stream: this.#stream, span, series }, builder);
  }
}
