/** A report as a workbook, with the columns of its CSV. */
import { allSeries, type ReportPage, type ReportQuery } from "../model/service/reports.ts";
import { cellsOf, REPORT_HEADERS } from "./report-table.ts";
import { checkRowCount, workbookOf } from "./workbook.ts";

/** Rejects before the first byte if the query is wrong, or if the report has too many rows. */
export async function reportWorkbook(
  read: (after: string | undefined) => Promise<ReportPage>,
  { by = "day" }: Pick<ReportQuery, "by">,
): Promise<AsyncIterable<Uint8Array>> {
  const first = await read(undefined);
  checkRowCount((first.total ?? 0) * (first.series[0]?.rows.length ?? 0));
  const column = REPORT_HEADERS.indexOf("period");
  async function* pages() {
    for await (const series of allSeries(read, first))
      yield cellsOf(series).map((row) => row.with(column, new Date(String(row[column]))));
  }
  return workbookOf({ name: "Report", headers: REPORT_HEADERS, dates: { column, as: by } }, pages());
}
