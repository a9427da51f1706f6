/** Puts a page of a report together, in the same way at a gateway and at a fleet server. */

import { requestError } from "../../../../protocols/error.ts";
import { listInSteps, mapInSteps, type Steps } from "../../../core/steps.ts";
import { nameOfZone } from "../../../core/time-zone.ts";
import type { Clock } from "../../../io/seams.ts";
import type { Absence } from "../../../model/absence.ts";
import { ENOUGH_MS } from "../../../model/long-reads.ts";
import {
  type ConsumptionPeriod,
  isMeter,
  type Period,
  remarksOf,
} from "../../../model/service/consumption.ts";
import type { DeviceSummary, MetricSummary } from "../../../model/service/devices.ts";
import {
  coverageOf,
  type Limits,
  PAGE_MAX,
  type ReportPage,
  type ReportQuery,
  type ReportRow,
  type ReportSeries,
} from "../../../model/service/reports.ts";
import type { Span } from "../../../store/history/streams.ts";
import type { Summaries } from "../../../store/history/summaries.ts";
import { isTimeEstimated } from "../../data/state/estimated-times.ts";
import { eachPeriod, periodsIn, startsLater } from "../consumption/periods.ts";
import { calculateFigures, type Figures, MARGIN_MS, rounded } from "./figures.ts";

export interface ReportSubject {
  /** The subjects are in the order of their keys. */
  readonly key: string;
  readonly site: string;
  readonly timeZone: string | undefined;
  readonly device: Pick<DeviceSummary, "id" | "label" | "place">;
  readonly metric: MetricSummary & Limits;
  /** The time of the last reading, if the device has been removed. Later reports leave it out. */
  readonly endedMs: number | undefined;
  readonly isOfFleet?: boolean;
  /** Returns the start of the hour of the metric's first stored reading, or of the device's if the metric has only failed. */
  began(): Steps<number | undefined>;
  /** Returns the device's absences that touch a range. A fleet server does not know them. */
  absences?(range: Span): readonly Absence[];
  /** Returns the spans, with both their ends, in which the times of readings are estimates. */
  estimated?(range: Span): Steps<readonly Span[]>;
  read(range: Span): Steps<Summaries>;
  consumption(periods: readonly Period[]): Steps<readonly ConsumptionPeriod[]>;
}

export type ReportClock = Pick<Clock, "wallMs" | "monotonicMs">;

/** `subjects` are the first of the `count` that follow the query's `after`. Throws REQUEST_INVALID. */
export function* reportPage(
  { subjects, count }: { readonly subjects: readonly ReportSubject[]; readonly count: number },
  query: ReportQuery,
  clock: ReportClock,
): Steps<ReportPage> {
  const { target, metric, above, below, after } = query;
  if (above !== undefined && below !== undefined && above < below)
    throw requestError(`Every value is above ${above} or below ${below}; swap the two limits.`);
  if (subjects.length === 0 && after === undefined && (target ?? metric) !== undefined)
    throw requestError(
      `There are no readings${metric ? ` of "${metric}"` : ""}${target ? ` for "${target}"` : ""}. Give a device's id or tag:NAME, and a metric's name.`,
    );
  const series: ReportSeries[] = [];
  const nowMs = clock.wallMs();
  const enoughMs = clock.monotonicMs() + ENOUGH_MS;
  const calendars = new Map<string | undefined, Calendar | undefined>();
  let rows = 0;
  for (const [at, subject] of subjects.entries()) {
    const { timeZone, endedMs = nowMs } = subject;
    // The sites of a fleet lie in several zones, and today may not have begun in all of them.
    const isEarly = subject.isOfFleet && startsLater(timeZone, query, nowMs);
    const calendar = isEarly
      ? undefined
      : (calendars.get(timeZone) ?? (yield* calendarOf(timeZone, query, nowMs)));
    calendars.set(timeZone, calendar);
    const own = calendar && fromBeginning(calendar, yield* subject.began());
    if (own !== undefined && own.periods.length > 0 && endedMs >= own.fromMs) {
      const one = yield* seriesOf(subject, query, own);
      if (one.rows.length > 0) series.push(one);
      rows += own.periods.length;
    }
    const isFull = at + 1 === subjects.length || rows >= PAGE_MAX.rows || clock.monotonicMs() >= enoughMs;
    if (isFull && at + 1 < count)
      return { series, next: subject.key, ...(after === undefined && { total: count }) };
  }
  return { series };
}

