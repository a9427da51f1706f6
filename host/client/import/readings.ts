/**
 * Reads the series of a CSV file or a workbook. The file is read at least twice and is never held in memory:
 *
 *   tables/      bytes into rows of cells
 *   table.ts     the table among those rows
 *   survey.ts    first pass: what each column contains
 *   layout.ts    what each column is for
 *   collect.ts   second pass: times and numbers
 *   naming.ts    the metric of each series
 *   notes.ts     what is left out, and what looks wrong
 *
 * Each step stops with REQUEST_INVALID where the file can be read in two ways, and names the option that decides.
 */

import { requestError } from "../../../protocols/error.ts";
import { isNoValue } from "../../model/failure-numbers.ts";
import { HOUR_MS, MINUTE_MS, type Resolution } from "../../store/history/streams.ts";
import type { Bytes } from "../../tables/source.ts";
import { sourcesOf } from "../../tables/source.ts";
import { collect, type Group, undecided } from "./collect.ts";
import { type Layout, layoutOf } from "./layout.ts";
import { type NamedSeries, nameSeries } from "./naming.ts";
import { columnNotes, refuseFailures, splitNotes } from "./notes.ts";
import { type ImportOptions, listText } from "./options.ts";
import type { Table } from "./rows.ts";
import { type Column, type Survey, surveyOf } from "./survey.ts";
import { findTable } from "./table.ts";

/** A period that is this many times as long as another with the same start is a total. */
const TOTAL_FACTOR = 2;

export interface FileSeries extends Pick<NamedSeries, "label" | "metric" | "formerNames" | "unit"> {
  readonly device: string;
  readonly resolution: Resolution;
  /** They are sorted. */
  readonly times: Float64Array;
  /** The readings, or the mean, minimum, maximum and count. A row whose first one is NaN has no value. */
  readonly columns: readonly Float64Array[];
  /** How long each row's period is, if the table has periods. */
  readonly lengths: Float64Array | undefined;
  /** The heading says that each time is the end of a period. */
  readonly isTimedAtEnd: boolean;
}

export interface FileContent {
  readonly series: readonly FileSeries[];
  /** Sentences that say which columns have the time, and which name the series. */
  readonly layout: readonly string[];
  /** Sentences that say what was left out, and what a person should check. */
  readonly notes: readonly string[];
}

export async function readSeries(bytes: Bytes, options: ImportOptions): Promise<FileContent> {
  const table = await findTable(await sourcesOf(bytes, options), options);
  const survey = await surveyOf(table);
  const { layout, groups } = await collectGroups(table, survey, [], options);
  const named = nameSeries(groups, layout, options);
  const filled = named.filter(({ values }) => values[0]?.count);
  const fault = (filled.length > 0 ? filled : named)
    .flatMap(({ values }) => values)
    .find((one) => one.fault)?.fault;
  if (fault !== undefined || filled.length === 0)
    throw requestError(fault ?? "The chosen columns have no numbers.");
  const sum = (count: (one: NamedSeries) => number): number =>
    filled.reduce((all, one) => all + count(one), 0);
  const wordy = named.filter((one) => !filled.includes(one) && one.values[0]?.fault);
  const leftOut = {
    "Lines left out because they have no time": listText(table.untimed.map(String), 5),
    "Series left out because they have no numbers": listText(wordy.map(({ label }) => label)),
    "Cells left out because they have no value": sum(({ values }) => values[0]?.missing ?? 0),
    "Cells left out because a number such as -999 stands for no value": sum(dropNoValues),
    "Readings left out because the file has them twice": sum((one) => dropRepeats(one, layout, options)),
  };
  refuseFailures(filled, options);
  const keys = [...(layout.device ? [layout.device] : []), ...layout.keys].map(({ heading }) => heading);
  return {
    series: filled.map(({ label, metric, formerNames, unit, group: { device, times, lengths }, values }) => ({
      label,
      device,
      metric,
      formerNames,
      unit,
      resolution: values.length === 1 ? "raw" : resolutionOf(times, layout),
      times,
      columns: values.map(({ numbers }) => numbers),
      lengths,
      isTimedAtEnd: layout.time.isEnd,
    })),
    layout: [
      `Time: ${layout.time.text}.`,
      ...(keys.length > 0 ? [`Series are named by: ${keys.join(", ")}.`] : []),
    ],
    notes: [
      ...columnNotes(layout, named),
      ...Object.entries(leftOut).flatMap(([text, what]) => (what ? `${text}: ${what}.` : [])),
      ...splitNotes(layout, filled, options),
    ],
  };
}

