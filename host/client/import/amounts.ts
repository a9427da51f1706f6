/**
 * Tells a meter's readings from the amounts of periods, and adds those up. Many portals export what was used in
 * each quarter of an hour. Stored as they are, such numbers look like a counter that is reset all the time.
 */
import { requestError } from "../../../protocols/error.ts";
import type { ImportTarget } from "../../model/schemas/history-edits.ts";
import { type ImportedAmounts, MISSING_SPANS_MAX, type TimeSpan } from "../../model/service/consumption.ts";
import { converted, rounded } from "../../model/units.ts";
import { DAY_MS } from "../../store/history/streams.ts";
import type { ValueKind } from "./options.ts";
import type { FileSeries } from "./readings.ts";

/** Amounts fall in this share of their changes at least, and a counter that is reset each day far less often. */
const FALLS_SHARE = 0.2;
const FALLS_MIN = 3;
/** The mean step of amounts is at least this share of their mean. That of a level or a net meter is less. */
const STEP_SHARE = 0.03;
/** With fewer rises than this, the amounts of periods may rise by chance. */
const RISES_MIN = 8;
/** If the next period begins later than this many lengths, some are missing. */
const GAP_FACTOR = 1.5;
/** Two sums of the same amounts differ by less than this share. */
const NOISE = 1e-9;

/** Readings in the order of their times. A value that is NaN is left out. */
export interface Run {
  readonly times: Float64Array;
  readonly columns: readonly Float64Array[];
  /** Its newest readings are sent first, so that an import that was interrupted can go on from them. */
  readonly isBackwards?: boolean;
}

/** A counter that begins at 0, with a reading at the start and the end of each period. */
export interface Counter {
  readonly times: Float64Array;
  readonly values: Float64Array;
  /** The spans between two rows for which periods are missing. */
  readonly gaps: readonly TimeSpan[];
}

/** `kind` is that of the metric. Throws REQUEST_INVALID if the numbers could be either. */
export function valueKindOf(series: FileSeries, kind: ImportTarget["kind"]): ValueKind {
  if (series.resolution !== "raw" || (kind !== "counter" && kind !== "total")) return "readings";
  const { times, values } = filledRows(series);
  const shape = { rises: 0, falls: 0, steps: 0, sizes: Math.abs(values[0] ?? 0) };
  for (let at = 1; at < values.length; at += 1) {
    const step = (values[at] as number) - (values[at - 1] as number);
    if (step !== 0) shape[step > 0 ? "rises" : "falls"] += 1;
    shape.steps += Math.abs(step);
    shape.sizes += Math.abs(values[at] as number);
  }
  const { rises, falls } = shape;
  const keepsFalling = falls > 0 && falls >= FALLS_SHARE * (rises + falls);
  const isJumpy = shape.steps >= STEP_SHARE * shape.sizes;
  const hasPeriods = series.lengths !== undefined;
  if (shape.sizes === 0 || (!keepsFalling && (!hasPeriods || rises >= RISES_MIN))) return "readings";
  // The last digit of a large reading may jitter, and a net meter falls for hours.
  if (!hasPeriods && (kind === "total" ? !isJumpy : shape.steps < 1e-3 * shape.sizes)) return "readings";
  const isSure = falls >= FALLS_MIN && keepsFalling && (hasPeriods || (isJumpy && isRegular(times)));
  if (isSure) return series.isTimedAtEnd ? "amounts-until" : "amounts";
  throw requestError(
    `"${series.label}" may have the readings of a meter, or the amount of each period. Add --values readings or --values amounts. If each time is the end of its period, add --values amounts-until.`,
  );
}

/** A meter is read at the end of a period, and anything else holds from its start. */
export function readingsOf({ times, columns, lengths }: FileSeries, isMeter: boolean): Run {
  if (!isMeter || lengths === undefined) return { times, columns };
  return { times: endsOf(times, lengths).ends, columns };
}

