/** The schemas of releases and rollouts. */
import { Type } from "typebox";
import { Count, closed, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { FINDING_KINDS } from "../service/rollout-plan.ts";
import { DEVICE_PHASES, ROLLOUT_ACTIONS, ROLLOUT_STATES } from "../service/rollouts.ts";

const Text = Type.String();

const optional = (description: string) => Type.Optional(Type.Number({ description }));

const flag = (description: string) => Type.Optional(Type.Boolean({ description }));
const ignoreHolds = flag("Restarts boards even if their apps postpone updates");

export const NewRollout = Type.Object(
  {
    release: Type.String({ description: "Id of the release" }),
    target: Type.String({ description: "A device, or tag:NAME" }),
    waves: Type.Optional(
      Type.Array(Type.Number(), {
        description:
          "Cumulative percentage of devices updated by the end of each wave (default: 5, 10, 50); a last wave updates the rest",
      }),
    ),
    waveSizes: Type.Optional(
      Type.Array(Type.Number(), {
        description: "Cumulative number of devices updated by the end of each wave, in place of `waves`",
      }),
    ),
    watchMs: optional("How long to monitor each wave (default: ten minutes)"),
    patienceMs: optional(
      "How long to wait for a device that is offline or postpones the update (default: an hour)",
    ),
    failuresMax: optional("Number of devices that may fail before the rollout is rolled back (default: 0)"),
    metric: Type.Optional(Type.Object({ name: Text, percent: Type.Number() }, closed)),
    hours: Type.Optional(Type.Object({ from: Text, to: Text, zone: Text }, closed)),
    force: flag(
      "Also allows another app, a lower version, more capabilities, other pins, or giving up a saved value",
    ),
    skipUnfit: flag("Leaves out the devices that would otherwise make the gateway refuse the request"),
    revision: Type.Optional(
      Type.String({ maxLength: 64, description: "Hardware revision of the devices that do not report one" }),
    ),
    ignoreHolds,
    keep: flag("Keeps the release for the tag, so that new and returning devices get it too"),
  },
  closed,
);

export const Steer = Type.Object({ action: oneOf(ROLLOUT_ACTIONS), ignoreHolds }, closed);

const Finding = Type.Object({
  kind: oneOf(FINDING_KINDS),
  text: Text,
  count: Count,
  devices: Type.Array(Type.Object({ device: Text, detail: Type.Optional(Text) }), {
    description: "The first few devices",
  }),
});

export const Plan = Type.Object(
  {
    firmware: Text,
    target: Text,
    builds: Type.Array(
      Type.Object({ revision: Type.Optional(Text), count: Count, devices: Type.Array(Text) }),
      {
        description: "The devices that take the release, by hardware revision",
      },
    ),
    running: Type.Number({ description: "Devices that run the release already" }),
    leftOut: Type.Number({ description: "Devices that are left out" }),
    findings: Type.Array(Finding),
    refusal: Type.Optional(Type.String({ description: "Why the gateway would not start this rollout" })),
  },
  { title: "RolloutPlan" },
);

export const Release = Type.Object(
  {
    id: Text,
    name: Text,
    version: Text,
    sequence: Count,
    key: Text,
    nextKey: Text,
    boards: Type.Array(Text),
    capabilities: Type.Array(Text),
    isFinal: Type.Boolean(),
    needsLargeTablesOn: Type.Optional(
      Type.Array(Text, {
        description: "If the app has large tables, the boards whose present firmware must have room for them",
      }),
    ),
    bringsFirmware: Type.Optional(
      Type.Boolean({ description: "It replaces the whole firmware of a C program or of an ESP32" }),
    ),
    programs: Type.Optional(
      Type.Array(Type.Object({ buildId: Text, version: Type.Optional(Text) }), {
        description: "The builds of a C program whose symbols it has",
      }),
    ),
    devices: optional("Devices that run this release"),
  },
  { title: "Release" },
);

export const Rollout = Type.Object(
  {
    id: Count,
    firmware: Text,
    target: Text,
    by: Text,
    startedMs: TimeMs("When the rollout started"),
    state: oneOf(ROLLOUT_STATES),
    sinceMs: TimeMs("When this state was entered"),
    reason: Type.Optional(Text),
    watchMs: Count,
    wave: Count,
    failedDevice: Type.Optional(Type.String({ description: "The device whose failure has taken it back" })),
    problems: Type.Array(
      Type.Object({ device: Text, problem: Text, isLeftOut: flag("`leftOut` has this problem too") }),
    ),
    leftOut: Type.Optional(Type.Array(Finding)),
    ignoresHolds: flag("Apps cannot postpone the restart"),
    isKept: flag("New and returning devices of the tag get the release"),
    catchesUp: optional("The kept rollout with which these devices catch up"),
    lateWave: optional("Index of the wave whose devices caught up later"),
    comparison: Type.Optional(Type.Object({ before: Text, changes: Type.Array(Text) })),
    isStalled: Type.Optional(
      Type.Boolean({ description: "It has paused because no device took the release" }),
    ),
    waitsFor: Type.Optional(Type.Array(Text, { description: "The first 20 devices for which it waits" })),
    waveDevices: Type.Optional(
      Type.Array(Type.Array(Text), { description: "The first 20 devices of each wave" }),
    ),
    waves: Type.Array(
      Type.Object(Object.fromEntries(DEVICE_PHASES.map((phase) => [phase, Type.Optional(Count)]))),
    ),
  },
  { title: "Rollout" },
);

export const Firmware = Type.Object(
  {
    releases: Type.Array(Release),
    rollouts: Type.Array(Rollout),
    flashed: Type.Optional(
      Type.Array(Type.Object({ firmware: Text, devices: Count }), {
        description: "Boards that take updates and still run the firmware that was flashed by cable",
      }),
    ),
  },
  { title: "Firmware" },
);

export const Inspection = Type.Object(
  {
    picture: Type.String({ description: "SVG" }),
    callbacks: Type.Array(
      Type.Object({
        name: Text,
        touches: Type.Array(Text),
        stackBytes: optional("Worst-case stack use on a Pico"),
        cycles: optional("Worst-case CPU cycles on a Pico"),
      }),
    ),
    flows: Type.Array(Type.Object({ from: Type.Array(Text), to: Text })),
    doubts: Type.Array(Text),
  },
  { title: "Inspection" },
);
