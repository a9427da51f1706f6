/**
 * What a running gateway offers to the layers above it (observe, api, cli): one interface, so that HTTP, the
 * bridge topics and the terminal ask the same questions and get the same answers.
 */

import type { Value } from "../../../protocols/messages.generated.ts";
import type { Recovery, Severity } from "../../../protocols/table.ts";
import type { CopyStatus } from "../../cluster/members/site-nodes.ts";
import type { Dispose } from "../../io/seams.ts";
import type { AlertService, AlertView } from "./alerts.ts";
import type { ApplyService } from "./apply.ts";
import type { CommandService, CommandView } from "./commands.ts";
import type { ConsumptionService } from "./consumption.ts";
import type { CrashService, RecordingService, Restart } from "./crashes.ts";
import type { DeviceService, DeviceSummary } from "./devices.ts";
import type { EnrolmentService } from "./enrolment.ts";
import type { FleetGenerationService, FleetRuleService } from "./fleet-rules.ts";
import type { GroupService } from "./groups.ts";
import type { HealthChange, HealthService, HealthView } from "./health.ts";
import type { InsightService } from "./insight.ts";
import type { InputService, OutputService } from "./outputs.ts";
import type { RecoveryService } from "./recovery.ts";
import type { ReplacementService } from "./replacements.ts";
import type { ReportService } from "./reports.ts";
import type { RolloutService, RolloutView } from "./rollouts.ts";
import type { ShadowService, ShadowView } from "./shadows.ts";
import type { TraceService } from "./traces.ts";
import type { UpdateService } from "./updates.ts";

export type { AlertView, HealthView };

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
      /** The device's `counts.readings`, which includes these readings and maybe later ones. */
      readonly total?: number;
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
  /** A board has booted, or its app has crashed. It comes a few seconds later, and is not replayed. */
  | { readonly type: "restart"; readonly offset: number; readonly restart: Restart }
  /** The health of a device has changed. It is not replayed. */
  | {
      readonly type: "health";
      readonly offset: number;
      readonly device: string;
      readonly health: HealthChange;
    }
  /** A rollout has begun or progressed. It is not replayed. */
  | { readonly type: "rollout"; readonly offset: number; readonly rollout: RolloutView }
  | { readonly type: "shadow"; readonly offset: number; readonly shadow: ShadowView }
  | { readonly type: "command"; readonly offset: number; readonly command: CommandView }
  /** Somebody removed the device; it comes back when it speaks. */
  | { readonly type: "removed"; readonly offset: number; readonly device: string }
  | { readonly type: "alert"; readonly offset: number; readonly alert: AlertView };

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
    /** The guarantee that the present connection gives. */
    readonly delivery?: "exactly-once" | "at-least-once";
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
    /** This node reaches all others and has what they have, and another node has what it acknowledges. */
    readonly isInSync?: boolean;
    /** The others that copy this one's log, where they do. */
    readonly copies?: readonly CopyStatus[];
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
    CommandService,
    ConsumptionService,
    CrashService,
    RecordingService,
    FleetGenerationService,
    FleetRuleService,
    ReportService,
    DeviceService,
    EnrolmentService,
    GroupService,
    HealthService,
    InsightService,
    RecoveryService,
    ReplacementService,
    RolloutService,
    OutputService,
    InputService,
    ShadowService,
    TraceService,
    UpdateService {
  info(): GatewayInfo;
  errors(): readonly ErrorView[];
  /**
   * Calls the listener for each new event. With `from`, it first replays a limited number of events from that
   * log offset.
   */
  events(listener: (event: GatewayEvent) => void, options?: { readonly from?: number }): Dispose;
}
