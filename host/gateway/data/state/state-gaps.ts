/** Reads the history of a state as people see it, with a gap where its device was silent or lost changes. */

import {
  ABSENCE_EDGE_MS,
  FIRST_REPORT_MS,
  type Gap,
  gapsOfLosses,
  gapsOfState,
  joinedGaps,
  withGaps,
} from "../../../model/gaps.ts";
import type { StateQuery, StateTimeline } from "../../../model/service/devices.ts";
import { type RawPoint, TIME_MS_MAX } from "../../../store/history/history.ts";
import { type Span, seriesOfState } from "../../../store/history/streams.ts";
import { absencesIn, pointsIn } from "./absence-history.ts";
import type { DeviceRow } from "./device-row.ts";
import {
  type RecordedDevice,
  type StateChanges,
  type StateHistorySource,
  type StateRange,
  stateChanges,
  timelineOf,
} from "./state-history.ts";
import { lossesIn, pointsOfLoss } from "./state-losses.ts";
import { isVariable } from "./variables.ts";

export type ReportingDevice = RecordedDevice &
  Pick<DeviceRow, "reported" | "absences" | "hasStateLosses" | "model">;

/** Works like timelineOf(). The gaps count as changes, also for the limit. */
export function timelineWithGaps(
  source: StateHistorySource,
  row: ReportingDevice,
  query: StateQuery,
): StateTimeline {
  const { fromMs, toMs, limit } = query;
  const stored = timelineOf(source, row, query);
  const gaps = gapsIn(source, row, query.state, { fromMs: stored.olderMs ?? fromMs, toMs });
  if (gaps.length === 0) return stored;
  const all = withGaps(stored.changes, gaps).filter(({ timeMs }) => timeMs < toMs);
  const holding = all.findLastIndex(({ timeMs }) => timeMs < fromMs);
  const changes = all.slice(all[holding + 1]?.timeMs === fromMs ? holding + 1 : Math.max(holding, 0));
  // The changes of one millisecond stay on one page.
  const firstMs = changes.at(-limit)?.timeMs ?? 0;
  if (firstMs <= Math.max(fromMs, changes[0]?.timeMs ?? 0)) return { ...stored, changes };
  return { changes: changes.filter(({ timeMs }) => timeMs >= firstMs), olderMs: firstMs };
}

/** Works like stateChanges(). */
export function changesWithGaps(
  source: StateHistorySource,
  row: ReportingDevice,
  range: StateRange,
): StateChanges {
  const stored = stateChanges(source, row, range);
  const span = { fromMs: range.fromMs, toMs: stored.nextMs ?? range.toMs };
  const all = withGaps(
    [{ timeMs: Number.NEGATIVE_INFINITY, value: stored.initial }, ...stored.changes],
    gapsIn(source, row, range.state, span),
  );
  return {
    ...stored,
    initial: all.findLast(({ timeMs }) => timeMs < span.fromMs)?.value ?? null,
    changes: all.filter(({ timeMs }) => timeMs >= span.fromMs && timeMs < span.toMs),
  };
}

/** The gateway holds a variable itself, so a variable has no gaps. */
function gapsIn(source: StateHistorySource, row: ReportingDevice, name: string, span: Span): Gap[] {
  if (isVariable(row.reported, name)) return [];
  const dueMs = row.model === undefined ? ABSENCE_EDGE_MS : FIRST_REPORT_MS;
  const widened = { ...span, fromMs: span.fromMs - dueMs };
  const absences = absencesIn(source, row, widened);
  const losses = lossesIn(source, row, name, widened);
  // A span may have thousands of skipped periods, which share one read. A drop may be long before the span.
  const skipped = losses.filter(({ kind, toMs }) => kind === "skipped" && toMs >= widened.fromMs);
  const drops = joinedGaps(losses.filter(({ kind }) => kind === "dropped"));
  const ofLosses = [joinedGaps(skipped), ...drops.map((one) => [one])].flatMap((periods) => {
    const fromMs = periods[0]?.fromMs;
    const toMs = periods.at(-1)?.toMs;
    if (fromMs === undefined || toMs === undefined) return [];
    return gapsOfLosses(periods, timesOf(pointsOfLoss(source, row.id, name, { fromMs, toMs })));
  });
  const ofAbsences = absences.flatMap((absence, at) => {
    const points = pointsIn(source, {
      device: row.id,
      metric: seriesOfState(name),
      fromMs: absence.fromMs,
      toMs: Math.min((absence.toMs ?? TIME_MS_MAX) + dueMs, absences[at + 1]?.fromMs ?? TIME_MS_MAX),
    });
    return gapsOfState(absence, timesOf(points), losses);
  });
  return joinedGaps([...ofAbsences, ...ofLosses]).filter(
    ({ fromMs, toMs }) => fromMs < span.toMs && toMs >= span.fromMs,
  );
}

function timesOf(points: Iterable<RawPoint>): number[] {
  return Array.from(points, ({ timeMs }) => timeMs);
}
