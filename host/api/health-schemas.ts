/** Shapes of health, resources and recovery. */
import { Type } from "typebox";
import { RECOVERY_OUTCOMES } from "../gateway/features/recovery/types.ts";
import { Count, oneOf, TimeMs } from "../gateway/operations/schema-parts.ts";
import { RecoveryPatch } from "../gateway/requests/bodies.ts";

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
  diskFreeBytes: figure("Free space on the disk that holds the data folder"),
  diskBytes: Type.Optional(Count),
  memoryFreeBytes: figure("Available memory of the machine, or of the container if that is less"),
  memoryBytes: Type.Optional(Count),
  residentBytes: figure("Resident memory of the gateway process"),
  processShare: figure("CPU use of the gateway process as a fraction of one core, 0 to 1"),
  machineShare: figure("CPU use as a fraction of all cores or of the container's quota, 0 to 1"),
  eventLoopDelayMs: figure("Event loop delay, as the 99th percentile of the last few seconds"),
  openFiles: Type.Optional(Count),
  openFilesMax: Type.Optional(Count),
});

export const DeviceResources = Type.Object({
  timeMs: TimeMs("When the board reported these values"),
  stackUsedBytes: figure("Highest stack use since the board booted"),
  stackBytes: Type.Optional(Count),
  outboxShare: figure("Highest outbox usage since the previous report, 0 to 1"),
  processorShare: figure("CPU load since the previous report, 0 to 1"),
  flashWrites: figure("Flash writes since the board booted"),
  temperatureC: figure("Temperature of the chip"),
  supplyV: figure("Voltage at the board's supply input"),
});

export const Health = Type.Object(
  {
    ...probes,
    summary: Type.Optional(
      Type.String({ description: 'Overall status for display; it is "ok" only if no alert is open either' }),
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
        timeMs: TimeMs("When the action was first taken"),
        kind,
        target: Type.String(),
        outcome: oneOf(RECOVERY_OUTCOMES),
        message: Type.String(),
        count: Count,
        lastMs: TimeMs("When the action was last taken"),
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
