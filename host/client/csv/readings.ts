/**
 * Reads the series of a CSV file. The file has a column for each metric, as loggers and spreadsheets write
 * it, or the columns `metric` and `value`, as `tardi export` does. Errors are REQUEST_INVALID.
 */

import { requestError } from "../../../protocols/error.ts";
import { HOUR_MS, MINUTE_MS, type Resolution } from "../../store/history/streams.ts";
import { type DecimalMark, decimalMarkOf, isMissing, isNumber, numberOf } from "./numbers.ts";
import { type Row, readTable, type Table } from "./table.ts";
import { chooseTimes, type DateOrder, isClock, isDate, isEpoch, readTimes, type TimeCell } from "./times.ts";

const SUMMARY = ["mean", "min", "max", "count"];
/** Columns with these headings have no readings. */
const NO_METRIC = /^(#|no\.?|nr\.?|index|id|row|device|unit|time_estimated)$/i;

export interface CsvOptions {
  readonly timeZone: string;
  readonly device?: string;
  /** Each is a heading, or HEADING=METRIC. */
  readonly column?: readonly string[];
  readonly dateOrder?: DateOrder;
  readonly decimal?: DecimalMark;
  readonly encoding?: string;
}

export interface CsvSeries {
  readonly device: string;
  readonly metric: string;
  readonly unit: string;
  readonly resolution: Resolution;
  /** They are sorted by time, and have the form of the request `history/import`. */
  readonly rows: number[][];
}

/** The columns that make one reading or summary of a row. */
interface Field {
  readonly columns: readonly number[];
  readonly nameOf: (row: Row) => { readonly metric: string; readonly unit: string };
}

type Collected = Pick<CsvSeries, "device" | "metric" | "unit"> & {
  readonly rows: { readonly line: number; readonly times: readonly number[]; readonly values: number[] }[];
};

/** `notes` say what was left out. */
export function readCsv(
  bytes: Uint8Array,
  options: CsvOptions,
): { readonly series: CsvSeries[]; readonly notes: string[] } {
  const table = readTable(bytes, (cell) => isDate(cell) || isEpoch(cell), options.encoding);
  const notes: string[] = [];
  const time = timeCellsOf(table);
  const times = readTimes(time.cells, time.isUtc ? "UTC" : options.timeZone, options.dateOrder);
  const fields = exportFields(table, options) ?? columnFields(table, time.columns, options, notes);
  const mark =
    options.decimal ??
    decimalMarkOf(
      table,
      fields.flatMap(({ columns }) => columns),
    );
  const deviceOf = devicesOf(table, options);
  const all = new Map<string, Collected>();
  let missing = 0;
  for (const [at, row] of table.rows.entries()) {
    const { line, cells } = row;
    if (cells.slice(table.header.length).some(Boolean))
      throw requestError(
        `Line ${line} has more cells than the header. If its numbers have decimal commas, save the file with semicolons between the cells.`,
      );
    for (const { columns, nameOf } of fields) {
      if (isMissing(cells[columns[0] ?? 0] ?? "")) {
        missing += 1;
        continue;
      }
      const name = { device: deviceOf(row), ...nameOf(row) };
      if (!name.device || !name.metric)
        throw requestError(`Line ${line} lacks its device or its metric. Fill in every row.`);
      const key = `${name.device}/${name.metric}/${name.unit}`;
      const series = all.get(key) ?? { ...name, rows: [] };
      all.set(key, series);
      series.rows.push({
        line,
        times: times[at] ?? [],
        values: columns.map((one) => valueIn(row, one, mark)),
      });
    }
  }
  if (all.size === 0)
    throw requestError(
      "The file has times, but no column of numbers. Remove units and other text from the values.",
    );
  if (missing > 0) notes.push(`Cells left out because they have no value: ${missing}.`);
  const resolution = fields[0]?.columns.length === 1 ? "raw" : resolutionOf(time.cells, times);
  const series = Array.from(all.values(), ({ rows, ...name }): CsvSeries => {
    const timed = chooseTimes(rows).map((timeMs, at) => [timeMs, ...(rows[at]?.values ?? [])]);
    return { ...name, resolution, rows: timed.sort(([a = 0], [b = 0]) => a - b) };
  });
  return { series, notes };
}

function valueIn({ line, cells }: Row, column: number, mark: DecimalMark): number {
  const text = cells[column] ?? "";
  const value = numberOf(text, mark);
  if (Number.isFinite(value)) return value;
  throw requestError(
    `Line ${line}: "${text.slice(0, 40)}" is not a number with a decimal ${mark}. Correct or empty that cell.`,
  );
}

/** The date and the time of day may have a column each. */
function timeCellsOf({ header, rows }: Table): { cells: TimeCell[]; columns: number[]; isUtc: boolean } {
  const { cells: first = [] } =
    rows.find(({ cells }) => cells.some((one) => isDate(one) || isEpoch(one))) ?? {};
  const date = first.findIndex(first.some(isDate) ? isDate : isEpoch);
  const clock = first.some(isDate) && !first[date]?.includes(":") ? first.findIndex(isClock) : -1;
  const columns = clock < 0 ? [date] : [date, clock];
  // Some loggers name their zone in the heading, as in "Time, GMT+01:00".
  const [zone, sign, hours = "", minutes = "00"] =
    /(?:UTC|GMT)(?: ?([+-])(\d\d?):?(\d\d)?)?/i.exec(columns.map((at) => header[at]).join()) ?? [];
  const offset = sign ? `${sign}${hours.padStart(2, "0")}:${minutes}` : "";
  const cells = rows.map((row) => ({
    line: row.line,
    text: columns.map((at) => row.cells[at] ?? "").join(" ") + offset,
  }));
  return { cells, columns, isUtc: zone !== undefined };
}

function resolutionOf(cells: readonly TimeCell[], times: readonly (readonly number[])[]): Resolution {
  const areWhole = (unitMs: number): boolean => times.every(([timeMs = 0]) => timeMs % unitMs === 0);
  if (!areWhole(MINUTE_MS) || !cells.some(({ text }) => text.includes(":")))
    throw requestError(
      "The file has summaries that are not of minutes or hours. Export it with --resolution raw, minute or hour.",
    );
  return areWhole(HOUR_MS) ? "hour" : "minute";
}

function exportFields(table: Table, options: CsvOptions): Field[] | undefined {
  const metric = columnOf(table, "metric");
  if (metric < 0) return undefined;
  const unit = columnOf(table, "unit");
  const columns = (columnOf(table, "value") < 0 ? SUMMARY : ["value"]).map((name) => columnOf(table, name));
  if (columns.includes(-1))
    throw requestError(`A file with the column metric also needs value, or all of ${SUMMARY.join(", ")}.`);
  if (options.column) throw requestError("This file names a metric in each row, so leave out --column.");
  return [{ columns, nameOf: ({ cells }) => ({ metric: cells[metric] ?? "", unit: cells[unit] ?? "" }) }];
}

function columnFields(
  { header, rows }: Table,
  timeColumns: readonly number[],
  { column }: CsvOptions,
  notes: string[],
): Field[] {
  const all = header.flatMap((heading, at) => {
    const [, metric = heading, unit = ""] = /^([^([（]+)[([（](.*)[)\]）]$/s.exec(heading) ?? [];
    return timeColumns.includes(at) || heading === ""
      ? []
      : { at, heading, metric: metric.trim().replace(/\s+/g, " "), unit };
  });
  const chosen =
    column?.map((pair) => {
      const [wanted = "", metric] = pair.split("=");
      const found = all.find((one) =>
        [one.heading, one.metric].some((name) => name.toLowerCase() === wanted.toLowerCase()),
      );
      if (found !== undefined) return { ...found, metric: metric ?? found.metric };
      throw requestError(
        `The file has no column "${wanted}". It has: ${all.map(({ heading }) => heading).join(", ")}.`,
      );
    }) ??
    all.filter(
      ({ at, heading }) => !NO_METRIC.test(heading) && rows.some(({ cells }) => isNumber(cells[at] ?? "")),
    );
  const others = all.filter((one) => !chosen.includes(one) && !NO_METRIC.test(one.heading));
  if (column === undefined && others.length > 0)
    notes.push(
      `Columns left out because they have no numbers: ${others.map(({ heading }) => heading).join(", ")}.`,
    );
  const twice = chosen.find((one) => chosen.some((other) => other !== one && other.metric === one.metric));
  if (twice)
    throw requestError(`Two columns are named "${twice.metric}". Rename one, or choose with --column.`);
  return chosen.map(({ at, metric, unit }) => ({ columns: [at], nameOf: () => ({ metric, unit }) }));
}

function devicesOf(table: Table, { device }: CsvOptions): (row: Row) => string {
  const at = columnOf(table, "device");
  if (at < 0 && device === undefined)
    throw requestError("The file has no column device. Name the device with --device.");
  if (device !== undefined && table.rows.some(({ cells }) => cells[at] !== table.rows[0]?.cells[at]))
    throw requestError(
      "The file has several devices, which --device would mix. Leave it out, or divide the file.",
    );
  return ({ cells }) => device ?? cells[at] ?? "";
}

function columnOf({ header }: Table, name: string): number {
  return header.findIndex((heading) => heading.toLowerCase() === name);
}