/** `unit` is that of the result. */
export function counterOf(series: FileSeries, kind: ValueKind, unit: string): Counter {
  const rows = filledRows(series);
  if (rows.times.length < 2 && !((rows.lengths?.[0] ?? 0) > 0))
    throw requestError(
      `"${series.label}" has one amount, and nothing says how long its period is. Add a second row.`,
    );
  const isUntil = kind === "amounts-until" && rows.lengths === undefined;
  // Seen backwards in time, the end of a period is its start.
  const mirrored = (times: Float64Array): Float64Array => times.map((ms) => -ms).reverse();
  const { ends, gaps } = endsOf(isUntil ? mirrored(rows.times) : rows.times, rows.lengths);
  const [froms, tos] = isUntil ? [mirrored(ends), rows.times] : [rows.times, ends];
  const times = new Float64Array(rows.times.length + gaps + 1);
  const values = new Float64Array(times.length);
  let count = 0;
  let sum = 0;
  const add = (timeMs: number): void => {
    if (count === 0 || times[count - 1] !== timeMs) count += 1;
    times[count - 1] = timeMs;
    values[count - 1] = rounded(converted(sum, series.unit || unit, unit || series.unit) ?? sum);
  };
  const missing: TimeSpan[] = [];
  for (const [at, amount] of rows.values.entries()) {
    const [fromMs = 0, toMs = 0] = [times[count - 1], froms[at]];
    if (count > 0 && fromMs < toMs) missing.push({ fromMs, toMs });
    if (count === 0 || times[count - 1] !== froms[at]) add(froms[at] as number);
    sum = rounded(sum + amount);
    add(tos[at] as number);
  }
  return { times: times.subarray(0, count), values: values.subarray(0, count), gaps: missing };
}

export interface Joined {
  readonly runs: readonly Run[];
  /** The readings that are left out, because the meter has counted their time itself. */
  readonly covered: number;
  /** It is absent unless the runs add up amounts. */
  readonly amounts?: ImportedAmounts;
}

type Reading = ImportTarget["first"];

/**
 * Returns the readings that continue the metric's own. Two counters must not alternate, so nothing is added
 * between the first and the last reading that the metric has in the file's time.
 */
export function joined(
  { times, values, gaps }: Counter,
  { before, first, last, after }: ImportTarget,
): Joined {
  const [startMs = 0, endMs = 0] = [times[0], times.at(-1)];
  const indexFrom = (timeMs: number): number =>
    timeMs > endMs ? times.length : times.findIndex((ms) => ms >= timeMs);
  const countAt = (timeMs: number): number => {
    const at = Math.min(Math.max(indexFrom(timeMs), 1), times.length - 1);
    const [fromMs = 0, toMs = 0, from = 0, to = 0] = [times[at - 1], times[at], values[at - 1], values[at]];
    return from + (to - from) * Math.min(Math.max((timeMs - fromMs) / (toMs - fromMs), 0), 1);
  };
  const fallsMs: number[] = [];
  const spans: TimeSpan[] = [];
  const missing: TimeSpan[] = [];
  let covered = times.length;
  const between = (previous: Reading, next: Reading): Run => {
    const [from, to] = [indexFrom((previous?.timeMs ?? 0) + 1), next ? indexFrom(next.timeMs) : times.length];
    const onwards = previous ? previous.value - countAt(previous.timeMs) : 0;
    const backwards = next ? next.value - countAt(next.timeMs) : onwards;
    const fits = backwards >= onwards - NOISE * Math.max(Math.abs(next?.value ?? 0), 1000);
    // The meter has counted most of this time, and only disagrees a little.
    const rise = previous && next ? next.value - previous.value : 0;
    if (!fits && rise > onwards - backwards) return { times: new Float64Array(0), columns: [] };
    const isNextNearer = next !== undefined && next.timeMs - endMs <= startMs - (previous?.timeMs ?? 0);
    const offset = fits && isNextNearer ? Math.max(backwards, onwards) : onwards;
    const falls = !fits && next !== undefined;
    // The last amount ends just before the fall, or else it would be lost.
    const length = to - from + Number(falls && next.timeMs <= endMs);
    const run = { times: times.slice(from, from + length), values: values.slice(from, from + length) };
    if (next && length > to - from)
      [run.times[length - 1], run.values[length - 1]] = [next.timeMs - 1, countAt(next.timeMs)];
    if (length > 0) {
      const span = {
        fromMs: Math.max(previous?.timeMs ?? 0, startMs),
        toMs: Math.min(next?.timeMs ?? endMs, endMs),
      };
      spans.push(span);
      if (falls) fallsMs.push(next.timeMs);
      // Where the sum is made to continue a reading, nothing tells what was counted between the two.
      if (previous && offset === onwards) missing.push({ fromMs: previous.timeMs, toMs: span.fromMs });
      for (const { fromMs, toMs } of gaps)
        missing.push({ fromMs: Math.max(fromMs, span.fromMs), toMs: Math.min(toMs, span.toMs) });
      if (next && offset >= backwards) missing.push({ fromMs: span.toMs, toMs: next.timeMs });
    }
    covered -= to - from;
    return { times: run.times, columns: [run.values.map((value) => rounded(value + offset))] };
  };
  const head = { ...between(before, first), isBackwards: true };
  const runs = first !== undefined && first.timeMs < endMs ? [head, between(last, after)] : [head];
  const amounts = {
    covered: spans,
    missing: fewest(missing.filter(({ fromMs, toMs }) => fromMs < toMs)),
    fallsMs,
  };
  return { runs, covered, ...(spans.length > 0 && { amounts }) };
}

