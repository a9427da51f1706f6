/** `tardi export`: years of history into a file, on all cores, beside a running gateway or without one. */
import { existsSync, statSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import { TEXT_FORMATS } from "../../observe/history-text.ts";
import type * as tasks from "../../server/data/export-tasks.ts";
import { chooseSeries, pagesOf } from "../../server/data/history-pages.ts";
import { DATABASE, guardReading } from "../../server/data/state-database.ts";
import { TIME_MS_MAX } from "../../store/history/history.ts";
import { allSeries } from "../../store/history/series.ts";
import { openLmdbState } from "../../store/lmdb-state.ts";
import { counted, print, printJson, progress } from "../../terminal/output.ts";
import { rangeOf, type TypedRange } from "../time-range.ts";

export interface ExportOptions extends TypedRange, Omit<tasks.ExportJob, "path"> {
  readonly data: string;
  readonly device?: readonly string[];
  readonly metric?: readonly string[];
  readonly threads: number;
  readonly json?: boolean;
}

export async function exportCommand(file: string, options: ExportOptions): Promise<void> {
  const { resolution, format, threads } = options;
  const range = { fromMs: 0, toMs: TIME_MS_MAX, ...rangeOf(options) };
  if (range.toMs <= range.fromMs) throw new TardigradeError("REQUEST_INVALID", "--to must be after --from.");
  const path = join(options.data, "state");
  if (!existsSync(join(path, DATABASE)))
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${options.data} holds no history; give a gateway's data folder with --data or --config.`,
    );
  const state = await openLmdbState({ path, readOnly: true });
  await using _state = { [Symbol.asyncDispose]: () => state.close() };
  const mustBeUndisturbed = guardReading(path);
  const queries = chooseSeries(allSeries(state), options).map((series) => ({ ...series, ...range }));
  const line = options.json ? undefined : progress(`Exporting ${queries.length} series`);
  let rows = 0;
  async function* text(): AsyncGenerator<string | Uint8Array> {
    yield TEXT_FORMATS[format].header(resolution);
    for await (const page of pagesOf(queries, { path, resolution, format }, threads)) {
      rows += page.rows;
      line?.update(counted(rows, "row"));
      yield page.text;
    }
    mustBeUndisturbed();
  }
  await writeFile(file, text()).catch(async (error: unknown) => {
    // Half a file would be taken for the whole history.
    if (rows > 0 && statSync(file).isFile()) await rm(file);
    throw error;
  });
  line?.clear();
  if (options.json) printJson({ file, series: queries.length, rows });
  else print(`Wrote ${counted(rows, "row")} of ${queries.length} series to ${file}.`);
}
