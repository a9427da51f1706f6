/** The schema of the report on a group. */
import { Type } from "typebox";
import { ShadowValue } from "../operations/schema-parts.ts";

export const GroupReport = Type.Object(
  {
    tag: Type.String(),
    devices: Type.Integer({ minimum: 1, description: "Devices that have the tag" }),
    outcomes: Type.Array(
      Type.Object({
        device: Type.String(),
        outcome: Type.String({ description: "`ok`, or an error code" }),
        message: Type.Optional(Type.String({ description: "Human-readable error message" })),
        result: Type.Optional(ShadowValue),
      }),
      { description: "One outcome per device, in order of arrival" },
    ),
  },
  { title: "GroupReport" },
);
