/** The table of a file, before its columns are understood. */
import type { Row } from "../../tables/rows.ts";
import type { Source } from "../../tables/source.ts";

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
