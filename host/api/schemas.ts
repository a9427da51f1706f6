/** Schemas of the API's answers. Those with a title have a type of that name in generated clients. */

import { type Static, Type } from "typebox";
import { CATEGORIES, RECOVERIES } from "../../protocols/table.ts";
import { ROLES } from "../gateway/access/access-file.ts";
import {
  Count,
  closed,
  list,
  oneOf,
  Severity,
  ShadowValue,
  TimeMs,
} from "../gateway/operations/schema-parts.ts";
import { DeviceResources } from "./health-schemas.ts";

export const Nothing = Type.Object({}, { ...closed, description: "The request succeeded." });

const Metric = Type.Object({
  name: Type.String(),
  unit: Type.String(),
  value: Type.Optional(Type.Number()),
  timeMs: Type.Optional(TimeMs("Time of the newest reading")),
});

const Firmware = Type.Object({
  sequence: Type.Integer({
    description: "Sequence number of the running release, or 0 for the firmware that was flashed",
  }),
  isOnTrial: Type.Boolean(),
  keyId: Type.String({ description: "The first 16 digits of the signing key that the device trusts" }),
  previous: Type.Optional(Type.Integer({ description: "The release that the device can roll back to" })),
  reverted: Type.Optional(Type.Object({ sequence: Type.Integer(), code: Type.String() })),
});

