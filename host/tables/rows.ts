/** Turns the bytes of a text file into rows of cells. It takes them in pieces, so a file need not fit into memory. */
import { isUtf8 } from "node:buffer";
import papaparse from "papaparse";
import { requestError } from "../../protocols/error.ts";
import { encodingShownBy } from "../../protocols/saved-text.ts";

export const SEPARATORS = ["\t", ";", ",", "|"];
/** A file that is no UTF-8 is read in this encoding. */
export const CODE_PAGE = "windows-1252";
/** A longer row has lost a quotation mark, and nothing after it is read. */
const ROW_CHARS_MAX = 2 ** 20;
const PIECE_BYTES = 65_536;

export interface Row {
  /** Its number in a spreadsheet. */
  readonly line: number;
  readonly cells: readonly string[];
  /** The row has a quotation mark without its partner, which may have swallowed the following lines. */
  readonly strayQuote?: "within its line" | "over several lines";
}

export class RowReader {
  readonly #encoding: string;
  readonly #separator: string;
  readonly #decoder: InstanceType<typeof TextDecoder>;
  readonly #parser: papaparse.Parser;
  #rest = "";
  #lines = 0;
  #endsWithReturn = false;

  /** It throws REQUEST_INVALID if the encoding is unknown, and so does read() if the bytes do not fit it. */
  constructor(encoding: string, separator: string) {
    this.#encoding = encoding;
    this.#separator = separator;
    this.#decoder = this.#decoding(() => new TextDecoder(encoding, { fatal: true }));
    this.#parser = new papaparse.Parser({ delimiter: separator, newline: "\n" });
  }

  /** Returns the rows that this piece completes, without the empty ones. At the file's end, give no piece. */
  read(piece?: Uint8Array): Row[] {
    if (this.#rest.length > ROW_CHARS_MAX) return [];
    const isEnd = piece === undefined;
    const text = this.#rest + this.#textOf(piece);
    const whole = isEnd ? text.replace(/\p{Cc}$/u, "") : text;
    const { data, errors, meta }: papaparse.ParseResult<string[]> = this.#parser.parse(whole, 0, !isEnd);
    this.#rest = whole.slice(meta.cursor);
    const wrong = new Set(errors.map(({ row = 0 }) => row));
    const rows = data
      .map((given, at): Row => {
        const row = { line: this.#lines + at + 1, cells: this.#cellsOf(given) };
        if (!wrong.has(at)) return row;
        const hasLines = given.some((cell) => cell.includes("\n"));
        return { ...row, strayQuote: hasLines ? "over several lines" : "within its line" };
      })
      .filter(({ cells, strayQuote }) => strayQuote || cells.some(Boolean));
    this.#lines += data.length;
    if (this.#rest.length > ROW_CHARS_MAX)
      rows.push({ line: this.#lines + 1, cells: [], strayQuote: "over several lines" });
    return rows;
  }

  #cellsOf(given: readonly string[]): string[] {
    const cells = given.map(cleaned);
    // Columns that are aligned with spaces have any number of them in between.
    return this.#separator === " " ? cells.filter(Boolean) : cells;
  }

  #textOf(piece: Uint8Array | undefined): string {
    const decoded = this.#decoding(() => this.#decoder.decode(piece, { stream: piece !== undefined }));
    // A logger that loses power leaves NULs where it had not written yet.
    const text = decoded.replaceAll("\0", "");
    const fresh = this.#endsWithReturn && text[0] === "\n" ? text.slice(1) : text;
    if (text !== "") this.#endsWithReturn = text.endsWith("\r");
    return fresh.replace(/\r\n?/g, "\n").normalize();
  }

  #decoding<Result>(work: () => Result): Result {
    try {
      return work();
    } catch {
      throw requestError(
        `The file cannot be read as ${this.#encoding}. Save it as UTF-8, or name its encoding, as in --encoding windows-1250.`,
      );
    }
  }
}

/** Yields the rows of a file that is in memory. */
export function* rowsIn(bytes: Uint8Array, separator: string): Generator<Row> {
  const reader = new RowReader(wideEncodingOf(bytes) ?? (isUtf8(bytes) ? "utf-8" : CODE_PAGE), separator);
  for (let at = 0; at < bytes.length; at += PIECE_BYTES)
    yield* reader.read(bytes.subarray(at, at + PIECE_BYTES));
  yield* reader.read();
}

/** Returns the kind of UTF-16 that a file's first bytes show. One Latin letter is enough, because others may follow it. */
export function wideEncodingOf(start: Uint8Array): string | undefined {
  const shown = encodingShownBy(start);
  if (shown !== "utf-8") return shown;
  if ((start[0] === 0) === (start[1] === 0)) return undefined;
  return start[0] === 0 ? "utf-16be" : "utf-16le";
}

/** Spreadsheets mark text with an apostrophe, or as a formula. */
function cleaned(cell: string): string {
  const text = cell.trim();
  return text[0] === "=" || text[0] === '"' || text[0] === "'" ? text.replace(/^=?"(.*)"$|^'/, "$1") : text;
}
