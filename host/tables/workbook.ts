/** Reads the sheets of an Excel workbook as rows of text. Import this file only when it is needed. */
import { readXls, streamXlsxRows } from "hucre/xlsx";
import { isTardigradeError, requestError } from "../../protocols/error.ts";
import type { Row } from "./rows.ts";
import type { Bytes, Source } from "./source.ts";
import { countSheets } from "./workbook-parts.ts";

/** A workbook is held in memory while it is compressed. */
const WORKBOOK_MB_MAX = 10;
/** Without --sheet, so many sheets are searched for a table. */
const SHEETS_MAX = 12;
const PAGE_ROWS = 500;
const DAY_MS = 86_400_000;
/** A spreadsheet's times of day are dates before this one. */
const FIRST_DATE_MS = Date.UTC(1904, 0, 3);

interface Cells {
  readonly index: number;
  readonly values: readonly unknown[];
}

/** `wanted` is a sheet's name, or its number from 1. */
export async function sheetsOf(bytes: Bytes, wanted: string | undefined): Promise<Source[]> {
  const pieces: Uint8Array[] = [];
  for await (const piece of bytes()) pieces.push(piece);
  const whole = Buffer.concat(pieces);
  if (whole.length > WORKBOOK_MB_MAX * 2 ** 20)
    throw requestError(
      `The workbook has more than ${WORKBOOK_MB_MAX} MB. Save its sheet as CSV, and import that.`,
    );
  // The format before 2007 cannot be read in pieces, and has at most 65,536 rows.
  const old = whole[0] === 0xd0 ? (await readXls(whole).catch(unreadable)).sheets : undefined;
  const length = Math.min(SHEETS_MAX, old?.length ?? sheetsIn(whole));
  const rowsOf = (name: string): AsyncIterable<Cells> | Iterable<Cells> => {
    const sheet = /^[1-9]\d?$/.test(name) ? Number(name) - 1 : name;
    if (old === undefined) return streamXlsxRows(whole, { sheet });
    const { rows = [] } = old.find((one, at) => one.name === sheet || at === sheet) ?? {};
    return Array.from(rows, (values, index) => ({ index, values: values ?? [] }));
  };
  const names = wanted === undefined ? Array.from({ length }, (_, at) => `${at + 1}`) : [wanted];
  return names.map((sheet) => ({ sheet, pages: () => pagesOf(rowsOf(sheet)) }));
}

function sheetsIn(zip: Buffer): number {
  try {
    // The library says what is wrong with a file that seems to have no sheet.
    return Math.max(1, countSheets(zip));
  } catch (cause) {
    return unreadable(cause);
  }
}

async function* pagesOf(rows: AsyncIterable<Cells> | Iterable<Cells>): AsyncGenerator<Row[]> {
  const page: Row[] = [];
  try {
    for await (const { index, values } of rows) {
      const cells = Array.from(values, textOf);
      if (cells.some(Boolean)) page.push({ line: index + 1, cells });
      if (page.length === PAGE_ROWS) yield page.splice(0);
    }
  } catch (cause) {
    unreadable(cause);
  }
  yield page;
}

/** A sheet has no time zones, so the library gives each local time as if it were in UTC. */
function textOf(value: unknown): string {
  if (!(value instanceof Date))
    return String(value ?? "")
      .normalize()
      .trim();
  const ms = value.getTime();
  const [date = "", clock = ""] = value.toJSON()?.slice(0, -1).replace(".000", "").split("T") ?? [];
  if (ms < FIRST_DATE_MS) return clock;
  return ms % DAY_MS === 0 ? date : `${date} ${clock}`;
}

function unreadable(cause: unknown): never {
  if (isTardigradeError(cause)) throw cause;
  throw requestError(
    "The file is an archive, or a workbook that is damaged, has a password or is not Excel's. Unpack it or save its sheet as CSV, and import that.",
  );
}
