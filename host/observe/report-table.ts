/** The columns of a report for spreadsheets. A new column goes last, because programs count them. */
import { unitText } from "../../protocols/unit-text.ts";
import type { ReportRow, ReportSeries } from "../model/service/reports.ts";
import type { Cell } from "./workbook.ts";

const COLUMNS: Readonly<Record<string, (row: ReportRow, series: ReportSeries) => Cell>> = {
  site: (_, { site }) => site,
  device: (_, { device }) => device,
  device_name: (_, { deviceLabel }) => deviceLabel,
  place: (_, { place }) => place,
  metric: (_, { metric }) => metric,
  metric_name: (_, { metricLabel }) => metricLabel,
  unit: (_, { unit }) => unitText(unit),
  time_zone: (_, { timeZone }) => timeZone,
  period: ({ name }) => name,
  readings: ({ count }) => count,
  min: ({ min }) => min,
  max: ({ max }) => max,
  mean: ({ mean }) => mean,
  lower_limit: (_, { below }) => below,
  upper_limit: (_, { above }) => above,
  minutes_beyond_limits: ({ beyondMs }) => minutesOf(beyondMs),
  gaps: ({ gaps }) => gaps,
  gap_minutes: ({ gapMs }) => minutesOf(gapMs),
  consumption: ({ consumption }) => consumption,
  remarks: ({ remarks }) => remarks,
  coverage_percent: ({ coverage }) => coverage,
  time_weighted_mean: ({ timeWeightedMean }) => timeWeightedMean,
  gap_after_minutes: ({ gapMinutes }) => gapMinutes,
  device_removed: (_, { isRemoved = false }) => isRemoved,
};

export const REPORT_HEADERS = Object.keys(COLUMNS);

export function cellsOf(series: ReportSeries): Cell[][] {
  const columns = Object.values(COLUMNS);
  return series.rows.map((row) => columns.map((cellOf) => cellOf(row, series)));
}

export function minutesOf(ms: number | undefined): number | undefined {
  return ms && Math.ceil(ms / 600) / 100;
}
