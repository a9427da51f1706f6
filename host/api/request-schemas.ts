/** Schemas of what the API is asked; each request is checked against them. */
import { type Static, type TSchema, Type } from "typebox";
import { LIMITS } from "../../protocols/table.ts";
import { TAG_CHARS_MAX } from "../gateway/requests/bodies.ts";
import { closed, ShadowValue } from "../gateway/requests/schema-parts.ts";
import { TIME_PATTERN } from "./time.ts";

export const HISTORY_POINTS_MAX = 10_000;
export const DEVICES_PAGE_MAX = 1000;
export const COMMAND_TIMEOUT_MS_MAX = 60_000;

export const DeviceId = Type.String({
  pattern: "^[a-z0-9][a-z0-9-]{0,30}$",
  maxLength: LIMITS.DEVICE_ID_BYTES_MAX,
  description: "Device id",
});
const Name = Type.String({ minLength: 1, maxLength: LIMITS.NAME_BYTES_MAX });
const NAME_KEY = `^[^\\u0000]{1,${LIMITS.NAME_BYTES_MAX}}$`;
const namedValues = <T extends TSchema>(value: T, countMax: number) =>
  Type.Unsafe<Record<string, Static<T>>>({
    type: "object",
    patternProperties: { [NAME_KEY]: value },
    additionalProperties: false,
    maxProperties: countMax,
  });

export const DeviceParams = Type.Object({ id: DeviceId }, closed);

export const TagParams = Type.Object(
  { tag: Type.String({ minLength: 1, maxLength: TAG_CHARS_MAX, description: "Tag of devices" }) },
  closed,
);

export const NoQuery = Type.Object({}, closed);

export const DevicesQuery = Type.Object(
  {
    limit: Type.Integer({
      minimum: 1,
      maximum: DEVICES_PAGE_MAX,
      default: DEVICES_PAGE_MAX,
      description: "Devices of a page",
    }),
    after: Type.Optional(
      Type.String({
        pattern: "^[a-z0-9-]{1,31}$",
        description: "Devices whose id comes after this one; `next` of the page before.",
      }),
    ),
    tag: Type.Optional(
      Type.String({ minLength: 1, maxLength: TAG_CHARS_MAX, description: "Those that have it" }),
    ),
  },
  closed,
);

export const TelemetryQuery = Type.Object(
  {
    metric: Type.String({
      minLength: 1,
      maxLength: LIMITS.METRIC_NAME_BYTES_MAX,
      description: "Metric name",
    }),
    from: Type.Optional(
      Type.String({ pattern: TIME_PATTERN, description: "ISO 8601 or ms; an hour before `to` by default" }),
    ),
    to: Type.Optional(Type.String({ pattern: TIME_PATTERN, description: "ISO 8601 or ms; now by default" })),
    resolution: Type.Unsafe<"raw" | "minute" | "hour">({
      type: "string",
      enum: ["raw", "minute", "hour"],
      default: "raw",
      description: "Single readings, or roll-ups",
    }),
    limit: Type.Integer({
      minimum: 1,
      maximum: HISTORY_POINTS_MAX,
      default: 1000,
      description: "Newest points kept",
    }),
  },
  closed,
);

export const ShadowHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({
      pattern: '^(\\*|[0-9]{1,10}|"[0-9]{1,10}")$',
      description: "Version of desired that the change was made for",
    }),
  ),
});

export const ShadowPatch = Type.Object(
  { desired: namedValues(Type.Union([ShadowValue, Type.Null()]), LIMITS.SHADOW_ENTRIES_MAX) },
  { ...closed, description: "Entries of desired to set; null removes one." },
);

export const CommandBody = Type.Object(
  {
    name: Name,
    args: Type.Optional(namedValues(ShadowValue, LIMITS.COMMAND_ARGS_MAX)),
    timeoutMs: Type.Optional(Type.Integer({ minimum: 100, maximum: COMMAND_TIMEOUT_MS_MAX })),
  },
  closed,
);

export const CommandHeaders = Type.Object({
  "idempotency-key": Type.Optional(
    Type.String({
      pattern: "^[ -~]{1,128}$",
      description: "A repeated request with the same key gets one command, and its answer",
    }),
  ),
});

const OFFSET_PATTERN = "^[0-9]{1,15}$";
export const EventsQuery = Type.Object(
  {
    from: Type.Optional(
      Type.String({ pattern: OFFSET_PATTERN, description: "Log offset to begin at; without it, now" }),
    ),
  },
  closed,
);
export const EventsHeaders = Type.Object({
  "last-event-id": Type.Optional(
    Type.String({
      pattern: `^(|${OFFSET_PATTERN.slice(1, -1)})$`,
      description: "Goes on after this event; wins over `from`",
    }),
  ),
});

export type DeviceParams = Static<typeof DeviceParams>;
export type TagParams = Static<typeof TagParams>;
export type DevicesQuery = Static<typeof DevicesQuery>;
export type TelemetryQuery = Static<typeof TelemetryQuery>;
export type ShadowHeaders = Static<typeof ShadowHeaders>;
export type ShadowPatch = Static<typeof ShadowPatch>;
export type CommandBody = Static<typeof CommandBody>;
export type CommandHeaders = Static<typeof CommandHeaders>;
export type EventsQuery = Static<typeof EventsQuery>;
export type EventsHeaders = Static<typeof EventsHeaders>;
