/** The schemas of shadows. */
import { Type } from "typebox";
import type { Table } from "../../../protocols/app-data.ts";
import { LIMITS } from "../../../protocols/table.ts";
import {
  AnyValue,
  Count,
  limitedValuesByName,
  ShadowValue,
  valuesByName,
} from "../operations/schema-parts.ts";

export const Values = Type.Record(Type.String(), ShadowValue);

const TableRow = valuesByName(AnyValue);
const TableValue = Type.Unsafe<Table>(
  Type.Union([TableRow, Type.Array(TableRow)], { description: "A setting that is a record or a list" }),
);

const ShadowConflict = Type.Object({
  key: Type.String(),
  writes: Type.Array(
    Type.Object({ gateway: Type.Optional(Type.String()), value: Type.Optional(ShadowValue) }),
    {
      description:
        "The conflicting writes. The first is the current desired value, and one without a value is a removal",
    },
  ),
});

export const Shadow = Type.Object(
  {
    device: Type.String(),
    desired: Values,
    reported: Values,
    delta: Values,
    version: Count,
    reportedVersion: Count,
    readOnly: Type.Optional(
      Type.Array(Type.String(), { description: "Reported values that cannot be changed" }),
    ),
    overruled: Type.Optional(
      Type.Record(Type.String(), Type.String(), {
        description: "Who keeps each desired value from applying",
      }),
    ),
    tables: Type.Optional(
      Type.Record(
        Type.String(),
        Type.Object({ desired: Type.Optional(TableValue), reported: Type.Optional(TableValue) }),
        { description: "The contents of the settings that are lists or records" },
      ),
    ),
    refused: Type.Optional(
      Type.Record(Type.String(), Type.Object({ value: AnyValue, reason: Type.String() }), {
        description: "The values that the app has refused, each until its key is set again",
      }),
    ),
    conflicts: Type.Optional(
      Type.Array(ShadowConflict, {
        description:
          "Keys that were changed on both sides of a network partition; each is listed until it is written again",
      }),
    ),
  },
  { title: "Shadow" },
);

export const Desired = valuesByName(Type.Union([AnyValue, Type.Null()]));
export const DesiredChange = valuesByName(Type.Union([AnyValue, TableValue, Type.Null()]));
export const Enforce = Type.Optional(
  Type.Boolean({ description: "Undo changes that are made at the device" }),
);
/** What the routes that change desired settings have in common. */
export const DESIRED_ROUTE = {
  fields: {
    desired: limitedValuesByName(
      Type.Union([ShadowValue, TableValue, Type.Null()]),
      LIMITS.LARGE_SHADOW_ENTRIES_MAX,
    ),
  },
  body: { description: "Desired settings to change; null removes a setting." },
} as const;
