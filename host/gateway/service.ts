/**
 * What a running gateway offers to the layers above it (observe, api, cli): one interface, so that HTTP, the
 * bridge topics and the terminal ask the same questions and get the same answers.
 */

import type { Value } from "../../protocols/messages.generated.ts";
import type { ErrorCode, Recovery, Severity } from "../../protocols/table.ts";
import type { Dispose } from "../io/seams.ts";
import type { AlertService, AlertView } from "./alert-service.ts";
import type { ApplyService } from "./apply-service.ts";
import type { EnrolmentService } from "./enrolment-service.ts";
import type { DeviceResources, HealthService, HealthView } from "./health-service.ts";
import type { InsightService } from "./insight-service.ts";
import type { LogQuery, LogResults } from "./log-search.ts";
import type { RecoveryService } from "./recovery-service.ts";
import type { RolloutService } from "./rollout-service.ts";
import type { TraceService } from "./trace-service.ts";
import type { DeviceFirmware, UpdateService } from "./update-service.ts";

export type { AlertView, HealthView };

export type DeviceState = "online" | "offline" | "unknown";

export interface MetricSummary {
  readonly name: string;
  readonly unit: string;
  /** Newest reading, absent until the first. */
  readonly value?: number;
  readonly timeMs?: number;
}

/** A number that a command takes, as the board's app declares it. */
export interface DeclaredArgument {
  readonly command: string;
  readonly name: string;
  readonly low: number;
  readonly high: number;
  /** A text, whose bytes `low` and `high` count. */
  readonly text?: boolean;
}

export interface DeviceSummary {
  readonly id: string;
  readonly state: DeviceState;
  /** The gateway that serves it, where it is another: what stands here is of before. */
  readonly servedBy?: string;
  /** The gateway at whose port it hangs, where several share the site: no other can serve it. */
  readonly hangsAt?: string;
  readonly board: string;
  readonly app: string;
  readonly version: string;
  readonly boot: number;
  /** Highest durable sequence number of that boot. */
  readonly seq: number;
  readonly lastSeenMs: number;
  readonly metrics: readonly MetricSummary[];
  readonly commands: readonly string[];
  /** The numbers that its commands take, where the app declares them. */
  readonly arguments?: readonly DeclaredArgument[];
  /** Why the device leaves its app stopped; absent while it runs. */
  readonly stopped?: string;
  /** Number that the board's chip was made with, in 16 hexadecimal digits; absent where it has none. */
  readonly chipId?: string;
  /** What people call it, where its id says less. */
  readonly label?: string;
  /** Groups that people put it in, and where they say that it is. */
  readonly tags?: readonly string[];
  readonly place?: string;
  /** Absent until its firmware tells them. */
  readonly resources?: DeviceResources;
  /** Absent where it takes no updates. */
  readonly firmware?: DeviceFirmware;
  /** As it last told them; mode 0 off, 1 input, 2 output, 3 PWM, 4 analog. */
  readonly pins: readonly { readonly pin: number; readonly mode: number; readonly value: number }[];
  readonly counts: {
    readonly readings: number;
    readonly messages: number;
    readonly duplicates: number;
    /** Readings that the device's ring dropped, as its drop records state. */
    readonly dropped: number;
    /** Sequence numbers that power cuts may have taken; an upper bound. */
    readonly possibleGaps: number;
    readonly errors: number;
  };
}

/** What people say of a device. What is absent stays as it is. */
export interface DeviceNotes {
  /** What they call it; empty: what it calls itself. */
  readonly label?: string;
  /** All that it has from now on, as they type them. */
  readonly tags?: readonly string[];
  /** Beside those that it has. */
  readonly addTags?: readonly string[];
  readonly removeTags?: readonly string[];
  readonly place?: string;
}

export interface ShadowView {
  readonly device: string;
  readonly desired: Readonly<Record<string, Value>>;
  readonly reported: Readonly<Record<string, Value>>;
  /** Desired entries that the device has not reported with the same value. */
  readonly delta: Readonly<Record<string, Value>>;
  /** Version of desired; rises by one at each change. */
  readonly version: number;
  readonly reportedVersion: number;
  /** Reported entries that nobody can change, such as a door's contact; absent when there are none. */
  readonly readOnly?: readonly string[];
  /** Absent when there are none. */
  readonly conflicts?: readonly ShadowConflict[];
}

/** A key that gateways changed without knowing of each other. Writing it again resolves that. */
export interface ShadowConflict {
  readonly key: string;
  /** The first is the one that is desired. */
  readonly writes: readonly {
    /** Absent for a write of the whole shadow, and for a removal because the merged shadow was full. */
    readonly gateway?: string;
    /** Absent for a removal. */
    readonly value?: Value;
  }[];
}

