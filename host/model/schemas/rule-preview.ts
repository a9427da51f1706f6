/** The schema of the preview of an alert rule or a trigger. */
import { Type } from "typebox";
import { Count, TimeMs } from "../operations/schema-parts.ts";

export const Preview = Type.Object({
  devices: Type.Integer({ description: "Devices that the rule applies to" }),
  checked: Type.Integer({ description: "Devices whose readings were replayed" }),
  fromMs: TimeMs("Since when all readings of those devices were replayed"),
  count: Count,
  newest: Type.Array(
    Type.Object({
      device: Type.String(),
      sinceMs: TimeMs("When it began"),
      endedMs: Type.Optional(TimeMs("When it ended")),
      summary: Type.String(),
    }),
  ),
});
