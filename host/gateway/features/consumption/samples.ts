/**
 * Reads a meter's history, only as finely as is needed. The last value of an hour is enough, unless a period
 * ends there or the counter falls. Then the hour's minutes are read, and in the same way a minute's readings.
 * Where the finer history has expired, a roll-up's lowest, highest and last values stand in for it.
 */
import type { History } from "../../../store/history/history.ts";
import { type Summary, SummaryReader } from "../../../store/history/summaries.ts";
import type { StateReader } from "../../../store/state-store.ts";
import { FAR_SHARE, type Increases, REGULAR_MS, type Sample } from "./increases.ts";

const HOUR_MS = 3_600_000;
/** So many hours with readings before and after the range are read too, to judge a fall at its edge. */
const MARGIN_HOURS = REGULAR_MS / HOUR_MS + 24;
/** Falls that one request looks at closely. Beyond them, roll-ups stand in for the readings. */
const FALLS_MAX = 2000;

export interface SampleSource {
  readonly history: History;
  readonly state: StateReader;
  readonly device: string;
  readonly metric: string;
  readonly nowMs: number;
  readonly isCounter: boolean;
  /** The start of each period, and the end of the last. */
  readonly boundariesMs: readonly number[];
  readonly dayStartOf: (timeMs: number) => number;
}

export function readSamples(source: SampleSource, into: Increases): void {
  const { history, state, boundariesMs, isCounter } = source;
  const reader = new SummaryReader(history, state, source);
  let [last, next, falls]: [Sample | undefined, number, number] = [undefined, 0, 0];

  const needsDetail = ({ min, max, last: newest, lastMs }: Summary): boolean => {
    if (last === undefined || (boundariesMs[next] ?? Number.POSITIVE_INFINITY) <= lastMs) return true;
    const hasFallen = isCounter && (min < FAR_SHARE * last.value || newest < FAR_SHARE * max);
    return min !== max && (hasFallen || into.isInDoubt) && falls++ < FALLS_MAX;
  };

  const read = (summary: Summary): void => {
    const parts = summary.count > 1 && needsDetail(summary) ? reader.partsOf(summary) : undefined;
    if (parts !== undefined) for (const part of parts) read(part);
    else
      for (const sample of standInsFor(summary, last?.value, source)) {
        into.add(sample);
        last = sample;
      }
    while ((boundariesMs[next] ?? Number.POSITIVE_INFINITY) < summary.lastMs) next += 1;
  };

  const [fromMs, toMs] = [Math.max(boundariesMs[0] ?? 0, 0), boundariesMs.at(-1) ?? 0];
  const { device, metric } = source;
  const before = {
    device,
    metric,
    fromMs: 0,
    toMs: fromMs,
    resolution: "hour",
    limit: MARGIN_HOURS,
  } as const;
  let hoursAfter = 0;
  for (const hour of reader.hoursFrom(history.newest(state, before).points[0]?.timeMs ?? fromMs)) {
    if (hour.fromMs >= toMs && ++hoursAfter > MARGIN_HOURS) break;
    read(hour);
  }
}

/** Returns the readings that a roll-up is known to have had, at the times when it most likely had them. */
function standInsFor(
  summary: Summary,
  before: number | undefined,
  { isCounter, dayStartOf }: SampleSource,
): readonly Sample[] {
  const { fromMs, toMs, lastMs, count, min, max, last } = summary;
  const newest = { timeMs: lastMs, value: last };
  if (count === 1) return [newest];
  // This is exact for a meter that reports at regular intervals.
  const firstMs = Math.max(fromMs, lastMs - ((count - 1) * (toMs - fromMs)) / count);
  const at = (timeMs: number, value: number): Sample => ({ timeMs, value });
  if (max === last && min >= (before ?? min)) return [at(firstMs, min), newest];
  if (!isCounter) return min === last && max <= (before ?? max) ? [at(firstMs, max), newest] : [newest];
  if (last >= (before ?? max)) return [at(firstMs, min), at((firstMs + lastMs) / 2, max), newest];
  if (max === last) return [at(firstMs, min), newest];
  const midnightMs = dayStartOf(lastMs);
  const fallMs = midnightMs >= fromMs ? midnightMs : (firstMs + lastMs) / 2;
  return [at(fallMs - 1, max), at(fallMs, min), newest];
}
