/** A metric of a device over any span: read as finely as is useful and still kept, and thinned to draw. */
import { longestPauseMs } from "../model/gaps.ts";
import type { DeviceSummary, HistoryPage, HistoryPoint } from "../model/service/devices.ts";
import type { Span } from "./time-range.ts";

/** As many colours as people tell apart. */
export const SERIES_MAX = 8;
export const PAGE_POINTS = 10_000;
/** Eleven years of hours. */
const HOUR_PAGES_MAX = 10;
const RADIANS = Math.PI / 180;
const RESOLUTIONS = [
  { resolution: "raw", stepMs: 0, spanMsMax: 3 * 3_600_000, pagesMax: 1 },
  { resolution: "minute", stepMs: 60_000, spanMsMax: 4 * 86_400_000, pagesMax: 1 },
  { resolution: "hour", stepMs: 3_600_000, spanMsMax: Number.POSITIVE_INFINITY, pagesMax: HOUR_PAGES_MAX },
] as const;
type Level = (typeof RESOLUTIONS)[number];
type Resolution = Level["resolution"];

export interface SeriesName {
  readonly device: string;
  readonly metric: string;
}

/** A stretch of one resolution, oldest point first. */
export interface Part {
  readonly resolution: Resolution;
  readonly points: HistoryPoint[];
}

export const seriesKey = ({ device, metric }: SeriesName): string => `${device}.${metric}`;

export function seriesNamesOf(keys: readonly string[]): SeriesName[] {
  return [...new Set(keys)].slice(0, SERIES_MAX).flatMap((key) => {
    const [, device, metric] = /^([a-z0-9/-]+)\.(.+)$/.exec(key) ?? [];
    return device === undefined || metric === undefined ? [] : [{ device, metric }];
  });
}

/** The first metric that there is, of the first devices that have it. */
export function seriesKeysOf(devices: readonly DeviceSummary[]): string[] {
  const metric = devices.find(({ metrics }) => metrics.length > 0)?.metrics[0]?.name ?? "";
  return devices
    .filter(({ metrics }) => metrics.some(({ name }) => name === metric))
    .slice(0, SERIES_MAX)
    .map(({ id }) => seriesKey({ device: id, metric }));
}

/** An edge that moves with the clock need not be exact, which saves requests. */
export interface ChartSpan extends Span {
  readonly hasFixedStart?: boolean;
  readonly hasFixedEnd?: boolean;
}

type Read = (resolution: Resolution, span: Span) => Promise<HistoryPage>;

/**
 * Oldest part first. Where finer points have expired, or are too many, coarser ones stand before them. No roll-up
 * reaches beyond a fixed edge, such as a midnight in India, so finer points fill the time up to that edge.
 */
export async function readParts(span: ChartSpan, read: Read): Promise<Part[]> {
  const parts: Part[] = [];
  let finest: Level = RESOLUTIONS[0];
  let coveredMs = Number.POSITIVE_INFINITY;
  for (const level of RESOLUTIONS) {
    const { resolution, stepMs, spanMsMax } = level;
    if (span.toMs - span.fromMs > spanMsMax) continue;
    if (coveredMs === Number.POSITIVE_INFINITY) finest = level;
    const endMs = span.hasFixedEnd ? floorTo(span.toMs, stepMs) : span.toMs;
    // A roll-up that overlaps finer points would count them twice.
    const points = await readPoints(read, level, span.fromMs, Math.min(endMs, floorTo(coveredMs, stepMs)));
    coveredMs = points[0]?.timeMs ?? coveredMs;
    parts.unshift({ resolution, points });
  }
  const whole = wholeIn(span, finest.stepMs);
  return [
    ...(span.hasFixedStart ? await readEdge(read, { fromMs: span.fromMs, toMs: whole.fromMs }) : []),
    ...parts,
    ...(span.hasFixedEnd ? await readEnd(read, finest, { fromMs: whole.toMs, toMs: span.toMs }) : []),
  ];
}

