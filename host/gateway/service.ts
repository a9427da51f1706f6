/**
 * What a running gateway offers to the layers above it (observe, api, cli): one interface, so that HTTP, the
 * bridge topics and the terminal ask the same questions and get the same answers.
 */

import type { Value } from "../../protocols/messages.generated.ts";
import type { ErrorCode, Recovery, Severity } from "../../protocols/table.ts";
import type { Dispose } from "../io/seams.ts";
import type { AlertService, AlertView } from "./features/alerts/types.ts";
import type { ApplyService } from "./features/apply/types.ts";
import type { EnrolmentService } from "./features/enrolment/types.ts";
import type { DeviceResources, HealthService, HealthView } from "./features/health/types.ts";
import type { InsightService } from "./features/insight/types.ts";
import type { RecoveryService } from "./features/recovery/types.ts";
import type { RolloutService } from "./features/rollouts/types.ts";
import type { TraceService } from "./features/traces/types.ts";
import type { DeviceFirmware, UpdateService } from "./features/updates/types.ts";
import type { LogQuery, LogResults } from "./log-search.ts";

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
  /** The gateway that owns the device, if it is not this one. `state` is then what that gateway reports. */
  readonly servedBy?: string;
  /**
   * The gateway to whose port the device is connected, in a site with several. No other gateway can serve it.
   */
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
  /** The arguments of the device's commands, if the app declares them. */
  readonly arguments?: readonly DeclaredArgument[];
  /** The error code that explains why the app is stopped. It is absent while the app runs. */
  readonly stopped?: string;
  /** The factory-set id of the board's chip, as 16 hexadecimal digits. It is absent if the chip has none. */
  readonly chipId?: string;
  /** The device's display name. */
  readonly label?: string;
  /** The tags and the place that users have given the device. */
  readonly tags?: readonly string[];
  readonly place?: string;
  /** The board's resource use. It is absent until the board has reported it. */
  readonly resources?: DeviceResources;
  /** The state of the board's firmware. It is absent if the board does not accept updates. */
  readonly firmware?: DeviceFirmware;
  /**
   * The pin states that the device last reported. The modes are 0 off, 1 input, 2 output, 3 PWM and 4 analog.
   */
  readonly pins: readonly { readonly pin: number; readonly mode: number; readonly value: number }[];
  readonly counts: {
    readonly readings: number;
    readonly messages: number;
    readonly duplicates: number;
    /** The number of readings that the device has reported as dropped from its outbox. */
    readonly dropped: number;
    /** An upper limit for the number of messages that were lost in power cuts. */
    readonly possibleGaps: number;
    readonly errors: number;
  };
}

/** A change to what users have recorded about a device. Absent fields are not changed. */
export interface DeviceNotes {
  /** The display name. An empty string restores the device's own name. */
  readonly label?: string;
  /** Replaces all tags of the device. */
  readonly tags?: readonly string[];
  /** Tags to add to the existing ones. */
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

/** A key that gateways changed concurrently. Writing the key again resolves the conflict. */
export interface ShadowConflict {
  readonly key: string;
  /** The conflicting writes. The first is the current desired value. */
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
  /** The command's state. "timeout" means that no response came, and the error code says why. */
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

/** The outcome of a group's command or shadow change on one device. */
export interface GroupOutcome {
  readonly device: string;
  /** "ok", or the error code of the failure. */
  readonly outcome: "ok" | ErrorCode;
  /** A description of the failure, if there was one. */
  readonly message?: string;
  /** What the device answered to the command. */
  readonly result?: Value;
}

export interface GroupRun {
  readonly tag: string;
  /** All devices that have the tag. */
  readonly devices: readonly string[];
  /** Resolves with one outcome for each device, in order of arrival. It never rejects. */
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
  /** The most recent errors of this code and component, newest first. */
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
 * A live event, as it is also sent over SSE and MQTT. `offset` is its position in the log, from which you can
 * resume.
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
       * A hybrid logical timestamp in decimal. It is the device's if the device sent a valid one, and
       * otherwise the gateway's.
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
  /** The number of readings. Only summaries by minute or hour have it. */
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
  /** Returns a device, or undefined if it is unknown. */
  device(id: string): DeviceSummary | undefined;
  /**
   * Returns the newest `limit` points (at most 10,000), oldest first. Times are in ms since 1970. Throws
   * DEVICE_UNKNOWN or REQUEST_INVALID.
   */
  history(query: {
    readonly device: string;
    readonly metric: string;
    readonly fromMs: number;
    readonly toMs: number;
    readonly resolution: "raw" | "minute" | "hour";
    readonly limit: number;
  }): readonly HistoryPoint[];
  /** Works like history(), and also says whether the limit cut off older points. */
  historyPage(query: Parameters<GatewayService["history"]>[0]): HistoryPage;
  /** Returns the histograms that a device has reported. */
  deviceHistograms(id: string): readonly HistogramView[];
  /** Returns up to 64 histograms, merged over all devices by firmware and metric. */
  histograms(): readonly FirmwareHistogramView[];
  /**
   * Searches the devices' logs. It covers the last 20,000 entries of level warning or higher, and 50,000
   * others.
   */
  logs(query: LogQuery): LogResults;
  shadow(id: string): ShadowView;
  /**
   * Changes desired values, where null removes a key. Resolves when the change is on disk. Rejects with
   * SHADOW_INVALID, SHADOW_VERSION or DEVICE_UNKNOWN.
   */
  setDesired(
    id: string,
    patch: Readonly<Record<string, Value | null>>,
    options?: { readonly ifVersion?: number },
  ): Promise<ShadowView>;
  /**
   * Changes a device's label, tags or place. Label and place can have LABEL_BYTES_MAX. Resolves when the
   * change is on disk. Rejects with DEVICE_UNKNOWN or REQUEST_INVALID.
   */
  note(id: string, notes: DeviceNotes): Promise<DeviceSummary>;
  /** Works like note(), but changes only the label. */
  rename(id: string, label: string): Promise<DeviceSummary>;
  /**
   * Removes a device from all lists until it sends another message. Its history is kept until it expires.
   * Rejects with DEVICE_UNKNOWN.
   */
  remove(id: string): Promise<void>;
  /**
   * Resolves when the device answered. Rejects with COMMAND_TIMEOUT, COMMAND_REJECTED,
   * COMMAND_OUTCOME_UNKNOWN, DEVICE_UNKNOWN, QUEUE_FULL, IDEMPOTENCY_KEY_REUSED.
   */
  command(id: string, command: CommandRequest): Promise<CommandView>;
  /**
   * Sends a command to every device with the tag, including those of other gateways. `tell` is called later
   * with each outcome. Throws DEVICE_UNKNOWN if no device has the tag, REQUEST_INVALID or QUEUE_FULL.
   */
  commandGroup(tag: string, command: CommandRequest, tell?: (outcome: GroupOutcome) => void): GroupRun;
  /** Works like setDesired(), for every device with the tag. */
  setDesiredGroup(
    tag: string,
    patch: Readonly<Record<string, Value | null>>,
    tell?: (outcome: GroupOutcome) => void,
  ): GroupRun;
  errors(): readonly ErrorView[];
  /**
   * Calls the listener for each new event. With `from`, it first replays a limited number of events from that
   * log offset.
   */
  events(listener: (event: GatewayEvent) => void, options?: { readonly from?: number }): Dispose;
}
