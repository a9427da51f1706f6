/**
 * Keeps in the history where a board has lost changes of its states, so that model/gaps.ts can show a gap
 * there. A state has a series for its skipped changes, and the device has one for its dropped messages. They
 * are series like that of a state, so they are kept, copied and corrected with the states that they hide.
 *
 *   point   at the period's end: its length in milliseconds × 256 + the number of changes, or one of CODES
 */
import type { Loss } from "../../../model/gaps.ts";
import { type RawPoint, TIME_MS_MAX } from "../../../store/history/history.ts";
import type { DeviceReadings } from "../../../store/history/recent.ts";
import { type Span, seriesOfState } from "../../../store/history/streams.ts";
import { pointsIn } from "./absence-history.ts";
import type { DeviceRow } from "./device-row.ts";
import type { StateHistorySource } from "./state-history.ts";

const LOSS_MARK = "\u0002";
/** A board that has skipped changes counts at least two. */
const CODES = { dropped: 0, undated: 1 } as const;
const CODE_RANGE = 256;

/** Without a state, returns the series of the dropped messages. */
export function seriesOfLosses(state = ""): string {
  return seriesOfState(LOSS_MARK + state);
}

/** Adds the loss to `points`. Only skipped changes have a state. */
export function recordLoss(row: DeviceRow, loss: Loss, points: DeviceReadings[], state?: string): void {
  const toMs = Math.ceil(loss.toMs);
  const code = loss.kind === "skipped" ? loss.changes : CODES[loss.kind];
  const value = Math.max(0, toMs - Math.floor(loss.fromMs)) * CODE_RANGE + code;
  row.hasStateLosses = true;
  points.push({ device: row.id, readings: [{ metric: seriesOfLosses(state), timeMs: toMs, value }] });
}

/** Returns the losses that can leave a gap in a state during a span. */
export function lossesIn(
  source: StateHistorySource,
  row: Pick<DeviceRow, "id" | "hasStateLosses">,
  state: string,
  span: Span,
): Loss[] {
  if (row.hasStateLosses === undefined) return [];
  const fromMs = Math.max(0, span.fromMs);
  const all: Loss[] = [];
  for (const metric of [seriesOfLosses(), seriesOfLosses(state)]) {
    const series = { device: row.id, metric };
    // The gap of the last earlier loss may last into the span.
    const before = { ...series, fromMs: 0, toMs: fromMs, resolution: "raw", limit: 1 } as const;
    const firstMs = source.history.newest(source.state, before).points[0]?.timeMs ?? fromMs;
    for (const point of pointsIn(source, { ...series, fromMs: firstMs, toMs: TIME_MS_MAX })) {
      const loss = lossOf(point);
      if (loss.fromMs < span.toMs) all.push(loss);
      // A drop record that was dropped itself passes its start on to a later one.
      else if (loss.kind !== "dropped") break;
    }
  }
  return all;
}

/** Returns the state's points from the start of a loss on, up to the first that is not before its end. */
export function pointsOfLoss(
  source: StateHistorySource,
  device: string,
  state: string,
  { fromMs, toMs }: Span,
): RawPoint[] {
  const series = { device, metric: seriesOfState(state) };
  const within = [...pointsIn(source, { ...series, fromMs: Math.max(0, fromMs), toMs: toMs + 1 })];
  if (within.at(-1)?.timeMs === toMs) return within;
  const after = { ...series, fromMs: toMs + 1, toMs: TIME_MS_MAX, limit: 1 };
  return [...within, ...source.history.raw(source.state, after).points.slice(0, 1)];
}

function lossOf({ timeMs: toMs, value }: RawPoint): Loss {
  const period = { fromMs: toMs - Math.floor(value / CODE_RANGE), toMs };
  const code = value % CODE_RANGE;
  if (code === CODES.dropped) return { kind: "dropped", ...period };
  return code === CODES.undated
    ? { kind: "undated", ...period }
    : { kind: "skipped", ...period, changes: code };
}
