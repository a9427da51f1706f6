/**
 * Reads one column of numbers from a CSV file, which needs no times. What could be read in two ways, and what is no
 * number, is an error that names the line and the value.
 */
import { savedText } from "../../protocols/saved-text.ts";
import { isFailure } from "../model/failure-numbers.ts";
import { type Cell, cellsOf, wrong } from "./column-cells.ts";
import { type DecimalMark, isMissing, markOf, numberOf } from "./numbers.ts";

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
  const text = typeof csv === "string" ? csv : savedText(csv, { name: "The CSV" });
  const { cells: all, separator } = cellsOf(new TextEncoder().encode(text), column);
  const cells = withoutWords(
    all.filter(({ text, isRemark }) => !isRemark && !isMissing(text)),
    column,
  );
  const mark = decimalMarkOf(cells, { column, separator });
  const hasFailed = (number: number): boolean =>
    scale !== undefined && isFailure(number) && (number < scale.low || number > scale.high);
  const read = cells
    .map((cell) => ({ cell, number: numberOf(cell.text, mark) }))
    .filter(({ number }) => !hasFailed(number));
  const word = read.find(({ number }) => Number.isNaN(number))?.cell;
  if (word !== undefined && read.some(({ number }) => !Number.isNaN(number)))
    throw wrong(
      `The CSV's line ${word.line} has "${word.text.slice(0, 40)}" in "${column}", which is not a number.`,
    );
  const numbers = Float64Array.from(read, ({ number }) => number);
  const last = read.at(-1);
  if (last === undefined || word !== undefined) throw wrong(`The CSV's column "${column}" holds no numbers.`);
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
    const times = cells.map(({ row }) => row[place] ?? "");
    const falls = times.every(
      (time, at) => YEAR_FIRST.test(time) && (at === 0 || time <= (times[at - 1] as string)),
    );
    return falls && times[0] !== times.at(-1);
  });
}

function decimalMarkOf(
  cells: readonly Cell[],
  { column, separator }: { readonly column: string; readonly separator: string },
): DecimalMark {
  const firstWith = (answer: ReturnType<typeof markOf>): Cell | undefined =>
    cells.find(({ text }) => markOf(text) === answer && isNumeric(text));
  const point = firstWith("point");
  const comma = firstWith("comma");
  if (point !== undefined && comma !== undefined) {
    const lines = `line ${point.line} has ${point.text}, line ${comma.line} has ${comma.text}`;
    throw wrong(
      `The CSV's column "${column}" has decimal points and decimal commas: ${lines}. Write all alike.`,
    );
  }
  if (comma !== undefined) return "comma";
  const doubtful = point === undefined ? firstWith("either") : undefined;
  if (doubtful === undefined) return "point";
  // Only who writes decimal commas separates columns by semicolons.
  if (separator === ";") return "comma";
  const [whole, fraction] = doubtful.text.split(",");
  throw wrong(
    `The CSV's line ${doubtful.line} has ${doubtful.text} in "${column}", which could mean ${whole}.${fraction} or ${whole}${fraction}: write it with a decimal point, or without the comma.`,
  );
}

function isNumeric(text: string): boolean {
  return !Number.isNaN(numberOf(text, "point")) || !Number.isNaN(numberOf(text, "comma"));
}
