/** Reads a spreadsheet of units. */
import { requestError } from "../../../protocols/error.ts";
import type { Row } from "../../tables/rows.ts";
import { openFile, sourcesOf } from "../../tables/source.ts";

export const UNITS_MAX = 10_000;
export const ID_COLUMN = /^(id|device([ _-]?id)?)$/i;

export interface UnitTable {
  /** It is absent for a unit that the command line describes. */
  readonly file?: string;
  readonly separator?: string | undefined;
  readonly header: readonly string[];
  readonly rows: readonly Row[];
}

/** The header is the first row that has a column `id`. Throws FILE_UNREADABLE or REQUEST_INVALID. */
export async function readUnitTable(
  file: string,
  options: { readonly encoding?: string },
): Promise<UnitTable> {
  // Spaces as separators would lose the empty cells.
  const sources = (await sourcesOf(await openFile(file), { ...options, file })).filter(
    ({ separator }) => separator !== " ",
  );
  const readings = await Promise.all(
    sources.map(async (source) => {
      const rows = await rowsOf(source.pages(true));
      return { source, header: rows.find(({ cells }) => cells.some((cell) => ID_COLUMN.test(cell))) };
    }),
  );
  const found = readings.flatMap(({ source, header }) => (header ? { source, header } : []));
  if (found.filter(({ source }) => source.sheet !== undefined).length > 1)
    throw requestError(
      `Several sheets of ${file} have a column "id". Save the one with the units as a CSV file.`,
    );
  // The right separator gives the header the most columns.
  const [best] = found.sort((a, b) => b.header.cells.length - a.header.cells.length);
  if (best === undefined)
    throw requestError(
      `${file} has no column "id". Name the columns in its first row, as in id,revision,tags.`,
    );
  const { source, header } = best;
  const rows = (await rowsOf(source.pages())).filter(({ line }) => line > header.line);
  if (rows.length === 0) throw requestError(`${file} has no units below its header.`);
  if (rows.length > UNITS_MAX) throw requestError(`${file} has more than ${UNITS_MAX} units. Divide it.`);
  return { file, separator: source.separator, header: header.cells, rows };
}

async function rowsOf(pages: AsyncIterable<Row[]>): Promise<Row[]> {
  const rows: Row[] = [];
  for await (const page of pages) {
    for (const row of page) rows.push(row);
    if (rows.length > 2 * UNITS_MAX) break;
  }
  return rows;
}
