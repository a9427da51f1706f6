/** Reads the rows of a CSV file or a workbook, a page at a time and as often as they are needed. */

import { createReadStream } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import papaparse from "papaparse";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import type { ImportOptions } from "./options.ts";
import type { Bytes, Row, Source } from "./rows.ts";

const SEPARATORS = ["\t", ";", ",", "|", " "];
/** A file is not held in memory, but its numbers are, with eight bytes each. */
const FILE_MB_MAX = 100;
/** A longer row has lost a quotation mark. */
const ROW_CHARS_MAX = 2 ** 20;

/** Throws FILE_UNREADABLE, or REQUEST_INVALID if the file is too large. */
export async function openFile(file: string): Promise<Bytes> {
  const unreadable = (cause: NodeJS.ErrnoException): never => {
    const message = `The file ${file} cannot be read (${cause.code}). Check its path.`;
    throw new TardigradeError("FILE_UNREADABLE", message, { cause });
  };
  const found = await stat(file).catch(unreadable);
  // A pipe can be read only once.
  const whole = found.isFile() ? undefined : await readFile(file).catch(unreadable);
  const size = whole?.length ?? found.size;
  if (size > FILE_MB_MAX * 2 ** 20)
    throw requestError(`${file} has more than ${FILE_MB_MAX} MB. Divide it, and import each part.`);
  // A logger may still be writing, and each pass must see the same rows.
  return () =>
    whole || size === 0 ? [whole ?? new Uint8Array()] : createReadStream(file, { end: size - 1 });
}

export async function sourcesOf(
  bytes: Bytes,
  options: Pick<ImportOptions, "encoding" | "sheet">,
): Promise<Source[]> {
  let start = Buffer.alloc(0);
  for await (const piece of bytes()) {
    start = Buffer.from(piece.subarray(0, 4));
    break;
  }
  if (["504b0304", "d0cf11e0"].includes(start.toString("hex")))
    return (await import("./workbook.ts")).sheetsOf(bytes, options.sheet);
  const encoding = options.encoding ?? (await encodingOf(start, bytes));
  return SEPARATORS.map((separator) => ({
    separator,
    pages: (isTrial) => pagesOf(textOf(bytes, encoding), separator, isTrial),
  }));
}

async function* pagesOf(
  texts: AsyncIterable<string>,
  separator: string,
  isTrial = false,
): AsyncGenerator<Row[]> {
  const parser = new papaparse.Parser({ delimiter: separator, newline: "\n" });
  let rest = "";
  let lines = 0;
  const take = (isEnd: boolean): Row[] => {
    const { data, errors, meta }: papaparse.ParseResult<string[]> = parser.parse(rest, 0, !isEnd);
    rest = rest.slice(meta.cursor);
    const wrong =
      errors.find(({ row = 0 }) => row < data.length)?.row ??
      (rest.length > ROW_CHARS_MAX ? data.length : -1);
    if (wrong >= 0 && !isTrial)
      throw requestError(
        `Line ${lines + wrong + 1} has a quotation mark without its partner. Add or remove one.`,
      );
    const first = lines + 1;
    lines += data.length;
    return data
      .map((cells, at) => ({
        line: first + at,
        cells: separator === " " ? spaced(cells) : cells.map(cleaned),
      }))
      .filter(({ cells }) => cells.some(Boolean));
  };
  for await (const text of texts) {
    rest += text;
    yield take(false);
    if (rest.length > ROW_CHARS_MAX) return;
  }
  rest = rest.replace(/\p{Cc}$/u, "");
  yield take(true);
}

/** Spreadsheets mark text with an apostrophe, or as a formula. */
function cleaned(cell: string): string {
  const text = cell.trim();
  return text[0] === "=" || text[0] === '"' || text[0] === "'" ? text.replace(/^=?"(.*)"$|^'/, "$1") : text;
}

/** Columns that are aligned with spaces have any number of them in between. */
function spaced(cells: readonly string[]): string[] {
  return cells.map(cleaned).filter(Boolean);
}

async function* textOf(bytes: Bytes, encoding: string): AsyncGenerator<string> {
  const decoding = <Result>(work: () => Result): Result => {
    try {
      return work();
    } catch {
      throw requestError(
        `The file cannot be read as ${encoding}. Name its encoding, as in --encoding windows-1250.`,
      );
    }
  };
  const decoder = decoding(() => new TextDecoder(encoding, { fatal: true }));
  let endsWithReturn = false;
  for await (const piece of bytes()) {
    const text = decoding(() => decoder.decode(piece, { stream: true }));
    yield (endsWithReturn && text[0] === "\n" ? text.slice(1) : text).replace(/\r\n?/g, "\n").normalize();
    if (text !== "") endsWithReturn = text.endsWith("\r");
  }
  yield decoding(() => decoder.decode());
}

async function encodingOf(start: Uint8Array, bytes: Bytes): Promise<string> {
  if (start[0] === 0xff || start[1] === 0) return "utf-16le";
  if (start[0] === 0xfe || start[0] === 0) return "utf-16be";
  const decoder = new TextDecoder("utf-8", { fatal: true });
  const isUtf8 = (piece?: Uint8Array): boolean => {
    try {
      decoder.decode(piece, { stream: piece !== undefined });
      return true;
    } catch {
      return false;
    }
  };
  for await (const piece of bytes()) if (!isUtf8(piece)) return "windows-1252";
  return isUtf8() ? "utf-8" : "windows-1252";
}
