/**
 * The second pass over a table. It reads each row's time and values into typed arrays, which are outside the
 * heap and take eight bytes for a number. The rows that have the same names form a group, and share its times.
 */
import { requestError } from "../../../protocols/error.ts";
import { converted, scaleOf } from "../../model/units.ts";
import { HOUR_MS } from "../../store/history/streams.ts";
import { isMissing, numberOf, partsOf } from "../../tables/numbers.ts";
import type { Row } from "../../tables/rows.ts";
import { Doubt } from "./doubts.ts";
import { HEADINGS } from "./headings.ts";
import type { Layout } from "./layout.ts";
import { type ImportOptions, listText, optionText } from "./options.ts";
import type { Table } from "./rows.ts";
import { type Column, copyOf } from "./survey.ts";
import { chooseTimes, type TimeReader, type TwoTimes } from "./times.ts";

const GROUPS_MAX = 5000;

/** One column of one group. A cell without a value is NaN. */
export class Values {
  numbers: Float64Array = new Float64Array(0);
  count = 0;
  missing = 0;
  /** That of the first cell with a number other than 0. */
  unit: string | undefined;
  /** The first cell that cannot be read. It matters only if the series is imported. */
  fault: string | undefined;
}

export interface Group {
  readonly device: string;
  /** The cells of the layout's keys. */
  readonly names: readonly string[];
  /** They are sorted. */
  times: Float64Array;
  /** How long each row's period is, if the table has periods. */
  lengths: Float64Array | undefined;
  /** Where each row stood in the file. It is absent if the rows were in order. */
  order: Uint32Array | undefined;
  /** They follow the columns of the layout's fields. */
  readonly values: readonly Values[];
}

interface Growing extends Group {
  length: number;
  readonly twoTimes: TwoTimes[];
  readonly doubts: readonly Doubt[];
  readonly presumptions: readonly Doubt[];
}

/**
 * `rows` is the survey's count. If presumed columns turn out to name series, it returns those and no groups.
 * Throws REQUEST_INVALID.
 */
export async function collect(
  table: Table,
  layout: Layout,
  rows: number,
  options: ImportOptions,
): Promise<{ readonly groups: readonly Group[]; readonly proven: readonly Column[] }> {
  const { device, keys, fields, time } = layout;
  const columns = fields.flatMap((field) => field.columns);
  // A series goes on when its unit changes from Wh to kWh. But with one column of values, kvarh is another series.
  const unitKey = fields.length === 1 && fields[0]?.unitColumn?.isVarying ? fields[0].unitColumn : undefined;
  const naming = [device, ...keys, unitKey].filter((one) => one?.isVarying || (one && one.filled < rows));
  const keyOf = (column: Column | undefined, cells: Row["cells"]): string => {
    const text = cells[column?.at ?? -1] ?? "";
    return column === unitKey && columns.length === 1 ? (scaleOf(text)?.base ?? text) : text;
  };
  const groups = new Map<string, Growing>();
  const missing = new Set(options.missing);
  // The number -127 also stands for the cells -127.00 and -127,0 °C.
  const missingNumbers = new Set(
    options.missing?.map((text) => numberOf(text, "point")).filter(Number.isFinite),
  );
  const isNamedMissing = (text: string): boolean =>
    missing.has(text) ||
    (missingNumbers.size > 0 && missingNumbers.has(numberOf(partsOf(text)?.digits ?? "", layout.mark)));
  const groupOf = ({ line, cells }: Row): Growing => {
    const key = naming.length === 0 ? "" : naming.map((one) => keyOf(one, cells)).join("\0");
    const known = groups.get(key);
    if (known !== undefined) return known;
    if (groups.size === GROUPS_MAX)
      throw requestError(
        `The file has more than ${GROUPS_MAX} series. Choose some with --where, or use --ignore for a column that names none.`,
      );
    const cellOf = (column: Column | undefined): string => copyOf(cells[column?.at ?? -1] ?? "");
    const group: Growing = {
      device: options.device ?? cellOf(device),
      names: keys.map(cellOf),
      times: new Float64Array(0),
      lengths: time.endOf && new Float64Array(0),
      order: undefined,
      values: columns.map(() => new Values()),
      length: 0,
      twoTimes: [],
      doubts: layout.doubtful.map((column) => new Doubt(column)),
      presumptions: layout.presumed.map((column) => new Doubt(column)),
    };
    if (group.device === "" || (layout.isOwn && group.names.every((name) => name === "")))
      throw requestError(`Line ${line} lacks its device or its metric. Fill in every row.`);
    groups.set(copyOf(key), group);
    return group;
  };
  for await (const page of table.pages())
    for (const row of page) {
      const group = groupOf(row);
      const at = group.length;
      if (at === group.times.length)
        resize(group, Math.min(rows, naming.length === 0 ? rows : Math.ceil(16 + 1.3 * at)));
      if (!addTime(group, row, layout)) continue;
      for (let index = 0; index < columns.length; index += 1) {
        const text = row.cells[(columns[index] as Column).at] ?? "";
        const values = group.values[index] as Values;
        const unit = row.cells[fields[index]?.unitColumn?.at ?? row.cells.length];
        values.numbers[at] = valueIn(isNamedMissing(text) ? "" : text, unit, values, row.line, layout);
      }
      for (const doubt of group.doubts) doubt.add(row, group.times, at);
      for (const doubt of group.presumptions) doubt.add(row, group.times, at);
      group.length += 1;
    }
  const all = [...groups.values()];
  const proven = layout.presumed.filter((_, at) =>
    all.some(({ presumptions, times, length }) => presumptions[at]?.hasEvidence(times.subarray(0, length))),
  );
  if (proven.length > 0) return { groups: [], proven };
  for (const group of all) finish(group, layout);
  return { groups: all, proven };
}

