/**
 * Reads the rows of an export, and cuts the first and the last to its range. The hours are those of UTC, so a day in
 * India begins in the middle of one. Where the finer history has expired, a roll-up stays whole, in one range.
 */
import { cutPeriod, periodAt } from "../../gateway/services/consumption/periods.ts";
import { figuresOf } from "../../gateway/services/reports/figures.ts";
import type { Period } from "../../model/service/consumption.ts";
import type { TextPoint, TextResolution } from "../../observe/history-text.ts";
import { History, type HistoryQuery } from "../../store/history/history.ts";
import { HOUR_MS, type Resolution, type Span, STREAM_OF } from "../../store/history/streams.ts";
import { type Summary, SummaryReader } from "../../store/history/summaries.ts";
import type { StateReader } from "../../store/state-store.ts";

/** Some 4 MB of text: five years by the hour. */
const PAGE_POINTS_MAX = 50_000;

export interface PointsPage {
  readonly points: readonly TextPoint[];
  /** The next page has this as `fromMs`. */
  readonly nextMs?: number | undefined;
}

export function exportPoints(
  state: StateReader,
  query: HistoryQuery,
  resolution: TextResolution,
  zone: string | undefined,
): PointsPage {
  return resolution === "day" || resolution === "month"
    ? periodPoints(state, query, resolution, zone)
    : storedPoints(state, query, resolution);
}

function storedPoints(state: StateReader, query: HistoryQuery, resolution: Resolution): PointsPage {
  const page = new History().query(state, { ...query, resolution, limit: PAGE_POINTS_MAX });
  if (resolution === "raw") return page;
  const range = { ...query, unitMs: STREAM_OF[resolution].unitMs };
  return { ...page, points: cutRollups(readerOf(state, query), page.points, range) };
}

/** With the time 0, the reader tries every resolution, whatever the site's retention is. */
function readerOf(state: StateReader, query: HistoryQuery): SummaryReader {
  return new SummaryReader(new History(), state, { ...query, nowMs: 0 });
}

/** Returns a point for each day or month that has readings in the range. The first and the last are cut to it. */
function periodPoints(
  state: StateReader,
  query: HistoryQuery,
  by: "day" | "month",
  zone: string | undefined,
): PointsPage {
  const { fromMs, toMs } = query;
  const reader = readerOf(state, query);
  const periods: Period[] = [];
  for (const hour of reader.hoursFrom(Math.max(0, fromMs - 3_600_000))) {
    if (hour.fromMs >= toMs) break;
    for (const timeMs of [Math.max(hour.fromMs, fromMs), Math.min(hour.lastMs, toMs - 1)])
      if (timeMs >= (periods.at(-1)?.toMs ?? fromMs))
        periods.push(cutPeriod(zone, periodAt(zone, by, timeMs), query));
  }
  const { figures } = figuresOf(reader, { periods, nowMs: 0, gapMinutes: Number.POSITIVE_INFINITY });
  return { points: figures.filter(({ count }) => count > 0).map((one) => ({ ...one, timeMs: one.fromMs })) };
}

/** `points` are the roll-ups of `unitMs` that begin in the range. */
function cutRollups(
  reader: SummaryReader,
  points: readonly TextPoint[],
  { fromMs, toMs, unitMs }: Span & { readonly unitMs: number },
): TextPoint[] {
  const wholeFromMs = Math.min(Math.ceil(fromMs / unitMs) * unitMs, toMs);
  const head = fromMs < wholeFromMs ? pointsOf(reader, { fromMs, toMs: wholeFromMs }) : undefined;
  const last = points.at(-1);
  const tail = last && last.timeMs + unitMs > toMs && pointsOf(reader, { fromMs: last.timeMs, toMs });
  return [...(head ?? []), ...(tail ? [...points.slice(0, -1), ...tail] : points)];
}

/** Returns one point for a span within an hour, none if it has no readings, or undefined if they have expired. */
function pointsOf(reader: SummaryReader, span: Span): TextPoint[] | undefined {
  const [hour] = reader.hoursFrom(span.fromMs - (span.fromMs % HOUR_MS));
  const parts = hour === undefined ? [] : partsWithin(reader, hour, span);
  if (parts === undefined) return undefined;
  if (parts.length === 0) return [];
  return [
    {
      timeMs: span.fromMs,
      count: parts.reduce((all, { count }) => all + count, 0),
      sum: parts.reduce((all, { sum }) => all + sum, 0),
      min: parts.reduce((all, { min }) => Math.min(all, min), Number.POSITIVE_INFINITY),
      max: parts.reduce((all, { max }) => Math.max(all, max), Number.NEGATIVE_INFINITY),
    },
  ];
}

function partsWithin(reader: SummaryReader, whole: Summary, span: Span): Summary[] | undefined {
  if (whole.lastMs < span.fromMs || whole.fromMs >= span.toMs) return [];
  if (whole.fromMs >= span.fromMs && whole.lastMs < span.toMs) return [whole];
  const parts = reader.partsOf(whole)?.map((part) => partsWithin(reader, part, span));
  return parts?.every((part) => part !== undefined) ? parts.flat() : undefined;
}
