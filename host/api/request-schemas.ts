/** Schemas of what the API is asked; each request is checked against them. */
import { type Static, type TSchema, Type } from "typebox";
import { LIMITS } from "../../protocols/table.ts";
import { closed, ShadowValue } from "../gateway/operations/schema-parts.ts";
import { TIME_PATTERN } from "../gateway/operations/time.ts";
import { TAG_CHARS_MAX } from "../gateway/requests/bodies.ts";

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
  {
    tag: Type.String({ minLength: 1, maxLength: TAG_CHARS_MAX, description: "Tag that selects the devices" }),
  },
  closed,
);

export const NoQuery = Type.Object({}, closed);

export const DevicesQuery = Type.Object(
  {
    limit: Type.Integer({
      minimum: 1,
      maximum: DEVICES_PAGE_MAX,
      default: DEVICES_PAGE_MAX,
      description: "Maximum number of devices per page",
    }),
    after: Type.Optional(
      Type.String({
        pattern: "^[a-z0-9-]{1,31}$",
        description:
          "Only devices whose id sorts after this one; pass the `next` value of the previous page.",
      }),
    ),
    tag: Type.Optional(
      Type.String({ minLength: 1, maxLength: TAG_CHARS_MAX, description: "Only devices with this tag" }),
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
      Type.String({
        pattern: TIME_PATTERN,
        description: "Start time, as ISO 8601 or ms since 1970 (default: an hour before `to`)",
      }),
    ),
    to: Type.Optional(
      Type.String({
        pattern: TIME_PATTERN,
        description: "End time, as ISO 8601 or ms since 1970 (default: now)",
      }),
    ),
    resolution: Type.Unsafe<"raw" | "minute" | "hour">({
      type: "string",
      enum: ["raw", "minute", "hour"],
      default: "raw",
      description: "Whether to return single readings, or aggregates per minute or hour",
    }),
    limit: Type.Integer({
      minimum: 1,
      maximum: HISTORY_POINTS_MAX,
      default: 1000,
      description: "Maximum number of points; the newest are returned",
    }),
  },
  closed,
);

export const ShadowHeaders = Type.Object({
  "if-match": Type.Optional(
    Type.String({
      pattern: '^(\\*|[0-9]{1,10}|"[0-9]{1,10}")$',
      description: "Apply the change only if the desired settings still have this version",
    }),
  ),
});

export const ShadowPatch = Type.Object(
  { desired: namedValues(Type.Union([ShadowValue, Type.Null()]), LIMITS.SHADOW_ENTRIES_MAX) },
  { ...closed, description: "Desired settings to change; null removes a setting." },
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
      description: "Requests with the same key run the command only once, and get the same response",
    }),
  ),
});

const OFFSET_PATTERN = "^[0-9]{1,15}$";
export const EventsQuery = Type.Object(
  {
    from: Type.Optional(
      Type.String({
        pattern: OFFSET_PATTERN,
        description: "Log offset to start at (default: only new events)",
      }),
    ),
  },
  closed,
);
export const EventsHeaders = Type.Object({
  "last-event-id": Type.Optional(
    Type.String({
      pattern: `^(|${OFFSET_PATTERN.slice(1, -1)})$`,
      description: "Resume after this event; overrides `from`",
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