/** Returns false for a row that is left out. */
function addTime(group: Growing, { line, cells }: Row, { time, fields }: Layout): boolean {
  const text = time.startOf(cells);
  const [early = changeOfClocks(group, text, line, time.reader), late] = time.reader.timesOf(text, line);
  // A table of periods may list the hour that summer time skips.
  if (
    early === undefined &&
    time.hasPeriods &&
    fields.every(({ columns }) => !/[1-9]/.test(cells[columns[0].at] ?? ""))
  )
    return false;
  if (early === undefined) throw time.reader.skipped(text, line);
  if (late !== undefined) group.twoTimes.push({ line, at: group.length, early, late });
  group.times[group.length] = early;
  if (group.lengths && time.endOf)
    group.lengths[group.length] = time.reader.lengthMs(text, time.endOf(cells), line);
  return true;
}

/**
 * A portal may write 02:00 for the instant at which the clocks go on to 03:00. A log that ignores summer time
 * has that row too, but if its rows are less than an hour apart, the next one gives it away.
 */
function changeOfClocks(
  { times, length }: Growing,
  text: string,
  line: number,
  reader: TimeReader,
): number | undefined {
  const timeMs = reader.endOfWinter(text, line);
  return timeMs !== undefined && Math.abs(timeMs - (times[length - 1] ?? 0)) <= HOUR_MS / 2
    ? timeMs
    : undefined;
}

/** `rowUnit` is the cell of a column of units. */
function valueIn(
  text: string,
  rowUnit: string | undefined,
  values: Values,
  line: number,
  { mark }: Layout,
): number {
  let value = numberOf(text, mark);
  let unit = rowUnit === "" ? (values.unit ?? "") : (rowUnit ?? "");
  if (Number.isNaN(value)) {
    if (isMissing(text)) {
      values.missing += 1;
      return Number.NaN;
    }
    const parts = partsOf(text);
    value = numberOf(parts?.digits ?? "", mark);
    unit = parts?.unit || unit;
  }
  if (!Number.isFinite(value)) {
    values.fault ??= copyOf(
      `Line ${line}: "${text.slice(0, 40)}" is not a number with a decimal ${mark}. Correct that cell, or add ${optionText("missing", text.slice(0, 40))} if it means that there is no value.`,
    );
    return Number.NaN;
  }
  values.count += 1;
  if (value === 0 && unit === "") return value;
  // Grafana chooses a prefix for each cell, as in 800 W and 1.2 kW.
  values.unit ??= copyOf(unit);
  const same = converted(value, unit, values.unit);
  if (same === undefined)
    values.fault ??= copyOf(
      `Line ${line}: "${text.slice(0, 40)}" does not have the unit of the cells above it. Export the numbers without formatting.`,
    );
  return same ?? Number.NaN;
}

function finish(group: Growing, { time }: Layout): void {
  const { length } = group;
  for (const doubt of group.doubts) if (!doubt.isRemark(length)) throw undecided(doubt.column);
  resize(group, length);
  chooseTimes(group.times, group.twoTimes, time.hasPeriods);
  const { times } = group;
  if (times.every((timeMs, at) => at === 0 || timeMs >= (times[at - 1] as number))) return;
  const order = Uint32Array.from(times.keys());
  // The library's sort needs the heap, and most files that are not in order begin with their newest row.
  if (times.every((timeMs, at) => at === 0 || timeMs <= (times[at - 1] as number))) order.reverse();
  else order.sort((a, b) => (times[a] as number) - (times[b] as number) || a - b);
  group.order = order;
  eachArray(group, (numbers) => numbers.map((_, at) => numbers[order[at] as number] as number));
}

/** Returns the question whether a column names series. */
export function undecided({ heading, texts }: Column): Error {
  if (HEADINGS.hour(heading))
    return requestError(
      `The column "${heading}" seems to have the hour. Name the date's column and this one with --time, and describe them, as in --time-format "DD/MM/YYYY HH". If hour 1 is a day's first, also add --values amounts-until.`,
    );
  return requestError(
    `The column "${heading}" has ${listText(texts, 4)}, and may say which series a row belongs to. If it does, add ${optionText("series", heading)}. If not, add ${optionText("ignore", heading)}.`,
  );
}

function resize(group: Growing, length: number): void {
  eachArray(group, (numbers) => {
    if (length <= numbers.length) return numbers.subarray(0, length);
    const larger = new Float64Array(length);
    larger.set(numbers);
    return larger;
  });
}

function eachArray(group: Group, change: (numbers: Float64Array) => Float64Array): void {
  group.times = change(group.times);
  group.lengths &&= change(group.lengths);
  for (const values of group.values) values.numbers = change(values.numbers);
}
