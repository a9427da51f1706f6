/** Turns series of the history into pages of text on several threads. */

import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { taskPool } from "../../concurrency/tasks/pool.ts";
import { codeFile } from "../../io/code-file.ts";
import type { HistoryQuery } from "../../store/history/history.ts";
import { readPage, type Source, type TextPage } from "./export-page.ts";
import type * as tasks from "./export-tasks.ts";

/** A thread costs more than this many rows do, so the main thread reads the first ones itself. */
const ROWS_WITHOUT_THREADS = 10_000;

/** The series take turns page by page, so that memory holds two pages a thread however long they are. */
export async function* pagesOf(
  queries: readonly HistoryQuery[],
  job: tasks.ExportJob,
  { threads, ...source }: Source & { readonly threads: number },
): AsyncGenerator<TextPage> {
  await using pool = taskPool<typeof tasks>(codeFile("export-tasks", import.meta.url), {
    threads,
    shared: job,
  });
  const waiting = queries.toReversed();
  const running: { readonly query: HistoryQuery; readonly page: Promise<TextPage> }[] = [];
  let ownRows = 0;
  for (;;) {
    for (const query of waiting.splice(running.length - 2 * threads).reverse()) {
      const isOwn = ownRows < ROWS_WITHOUT_THREADS;
      const page = isOwn ? readPage(source, query, job) : pool.run("page", query, { idempotent: true });
      if (isOwn) ownRows += (await page).rows;
      // Its failure is heard when its turn comes.
      page.catch(handledElsewhere);
      running.push({ query, page });
    }
    const oldest = running.shift();
    if (oldest === undefined) return;
    const page = await oldest.page;
    if (page.nextMs !== undefined) waiting.push({ ...oldest.query, fromMs: page.nextMs });
    yield page;
  }
}
