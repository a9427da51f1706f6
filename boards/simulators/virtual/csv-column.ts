/**
 * Reads a column of numbers from a table (csv-table.ts): with decimal commas, thousands, units, and the words
 * for a missing value. What could be read in two ways, and what is no number, is an error that names line and
 * value.
 */
import { savedText } from "../../../protocols/saved-text.ts";
import { type Cell, cellsOf, wrong } from "./csv-table.ts";

/** What loggers, spreadsheets and Home Assistant write where nothing was measured. */
const NOTHING =
  /^(?:|[-–]+(?:[.,]-+)?|\?|na|n\/a|-?nan|-?inf|ovf|null|none|undefined|unavailable|unknown|#n\/a|#nv)$/i;
/** Loggers write these numbers for a missing or failed sensor. */
const FAILURE_NUMBERS: ReadonlySet<number> = new Set([
  -127, -888.88, -999, -999.9, -6999, -7999, -9999, 9999,
]);
const SWITCH_WORDS: Readonly<Record<string, string>> = { on: "1", off: "0", true: "1", false: "0" };
const WITH_UNIT = /^(.*\d)\s*([°%µμ℃℉a-z][°%/²³a-z]*)$/i;
const YEAR_FIRST = /^\d{4}[-/]\d\d[-/]\d\d/;

export interface Column {
  /** Values in the file's order, without missing ones. */
  readonly numbers: Float64Array;
  /** Lines that hold something, and in this column no measurement. */
  readonly missing: readonly number[];
  /** The rows have dates that begin with the year, and those fall from row to row. */
  readonly isNewestFirst: boolean;
}

/**
 * Returns the numbers in one column, in the file's order and without empty cells. `NAME@SERIES` selects one
 * series of a table that has several. Throws FILE_UNREADABLE with the place of the problem.
 */
export function readColumn(csv: string | Uint8Array, column: string): Float64Array {
  return columnOf(csv, column).numbers;
}

/** Also returns where numbers are missing, which includes a logger's failure numbers outside `scale`. */
export function columnOf(
  csv: string | Uint8Array,
  column: string,
  scale?: { readonly low: number; readonly high: number },
): Column {
  const bytes = typeof csv === "string" ? new TextEncoder().encode(csv) : csv;
  const { cells: all, delimiter } = cellsOf(
    savedText(bytes, { name: "The CSV", codePage: "windows-1252" }),
    column,
  );
  const cells = withoutWords(
    all.filter(({ text, isRemark }) => !isRemark && !NOTHING.test(text)),
    column,
  );
  const decimal = decimalOf(cells, { column, delimiter });
  const isFailure = (number: number): boolean =>
    scale !== undefined && FAILURE_NUMBERS.has(number) && (number < scale.low || number > scale.high);
  const read = cells
    .map((cell) => ({ cell, number: numberOf(cell, { column, decimal, cells }) }))
    .filter(({ number }) => !isFailure(number));
  const numbers = Float64Array.from(read, ({ number }) => number);
  const last = read.at(-1);
  if (last === undefined) throw wrong(`The CSV's column "${column}" holds no numbers.`);
  const total = numbers.subarray(0, -1).reduce((sum, number) => sum + number, 0);
  // Under a table of days or of times, no name stands in the first column.
  if (
    numbers.length > 3 &&
    Math.abs(total - last.number) < 1e-9 * Math.abs(last.number) &&
    last.cell.row[0] !== read[0]?.cell.row[0] &&
    !/\d/.test(last.cell.row[0] ?? "")
  )
    throw wrong(
      `The CSV's line ${last.cell.line} has the sum of the values above it in "${column}"; remove that line.`,
    );
  const used = new Set(read.map(({ cell }) => cell.line));
  const missing = all.map(({ line }) => line).filter((line) => !used.has(line));
  return { numbers, missing, isNewestFirst: isNewestFirst(cells) };
}

/** Turns a switch's states into 1 and 0, and takes off a unit that all cells have. */
function withoutWords(cells: readonly Cell[], column: string): readonly Cell[] {
  const switched = cells.map((cell) => ({ ...cell, text: SWITCH_WORDS[cell.text.toLowerCase()] ?? "" }));
  if (switched.every(({ text }) => text === "0" || text === "1")) return switched;
  const parts = cells.map((cell) => ({ cell, found: WITH_UNIT.exec(cell.text) }));
  if (parts.some(({ found }) => found === null)) return cells;
  const [first] = parts;
  const other = parts.find(({ found }) => found?.[2] !== first?.found?.[2]);
  if (first !== undefined && other !== undefined)
    throw wrong(
      `The CSV's column "${column}" has several units: line ${first.cell.line} has ${first.cell.text}, and line ` +
        `${other.cell.line} has ${other.cell.text}. Export the values without formatting.`,
    );
  return parts.map(({ cell, found }) => ({ ...cell, text: found?.[1] as string }));
}

function isNewestFirst(cells: readonly Cell[]): boolean {
  return (cells[0]?.row ?? []).some((_, place) => {
    const times = cells.map(({ row }) => row[place]?.trim() ?? "");
    const falls = times.every(
      (time, at) => YEAR_FIRST.test(time) && (at === 0 || time <= (times[at - 1] as string)),
    );
    return falls && times[0] !== times.at(-1);
  });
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
