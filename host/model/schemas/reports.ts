/** The schemas of reports. */
import { Type } from "typebox";
import { Count, fields, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { GAP_MINUTES_MAX, REPORT_UNITS } from "../service/reports.ts";

export const text = (description: string) =>
  Type.Optional(Type.String({ minLength: 1, maxLength: 400, description }));
export const number = (description: string) => Type.Optional(Type.Number({ description }));

export const ReportInput = fields({
  target: text("A device, or tag:NAME (default: all devices)"),
  metric: text("Only this metric, or several with commas between them"),
  by: Type.Optional(
    Type.Unsafe<(typeof REPORT_UNITS)[number]>({
      ...oneOf(REPORT_UNITS),
      description: "Length of a period (default: day)",
    }),
  ),
  from: text(
    "First day, week, month or year, such as 2026-03, 2026-W09 or last-week (default: 31 days, 12 weeks or 12 months back)",
  ),
  to: text("Last day, week, month or year (default: now)"),
  above: number("Upper limit (default: that of the alert rules)"),
  below: number("Lower limit (default: that of the alert rules)"),
  gapMinutes: Type.Optional(
    Type.Number({
      minimum: 1,
      maximum: GAP_MINUTES_MAX,
      description: "A longer pause is a gap (default: three usual intervals, and at least 15)",
    }),
  ),
  after: text("The `next` of the page before"),
});

const Row = Type.Object({
  name: Type.String({ description: "The day, week or month in the site's time zone" }),
  fromMs: TimeMs("Start of the period"),
  toMs: TimeMs("Start of the next period, or end of the range"),
  cutTo: text("Its days, if the range has only a part of the period"),
  count: Count,
  min: number("Lowest reading"),
  max: number("Highest reading"),
  timeWeightedMean: number("Mean over the time outside gaps, weighted by time"),
  mean: number("Mean in which all readings have the same weight"),
  coveredMs: Type.Number({ description: "Time outside gaps" }),
  coverage: Type.Number({ description: "That time as a percentage of the period so far" }),
  beyondMs: number("Time beyond the limits"),
  gaps: Count,
  gapMs: Type.Number({ description: "Time in gaps" }),
  gapMinutes: Type.Number({ description: "A longer pause was a gap" }),
  consumption: number("What a meter has counted"),
  remarks: text("Whether the period is cut, and which figures are not exact"),
});

export const Series = Type.Object({
  site: Type.String(),
  timeZone: Type.String(),
  device: Type.String(),
  deviceLabel: Type.String(),
  place: Type.Optional(Type.String()),
  isRemoved: Type.Optional(Type.Boolean({ description: "The device has been removed since" })),
  beganMs: Type.Optional(TimeMs("The hour of the metric's first stored reading, if the report begins there")),
  metric: Type.String(),
  metricLabel: Type.String(),
  unit: Type.String(),
  above: number("Upper limit"),
  below: number("Lower limit"),
  gapMinutes: Type.Number(),
  rows: Type.Array(Row),
});
