/**
 * Readings by device, metric and time: raw for days, rolled up to minutes for weeks and to hours for years.
 * streams.ts draws where they stand, chunk.ts how.
 *
 * What comes late, after its chunk was full, goes into a new chunk of the same time, and reading adds them
 * up. Times are those of the clock that gave them; what a clock was found to be off is added when they are
 * read (clocks.ts), so that a clock that is put right costs one entry, however much was stored under it.
 *
 * Each call of appendAll() costs a read and a write for each series and stream, however many readings it
 * brings. The gateway therefore adds its readings through recent.ts.
 */
import type { StateReader, StateTransaction } from "../state-store.ts";
import { correctClock, correctionOf } from "./clocks.ts";
import { Expiry, type ExpiryOptions } from "./expiry.ts";
import { type RawPoint, type RollupPoint, SeriesReader } from "./read.ts";
import { DAY_MS, type Resolution, type Span, seriesKey } from "./streams.ts";
import { type OnRawFull, writeSeries } from "./write.ts";

export type { RawPoint, RollupPoint } from "./read.ts";
export type { Resolution } from "./streams.ts";
export { RAW_READINGS_PER_MINUTE_MAX } from "./write.ts";

/** Latest time that a Date takes. */
export const TIME_MS_MAX = 8.64e15;
/** Spans of a stream that one query looks at; beyond them the answer says where to go on. */
export const QUERY_SPANS_MAX = 2_000;
const QUERY_POINTS_DEFAULT = 10_000;
const EXPIRE_KEYS_DEFAULT = 2_000;

export interface Reading {
  readonly device: string;
  readonly metric: string;
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  readonly value: number;
}

/** How long each resolution is kept where nothing else is said. */
export const RETENTION_MS: Readonly<Record<Resolution, number>> = {
  raw: 2 * DAY_MS,
  minute: 30 * DAY_MS,
  hour: 730 * DAY_MS,
};

export interface HistoryOptions {
  readonly retentionMs?: Partial<Record<Resolution, number>>;
  /** Whoever merges batches into this history calls it. */
  readonly onRawFull?: OnRawFull;
}

export interface HistoryQuery {
  readonly device: string;
  readonly metric: string;
  /** Included; the end is not. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Most points of an answer; 10,000 by default. */
  readonly limit?: number;
}

export interface HistoryPage<Point> {
  /** Oldest first. */
  readonly points: Point[];
  /** Value of `fromMs` for the next page; undefined when the range is exhausted. */
  readonly nextMs: number | undefined;
}

export interface AppendResult {
  readonly stored: number;
  /** Left out, because their time is no time. */
  readonly refused: number;
  /** Readings that are in the roll-ups only, because their minute is full. */
  readonly rawFull: number;
}

export class History {
  readonly retentionMs: Readonly<Record<Resolution, number>>;
  readonly onRawFull: OnRawFull | undefined;
  readonly #configuredMs: Readonly<Record<Resolution, number>>;
  readonly #expiry: Expiry;

  constructor(options: HistoryOptions = {}) {
    this.retentionMs = { ...RETENTION_MS, ...options.retentionMs };
    this.onRawFull = options.onRawFull;
    this.#configuredMs = { ...this.retentionMs };
    this.#expiry = new Expiry(this.retentionMs);
  }

  /** Keeps readings and minutes for no longer than this. It replaces an earlier such limit. */
  shortenRetention(keptMs: number): void {
    const { raw, minute } = this.#configuredMs;
    Object.assign(this.retentionMs, { raw: Math.min(raw, keptMs), minute: Math.min(minute, keptMs) });
  }

  /** Adds one reading. For more than a few a second, collect them for appendAll(). */
  append(transaction: StateTransaction, reading: Reading, clock = 0): AppendResult {
    return this.appendAll(transaction, [reading], clock);
  }

  /**
   * Adds readings of any series, in any order of time. `clock` is the number of the one that gave their
   * times, as it is corrected so far.
   */
  appendAll(transaction: StateTransaction, readings: readonly Reading[], clock = 0): AppendResult {
    const { lists, refused } = bySeries(readings, correctionOf(transaction, clock));
    let rawFull = 0;
    for (const [series, list] of lists) {
      list.sort((a, b) => a.timeMs - b.timeMs);
      rawFull += writeSeries({ transaction, series, clock }, list);
    }
    return { stored: readings.length - refused, refused, rawFull };
  }

  /**
   * All times that the clock gave are so much later than it said; what was said of it before is forgotten.
   */
  correctClock(transaction: StateTransaction, clock: number, offMs: number): void {
    correctClock(transaction, clock, offMs);
  }

