/** A gateway's state in pages, for another that lacks some: devices, then history from coarse to fine. */

import { isMeter } from "../../../model/service/consumption.ts";
import { headerOf } from "../../../store/history/chunk.ts";
import { type HistorySlice, readSlice } from "../../../store/history/exchange.ts";
import { keyMetricOf } from "../../../store/history/key-readings.ts";
import { type Replaced, replacedOf } from "../../../store/history/replaced.ts";
import type { Series } from "../../../store/history/series.ts";
import {
  HOUR_MS,
  isStateSeries,
  type Resolution,
  seriesKey,
  seriesOfState,
} from "../../../store/history/streams.ts";
import type { StateReader } from "../../../store/state-store.ts";
import { ABSENCE_SERIES } from "./absence-history.ts";
import type { DeviceRow } from "./device-row.ts";
import type { Meanings } from "./meanings.ts";
import type { StateWords } from "./state-codes.ts";
import { seriesOfLosses } from "./state-losses.ts";
import { seriesOfTexts } from "./state-texts.ts";

const PARTS = ["devices", "hour", "minute", "raw"] as const;
const PAGE_BYTES = 64 * 1024;
/** What a row, a look at a series and an entry count for at least, so that a page takes bounded time. */
const ROW_BYTES = 2_048;
const LOOK_BYTES = 256;
const ENTRY_BYTES = 4;
const RANGE_BYTES = 64;

/** A place in the histories of all devices, which are sorted by device and metric. */
export interface SeriesCursor {
  readonly device: string;
  readonly metric: string;
  readonly fromMs: number;
}

/** Where a page begins. */
export interface StateCursor extends SeriesCursor {
  readonly part: (typeof PARTS)[number];
}

export const FIRST_CURSOR: StateCursor = { part: "devices", device: "", metric: "", fromMs: 0 };

export interface StateRequest {
  readonly cursor: StateCursor;
  /** What is older would not be kept. */
  readonly sinceMs: Readonly<Record<Resolution, number>>;
}

export interface ReplacedSeries extends Series {
  readonly ranges: readonly Replaced[];
}

export interface StatePage {
  readonly rows: readonly DeviceRow[];
  readonly slices: readonly HistorySlice[];
  /** The replaced ranges of the series that the page has looked at. */
  readonly replaced?: readonly ReplacedSeries[];
  /** Absent in the last one. */
  readonly next?: StateCursor;
}

export interface StateSource {
  readonly state: StateReader;
  readonly rows: ReadonlyMap<string, DeviceRow>;
  readonly meanings: Meanings;
}

export function readStatePage(
  { state, rows, meanings }: StateSource,
  { cursor, sinceMs }: StateRequest,
): StatePage {
  const { part } = cursor;
  const following = PARTS[PARTS.indexOf(part) + 1];
  const end = following === undefined ? {} : { next: { ...FIRST_CURSOR, part: following } };
  if (part === "devices") {
    const left = rowsFrom(rows, cursor.device);
    const taken = left.splice(0, PAGE_BYTES / ROW_BYTES);
    const device = left[0]?.id;
    return { rows: taken, slices: [], ...(device === undefined ? end : { next: { ...cursor, device } }) };
  }
  const slices: HistorySlice[] = [];
  const replaced: ReplacedSeries[] = [];
  let bytes = 0;
  const keysOf = (row: DeviceRow): string[] =>
    Object.keys(row.values)
      .filter((metric) => isMeter(meanings.ofMetric(row, metric)))
      .map(keyMetricOf);
  for (const series of seriesFrom(rows, cursor, part === "raw", keysOf)) {
    const ranges = replacedOf(state, seriesKey(series.device, series.metric));
    if (ranges.length > 0) replaced.push({ device: series.device, metric: series.metric, ranges });
    const oldestMs = Math.floor(sinceMs[isStateSeries(series.metric) ? "hour" : part] / HOUR_MS) * HOUR_MS;
    for (let fromMs = Math.max(series.fromMs, oldestMs); ;) {
      if (bytes >= PAGE_BYTES) return { rows: [], slices, replaced, next: { part, ...series, fromMs } };
      const slice = readSlice(state, { ...series, resolution: part, fromMs });
      bytes += LOOK_BYTES;
      if (slice === undefined) break;
      bytes += Math.max(slice.chunk.length, ENTRY_BYTES * headerOf(slice.chunk).count);
      slices.push(slice);
      fromMs = slice.toMs;
    }
    bytes += RANGE_BYTES * ranges.length;
  }
  return { rows: [], slices, replaced, ...end };
}

/** `keysOf` returns the series of a device's key readings, which go with its states. */
export function* seriesFrom(
  rows: StateSource["rows"],
  cursor: SeriesCursor,
  withStates = false,
  keysOf: (row: DeviceRow) => readonly string[] = () => [],
): Generator<SeriesCursor> {
  for (const row of rowsFrom(rows, cursor.device)) {
    const { id: device, values, edited = [], stateWords = {} } = row;
    for (const metric of [
      ...new Set([...Object.keys(values), ...edited.map((one) => one.metric)]),
      ...(withStates ? [...seriesOfStates(stateWords), ...keysOf(row)] : []),
      ...(withStates && row.absences ? [ABSENCE_SERIES] : []),
      ...(withStates && row.hasStateLosses ? ["", ...Object.keys(stateWords)].map(seriesOfLosses) : []),
    ].sort()) {
      if (device > cursor.device || metric > cursor.metric) yield { device, metric, fromMs: 0 };
      else if (metric === cursor.metric) yield { device, metric, fromMs: cursor.fromMs };
    }
  }
}

function seriesOfStates(all: StateWords): string[] {
  return Object.entries(all).flatMap(([state, words]) =>
    words.length > 0 ? [seriesOfState(state), seriesOfTexts(state)] : seriesOfState(state),
  );
}

function rowsFrom(rows: StateSource["rows"], device: string): DeviceRow[] {
  return [...rows.values()].filter(({ id }) => id >= device).sort((a, b) => (a.id < b.id ? -1 : 1));
}
