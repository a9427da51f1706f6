/**
 * Reads the history of a device's states. A feature passes its GatewayHost as the source.
 *
 * A state has no history until its first report to a version after 0.3.0, or if it has not been reported
 * within the retention of hours. Its present value is then only in the device's row.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import type { StateChange, StateQuery, StateTimeline } from "../../../model/service/devices.ts";
import type { History, RawPoint } from "../../../store/history/history.ts";
import { DAY_MS, seriesOfState } from "../../../store/history/streams.ts";
import type { StateReader } from "../../../store/state-store.ts";
import type { DeviceRow } from "./device-row.ts";
import { decoderOf, wordsOf } from "./state-codes.ts";
import { TextReader } from "./state-texts.ts";
import { inLastUnit } from "./unit-changes.ts";

/** A search backwards reads these spans in turn, because a query costs something for each of its days. */
const LOOK_BACK_MS = [DAY_MS, 32 * DAY_MS, Number.POSITIVE_INFINITY];
const LOOK_BACK_POINTS = 256;

export interface StateHistorySource {
  readonly history: History;
  readonly state: StateReader;
}

export type RecordedDevice = Pick<DeviceRow, "id" | "stateWords" | "stateUnits" | "reported">;

export interface StateRange {
  readonly state: string;
  /** The start is included, and the end is not. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The most points that one call reads. The default is 10,000. */
  readonly limit?: number;
}

export interface StateChanges {
  /** The value just before the range, or null if it is unknown. */
  readonly initial: Value | null;
  /** The oldest is first. */
  readonly changes: readonly StateChange[];
  /** If the limit was reached, the next page has this as `fromMs`. */
  readonly nextMs?: number;
}

/** Returns the changes of a state in a range of time. */
export function stateChanges(
  source: StateHistorySource,
  row: RecordedDevice,
  range: StateRange,
): StateChanges {
  const words = wordsOf(row.stateWords, range.state);
  if (words === undefined) return { initial: null, changes: [] };
  const decode = readerOf(source, row, range.state, words);
  const series = { device: row.id, metric: seriesOfState(range.state) };
  const [before] = pointsBefore(source, series, range.fromMs);
  const { points, nextMs } = source.history.raw(source.state, { ...range, ...series });
  return {
    initial: before === undefined ? null : decode(before),
    changes: points
      .filter(({ value }, at) => value !== (points[at - 1] ?? before)?.value)
      .map((point) => ({ timeMs: point.timeMs, value: decode(point) })),
    ...(nextMs !== undefined && { nextMs }),
  };
}

/** Returns the newest changes in a range, and the one that holds at its start. */
export function timelineOf(
  source: StateHistorySource,
  row: RecordedDevice,
  { state, fromMs, toMs, limit }: StateQuery,
): StateTimeline {
  const changes: StateChange[] = [];
  for (const change of changesBefore(source, row, state, toMs)) {
    const olderMs = changes.at(-1)?.timeMs ?? Number.POSITIVE_INFINITY;
    // The changes of one millisecond stay on one page.
    if (change.timeMs < olderMs) {
      if (olderMs <= fromMs) break;
      if (changes.length >= limit) return { changes: changes.reverse(), olderMs };
    }
    changes.push(change);
    if (change.timeMs < fromMs) break;
  }
  return { changes: changes.reverse() };
}

/** Yields the changes of a state before a time, the newest first. */
export function* changesBefore(
  source: StateHistorySource,
  row: RecordedDevice,
  state: string,
  toMs: number,
): Generator<StateChange> {
  const words = wordsOf(row.stateWords, state);
  if (words === undefined) return;
  const decode = readerOf(source, row, state, words);
  let later: RawPoint | undefined;
  for (const point of pointsBefore(source, { device: row.id, metric: seriesOfState(state) }, toMs)) {
    if (later !== undefined && later.value !== point.value) yield { ...later, value: decode(later) };
    later = point;
  }
  if (later !== undefined) yield { ...later, value: decode(later) };
}

function readerOf(
  source: StateHistorySource,
  row: RecordedDevice,
  state: string,
  words: readonly Value[],
): (point: RawPoint) => Value | null {
  const decode = decoderOf(words);
  const texts = new TextReader(source, row.id, state);
  return ({ timeMs, value }) => {
    const known = decode(value);
    return inLastUnit(row, state, known === undefined ? (texts.find(value, timeMs) ?? null) : known, timeMs);
  };
}

function* pointsBefore(
  { history, state }: StateHistorySource,
  series: { readonly device: string; readonly metric: string },
  endMs: number,
): Generator<RawPoint> {
  let toMs = endMs;
  for (const backMs of LOOK_BACK_MS)
    for (const fromMs = Math.max(0, endMs - backMs); toMs > fromMs;) {
      const page = history.newest(state, {
        ...series,
        fromMs,
        toMs,
        resolution: "raw",
        limit: LOOK_BACK_POINTS,
      });
      for (const { timeMs, last } of page.points.reverse()) yield { timeMs, value: last };
      toMs = page.olderMs ?? fromMs;
    }
}
