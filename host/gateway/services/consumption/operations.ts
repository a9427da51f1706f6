/** The operations on a meter's consumption and its corrections. */
import { Type } from "typebox";
import { operation } from "../../../model/operations/operation.ts";
import { Count, fields, OfDevice, oneOf, TimeMs, Word } from "../../../model/operations/schema-parts.ts";
import { Amounts } from "../../../model/schemas/history-edits.ts";
import {
  COMMENT_CHARS_MAX,
  CORRECTION_KINDS,
  PERIOD_UNITS,
  type PeriodUnit,
  VERDICTS,
} from "../../../model/service/consumption.ts";

const date = (description: string) => Type.Optional(Type.String({ maxLength: 40, description }));
const flag = (description: string) => Type.Optional(Type.Boolean({ description }));

const Period = Type.Object({
  name: Type.String({ description: "Name of the period in the site's time zone" }),
  fromMs: TimeMs("Start of the period"),
  toMs: TimeMs("Start of the next period, or end of the range"),
  cutTo: Type.Optional(Type.String({ description: "Its days, if the range has only a part of the period" })),
  amount: Type.Optional(Type.Number({ description: "Absent before the first reading and after the last" })),
  isEstimated: flag("A gap in the readings spans the period's start or end"),
  isIncomplete: flag("The consumption of a part of the period is unknown"),
  isUncertain: flag("The readings can be understood in several ways; see `doubts`"),
  isCorrected: flag("An operator's correction applies to the period"),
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
    doubts: Type.Optional(
      Type.Array(
        Type.Object({
          timeMs: TimeMs("Time of the reading"),
          value: Type.Number(),
          verdict: oneOf(VERDICTS),
        }),
        {
          description: "The newest readings in the range that were not simply counted",
        },
      ),
    ),
  },
  { title: "Consumption" },
);

const Correction = Type.Object(
  {
    id: Type.String(),
    metric: Type.String(),
    kind: oneOf([...CORRECTION_KINDS, "imported"] as const),
    timeMs: TimeMs("Time of the reading or of the replacement"),
    fromMs: TimeMs("Start of the affected readings"),
    toMs: TimeMs("End of the affected readings"),
    value: Type.Optional(Type.Number()),
    original: Type.Optional(Type.Number({ description: "The stored value, which stays in the history" })),
    importId: Type.Optional(Type.String()),
    amounts: Type.Optional(Amounts),
    by: Type.String(),
    madeMs: TimeMs("When the correction was made"),
    comment: Type.Optional(Type.String()),
    undone: Type.Optional(Type.Object({ by: Type.String(), timeMs: TimeMs("When it was undone") })),
  },
  { title: "Correction" },
);

export const OPERATIONS = [
  operation({
    summary: "Returns a meter's consumption by hour, day or month",
    role: "viewer",
    limited: "device",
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
    handle: (query, { service, signal }) => service.consumption(query, { signal }),
  }),
  operation({
    summary: "Lists the corrections of a device's meters, oldest first",
    role: "viewer",
    limited: "device",
    input: OfDevice,
    output: Type.Object({ corrections: Type.Array(Correction) }),
    mqtt: { verb: "corrections" },
    http: { method: "GET", path: "/api/devices/:id/corrections", id: "listCorrections" },
    handle: ({ device }, { service }) => ({ corrections: service.corrections(device) }),
  }),
  operation({
    summary: "Excludes or corrects a meter's readings for its consumption, or notes that it was replaced",
    role: "operator",
    limited: "device",
    input: fields({
      device: Word,
      metric: Word,
      kind: oneOf(CORRECTION_KINDS),
      at: Type.String({
        maxLength: 40,
        description: "Time such as 2026-03-01 14:30:05, in the site's time zone unless it has an offset",
      }),
      until: date("Excludes all readings from `at` to this time"),
      value: Type.Optional(Type.Number({ description: "The true value, for the kind `value`" })),
      comment: Type.Optional(Type.String({ maxLength: COMMENT_CHARS_MAX })),
    }),
    output: Correction,
    mqtt: { verb: "correction/add" },
    http: { method: "POST", path: "/api/devices/:id/corrections", id: "addCorrection" },
    handle: (request, { service, by }) => service.correct({ ...request, by }),
  }),
  operation({
    summary: "Undoes a correction, which stays in the list",
    role: "operator",
    limited: "device",
    input: fields({
      device: Word,
      correction: Type.String({ ...Word, description: "Id of the correction" }),
    }),
    output: Correction,
    mqtt: { verb: "correction/undo" },
    http: { method: "POST", path: "/api/devices/:id/corrections/undo", id: "undoCorrection" },
    handle: ({ device, correction }, { service, by }) => service.undoCorrection(device, correction, { by }),
  }),
] as const;
