/**
 * History between two stores: one reads a slice of a series at one resolution, the other adds what it lacks
 * of it. Adding a slice twice changes nothing. Each resolution stands for itself, since each has a retention
 * of its own: a reading that is missing here may still count in this store's roll-ups.
 */

import type { StateReader, StateTransaction } from "../state-store.ts";
import { type RawEntry, type Rollup, rawEntries, rollupEntries } from "./chunk.ts";
import { ChunkBuilder } from "./chunk-builder.ts";
import { TIME_MS_MAX } from "./history.ts";
import { type RawPoint, SeriesReader } from "./read.ts";
import { overlaps } from "./replaced.ts";
import {
  AS_HOURS,
  fullKey,
  HOUR_MS,
  isStateSeries,
  MINUTE_MS,
  MINUTES,
  RAW,
  type Resolution,
  type Span,
  STREAM_OF,
  seriesKey,
} from "./streams.ts";
import { keepFull, rollUp } from "./write.ts";

/** A slice ends with the minute or hour in which it has so many. */
const SLICE_ENTRIES = 4_000;
/** Sums of the same readings in another order differ by less. */
const ROUNDING = 1e-9;

export interface SlicePlace {
  readonly device: string;
  readonly metric: string;
  readonly resolution: Resolution;
  /** The start of a minute, or of an hour for hours. */
  readonly fromMs: number;
}

/** Within one span of its stream. */
export interface HistorySlice extends SlicePlace, Span {
  /** With true times, whatever clock gave them. */
  readonly chunk: Uint8Array;
}

/**
 * Returns the first slice from that place on, which may be empty, or undefined where the series has no more.
 */
export function readSlice(reader: StateReader, place: SlicePlace): HistorySlice | undefined {
  const { device, metric, resolution, fromMs } = place;
  const series = new SeriesReader(reader, seriesKey(device, metric));
  const { unitMs, spanMs } = STREAM_OF[resolution];
  const firstUntil = (toMs: number): Span | undefined =>
    series.spans(resolution, { fromMs, toMs }).next().value;
  // To look at all that follows costs as much as follows.
  const span = firstUntil(startOf(place) + spanMs) ?? firstUntil(TIME_MS_MAX);
  if (span === undefined) return undefined;
  const startMs = startOf({ resolution, ...span });
  const builder = new ChunkBuilder(0);
  let { toMs } = span;
  if (resolution === "raw") {
    let count = 0;
    for (const { timeMs, value } of series.raw(span)) {
      if (timeMs >= toMs) break;
      builder.addRaw({ at: Math.floor(timeMs) - startMs, value }, 0);
      count += 1;
      if (count === SLICE_ENTRIES) toMs = (minuteOf(timeMs) + 1) * MINUTE_MS;
    }
  } else {
    toMs = Math.min(toMs, span.fromMs + SLICE_ENTRIES * unitMs);
    for (const rollup of series.units(resolution, { ...span, toMs }))
      builder.addRollup({ ...rollup, at: rollup.at - startMs / unitMs, lastMs: Math.floor(rollup.lastMs) });
  }
  const chunk = builder.chunk();
  return { device, metric, resolution, fromMs: span.fromMs, toMs, chunk };
}

/** `outdated` has the ranges that this store has replaced, and the slice's store has not. */
export function mergeSlice(
  transaction: StateTransaction,
  slice: HistorySlice,
  outdated: readonly Span[] = [],
): void {
  const { resolution } = slice;
  const stream = isStateSeries(slice.metric) ? AS_HOURS : STREAM_OF[resolution];
  const series = seriesKey(slice.device, slice.metric);
  const own = new SeriesReader(transaction, series);
  const missing = resolution === "raw" ? missingReadings(own, slice) : missingRollups(own, resolution, slice);
  const current = missing.filter(({ at }) => {
    const fromMs = startOf(slice) + at * stream.unitMs;
    return !outdated.some((range) => overlaps(range, { fromMs, toMs: fromMs + stream.unitMs }));
  });
  keepEntries(transaction, fullKey(stream, startOf(slice) / stream.spanMs, series), current);
}

/**
 * Takes readings that this store lacks, restores those that its roll-ups still count, and returns the others.
 * Raw readings expire before their roll-ups, and too early while a wrong clock makes them look old.
 */
