/** A report as a workbook, with the columns of its CSV. */
import type { ReportLog } from "../model/service/report-log.ts";
import {
  allSeries,
  type ReportPage,
  type ReportQuery,
  type ReportSeries,
  wholeReport,
} from "../model/service/reports.ts";
import { caveatsOf, logTables } from "./report-log-table.ts";
import { cellsOf, REPORT_HEADERS } from "./report-table.ts";
import { type Cell, checkRowCount, type Sheet, smallWorkbookOf, workbookOf } from "./workbook.ts";

type By = Pick<ReportQuery, "by">;
const PERIOD_COLUMN = REPORT_HEADERS.indexOf("period");

/** Rejects before the first byte if the query is wrong, or if the report has too many rows. */
export async function reportWorkbook(
  read: (after: string | undefined) => Promise<ReportPage>,
  query: By,
  log?: ReportLog,
): Promise<AsyncIterable<Uint8Array> | Iterable<Uint8Array>> {
  if (log !== undefined) return [await workbookWithLog(await wholeReport(read), log, query)];
  const first = await read(undefined);
  checkRowCount((first.total ?? 0) * Math.max(0, ...first.series.map(({ rows }) => rows.length)));
  async function* pages() {
    for await (const series of allSeries(read, first)) yield rowsOf(series, query);
  }
  return workbookOf(sheetOf(query), pages());
}

/** What the log may lack stands in the last rows of the sheet of alerts. */
export function workbookWithLog(
  series: readonly ReportSeries[],
  log: ReportLog,
  query: By,
): Promise<Uint8Array> {
  const figures = { ...sheetOf(query), rows: series.flatMap((one) => rowsOf(one, query)) };
  const caveats = caveatsOf(log).map((text) => [text]);
  const tables = logTables(log).map((table, at, all) =>
    at === all.length - 1 ? { ...table, rows: [...table.rows, ...caveats] } : table,
  );
  return smallWorkbookOf([figures, ...tables]);
}

function sheetOf({ by }: By): Sheet {
  const dates = { column: PERIOD_COLUMN, as: by === "month" ? by : "day" } as const;
  return { name: "Report", headers: REPORT_HEADERS, dates };
}

/** A spreadsheet has no format for ISO weeks, so their names stay text. */
function rowsOf(series: ReportSeries, { by }: By): Cell[][] {
  const rows = cellsOf(series);
  return by === "week"
    ? rows
    : rows.map((row) => row.with(PERIOD_COLUMN, new Date(String(row[PERIOD_COLUMN]))));
}
