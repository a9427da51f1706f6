/** Adds readings of one series to its chunks, and rolls up the ones that are full. */
import type { StateTransaction } from "../state-store.ts";
import {
  addToRollup,
  ChunkBuilder,
  headerOf,
  PAGE_CHUNK_BYTES_MAX,
  type Rollup,
  rawEntries,
} from "./chunk.ts";
import {
  DAY_MS,
  digitsOf,
  fullKey,
  HOURS,
  isStateSeries,
  LONE_IN_HOUR,
  MINUTE_MS,
  MINUTES,
  openKey,
  RAW,
  type Stream,
  streamOf,
} from "./streams.ts";

/** Raw readings of one series in one minute; further ones go into the roll-ups only. */
export const RAW_READINGS_PER_MINUTE_MAX = 6_000;

interface Timed {
  readonly timeMs: number;
  readonly value: number;
}

interface Writing {
  readonly transaction: StateTransaction;
  readonly series: string;
  /** Number of the clock that gave the times. */
  readonly clock: number;
  /** So much is written at once that chunks of readings and of minutes may each fill a page. */
  readonly isBulk?: boolean;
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
    else
      writer
        .withRoom(span)
        .addRaw({ at, value: reading.value }, minute < newest ? before : before + burstStep);
  }
  writer.finish();
  rollUp(writing, left, [MINUTES, HOURS]);
  return left.length;
}

/** Moves a chunk that grew to the full ones, and writes the roll-ups that it does not stand for itself. */
export function closeChunk(
  transaction: StateTransaction,
  place: { readonly stream: Stream; readonly span: number; readonly series: string },
  chunk: Uint8Array,
  isBulk = false,
): void {
  const { span, series } = place;
  const { clock } = headerOf(chunk);
  let stream = place.stream;
  if (stream === RAW) {
    const readings = rawEntries(chunk).map(({ at, value }) => ({ timeMs: span * DAY_MS + at, value }));
    stream = isStateSeries(series) ? LONE_IN_HOUR : streamOf(readings.map(({ timeMs }) => timeMs));
    const missing = { raw: [MINUTES, HOURS], minute: [HOURS], hour: [] }[stream.keptAs];
    rollUp({ transaction, series, clock, isBulk }, readings, missing);
  }
  keepFull(transaction, fullKey(stream, span, series), chunk);
}

/** Two chunks of a span may begin at the same time. */
export function keepFull(transaction: StateTransaction, prefix: string, chunk: Uint8Array): void {
  let key = prefix + headerOf(chunk).first.toString(36);
  while (transaction.get(key) !== undefined) key += ".";
  transaction.put(key, chunk);
}

/** Adds readings to roll-ups, without NaN and infinities, which would spoil a sum for good. */
export function rollUp(writing: Writing, readings: readonly Timed[], streams: readonly Stream[]): void {
  const finite = readings.filter(({ value }) => Number.isFinite(value));
  if (finite.length === 0) return;
  for (const stream of streams) {
    const units = stream.spanMs / stream.unitMs;
    const writer = new StreamWriter(writing, stream);
    for (const { unit, rollup } of rollupsOf(finite, stream.unitMs))
      writer.withRoom(Math.floor(unit / units)).addRollup({ ...rollup, at: unit % units });
    writer.finish();
  }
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

  /** The newest chunk of the span; it may be full. */
  at(span: number): ChunkBuilder {
    if (this.#builder === undefined || span !== this.#span) {
      this.finish();
      this.#span = span;
      this.#builder = this.#open(span);
    }
    return this.#builder;
  }

  /**
   * The chunk that takes the span's next entry, which must come: an empty one is not kept, and a full one
   * stands in two places till then.
   */
  withRoom(span: number): ChunkBuilder {
    const builder = this.at(span);
    const fillsPage = this.#writing.isBulk === true && this.#stream !== HOURS;
    if (fillsPage ? builder.sizeBytes < PAGE_CHUNK_BYTES_MAX : !builder.isFull) return builder;
    this.#settle(span, builder.chunk());
    this.#builder = new ChunkBuilder(this.#writing.clock);
    return this.#builder;
  }

  finish(): void {
    if (this.#builder !== undefined && !this.#builder.isEmpty)
      this.#writing.transaction.put(this.#prefix + digitsOf(this.#span), this.#builder.chunk());
    this.#builder = undefined;
  }

  #open(span: number): ChunkBuilder {
    const { transaction, clock } = this.#writing;
    const chunk = transaction.get(this.#prefix + digitsOf(span));
    if (chunk === undefined) this.#settleOlder(span);
    else if (headerOf(chunk).clock === clock) return new ChunkBuilder(clock, chunk);
    else this.#settle(span, chunk);
    return new ChunkBuilder(clock);
  }

  #settleOlder(span: number): void {
    const { transaction } = this.#writing;
    const older = transaction.range({ from: this.#prefix, to: this.#prefix + digitsOf(span) });
    for (const [key, chunk] of older) {
      this.#settle(Number.parseInt(key.slice(this.#prefix.length), 36), chunk);
      transaction.delete(key);
    }
  }

  #settle(span: number, chunk: Uint8Array): void {
    const { transaction, series, isBulk } = this.#writing;
    closeChunk(transaction, { stream: this.#stream, span, series }, chunk, isBulk);
  }
}
