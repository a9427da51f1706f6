/** The schemas of devices, their history and their logs. */

import { type Static, Type } from "typebox";
import { LIMITS } from "../../../protocols/table.ts";
import { METRIC_KINDS, VALUE_LABEL_CHARS_MAX } from "../device-model.ts";
import {
  AnyValue,
  Count,
  closed,
  oneOf,
  ShadowValue,
  TAG_CHARS_MAX,
  TimeMs,
} from "../operations/schema-parts.ts";
import { ENTRY_TYPES, LEVELS } from "../service/log-search.ts";
import { INHERITED_KINDS } from "../service/replacements.ts";
import { TAGS_MAX } from "../tags.ts";
import { DOUBT_REASONS, type DoubtReason } from "../value-doubts.ts";
import { DeviceResources } from "./health.ts";

const tags = (description: string) =>
  Type.Array(Type.String({ maxLength: TAG_CHARS_MAX }), { maxItems: TAGS_MAX, description });

export const DevicePatch = Type.Object(
  {
    label: Type.Optional(
      Type.String({
        maxLength: LIMITS.LABEL_BYTES_MAX,
        description: "Display name of the device; if empty, the device's own name is used",
      }),
    ),
    tags: Type.Optional(tags("Replaces all tags of the device, such as greenhouse-2")),
    addTags: Type.Optional(tags("Tags to add")),
    removeTags: Type.Optional(tags("Tags to remove")),
    isConfirmed: Type.Optional(
      Type.Boolean({
        description:
          "Show the device and its whole history to the added tags' log-ins, although another customer has had it",
      }),
    ),
    valueLabels: Type.Optional(
      Type.Record(Type.String(), Type.String({ maxLength: VALUE_LABEL_CHARS_MAX }), {
        description:
          "Labels for metrics, states and events, by their names; an empty one restores the declared label",
      }),
    ),
    isOutOfService: Type.Optional(
      Type.Boolean({
        description: "The device is idle on purpose, so it starts no automations and raises few alerts",
      }),
    ),
    place: Type.Optional(
      Type.String({ maxLength: LIMITS.LABEL_BYTES_MAX, description: "Where the device is installed" }),
    ),
  },
  closed,
);

const ValueClass = Type.Optional(
  Type.String({ description: "What the value is about, named like a device class of Home Assistant" }),
);
const ValueLabel = Type.Optional(Type.String({ description: "Display name of the value" }));
const SourceField = Type.Optional(
  Type.String({ description: "The field of the device's messages, if it has another name there" }),
);

const Inherited = Type.Object({
  name: Type.String(),
  kind: oneOf(INHERITED_KINDS),
  value: Type.Optional(AnyValue),
  unit: Type.Optional(Type.String()),
  isAsked: Type.Optional(Type.Boolean({ description: "It waits for a person's decision" })),
  problem: Type.Optional(Type.String({ description: "Why it cannot be restored now" })),
});

const State = Type.Object({
  name: Type.String(),
  label: ValueLabel,
  kind: oneOf(["state", "text"]),
  class: ValueClass,
  unit: Type.Optional(Type.String()),
  isInverted: Type.Optional(Type.Boolean({ description: "The class applies while the value is false" })),
  sentAs: Type.Optional(
    Type.Unsafe<readonly [string, string]>(
      Type.Array(Type.String(), { description: "The device's words for false and true" }),
    ),
  ),
  isReadOnly: Type.Optional(Type.Boolean()),
  isPlainState: Type.Optional(Type.Boolean({ description: "It can be set, but is no setting of its app" })),
  isOfProgram: Type.Optional(
    Type.Boolean({ description: "It belongs to a C program, and goes on while the app is stopped" }),
  ),
  isShared: Type.Optional(Type.Boolean({ description: "All boards of its group have it in common" })),
  switch: Type.Optional(
    Type.Object(
      {
        heldAt: Type.Optional(Type.Boolean({ description: "The level at which an interlock holds it" })),
        waitsForRelease: Type.Boolean({ description: "It takes the other level when the hold ends" }),
        isTripped: Type.Boolean(),
        isSafeOn: Type.Boolean(),
        keepsHold: Type.Boolean({ description: "A hold outlasts a restart of the board" }),
      },
      { description: "The status of a board's Switch" },
    ),
  ),
  accepts: Type.Optional(
    Type.Object(
      {
        min: Type.Optional(Type.Number()),
        max: Type.Optional(Type.Number()),
        step: Type.Optional(Type.Number()),
        choices: Type.Optional(Type.Unsafe<readonly string[]>(Type.Array(Type.String()))),
      },
      { description: "The range or the choices that the device declares for setting the state" },
    ),
  ),
  field: SourceField,
});

