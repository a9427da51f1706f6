/** The schemas of health and resources. */
import { Type } from "typebox";
import { Count, oneOf, TimeMs } from "../operations/schema-parts.ts";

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
  unsafeStorage: Type.Optional(oneOf(["temporary storage", "network share"] as const)),
  diskWrittenPerDayBytes: figure("Bytes that all programs write to the data folder's disk in a day"),
  cardWornShare: figure("The used share of its life that an eMMC reports, 0 to 1"),
  cardLifeLeftYears: figure(
    "Estimated life of the SD card or eMMC at that rate; an SD card is taken to be new",
  ),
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
  signalDbm: figure("Signal strength that the board's radio receives; absent without a radio"),
  missedTimerCalls: figure(
    "Calls of periodic timers that were skipped since the app started; absent if none",
  ),
  heapUsedBytes: figure("Live data of the app at its last garbage collection; absent without a heap"),
  heapBytes: Type.Optional(Count),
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

export const HealthChange = Type.Object({
  timeMs: TimeMs("When it was noticed"),
  state: oneOf([...STATES, "stopped"]),
  reasons: Type.Array(Type.String()),
});

const Changes = Type.Array(HealthChange);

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

export const Copies = Type.Array(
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
        delivery: Type.Optional(oneOf(["exactly-once", "at-least-once"])),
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
          isInSync: Type.Optional(
            Type.Boolean({
              description:
                "The node reaches all others, has caught up with them, and has not raised ONE_COPY",
            }),
          ),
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