/** Joins the nearest of the sorted spans until a correction has room for them. */
function fewest(spans: readonly TimeSpan[]): TimeSpan[] {
  const pauseBefore = (at: number): number =>
    (spans[at]?.fromMs ?? 0) - (spans[at - 1]?.toMs ?? Number.NEGATIVE_INFINITY);
  const firsts = [...spans.keys()]
    .sort((a, b) => pauseBefore(b) - pauseBefore(a))
    .slice(0, MISSING_SPANS_MAX)
    .sort((a, b) => a - b);
  return firsts.map((first, at) => ({
    fromMs: (spans[first] as TimeSpan).fromMs,
    toMs: (spans[(firsts[at + 1] ?? spans.length) - 1] as TimeSpan).toMs,
  }));
}

function filledRows({ times, columns: [values = times], lengths }: FileSeries) {
  const only = (numbers: Float64Array): Float64Array => {
    const kept = new Float64Array(numbers.length);
    let count = 0;
    for (let at = 0; at < numbers.length; at += 1)
      if (!Number.isNaN(values[at])) kept[count++] = numbers[at] as number;
    return kept.subarray(0, count);
  };
  return { times: only(times), values: only(values), lengths: lengths && only(lengths) };
}

/** A period lasts until the next one, unless that is far away. So 00:00 to 00:14, and a day of 25 hours, are whole. */
function endsOf(
  starts: Float64Array,
  lengths: Float64Array | undefined,
): { ends: Float64Array; gaps: number } {
  const stepAt = (at: number): number => (starts[at + 1] as number) - (starts[at] as number);
  const usualMs = usualStepOf(starts);
  const slackMs = medianOf(lengths?.subarray(0, -1).map((ms, at) => stepAt(at) - ms) ?? new Float64Array(0));
  let gaps = 0;
  const ends = starts.map((startMs, at) => {
    const statedMs = (lengths?.[at] ?? Number.NaN) + (slackMs > 0 && slackMs <= DAY_MS ? slackMs : 0);
    const lengthMs = statedMs > 0 ? statedMs : lengthAt(startMs, usualMs);
    if (stepAt(at) <= GAP_FACTOR * lengthMs) return starts[at + 1] as number;
    if (at + 1 < starts.length) gaps += 1;
    return startMs + lengthMs;
  });
  return { ends, gaps };
}

/** Months differ in their length. `startMs` is negative for a period that is seen backwards. */
function lengthAt(startMs: number, usualMs: number): number {
  if (usualMs < 27 * DAY_MS || usualMs > 32 * DAY_MS) return usualMs;
  const middle = new Date(Math.abs(startMs + 15 * DAY_MS));
  return new Date(Date.UTC(middle.getUTCFullYear(), middle.getUTCMonth() + 1, 0)).getUTCDate() * DAY_MS;
}

function isRegular(times: Float64Array): boolean {
  const usualMs = usualStepOf(times);
  const steps = stepsOf(times);
  return (
    steps.reduce((count, ms) => count + Number(Math.abs(ms / usualMs - 1) <= 0.11), 0) >= 0.8 * steps.length
  );
}

function usualStepOf(times: Float64Array): number {
  return medianOf(stepsOf(times));
}

function stepsOf(times: Float64Array): Float64Array {
  return times.subarray(1).map((ms, at) => ms - (times[at] as number));
}

/** It sorts the numbers in their place. */
function medianOf(numbers: Float64Array): number {
  return numbers.sort()[numbers.length >> 1] ?? 0;
}
