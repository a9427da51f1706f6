/** What the threads of `tardi export` run. Each reads the database by itself. */

import type { Task } from "../../concurrency/tasks/types.ts";
import type { HistoryQuery } from "../../store/history/history.ts";
import { type PageForm, readPage, type Source, type TextPage } from "./export-page.ts";
import { openReadOnlyState } from "./read-only-state.ts";
import { type UnsavedHistory, withUnsaved } from "./with-unsaved.ts";

export interface ExportJob extends PageForm {
  /** Folder of the database. */
  readonly path: string;
  readonly unsaved: UnsavedHistory;
}

let opened: Promise<Source> | undefined;

export async function page(query: HistoryQuery, task: Task<ExportJob>): Promise<TextPage> {
  const { path, unsaved } = task.shared;
  opened ??= openReadOnlyState(path).then((saved) => ({ saved, reader: withUnsaved(saved, unsaved) }));
  const read = await readPage(await opened, query, task.shared);
  task.transfer(read.text.buffer);
  return read;
}
