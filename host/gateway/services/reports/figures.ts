/**
 * Calculates the figures of one series for each period. A reading holds until the next one, unless the pause
 * between them is a gap. A roll-up is opened only where its own figures cannot give the answer. If its parts
 * have expired, the period is marked as estimated.
 */

import { finish, mapInSteps, STEP_ITEMS, type Steps, waitFor } from "../../../core/steps.ts";
import { firstIndex } from "../../../io/first-index.ts";
import type { Absence } from "../../../model/absence.ts";
import { longestPauseMs } from "../../../model/gaps.ts";
import type { Period } from "../../../model/service/consumption.ts";
import { GAP_MINUTES_MAX, type Limits } from "../../../model/service/reports.ts";
import type { Span } from "../../../store/history/streams.ts";
import type { Summaries, Summary } from "../../../store/history/summaries.ts";
import { DAY_MS } from "../consumption/pace.ts";
import { gapMinutesOf, LEARNED_MS, usualIntervalMs } from "./usual-interval.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** The readings within this time of the range decide whether it begins or ends in a gap. */
export const MARGIN_MS = (GAP_MINUTES_MAX + 60) * MINUTE_MS;
/** The hours within these times of the range decide the usual intervals. */
export const HOURS_MARGIN = { beforeMs: LEARNED_MS + DAY_MS, afterMs: MARGIN_MS + DAY_MS };

export interface Figures extends Period {
  count: number;
  sum: number;
  min: number;
  max: number;
  /** The time for which a reading held, and the integral of the readings over it. */
  coveredMs: number;
  area: number;
  beyondMs: number;
  gaps: number;
  gapMs: number;
  /** The longest pause that is no gap, on any of its days. */
  gapMinutes: number;
  isEstimated: boolean;
}

export interface FigureOptions extends Limits {
  readonly periods: readonly Period[];
  /** The days of longer periods. Each day judges its own gaps, so that days add up to their month. */
  readonly days?: Iterable<Span> | undefined;
  readonly gapMinutes?: number | undefined;
  /** The oldest is first. They do not count if `gapMinutes` is given. */
  readonly absences?: readonly Absence[] | undefined;
  /** The start of the hour of the metric's first reading. The time before that reading is no gap. */
  readonly beganMs?: number | undefined;
  /** Time is counted up to here. Later readings count only for `count`, `sum`, `min` and `max`. */
  readonly nowMs: number;
}

interface Day extends Span {
  readonly pauseMsMax: number;
  /** The longest pause that is no gap although the device was absent, as between the readings of its backlog. */
  readonly absentPauseMsMax: number;
  readonly period: Figures;
}

/** Calculates without a pause, for a thread that has nothing else to do. */
export function figuresOf(
  reader: Summaries,
  options: FigureOptions,
): { readonly figures: readonly Figures[] } {
  return { figures: finish(calculateFigures(reader, options)) };
}

export function* calculateFigures(reader: Summaries, options: FigureOptions): Steps<readonly Figures[]> {
  const { periods, nowMs } = options;
  const fromMs = periods[0]?.fromMs ?? 0;
  const toMs = periods.at(-1)?.toMs ?? 0;
  const hours: Summary[] = [];
  for (const hour of reader.hoursFrom(Math.max(fromMs - HOURS_MARGIN.beforeMs, 0))) {
    if (hour.fromMs >= toMs + HOURS_MARGIN.afterMs) break;
    if (hours.push(hour) % STEP_ITEMS === 0) yield;
  }
  const figures = periods.map(emptyFigures);
  const dayOf = (span: Span): Day => {
    const period = figures[firstIndex(figures, (one) => one.toMs > span.fromMs)] as Figures;
    const usualMs = options.gapMinutes === undefined ? usualIntervalMs(hours, span.toMs) : 0;
    const { gapMinutes = gapMinutesOf(usualMs) } = options;
    const pauseMsMax = gapMinutes * MINUTE_MS;
    const absentPauseMsMax = Math.min(longestPauseMs(usualMs) || pauseMsMax, pauseMsMax);
    period.gapMinutes = Math.max(period.gapMinutes, gapMinutes);
    return { fromMs: span.fromMs, toMs: span.toMs, pauseMsMax, absentPauseMsMax, period };
  };
  const walk = new Walk(reader, hours, yield* mapInSteps(options.days ?? periods, dayOf, 1), options);
  const before = Math.max(firstIndex(hours, (hour) => hour.toMs > fromMs) - 1, 0);
  yield* walk.addAll(hours.slice(before, firstIndex(hours, (hour) => hour.fromMs >= toMs) + 1));
  walk.pauseUntil(nowMs);
  return figures;
}

