/**
 * A table as an Excel workbook (.xlsx). Each cell has a type, so no locale misreads a number, and no text
 * runs as a formula. Import this file only when it is needed, because it loads the library.
 */
import { writeXlsx, writeXlsxStream } from "hucre/xlsx";
import { requestError } from "../../protocols/error.ts";

/** The rows of a sheet in Excel, without the header. */
export const WORKBOOK_ROWS_MAX = 2 ** 20 - 1;
const DATE_FORMATS = { time: "yyyy-mm-dd hh:mm:ss", day: "yyyy-mm-dd", month: "yyyy-mm" } as const;
const WIDTH_MAX = 80;
const WIDTH_MIN = { time: 20, other: 14 };

/** A sheet has no time zones, so a date is shown as it reads in UTC. Pass a local time. */
export type Cell = string | number | boolean | Date | null | undefined;

export interface Sheet {
  readonly name: string;
  readonly headers: readonly string[];
  /** The first column that has dates, how many have (default: 1), and how they are shown. */
  readonly dates: {
    readonly column: number;
    readonly count?: number;
    readonly as: keyof typeof DATE_FORMATS;
  };
}

export interface Table extends Sheet {
  readonly rows: readonly (readonly Cell[])[];
}

/** Yields the file's bytes while it takes the rows. Throws REQUEST_INVALID if they are too many. */
export function workbookOf(
  sheet: Sheet,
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
  return writeXlsxStream(rows(), { name: sheet.name, columns: columnsOf(sheet), freezePane: { rows: 1 } });
}

/** Writes several sheets. The library can do that only in memory and without a pause, so keep them small. */
export function smallWorkbookOf(tables: readonly Table[]): Promise<Uint8Array> {
  const sheets = tables.map(({ rows, ...sheet }) => {
    const widthOf = (at: number): number =>
      rows.reduce(
        (most, { [at]: cell }) => Math.max(most, typeof cell === "string" ? cell.length + 2 : 0),
        0,
      );
    const columns = columnsOf(sheet).map((one, at) => ({
      ...one,
      key: one.header,
      width: Math.max(one.width, Math.min(widthOf(at), WIDTH_MAX)),
    }));
    const data = rows.map((row) => Object.fromEntries(columns.map(({ key }, at) => [key, cellOf(row[at])])));
    return { name: sheet.name, columns, data, freezePane: { rows: 1 } };
  });
  return writeXlsx({ sheets });
}

function columnsOf({ headers, dates: { column, count = 1, as } }: Sheet) {
  return headers.map((header, at) => {
    const hasDates = at >= column && at < column + count;
    const width = Math.max(header.length + 2, hasDates ? WIDTH_MIN.time : WIDTH_MIN.other);
    return { header, width, ...(hasDates && { numFmt: DATE_FORMATS[as] }) };
  });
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
