/** The forms that a file has before its columns are understood. */

export interface Row {
  /** Its number in a spreadsheet. */
  readonly line: number;
  readonly cells: readonly string[];
}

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

export interface Table {
  /** It grows during the first pass if a later part of the file has further columns. */
  readonly header: readonly string[];
  /** The cells of a row of units, if there is one. */
  readonly units: readonly string[];
  /** A unit that the lines above the header name. */
  readonly unitAbove: string | undefined;
  readonly source: Source;
  /** The lines that the last pass has left out, because they have no time. */
  readonly untimed: readonly number[];
  pages(): AsyncIterable<readonly Row[]>;
}