function emptyFigures({ name, fromMs, toMs, cutTo }: Period): Figures {
  return {
    name,
    fromMs,
    toMs,
    ...(cutTo && { cutTo }),
    count: 0,
    sum: 0,
    min: Number.POSITIVE_INFINITY,
    max: Number.NEGATIVE_INFINITY,
    coveredMs: 0,
    area: 0,
    beyondMs: 0,
    gaps: 0,
    gapMs: 0,
    gapMinutes: 0,
    isEstimated: false,
  };
}

/** Goes through a series once, from the oldest reading to the newest. */
class Walk {
  readonly #reader: Summaries;
  readonly #hours: readonly Summary[];
  readonly #days: readonly Day[];
  readonly #above: number;
  readonly #below: number;
  readonly #nowMs: number;
  readonly #beganMs: number;
  readonly #absences: readonly Absence[];
  #usual = { untilMs: 0, intervalMs: 0 };
  /** The reading that holds, and the index of the first day that ends after it. */
  #last = 0;
  #lastMs = Number.NEGATIVE_INFINITY;
  #at = 0;
  /** How many summaries were added since the last pause. */
  #sinceStep = 0;

  constructor(reader: Summaries, hours: readonly Summary[], days: readonly Day[], options: FigureOptions) {
    this.#reader = reader;
    this.#hours = hours;
    this.#days = days;
    this.#above = options.above ?? Number.POSITIVE_INFINITY;
    this.#below = options.below ?? Number.NEGATIVE_INFINITY;
    this.#nowMs = options.nowMs;
    this.#beganMs = options.beganMs ?? Number.NEGATIVE_INFINITY;
    this.#absences = options.absences ?? [];
  }

