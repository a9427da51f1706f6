/**
 * A table as an Excel workbook (.xlsx). Each cell has a type, so no locale misreads a number, and no text
 * runs as a formula. Import this file only when it is needed, because it loads the library.
 */
import { writeXlsxStream } from "hucre/xlsx";
import { requestError } from "../../protocols/error.ts";

/** The rows of a sheet in Excel, without the header. */
export const WORKBOOK_ROWS_MAX = 2 ** 20 - 1;
const DATE_FORMATS = { time: "yyyy-mm-dd hh:mm:ss", day: "yyyy-mm-dd", month: "yyyy-mm" } as const;
const WIDTH_MIN = { time: 20, other: 14 };

/** A sheet has no time zones, so a date is shown as it reads in UTC. Pass a local time. */
export type Cell = string | number | boolean | Date | null | undefined;

export interface Sheet {
  readonly name: string;
  readonly headers: readonly string[];
  /** The column that has dates, and how they are shown. */
  readonly dates: { readonly column: number; readonly as: keyof typeof DATE_FORMATS };
}

/** Yields the file's bytes while it takes the rows. Throws REQUEST_INVALID if they are too many. */
export function workbookOf(
  { name, headers, dates }: Sheet,
  pages: AsyncIterable<readonly (readonly Cell[])[]>,
): AsyncIterable<Uint8Array> {
  async function* rows() {
    let count = 0;
    for await (const page of pages) {
      count += page.length;
      checkRowCount(count);
      for (const row of page) yield row.map(cellOf);
    }
  }
  const columns = headers.map((header, at) => ({
    header,
    width: Math.max(header.length + 2, at === dates.column ? WIDTH_MIN.time : WIDTH_MIN.other),
    ...(at === dates.column && { numFmt: DATE_FORMATS[dates.as] }),
  }));
  return writeXlsxStream(rows(), { name, columns, freezePane: { rows: 1 } });
}

export function checkRowCount(count: number): void {
  if (count > WORKBOOK_ROWS_MAX)
    throw requestError(
      "The table has more than the 1,048,576 rows that Excel can open. Choose a shorter time, longer periods or fewer devices, or use CSV.",
    );
}

/** Excel reads `_x0041_` as "A", and XML forbids two characters that the library lets through. */
function cellOf(cell: Cell): Exclude<Cell, undefined> {
  if (typeof cell !== "string") return cell ?? null;
  return cell.replace(/_(?=x[\dA-Fa-f]{4}_)/g, "_x005F_").replace(/[\uFFFE\uFFFF]/g, "\uFFFD");
}
