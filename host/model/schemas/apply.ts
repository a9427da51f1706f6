/** The schemas of transactions on a group, and of what a device was at a time. */
import { Type } from "typebox";
import { Count, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { PAST_PARTS } from "../service/apply.ts";

export const Report = Type.Object(
  {
    id: Type.String(),
    devices: Count,
    state: oneOf(["committed", "aborted"]),
    reason: Type.Optional(Type.String()),
  },
  { title: "ApplyReport" },
);

const Part = Type.Optional(Type.Object({ sinceMs: TimeMs("When it last changed"), value: Type.Unknown() }));

export const Past = Type.Object(
  {
    device: Type.String(),
    timeMs: TimeMs("The time that was looked up"),
    ...Object.fromEntries(PAST_PARTS.map((part) => [part, Part])),
  },
  { title: "DevicePast" },
);
