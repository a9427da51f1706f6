/** What the threads of `tardi export` run. Each reads the database by itself. */

import type { Task } from "../../concurrency/tasks/types.ts";
import { TEXT_FORMATS } from "../../observe/history-text.ts";
import { History, type HistoryQuery, type Resolution } from "../../store/history/history.ts";
import { openLmdbState } from "../../store/lmdb-state.ts";
import type { StateReader } from "../../store/state-store.ts";
import { type UnsavedHistory, withUnsaved } from "./with-unsaved.ts";

export interface ExportJob {
  /** Folder of the database. */
  readonly path: string;
  readonly unsaved: UnsavedHistory;
  readonly resolution: Resolution;
  readonly format: keyof typeof TEXT_FORMATS;
}

export interface TextPage {
  readonly text: Uint8Array;
  readonly rows: number;
  readonly nextMs: number | undefined;
}

/** Some 4 MB of text: five years by the hour. */
const PAGE_POINTS_MAX = 50_000;

let state: Promise<() => StateReader> | undefined;

export async function page(query: HistoryQuery, task: Task<ExportJob>): Promise<TextPage> {
  const { path, unsaved, resolution, format } = task.shared;
  state ??= openLmdbState({ path, readOnly: true }).then((saved) => withUnsaved(saved, unsaved));
  const { points, nextMs } = new History().query((await state)(), {
    ...query,
    resolution,
    limit: PAGE_POINTS_MAX,
  });
  const lines = TEXT_FORMATS[format].lines(query, resolution, points);
  const text = new TextEncoder().encode(lines.join(""));
  task.transfer(text.buffer);
  return { text, rows: lines.length, nextMs };
}
