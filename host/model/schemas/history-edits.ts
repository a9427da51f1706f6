/** The requests that change the stored history, and their answer. */
import { type Static, Type } from "typebox";
import { fields, oneOf, TimeMs, Word } from "../operations/schema-parts.ts";

/** The uplink takes no later time. */
export const END_MS = 1e14;

const time = (description: string) =>
  Type.Integer({ minimum: 0, maximum: END_MS, description: `${description}, ms since 1970` });
const common = {
  device: Word,
  metric: Word,
  dryRun: Type.Optional(Type.Boolean({ description: "Only counts, and changes nothing" })),
};

export const Deletion = fields({
  ...common,
  fromMs: time("Start of the range"),
  toMs: time("First time after the range"),
});

export const Join = fields({
  ...common,
  oldDevice: Type.String({ ...Word, description: "The device that was replaced" }),
  oldMetric: Type.Optional(Type.String({ ...Word, description: "Its name for the metric, if that differs" })),
  toMs: Type.Optional(time("Only earlier readings are copied")),
});

export const Import = fields({
  ...common,
  unit: Type.Optional(Type.String({ maxLength: 32, description: "It must agree with the metric's unit" })),
  resolution: Type.Optional(oneOf(["raw", "minute", "hour"] as const)),
  rows: Type.Array(Type.Array(Type.Number(), { minItems: 2, maxItems: 5 }), {
    description: "Each row is [timeMs, value], or [timeMs, mean, min, max, count] for a minute or an hour",
  }),
});

export const Edited = Type.Object(
  {
    readings: Type.Integer({
      description: "Readings that were added or deleted, including those in summaries",
    }),
    skipped: Type.Integer({ description: "Readings whose time has a reading already" }),
    expired: Type.Integer({ description: "Readings that are older than the history is kept" }),
    firstMs: Type.Optional(TimeMs("Time of the first changed reading")),
    lastMs: Type.Optional(TimeMs("Time of the last changed reading")),
    restToMs: Type.Optional(TimeMs("If this is present, repeat the request with it as `toMs`")),
  },
  { title: "HistoryEdited" },
);

export const Metrics = Type.Object({ timeZone: Type.String(), metrics: Type.Array(Type.String()) });

export type EditOutcome = Static<typeof Edited>;

export interface HistoryEditService {
  metrics(device: string | undefined): Static<typeof Metrics>;
  delete(request: Static<typeof Deletion>): Promise<EditOutcome>;
  join(request: Static<typeof Join>): Promise<EditOutcome>;
  import(request: Static<typeof Import>): Promise<EditOutcome>;
}