  *addAll(summaries: readonly Summary[]): Steps<void> {
    for (let at = 0; at < summaries.length; at += 1) {
      const summary = summaries[at] as Summary;
      const needsParts = summary.count > 1 && this.#needsParts(summary);
      const found = needsParts ? this.#reader.partsOf(summary) : undefined;
      const parts = found instanceof Promise ? yield* waitFor(found) : found;
      if (parts === undefined) this.#add(summary, needsParts);
      // A generator of their own would cost more than a few single readings do.
      else if (parts.length <= STEP_ITEMS && parts.every(isSingle))
        for (const part of parts) this.#add(part, false);
      else yield* this.addAll(parts);
      this.#sinceStep += 1 + (parts?.length ?? 0);
      if (this.#sinceStep < STEP_ITEMS) continue;
      this.#sinceStep = 0;
      yield;
    }
  }

  pauseUntil(timeMs: number): void {
    if (this.#lastMs === Number.NEGATIVE_INFINITY && timeMs < this.#beganMs + HOUR_MS) return;
    const isBeyond = this.#last > this.#above || this.#last < this.#below;
    let counted: Figures | undefined;
    const fromMs = Math.max(this.#lastMs, this.#beganMs);
    for (let at = this.#indexAt(fromMs); this.#reaches(at, fromMs, timeMs); at += 1) {
      const day = this.#days[at] as Day;
      const ms = this.#msOf(day, fromMs, timeMs);
      const { period } = day;
      if (!this.#isGapUntil(timeMs, day)) cover(period, ms, this.#last, Number(isBeyond));
      else {
        period.gaps += Number(period !== counted);
        period.gapMs += ms;
        counted = period;
      }
    }
  }

  #isGapUntil(timeMs: number, { pauseMsMax, absentPauseMsMax }: Day): boolean {
    const pauseMs = timeMs - this.#lastMs;
    if (pauseMs > pauseMsMax) return true;
    if (pauseMs <= absentPauseMsMax) return false;
    const next = firstIndex(this.#absences, ({ toMs = timeMs }) => toMs > this.#lastMs);
    return (this.#absences[next]?.fromMs ?? timeMs) < timeMs;
  }

  #needsParts({ fromMs, lastMs, min, max, pauseMs }: Summary): boolean {
    const day = this.#dayAt(lastMs);
    // A short period may lie wholly within a roll-up.
    if (day !== this.#dayAt(fromMs) || this.#indexAt(lastMs) !== this.#indexAt(fromMs)) return true;
    if (fromMs > this.#nowMs) return false;
    const isMixed = (min <= this.#above && max > this.#above) || (min < this.#below && max >= this.#below);
    return isMixed || pauseMs === undefined || pauseMs > (day?.pauseMsMax ?? pauseMs);
  }

  #add(summary: Summary, isEstimated: boolean): void {
    const { lastMs, count, sum, min, max, last } = summary;
    if (count === 1) this.pauseUntil(lastMs);
    else this.#coverRollup(summary, isEstimated);
    // Of the readings of one instant the highest holds, whichever arrived last.
    this.#last = lastMs === this.#lastMs ? Math.max(last, this.#last) : last;
    this.#lastMs = lastMs;
    this.#at = this.#indexAt(lastMs);
    const own = this.#dayAt(lastMs)?.period;
    if (own === undefined) return;
    own.count += count;
    own.sum += sum;
    own.min = Math.min(own.min, min);
    own.max = Math.max(own.max, max);
    own.isEstimated ||= isEstimated;
  }

  /** Counts the time up to its last reading. Readings whose times are unknown count as evenly spaced. */
  #coverRollup(summary: Summary, isEstimated: boolean): void {
    const { fromMs, lastMs, count, sum, min, max, last, area } = summary;
    const { firstMs = Math.max(fromMs, lastMs - (count - 1) * this.#usualMsAt(lastMs)) } = summary;
    const share =
      shareAbove(this.#above, min, sum / count, max) + shareAbove(-this.#below, -max, -sum / count, -min);
    const mean = area === undefined ? (sum - last) / (count - 1) : area / (lastMs - firstMs);
    this.pauseUntil(firstMs);
    for (let at = this.#indexAt(firstMs); this.#reaches(at, firstMs, lastMs); at += 1) {
      const day = this.#days[at] as Day;
      cover(day.period, this.#msOf(day, firstMs, lastMs), mean, Math.min(share, 1));
      day.period.isEstimated ||= isEstimated;
    }
  }

  /** Uses the days of UTC, because the time may be outside the report's days. */
  #usualMsAt(timeMs: number): number {
    const untilMs = (Math.floor(timeMs / DAY_MS) + 1) * DAY_MS;
    if (untilMs !== this.#usual.untilMs)
      this.#usual = { untilMs, intervalMs: usualIntervalMs(this.#hours, untilMs) };
    return this.#usual.intervalMs;
  }

  #indexAt(timeMs: number): number {
    let at = this.#at;
    while (at < this.#days.length && (this.#days[at] as Day).toMs <= timeMs) at += 1;
    return at;
  }

  #dayAt(timeMs: number): Day | undefined {
    const day = this.#days[this.#indexAt(timeMs)];
    return day && day.fromMs <= timeMs ? day : undefined;
  }

  /** Returns whether a span of time, up to now, reaches the day with this index. */
  #reaches(at: number, fromMs: number, untilMs: number): boolean {
    const toMs = Math.min(untilMs, this.#nowMs);
    return toMs > fromMs && (this.#days[at]?.fromMs ?? toMs) < toMs;
  }

  #msOf(day: Day, fromMs: number, untilMs: number): number {
    return Math.min(untilMs, this.#nowMs, day.toMs) - Math.max(fromMs, day.fromMs);
  }
}

function isSingle({ count }: Summary): boolean {
  return count === 1;
}

function cover(period: Figures, ms: number, value: number, shareBeyond: number): void {
  period.coveredMs += ms;
  period.area += value * ms;
  period.beyondMs += shareBeyond * ms;
}

/**
 * Estimates the share of readings above a limit, as if they were spread evenly on each side of their mean.
 */
function shareAbove(limit: number, min: number, mean: number, max: number): number {
  if (max <= limit || min > limit) return Number(min > limit);
  const upper = (mean - min) / (max - min);
  return limit >= mean
    ? (upper * (max - limit)) / (max - mean)
    : upper + ((1 - upper) * (mean - limit)) / (mean - min);
}

/** Removes the noise of single precision and of sums, and keeps three decimals of a large counter. */
export function rounded(value: number): number {
  return Number(Math.abs(value) < 1e4 ? value.toPrecision(7) : value.toFixed(3));
}
