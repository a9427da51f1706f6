/** Turns the bytes of a text file into rows of cells. It takes them in pieces, so a file need not fit into memory. */
import papaparse from "papaparse";
import { requestError } from "../../protocols/error.ts";
import { UTF16_NULS } from "../../protocols/saved-text.ts";

export const SEPARATORS = ["\t", ";", ",", "|"];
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

export interface TextOptions {
  /** The file's name, for messages. */
  readonly file?: string | undefined;
  /** The default is UTF-8. */
  readonly encoding?: string | undefined;
}

export class RowReader {
  readonly #file: string;
  readonly #encoding: string;
  readonly #separator: string;
  readonly #decoder: InstanceType<typeof TextDecoder>;
  readonly #parser: papaparse.Parser;
  #rest = "";
  #lines = 0;
  #endsWithReturn = false;
  /** The last two characters, with their NULs. */
  #tail = "";

  /** It throws REQUEST_INVALID if the encoding is unknown, and so does read() if the bytes do not fit it. */
  constructor(separator: string, { file = "The file", encoding = "UTF-8" }: TextOptions = {}) {
    this.#file = file;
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
    if (UTF16_NULS.test(this.#tail + decoded)) throw this.#wrongEncoding();
    this.#tail = (this.#tail + decoded).slice(-2);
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
      throw this.#wrongEncoding();
    }
  }

  #wrongEncoding(): Error {
    return requestError(
      `${this.#file} cannot be read as ${this.#encoding}. Save it as UTF-8, or name its encoding, ` +
        "as in --encoding windows-1252 for Excel in Western Europe, or --encoding utf-16le for PowerShell.",
    );
  }
}

/** Yields the rows of a file in UTF-8 that is in memory. */
export function* rowsIn(bytes: Uint8Array, separator: string): Generator<Row> {
  const reader = new RowReader(separator);
  for (let at = 0; at < bytes.length; at += PIECE_BYTES)
    yield* reader.read(bytes.subarray(at, at + PIECE_BYTES));
  yield* reader.read();
}

/** Spreadsheets mark text with an apostrophe, or as a formula. */
function cleaned(cell: string): string {
  const text = cell.trim();
  return text[0] === "=" || text[0] === '"' || text[0] === "'" ? text.replace(/^=?"(.*)"$|^'/, "$1") : text;
}
