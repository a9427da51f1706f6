/** What the threads of `tardi export` run. Each reads the database by itself. */

import type { Task } from "../../concurrency/tasks/types.ts";
import { periodAt } from "../../gateway/services/consumption/periods.ts";
import { figuresOf } from "../../gateway/services/reports/figures.ts";
import type { Period } from "../../model/service/consumption.ts";
import { TEXT_FORMATS, type TextPoint, type TextResolution } from "../../observe/history-text.ts";
import { History, type HistoryQuery } from "../../store/history/history.ts";
import { SummaryReader } from "../../store/history/summaries.ts";
import type { StateReader } from "../../store/state-store.ts";
import { openReadOnlyState, readBesideGateway } from "./read-only-state.ts";
import { type UnsavedHistory, withUnsaved } from "./with-unsaved.ts";

export interface ExportJob {
  /** Folder of the database. */
  readonly path: string;
  readonly unsaved: UnsavedHistory;
  readonly resolution: TextResolution;
  readonly timeZone?: string | undefined;
  readonly format: keyof typeof TEXT_FORMATS;
}

export interface TextPage {
  readonly text: Uint8Array;
  readonly rows: number;
  readonly nextMs: number | undefined;
}

/** Some 4 MB of text: five years by the hour. */
const PAGE_POINTS_MAX = 50_000;

let opened: Promise<{ readonly saved: StateReader; readonly reader: () => StateReader }> | undefined;

export async function page(query: HistoryQuery, task: Task<ExportJob>): Promise<TextPage> {
  const { path, unsaved } = task.shared;
  opened ??= openReadOnlyState(path).then((saved) => ({ saved, reader: withUnsaved(saved, unsaved) }));
  const { saved, reader } = await opened;
  return readBesideGateway(saved, () => readPage(reader(), query, task));
}

function readPage(state: StateReader, query: HistoryQuery, task: Task<ExportJob>): TextPage {
  const { resolution, format, timeZone } = task.shared;
  const { points, nextMs } =
    resolution === "day" || resolution === "month"
      ? periodPoints(state, query, resolution, timeZone)
      : new History().query(state, {
          ...query,
          resolution,
          limit: PAGE_POINTS_MAX,
        });
  const lines = TEXT_FORMATS[format].lines(query, resolution, points);
  const text = new TextEncoder().encode(lines.join(""));
  task.transfer(text.buffer);
  return { text, rows: lines.length, nextMs };
}

/** Returns a point for each whole day or month that has readings in the range. */
function periodPoints(
  state: StateReader,
  query: HistoryQuery,
  by: "day" | "month",
  zone: string | undefined,
): { readonly points: TextPoint[]; readonly nextMs?: undefined } {
  const { fromMs, toMs } = query;
  // With the time 0, the reader tries every resolution, whatever the site's retention is.
  const reader = new SummaryReader(new History(), state, { ...query, nowMs: 0 });
  const periods: Period[] = [];
  for (const hour of reader.hoursFrom(Math.max(0, fromMs - 3_600_000))) {
    if (hour.fromMs >= toMs) break;
    for (const timeMs of [hour.fromMs, hour.lastMs])
      if (timeMs >= (periods.at(-1)?.toMs ?? fromMs) && timeMs < toMs)
        periods.push(periodAt(zone, by, timeMs));
  }
  const { figures } = figuresOf(reader, { periods, nowMs: 0, gapMinutes: Number.POSITIVE_INFINITY });
  return { points: figures.filter(({ count }) => count > 0).map((one) => ({ ...one, timeMs: one.fromMs })) };
}
