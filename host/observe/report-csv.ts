/** A report as CSV. A name that begins like a formula gets an apostrophe. */

import type { ReportSeries } from "../model/service/reports.ts";
import { cellsOf, REPORT_HEADERS } from "./report-table.ts";

export async function* reportCsv(all: AsyncIterable<ReportSeries>): AsyncGenerator<string> {
  const { default: papaparse } = await import("papaparse");
  // A byte-order mark tells spreadsheets that it is UTF-8. It waits, so that a refusal comes before any
  // output.
  let header = `\uFEFF${REPORT_HEADERS.join()}\r\n`;
  for await (const series of all) {
    yield `${header}${papaparse.unparse(cellsOf(series), { escapeFormulae: /^[=+\-@\t\r]/ })}\r\n`;
    header = "";
  }
  if (header !== "") yield header;
}
