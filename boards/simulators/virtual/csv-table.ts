/**
 * Finds one column's cells in a table as spreadsheets, loggers and databases export it: with any separator,
 * a preamble, rows of units, comments, repeated headers, and several series below each other.
 */
import Papa from "papaparse";
import { TardigradeError } from "../../../protocols/error.ts";

export interface Cell {
  readonly line: number;
  readonly text: string;
  readonly row: readonly string[];
  /** The row has units, a comment or a summary, and no measurement. */
  readonly isRemark: boolean;
}

type Row = readonly string[];
type SeriesCell = Cell & { readonly series: Row };
type Match = (name: string) => boolean;

interface Header {
  readonly names: Row;
  readonly place: number;
  /** The places of the columns that say which series a row belongs to. */
  readonly keys: readonly number[];
}

const DELIMITERS = [",", ";", "\t", "|"];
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
  whole: string,
  column: string,
): { readonly cells: readonly Cell[]; readonly delimiter: string } {
  // A logger that loses power leaves NULs where it had not written yet.
  const text = whole.replaceAll("\0", "");
  const [, name = column, series] = /^(.+)@([^@]+)$/.exec(column) ?? [];
  const wanted = [column, name].flatMap((one, at) =>
    matchesFor(one).map((isSame) => ({ isSame, hasSeries: at > 0 })),
  );
  const tables = DELIMITERS.map((delimiter) => ({
    delimiter,
    rows: Papa.parse<string[]>(text, { delimiter, preview: HEADER_ROWS + UNIT_ROWS }).data,
  }));
  for (const { isSame, hasSeries } of wanted) {
    // The right separator gives the header the most columns.
    const [found] = tables
      .map(({ delimiter, rows }) => ({ delimiter, rows, at: headerIn(rows, isSame) }))
      .filter(({ at }) => at >= 0)
      .sort((a, b) => (b.rows[b.at] as Row).length - (a.rows[a.at] as Row).length);
    if (found === undefined) continue;
    const shown = hasSeries ? name : column;
    const all = cellsBelow(text, found.delimiter, found.at, isSame, shown);
    return { cells: ofOneSeries(all, shown, hasSeries ? series : undefined), delimiter: found.delimiter };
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
    (name) => name === column,
    (name) => plain(name) === start,
    (name) => plain(name).startsWith(start) && /^(, | ?[([])/.test(plain(name).slice(start.length)),
  ];
}

/** Some loggers write their header as a comment. */
function plain(name: string): string {
  return name
    .trim()
    .replace(/^#\s*(?=\S)/, "")
    .toLowerCase();
}

/** A preamble may name the column too, so a row that has a number below it is preferred. */
function headerIn(rows: readonly Row[], isSame: Match): number {
  const places = rows.slice(0, HEADER_ROWS).map((row) => row.findIndex(isSame));
  const withData = places.findIndex((place, at) => {
    if (place < 0) return false;
    const data = rows.slice(at + 1, at + 2 + UNIT_ROWS).find((row) => row.some(isSame) || hasNumber(row));
    return (
      data !== undefined &&
      !data.some(isSame) &&
      data.length >= Math.min(2, (rows[at] as Row).length) &&
      widthOf(data) <= (rows[at] as Row).length
    );
  });
  return withData >= 0 ? withData : places.findIndex((place) => place >= 0);
}

function cellsBelow(
  text: string,
  delimiter: string,
  headerAt: number,
  isSame: Match,
  column: string,
): readonly SeriesCell[] {
  const { data: rows, errors } = Papa.parse<string[]>(text, { delimiter });
  const unclosed = errors.find(
    ({ type, row = 0 }) => type === "Quotes" && rows[row]?.some((cell) => cell.includes("\n")),
  );
  if (unclosed !== undefined)
    throw wrong(
      `The CSV's line ${(unclosed.row ?? 0) + 1} has a quote that is not closed; close or remove it.`,
    );
  const lastData = rows.findLastIndex((row) => hasNumber(row) && !SUMMARY.test(row[0]?.trim() ?? ""));
  const cells: SeriesCell[] = [];
  let header = headerOf(rows[headerAt] as Row, isSame, column);
  let unitRowsLeft = UNIT_ROWS;
  for (let at = headerAt + 1; at < rows.length; at += 1) {
    const row = rows[at] as Row;
    if (widthOf(row) === 0) continue;
    // A logger writes its header again when it restarts, and its columns may have changed.
    if (row.some(isSame) && !hasNumber(row)) {
      header = headerOf(row, isSame, column);
      unitRowsLeft = UNIT_ROWS;
      continue;
    }
    const line = at + 1;
    const value = (row[header.place] ?? "").trim();
    const first = row[0]?.trim() ?? "";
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

function headerOf(names: Row, isSame: Match, column: string): Header {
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
function seriesIn(row: Row, { names, keys }: Header): Row {
  return keys
    .map((key) => ({ isSensor: plain(names[key] as string) === "sensor", text: row[key]?.trim() ?? "" }))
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
function namesIn(tables: readonly { readonly rows: readonly Row[] }[]): Row {
  const named = tables
    .flatMap(({ rows }) => rows.filter((row, at) => at === 0 || !hasNumber(row)))
    .map((row) => row.map((name) => name.trim()).filter((name) => name !== ""));
  return named.sort((a, b) => b.length - a.length)[0] ?? [];
}

/** Dates and times count, because they mark a row of data too. */
function hasNumber(row: Row): boolean {
  return row.some(
    (cell) => NUMERIC.test(cell.trim()) && !/[a-z]{2}/i.test(cell.replace(/[ap]m\b|utc|gmt/gi, "")),
  );
}

function widthOf(row: Row): number {
  return row.findLastIndex((cell) => cell.trim() !== "") + 1;
}
