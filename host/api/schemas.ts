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
} from "../gateway/requests/schema-parts.ts";
import { DeviceResources } from "./health-schemas.ts";

export const Nothing = Type.Object({}, { ...closed, description: "It is done." });

const Metric = Type.Object({
  name: Type.String(),
  unit: Type.String(),
  value: Type.Optional(Type.Number()),
  timeMs: Type.Optional(TimeMs("Time of the newest reading")),
});

const Firmware = Type.Object({
  sequence: Type.Integer({ description: "Of the release that it runs; 0: as it was flashed" }),
  isOnTrial: Type.Boolean(),
  keyId: Type.String({ description: "The first 16 digits of the key that it trusts" }),
  previous: Type.Optional(Type.Integer({ description: "The release that it can go back to" })),
  reverted: Type.Optional(Type.Object({ sequence: Type.Integer(), code: Type.String() })),
});

export const Device = Type.Object(
  {
    id: Type.String(),
    state: oneOf(["online", "offline", "unknown"]),
    resources: Type.Optional(DeviceResources),
    firmware: Type.Optional(Firmware),
    servedBy: Type.Optional(
      Type.String({ description: "The gateway that serves it, where it is another; the rest is of before" }),
    ),
    hangsAt: Type.Optional(
      Type.String({ description: "The gateway at whose port it hangs: no other of the site can serve it" }),
    ),
    board: Type.String(),
    app: Type.String(),
    version: Type.String(),
    boot: Count,
    seq: Count,
    lastSeenMs: TimeMs("Last message"),
    metrics: Type.Array(Metric),
    commands: Type.Array(Type.String()),
    arguments: Type.Optional(
      Type.Array(
        Type.Object({
          command: Type.String(),
          name: Type.String(),
          low: Type.Number(),
          high: Type.Number(),
          text: Type.Optional(Type.Boolean({ description: "A text; low and high count its bytes" })),
        }),
        { description: "What commands take, where the app declares them" },
      ),
    ),
    stopped: Type.Optional(Type.String({ description: "Code why the app is left stopped" })),
    label: Type.Optional(Type.String({ description: "What people call it, where its id says less" })),
    tags: Type.Optional(Type.Array(Type.String(), { description: "Groups that people put it in" })),
    place: Type.Optional(Type.String({ description: "Where they say that it is" })),
    chipId: Type.Optional(
      Type.String({ description: "Number that the board's chip was made with, in hexadecimal" }),
    ),
    pins: Type.Array(
      Type.Object({
        pin: Count,
        mode: Type.Integer({ description: "0 off, 1 input, 2 output, 3 PWM, 4 analog" }),
        value: Type.Number(),
      }),
      { description: "As the device last told them" },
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
    next: Type.Optional(Type.String({ description: "Pass as `after` for the following page" })),
  },
  { title: "Devices" },
);

export const Telemetry = Type.Object(
  {
    device: Type.String(),
    metric: Type.String(),
    resolution: oneOf(["raw", "minute", "hour"]),
    fromMs: TimeMs("Begin"),
    toMs: TimeMs("End"),
    olderMs: Type.Optional(
      TimeMs("There when `limit` left out older points of the range: pass it as `to` for those"),
    ),
    points: Type.Array(
      Type.Object({
        timeMs: TimeMs("Time"),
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
  app: Type.String({ description: "The firmware that measured" }),
  version: Type.String(),
  sinceMs: TimeMs("First report"),
  lastMs: TimeMs("Last report"),
  count: Count,
  mean: Type.Number(),
  min: Type.Number(),
  p50: Type.Number({ description: "Median, at most 1 / 2^bits too high; 3.1 % with 5 bits" }),
  p90: Type.Number(),
  p99: Type.Number(),
  max: Type.Number(),
  perSecond: Type.Number({ description: "Values a second, by the last report" }),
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
    { description: "The first is desired; one without a value is a removal" },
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
      Type.Array(Type.String(), { description: "Reported entries that nobody can change" }),
    ),
    conflicts: Type.Optional(
      Type.Array(ShadowConflict, {
        description: "Keys that were changed on both sides of a cut, until they are written again",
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
    sentMs: TimeMs("Sent"),
    endedMs: Type.Optional(TimeMs("Ended")),
  },
  { title: "Command" },
);

export const GroupReport = Type.Object(
  {
    tag: Type.String(),
    devices: Type.Integer({ minimum: 1, description: "That have the tag" }),
    outcomes: Type.Array(
      Type.Object({
        device: Type.String(),
        outcome: Type.String({ description: "`ok`, or the code of what went wrong" }),
        message: Type.Optional(Type.String({ description: "What went wrong, for people" })),
        result: Type.Optional(ShadowValue),
      }),
      { description: "One for each device, in the order in which they came" },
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
      description: "What to do, by code and severity",
    }),
    count: Count,
    perMinute: Type.Number(),
    lastMs: TimeMs("Last"),
    help: Type.String({ description: "What the code means and what to do" }),
    last: Type.Array(
      Type.Object({
        timeMs: TimeMs("When"),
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
    behindBytes: Type.Integer({ minimum: 0, description: "Of this gateway's log that it lacks" }),
    lacksHistory: Type.Optional(
      Type.Boolean({ description: "It still fetches what is older than the logs" }),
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
  { description: "The others that copy this one's log, where they do" },
);

export const Info = Type.Object(
  {
    site: Type.String(),
    version: Type.String(),
    startedMs: TimeMs("Start"),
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
          gateway: Type.String({ description: "This one" }),
          gateways: Type.Array(Type.String()),
          isSettled: Type.Boolean({ description: "False during a handover" }),
          serves: Type.Integer({ minimum: 0, description: "Devices, now" }),
          copies: Type.Optional(Copies),
        },
        { description: "Where several gateways share the site's devices" },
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
      leader: Type.Integer({ description: "Node that leads; 0: none is known" }),
    },
    { description: "Its node of the replicated store" },
  ),
  gateway: Type.Optional(
    Type.Object(
      {
        serves: Type.Integer({ minimum: 0, description: "Devices" }),
        forwards: Type.Boolean(),
        copies: Copies,
        oneCopySinceMs: Type.Optional(TimeMs("What it takes is on its own disk alone since then")),
      },
      { description: "Absent while that starts" },
    ),
  ),
});
export const SiteBoxes = Type.Object(
  {
    site: Type.String(),
    leader: Type.Union([Type.String(), Type.Null()], { description: "Null without a majority" }),
    boxes: Type.Array(
      Type.Object({
        gateway: Type.String(),
        node: Count,
        address: Type.String(),
        fingerprint: Type.String({ description: "Of its certificate" }),
        isWitness: Type.Optional(Type.Boolean({ description: "It votes, and has no gateway" })),
        status: Type.Optional(BoxStatus),
      }),
      { description: "Without `status`: it does not answer" },
    ),
  },
  { title: "SiteBoxes" },
);

export const Session = Type.Object({
  name: Type.String(),
  role: oneOf(ROLES),
  authentication: Type.Boolean({ description: "False where nobody has to log in" }),
});

export type Devices = Static<typeof Devices>;
export type Session = Static<typeof Session>;

export const Failure = Type.Object(
  {
    error: Type.Object({
      code: Type.String({ description: "Such as DEVICE_UNKNOWN; later versions have more of them" }),
      number: Type.Integer({ description: "Of the code" }),
      severity: Severity,
      category: oneOf(CATEGORIES),
      recovery: oneOf(RECOVERIES),
      message: Type.String({ description: "What happened and what to do, for people" }),
      context: Type.Record(Type.String(), Type.Union([Type.String(), Type.Number(), Type.Boolean()])),
      cause: Type.Optional(
        Type.Object(
          { code: Type.Optional(Type.String()), message: Type.String() },
          { description: "The error below it: of the same shape, or a foreign one with a name" },
        ),
      ),
    }),
  },
  { title: "Failure" },
);
