/** A report: what each metric was on each day, or in each week or month. */

import { requestError } from "../../../protocols/error.ts";
import type { ReadOptions } from "../long-reads.ts";
import type { Visible } from "../visible.ts";
import type { Period } from "./consumption.ts";

export const REPORT_UNITS = ["day", "week", "month"] as const;
export const GAP_MINUTES_MAX = 2880;
/** A page ends with the series that reaches one of these limits. */
export const PAGE_MAX = { series: 20, rows: 1000 } as const;

/** A report that is held in memory, as for a mail, has at most this many rows. */
export const WHOLE_ROWS_MAX = 10_000;

/** A value is beyond its limits if it is above `above`, or below `below`. */
export interface Limits {
  readonly above?: number | undefined;
  readonly below?: number | undefined;
}

export interface ReportQuery extends Limits {
  /** A device's id, or `tag:NAME`. The default is all devices. */
  readonly target?: string | undefined;
  /** One name, or several with commas between them. */
  readonly metric?: string | undefined;
  readonly by?: (typeof REPORT_UNITS)[number] | undefined;
  /** The first and the last day, week, month or year, in the site's time zone. */
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  /** A longer pause between two readings is a gap. */
  readonly gapMinutes?: number | undefined;
  /** The `next` of the page before. */
  readonly after?: string | undefined;
}

export interface ReportRow extends Period {
  /** The number of readings. Without any, there is no minimum, maximum or mean. */
  readonly count: number;
  readonly min?: number;
  readonly max?: number;
  /** All readings have the same weight in it. */
  readonly mean?: number;
  /** Each reading counts for as long as it held. If none held, it equals `mean`. */
  readonly timeWeightedMean?: number;
  /** The time outside gaps, and its percentage of the period so far. */
  readonly coveredMs: number;
  readonly coverage: number;
  /** The time beyond the limits. It is absent if the metric has none. */
  readonly beyondMs?: number;
  /** How many gaps reach into the period, and how much of it they cover. */
  readonly gaps: number;
  readonly gapMs: number;
  /** A longer pause was a gap. A month has the highest value of its days. */
  readonly gapMinutes: number;
  readonly consumption?: number;
  /** Says whether the period is cut, and which figures are not exact. */
  readonly remarks?: string;
}

export interface ReportSeries extends Limits {
  readonly site: string;
  readonly timeZone: string;
  readonly device: string;
  readonly deviceLabel: string;
  readonly place?: string | undefined;
  readonly metric: string;
  readonly metricLabel: string;
  readonly unit: string;
  /** The device has been removed since. */
  readonly isRemoved?: boolean;
  /** The hour of the metric's first stored reading, if the report begins there and not at the start of its range. */
  readonly beganMs?: number;
  /** The highest value of its rows. */
  readonly gapMinutes: number;
  readonly rows: readonly ReportRow[];
}

export interface ReportPage {
  readonly series: readonly ReportSeries[];
  /** Further series follow with this as `after`. */
  readonly next?: string;
  /** The first of several pages says how many series the report has at most. */
  readonly total?: number;
}

export interface ReportService {
  /** Rejects with REQUEST_INVALID, or with TIMED_OUT after a minute. */
  report(query: ReportQuery, options?: ReadOptions & { readonly visible?: Visible }): Promise<ReportPage>;
}

/** Returns a percentage. It is rounded down, so that 100 means that there was no gap at all. */
export function coverageOf(coveredMs: number, gapMs: number): number {
  return coveredMs && Math.floor((1000 * coveredMs) / (coveredMs + gapMs)) / 10;
}

/** Yields the series of all pages. `first` is the first page, if that has been read already. */
export async function* allSeries(
  read: (after: string | undefined) => Promise<ReportPage>,
  first?: ReportPage,
): AsyncGenerator<ReportSeries> {
  for (let page = first ?? (await read(undefined)); ; page = await read(page.next)) {
    yield* page.series;
    if (page.next === undefined) return;
  }
}

/** Returns the series of all pages. Rejects with REQUEST_INVALID if they have more than WHOLE_ROWS_MAX rows. */
export async function wholeReport(
  read: (after: string | undefined) => Promise<ReportPage>,
): Promise<ReportSeries[]> {
  const all: ReportSeries[] = [];
  let rows = 0;
  for await (const series of allSeries(read)) {
    rows += series.rows.length;
    if (rows > WHOLE_ROWS_MAX)
      throw requestError(
        `A report with its log can have at most ${WHOLE_ROWS_MAX} rows. Choose fewer devices or metrics, or longer periods.`,
      );
    all.push(series);
  }
  return all;
}