export const Device = Type.Object(
  {
    id: Type.String(),
    state: oneOf(["online", "offline", "unknown"]),
    resources: Type.Optional(DeviceResources),
    firmware: Type.Optional(Firmware),
    servedBy: Type.Optional(
      Type.String({
        description:
          "The gateway that owns the device, if it is not this one; the other fields may then be out of date",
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
    commands: Type.Array(Type.String()),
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
    stopped: Type.Optional(Type.String({ description: "Error code that explains why the app is stopped" })),
    label: Type.Optional(Type.String({ description: "Display name of the device" })),
    tags: Type.Optional(Type.Array(Type.String(), { description: "Tags that users gave the device" })),
    place: Type.Optional(Type.String({ description: "Where the device is installed, as entered by a user" })),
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
        value: Type.Number(),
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
export const DeviceHistograms = Type.Object(
  {
    device: Type.String(),
    histograms: Type.Array(Type.Object(histogramFields)),
  },
  { title: "DeviceHistograms" },
);
export const Histograms = list(
  "histograms",
  Type.Object({ ...histogramFields, sum: Type.Number(), devices: Count }),
  { title: "Histograms" },
);

const Values = Type.Record(Type.String(), ShadowValue);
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
    conflicts: Type.Optional(
      Type.Array(ShadowConflict, {
        description:
          "Keys that were changed on both sides of a network partition; each is listed until it is written again",
      }),
    ),
  },
  { title: "Shadow" },
);

export const Command = Type.Object(
  {
    device: Type.String(),
    id: Count,
    name: Type.String(),
    state: oneOf(["sent", "acked", "failed", "timeout"]),
    code: Type.Optional(Type.String()),
    result: Type.Optional(ShadowValue),
    sentMs: TimeMs("When the command was sent"),
    endedMs: Type.Optional(TimeMs("When the command ended")),
  },
  { title: "Command" },
);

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

export const Errors = list(
  "errors",
  Type.Object({
    code: Type.String(),
    component: Type.String(),
    severity: Severity,
    recovery: Type.Unsafe<string>({
      type: "string",
      enum: [...RECOVERIES],
      description: "Recommended recovery action for this code and severity",
    }),
    count: Count,
    perMinute: Type.Number(),
    lastMs: TimeMs("When the error last occurred"),
    help: Type.String({ description: "What the code means and what to do" }),
    last: Type.Array(
      Type.Object({
        timeMs: TimeMs("When it happened"),
        message: Type.String(),
        device: Type.Optional(Type.String()),
        context: Type.Record(Type.String(), ShadowValue),
      }),
    ),
  }),
  { title: "Errors" },
);

const Copies = Type.Array(
  Type.Object({
    gateway: Type.String(),
    isHeard: Type.Boolean(),
    behindBytes: Type.Integer({
      minimum: 0,
      description: "Bytes of this node's log that the other node does not have yet",
    }),
    lacksHistory: Type.Optional(
      Type.Boolean({ description: "The node is still fetching history that is older than the logs" }),
    ),
    differs: Type.Optional(
      Type.Boolean({
        description: "Its history differs from another node's, and that could not be repaired",
      }),
    ),
    comparedMs: Type.Optional(
      Type.Number({
        description: "When this node last finished comparing the two histories, in ms since 1970",
      }),
    ),
  }),
  { description: "The other nodes that replicate this node's log, if replication is on" },
);

export const Info = Type.Object(
  {
    site: Type.String(),
    version: Type.String(),
    startedMs: TimeMs("When the gateway started"),
    log: Type.Object({ startOffset: Count, syncedOffset: Count, segments: Count, tornBytes: Count }),
    forwarder: Type.Optional(
      Type.Object({
        target: Type.String(),
        connected: Type.Boolean(),
        cursor: Count,
        backlogBytes: Count,
        forwarded: Count,
      }),
    ),
    shared: Type.Optional(
      Type.Object(
        {
          gateway: Type.String({ description: "Name of this gateway" }),
          gateways: Type.Array(Type.String()),
          isSettled: Type.Boolean({ description: "False while devices are moving between gateways" }),
          serves: Type.Integer({
            minimum: 0,
            description: "Number of devices that the gateway currently owns",
          }),
          copies: Type.Optional(Copies),
        },
        { description: "Present if several gateways share the site's devices" },
      ),
    ),
    totals: Type.Object({
      devices: Count,
      online: Count,
      messages: Count,
      readings: Count,
      duplicates: Count,
      dropped: Count,
      refused: Count,
      commandsSent: Count,
      commandsAcked: Count,
    }),
  },
  { title: "Info" },
);

const BoxStatus = Type.Object({
  node: Type.Object(
    {
      id: Count,
      role: Type.String(),
      leader: Type.Integer({ description: "Id of the leader, or 0 if none is known" }),
    },
    { description: "This machine's member of the replicated store" },
  ),
  gateway: Type.Optional(
    Type.Object(
      {
        serves: Type.Integer({ minimum: 0, description: "Number of devices that it owns" }),
        forwards: Type.Boolean(),
        copies: Copies,
        oneCopySinceMs: Type.Optional(
          TimeMs("Time since which new readings have been stored on this node's disk only"),
        ),
      },
      { description: "Absent while the node's gateway is starting" },
    ),
  ),
});
export const SiteBoxes = Type.Object(
  {
    site: Type.String(),
    leader: Type.Union([Type.String(), Type.Null()], {
      description: "The leader, or null if there is no majority",
    }),
    boxes: Type.Array(
      Type.Object({
        gateway: Type.String(),
        node: Count,
        address: Type.String(),
        fingerprint: Type.String({ description: "Fingerprint of the node's certificate" }),
        isWitness: Type.Optional(
          Type.Boolean({ description: "True for a witness, which votes but runs no gateway" }),
        ),
        status: Type.Optional(BoxStatus),
      }),
      { description: "The site's nodes; a node without `status` did not respond" },
    ),
  },
  { title: "SiteBoxes" },
);

export const Session = Type.Object({
  name: Type.String(),
  role: oneOf(ROLES),
  authentication: Type.Boolean({ description: "False if authentication is off" }),
});

export type Devices = Static<typeof Devices>;
export type Session = Static<typeof Session>;

export const Failure = Type.Object(
  {
    error: Type.Object({
      code: Type.String({ description: "Error code, such as DEVICE_UNKNOWN; later versions may add codes" }),
      number: Type.Integer({ description: "Numeric form of the error code" }),
      severity: Severity,
      category: oneOf(CATEGORIES),
      recovery: oneOf(RECOVERIES),
      message: Type.String({ description: "Human-readable description of what happened and what to do" }),
      context: Type.Record(Type.String(), Type.Union([Type.String(), Type.Number(), Type.Boolean()])),
      cause: Type.Optional(
        Type.Object(
          { code: Type.Optional(Type.String()), message: Type.String() },
          {
            description:
              "The underlying error, either in the same format or as an external error with a name",
          },
        ),
      ),
    }),
  },
  { title: "Failure" },
);