const Form = Type.Object({
  kind: oneOf(["command", "list", "record"]),
  name: Type.String(),
  fields: Type.Array(
    Type.Object({
      name: Type.String(),
      type: Type.String({ description: "number, boolean, string, or time for a time of day such as 08:30" }),
      label: Type.Optional(Type.String()),
      unit: Type.Optional(Type.String()),
      min: Type.Optional(Type.Number()),
      max: Type.Optional(Type.Number()),
      maxBytes: Type.Optional(Type.Number()),
      default: Type.Optional(Type.Union([Type.Boolean(), Type.Number(), Type.String()])),
      isOptional: Type.Optional(Type.Boolean()),
      choices: Type.Optional(Type.Unsafe<readonly string[]>(Type.Array(Type.String()))),
    }),
  ),
});

const Metric = Type.Object({
  name: Type.String(),
  label: ValueLabel,
  unit: Type.String(),
  kind: Type.Optional(oneOf(METRIC_KINDS)),
  class: ValueClass,
  field: SourceField,
  wrapsAt: Type.Optional(Type.Number({ description: "The value at which a counter starts again at 0" })),
  value: Type.Optional(Type.Number()),
  timeMs: Type.Optional(TimeMs("Time of the newest reading")),
});

const Firmware = Type.Object({
  sequence: Type.Integer({
    description: "Sequence number of the running release, or 0 for the firmware that was flashed",
  }),
  isOnTrial: Type.Boolean(),
  keyId: Type.String({ description: "The first 16 digits of the signing key that the device trusts" }),
  image: Type.Optional(
    Type.Object(
      { baseCrc: Type.Integer(), appCrc: Type.Integer() },
      {
        description:
          "The CRC-32 of each part of the running image. An update is sent as the difference from it",
      },
    ),
  ),
  previous: Type.Optional(Type.Integer({ description: "The release that the device can roll back to" })),
  floor: Type.Optional(
    Type.Integer({ description: "A later release that the device has left. It refuses all earlier ones" }),
  ),
  repairs: Type.Optional(Type.Integer({ description: "How often the loader has repaired a damaged image" })),
  reverted: Type.Optional(Type.Object({ sequence: Type.Integer(), code: Type.String() })),
});

export const AsleepUntil = Type.Optional(
  TimeMs("When a board that has gone to sleep has said that it will be back"),
);

export const Waiting = Type.Optional(
  Type.Object(
    { settings: Type.Optional(Count), commands: Type.Optional(Count), update: Type.Optional(Type.Boolean()) },
    { description: "What a board that sleeps will get when it wakes" },
  ),
);

