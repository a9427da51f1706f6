/** Selects series of the history, and turns them into pages of text on several threads. */

import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { requestError } from "../../../protocols/error.ts";
import { taskPool } from "../../concurrency/tasks/pool.ts";
import { codeFile } from "../../io/code-file.ts";
import { isSameMetric } from "../../model/metric-names.ts";
import type { HistoryQuery } from "../../store/history/history.ts";
import type { Series } from "../../store/history/series.ts";
import type * as tasks from "./export-tasks.ts";

/** `noun` is what the series are called. `states` are those that a user may have taken for metrics. */
export function chooseSeries(
  all: readonly Series[],
  options: { readonly device?: readonly string[]; readonly metric?: readonly string[] },
  { noun = "metric", states = [] }: { readonly noun?: string; readonly states?: readonly Series[] } = {},
): readonly Series[] {
  let series = all;
  for (const part of ["device", "metric"] as const) {
    const given = options[part];
    if (given === undefined) continue;
    const known = new Set(series.map((one) => one[part]));
    const wanted = given.flatMap((name) => {
      const forms = part === "metric" ? [...known].filter((one) => isSameMetric(one, name)) : [];
      return forms.length > 0 ? forms : name;
    });
    const unknown = wanted.find((name) => !known.has(name));
    if (states.some((one) => one[part] === unknown)) {
      const advice =
        part === "metric"
          ? `is a state. Export it with --states ${unknown}`
          : "has only states. Add --states";
      throw requestError(`"${unknown}" ${advice}.`);
    }
    if (unknown !== undefined)
      throw requestError(
        `There is no history for the ${part === "metric" ? noun : part} "${unknown}". Some that have history: ${[...known].slice(0, 8).join(", ")}.`,
      );
    series = series.filter((one) => wanted.includes(one[part]));
  }
  return series;
}

/** The series take turns page by page, so that memory holds two pages a thread however long they are. */
export async function* pagesOf(
  queries: readonly HistoryQuery[],
  job: tasks.ExportJob,
  threads: number,
): AsyncGenerator<tasks.TextPage> {
  await using pool = taskPool<typeof tasks>(codeFile("export-tasks", import.meta.url), {
    threads,
    shared: job,
  });
  const waiting = queries.toReversed();
  const running: { readonly query: HistoryQuery; readonly page: Promise<tasks.TextPage> }[] = [];
  for (;;) {
    for (const query of waiting.splice(running.length - 2 * threads).reverse()) {
      const page = pool.run("page", query, { idempotent: true });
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
