/** Reads a range of one series from all its chunks, in order. Damage throws STATE_CORRUPT. */

import type { StateReader } from "../state-store.ts";
import {
  addToRollup,
  headerOf,
  isChunkIntact,
  mergeRollup,
  type Rollup,
  rawColumns,
  rawEntries,
  rollupEntries,
} from "./chunk.ts";
import { Corrections } from "./clocks.ts";
import { historyDamaged } from "./damage.ts";
import { oldBounds, oldReadings, oldRollups } from "./format1.ts";
import { describePeriod, FILE_PREFIX } from "./periods.ts";
import { type Points, recentPoints } from "./read-recent.ts";
import {
  AS_MINUTES,
  digitsOf,
  endOf,
  fullKey,
  fullPrefix,
  HOURS,
  MINUTES,
  openKey,
  placeOf,
  RAW,
  READINGS_OF,
  type Resolution,
  SPAN_MAX,
  type Span,
  STREAM_OF,
  type Stream,
} from "./streams.ts";

/** A chunk, and the true time that its entries span. */
interface Found extends Span {
  readonly clock: number;
  /** True time of the start of the chunk's span. */
  readonly startMs: number;
  readonly chunk: Uint8Array;
}

export interface RawPoint {
  readonly timeMs: number;
  readonly value: number;
}

export interface RollupPoint {
  /** Start of the minute or hour. */
  readonly timeMs: number;
  readonly count: number;
  readonly min: number;
  readonly max: number;
  readonly sum: number;
  readonly last: number;
}

/** Reader of one series for one query; it does not see later changes. */
export class SeriesReader {
  readonly #reader: StateReader;
  readonly #series: string;
  readonly #corrections: Corrections;
  readonly #growing = new Map<Stream, Found[]>();
  /** The last search for each stream's spans. It also answers for the parts of its range. */
  readonly #searched = new Map<Stream, Span & { readonly numbers: readonly number[] }>();
  readonly #recent: readonly Points[];
  readonly #onlyClock: number | undefined;

  /** With `onlyClock`, raw() yields only the readings that this clock has timed. */
  constructor(reader: StateReader, series: string, onlyClock?: number) {
    this.#onlyClock = onlyClock;
    this.#reader = reader;
    this.#series = series;
    this.#corrections = new Corrections(reader);
    this.#recent = recentPoints(reader, series, this.#corrections, onlyClock);
  }

  /** The spans of a range that may hold something, oldest first, cut to it. */
  *spans(resolution: Resolution, range: Span): Generator<Span> {
    const { spanMs } = STREAM_OF[resolution];
    const numbers = new Set<number>();
    for (const { fromMs, toMs } of this.#held(resolution, range)) {
      const last = Math.ceil(Math.min(toMs, range.toMs) / spanMs) - 1;
      for (let at = Math.floor(Math.max(fromMs, range.fromMs, 0) / spanMs); at <= last; at += 1)
        numbers.add(at);
    }
    for (const at of [...numbers].sort((a, b) => a - b))
      yield { fromMs: Math.max(at * spanMs, range.fromMs), toMs: Math.min((at + 1) * spanMs, range.toMs) };
  }

  /** Readings of a span, oldest first; of equal times the first that came. */
  *raw(span: Span): Generator<RawPoint> {
    const found = this.#readings("raw", span).sort((a, b) => a.fromMs - b.fromMs);
    let held: RawPoint[] = this.#onlyClock ? [] : oldReadings(this.#reader, this.#series, span);
    for (let number = -1; number < found.length; number += 1) {
      const one = found[number];
      if (one !== undefined) {
        const points = one.read();
        held = held.length === 0 ? points : [...held, ...points].sort((a, b) => a.timeMs - b.timeMs);
      }
      // What is before the next chunk is complete.
      const nextMs = found[number + 1]?.fromMs ?? Number.POSITIVE_INFINITY;
      let count = 0;
      while (count < held.length && (held[count] as RawPoint).timeMs < nextMs) count += 1;
      for (const point of held.slice(0, count))
        if (point.timeMs >= span.fromMs && point.timeMs < span.toMs) yield point;
      held = held.slice(count);
    }
  }

  /** Minutes or hours that begin in the span. */
  rollups(resolution: "minute" | "hour", span: Span): RollupPoint[] {
    const { unitMs } = STREAM_OF[resolution];
    return this.units(resolution, span).map(({ at, count, min, max, sum, last }) => ({
      timeMs: at * unitMs,
      count,
      min,
      max,
      sum,
      last,
    }));
  }

