/**
 * Finds the table in a file, and yields only its rows. Exports surround it with much else: lines of metadata
 * that have dates too, a row of units, comments, repeated headers and totals. So the table is the longest run
 * of rows with a time and a number, and its header is the best of the few lines above that.
 */

import { requestError } from "../../../protocols/error.ts";
import { knownUnitOf } from "../../model/units.ts";
import { partsOf } from "../../tables/numbers.ts";
import type { Row } from "../../tables/rows.ts";
import type { Source } from "../../tables/source.ts";
import { HEADINGS } from "./headings.ts";
import { unfolded } from "./matrix.ts";
import { isNem12, nem12Table } from "./nem12.ts";
import { type ImportOptions, isSameName, listText } from "./options.ts";
import type { Table } from "./rows.ts";
import { formatReader, isDate, isNumericTime, rangeOf } from "./times.ts";

/** The table must begin among this many rows. */
const HEAD_ROWS = 300;
/** A header may have this many lines. */
const HEADER_ROWS = 5;
/** More rows than this without a time are no footer. */
const FOOTER_ROWS = 30;
const TOTAL = /^(total|sum|gesamt|average|avg|mean|min|max)/i;

interface Found {
  readonly source: Source;
  readonly head: readonly Row[];
  readonly header: Row;
  readonly first: Row;
  readonly timeAt: number;
  score: number;
}

type IsTime = (cell: string) => boolean;

/** Throws REQUEST_INVALID. */
export async function findTable(sources: readonly Source[], options: ImportOptions): Promise<Table> {
  const all: Found[] = [];
  let serial: string | undefined;
  for (const source of sources) {
    // Spaces also stand within cells, so they separate only where nothing else does.
    if (source.separator === " " && all.length > 0) break;
    const head: Row[] = [];
    for await (const page of source.pages(true))
      if (head.push(...page.slice(0, HEAD_ROWS - head.length)) >= HEAD_ROWS) break;
    if (isNem12(head)) return findTable([nem12Table(source)], options);
    all.push(...bestTableIn(source, head, options));
    serial ??= serialDateIn(head);
  }
  const [best] = all.toSorted((a, b) => b.score - a.score);
  if (best === undefined && serial !== undefined)
    throw requestError(
      `The file's times, such as ${serial}, are a spreadsheet's serial numbers. Give that column the format of a date with its time, and save the file again.`,
    );
  if (best === undefined)
    throw requestError(
      `The file has no table of readings${options.sheet ? ` on a sheet "${options.sheet}"` : ""}. It needs a header line such as time,temperature, and below it rows such as 2026-03-01 14:30,21.5. Without a header, name the columns with --header. For times of another form, use --time and --time-format.`,
    );
  const sheets = all.filter(({ source, score }) => source.sheet !== undefined && score > 2);
  if (sheets.length > 1)
    throw requestError(
      `Several sheets have a table. Choose one: ${sheets.map(({ source, header }) => `--sheet ${source.sheet} (${listText(header.cells, 4)})`).join(", or ")}.`,
    );
  return unfolded(tableOf(best, options));
}

/** A spreadsheet counts days, and 1 January 2026 is 46023. */
function serialDateIn(head: readonly Row[]): string | undefined {
  const below = head.flatMap(({ cells }, row) =>
    cells.flatMap((cell, at) => (HEADINGS.time(cell) ? (head[row + 1]?.cells[at] ?? []) : [])),
  );
  return below.find((cell) => /^[3-6]\d{4}(?:[.,]\d+)?$/.test(cell));
}

export function columnNamed(header: readonly string[], name: string): number {
  const at = header.findIndex((heading) => isSameName(heading, name));
  if (at >= 0) return at;
  throw requestError(`The file has no column "${name}". It has: ${listText(header.filter(Boolean), 40)}.`);
}

function timeTestOf({ time = [], timeFormat }: ImportOptions): IsTime {
  if (timeFormat === undefined)
    return (cell) => isDate(cell) || isNumericTime(cell) || isDate(rangeOf(cell)?.[0] ?? "");
  const read = formatReader(timeFormat);
  return time.length > 0 ? (cell) => /^\d/.test(cell) : (cell) => read(cell) !== "";
}

function bestTableIn(source: Source, head: readonly Row[], options: ImportOptions): Found[] {
  const isTime = timeTestOf(options);
  const isTimed = ({ cells }: Row): boolean => !isComment(cells) && cells.some(isTime);
  const given = options.header && { line: 0, cells: options.header.split(",").map((name) => name.trim()) };
  const tables: Found[] = [];
  let above: Row[] = [];
  for (const row of head) {
    if (!isTimed(row)) {
      above.push(row);
      continue;
    }
    const { cells } = row;
    const timeAt = cells.findIndex(cells.some(isDate) && !options.timeFormat ? isDate : isTime);
    const header = given
      ? cells.length >= given.cells.length && given
      : headerIn(above.slice(-HEADER_ROWS), row, timeAt);
    // InfluxDB begins each series with a header of its own.
    const known = header && tables.find((one) => one.header.cells.includes(header.cells[timeAt] || "\0"));
    if (header && !(known && known.score > 0))
      tables.push({ source, head, header, first: row, timeAt, score: 0 });
    const table = tables.at(-1);
    if (table) table.score += cells.some((cell, at) => at !== timeAt && partsOf(cell)) ? 1 : 0;
    above = [];
  }
  return tables.toSorted((a, b) => b.score - a.score || b.first.line - a.first.line).slice(0, 1);
}

