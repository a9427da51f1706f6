/**
 * A range of a series as one list, in which each reading counts once: singly while it is kept, and otherwise
 * in the summary of its minute or hour. Edits of the history carry such lists.
 */
import type { StateReader, StateTransaction } from "../state-store.ts";
import { mergeRollup, type Rollup } from "./chunk.ts";
import { TIME_MS_MAX } from "./history.ts";
import { SeriesReader } from "./read.ts";
import { isIn } from "./replaced.ts";
import { DAY_MS, HOUR_MS, HOURS, MINUTE_MS, MINUTES, type Span } from "./streams.ts";
import { writeRollups, writeSeries } from "./write.ts";

/** A page has whole hours, and ends with the one in which it reaches this many readings. */
const PAGE_READINGS = 2000;

export interface Summary {
  /** The length of a minute or an hour. */
  readonly unitMs: number;
  readonly count: number;
  readonly min: number;
  readonly max: number;
  readonly sum: number;
}

/** A summary has the time and the value of its last reading. A value that is not finite is null. */
export type Entry = readonly [timeMs: number, value: number | null, summary?: Summary];

/** What some entries add up to. Here, `lastMs` counts from 1970. */
export type Total = Omit<Rollup, "at">;

/**
 * Returns the entries of a short range, oldest first. Readings from `keptMs` on have not expired, so they are
 * taken as complete even if a corrected clock has moved some into the next hour's roll-up.
 */
export function readEntries(reader: StateReader, series: string, range: Span, keptMs = 0): Entry[] {
  const stored = new SeriesReader(reader, series);
  const hours = wholeHours(range);
  let entries = Array.from(
    stored.raw(hours),
    ({ timeMs, value }): Entry => [Math.floor(timeMs), Number.isFinite(value) ? value : null],
  );
  for (const { unitMs } of [MINUTES, HOURS]) {
    const units = Map.groupBy(entries, ([timeMs]) => startOf(timeMs, unitMs));
    for (const rollup of stored.units(unitMs === HOUR_MS ? "hour" : "minute", hours)) {
      const startMs = rollup.at * unitMs;
      if (totalOf(units.get(startMs) ?? []).count < (startMs < keptMs ? rollup.count : 1))
        units.set(startMs, [entryOf({ ...rollup, lastMs: Math.floor(rollup.lastMs) }, unitMs, startMs)]);
    }
    entries = [...units.values()].flat();
  }
  return entries.filter(([timeMs]) => isIn(range, timeMs)).sort(([a], [b]) => a - b);
}

/** Divides a range of any length into pages for readEntries(), the newest first. They leave no gaps. */
export function* pagesOf(reader: StateReader, series: string, range: Span): Generator<Span> {
  let { toMs } = range;
  for (const span of heldSpans(reader, series, range).reverse()) {
    let count = 0;
    for (const hour of new SeriesReader(reader, series).rollups("hour", span).reverse()) {
      count += hour.count;
      if (count < PAGE_READINGS || hour.timeMs <= span.fromMs) continue;
      yield { fromMs: hour.timeMs, toMs };
      toMs = hour.timeMs;
      count = 0;
    }
    if (span.fromMs <= range.fromMs) break;
    yield { fromMs: span.fromMs, toMs };
    toMs = span.fromMs;
  }
  if (range.fromMs < toMs) yield { fromMs: range.fromMs, toMs };
}