export function restoreCounted(
  transaction: StateTransaction,
  series: string,
  lacked: readonly RawPoint[],
): RawPoint[] {
  const sorted = lacked.toSorted((a, b) => a.timeMs - b.timeMs);
  return [...Map.groupBy(sorted, ({ timeMs }) => timeMs - (timeMs % HOUR_MS))].flatMap(([fromMs, points]) => {
    const own = new SeriesReader(transaction, series);
    const hour = { fromMs, toMs: fromMs + HOUR_MS };
    const values = [...own.raw(hour), ...points].map(({ value }) => value).filter(Number.isFinite);
    if (!addUpTo(own.units("hour", hour), values)) return points;
    if (!addUpTo(own.units("minute", hour), values))
      rollUp({ transaction, series, clock: 0 }, points, [MINUTES]);
    const startMs = startOf({ resolution: "raw", fromMs });
    const entries = points.map(({ timeMs, value }) => ({ at: Math.floor(timeMs) - startMs, value }));
    keepEntries(transaction, fullKey(RAW, startMs / RAW.spanMs, series), entries);
    return [];
  });
}

function addUpTo(rollups: readonly Rollup[], values: readonly number[]): boolean {
  const total = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0);
  const difference = total(rollups.map(({ sum }) => sum)) - total(values);
  return (
    total(rollups.map(({ count }) => count)) === values.length &&
    Math.abs(difference) <= ROUNDING * total(values.map(Math.abs))
  );
}

function keepEntries(
  transaction: StateTransaction,
  prefix: string,
  missing: readonly (RawEntry | Rollup)[],
): void {
  const builder = new ChunkBuilder(0);
  for (const entry of missing) {
    if ("value" in entry) builder.addRaw(entry, 0);
    else builder.addRollup(entry);
  }
  keepFull(transaction, prefix, builder);
}

/** Two gateways may have timed one reading a little apart, so a minute gets no more than it has there. */
function missingReadings(own: SeriesReader, slice: HistorySlice): readonly RawEntry[] {
  const startMs = startOf(slice);
  const held = [...own.raw(slice)].map(({ timeMs, value }) => ({ at: Math.floor(timeMs) - startMs, value }));
  const heldByMinute = Map.groupBy(held, ({ at }) => minuteOf(at));
  return [...Map.groupBy(rawEntries(slice.chunk), ({ at }) => minuteOf(at))].flatMap(([minute, told]) => {
    const all = heldByMinute.get(minute) ?? [];
    if (all.length === told.length && all.every(({ value }, at) => Object.is(value, told[at]?.value)))
      return [];
    const known = all.filter(({ at }) => at <= (told.at(-1)?.at ?? 0));
    if (known.length >= told.length) return [];
    const nameOf = ({ at, value }: RawEntry): string => `${at} ${value}`;
    const unmatched = Map.groupBy(known, nameOf);
    return told
      .filter((entry) => unmatched.get(nameOf(entry))?.pop() === undefined)
      .slice(0, told.length - known.length);
  });
}

/** What this store has of a minute or hour, up to the other's last reading, is taken for a part of that. */
function missingRollups(
  own: SeriesReader,
  resolution: "minute" | "hour",
  slice: HistorySlice,
): readonly Rollup[] {
  const { unitMs } = STREAM_OF[resolution];
  const first = startOf(slice) / unitMs;
  const held = new Map(own.units(resolution, slice).map((rollup) => [rollup.at - first, rollup]));
  return rollupEntries(slice.chunk).flatMap((told) => {
    const known = held.get(told.at);
    if (known === undefined) return [told];
    let [count, sum] = [told.count - known.count, told.sum - known.sum];
    if (count === 0 && Math.abs(sum) <= ROUNDING * Math.abs(told.sum)) return [];
    const fromMs = (first + told.at) * unitMs;
    // The device has gone on since the slice was read.
    const later =
      known.lastMs > told.lastMs
        ? [...own.raw({ fromMs: fromMs + told.lastMs + 1, toMs: fromMs + unitMs })]
        : [];
    for (const { value } of later) if (Number.isFinite(value)) [count, sum] = [count + 1, sum + value];
    if (count !== 1) return count > 0 ? [{ ...told, count, sum }] : [];
    // A roll-up of one reading keeps that value alone, which need not be the last of its minute.
    const isLast = told.lastMs > known.lastMs;
    return [{ ...told, count, ...(isLast ? {} : { last: sum, lastMs: 0 }) }];
  });
}

/** Where the span of its stream begins. */
function startOf({ resolution, fromMs }: Pick<SlicePlace, "resolution" | "fromMs">): number {
  return fromMs - (fromMs % STREAM_OF[resolution].spanMs);
}

function minuteOf(timeMs: number): number {
  return Math.floor(timeMs / MINUTE_MS);
}
