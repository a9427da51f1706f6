/** Exports years of history into a file, on all cores, beside a running gateway or without one. */

import { existsSync, statSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { isTimeEstimated } from "../../gateway/data/state/estimated-times.ts";
import { TEXT_FORMATS } from "../../observe/history-text.ts";
import { historyDamaged } from "../../store/history/damage.ts";
import { TIME_MS_MAX } from "../../store/history/history.ts";
import { DATABASE } from "../../store/lmdb-state.ts";
import { counted, type Progress } from "../../terminal/output.ts";
import { isStateWhole } from "../data/checked-lmdb.ts";
import { guardReading } from "../data/state-database.ts";
import { EXPORT_THREADS_MAX } from "./export-limits.ts";
import type * as tasks from "./export-tasks.ts";
import { findSeries, type SeriesChoice } from "./find-series.ts";
import { pagesOf } from "./history-pages.ts";
import { openReadOnlyState } from "./read-only-state.ts";
import { statePages } from "./state-export.ts";

export interface HistoryExport
  extends Omit<tasks.ExportJob, "path" | "unsaved">,
    Omit<SeriesChoice, "range"> {
  /** Adds this tag, and each metric's unit, to the line protocol. */
  readonly site?: string;
  /** Adds the column time_estimated even if no row needs it. */
  readonly markEstimates?: boolean;
  /** The default is one for each CPU core. */
  readonly threads?: number;
}

export async function exportHistory(
  file: string,
  options: HistoryExport,
  given: { readonly fromMs?: number; readonly toMs?: number },
  progress?: Progress,
): Promise<{ readonly series: number; readonly rows: number }> {
  const { resolution, format, threads = Math.min(availableParallelism(), EXPORT_THREADS_MAX) } = options;
  const range = { fromMs: 0, toMs: TIME_MS_MAX, ...given };
  if (range.toMs <= range.fromMs) throw requestError("--to must be after --from.");
  const { site, states } = options;
  if (site !== undefined && format !== "influx") throw requestError("--site needs --format influx.");
  const path = join(options.data, "state");
  if (!existsSync(join(path, DATABASE)))
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${options.data} holds no history; give a gateway's data folder with --data or --config.`,
    );
  if (!(await isStateWhole(path, "read"))) throw historyDamaged(`the database in ${path} fails its checks`);
  const state = await openReadOnlyState(path);
  await using _state = { [Symbol.asyncDispose]: () => state.close() };
  const mustBeUndisturbed = guardReading(path);
  const { chosen, devices, unsaved, reader } = await findSeries(state, { ...options, range });
  const estimatedOf = (device: string) =>
    devices.get(device)?.estimated?.filter((span) => isTimeEstimated([span], range.fromMs, range.toMs)) ?? [];
  const markEstimates = options.markEstimates || chosen.some(({ device }) => estimatedOf(device).length > 0);
  const queries = chosen.map((series) => {
    const row = site === undefined ? undefined : devices.get(series.device);
    const estimated = markEstimates ? estimatedOf(series.device) : undefined;
    return { ...series, ...range, site, estimated, unit: row?.values[series.metric]?.unit };
  });
  const line = progress?.(`Exporting ${queries.length} series`);
  let rows = 0;
  async function* text(): AsyncGenerator<string | Uint8Array> {
    if (states === undefined) yield TEXT_FORMATS[format].header(resolution, markEstimates);
    const pages =
      states === undefined
        ? pagesOf(
            queries,
            { path, unsaved, resolution, format, timeZone: options.timeZone },
            { threads, saved: state, reader },
          )
        : statePages(queries, { devices, reader }, format);
    for await (const page of pages) {
      rows += page.rows;
      line?.update(counted(rows, "row"));
      yield page.text;
    }
    mustBeUndisturbed();
  }
  const content =
    format === "xlsx"
      ? (await import("../../observe/history-workbook.ts")).historyWorkbook(text(), options)
      : text();
  await writeFile(file, content).catch(async (error: unknown) => {
    // Half a file would be taken for the whole history.
    if (rows > 0 && statSync(file).isFile()) await rm(file);
    throw error;
  });
  line?.clear();
  return { series: queries.length, rows };
}
