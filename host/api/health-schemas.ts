/** Shapes of health, resources and recovery. */
import { Type } from "typebox";
import { RECOVERY_OUTCOMES } from "../gateway/recovery-service.ts";
import { RecoveryPatch } from "../gateway/requests/bodies.ts";
import { Count, oneOf, TimeMs } from "../gateway/requests/schema-parts.ts";

const STATES = ["ok", "degraded", "failed"] as const;
const figure = (description: string) => Type.Optional(Type.Number({ description }));

const probes = {
  started: Type.Optional(Type.Boolean()),
  live: Type.Boolean(),
  ready: Type.Boolean(),
  state: oneOf(STATES),
  checks: Type.Array(Type.Object({ name: Type.String(), ok: Type.Boolean(), detail: Type.String() })),
};

const MachineResources = Type.Object({
  diskFreeBytes: figure("Where the data folder is"),
  diskBytes: Type.Optional(Count),
  memoryFreeBytes: figure("The machine's, or the container's where that has less"),
  memoryBytes: Type.Optional(Count),
  residentBytes: figure("This process"),
  processShare: figure("What this process takes of one core, 0 to 1"),
  machineShare: figure("What is taken of all cores, or of the container's quota, 0 to 1"),
  eventLoopDelayMs: figure("99th percentile of the last seconds"),
  openFiles: Type.Optional(Count),
  openFilesMax: Type.Optional(Count),
});

export const DeviceResources = Type.Object({
  timeMs: TimeMs("When the board told them"),
  stackUsedBytes: figure("The most since its boot"),
  stackBytes: Type.Optional(Count),
  outboxShare: figure("The fullest since the report before, 0 to 1"),
  processorShare: figure("Since the report before, 0 to 1"),
  flashWrites: figure("Since its boot"),
  temperatureC: figure("The chip's own"),
  supplyV: figure("At the board's supply input"),
});

export const Health = Type.Object(
  {
    ...probes,
    summary: Type.Optional(
      Type.String({ description: 'For people: "ok" only while no alert is open either' }),
    ),
    openAlerts: Type.Optional(Count),
    resources: Type.Optional(MachineResources),
    cluster: Type.Optional(Type.Object(probes)),
  },
  { title: "Health" },
);

const Changes = Type.Array(
  Type.Object({
    timeMs: TimeMs("When it was noticed"),
    state: oneOf([...STATES, "stopped"]),
    reasons: Type.Array(Type.String()),
  }),
);

export const HealthHistory = Type.Object({ gateway: Changes, cluster: Changes }, { title: "HealthHistory" });

export const DeviceHealth = Type.Object(
  {
    device: Type.String(),
    ...probes,
    state: oneOf([...STATES, "unknown"]),
    openAlerts: Count,
    history: Changes,
  },
  { title: "DeviceHealth" },
);

const { kind, target } = RecoveryPatch.properties;
const by = Type.Optional(Type.String());

export const Recovery = Type.Object(
  {
    actions: Type.Array(
      Type.Object({
        timeMs: TimeMs("The first time"),
        kind,
        target: Type.String(),
        outcome: oneOf(RECOVERY_OUTCOMES),
        message: Type.String(),
        count: Count,
        lastMs: TimeMs("The last time"),
        by,
      }),
    ),
    switches: Type.Array(
      Type.Object({
        kind,
        target,
        enabled: Type.Boolean(),
        by,
        timeMs: Type.Optional(TimeMs("When it was set")),
      }),
    ),
  },
  { title: "Recovery" },
);
