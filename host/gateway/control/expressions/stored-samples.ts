/** Reads the stored readings, states or events of one series as samples. */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { finish, STEP_ITEMS, type Steps } from "../../../core/steps.ts";
import type { Clock } from "../../../io/seams.ts";
import type { Sample } from "../../../model/sample.ts";
import { isInFuture } from "../../../model/wall-clock.ts";
import { readEntries, startOf } from "../../../store/history/entries.ts";
import {
  type HistoryQuery,
  type Resolution,
  type RollupPoint,
  TIME_MS_MAX,
} from "../../../store/history/history.ts";
import { HOUR_MS, type Span, seriesKey } from "../../../store/history/streams.ts";
import { AHEAD_MS_MAX } from "../../data/state/device-row.ts";
import { searchLogs } from "../../data/state/log-index.ts";
import { changesBefore, type StateHistorySource } from "../../data/state/state-history.ts";
import { possibleReading } from "./known-values.ts";
import type { SeriesName } from "./series-name.ts";
import { keyOfName } from "./translation.ts";

/** One read takes this many samples. Older readings come from the minutes, and older states are left out. */
const SAMPLES_MAX = 20_000;
/** A search for events reads this many pages of a device's log. */
const LOG_PAGES_MAX = 10;
const MINUTE_MS = 60_000;
/** One step reads this far back. After a step with few points, the next one reads further. */
const PIECE = { firstMs: 120 * MINUTE_MS, fewPoints: 1000, growth: 8 };

export interface Stored {
  /** The oldest is first. It may be from before the span, if it still holds at the span's start. */
  readonly samples: readonly Sample[];
  /** A limit has left out older samples. */
  readonly isCut: boolean;
  /** Earlier samples come from summaries, or are left out. */
  readonly exactFromMs?: number;
}

interface Query extends Span {
  /** A failed reading or an absent state becomes a sample without a value. Otherwise it is left out. */
  readonly keepsUnknown?: boolean;
}

export function storedSamples(source: StateHistorySource, series: SeriesName, span: Query): Stored {
  return finish(readStoredSamples(source, series, span));
}

export function readStoredSamples(
  source: StateHistorySource,
  series: SeriesName,
  span: Query,
): Steps<Stored> {
  const read = { metric: readReadings, state: readStates, event: readEvents }[series.subject];
  return read(source, series, { ...span, fromMs: Math.max(span.fromMs, 0) });
}

/** Reads a metric or a state without a limit. Of a summary, it takes the last reading at its true time. */
export function* readExactSamples(source: StateHistorySource, series: SeriesName, span: Span): Steps<Stored> {
  const { row, subject, name } = series;
  const samples: Sample[] = [];
  if (subject === "state") {
    for (const { timeMs, value } of changesBefore(source, row, name, span.toMs)) {
      if (samples.push({ timeMs, value: value ?? undefined }) % STEP_ITEMS === 0) yield;
      if (timeMs < span.fromMs) break;
    }
    return { samples: samples.reverse(), isCut: false };
  }
  let exactFromMs = 0;
  for (let fromMs = Math.max(span.fromMs, 0); fromMs < span.toMs;) {
    const toMs = Math.min(startOf(fromMs + PIECE.firstMs, HOUR_MS), span.toMs);
    for (const [timeMs, value, summary] of readEntries(source.state, seriesKey(row.id, name), {
      fromMs,
      toMs,
    })) {
      samples.push(readingOf(series, timeMs, value ?? Number.NaN) ?? { timeMs });
      if (summary !== undefined) exactFromMs = timeMs + 1;
    }
    fromMs = toMs;
    yield;
  }
  return { samples, isCut: false, exactFromMs };
}

/**
 * Samples from before a start lie in the future if the clock has been set back since. Such readings would hide the
 * new ones, so they are left out. A state still holds, and its change counts as long ago.
 */
export function upToNow(samples: readonly Sample[], isState: boolean, clock: Clock): readonly Sample[] {
  const last = samples.at(-1);
  if (last === undefined || !isInFuture(last.timeMs - (isState ? AHEAD_MS_MAX : 0), clock)) return samples;
  return isState
    ? samples.with(-1, { ...last, timeMs: samples.at(-2)?.timeMs ?? 0 })
    : samples.filter(({ timeMs }) => timeMs <= clock.wallMs());
}

/** Returns undefined for NaN, which is neither good nor bad. An infinity becomes a number that JSON has. */
export function sampleOf(timeMs: number, value: Value | undefined): Sample | undefined {
  if (typeof value !== "number" || Number.isFinite(value)) return { timeMs, value };
  return Number.isNaN(value) ? undefined : { timeMs, value: Math.sign(value) * Number.MAX_VALUE };
}

/** Works like sampleOf(), but also leaves out an impossible reading. */
export function readingOf(series: SeriesName, timeMs: number, value: number): Sample | undefined {
  return sampleOf(timeMs, possibleReading(series, value));
}