export interface CommandView {
  readonly device: string;
  readonly id: number;
  readonly name: string;
  /** timeout: no answer came, the code says why. */
  readonly state: "sent" | "acked" | "failed" | "timeout";
  readonly code?: ErrorCode;
  readonly result?: Value;
  readonly sentMs: number;
  readonly endedMs?: number;
}

export interface CommandRequest {
  readonly name: string;
  readonly args?: Readonly<Record<string, Value>>;
  /** 10 s when absent. The device does not begin the command after it. */
  readonly timeoutMs?: number;
  /**
   * Whoever repeats a request under the same key, of 1 to 128 printable characters, gets one command and its
   * answer.
   */
  readonly idempotencyKey?: string;
}

/** What became of a group's command, or change of desired, at one device. */
export interface GroupOutcome {
  readonly device: string;
  /** Else why not. */
  readonly outcome: "ok" | ErrorCode;
  /** For people, where it is not ok. */
  readonly message?: string;
  /** What the device answered to the command. */
  readonly result?: Value;
}

export interface GroupRun {
  readonly tag: string;
  /** All that have the tag. */
  readonly devices: readonly string[];
  /** One for each device, in the order in which they came. Never rejects. */
  readonly outcomes: Promise<readonly GroupOutcome[]>;
}

/** The same when all have answered. */
export interface GroupReport {
  readonly tag: string;
  readonly devices: number;
  readonly outcomes: readonly GroupOutcome[];
}

export interface ErrorView {
  readonly code: string;
  readonly component: string;
  readonly severity: Severity;
  /** What to do about it, by code and severity. */
  readonly recovery: Recovery;
  readonly count: number;
  readonly perMinute: number;
  readonly lastMs: number;
  /** Last of this code and component, newest first, bounded. */
  readonly last: readonly {
    readonly timeMs: number;
    readonly message: string;
    readonly device?: string;
    readonly context: Readonly<Record<string, string | number | boolean | undefined>>;
  }[];
}

export interface HistoryPage {
  readonly points: readonly HistoryPoint[];
  /** Absent when the range is answered whole; else older points follow with this as `toMs`. */
  readonly olderMs?: number;
}

/**
 * What happens, as it happens; the same stream feeds SSE and the bridge. `offset` is the log offset, for
 * resuming.
 */
export type GatewayEvent =
  | { readonly type: "device"; readonly offset: number; readonly device: DeviceSummary }
  | {
      readonly type: "readings";
      readonly offset: number;
      readonly device: string;
      readonly readings: readonly {
        readonly metric: string;
        readonly timeMs: number;
        readonly value: number;
      }[];
    }
  | {
      readonly type: "event" | "log" | "error";
      readonly offset: number;
      readonly device: string;
      readonly timeMs: number;
      /**
       * Hybrid logical clock, decimal: of the device where it stamps and its stamp counts, else of the record
       * in the log.
       */
      readonly hlc: string;
      readonly hlcFrom: "device" | "gateway";
      readonly severity: string;
      readonly name: string;
      readonly text?: string;
      readonly value?: Value;
    }
  | { readonly type: "shadow"; readonly offset: number; readonly shadow: ShadowView }
  | { readonly type: "command"; readonly offset: number; readonly command: CommandView }
  /** Somebody removed the device; it comes back when it speaks. */
  | { readonly type: "removed"; readonly offset: number; readonly device: string }
  | { readonly type: "alert"; readonly offset: number; readonly alert: AlertView };

export interface HistoryPoint {
  readonly timeMs: number;
  readonly value: number;
  /** Roll-ups only. */
  readonly count?: number;
  readonly min?: number;
  readonly max?: number;
}

/**
 * What a device measured itself and reported as histograms, since `sinceMs`; values in the metric's unit,
 * quantiles at most 3.1 % too high (or what the device chose).
 */
export interface HistogramView {
  readonly metric: string;
  readonly unit: string;
  readonly app: string;
  readonly version: string;
  readonly sinceMs: number;
  readonly lastMs: number;
  readonly count: number;
  readonly mean: number;
  readonly min: number;
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly max: number;
  /** Values a second, by the last report. */
  readonly perSecond: number;
}

/** The same over all devices that ever ran a firmware. */
export interface FirmwareHistogramView extends HistogramView {
  readonly sum: number;
  /** Devices that run it now, as far as they reported; perSecond is the sum over those that still do. */
  readonly devices: number;
}

