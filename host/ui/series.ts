/** A metric of a device over any span: read as finely as is useful and still kept, and thinned to draw. */
import type { DeviceSummary, HistoryPage, HistoryPoint } from "../model/service/devices.ts";
import type { Span } from "./time-range.ts";

/** As many colours as people tell apart. */
export const SERIES_MAX = 8;
export const PAGE_POINTS = 10_000;
/** Eleven years of hours. */
const HOUR_PAGES_MAX = 10;
/** A pause so many times the usual one is a gap. */
const GAP = 4;
const RADIANS = Math.PI / 180;
const RESOLUTIONS = [
  { resolution: "raw", stepMs: 0, spanMsMax: 3 * 3_600_000, pagesMax: 1 },
  { resolution: "minute", stepMs: 60_000, spanMsMax: 4 * 86_400_000, pagesMax: 1 },
  { resolution: "hour", stepMs: 3_600_000, spanMsMax: Number.POSITIVE_INFINITY, pagesMax: HOUR_PAGES_MAX },
] as const;
type Resolution = (typeof RESOLUTIONS)[number]["resolution"];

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

/** Oldest part first. Where finer points have expired, or are too many, coarser ones stand before them. */
export async function readParts(
  span: Span,
  read: (resolution: Resolution, span: Span) => Promise<HistoryPage>,
): Promise<Part[]> {
  const parts: Part[] = [];
  let coveredMs = Number.POSITIVE_INFINITY;
  for (const { resolution, stepMs, spanMsMax, pagesMax } of RESOLUTIONS) {
    if (span.toMs - span.fromMs > spanMsMax) continue;
    let points: HistoryPoint[] = [];
    // A roll-up that overlaps finer points would count them twice.
    let toMs = Math.min(span.toMs, coveredMs - stepMs);
    for (let pages = 0; pages < pagesMax && toMs >= span.fromMs; pages += 1) {
      const page = await read(resolution, { fromMs: span.fromMs, toMs: Math.floor(toMs) });
      points = [...page.points.filter(({ timeMs }) => timeMs >= span.fromMs), ...points];
      toMs = page.olderMs ?? -1;
    }
    coveredMs = points[0]?.timeMs ?? coveredMs;
    parts.unshift({ resolution, points });
  }
  return parts;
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
  let lastStepMs = 0;
  for (const part of parts) {
    const points = [...Map.groupBy(part.points, ({ timeMs }) => Math.floor(timeMs / bucketMs)).values()].map(
      (alike) => merged(alike, isAngle),
    );
    const pauses = points.slice(1).map(({ timeMs }, at) => timeMs - (points[at]?.timeMs ?? 0));
    const { stepMs = 0 } = RESOLUTIONS.find(({ resolution }) => resolution === part.resolution) ?? {};
    // A single pause may be the outage itself, so it says nothing about what is usual.
    const medianMs = pauses.length < 2 ? 0 : pauses.sort((a, b) => a - b)[(pauses.length - 1) >> 1];
    const usualMs = Math.max(medianMs ?? 0, stepMs, bucketMs);
    for (const point of points) {
      const pauseMs = point.timeMs - (timesMs.at(-1) ?? point.timeMs);
      // Where the resolution changes, the roll-up that overlaps the finer points is left out.
      if (pauseMs > Math.max(GAP * usualMs, 2 * lastStepMs)) push(point.timeMs - pauseMs / 2);
      push(point.timeMs, point);
      lastStepMs = stepMs;
    }
  }
  return [timesMs, means, lows, highs];
}
