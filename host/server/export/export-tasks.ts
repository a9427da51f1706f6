/** What the threads of `tardi export` run. Each reads the database by itself. */

import type { Task } from "../../concurrency/tasks/types.ts";
import { TEXT_FORMATS, type TextResolution } from "../../observe/history-text.ts";
import type { HistoryQuery } from "../../store/history/history.ts";
import type { StateReader } from "../../store/state-store.ts";
import { exportPoints } from "./export-points.ts";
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

let opened: Promise<{ readonly saved: StateReader; readonly reader: () => StateReader }> | undefined;

export async function page(query: HistoryQuery, task: Task<ExportJob>): Promise<TextPage> {
  const { path, unsaved } = task.shared;
  opened ??= openReadOnlyState(path).then((saved) => ({ saved, reader: withUnsaved(saved, unsaved) }));
  const { saved, reader } = await opened;
  return readBesideGateway(saved, () => readPage(reader(), query, task));
}

function readPage(state: StateReader, query: HistoryQuery, task: Task<ExportJob>): TextPage {
  const { resolution, format, timeZone } = task.shared;
  const { points, nextMs } = exportPoints(state, query, resolution, timeZone);
  const lines = TEXT_FORMATS[format].lines(query, resolution, points);
  const text = new TextEncoder().encode(lines.join(""));
  task.transfer(text.buffer);
  return { text, rows: lines.length, nextMs };
}
