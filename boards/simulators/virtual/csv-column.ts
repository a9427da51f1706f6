/**
 * A column of numbers from a table as spreadsheets and loggers save it: any separator, decimal commas, a
 * title above the header, empty rows. What could be read in two ways, and what is no number, is an error that
 * names line and value.
 */
import Papa from "papaparse";
import { TardigradeError } from "../../../protocols/error.ts";
import { savedText } from "../../../protocols/saved-text.ts";

/** What loggers write where nothing was measured. */
const NOTHING = /^(?:|-|–|na|n\/a|nan|null|none|#n\/a|#nv)$/i;
const DELIMITERS = [",", ";", "\t", "|"];
/** Rows in which the header may stand. */
const HEADER_ROWS = 20;

interface Cell {
  readonly line: number;
  readonly text: string;
}

export interface Column {
  /** Values in the file's order, without missing ones. */
  readonly numbers: Float64Array;
  /** Lines that hold something, and in this column nothing. */
  readonly missing: readonly number[];
}

/**
 * Returns the numbers in one column, in the file's order and without empty cells. Throws FILE_UNREADABLE with
 * the place of the problem.
 */
export function readColumn(csv: string | Uint8Array, column: string): Float64Array {
  return columnOf(csv, column).numbers;
}

/** The same, and where numbers are missing. */
export function columnOf(csv: string | Uint8Array, column: string): Column {
  const bytes = typeof csv === "string" ? new TextEncoder().encode(csv) : csv;
  const text = savedText(bytes, { name: "The CSV", codePage: "windows-1252" });
  const delimiter = delimiterOf(text, column);
  const { data: rows } = Papa.parse<string[]>(text, { delimiter });
  const { header, place } = headerOf(rows, column);
  const missing: number[] = [];
  const cells = rows.slice(header + 1).flatMap((row, at): Cell[] => {
    const value = (row[place] ?? "").trim();
    const line = header + at + 2;
    if (!NOTHING.test(value)) return [{ line, text: value }];
    if (row.some((cell) => cell.trim() !== "")) missing.push(line);
    return [];
  });
  const decimal = decimalOf(cells, { column, delimiter });
  const numbers = Float64Array.from(cells, (cell) => numberOf(cell, { column, decimal, cells }));
  if (numbers.length === 0) throw wrong(`The CSV's column "${column}" holds no numbers.`);
  const total = numbers.subarray(0, -1).reduce((sum, number) => sum + number, 0);
  const last = numbers.at(-1) as number;
  const { line = 0 } = cells.at(-1) ?? {};
  // Under a table of days or of times, no name stands in the first column.
  if (
    numbers.length > 3 &&
    Math.abs(total - last) < 1e-9 * Math.abs(last) &&
    !/\d/.test(rows[line - 1]?.[0] ?? "")
  )
    throw wrong(
      `The CSV's line ${line} has the sum of the values above it in "${column}"; remove that line.`,
    );
  return { numbers, missing };
}

/**
 * The one that makes most columns of the row in which the wanted one is named, whatever separates decimals or
 * stands in a title.
 */
function delimiterOf(text: string, column: string): string {
  const columns = DELIMITERS.map((delimiter) => {
    const { data } = Papa.parse<string[]>(text, {
      delimiter,
      preview: HEADER_ROWS,
      skipEmptyLines: "greedy",
    });
    const header = data.find((row) => row.some((name) => plain(name) === plain(column)));
    // For the message that tells which columns there are.
    return header?.length ?? Math.min(...data.map(({ length }) => length)) / 1000;
  });
  return DELIMITERS[columns.indexOf(Math.max(...columns))] as string;
}

function headerOf(
  rows: readonly (readonly string[])[],
  column: string,
): { readonly header: number; readonly place: number } {
  const first = rows.slice(0, HEADER_ROWS);
  for (const isSame of [(name: string) => name === column, (name: string) => plain(name) === plain(column)]) {
    const header = first.findIndex((row) => row.some(isSame));
    if (header < 0) continue;
    const places = (first[header] as readonly string[]).flatMap((name, place) =>
      isSame(name) ? [place] : [],
    );
    if (places.length > 1)
      throw wrong(`The CSV has ${places.length} columns "${column}"; rename all but one.`);
    return { header, place: places[0] as number };
  }
  const widest = first.find((row) => row.filter((name) => name.trim() !== "").length > 1);
  const names = (widest ?? first[0] ?? []).map((name) => name.trim()).filter((name) => name !== "");
  throw wrong(`The CSV has no column "${column}"; it has ${names.join(", ") || "none"}.`);
}

function plain(name: string): string {
  return name.trim().toLowerCase();
}

/**
 * The column's decimal sign: what stands last in a number that has both, or once where no thousands can end.
 */
function decimalOf(
  cells: readonly Cell[],
  { column, delimiter }: { readonly column: string; readonly delimiter: string },
): "." | "," {
  const says = (sign: "." | ",") => {
    const other = sign === "." ? "," : ".";
    return cells.find(({ text }) => {
      const [whole = "", fraction, more] = text.split(sign);
      if (fraction === undefined || more !== undefined) return false;
      return whole.includes(other) || !/^[+−-]?[1-9]\d{0,2}$/.test(whole) || !/^\d{3}(?!\d)/.test(fraction);
    });
  };
  const [point, comma] = [says("."), says(",")];
  if (point !== undefined && comma !== undefined) {
    const lines = `line ${point.line} has ${point.text}, line ${comma.line} has ${comma.text}`;
    throw wrong(
      `The CSV's column "${column}" has decimal points and decimal commas: ${lines}. Write all alike.`,
    );
  }
  if (comma !== undefined) return ",";
  if (point !== undefined) return ".";
  // Each comma could end thousands. Only who writes decimal commas separates columns by semicolons.
  const doubtful = cells.find(({ text }) => text.includes(","));
  if (doubtful === undefined) return ".";
  if (delimiter === ";") return ",";
  const [whole, fraction] = doubtful.text.split(",");
  throw wrong(
    `The CSV's line ${doubtful.line} has ${doubtful.text} in "${column}", which could mean ${whole}.${fraction} or ${whole}${fraction}: write it with a decimal point, or without the comma.`,
  );
}

function numberOf(
  { line, text }: Cell,
  {
    column,
    decimal,
    cells,
  }: { readonly column: string; readonly decimal: "." | ","; readonly cells: readonly Cell[] },
): number {
  const thousands = decimal === "." ? /[,'’\s]/g : /[.'’\s]/g;
  const plain = text.replace("−", "-").replace(thousands, "").replace(decimal, ".");
  const grouped = new RegExp(`^[+−-]?\\d{1,3}(?:[.,'’\\s]\\d{3})*(?:\\${decimal}\\d*)?$`);
  const isNumber = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i.test(plain);
  if (isNumber && (!/[.,'’\s]/.test(text.replace(decimal, "")) || grouped.test(text))) return Number(plain);
  if (cells.every((cell) => !/^[+−-]?[\d.,]/.test(cell.text) || /[:/]|\d-\d/.test(cell.text)))
    throw wrong(`The CSV's column "${column}" holds no numbers.`);
  throw wrong(`The CSV's line ${line} has "${text.slice(0, 40)}" in "${column}", which is not a number.`);
}

function wrong(message: string): TardigradeError {
  return new TardigradeError("FILE_UNREADABLE", message);
}