/** Reads the first part of a roll-up. If the finer points have expired, the roll-up stays whole, as in an export. */
async function readEnd(read: Read, level: Level, { fromMs, toMs }: Span): Promise<Part[]> {
  const finer = await readEdge(read, { fromMs, toMs });
  if (finer.length > 0 || fromMs === toMs) return finer;
  const rest = await readEdge(read, { fromMs: toMs, toMs: fromMs + level.stepMs });
  const points = rest.length > 0 ? [] : await readPoints(read, level, fromMs, toMs);
  return points.length > 0 ? [{ resolution: level.resolution, points }] : [];
}

/** Reads a part of an hour: its whole minutes, and the single readings beside them. */
async function readEdge(read: Read, { fromMs, toMs }: Span): Promise<Part[]> {
  const [raw, minute] = RESOLUTIONS;
  const { fromMs: firstMs, toMs: lastMs } = wholeIn({ fromMs, toMs }, minute.stepMs);
  const parts: Part[] = [
    { resolution: "raw", points: await readPoints(read, raw, fromMs, firstMs) },
    { resolution: "minute", points: await readPoints(read, minute, firstMs, lastMs) },
    { resolution: "raw", points: await readPoints(read, raw, lastMs, toMs) },
  ];
  return parts.filter(({ points }) => points.length > 0);
}

/** Returns the points that begin before `endMs`. A fleet server also answers with those at that time. */
async function readPoints(read: Read, level: Level, fromMs: number, endMs: number): Promise<HistoryPoint[]> {
  let points: HistoryPoint[] = [];
  for (let [toMs, pages] = [endMs, 0]; pages < level.pagesMax && toMs > fromMs; pages += 1) {
    const page = await read(level.resolution, { fromMs, toMs: Math.floor(toMs) });
    points = [...page.points.filter(({ timeMs }) => timeMs >= fromMs && timeMs < endMs), ...points];
    toMs = page.olderMs ?? fromMs;
  }
  return points;
}

/** Returns the part of a span that whole steps fill. It may be empty. */
function wholeIn(span: Span, stepMs: number): Span {
  const fromMs = Math.min(-floorTo(-span.fromMs, stepMs), span.toMs);
  return { fromMs, toMs: Math.max(floorTo(span.toMs, stepMs), fromMs) };
}

function floorTo(timeMs: number, stepMs: number): number {
  return stepMs === 0 ? timeMs : Math.floor(timeMs / stepMs) * stepMs;
}

/** One point for many: the mean of all their readings, and the extremes. The mean of angles is circular. */
export function merged(
  points: readonly HistoryPoint[],
  isAngle = false,
): Required<Omit<HistoryPoint, "isEstimated" | "isTimeEstimated" | "last">> {
  const all = { count: 0, min: Number.POSITIVE_INFINITY, max: Number.NEGATIVE_INFINITY };
  let [sum, east, north] = [0, 0, 0];
  for (const { value, count = 1, min = value, max = value } of points) {
    sum += value * count;
    east += Math.sin(value * RADIANS) * count;
    north += Math.cos(value * RADIANS) * count;
    all.count += count;
    all.min = Math.min(all.min, min);
    all.max = Math.max(all.max, max);
  }
  const value = isAngle ? (Math.atan2(east, north) / RADIANS + 360) % 360 : sum / all.count;
  return { timeMs: points[points.length >> 1]?.timeMs ?? 0, value, ...all };
}

type Values = (number | null)[];
export type Columns = [timesMs: number[], means: Values, lows: Values, highs: Values];

