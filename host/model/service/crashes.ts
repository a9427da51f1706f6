/** Why boards have restarted and apps have crashed, and how healthy each release is. */
import type { ProgramFault } from "../../../protocols/program-fault.ts";

/** Only `program` does not count against the app: the C firmware around it has crashed while none of its callbacks ran. */
export const CRASH_REASONS = [
  "exception",
  "out-of-memory",
  "stack-overflow",
  "trap",
  "hang",
  "panic",
  "program",
  "callback-fault",
] as const;
/** Nobody has asked for these restarts. The reason of a boot that no gateway has heard is unknown. */
export const UNPLANNED_REASONS = ["power", "reset", "software", "unknown"] as const;
export const PLANNED_REASONS = ["first-boot", "update", "rollback", "flash", "wake"] as const;
export const RESTART_REASONS = [...CRASH_REASONS, ...UNPLANNED_REASONS, ...PLANNED_REASONS] as const;
export type CrashReason = (typeof CRASH_REASONS)[number];
export type RestartReason = (typeof RESTART_REASONS)[number];

/** A gateway keeps so much for each board. What is oldest makes room. */
export const CRASH_LIMITS = { records: 32, releases: 8, crashes: 16, linesBefore: 5 } as const;

export const RESTARTS_MAX = 500;
/** A running board gets this long to send its recording. */
export const TAKE_RECORDING_MS = 90_000;

/** A call in the app's own source. A function that the compiler has merged into its caller may lack its line. */
export interface CrashFrame {
  readonly name: string;
  readonly file?: string;
  readonly line?: number;
}

/** What is known of one crash. */
export interface CrashFacts {
  /** Such as "station.ts:31". */
  readonly place?: string;
  /** For a `throw`, the line that has called its function. It is the second of the frames. */
  readonly calledAt?: string;
  readonly message?: string;
  /** Such as "the timer of every 1 s". */
  readonly callback?: string;
  /** They are innermost first. The gateway needs the release to find them. */
  readonly frames?: readonly CrashFrame[];
  /** A fault of the C firmware has this. */
  readonly program?: ProgramFault;
}

export interface EarlierLine {
  readonly timeMs: number;
  readonly type: "event" | "log" | "error";
  readonly text: string;
}

/** One boot of a board, or one crash of its app. A hang is both. */
export interface Restart extends CrashFacts {
  readonly device: string;
  readonly timeMs: number;
  readonly reason: RestartReason;
  /** It says the reason, the place and the message in one sentence. */
  readonly text: string;
  /**
   * A crash names the firmware that has crashed, and any other record names the one that has started. With the reason `program`,
   * these two are the name and the version of the C firmware.
   */
  readonly app: string;
  /** It is empty if the release never reached a gateway, and this one does not have its file. */
  readonly version: string;
  /** The version before an update, a rollback or a flash. */
  readonly formerVersion?: string;
  readonly boot: number;
  /** How long the board had run. After a power cut, this is the last uptime that the gateway has heard. */
  readonly uptimeMs?: number;
  /** The record stands for so many. That happens for wakes from sleep, and if the board has not sent each one. */
  readonly times?: number;
  /** The id of the crash's group. */
  readonly crash?: string;
  /** The id of its recording, if the app has a flight recorder and this node has the recording. */
  readonly recording?: string;
  /** The app has a flight recorder, but the board could not keep this recording. */
  readonly isRecordingDropped?: boolean;
  /** The last log lines and events before it, oldest first. */
  readonly before: readonly EarlierLine[];
}

/** What an app's flight recorder had when the app crashed, or when somebody asked. */
export interface Recording {
  readonly id: string;
  readonly device: string;
  readonly cause: "asked" | "hang" | "trap";
  /** When the gateway got it. */
  readonly receivedMs: number;
  readonly boot: number;
  readonly uptimeMs: number;
}

/** The same crash on all boards and in all releases. Its facts are those of its latest occurrence. */
export interface CrashGroup extends CrashFacts {
  readonly id: string;
  readonly app: string;
  readonly reason: CrashReason;
  readonly text: string;
  readonly count: number;
  readonly units: number;
  /** The first few of those units, the latest first. */
  readonly devices: readonly string[];
  readonly firstMs: number;
  readonly lastMs: number;
  /** They are in the order in which the crash has appeared. */
  readonly releases: readonly { readonly version: string; readonly count: number; readonly units: number }[];
  /** The version that has brought the crash. It is absent if no earlier release is known to have run without it. */
  readonly newIn?: string;
}

export const VERDICTS = ["better", "worse", "no-clear-difference", "too-little-time"] as const;

export interface ReleaseHealth {
  readonly app: string;
  readonly version: string;
  /** When a board first ran it. */
  readonly sinceMs: number;
  /** The boards that run it now, and all that have run it. */
  readonly units: number;
  readonly unitsEver: number;
  /** The sum over all boards. */
  readonly runningMs: number;
  readonly crashes: number;
  /** Unplanned restarts that were no crashes, such as power cuts. */
  readonly restarts: number;
  /** These two are absent until the release has run for a unit-day. */
  readonly crashesPerUnitDay?: number;
  readonly restartsPerUnitDay?: number;
  readonly leastFreeHeapBytes?: number;
  readonly leastFreeStackBytes?: number;
  /** It compares the crashes with those of the release before. */
  readonly comparison?: {
    readonly version: string;
    readonly verdict: (typeof VERDICTS)[number];
    readonly text: string;
  };
}

export interface CrashReport {
  /** The latest crash and the newest release come first. */
  readonly crashes: readonly CrashGroup[];
  readonly releases: readonly ReleaseHealth[];
  /** A fleet server lists the sites that have never given it a report. */
  readonly withoutSites?: readonly string[];
}

export interface RestartQuery {
  readonly device?: string | undefined;
  /** The id of a group. */
  readonly crash?: string | undefined;
  /** The default is 50. */
  readonly limit?: number | undefined;
  /** Leaves out the ids of the groups, which take the crashes of all boards to find. */
  readonly withoutGroups?: boolean;
}

export interface CrashService {
  /** `isCounted` chooses the devices. */
  crashes(isCounted?: (device: string) => boolean): CrashReport;
  /** Returns the newest records first. Throws DEVICE_UNKNOWN, or NOT_FOUND for the id of a crash. */
  restarts(query: RestartQuery, isCounted?: (device: string) => boolean): readonly Restart[];
}

export interface RecordingService {
  /** Returns the newest first. Throws DEVICE_UNKNOWN. */
  recordings(device: string): readonly Recording[];
  /** Asks a running board. Rejects with LINK_DOWN, NOT_SUPPORTED or TIMED_OUT. */
  takeRecording(device: string): Promise<Recording>;
  /** These two reject with NOT_FOUND. */
  recordingFile(device: string, id: string): Promise<Uint8Array>;
  releaseFile(id: string): Promise<Uint8Array>;
}

export function isCrash(reason: RestartReason): reason is CrashReason {
  return CRASH_REASONS.some((one) => one === reason);
}

export function isUnplanned(reason: RestartReason): boolean {
  return UNPLANNED_REASONS.some((one) => one === reason);
}