/** Returns the newest entry before a time. */
export function entryBefore(reader: StateReader, series: string, toMs = TIME_MS_MAX): Entry | undefined {
  const lastHour = { fromMs: startOf(toMs - 1, HOUR_MS), toMs };
  const near = readEntries(reader, series, lastHour).at(-1);
  if (near !== undefined) return near;
  for (const page of pagesOf(reader, series, { fromMs: 0, toMs: lastHour.fromMs })) {
    const found = readEntries(reader, series, page).at(-1);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns the oldest entry from a time on. */
export function entryFrom(reader: StateReader, series: string, fromMs: number): Entry | undefined {
  const stored = new SeriesReader(reader, series);
  for (const span of stored.spans("hour", { fromMs: startOf(fromMs, HOUR_MS), toMs: TIME_MS_MAX }))
    for (const { timeMs } of stored.rollups("hour", span)) {
      const [found] = readEntries(reader, series, {
        fromMs: Math.max(timeMs, fromMs),
        toMs: timeMs + HOUR_MS,
      });
      if (found !== undefined) return found;
    }
  return undefined;
}

/** The times of some readings in a range, each with the number of readings that it stands for. */
export type TimesIn = (range: Span) => readonly (readonly [timeMs: number, count: number])[];

/**
 * Returns those of the sorted entries whose time, minute or hour the series has nothing for. The first half of an
 * hour may expire into a summary before an import sends the second. So a summary that counts nothing but the
 * import's `own` readings blocks only their times.
 */
export function lackedEntries(
  reader: StateReader,
  series: string,
  entries: readonly Entry[],
  { keptMs = 0, own }: { readonly keptMs?: number; readonly own?: TimesIn | undefined } = {},
): Entry[] {
  return [...Map.groupBy(entries, ([timeMs]) => startOf(timeMs, DAY_MS)).values()].flatMap((day) => {
    const touched = new Set<number>();
    const filled = new Set<number>();
    const take = (timeMs: number, unitMs?: number): void => {
      filled.add(unitKeyOf(timeMs, unitMs));
      touched.add(unitKeyOf(timeMs, MINUTE_MS)).add(unitKeyOf(timeMs, HOUR_MS));
    };
    const hours = wholeHours(spanOf(day));
    let ownByHour: Map<number, ReturnType<TimesIn>> | undefined;
    for (const [timeMs, , summary] of readEntries(reader, series, hours, keptMs)) {
      if (summary === undefined) {
        take(timeMs);
        continue;
      }
      ownByHour ??= Map.groupBy(own?.(hours) ?? [], ([ms]) => startOf(ms, HOUR_MS));
      const { unitMs, count } = summary;
      const within = (ownByHour.get(startOf(timeMs, HOUR_MS)) ?? []).filter(
        ([ms]) => startOf(ms, unitMs) === startOf(timeMs, unitMs),
      );
      if (within.reduce((sum, [, some]) => sum + some, 0) < count) take(timeMs, unitMs);
      else for (const [ms] of within) take(ms);
    }
    return day.filter(
      ([timeMs, , summary]) =>
        !touched.has(unitKeyOf(timeMs, summary?.unitMs)) &&
        ![1, MINUTE_MS, HOUR_MS].some((unitMs) => filled.has(unitKeyOf(timeMs, unitMs))),
    );
  });
}

/**
 * Adds sorted entries. Summaries have true times, and readings those that the clock gave. Returns how many
 * readings are only in the roll-ups, because their minute was full.
 */
export function writeEntries(
  transaction: StateTransaction,
  series: string,
  entries: readonly Entry[],
  clock = 0,
): number {
  const readings = entries.flatMap(([timeMs, value, summary]) =>
    summary ? [] : { timeMs, value: value ?? Number.NaN },
  );
  const rawFull = writeSeries({ transaction, series, clock }, readings);
  for (const stream of [MINUTES, HOURS]) {
    const { unitMs } = stream;
    const rollups = entries
      .filter(([, , summary]) => summary !== undefined && summary.unitMs <= unitMs)
      .map((one) => ({
        unit: Math.floor(one[0] / unitMs),
        rollup: { ...totalOf([one]), at: 0, lastMs: one[0] % unitMs },
      }));
    writeRollups({ transaction, series, clock: 0 }, stream, rollups);
  }
  return rawFull;
}

/** Adds up the entries that have a value. */
export function totalOf(entries: readonly Entry[]): Total {
  const total = {
    at: 0,
    count: 0,
    lastMs: -1,
    min: Number.MAX_VALUE,
    max: -Number.MAX_VALUE,
    sum: 0,
    last: 0,
  };
  for (const [lastMs, last, summary] of entries) {
    if (last === null || !Number.isFinite(last)) continue;
    const { count = 1, min = last, max = last, sum = last } = summary ?? {};
    mergeRollup(total, { at: 0, count, lastMs, min, max, sum, last });
  }
  const { at: _, ...figures } = total;
  return figures;
}

export function totalsByHour(entries: readonly Entry[]): Total[] {
  const hours = Map.groupBy(entries, ([timeMs]) => startOf(timeMs, HOUR_MS));
  return Array.from(hours.values(), totalOf).filter(({ count }) => count > 0);
}

export function entryOf({ lastMs, last, count, min, max, sum }: Total, unitMs: number, startMs = 0): Entry {
  return [startMs + lastMs, last, { unitMs, count, min, max, sum }];
}

/** Divides sorted entries into lists of this length. Those of one instant stay together. */
export function inPieces(entries: readonly Entry[], length: number): Entry[][] {
  const pieces: Entry[][] = [];
  for (const entry of entries) {
    const last = pieces.at(-1);
    if (last !== undefined && (last.length < length || last.at(-1)?.[0] === entry[0])) last.push(entry);
    else pieces.push([entry]);
  }
  return pieces;
}

export function spanOf(sorted: readonly Entry[]): Span {
  return { fromMs: sorted[0]?.[0] ?? 0, toMs: (sorted.at(-1)?.[0] ?? -1) + 1 };
}

export function wholeHours({ fromMs, toMs }: Span): Span {
  return { fromMs: startOf(fromMs, HOUR_MS), toMs: Math.ceil(toMs / HOUR_MS) * HOUR_MS };
}

/** Returns a number that only the instant, the minute or the hour of this time has. */
export function unitKeyOf(timeMs: number, unitMs = 1): number {
  return unitMs === 1 ? timeMs : -1 - 2 * Math.floor(timeMs / unitMs) - Number(unitMs === HOUR_MS);
}

export function startOf(timeMs: number, unitMs: number): number {
  return Math.floor(timeMs / unitMs) * unitMs;
}

/** Returns the spans of a few days in which the series may have something. */
function heldSpans(reader: StateReader, series: string, range: Span): Span[] {
  return [...new SeriesReader(reader, series).spans("hour", range)].flatMap(({ fromMs, toMs }) => {
    const spans: Span[] = [];
    for (let startMs = startOf(fromMs, MINUTES.spanMs); startMs < toMs; startMs += MINUTES.spanMs)
      spans.push({ fromMs: Math.max(startMs, fromMs), toMs: Math.min(startMs + MINUTES.spanMs, toMs) });
    return spans;
  });
}