export const Device = Type.Object(
  {
    id: Type.String(),
    state: oneOf(["online", "offline", "unknown"]),
    asleepUntilMs: AsleepUntil,
    waiting: Waiting,
    resources: Type.Optional(DeviceResources),
    firmware: Type.Optional(Firmware),
    servedBy: Type.Optional(
      Type.String({
        description:
          "The gateway that owns the device, if it is not this one; `state` is then what that gateway reports",
      }),
    ),
    hangsAt: Type.Optional(
      Type.String({
        description: "The gateway to whose port the device is connected; no other gateway can serve it",
      }),
    ),
    board: Type.String(),
    app: Type.String(),
    version: Type.String(),
    boot: Count,
    seq: Count,
    lastSeenMs: TimeMs("Time of the device's last message"),
    metrics: Type.Array(Metric),
    states: Type.Optional(Type.Array(State, { description: "What the device's states mean" })),
    reported: Type.Optional(
      Type.Record(Type.String(), ShadowValue, { description: "The present value of each state" }),
    ),
    newSensors: Type.Optional(
      Type.Array(Type.Object({ address: Type.String(), metric: Type.String() }), {
        description: "New sensors, each with the metric of a missing one that it may have replaced",
      }),
    ),
    doubts: Type.Optional(
      Type.Array(
        Type.Object({ name: Type.String(), reason: oneOf(Object.keys(DOUBT_REASONS) as DoubtReason[]) }),
        {
          description: "Metrics and states whose present values are in doubt, and so start no machine",
        },
      ),
    ),
    events: Type.Optional(
      Type.Array(
        Type.Object({ name: Type.String(), label: ValueLabel, class: ValueClass, field: SourceField }),
        {
          description: "The events that a third-party device has sent",
        },
      ),
    ),
    address: Type.Optional(Type.String({ description: "Hardware address of a third-party device" })),
    via: Type.Optional(Type.String({ description: "Id of the bridge that connects the device" })),
    isDiscovered: Type.Optional(
      Type.Boolean({ description: "The device describes itself through Home Assistant's discovery" }),
    ),
    commands: Type.Array(Type.String()),
    commandLabels: Type.Optional(
      Type.Record(Type.String(), Type.String(), { description: "Display names of the commands" }),
    ),
    revision: Type.Optional(Type.String({ description: "The hardware revision that the board reports" })),
    checksSavedValues: Type.Optional(
      Type.Boolean({ description: "The app saves the units of its values, and checks them after an update" }),
    ),
    programCalls: Type.Optional(
      Type.String({ description: "Checksums of the functions and events of the C program around the app" }),
    ),
    takesLargeTables: Type.Optional(
      Type.Boolean({ description: "The firmware has room for an app with large tables" }),
    ),
    arguments: Type.Optional(
      Type.Array(
        Type.Object({
          command: Type.String(),
          name: Type.String(),
          low: Type.Number(),
          high: Type.Number(),
          text: Type.Optional(
            Type.Boolean({ description: "The argument is a string; low and high limit its length in bytes" }),
          ),
        }),
        { description: "Arguments of each command, if the app declares them" },
      ),
    ),
    forms: Type.Optional(
      Type.Array(Form, {
        description: "Fields of the app's commands, and of its settings that are lists or records",
      }),
    ),
    totals: Type.Optional(
      Type.Array(Type.Object({ name: Type.String(), value: Type.Number(), unit: Type.String() }), {
        description: "The app's stored numbers, which can be six minutes old",
      }),
    ),
    inherited: Type.Optional(
      Type.Array(Inherited, { description: "Values of a replaced board that the new one does not have yet" }),
    ),
    stopped: Type.Optional(Type.String({ description: "Error code that explains why the app is stopped" })),
    label: Type.Optional(Type.String({ description: "Display name of the device" })),
    tags: Type.Optional(Type.Array(Type.String(), { description: "Tags that users gave the device" })),
    closedTags: Type.Optional(
      Type.Array(Type.String(), {
        description: "Its tags whose log-ins do not see it, because another customer has had it",
      }),
    ),
    place: Type.Optional(Type.String({ description: "Where the device is installed, as entered by a user" })),
    isOutOfService: Type.Optional(
      Type.Boolean({
        description: "The device is idle on purpose, so it starts no automations and raises few alerts",
      }),
    ),
    chipId: Type.Optional(Type.String({ description: "Factory-set ID of the board's chip, in hexadecimal" })),
    pins: Type.Array(
      Type.Object({
        pin: Count,
        mode: Type.Integer({ description: "0 off, 1 input, 2 output, 3 PWM, 4 analog" }),
        value: Type.Number(),
      }),
      { description: "Pin states that the device last reported" },
    ),
    counts: Type.Object({
      readings: Count,
      messages: Count,
      duplicates: Count,
      dropped: Count,
      possibleGaps: Count,
      errors: Count,
    }),
  },
  { title: "Device" },
);

