/**
 * Finds one column's cells in a table as spreadsheets, loggers and databases export it: with any separator,
 * a preamble, rows of units, comments, repeated headers, and several series below each other.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { type Row, rowsIn, SEPARATORS } from "./rows.ts";

export interface Cell {
  readonly line: number;
  readonly text: string;
  readonly row: readonly string[];
  /** The row has units, a comment or a summary, and no measurement. */
  readonly isRemark: boolean;
}

type Cells = readonly string[];
type SeriesCell = Cell & { readonly series: Cells };
type Match = (name: string) => boolean;

interface Header {
  readonly names: Cells;
  readonly place: number;
  /** The places of the columns that say which series a row belongs to. */
  readonly keys: readonly number[];
}

/** Rows in which the header may stand. */
const HEADER_ROWS = 200;
/** Campbell's loggers write two rows between the header and the data. */
const UNIT_ROWS = 3;
const NAMES_SHOWN = 12;
/** Home Assistant, InfluxDB and `tardi export` name each row's series in these columns. */
const SERIES_COLUMNS = /^(entity_id|statistic_id|_measurement|_field|(device|sensor)(_id)?|metric|topic)$/;
const SUMMARY = /^(min(imum)?|max(imum)?|avg|average|mean|median|std\.? ?dev\.?):?$/i;
const NUMERIC = /^[+−-]?[.,]?\d/;

/**
 * Returns the column's cells in the rows that are not empty. `NAME@SERIES` selects one series of a table that
 * has several. Throws FILE_UNREADABLE.
 */
export function cellsOf(
  bytes: Uint8Array,
  column: string,
): { readonly cells: readonly Cell[]; readonly separator: string } {
  const [, name = column, series] = /^(.+)@([^@]+)$/.exec(column) ?? [];
  const wanted = [column, name].flatMap((one, at) =>
    matchesFor(one).map((isSame) => ({ isSame, hasSeries: at > 0 })),
  );
  // Where several separators give the header as many columns, a comma is the likeliest.
  const tables = [...new Set([",", ";", ...SEPARATORS])].map((separator) => {
    const rows: Cells[] = [];
    for (const { cells } of rowsIn(bytes, separator)) if (rows.push(cells) === HEADER_ROWS + UNIT_ROWS) break;
    return { separator, rows };
  });
  for (const { isSame, hasSeries } of wanted) {
    // The right separator gives the header the most columns.
    const [found] = tables
      .map(({ separator, rows }) => ({ separator, rows, at: headerIn(rows, isSame) }))
      .filter(({ at }) => at >= 0)
      .sort((a, b) => (b.rows[b.at] as Cells).length - (a.rows[a.at] as Cells).length);
    if (found === undefined) continue;
    const shown = hasSeries ? name : column;
    const all = cellsBelow([...rowsIn(bytes, found.separator)], found.at, isSame, shown);
    return { cells: ofOneSeries(all, shown, hasSeries ? series : undefined), separator: found.separator };
  }
  throw wrong(`The CSV has no column "${column}"; it has ${namesIn(tables).join(", ") || "none"}.`);
}

export function wrong(message: string): TardigradeError {
  return new TardigradeError("FILE_UNREADABLE", message);
}

