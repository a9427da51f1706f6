/**
 * Keeps a device's absences in the history, because its row has only the last few. They are a series like that of a
 * state, so they are kept, copied and corrected with the states that they hide.
 */

import type { Absence } from "../../../model/absence.ts";
import { type HistoryQuery, type RawPoint, TIME_MS_MAX } from "../../../store/history/history.ts";
import type { DeviceReadings } from "../../../store/history/recent.ts";
import { type Span, seriesOfState } from "../../../store/history/streams.ts";
import type { DeviceRow } from "./device-row.ts";
import type { StateHistorySource } from "./state-history.ts";

/** No state has an empty name. */
export const ABSENCE_SERIES: string = seriesOfState("");
const CODES = { returned: 0, lost: 1, break: 2 } as const;
/** An absence has fewer points than this, because a row remembers only its last boots. */
const POINTS_MAX = 32;
const PAGE_POINTS = 256;

/** Returns the points for a record of absences. Each record begins or ends the last of its absences. */
export function absencePoints(device: string, absences: readonly Absence[]): DeviceReadings {
  const pointOf = (timeMs: number, value: number) => ({ metric: ABSENCE_SERIES, timeMs, value });
  const readings = absences
    .slice(-1)
    .flatMap(({ fromMs, toMs, breaksMs = [] }) =>
      toMs === undefined
        ? [pointOf(fromMs, CODES.lost)]
        : [...breaksMs.map((ms) => pointOf(ms, CODES.break)), pointOf(toMs, CODES.returned)],
    );
  return { device, readings };
}

/** Returns the absences that touch a span, whole and the oldest first. */
export function absencesIn(
  source: StateHistorySource,
  row: Pick<DeviceRow, "id" | "absences">,
  span: Span,
): Absence[] {
  if (row.absences === undefined) return [];
  const series = { device: row.id, metric: ABSENCE_SERIES };
  const fromMs = Math.max(0, span.fromMs);
  const before = { ...series, fromMs: 0, toMs: fromMs, resolution: "raw", limit: POINTS_MAX } as const;
  const firstMs = source.history.newest(source.state, before).points[0]?.timeMs ?? fromMs;
  const all: Absence[] = [];
  let open: { readonly fromMs: number; readonly breaksMs: number[] } | undefined;
  for (const { timeMs, value } of pointsIn(source, { ...series, fromMs: firstMs, toMs: TIME_MS_MAX })) {
    if (open === undefined && timeMs >= span.toMs) break;
    if (value === CODES.lost) open ??= { fromMs: timeMs, breaksMs: [] };
    else if (value === CODES.break) open?.breaksMs.push(timeMs);
    else if (open !== undefined) {
      all.push({ ...open, toMs: timeMs });
      open = undefined;
    }
  }
  // Nobody knows yet whether a device that is still absent has kept running.
  if (open !== undefined) all.push({ fromMs: open.fromMs, breaksMs: [open.fromMs] });
  return all.filter((one) => one.fromMs < span.toMs && (one.toMs ?? TIME_MS_MAX) >= fromMs);
}

/** Yields the points of a series, the oldest first. */
export function* pointsIn({ history, state }: StateHistorySource, query: HistoryQuery): Generator<RawPoint> {
  for (let fromMs: number | undefined = query.fromMs; fromMs !== undefined;) {
    const { points, nextMs } = history.raw(state, { ...query, fromMs, limit: PAGE_POINTS });
    yield* points;
    fromMs = nextMs;
  }
}
