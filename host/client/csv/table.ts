/** Finds the table in a CSV file, in any encoding and with any separator, whatever stands above it. */

import { isUtf8 } from "node:buffer";
import { readFile, stat } from "node:fs/promises";
import papaparse from "papaparse";
import { requestError, TardigradeError } from "../../../protocols/error.ts";

const SEPARATORS = ["\t", ";", ",", "|"];
/** The header must be among this many lines. */
const HEAD_LINES = 100;
/** The whole file is read into memory. */
const FILE_MB_MAX = 100;

export interface Row {
  /** Its number in a spreadsheet. */
  readonly line: number;
  readonly cells: readonly string[];
}

export interface Table {
  readonly separator: string;
  readonly header: readonly string[];
  readonly rows: readonly Row[];
}

export async function readCsvFile(file: string): Promise<Uint8Array> {
  const unreadable = (cause: NodeJS.ErrnoException): never => {
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `The file ${file} cannot be read (${cause.code}). Check its path.`,
      { cause },
    );
  };
  if ((await stat(file).catch(unreadable)).size > FILE_MB_MAX * 2 ** 20)
    throw requestError(`${file} has more than ${FILE_MB_MAX} MB. Divide it, and import each part.`);
  return readFile(file).catch(unreadable);
}

/** The header is the fullest line without a time that lines with a time follow. Throws REQUEST_INVALID. */
export function readTable(bytes: Uint8Array, isTime: (cell: string) => boolean, encoding?: string): Table {
  const text = decode(bytes, encoding)
    .replace(/\r\n?/g, "\n")
    .replace(/\p{Cc}$/u, "");
  const widthOf = ({ cells }: Row): number => cells.filter(Boolean).length;
  let best: { separator: string; header: Row; score: number } | undefined;
  for (const separator of SEPARATORS) {
    const rows = rowsOf(text, separator, HEAD_LINES);
    const timed = rows.map(({ cells }) => cells.some(isTime));
    for (const [at, header] of rows.entries()) {
      const isWorded = header.cells.every((cell) => !/^[-+]?[\d.,]+$/.test(cell));
      const score = !timed[at] && isWorded && (timed[at + 1] || timed[at + 2]) ? widthOf(header) : 0;
      if (score > (best?.score ?? 1)) best = { separator, header, score };
    }
    if (best !== undefined) break;
  }
  if (best === undefined)
    throw requestError(
      "The file has no table of readings. It needs a header line such as time,temperature, and below it rows such as 2026-03-01 14:30,21.5. If its dates are plain numbers, format them as dates first.",
    );
  const { separator, header } = best;
  const heading = header.cells.join();
  const rows = rowsOf(text, separator).filter(
    ({ line, cells }) => line > header.line && cells.join() !== heading,
  );
  return { separator, header: header.cells, rows };
}

function rowsOf(text: string, delimiter: string, preview = 0): Row[] {
  const { data, errors } = papaparse.parse<string[]>(text, { delimiter, newline: "\n", preview });
  if (preview === 0 && errors[0] !== undefined)
    throw requestError(
      `Line ${(errors[0].row ?? 0) + 1} has a quotation mark without its partner. Add or remove one.`,
    );
  return data
    .map((cells, at) => ({ line: at + 1, cells: cells.map(cleaned) }))
    .filter(({ cells }) => cells.some(Boolean) && !/^# /.test(cells[0] ?? ""));
}

/** Spreadsheets mark text with an apostrophe, or as a formula. */
function cleaned(cell: string): string {
  return cell.trim().replace(/^=?"(.*)"$|^'/, "$1");
}

function decode(bytes: Uint8Array, encoding = encodingOf(bytes)): string {
  if (["504b0304", "d0cf11e0"].includes(Buffer.from(bytes.subarray(0, 4)).toString("hex")))
    throw requestError("The file is a workbook or an archive. Save its sheet as CSV, and import that.");
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).normalize();
  } catch {
    throw requestError(
      `The file cannot be read as ${encoding}. Name its encoding, as in --encoding windows-1250.`,
    );
  }
}

function encodingOf(bytes: Uint8Array): string {
  if (bytes[0] === 0xff || bytes[1] === 0) return "utf-16le";
  if (bytes[0] === 0xfe || bytes[0] === 0) return "utf-16be";
  return isUtf8(bytes) ? "utf-8" : "windows-1252";
}
