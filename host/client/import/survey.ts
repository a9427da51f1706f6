/** The first pass over a table. It keeps a few facts about each column, from which the layout follows. */

import type { DecimalMark } from "../../tables/numbers.ts";
import { isMissing, markOf, partsOf } from "../../tables/numbers.ts";
import type { Row } from "../../tables/rows.ts";
import type { DateOrder } from "./options.ts";
import type { Table } from "./rows.ts";
import { isDate, isNumericTime, openDateOf, orderOf } from "./times.ts";

/** A column with more different cells than this does not name series. */
export const NAMES_MAX = 256;
/** Rows with the same time are compared for this many times. */
const COMPARED_TIMES = 500;
/** Each order of day, month and year is tried on this many dates. */
const DATES_MAX = 2000;

/** The first cell that decides a question, or else the first one that leaves it open. */
export interface Evidence<Answer> {
  readonly answer: Answer | "either";
  readonly line: number;
  readonly text: string;
}

export class Column {
  readonly at: number;
  heading = "";
  /** These are about the cells that are not empty. */
  filled = 0;
  first = "";
  last = "";
  /** It stops growing beyond NAMES_MAX. */
  readonly texts = new Set<string>();
  hasNumbers = false;
  hasFractions = false;
  /** A date in this column has a time of day. */
  hasClock = false;
  mark: Evidence<DecimalMark> | undefined;
  order: Evidence<DateOrder> | undefined;
  /** How often its cell differs from that of an earlier row with the same time. */
  differences = 0;
  /** How often its cell differs from the one above it. */
  changes = 0;
  isDated = false;
  /** These are its dates that can be read in several orders, each with its first line. */
  readonly dates = new Map<string, number>();

  constructor(at: number) {
    this.at = at;
  }

  get isVarying(): boolean {
    return this.texts.size > 1;
  }

  add(text: string, line: number, separator: string | undefined): void {
    if (text === "") return;
    this.filled += 1;
    if (text === this.last) return;
    if (this.first === "" || isMissing(this.first)) {
      this.first = text;
      this.isDated = isDate(text);
    }
    if (this.last !== "") this.changes += 1;
    this.last = text;
    if (this.texts.has(text)) return;
    if (this.texts.size <= NAMES_MAX) this.texts.add(copyOf(text));
    if (this.isDated) {
      this.hasClock ||= text.includes(":") || /\dT\d/.test(text);
      const date = /^\d{4}/.test(text) ? undefined : openDateOf(text);
      if (date === undefined || this.dates.has(date)) return;
      if (this.dates.size < DATES_MAX) this.dates.set(copyOf(date), line);
      if (isOpen(this.order)) this.order = weighed(this.order, orderOf(text), line, text);
    } else if (!this.hasNumbers || (isOpen(this.mark) && /[.,]/.test(text))) {
      const digits = partsOf(text)?.digits;
      if (digits === undefined) return;
      this.hasNumbers = true;
      this.hasFractions ||= /[.,]/.test(digits);
      this.mark = weighed(this.mark, markOf(digits, separator), line, text);
    }
  }
}

export interface Survey {
  readonly columns: readonly Column[];
  readonly rows: number;
  /** The rows that have the time of an earlier one, or 0 if those are rare. */
  readonly repeats: number;
  /** How many different times the rows have, up to COMPARED_TIMES. */
  readonly times: number;
}

export async function surveyOf(table: Table): Promise<Survey> {
  const columns: Column[] = [];
  const earlier = new Map<string, readonly string[]>();
  let timeColumns: number[] | undefined;
  let rows = 0;
  let repeats = 0;
  const compare = ({ cells }: Row): void => {
    timeColumns ??= timeColumnsIn(cells);
    const time =
      timeColumns.length === 1
        ? (cells[timeColumns[0] ?? 0] ?? "")
        : timeColumns.map((at) => cells[at]).join();
    const same = earlier.get(time);
    if (same === undefined && earlier.size < COMPARED_TIMES) earlier.set(time, cells);
    if (same === undefined) return;
    repeats += 1;
    for (const column of columns)
      if ((cells[column.at] ?? "") !== (same[column.at] ?? "")) column.differences += 1;
  };
  for await (const page of table.pages()) {
    while (columns.length < table.header.length) columns.push(new Column(columns.length));
    for (const row of page) {
      for (const column of columns) column.add(row.cells[column.at] ?? "", row.line, table.source.separator);
      compare(row);
    }
    rows += page.length;
  }
  for (const column of columns) column.heading = table.header[column.at] ?? "";
  return { columns, rows, times: earlier.size, repeats: 10 * repeats >= earlier.size ? repeats : 0 };
}

/** Returns the first evidence that decides, or else the first that leaves the question open. */
export function verdictOf<Answer>(
  all: readonly (Evidence<Answer> | undefined)[],
): Evidence<Answer> | undefined {
  const sorted = all.flatMap((one) => one ?? []).sort((a, b) => a.line - b.line);
  return sorted.find((one) => !isOpen(one)) ?? sorted[0];
}

function timeColumnsIn(cells: readonly string[]): number[] {
  const where = (test: (cell: string) => boolean): number[] =>
    cells.flatMap((cell, at) => (test(cell) ? at : []));
  const written = where((cell) => isDate(cell) || /^\d\d?:\d\d/.test(cell));
  const numeric = cells.some(isDate) ? [] : where(isNumericTime);
  return written.length + numeric.length > 0 ? [...written, ...numeric] : [...cells.keys()];
}

function isOpen(evidence: Evidence<unknown> | undefined): boolean {
  return evidence === undefined || evidence.answer === "either";
}

function weighed<Answer>(
  known: Evidence<Answer> | undefined,
  answer: Answer | "either" | undefined,
  line: number,
  text: string,
): Evidence<Answer> | undefined {
  return answer === undefined || (answer === "either" && known) ? known : { answer, line, text };
}

/** A cell is a slice of its page's text, and would keep all of that in memory. */
export function copyOf(text: string): string {
  return Buffer.from(text).toString();
}
