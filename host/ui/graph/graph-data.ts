/** Loads what a chart shows, and keeps it current while its range reaches up to now. */

import { useEffect, useMemo, useState } from "preact/hooks";
import type { Note } from "../../model/schemas/notes.ts";
import type { HistoryPage } from "../../model/service/devices.ts";
import type { LogEntry } from "../../model/service/log-search.ts";
import { messageOf } from "../action.ts";
import { every, nowMs } from "../clock.ts";
import { findLogs } from "../log-data.ts";
import { useNotes } from "../notes/note-data.ts";
import { withQuery } from "../route.ts";
import { PAGE_POINTS, type Part, readParts, type SeriesName, seriesKey } from "../series.ts";
import { ask, store } from "../store.ts";
import { durationMsOf, type Span, spanOf, type TimeRange } from "../time-range.ts";

/** For each device, and the same number of errors. */
const EVENTS_MAX = 100;
const RELOAD_MS = { min: 30_000, max: 3_600_000 };

export interface Line extends SeriesName {
  readonly parts: readonly Part[];
  /** The unit of a line that has only readings by hand. */
  readonly unit?: string;
  readonly failure?: string;
}

export interface GraphData {
  /** What was asked for. */
  readonly key: string;
  readonly lines: readonly Line[];
  readonly events: readonly LogEntry[];
  readonly notes?: readonly Note[] | undefined;
  readonly hasOlderEvents: boolean;
  readonly failure: string;
}

const NOTHING: GraphData = { key: "", lines: [], events: [], hasOlderEvents: false, failure: "" };

/** While it loads, what was loaded before stays. */
export function useGraphData(
  names: readonly SeriesName[],
  range: TimeRange,
): GraphData & { readonly isLoading: boolean } {
  const [data, setData] = useState(NOTHING);
  const key = JSON.stringify([names.map(seriesKey), range]);
  const isConnected = store.connection === "live";
  useEffect(() => {
    if (!isConnected) return;
    const asking = new AbortController();
    const reload = async (): Promise<void> => {
      const { errors, ...loaded } = await load(names, range, asking.signal);
      if (asking.signal.aborted) return;
      setData({ ...loaded, key });
      store.noteLoad(reload, errors[0]);
    };
    void reload();
    const { fromMs, toMs } = spanOf(range, nowMs());
    // About when the chart has moved by a pixel.
    const everyMs = Math.min(RELOAD_MS.max, Math.max(RELOAD_MS.min, (toMs - fromMs) / 1000));
    const stop = range.to === "" ? every(everyMs, () => void reload()) : undefined;
    return () => {
      asking.abort();
      stop?.();
      store.noteLoad(reload);
    };
  }, [key, isConnected]);
  useEffect(() => (range.to === "" ? follow(data.lines) : undefined), [data, range.to]);
  const notes = useNotes(names.map(({ device }) => device));
  const byHand = (notes ?? []).filter(({ value }) => value !== undefined);
  const lines = useMemo(
    () => data.lines.map((line) => withReadingsByHand(line, byHand, spanOf(range, nowMs()))),
    [data, JSON.stringify(byHand)],
  );
  const failure = lines.find((line) => line.failure)?.failure ?? data.failure;
  return { ...data, lines, failure, notes, isLoading: data.key !== key };
}

/** What no sensor measures, such as the result of a test kit, gets a line through its readings by hand. */
function withReadingsByHand(line: Line, notes: readonly Note[], { fromMs, toMs }: Span): Line {
  const own = notes.filter(({ device, metric }) => device === line.device && metric === line.metric);
  const isMeasured = store.model.devices.get(line.device)?.metrics.some(({ name }) => name === line.metric);
  if (own.length === 0 || isMeasured || line.parts.some(({ points }) => points.length > 0)) return line;
  // The newest note comes first. A reading in another unit stays a mark.
  const unit = own[0]?.unit ?? "";
  const points = own
    .filter((note) => (note.unit ?? "") === unit && note.fromMs >= fromMs && note.fromMs <= toMs)
    .map(({ fromMs: timeMs, value = 0 }) => ({ timeMs, value }));
  return {
    device: line.device,
    metric: line.metric,
    unit,
    parts: [{ resolution: "raw", points: points.reverse() }],
  };
}

function follow(lines: readonly Line[]): () => void {
  return store.onReadings(({ device, readings }) => {
    for (const line of lines) {
      const part = line.parts.at(-1);
      if (line.device !== device || part?.resolution !== "raw") continue;
      for (const { metric, timeMs, value } of readings)
        if (metric === line.metric && timeMs > (part.points.at(-1)?.timeMs ?? 0))
          part.points.push({ timeMs, value });
    }
  });
}

/** One line that fails, such as a removed device's, leaves the others. */
async function load(
  names: readonly SeriesName[],
  range: TimeRange,
  signal: AbortSignal,
): Promise<Omit<GraphData, "key"> & { readonly errors: readonly unknown[] }> {
  const span = spanOf(range, nowMs());
  const edges = { hasFixedStart: !(durationMsOf(range.from) > 0), hasFixedEnd: range.to !== "" };
  let failure = "";
  const failed = (error: unknown): [] => {
    failure = messageOf(error);
    return [];
  };
  const errors: unknown[] = [];
  const lines = names.map(({ device, metric }) => {
    const reading = readParts({ ...span, ...edges }, (resolution, { fromMs, toMs }) => {
      const query = { metric, resolution, from: fromMs, to: toMs, limit: PAGE_POINTS };
      return ask<HistoryPage>(withQuery(`api/devices/${device}/telemetry`, query), { signal });
    });
    return reading.then(
      (parts): Line => ({ device, metric, parts }),
      (error: unknown): Line => {
        errors.push(error);
        return { device, metric, parts: [], failure: messageOf(error) };
      },
    );
  });
  const searches = [...new Set(names.map(({ device }) => device))].flatMap((device) =>
    ["event", "error"].map((type) =>
      findLogs(
        { device, type, from: span.fromMs, to: span.toMs },
        { count: EVENTS_MAX, requestsMax: 3, signal },
      ),
    ),
  );
  const found = await Promise.all(searches).catch(failed);
  return {
    lines: await Promise.all(lines),
    events: found.flatMap(({ entries }) => entries),
    hasOlderEvents: found.some(({ next }) => next !== undefined),
    failure,
    errors,
  };
}
