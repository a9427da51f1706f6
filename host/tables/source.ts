/** Reads the rows of a CSV file or a workbook, a page at a time and as often as they are needed. */

import { createReadStream } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { requestError, TardigradeError } from "../../protocols/error.ts";
import { type Row, RowReader, SEPARATORS, type TextOptions } from "./rows.ts";

/** A file is not held in memory, but its numbers are, with eight bytes each. */
const FILE_MB_MAX = 100;

/** One way to read a file: with one separator, or as one sheet. */
export interface Source {
  /** It is absent in a workbook. */
  readonly separator?: string;
  readonly sheet?: string;
  /** Yields the rows that are not empty. A trial goes on after a wrong quotation mark. */
  pages(isTrial?: boolean): AsyncIterable<Row[]>;
}

/** Each call reads the file from its start. */
export type Bytes = () => AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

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
  options: TextOptions & { readonly sheet?: string },
): Promise<Source[]> {
  let start = Buffer.alloc(0);
  for await (const piece of bytes()) {
    start = Buffer.from(piece);
    break;
  }
  if (["504b0304", "d0cf11e0"].includes(start.toString("hex", 0, 4)))
    return (await import("./workbook.ts")).sheetsOf(bytes, options.sheet);
  return [...SEPARATORS, " "].map((separator) => ({
    separator,
    pages: (isTrial) => pagesOf(bytes, new RowReader(separator, options), isTrial),
  }));
}

async function* pagesOf(bytes: Bytes, reader: RowReader, isTrial = false): AsyncGenerator<Row[]> {
  const checked = (rows: Row[]): Row[] => {
    const wrong = isTrial ? undefined : rows.find(({ strayQuote }) => strayQuote);
    if (wrong === undefined) return rows;
    throw requestError(`Line ${wrong.line} has a quotation mark without its partner. Add or remove one.`);
  };
  for await (const piece of bytes()) yield checked(reader.read(piece));
  yield checked(reader.read());
}