interface Calendar extends Span {
  readonly periods: readonly Period[];
  readonly days: readonly Period[];
  readonly nowMs: number;
  readonly beganMs?: number;
}

/** Leaves out the periods and days that ended before the metric's first reading. */
function fromBeginning(calendar: Calendar, beganMs: number | undefined): Calendar {
  if (beganMs === undefined || beganMs < calendar.fromMs) return calendar;
  const isAfter = ({ toMs }: Period): boolean => toMs > beganMs;
  return {
    ...calendar,
    beganMs,
    periods: calendar.periods.filter(isAfter),
    days: calendar.days.filter(isAfter),
  };
}

function* calendarOf(timeZone: string | undefined, query: ReportQuery, nowMs: number): Steps<Calendar> {
  const periods = yield* listInSteps(eachPeriod(timeZone, query, nowMs));
  const range = { fromMs: periods[0]?.fromMs ?? 0, toMs: periods.at(-1)?.toMs ?? 0 };
  const lastMs = Math.min(range.toMs - 1, nowMs);
  const days =
    (query.by ?? "day") === "day"
      ? periods
      : yield* listInSteps(periodsIn(timeZone, "day", range.fromMs, lastMs));
  return { ...range, periods, days, nowMs };
}

export function* seriesOf(
  subject: ReportSubject,
  query: ReportQuery,
  calendar: Calendar,
): Steps<ReportSeries> {
  const { site, timeZone, device, metric } = subject;
  const { above, below } = (query.above ?? query.below) === undefined ? metric : query;
  const figures = yield* calculateFigures(yield* subject.read(calendar), {
    ...query,
    ...calendar,
    absences: subject.absences?.({ fromMs: calendar.fromMs - MARGIN_MS, toMs: calendar.toMs + MARGIN_MS }),
    above,
    below,
  });
  const amounts = new Map(
    (isMeter(metric) ? yield* subject.consumption(calendar.periods) : []).map((one) => [one.name, one]),
  );
  const estimated = subject.estimated && (yield* subject.estimated(calendar));
  const limited = { ...metric, above, below };
  // In a zone such as India's, the hour of the first reading may begin on the day before that reading.
  const isEarly = calendar.beganMs !== undefined && figures[0]?.count === 0 && figures[0].gapMs === 0;
  const rows = yield* mapInSteps(figures.slice(Number(isEarly)), (one) =>
    rowOf(one, limited, amounts.get(one.name), estimated),
  );
  return {
    site,
    timeZone: nameOfZone(timeZone),
    device: device.id,
    deviceLabel: device.label ?? device.id,
    place: device.place,
    ...(subject.endedMs !== undefined && { isRemoved: true }),
    ...(calendar.beganMs !== undefined && { beganMs: calendar.beganMs }),
    metric: metric.name,
    metricLabel: metric.label ?? metric.name,
    unit: metric.unit,
    above,
    below,
    gapMinutes: Math.max(...rows.map((row) => row.gapMinutes)),
    rows,
  };
}

function rowOf(
  figures: Figures,
  metric: ReportSubject["metric"],
  counted: ConsumptionPeriod | undefined,
  estimated: readonly Span[] | undefined,
): ReportRow {
  const { sum, min, max, coveredMs, area, beyondMs, isEstimated, ...row } = figures;
  const { cutTo: _, ...amount } = counted ?? row;
  const doubts =
    counted?.amount === undefined ? isMeter(metric) && row.count > 0 && "unknown" : remarksOf(amount);
  const remarks = [
    row.cutTo && `only ${row.cutTo}`,
    isEstimated && "estimated from roll-ups",
    row.count > 0 && isTimeEstimated(estimated, row.fromMs, row.toMs) && "some times are estimates",
    doubts && `consumption: ${doubts}`,
  ]
    .filter(Boolean)
    .join("; ");
  return {
    ...row,
    gapMs: Math.round(row.gapMs),
    coveredMs: Math.round(coveredMs),
    coverage: coverageOf(Math.round(coveredMs), Math.round(row.gapMs)),
    ...(row.count > 0 && { min: rounded(min), max: rounded(max) }),
    ...(row.count > 0 &&
      metric.kind !== "angle" && {
        timeWeightedMean: rounded(coveredMs > 0 ? area / coveredMs : sum / row.count),
        mean: rounded(sum / row.count),
      }),
    ...((metric.above ?? metric.below) !== undefined && { beyondMs: Math.round(beyondMs) }),
    ...(counted?.amount !== undefined && { consumption: counted.amount }),
    ...(remarks && { remarks }),
  };
}