  /** The same as they are kept, numbered from 1970. */
  units(resolution: "minute" | "hour", span: Span): Rollup[] {
    const stream = STREAM_OF[resolution];
    const { unitMs } = stream;
    const sums = new Sums(unitMs, span);
    for (const rollup of oldRollups(this.#reader, this.#series, { ...span, resolution }))
      sums.add(rollup, rollup.at * unitMs);
    const wide = { fromMs: span.fromMs, toMs: span.toMs + unitMs };
    for (const points of this.#readings(resolution, wide))
      for (const { timeMs, value } of points.read()) sums.addReading(timeMs, value);
    const known = resolution === "hour" ? this.#addFiner(sums, wide) : new Set<string>();
    for (const { chunk, startMs, clock } of this.#find(stream, wide))
      for (const rollup of rollupEntries(chunk)) {
        const fromMs = startMs + rollup.at * unitMs;
        if (known.size === 0 || !known.has(`${clock} ${fromMs}`)) sums.add(rollup, fromMs);
      }
    return sums.sorted();
  }

  /**
   * Hours of a clock that was put right are not those of the day: they are added up from its minutes, as long
   * as these are kept. Returns the hours, by their clock and true start, that this has dealt with.
   */
  #addFiner(sums: Sums, span: Span): Set<string> {
    const known = new Set<string>();
    const add = ({ startMs, clock }: Found, rollup: Rollup, fromMs: number): void => {
      sums.add(rollup, fromMs);
      known.add(`${clock} ${fromMs - ((fromMs - startMs) % HOURS.unitMs)}`);
    };
    if (this.#corrections.values.every((offMs) => offMs === 0)) return known;
    const isCorrected = ({ clock }: Found): boolean => this.#corrections.of(clock) !== 0;
    for (const one of this.#full(AS_MINUTES, span).filter(isCorrected))
      for (const { at, value } of rawEntries(one.chunk))
        if (Number.isFinite(value)) add(one, single(value), one.startMs + at);
    for (const one of this.#find(MINUTES, span).filter(isCorrected))
      for (const rollup of rollupEntries(one.chunk))
        add(one, rollup, one.startMs + rollup.at * MINUTES.unitMs);
    return known;
  }

  /** Returns the readings that answer for the resolution, because no roll-up counts them. */
  #readings(resolution: Resolution, span: Span): Points[] {
    const full = READINGS_OF[resolution].flatMap((stream) => this.#full(stream, span));
    const chunks = [...full, ...this.#open(RAW)].filter(({ clock }) => clock === (this.#onlyClock ?? clock));
    return [...chunks.map((chunk) => pointsOf(chunk, span)), ...this.#recent].filter((one) =>
      isWithin(one, span),
    );
  }

  #find(stream: Stream, span: Span): Found[] {
    return [...this.#full(stream, span), ...this.#open(stream)].filter((one) => isWithin(one, span));
  }

  #full(stream: Stream, range: Span): Found[] {
    const found = this.#numbers(stream, range).flatMap((span) => {
      const from = fullKey(stream, span, this.#series);
      return [...this.#reader.range({ from, to: endOf(from) })].map(([, chunk]) =>
        this.#place(stream, span, chunk),
      );
    });
    return found.filter((one) => isWithin(one, range));
  }

  #open(stream: Stream): Found[] {
    const known = this.#growing.get(stream);
    if (known !== undefined) return known;
    const from = openKey(stream, this.#series);
    const found = [...this.#reader.range({ from, to: endOf(from) })].map(([key, chunk]) =>
      this.#place(stream, placeOf(key)?.span ?? 0, chunk),
    );
    this.#growing.set(stream, found);
    return found;
  }

  /** Returns the spans of the stream that some series has in the range, by any of the clocks. */
  #numbers(stream: Stream, { fromMs, toMs }: Span): readonly number[] {
    const known = this.#searched.get(stream);
    if (known !== undefined && known.fromMs <= fromMs && known.toMs >= toMs) {
      const { spanMs } = stream;
      return known.numbers.filter((span) =>
        this.#corrections.values.some(
          (offMs) => span * spanMs + offMs < toMs && (span + 1) * spanMs + offMs > fromMs,
        ),
      );
    }
    const numbers = this.#search(stream, { fromMs, toMs });
    this.#searched.set(stream, { fromMs, toMs, numbers });
    return numbers;
  }

  /** Gaps of years cost nothing, and clocks with similar corrections cost little. */
  #search(stream: Stream, { fromMs, toMs }: Span): number[] {
    const prefix = fullPrefix(stream);
    const files = `${FILE_PREFIX}${stream.letter}/`;
    const numbers = new Set<number>();
    let next = 0;
    for (const offMs of this.#corrections.values.toSorted((a, b) => b - a)) {
      const last = Math.min(SPAN_MAX, Math.floor((toMs - 1 - offMs) / stream.spanMs));
      next = Math.max(next, Math.floor((fromMs - offMs) / stream.spanMs));
      if (next > last) continue;
      for (const [key] of this.#reader.range({
        from: files + digitsOf(next),
        to: files + digitsOf(last + 1),
      }))
        numbers.add(Number.parseInt(key.slice(files.length), 36));
      while (next <= last) {
        const range = {
          from: prefix + digitsOf(next),
          to: prefix + digitsOf(last + 1),
          limit: 1,
          withoutFiles: true,
        };
        const [first] = this.#reader.range(range);
        const span = first && placeOf(first[0])?.span;
        if (span !== undefined) numbers.add(span);
        next = (span ?? last) + 1;
      }
    }
    return [...numbers].sort((a, b) => a - b);
  }

