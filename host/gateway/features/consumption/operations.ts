/** The operation that returns a meter's consumption. */
import { Type } from "typebox";
import { operation } from "../../operations/operation.ts";
import { Count, fields, oneOf, TimeMs, Word } from "../../operations/schema-parts.ts";
import { PERIOD_UNITS, type PeriodUnit } from "./types.ts";

const date = (description: string) => Type.Optional(Type.String({ maxLength: 40, description }));
const flag = (description: string) => Type.Optional(Type.Boolean({ description }));

const Period = Type.Object({
  name: Type.String({ description: "Name of the period in the site's time zone" }),
  fromMs: TimeMs("Start of the period"),
  toMs: TimeMs("Start of the next period"),
  amount: Type.Optional(Type.Number({ description: "Absent before the first reading and after the last" })),
  isEstimated: flag("A gap in the readings spans the period's start or end"),
  isIncomplete: flag("The consumption of a part of the period is unknown"),
  resets: Type.Optional(Count),
  glitches: Type.Optional(Count),
});

const Consumption = Type.Object(
  {
    device: Type.String(),
    metric: Type.String(),
    unit: Type.String(),
    by: oneOf(PERIOD_UNITS),
    timeZone: Type.String(),
    total: Type.Number(),
    periods: Type.Array(Period),
  },
  { title: "Consumption" },
);

export const OPERATIONS = [
  operation({
    summary: "Returns a meter's consumption by hour, day or month",
    role: "viewer",
    input: fields({
      device: Word,
      metric: Type.String({ ...Word, description: "Name of a metric that is a counter or a total" }),
      by: Type.Optional(
        Type.Unsafe<PeriodUnit>({ ...oneOf(PERIOD_UNITS), description: "Length of a period (default: day)" }),
      ),
      from: date(
        "First day, month or year, such as 2026-03-01 (default: 24 hours, 31 days or 12 months back)",
      ),
      to: date("Last day, month or year, such as 2026-03 (default: now)"),
    }),
    output: Consumption,
    mqtt: { verb: "consumption" },
    http: { method: "GET", path: "/api/devices/:id/consumption", id: "getConsumption" },
    handle: (query, { service }) => service.consumption(query),
  }),
] as const;
