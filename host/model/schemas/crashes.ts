/** The schemas of restarts, crashes and the health of releases. */
import { Type } from "typebox";
import { Count, oneOf, TimeMs } from "../operations/schema-parts.ts";
import { CRASH_REASONS, RESTART_REASONS, VERDICTS } from "../service/crashes.ts";

const text = (description: string) => Type.String({ description });

const FACTS = {
  text: text("The reason, the place and the message in one sentence"),
  place: Type.Optional(text("The file and the line, such as station.ts:31")),
  calledAt: Type.Optional(text("For a `throw`, the file and the line that called its function")),
  message: Type.Optional(Type.String()),
  callback: Type.Optional(text("The callback that was running")),
  frames: Type.Optional(
    Type.Array(
      Type.Object({ name: Type.String(), file: Type.Optional(Type.String()), line: Type.Optional(Count) }),
      {
        description:
          "The calls in the app's own source, innermost first. The gateway needs the release to find them.",
      },
    ),
  ),
  program: Type.Optional(
    Type.Object(
      {
        name: Type.String(),
        version: Type.String(),
        buildId: Type.Optional(text("The beginning of the linker's build id")),
        thread: Type.Optional(Type.String()),
        isInInterrupt: Type.Optional(Type.Boolean()),
        pc: Type.Integer({ description: "The address of the instruction, or 0" }),
        lr: Type.Integer({ description: "The link register, or 0" }),
      },
      { description: "For a fault of the C firmware, what its handler has noted" },
    ),
  ),
};

export const Restart = Type.Object(
  {
    device: Type.String(),
    timeMs: TimeMs("When it happened"),
    reason: oneOf(RESTART_REASONS),
    ...FACTS,
    app: Type.String(),
    version: text("For a crash, the version that has crashed. Otherwise the one that has started."),
    formerVersion: Type.Optional(text("The version before an update, a rollback or a flash")),
    boot: Count,
    uptimeMs: Type.Optional(
      Type.Number({ description: "How long the board had run, as far as that is known" }),
    ),
    times: Type.Optional(Type.Integer({ description: "The record stands for so many boots or crashes" })),
    crash: Type.Optional(text("The id of the distinct crash")),
    recording: Type.Optional(text("The id of its recording, which `tardi crashes replay` runs")),
    isRecordingDropped: Type.Optional(
      Type.Boolean({ description: "The board could not keep its recording" }),
    ),
    before: Type.Array(
      Type.Object({
        timeMs: TimeMs("When it was said"),
        type: oneOf(["event", "log", "error"]),
        text: Type.String(),
      }),
      { description: "The last log lines and events, oldest first" },
    ),
  },
  { title: "Restart" },
);

export const Recording = Type.Object(
  {
    id: Type.String(),
    device: Type.String(),
    cause: oneOf(["asked", "hang", "trap"]),
    receivedMs: TimeMs("When the gateway got it"),
    boot: Count,
    uptimeMs: Type.Number({ description: "How long the board had run at its end" }),
  },
  { title: "Recording" },
);

export const CrashGroup = Type.Object(
  {
    id: Type.String(),
    app: Type.String(),
    reason: oneOf(CRASH_REASONS),
    ...FACTS,
    count: Count,
    units: Count,
    devices: Type.Array(Type.String(), { description: "The first few of those units, the latest first" }),
    firstMs: TimeMs("The first time"),
    lastMs: TimeMs("The last time"),
    releases: Type.Array(Type.Object({ version: Type.String(), count: Count, units: Count })),
    newIn: Type.Optional(text("The version that has brought the crash, if an earlier one ran without it")),
  },
  { title: "CrashGroup" },
);

export const ReleaseHealth = Type.Object(
  {
    app: Type.String(),
    version: Type.String(),
    sinceMs: TimeMs("When a board first ran it"),
    units: Type.Integer({ description: "Boards that run it now" }),
    unitsEver: Type.Integer({ description: "Boards that have run it" }),
    runningMs: Type.Number({ description: "The running time of all boards together" }),
    crashes: Count,
    restarts: Type.Integer({ description: "Unplanned restarts that were no crashes, such as power cuts" }),
    crashesPerUnitDay: Type.Optional(Type.Number()),
    restartsPerUnitDay: Type.Optional(Type.Number()),
    leastFreeHeapBytes: Type.Optional(Count),
    leastFreeStackBytes: Type.Optional(Count),
    comparison: Type.Optional(
      Type.Object(
        { version: Type.String(), verdict: oneOf(VERDICTS), text: Type.String() },
        { description: "Compares the crashes with those of the release before" },
      ),
    ),
  },
  { title: "ReleaseHealth" },
);

export const CrashReport = Type.Object(
  {
    crashes: Type.Array(CrashGroup),
    releases: Type.Array(ReleaseHealth),
    withoutSites: Type.Optional(
      Type.Array(Type.String(), {
        description: "At a fleet server, the sites that have never given it a report",
      }),
    ),
  },
  { title: "CrashReport" },
);
