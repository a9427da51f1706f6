/** `tardi export`: writes stored readings to a file. */
import { exportHistory, type HistoryExport } from "../../server/export/export.ts";
import { counted, print, printJson, progress } from "../../terminal/output.ts";
import { rangeOf, type TypedRange } from "../time-range.ts";

export interface ExportOptions extends TypedRange, HistoryExport {
  readonly json?: boolean;
}

export async function exportCommand(file: string, options: ExportOptions): Promise<void> {
  const { series, rows } = await exportHistory(
    file,
    options,
    rangeOf(options, options.timeZone),
    options.json ? undefined : progress,
  );
  if (options.json) printJson({ file, series, rows });
  else print(`Wrote ${counted(rows, "row")} of ${series} series to ${file}.`);
}