function* readReadings(
  { history, state }: StateHistorySource,
  series: SeriesName,
  span: Query,
): Steps<Stored> {
  const { row, name } = series;
  const query = { device: row.id, metric: name, ...span };
  const raw = yield* readNewest({ history, state }, { ...query, resolution: "raw" });
  const toMs = Math.floor((raw.points[0]?.timeMs ?? span.toMs) / MINUTE_MS) * MINUTE_MS;
  const lacksRaw = raw.isCut || span.toMs - span.fromMs > history.retentionMs.raw;
  const minutes = lacksRaw
    ? yield* readNewest({ history, state }, { ...query, toMs, resolution: "minute" })
    : undefined;
  const samples: Sample[] = [];
  for (const [at, minute] of (minutes?.points ?? []).entries()) {
    if (at % STEP_ITEMS === 0) yield;
    samples.push(...samplesOfMinute(series, minute));
  }
  for (const { timeMs, last } of raw.points) {
    const sample =
      span.keepsUnknown && !Number.isFinite(possibleReading(series, last))
        ? { timeMs }
        : readingOf(series, timeMs, last);
    if (sample !== undefined) samples.push(sample);
  }
  const newest = row.values[name];
  // A saved row has null in the place of NaN.
  const held =
    newest &&
    newest.value !== null &&
    newest.timeMs < span.toMs &&
    readingOf(series, newest.timeMs, newest.value);
  if (samples.length === 0 && held) samples.push(held);
  const isExact = !raw.isCut && !minutes?.points.length;
  const exactFromMs = isExact ? 0 : (raw.points[0]?.timeMs ?? (samples.at(-1)?.timeMs ?? 0) + MINUTE_MS);
  return { samples, isCut: minutes?.isCut ?? false, exactFromMs };
}

function* readNewest(
  { history, state }: StateHistorySource,
  query: HistoryQuery & { readonly resolution: Resolution },
): Steps<{ readonly points: RollupPoint[]; readonly isCut: boolean }> {
  let points: RollupPoint[] = [];
  let pieceMs = PIECE.firstMs;
  for (let toMs = Math.min(query.toMs, TIME_MS_MAX); toMs > query.fromMs;) {
    const fromMs = Math.max(query.fromMs, toMs - pieceMs);
    const piece = history.newest(state, { ...query, fromMs, toMs, limit: SAMPLES_MAX - points.length });
    points = piece.points.concat(points);
    yield;
    if (piece.olderMs !== undefined || points.length >= SAMPLES_MAX) return { points, isCut: true };
    if (piece.points.length < PIECE.fewPoints) pieceMs *= PIECE.growth;
    toMs = fromMs;
  }
  return { points, isCut: false };
}

function samplesOfMinute(series: SeriesName, { timeMs, min, max, last }: RollupPoint): Sample[] {
  return [...new Set([last, min, max])].reverse().flatMap((value) => readingOf(series, timeMs, value) ?? []);
}

function* readStates(source: StateHistorySource, { row, name }: SeriesName, span: Query): Steps<Stored> {
  const samples: Sample[] = [];
  for (const { timeMs, value } of changesBefore(source, row, name, span.toMs)) {
    const sample = value !== null ? sampleOf(timeMs, value) : span.keepsUnknown ? { timeMs } : undefined;
    if (sample !== undefined && (samples.push(sample) === SAMPLES_MAX || timeMs < span.fromMs)) break;
    if (samples.length % STEP_ITEMS === 0) yield;
  }
  // A state that an earlier version has stored has no history.
  const [value, newest] = [row.reported.entries[name], samples[0]];
  if (value !== undefined && value !== newest?.value) {
    // After the clock was set back, the change may lie in the future. It then counts as long ago.
    const [last] =
      row.lastSeenMs > span.toMs ? [] : changesBefore(source, row, name, Number.MAX_SAFE_INTEGER);
    const isAhead = last?.value === value && last.timeMs > row.lastSeenMs + AHEAD_MS_MAX;
    if (isAhead) samples.length = 0;
    const present = sampleOf(isAhead ? 0 : Math.max(Math.floor(row.lastSeenMs), newest?.timeMs ?? 0), value);
    if (present !== undefined && present.value !== samples[0]?.value) samples.unshift(present);
  }
  const isCut = samples.length >= SAMPLES_MAX;
  samples.reverse();
  return { samples, isCut, exactFromMs: isCut ? (samples[0]?.timeMs ?? 0) : 0 };
}

function* readEvents({ state }: StateHistorySource, { row, name }: SeriesName, span: Span): Steps<Stored> {
  const samples: Sample[] = [];
  let before: string | undefined = "~";
  for (let page = 0; page < LOG_PAGES_MAX && before !== undefined; page += 1) {
    const found = searchLogs(state, { device: row.id, type: "event", ...span, before, limit: SAMPLES_MAX });
    for (const { name: sent, timeMs, value } of found.entries)
      if (keyOfName(sent) === keyOfName(name)) samples.push({ timeMs, value });
    before = found.next;
    yield;
  }
  return { samples: samples.reverse(), isCut: before !== undefined };
}
