/** The requests that change the stored history, and their answer. */
import { type Static, Type } from "typebox";
import { fields, oneOf, TimeMs, Word } from "../operations/schema-parts.ts";
import { MISSING_SPANS_MAX } from "../service/consumption.ts";

/** The uplink takes no later time. */
export const END_MS = 1e14;

const time = (description: string) =>
  Type.Integer({ minimum: 0, maximum: END_MS, description: `${description}, ms since 1970` });
const common = {
  device: Word,
  metric: Word,
  dryRun: Type.Optional(Type.Boolean({ description: "Only counts, and changes nothing" })),
};

const Unit = Type.Optional(
  Type.String({ maxLength: 32, description: "Unit of the rows, which are converted to the metric's" }),
);
const ImportId = Type.String({ ...Word, description: "Requests with the same id are undone together" });

const spans = (description: string, maxItems: number) =>
  Type.Array(Type.Object({ fromMs: time("Its start"), toMs: time("The first time after it") }), {
    maxItems,
    description,
  });

/** An import adds readings before and after those that the metric has, so it has at most two runs of them. */
export const Amounts = Type.Object(
  {
    covered: spans("The spans for which the import adds readings", 2),
    missing: spans("The spans whose amounts are unknown", MISSING_SPANS_MAX),
    fallsMs: Type.Array(time("Time of a fall that does not count"), { maxItems: 2 }),
  },
  { description: "What the readings that an import has made of a meter's amounts cannot show" },
);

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
  unit: Unit,
  importId: Type.Optional(ImportId),
  amounts: Type.Optional(Amounts),
  resolution: Type.Optional(oneOf(["raw", "minute", "hour"] as const)),
  rows: Type.Array(Type.Array(Type.Number(), { minItems: 2, maxItems: 5 }), {
    description: "Each row is [timeMs, value], or [timeMs, mean, min, max, count] for a minute or an hour",
  }),
});

export const Undo = fields({
  ...common,
  importId: ImportId,
  toMs: Type.Optional(time("Only earlier readings are removed")),
});

export const TargetQuery = fields({
  device: Word,
  metric: Type.String({ ...Word, description: "Name of the metric, which may be a new one" }),
  unit: Unit,
  fromMs: Type.Optional(time("First time of the import")),
  toMs: Type.Optional(time("Last time of the import")),
});

const reading = (description: string) =>
  Type.Optional(Type.Object({ timeMs: TimeMs("Its time"), value: Type.Number() }, { description }));

export const Target = Type.Object({
  unit: Type.String({ description: "The unit in which the readings would be stored" }),
  kind: Type.String({ description: "The kind that the metric has, or would have" }),
  before: reading("The newest reading up to `fromMs`"),
  first: reading("The oldest reading after `fromMs`"),
  last: reading("The newest reading before `toMs`"),
  after: reading("The oldest reading from `toMs` on"),
});

export const LastImport = Type.Object({
  series: Type.Array(
    Type.Object({
      importId: Type.String(),
      device: Type.String(),
      metric: Type.String(),
      storedMs: TimeMs("When it was imported"),
      fromMs: TimeMs("Time of its first reading"),
      toMs: TimeMs("First time after its readings"),
      readings: Type.Integer(),
    }),
  ),
});

export const Edited = Type.Object(
  {
    readings: Type.Integer({
      description: "Readings that were added or deleted, including those in summaries",
    }),
    skipped: Type.Integer({
      description: "Readings whose time has a reading already, or that cannot be undone",
    }),
    expired: Type.Integer({ description: "Readings that are older than the history is kept" }),
    firstMs: Type.Optional(TimeMs("Time of the first changed reading")),
    lastMs: Type.Optional(TimeMs("Time of the last changed reading")),
    restToMs: Type.Optional(TimeMs("If this is present, repeat the request with it as `toMs`")),
  },
  { title: "HistoryEdited" },
);

export const Metrics = Type.Object({
  timeZone: Type.String(),
  metrics: Type.Array(Type.String()),
  units: Type.Optional(Type.Record(Type.String(), Type.String(), { description: "The unit of each metric" })),
});

export type EditOutcome = Static<typeof Edited>;

export type ImportTarget = Static<typeof Target>;

export interface HistoryEditService {
  metrics(device: string | undefined): Static<typeof Metrics>;
  delete(request: Static<typeof Deletion>): Promise<EditOutcome>;
  join(request: Static<typeof Join>): Promise<EditOutcome>;
  import(request: Static<typeof Import>): Promise<EditOutcome>;
  target(request: Static<typeof TargetQuery>): ImportTarget;
  lastImport(): Static<typeof LastImport>;
  undo(request: Static<typeof Undo>): Promise<EditOutcome>;
}