/** Reads the rows again whenever they prove that further columns name series. */
async function collectGroups(
  table: Table,
  survey: Survey,
  known: readonly Column[],
  options: ImportOptions,
): Promise<{ readonly layout: Layout; readonly groups: readonly Group[] }> {
  const layout = layoutOf(table, survey, known, options);
  const { groups, proven } = await collect(table, layout, survey.rows, options);
  return proven.length === 0
    ? { layout, groups }
    : collectGroups(table, survey, [...known, ...proven], options);
}

/** A logger's number for no value counts as that if all other values are far above it. */
function dropNoValues({ values: [values, ...others] }: NamedSeries): number {
  const numbers = others.length === 0 && values ? values.numbers : new Float64Array(0);
  let count = 0;
  let least = Number.POSITIVE_INFINITY;
  for (const value of numbers)
    if (value <= -999 && isNoValue(value)) count += 1;
    else if (value < least) least = value;
  if (count === 0 || least < -200) return 0;
  for (const [at, value] of numbers.entries()) if (value <= -999) numbers[at] = Number.NaN;
  return count;
}

/**
 * Judges the rows of a series that have the same time, and returns how many it has dropped as copies. Neighbours
 * in the file may be readings of one second. But if the times begin again, a second series has begun.
 */
function dropRepeats(
  { label, group: { times, order, lengths }, values }: NamedSeries,
  layout: Layout,
  { duplicates }: ImportOptions,
): number {
  const numbers = values[0]?.numbers ?? times;
  let dropped = 0;
  let most = 1;
  let repeated = 0;
  const drop = (at: number): void => {
    numbers[at] = Number.NaN;
    dropped += 1;
  };
  for (let from = 0, to = 1; from < times.length; from = to, to += 1) {
    while (times[to] === times[from]) to += 1;
    if (to - from === 1 || layout.isOwn) continue;
    const shortestMs = Math.min(...(lengths?.subarray(from, to) ?? []));
    // A last row may have the total of all periods.
    for (let at = from; at < to; at += 1)
      if (shortestMs > 0 && (lengths?.[at] ?? 0) >= TOTAL_FACTOR * shortestMs && !Number.isNaN(numbers[at]))
        drop(at);
    const rows = Array.from({ length: to - from }, (_, at) => from + at).filter(
      (at) => !Number.isNaN(numbers[at]),
    );
    const areNeighbours =
      order === undefined || Math.abs((order[to - 1] ?? 0) - (order[from] ?? 0)) < to - from;
    const isSame = rows.every((at) => numbers[at] === numbers[rows[0] ?? 0]);
    if (!isSame) {
      most = Math.max(most, rows.length);
      repeated += rows.length;
    }
    if ((areNeighbours && !duplicates) || rows.length < 2) continue;
    if (!isSame && !duplicates) throw twoValues(label, times[from] ?? 0, suspectOf(layout, rows.length));
    rows.sort((a, b) => (order?.[a] ?? a) - (order?.[b] ?? b));
    if (duplicates === "last") rows.reverse();
    if (duplicates === "largest") rows.sort((a, b) => (numbers[b] ?? 0) - (numbers[a] ?? 0));
    for (const at of rows.slice(1)) drop(at);
  }
  const suspect = 2 * repeated >= times.length ? suspectOf(layout, most) : undefined;
  if (suspect !== undefined) throw suspect;
  return dropped;
}

/** Returns the question about a column that has about as many different cells as one time has rows. */
function suspectOf({ suspects, fields }: Layout, rows: number): Error | undefined {
  const isOnlyValue = (at: number): boolean => fields.length === 1 && fields[0]?.columns[0].at === at;
  const column = suspects.find(
    ({ texts, at }) => texts.size >= rows && texts.size <= 2 * rows && !isOnlyValue(at),
  );
  return column && undecided(column);
}

function twoValues(label: string, timeMs: number, suspect: Error | undefined): Error {
  const remedy =
    suspect?.message ??
    "If a column tells them apart, name it with --series. If each part has its own header, choose one with --part 1. If the logger follows summer time, name its zone with --time-zone.";
  return requestError(
    `"${label}" has different values for ${new Date(timeMs).toISOString()} in different parts of the file. ${remedy} If the file joins exports that overlap, say which value counts with --duplicates first, last or largest.`,
  );
}

function resolutionOf(times: Float64Array, { time }: Layout): Resolution {
  const areWhole = (unitMs: number): boolean => times.every((timeMs) => timeMs % unitMs === 0);
  if (!areWhole(MINUTE_MS) || !time.columns.some(({ hasClock }) => hasClock))
    throw requestError(
      "The file has summaries that are not of minutes or hours. Export it with --resolution raw, minute or hour.",
    );
  return areWhole(HOUR_MS) ? "hour" : "minute";
}