/** The exact name comes first, then the name in any case, and last the name without its unit. */
function matchesFor(column: string): readonly Match[] {
  const start = plain(column);
  return [
    (name) => name === column.normalize(),
    (name) => plain(name) === start,
    (name) => plain(name).startsWith(start) && /^(, | ?[([])/.test(plain(name).slice(start.length)),
  ];
}

/** Some loggers write their header as a comment. */
function plain(name: string): string {
  return name
    .normalize()
    .trim()
    .replace(/^#\s*(?=\S)/, "")
    .toLowerCase();
}

/** A preamble may name the column too, so a row that has a number below it is preferred. */
function headerIn(rows: readonly Cells[], isSame: Match): number {
  const places = rows.slice(0, HEADER_ROWS).map((row) => row.findIndex(isSame));
  const withData = places.findIndex((place, at) => {
    if (place < 0) return false;
    const data = rows.slice(at + 1, at + 2 + UNIT_ROWS).find((row) => row.some(isSame) || hasNumber(row));
    return (
      data !== undefined &&
      !data.some(isSame) &&
      data.length >= Math.min(2, (rows[at] as Cells).length) &&
      widthOf(data) <= (rows[at] as Cells).length
    );
  });
  return withData >= 0 ? withData : places.findIndex((place) => place >= 0);
}

function cellsBelow(
  all: readonly Row[],
  headerAt: number,
  isSame: Match,
  column: string,
): readonly SeriesCell[] {
  const unclosed = all.find(({ strayQuote }) => strayQuote === "over several lines");
  if (unclosed !== undefined)
    throw wrong(`The CSV's line ${unclosed.line} has a quote that is not closed; close or remove it.`);
  const rows = all.map(({ cells }) => cells);
  const lastData = rows.findLastIndex((row) => hasNumber(row) && !SUMMARY.test(row[0] ?? ""));
  const cells: SeriesCell[] = [];
  let header = headerOf(rows[headerAt] as Cells, isSame, column);
  let unitRowsLeft = UNIT_ROWS;
  for (const [at, { line, cells: row }] of all.entries()) {
    if (at <= headerAt) continue;
    // A logger writes its header again when it restarts, and its columns may have changed.
    if (row.some(isSame) && !hasNumber(row)) {
      header = headerOf(row, isSame, column);
      unitRowsLeft = UNIT_ROWS;
      continue;
    }
    const value = row[header.place] ?? "";
    const first = row[0] ?? "";
    unitRowsLeft = hasNumber(row) || NUMERIC.test(value) || row.length === 1 ? -1 : unitRowsLeft - 1;
    const isComment = /^#(?!\d|n\/a$|nv$)/i.test(first);
    const isRemark = unitRowsLeft >= 0 || isComment || (at > lastData && SUMMARY.test(first));
    if (!isRemark && hasNumber(row.slice(header.names.length)))
      throw wrong(
        `The CSV's line ${line} has ${widthOf(row)} values, but its header has ${header.names.length} names. ` +
          "Name every column, and put numbers with a decimal comma in quotes.",
      );
    cells.push({ line, text: value, row, isRemark, series: seriesIn(row, header) });
  }
  return cells;
}

function headerOf(names: Cells, isSame: Match, column: string): Header {
  const same = names.filter(isSame);
  if (same.length > 1) {
    const remedy = new Set(same).size > 1 ? `name one in full: ${same.join("; ")}` : "rename all but one";
    throw wrong(`The CSV has ${same.length} columns "${column}"; ${remedy}.`);
  }
  const place = names.findIndex(isSame);
  // InfluxDB numbers the series that differ only in their tags.
  const isKey = (name: string): boolean =>
    SERIES_COLUMNS.test(plain(name)) || (name === "table" && names.includes("_value"));
  return { names, place, keys: names.flatMap((name, at) => (at !== place && isKey(name) ? [at] : [])) };
}

/** A column that is called just `sensor` may hold measurements, so its numbers name no series. */
function seriesIn(row: Cells, { names, keys }: Header): Cells {
  return keys
    .map((key) => ({ isSensor: plain(names[key] as string) === "sensor", text: row[key] ?? "" }))
    .filter(({ isSensor, text }) => !isSensor || !(NUMERIC.test(text) || text === ""))
    .map(({ text }) => text);
}

/** Replaying the rows of several sensors as one series would be wrong without showing it. */
function ofOneSeries(
  cells: readonly SeriesCell[],
  column: string,
  wanted: string | undefined,
): readonly Cell[] {
  const data = cells.filter(({ isRemark, text }) => !isRemark && text !== "");
  const isWanted = (cell: SeriesCell): boolean =>
    wanted === undefined || `/${cell.series.join("/")}/`.includes(`/${wanted}/`);
  const namesOf = (some: readonly SeriesCell[]): readonly string[] => [
    ...new Set(some.map((cell) => cell.series.join("/"))),
  ];
  const chosen = namesOf(data.filter(isWanted));
  if (chosen.length === 1 || data.length === 0) return cells.filter(isWanted);
  const names = chosen.length === 0 ? namesOf(data) : chosen;
  if (names[0] === "" && names.length === 1)
    throw wrong(`The CSV has only one series; leave out @${wanted}.`);
  const listed = `${names.slice(0, NAMES_SHOWN).join(", ")}${names.length > NAMES_SHOWN ? ", …" : ""}`;
  const problem =
    chosen.length === 0 ? `has no series "${wanted}"; it has` : `has ${names.length} series in "${column}":`;
  throw wrong(`The CSV ${problem} ${listed}. Choose one, as in "${column}@${names[0]}".`);
}

/** Returns the names of the row that looks most like a header, for a message. */
function namesIn(tables: readonly { readonly rows: readonly Cells[] }[]): Cells {
  const named = tables
    .flatMap(({ rows }) => rows.filter((row, at) => at === 0 || !hasNumber(row)))
    .map((row) => row.filter((name) => name !== ""));
  return named.sort((a, b) => b.length - a.length)[0] ?? [];
}

/** Dates and times count, because they mark a row of data too. */
function hasNumber(row: Cells): boolean {
  return row.some((cell) => NUMERIC.test(cell) && !/[a-z]{2}/i.test(cell.replace(/[ap]m\b|utc|gmt/gi, "")));
}

function widthOf(row: Cells): number {
  return row.findLastIndex((cell) => cell !== "") + 1;
}
