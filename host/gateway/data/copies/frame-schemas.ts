/** The schemas of the frames that are JSON. Later versions may add fields. */
import { type TSchema, Type } from "typebox";
import { Value } from "typebox/value";
import { parseOutsideJson } from "../../../io/outside-json.ts";

const [Text, Count] = [Type.String(), Type.Number()];
/** JSON writes an infinite time as null. */
const Time = Type.Union([Count, Type.Null()]);
const Resolution = Type.Enum(["hour", "minute", "raw"]);
const SERIES = { device: Text, metric: Text, fromMs: Time };
const RANGE = { ...SERIES, toMs: Time };
const Cursor = Type.Object({ ...SERIES, part: Type.Union([Type.Literal("devices"), Resolution]) });
const Places = Type.Array(Type.Tuple([Count, Count]));
const Replaced = Type.Array(Type.Object({ fromMs: Count, toMs: Count, version: Count }));

const SCHEMAS = {
  pullState: Type.Object({ cursor: Cursor, sinceMs: Type.Object({ raw: Time, minute: Time, hour: Time }) }),
  state: Type.Object({
    cursor: Cursor,
    places: Places,
    rows: Type.Array(Type.Object({ id: Text })),
    slices: Type.Array(Type.Object({ ...RANGE, resolution: Resolution })),
    replaced: Type.Optional(Type.Array(Type.Object({ device: Text, metric: Text, ranges: Replaced }))),
    next: Type.Optional(Cursor),
  }),
  pullDigests: Type.Object({
    id: Count,
    cursor: Type.Object(SERIES),
    sinceMs: Time,
    untilMs: Time,
    wantsFiles: Type.Optional(Type.Boolean()),
  }),
  digests: Type.Object({
    id: Count,
    places: Places,
    ranges: Type.Array(Type.Object({ ...RANGE, digest: Text })),
    cost: Count,
    next: Type.Optional(Type.Object(SERIES)),
    versions: Type.Optional(
      Type.Object({ files: Type.Array(Type.Tuple([Type.Number(), Type.Number()])), openMs: Time }),
    ),
  }),
  pullPoints: Type.Object({ id: Count, range: Type.Object(RANGE) }),
  points: Type.Object({ id: Count, places: Places, toMs: Time, replaced: Type.Optional(Replaced) }),
};

export type JsonKind = "pullState" | "state" | "pullDigests" | "digests" | "pullPoints" | "points";

/** Throws a SyntaxError. */
export function readJsonFrame(kind: JsonKind, bytes: Uint8Array | undefined): object {
  const value = parseOutsideJson(new TextDecoder().decode(bytes));
  const schema: TSchema = SCHEMAS[kind];
  if (!Value.Check(schema, value)) throw new SyntaxError(`The frame "${kind}" does not fit its schema.`);
  return { ...(value as object), kind };
}