function headerIn(above: readonly Row[], first: Row, timeAt: number): Row | undefined {
  const width = first.cells.filter(Boolean).length;
  const scoreOf = ({ cells }: Row): number => {
    const filled = cells.filter(Boolean);
    const isWorded =
      filled.length >= Math.max(2, width / 2) && !filled.some((cell) => /^[-+]?[\d.,]+$/.test(cell));
    if (!isWorded || /^#(group|datatype|default)$/.test(cells[0] ?? "")) return 0;
    const share =
      Math.min(new Set(filled).size, width) / width - (isComment(cells) || isUnits(cells) ? 0.45 : 0);
    return share + Number(HEADINGS.time(cells[timeAt] ?? "") && !isUnits(cells));
  };
  const [best] = above
    .filter((row) => scoreOf(row) > 0)
    .sort((a, b) => scoreOf(b) - scoreOf(a) || b.line - a.line);
  const cells = best?.cells.map((cell, at) => (at === 0 ? cell.replace(/^# /, "") : cell)) ?? [];
  return best && { line: best.line, cells };
}

function isComment(cells: readonly string[]): boolean {
  return /^#( |group$|datatype$|default$)/.test(cells[0] ?? "");
}

function isUnits(cells: readonly string[]): boolean {
  const filled = cells.filter(Boolean);
  return 2 * filled.filter((cell) => knownUnitOf(bare(cell))).length >= Math.max(filled.length - 1, 1);
}

function bare(unit: string): string {
  return unit.replace(/^[([](.*)[)\]]$/, "$1").replace(/^deg /i, "deg");
}

function tableOf(found: Found, options: ImportOptions): Table {
  const { source, head, first } = found;
  const header = [...found.header.cells];
  const between = head.filter(({ line }) => line > found.header.line && line < first.line);
  const above = head
    .filter(({ line }) => line < found.header.line)
    .map(({ cells }) => cells.join(" ").trim());
  const unitAbove = above
    .map((text) => /^(?:uom|units?|unit of measure(?:ment)?|einheit|unite):? +(\S+)$/i.exec(text)?.[1])
    .find((unit) => unit && knownUnitOf(unit));
  const untimed: number[] = [];
  const units = (between.find(({ cells }) => isUnits(cells))?.cells ?? []).map(bare);
  if (source.separator === " " && header.length !== first.cells.length)
    throw requestError(
      `The file's columns are aligned with spaces, but its header has ${header.length} words for ${first.cells.length} cells. Name the columns with --header.`,
    );
  return {
    header,
    units,
    unitAbove,
    source,
    untimed,
    pages: () => bodyOf(found, { header, untimed }, options),
  };
}

async function* bodyOf(
  { source, first, timeAt, header: found }: Found,
  { header, untimed }: { readonly header: string[]; readonly untimed: number[] },
  options: ImportOptions,
): AsyncGenerator<Row[]> {
  const isTime = timeTestOf(options);
  const isWanted = filterOf(header, options);
  /** Where the cells of the present part of the file belong, if its header differs from the first. */
  let places: number[] | undefined;
  let part = 1;
  let footer: Row[] = [];
  const refuseFooter = (): void => {
    const wrong = footer.find(({ cells }) => cells.some(partsOf) && !cells.some((cell) => TOTAL.test(cell)));
    if (wrong !== undefined)
      throw requestError(
        `Line ${wrong.line}: "${wrong.cells[timeAt]?.slice(0, 40) ?? ""}" is not a time. Write it like 2026-03-01 14:30:05, or remove the line.`,
      );
    footer = [];
  };
  untimed.length = 0;
  for await (const page of source.pages()) {
    const rows: Row[] = [];
    for (const given of page) {
      if (given.line < first.line || isComment(given.cells)) continue;
      const row = places ? placed(given, places) : given;
      const time = row.cells[timeAt] ?? "";
      if (isTime(time) || (time === "" && row.cells.some(isTime))) {
        if (footer.length > 0) refuseFooter();
        if (row.cells.length > header.length && row.cells.slice(header.length).some(Boolean))
          throw requestError(
            `Line ${row.line} has more cells than the header. If its numbers have decimal commas, save the file with semicolons between the cells. Otherwise name all columns with --header.`,
          );
        if (part === Number(options.part ?? part) && isWanted(row.cells)) rows.push(row);
      } else if (
        given.cells.includes(found.cells[timeAt] || "\0") ||
        given.cells.join() === found.cells.join()
      ) {
        places = given.cells.join() === found.cells.join() ? undefined : placesOf(given.cells, header);
        part += 1;
        footer = [];
      } else {
        untimed.push(row.line);
        if (footer.push(row) > FOOTER_ROWS) refuseFooter();
      }
    }
    yield rows;
  }
}

function placesOf(headings: readonly string[], header: string[]): number[] {
  return headings.map((heading) =>
    header.includes(heading) ? header.indexOf(heading) : header.push(heading) - 1,
  );
}

function placed({ line, cells }: Row, places: readonly number[]): Row {
  const moved = Array.from({ length: Math.max(...places) + 1 }, () => "");
  for (const [at, place] of places.entries()) moved[place] = cells[at] ?? "";
  return { line, cells: moved };
}

/** Several texts for one column are alternatives. */
function filterOf(
  header: readonly string[],
  { where = [] }: ImportOptions,
): (cells: readonly string[]) => boolean {
  const tests = where.map((pair) => {
    const [, name, text] = /^([^=]*)=(.*)$/s.exec(pair) ?? [];
    if (name === undefined || text === undefined)
      throw requestError(
        `--where needs a column and a text, as in --where sensor=freezer, and not "${pair}".`,
      );
    return { at: columnNamed(header, name), text };
  });
  const columns = [...Map.groupBy(tests, ({ at }) => at).values()];
  return (cells) => columns.every((some) => some.some(({ at, text }) => isSameName(cells[at] ?? "", text)));
}