export interface GatewayInfo {
  readonly site: string;
  readonly version: string;
  readonly startedMs: number;
  readonly log: {
    readonly startOffset: number;
    readonly syncedOffset: number;
    readonly segments: number;
    readonly tornBytes: number;
  };
  readonly forwarder?: {
    readonly target: string;
    readonly connected: boolean;
    readonly cursor: number;
    readonly backlogBytes: number;
    readonly forwarded: number;
  };
  /** Where several gateways share the site. */
  readonly shared?: {
    /** This one. */
    readonly gateway: string;
    readonly gateways: readonly string[];
    /** False during a handover. */
    readonly isSettled: boolean;
    /** Devices that this one serves now. */
    readonly serves: number;
    /** The others that copy this one's log, where they do. */
    readonly copies?: readonly {
      readonly gateway: string;
      readonly isHeard: boolean;
      /** Bytes of this gateway's log that it lacks. */
      readonly behindBytes: number;
      /** It still fetches what is older than the logs. */
      readonly lacksHistory?: boolean;
      /** Its history differs from another node's, and that could not be repaired. */
      readonly differs?: boolean;
      /** When this node last finished comparing the two histories, in ms since 1970. */
      readonly comparedMs?: number;
    }[];
  };
  readonly totals: {
    readonly devices: number;
    readonly online: number;
    readonly messages: number;
    readonly readings: number;
    readonly duplicates: number;
    readonly dropped: number;
    readonly refused: number;
    readonly commandsSent: number;
    readonly commandsAcked: number;
  };
}

export interface GatewayService
  extends AlertService,
    ApplyService,
    EnrolmentService,
    HealthService,
    InsightService,
    RecoveryService,
    RolloutService,
    TraceService,
    UpdateService {
  info(): GatewayInfo;
  devices(): readonly DeviceSummary[];
  /** Undefined when unknown. */
  device(id: string): DeviceSummary | undefined;
  /**
   * Throws DEVICE_UNKNOWN, REQUEST_INVALID. Times in ms since 1970; newest `limit` points (at most 10,000),
   * oldest first.
   */
  history(query: {
    readonly device: string;
    readonly metric: string;
    readonly fromMs: number;
    readonly toMs: number;
    readonly resolution: "raw" | "minute" | "hour";
    readonly limit: number;
  }): readonly HistoryPoint[];
  /** The same, and what the limit left out. */
  historyPage(query: Parameters<GatewayService["history"]>[0]): HistoryPage;
  /** What a device reported; empty where nothing is known. */
  deviceHistograms(id: string): readonly HistogramView[];
  /** Over all devices, by firmware and metric; 64 at most. */
  histograms(): readonly FirmwareHistogramView[];
  /** Searches what devices said: the last 20,000 warnings and worse, and 50,000 other entries. */
  logs(query: LogQuery): LogResults;
  shadow(id: string): ShadowView;
  /**
   * null removes a key. Resolves when durable. Rejects with SHADOW_INVALID, SHADOW_VERSION, DEVICE_UNKNOWN.
   */
  setDesired(
    id: string,
    patch: Readonly<Record<string, Value | null>>,
    options?: { readonly ifVersion?: number },
  ): Promise<ShadowView>;
  /**
   * Label and place have LABEL_BYTES_MAX at most. Resolves when durable. Rejects with DEVICE_UNKNOWN,
   * REQUEST_INVALID.
   */
  note(id: string, notes: DeviceNotes): Promise<DeviceSummary>;
  /** The same of the label alone. */
  rename(id: string, label: string): Promise<DeviceSummary>;
  /**
   * Takes the device from every list, until it speaks again; its history stays until its time is over.
   * Rejects with DEVICE_UNKNOWN.
   */
  remove(id: string): Promise<void>;
  /**
   * Resolves when the device answered. Rejects with COMMAND_TIMEOUT, COMMAND_REJECTED,
   * COMMAND_OUTCOME_UNKNOWN, DEVICE_UNKNOWN, QUEUE_FULL, IDEMPOTENCY_KEY_REUSED.
   */
  command(id: string, command: CommandRequest): Promise<CommandView>;
  /**
   * The same for each device that has the tag, also where another gateway of the site serves it; `tell` hears
   * each outcome as it comes, after the return. Throws DEVICE_UNKNOWN where none has it, REQUEST_INVALID,
   * QUEUE_FULL.
   */
  commandGroup(tag: string, command: CommandRequest, tell?: (outcome: GroupOutcome) => void): GroupRun;
  /** The same for setDesired(). */
  setDesiredGroup(
    tag: string,
    patch: Readonly<Record<string, Value | null>>,
    tell?: (outcome: GroupOutcome) => void,
  ): GroupRun;
  errors(): readonly ErrorView[];
  /**
   * Events after the call; with `from`, first those still in the log since that offset (bounded, DISK reads).
   */
  events(listener: (event: GatewayEvent) => void, options?: { readonly from?: number }): Dispose;
}
