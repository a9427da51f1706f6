/**
 * The standard profile of the Numenta Anomaly Benchmark (Lavin and Ahmad, 2015): 0 for a detector that never
 * fires, 100 for one that fires at the first row of each window and nowhere else.
 */
import { existsSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { rowsOf } from "../support/sample-series.ts";

const FALSE_ALARM = 0.11;
const MISS = 1;
/** So many rows at the start are for learning, and are not scored. */
const PROBATION = { share: 0.15, rows: 750 };
const WEEK_MS = 7 * 86_400_000;

export interface LabelledSeries {
  readonly name: string;
  readonly timesMs: readonly number[];
  readonly values: readonly number[];
  /** First and last row of each. */
  readonly windows: readonly (readonly [number, number])[];
}

export interface Verdict {
  readonly raw: number;
  readonly windows: number;
  readonly found: number;
  /** Also those in the probation. */
  readonly falseAlarms: number;
  /** The most in any seven days. */
  readonly worstWeek: number;
  readonly weeks: number;
}

/** A folder with the benchmark's `windows.json`, and its tables beside it or by their categories. */
export function labelledSeries(folder: string): readonly LabelledSeries[] {
  const labels: Record<string, string[][]> = JSON.parse(readFileSync(join(folder, "windows.json"), "utf8"));
  const utcMs = (text = ""): number => Date.parse(`${text.slice(0, 19).replace(" ", "T")}Z`);
  return Object.entries(labels).flatMap(([name, spans]) => {
    const file = [join(folder, name), join(folder, basename(name))].find(existsSync);
    if (file === undefined) return [];
    const rows = rowsOf(file);
    const timesMs = rows.map(({ timestamp }) => utcMs(timestamp));
    const windows = spans.map(
      ([from, to]) =>
        [
          timesMs.findIndex((ms) => ms >= utcMs(from)),
          timesMs.findLastIndex((ms) => ms <= utcMs(to)),
        ] as const,
    );
    return [{ name, timesMs, values: rows.map(({ value }) => Number(value)), windows }];
  });
}

/** `alarms` are rows, in order. */
export function judge({ timesMs, windows }: LabelledSeries, alarms: readonly number[]): Verdict {
  const probation = Math.min(Math.floor(PROBATION.share * timesMs.length), PROBATION.rows);
  const scored = windows.filter(([, to]) => to >= probation);
  const hits = scored.flatMap(([from, to]) => {
    const first = alarms.find((row) => row >= Math.max(from, probation) && row <= to);
    return first === undefined ? [] : [earliness(-(to - first + 1) / (to - from + 1)) / earliness(-1)];
  });
  const outside = alarms.filter((row) => !windows.some(([from, to]) => row >= from && row <= to));
  const costs = outside
    .filter((row) => row >= probation)
    .map((row) => {
      // One that just misses a window costs less.
      const [from, to] = windows.findLast(([, last]) => last < row) ?? [];
      return (
        FALSE_ALARM * (from === undefined || to === undefined ? -1 : earliness((row - to) / (to - from)))
      );
    });
  const falseMs = outside.map((row) => timesMs[row] as number);
  const inWeekFrom = (fromMs: number): number =>
    falseMs.filter((ms) => ms >= fromMs && ms < fromMs + WEEK_MS).length;
  return {
    raw: [...hits, ...costs].reduce((sum, one) => sum + one, -MISS * (scored.length - hits.length)),
    ...{ windows: scored.length, found: hits.length, falseAlarms: outside.length },
    worstWeek: Math.max(0, ...falseMs.map(inWeekFrom)),
    weeks: ((timesMs.at(-1) ?? 0) - (timesMs[0] ?? 0)) / WEEK_MS,
  };
}

export function standardScore(verdicts: readonly Verdict[]): number {
  const windows = verdicts.reduce((sum, one) => sum + one.windows, 0);
  return (100 * verdicts.reduce((sum, { raw }) => sum + raw, MISS * windows)) / ((1 + MISS) * windows);
}

/** By the place in a window: -1 is its start, 0 its end. */
function earliness(place: number): number {
  return place > 3 ? -1 : 2 / (1 + Math.exp(5 * place)) - 1;
}