  #place({ letter, unitMs, spanMs }: Stream, span: number, chunk: Uint8Array): Found {
    if (!isChunkIntact(chunk))
      throw historyDamaged(
        `the ${describePeriod(`${letter}/${digitsOf(span)}`, this.#series)} fail their checksum`,
      );
    const { clock, first, last } = headerOf(chunk);
    const startMs = span * spanMs + this.#corrections.of(clock);
    return { clock, startMs, fromMs: startMs + first * unitMs, toMs: startMs + (last + 1) * unitMs, chunk };
  }

  /** Spans of time in which the series may have something of the range. */
  *#held(resolution: Resolution, range: Span): Generator<Span> {
    // What ends a minute or hour of the range may stand behind it.
    const wide = { fromMs: range.fromMs, toMs: range.toMs + HOURS.unitMs };
    const rollups = resolution === "raw" ? [] : [STREAM_OF[resolution]];
    const spanFrom = (fromMs: number, { spanMs }: Stream): Span => ({ fromMs, toMs: fromMs + spanMs });
    for (const stream of [RAW, ...rollups])
      for (const { startMs } of this.#open(stream)) yield spanFrom(startMs, stream);
    for (const stream of [...READINGS_OF[resolution], ...rollups])
      for (const span of this.#numbers(stream, wide))
        for (const offMs of this.#corrections.values) yield spanFrom(span * stream.spanMs + offMs, stream);
    for (const { fromMs, toMs } of this.#recent) yield { fromMs: fromMs - HOURS.unitMs, toMs };
    const old = oldBounds(this.#reader, resolution);
    if (old !== undefined) yield old;
  }
}

/** Only the readings within the span are read. */
function pointsOf({ fromMs, toMs, startMs, chunk }: Found, span: Span): Points {
  const read = (): RawPoint[] => {
    const [times, values] = rawColumns(chunk);
    const points: RawPoint[] = [];
    for (let index = 0; index < times.length; index += 1) {
      const timeMs = startMs + (times[index] as number);
      if (timeMs >= span.fromMs && timeMs < span.toMs)
        points.push({ timeMs, value: values[index] as number });
    }
    return points;
  };
  return { fromMs, toMs, read };
}

function isWithin(found: Span, { fromMs, toMs }: Span): boolean {
  return found.fromMs < toMs && found.toMs > fromMs;
}

function single(value: number): Rollup {
  return { at: 0, count: 1, lastMs: 0, min: value, max: value, sum: value, last: value };
}

/** Adds up what begins in a span by minute or hour. */
class Sums {
  readonly #unitMs: number;
  readonly #span: Span;
  readonly #units = new Map<number, Rollup>();

  constructor(unitMs: number, span: Span) {
    this.#unitMs = unitMs;
    this.#span = span;
  }

  addReading(timeMs: number, value: number): void {
    if (!Number.isFinite(value)) return;
    const held = this.#units.get(Math.floor(timeMs / this.#unitMs));
    if (held === undefined) this.add(single(value), timeMs);
    else addToRollup(held, timeMs - held.at * this.#unitMs, value);
  }

  /**
   * `startMs` is where the roll-up's minute or hour began by its clock; it counts where its last reading
   * truly belongs.
   */
  add(rollup: Rollup, startMs: number): void {
    const lastMs = startMs + rollup.lastMs;
    const at = Math.floor(lastMs / this.#unitMs);
    const unitStartMs = at * this.#unitMs;
    if (unitStartMs < this.#span.fromMs || unitStartMs >= this.#span.toMs || rollup.count === 0) return;
    const { count, min, max, sum, last } = rollup;
    const own = { at, count, lastMs: lastMs - unitStartMs, min, max, sum, last };
    const held = this.#units.get(at);
    if (held === undefined) this.#units.set(at, own);
    else mergeRollup(held, own);
  }

  sorted(): Rollup[] {
    return [...this.#units.values()].sort((a, b) => a.at - b.at);
  }
}