export const Devices = Type.Object(
  {
    devices: Type.Array(Device),
    next: Type.Optional(
      Type.String({ description: "Cursor for the next page; pass it as the parameter `after`" }),
    ),
  },
  { title: "Devices" },
);

export const Telemetry = Type.Object(
  {
    device: Type.String(),
    metric: Type.String(),
    resolution: oneOf(["raw", "minute", "hour"]),
    fromMs: TimeMs("Start of the range"),
    toMs: TimeMs("End of the range"),
    olderMs: Type.Optional(
      TimeMs(
        "Present if `limit` cut off older points. To get those points, pass this time as the parameter `to`",
      ),
    ),
    points: Type.Array(
      Type.Object({
        timeMs: TimeMs("Time of the point"),
        value: Type.Number({
          description: "Of a minute or an hour: the mean, or an angle's circular mean",
        }),
        last: Type.Optional(
          Type.Number({ description: "Last reading of a counter or total in the minute or hour" }),
        ),
        isTimeEstimated: Type.Optional(Type.Boolean({ description: "The reading's time is an estimate" })),
        isEstimated: Type.Optional(Type.Boolean()),
        count: Type.Optional(Count),
        min: Type.Optional(Type.Number()),
        max: Type.Optional(Type.Number()),
      }),
    ),
  },
  { title: "Telemetry" },
);

const histogramFields = {
  metric: Type.String(),
  unit: Type.String(),
  app: Type.String({ description: "The firmware that reported the histogram" }),
  version: Type.String(),
  sinceMs: TimeMs("Time of the first report"),
  lastMs: TimeMs("Time of the last report"),
  count: Count,
  mean: Type.Number(),
  min: Type.Number(),
  p50: Type.Number({
    description:
      "The median. It may be too high by up to 1 / 2^bits of its value, which is 3.1 % for a histogram with 5 bits",
  }),
  p90: Type.Number(),
  p99: Type.Number(),
  max: Type.Number(),
  perSecond: Type.Number({ description: "Values per second, according to the last report" }),
};

export const Histogram = Type.Object(histogramFields);

export const DeviceHistograms = Type.Object(
  {
    device: Type.String(),
    histograms: Type.Array(Histogram),
  },
  { title: "DeviceHistograms" },
);

export const FirmwareHistogram = Type.Object({ ...histogramFields, sum: Type.Number(), devices: Count });
export type Devices = Static<typeof Devices>;

export const Logs = Type.Object({
  entries: Type.Array(
    Type.Object({
      id: Type.String(),
      timeMs: TimeMs("When it happened"),
      device: Type.String(),
      type: oneOf(ENTRY_TYPES),
      level: oneOf(LEVELS),
      name: Type.String({ description: "The event's name, the error's code, `log`, or the gateway's name" }),
      trace: Type.Optional(Type.String({ description: "Trace id, if tracing is on" })),
      text: Type.Optional(Type.String()),
      value: Type.Optional(ShadowValue),
    }),
  ),
  next: Type.Optional(
    Type.String({
      description: "Cursor for the next page, absent on the last page. An empty page can still have one",
    }),
  ),
});

export const StateTimeline = Type.Object(
  {
    changes: Type.Array(
      Type.Object({
        timeMs: TimeMs("When the gateway received the value"),
        value: Type.Unsafe<boolean | number | string | null>({
          type: ["boolean", "number", "string", "null"],
        }),
      }),
      {
        description: "Oldest first, beginning with the value at the range's start; null is an unknown value",
      },
    ),
    olderMs: Type.Optional(
      TimeMs("If the limit has cut off older changes, they follow with this as the end"),
    ),
  },
  { title: "StateTimeline" },
);
