/** Reads a series from the top down: its hours, the minutes of an hour, and the readings of a minute. */
import { firstIndex } from "../../io/first-index.ts";
import type { StateReader } from "../state-store.ts";
import { type History, type RawPoint, type Resolution, TIME_MS_MAX } from "./history.ts";
import { readKeyReadings } from "./key-readings.ts";
import { SeriesReader } from "./read.ts";
import { DAY_MS, type Span, STREAM_OF, seriesKey } from "./streams.ts";

/** The finite readings of an hour or a minute, or one reading. */
export interface Summary {
  readonly resolution: Resolution;
  readonly fromMs: number;
  readonly toMs: number;
  readonly count: number;
  readonly min: number;
  readonly max: number;
  readonly sum: number;
  /** The last reading, and its time. */
  readonly last: number;
  readonly lastMs: number;
  /** Some stores also know the time of the first reading, and the longest pause between two. */
  readonly firstMs?: number;
  readonly pauseMs?: number;
  /** They also know the sum of each reading but the last, times the milliseconds until the next one. */
  readonly area?: number;
}

/** Finer summaries, oldest first. They are undefined if some are not kept. */
export type Parts = readonly Summary[] | undefined;

export interface Summaries {
  hoursFrom(fromMs: number): Iterable<Summary>;
  partsOf(whole: Summary): Parts | Promise<Parts>;
  /** Returns what is left of a meter's readings once the parts have expired (key-readings.ts). */
  keyReadingsOf?(whole: Summary): Parts;
}

type Whole = Pick<Summary, "resolution" | "fromMs" | "toMs" | "count">;
type Finer = "raw" | "minute";

/** An hour with more readings than this is read minute by minute. */
const HOUR_READINGS_MAX = 4000;
/** How far a reader that goes forwards reads ahead. Sparse readings are read for longer than `ms`. */
const AHEAD = { readings: 1000, ms: 12 * 3_600_000, msMax: 32 * DAY_MS };

/** Each call reads little and holds nothing of the store, so the history may change between two calls. */
export class SummaryReader {
  readonly #history: History;
  readonly #state: StateReader;
  readonly #series: { readonly device: string; readonly metric: string };
  readonly #nowMs: number;
  /** The key readings of the last day that was asked for. */
  #keys: { readonly dayMs: number; readonly points: readonly RawPoint[] } | undefined;

  constructor(
    history: History,
    state: StateReader,
    { device, metric, nowMs }: { readonly device: string; readonly metric: string; readonly nowMs: number },
  ) {
    this.#history = history;
    this.#state = state;
    this.#series = { device, metric };
    this.#nowMs = nowMs;
  }