  raw(reader: StateReader, query: HistoryQuery): HistoryPage<RawPoint> {
    const series = new SeriesReader(reader, seriesKey(query.device, query.metric));
    return page(query, series.spans("raw", query), (span) => series.raw(span));
  }

  /** Minutes or hours that begin in the range. */
  rollup(
    reader: StateReader,
    query: HistoryQuery & { readonly resolution: "minute" | "hour" },
  ): HistoryPage<RollupPoint> {
    const { resolution } = query;
    const series = new SeriesReader(reader, seriesKey(query.device, query.metric));
    return page(query, series.spans(resolution, query), (span) => series.rollups(resolution, span));
  }

  /** Either of the two. A raw reading counts as a roll-up of one. */
  query(
    reader: StateReader,
    query: HistoryQuery & { readonly resolution: Resolution },
  ): HistoryPage<RollupPoint> {
    const { resolution } = query;
    if (resolution !== "raw") return this.rollup(reader, { ...query, resolution });
    const { points, nextMs } = this.raw(reader, query);
    return { points: points.map(wide), nextMs };
  }

  /** The newest points of a range, oldest first. `olderMs`: where the limit cut older ones. */
  newest(
    reader: StateReader,
    query: HistoryQuery & { readonly resolution: Resolution; readonly limit: number },
  ): { readonly points: RollupPoint[]; readonly olderMs?: number } {
    const { resolution, limit } = query;
    const series = new SeriesReader(reader, seriesKey(query.device, query.metric));
    const parts: RollupPoint[][] = [];
    let count = 0;
    for (const span of [...series.spans(resolution, query)].reverse()) {
      const part = resolution === "raw" ? [...series.raw(span)].map(wide) : series.rollups(resolution, span);
      parts.push(part);
      count += part.length;
      if (count > limit) break;
    }
    const points = parts.reverse().flat();
    if (points.length <= limit) return { points };
    // Readings of one instant are not torn apart, unless the answer would be empty.
    const isTorn = ({ timeMs }: RollupPoint) => timeMs === points.at(-limit - 1)?.timeMs;
    const newest = points.slice(-limit);
    const whole = newest.slice(newest.findLastIndex(isTorn) + 1);
    const kept = whole.length > 0 ? whole : newest;
    return { points: kept, olderMs: (kept[0] as RollupPoint).timeMs };
  }

  /**
   * Deletes what is past its time, of no more than `keysMax` entries; the next call goes on from there. True
   * when all were looked at. A chunk goes when its newest entry is too old. What clocks before `firstClock`
   * were off is final, and their chunks are written anew.
   */
  expire(
    transaction: StateTransaction,
    nowMs: number,
    { keysMax = EXPIRE_KEYS_DEFAULT, firstClock = 0, meters }: Partial<Omit<ExpiryOptions, "nowMs">> = {},
  ): boolean {
    return this.#expiry.run(transaction, { nowMs, keysMax, firstClock, meters });
  }
}

function wide({ timeMs, value }: RawPoint): RollupPoint {
  return { timeMs, count: 1, min: value, max: value, sum: value, last: value };
}

function bySeries(
  readings: readonly Reading[],
  offMs: number,
): { lists: Map<string, Reading[]>; refused: number } {
  const lists = new Map<string, Reading[]>();
  let refused = 0;
  for (const one of readings) {
    const reading = offMs === 0 ? one : { ...one, timeMs: one.timeMs - offMs };
    if (!(reading.timeMs >= 0 && reading.timeMs <= TIME_MS_MAX)) {
      refused += 1;
      continue;
    }
    const key = seriesKey(reading.device, reading.metric);
    const list = lists.get(key);
    if (list === undefined) lists.set(key, [reading]);
    else list.push(reading);
  }
  return { lists, refused };
}

function page<Point extends { readonly timeMs: number }>(
  query: HistoryQuery,
  spans: Iterable<Span>,
  pointsOf: (span: Span) => Iterable<Point>,
): HistoryPage<Point> {
  const limit = query.limit ?? QUERY_POINTS_DEFAULT;
  const points: Point[] = [];
  let looked = 0;
  for (const span of spans) {
    if (looked >= QUERY_SPANS_MAX) return { points, nextMs: span.fromMs };
    looked += 1;
    for (const point of pointsOf(span)) {
      // Readings of one instant are not torn apart: going on from nextMs would repeat or lose some.
      if (points.length >= limit && point.timeMs !== points.at(-1)?.timeMs)
        return { points, nextMs: point.timeMs };
      points.push(point);
    }
  }
  return { points, nextMs: undefined };
}