/** A point for each `bucketMs` at most, and a null in each gap: no line where nothing was measured. */
export function columnsOf(parts: readonly Part[], bucketMs: number, isAngle = false): Columns {
  const [timesMs, means, lows, highs]: Columns = [[], [], [], []];
  const push = (timeMs: number, point?: HistoryPoint): void => {
    timesMs.push(timeMs);
    means.push(point?.value ?? null);
    lows.push(point?.min ?? null);
    highs.push(point?.max ?? null);
  };
  for (const run of runsOf(parts, bucketMs)) {
    const buckets = Map.groupBy(run, ({ timeMs }) => Math.floor(timeMs / bucketMs));
    const points = [...buckets.values()].map((alike) => merged(alike, isAngle));
    const lastMs = timesMs.at(-1);
    if (lastMs !== undefined) push((lastMs + (points[0]?.timeMs ?? lastMs)) / 2);
    for (const point of points) push(point.timeMs, point);
  }
  return [timesMs, means, lows, highs];
}

/** Splits a line at its gaps. A gap that is narrower than a bucket cannot be drawn. */
function runsOf(parts: readonly Part[], bucketMs: number): HistoryPoint[][] {
  const runs: HistoryPoint[][] = [];
  const usualsMs = parts.map((part) => usualIntervalMs(part, bucketMs));
  let before = { point: { timeMs: Number.NEGATIVE_INFINITY, value: 0 }, stepMs: 0 };
  for (const [at, part] of parts.entries()) {
    const stepMs = stepMsOf(part);
    // A part at the chart's edge may have too few points to tell.
    const longestMs = longestPauseMs(usualsMs[at] || Math.max(...usualsMs));
    for (const point of part.points) {
      // Where the resolution changes, the roll-up that overlaps the finer points is left out.
      const emptyMs = point.timeMs - before.point.timeMs - before.stepMs * (stepMs < before.stepMs ? 2 : 1);
      if (emptyMs > bucketMs && pauseMsOf(before.point, before.stepMs, point) > longestMs) runs.push([]);
      runs.at(-1)?.push(point);
      before = { point, stepMs };
    }
  }
  return runs;
}

/** Only the pauses between buckets vote, so that bursts of readings do not make the ordinary pauses look long. */
function usualIntervalMs(part: Part, bucketMs: number): number {
  const votesMs = part.points.slice(1).flatMap((point, at) => {
    const before = part.points[at] as HistoryPoint;
    const isInBucket = Math.floor(point.timeMs / bucketMs) === Math.floor(before.timeMs / bucketMs);
    return isInBucket ? [] : pauseMsOf(before, stepMsOf(part), point);
  });
  // A single pause may be the outage itself, so it says nothing about what is usual.
  return votesMs.length < 2 ? 0 : (votesMs.sort((a, b) => a - b)[(votesMs.length - 1) >> 1] ?? 0);
}

/** The readings of a roll-up count as evenly spaced. */
function pauseMsOf({ timeMs, count = 1 }: HistoryPoint, stepMs: number, next: HistoryPoint): number {
  return next.timeMs - (timeMs + stepMs - stepMs / count);
}

function stepMsOf({ resolution }: Part): number {
  return RESOLUTIONS.find((one) => one.resolution === resolution)?.stepMs ?? 0;
}

/**
 * Returns the value of a line at a time. Where no line is drawn, it returns that of a point within `nearMs`, together
 * with the point's own time.
 */
export function pointedIn(
  columns: Columns | undefined,
  timeMs: number,
  nearMs: number,
): { readonly value?: number; readonly ownMs?: number } {
  const [timesMs = [], means = []] = columns ?? [];
  const last = timesMs.findLastIndex((ms) => ms <= timeMs);
  const around = [last, last + 1].flatMap((at) => {
    const value = means[at];
    return typeof value === "number" ? { value, ownMs: timesMs[at] as number } : [];
  });
  const distanceMs = ({ ownMs }: { readonly ownMs: number }): number => Math.abs(ownMs - timeMs);
  const [nearest] = around.sort((a, b) => distanceMs(a) - distanceMs(b));
  if (nearest === undefined) return {};
  if (around.length === 2) return { value: nearest.value };
  return distanceMs(nearest) <= nearMs ? nearest : {};
}