  /** Yields the hours that have readings, oldest first. */
  *hoursFrom(fromMs: number): Generator<Summary> {
    for (const span of [...this.#open().spans("hour", { fromMs, toMs: TIME_MS_MAX })])
      yield* this.#rollups("hour", span);
  }

  /** Returns the minutes of an hour or the readings of a minute. */
  partsOf(whole: Whole): Parts {
    return this.#completeParts(whole, whole.resolution === "hour" ? "minute" : "raw", (finer) =>
      this.#read(finer, whole),
    );
  }

  /** The result always ends with the roll-up's last reading. */
  keyReadingsOf(whole: Summary): Parts {
    const { fromMs, lastMs, min, max, last } = whole;
    const dayMs = fromMs - (fromMs % DAY_MS);
    if (this.#keys?.dayMs !== dayMs) {
      const series = seriesKey(this.#series.device, this.#series.metric);
      this.#keys = {
        dayMs,
        points: readKeyReadings(this.#state, series, { fromMs: dayMs, toMs: dayMs + DAY_MS }),
      };
    }
    // Readings past their time wait for a day or so until they are deleted, and have no key readings until then.
    const keptMs = this.#history.retentionMs[whole.resolution === "hour" ? "minute" : "raw"];
    const waiting = whole.toMs < this.#nowMs - keptMs ? this.#read("raw", whole) : [];
    const points = [...this.#keys.points, ...waiting.map((one) => ({ timeMs: one.lastMs, value: one.last }))]
      .filter(({ timeMs }) => timeMs >= fromMs && timeMs <= lastMs)
      .sort((a, b) => a.timeMs - b.timeMs);
    // The roll-up may be of other readings by now, if it came from a node that has replaced them.
    if (points.length === 0 || points.some(({ value }) => value < min || value > max)) return undefined;
    const end = points.at(-1)?.timeMs === Math.floor(lastMs) ? [] : [{ timeMs: lastMs, value: last }];
    return [...points, ...end].map(summaryOfReading);
  }

  /** Returns a reader for opening roll-ups in order. It reads ahead, and skips minutes if it can. */
  forwards(): Summaries {
    const pages: Partial<Record<Finer, Page>> = {};
    const partsOf = (whole: Summary): Parts => {
      const { resolution, fromMs, toMs, count } = whole;
      const read = (finer: Finer): Summary[] => {
        const held = pages[finer];
        const page =
          held && held.fromMs <= fromMs && held.toMs >= toMs ? held : this.#readAhead(finer, whole);
        pages[finer] = page;
        return page.parts.slice(indexFrom(page.parts, fromMs), indexFrom(page.parts, toMs));
      };
      if (resolution !== "hour") return this.#completeParts(whole, "raw", read);
      const readings = count <= HOUR_READINGS_MAX ? this.#completeParts(whole, "raw", read) : undefined;
      return readings ?? this.#completeParts(whole, "minute", read);
    };
    return { hoursFrom: (fromMs) => this.hoursFrom(fromMs), partsOf };
  }

  #completeParts(whole: Whole, finer: Finer, read: (finer: Finer) => Summary[]): Parts {
    const { resolution, toMs, count } = whole;
    if (resolution === "raw" || toMs < this.#nowMs - this.#history.retentionMs[finer]) return undefined;
    const parts = read(finer);
    const found = countOf(parts);
    if (found <= count) return found === count ? parts : undefined;
    // Further readings may have arrived since the roll-up was read.
    const present = this.#read(finer, whole);
    return countOf(present) === countOf(this.#rollups(resolution, whole)) ? present : undefined;
  }

  #readAhead(finer: Finer, whole: Whole): Page {
    const { fromMs } = whole;
    const pageMs = finer === "raw" ? Math.floor(AHEAD.readings / whole.count) * (whole.toMs - fromMs) : 0;
    const span = { fromMs, toMs: fromMs + Math.min(Math.max(pageMs, AHEAD.ms), AHEAD.msMax) };
    if (finer === "minute") return { ...span, parts: this.#rollups(finer, span) };
    const limit = Math.max(whole.count, AHEAD.readings);
    const { points, nextMs = span.toMs } = this.#history.raw(this.#state, {
      ...this.#series,
      ...span,
      limit,
    });
    // A roll-up does not count failed readings, so the page may have ended too early.
    if (nextMs < whole.toMs) return { ...whole, parts: this.#read(finer, whole) };
    return { ...span, toMs: nextMs, parts: finiteOf(points) };
  }

  #read(finer: Finer, { fromMs, toMs }: Span): Summary[] {
    if (finer === "minute") return this.#rollups(finer, { fromMs, toMs });
    const query = { ...this.#series, fromMs, toMs, limit: Number.POSITIVE_INFINITY };
    return finiteOf(this.#history.raw(this.#state, query).points);
  }

  #rollups(resolution: "minute" | "hour", span: Span): Summary[] {
    const { unitMs } = STREAM_OF[resolution];
    return this.#open()
      .units(resolution, span)
      .map(({ at, count, min, max, sum, last, lastMs }) => {
        const fromMs = at * unitMs;
        return {
          resolution,
          fromMs,
          toMs: fromMs + unitMs,
          count,
          min,
          max,
          sum,
          last,
          lastMs: fromMs + lastMs,
        };
      });
  }

  #open(): SeriesReader {
    return new SeriesReader(this.#state, seriesKey(this.#series.device, this.#series.metric));
  }
}

interface Page extends Span {
  readonly parts: readonly Summary[];
}

export function summaryOfReading({ timeMs, value }: RawPoint): Summary {
  return {
    resolution: "raw",
    fromMs: timeMs,
    toMs: timeMs,
    count: 1,
    min: value,
    max: value,
    sum: value,
    last: value,
    lastMs: timeMs,
  };
}

/** Returns the index of the first part that begins at this time or later. */
function indexFrom(parts: readonly Summary[], timeMs: number): number {
  return firstIndex(parts, ({ fromMs }) => fromMs >= timeMs);
}

function finiteOf(points: readonly RawPoint[]): Summary[] {
  return points.filter(({ value }) => Number.isFinite(value)).map(summaryOfReading);
}

function countOf(parts: readonly Summary[]): number {
  return parts.reduce((sum, part) => sum + part.count, 0);
}
