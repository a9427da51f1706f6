/** What a gateway is made of and what it is when it runs. */

import type { Audit } from "../../access/audit.ts";
import type { Store } from "../../cluster/records/store.ts";
import type { Broker, Clock, Disk, Logger, Meter, Random } from "../../io/seams.ts";
import type { AlertsOptions } from "../../model/alerts/settings.ts";
import type { HistoryCheck } from "../../model/long-reads.ts";
import type { StampClock } from "../../model/ports.ts";
import type { MachineResources } from "../../model/service/machine.ts";
import type { ReleaseTools } from "../../model/service/rollouts.ts";
import type { GatewayService } from "../../model/service/service.ts";
import type { SiteLocation } from "../../model/site-location.ts";
import type { DiskSpace } from "../../store/disk-space.ts";
import type { HistoryFiles } from "../../store/files/history-files.ts";
import type { Resolution } from "../../store/history/history.ts";
import type { SegmentLogOptions } from "../../store/segment-log.ts";
import type { StateStore } from "../../store/state-store.ts";
import type { CopiesOptions } from "../data/copies/copies.ts";
import type { ErrorMonitor, Threshold } from "../data/errors/error-monitor.ts";
import type { GivenMeaning } from "../data/state/meanings.ts";
import type { OpenShare } from "../data/storing/ownership-gate.ts";
import type { TracingOptions } from "../data/tracing/tracer.ts";
import type { EnrolmentOptions } from "../devices/enrolment/sealed-links.ts";
import type { ProxySource } from "../devices/links/proxy-port.ts";
import type { SerialOptions } from "../devices/links/serial-links.ts";
import type { Dispatcher } from "../feature-api/dispatcher.ts";
import type { Feature } from "../feature-api/feature.ts";
import type { ForwardingOptions } from "../services/forwarding/forwarding.ts";
import type { InsightOptions } from "../services/insight/insight.ts";

export interface GatewayLimits {
  readonly devicesMax: number;
  /** A device that is silent for so long is offline. */
  readonly silenceMs: number;
  /** Least time between two publishes of a device's state. */
  readonly stateIntervalMs: number;
  /** The log is kept up to this size; a forwarder that is further behind misses the rest, and says so. */
  readonly logBytesMax: number;
  /** Beyond this size of the state, the oldest days keep only their hourly roll-ups. */
  readonly historyBytesMax?: number;
  /** The longest time between two checkpoints of the state. A start applies the log after the last one. */
  readonly checkpointMs: number;
  /** How long readings may wait for a shared sync, if their sender does not wait for the acknowledgement. */
  readonly syncDelayMs: number;
}

export const DEFAULT_LIMITS: GatewayLimits = {
  devicesMax: 5000,
  silenceMs: 60_000,
  stateIntervalMs: 250,
  logBytesMax: 4 * 1024 ** 3,
  checkpointMs: 300_000,
  syncDelayMs: 0,
};

export interface GatewayOptions {
  readonly site: string;
  /** Shown in info(). */
  readonly version?: string;
  /** The site's time zone, as an IANA name such as Europe/Berlin. The default is the machine's. */
  readonly timeZone?: string | undefined;
  /** Where the site is, for sunrise and sunset. */
  readonly location?: SiteLocation | undefined;
  /** What metrics and states mean, where their devices do not declare it or are wrong. */
  readonly meanings?: readonly GivenMeaning[];
  /** It changes whenever the machine boots, which shows the gateway that it has lost its power. */
  readonly bootId?: string | undefined;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly broker: Broker;
  readonly state: StateStore;
  /** The files beneath `state`, into which closed periods of the history move. */
  readonly historyFiles?: HistoryFiles | undefined;
  /**
   * While it is open, queries of the history wait, and the history is not merged, filed or expired, which would build
   * on any damage. Control and alerts go on.
   */
  readonly historyCheck?: HistoryCheck | undefined;
  /** With it, the log and the history give way when the disk is nearly full. */
  readonly space?: DiskSpace | undefined;
  /** How long readings are kept, by resolution. */
  readonly retentionMs?: Partial<Record<Resolution, number>>;
  /**
   * The core's hybrid logical clock, begun above a floor; wall milliseconds and a counter when absent. Its
   * bound is kept on the disk.
   */
  readonly stampClock?: (floor: bigint) => StampClock;
  readonly log?: Partial<Omit<SegmentLogOptions, "disk" | "clock" | "random" | "meter" | "logger">>;
  readonly forwarder?: ForwardingOptions;
  readonly serial?: SerialOptions;
  /** Sources of devices that do not use Tardigrade's protocol. */
  readonly sources?: readonly ProxySource[];
  /** Divides the devices among several gateways. Without it, this gateway serves all devices. */
  readonly share?: OpenShare;
  /**
   * The store in which several gateways keep their transactions and rollouts. A single gateway uses its own
   * disk.
   */
  readonly transactions?: Store;
  /** Features to add to the built-in ones. */
  readonly features?: readonly Feature[];
  /** Turns enrolment on. Without it, every board is accepted. */
  readonly enrolment?: EnrolmentOptions;
  /** Turns tracing on. */
  readonly tracing?: TracingOptions;
  readonly insight?: InsightOptions;
  /** The tools for firmware releases. Without them, the gateway accepts no releases. */
  readonly releases?: ReleaseTools;
  /** Turns on log replication between the site's gateways. */
  readonly copies?: CopiesOptions;
  /** Records each command and each change of a shadow that came over MQTT. */
  readonly audit?: Pick<Audit, "add">;
  /** The broker may not tell admins from operators, so requests that need an admin are refused over MQTT. */
  readonly refusesAdminRequests?: boolean;
  /** Returns the tags to which a log-in is or was limited. */
  readonly customerTags?: () => readonly string[];
  /** Returns the latest measurements of the machine's resources, without waiting. */
  readonly machine?: () => MachineResources;
  readonly meter: Meter;
  readonly logger: Logger;
  readonly limits?: Partial<GatewayLimits>;
  /** Rules and receivers, and where a site keeps its alerts. */
  readonly alerts?: AlertsOptions;
  /** The site also checks the alert rules that its fleet server sends. */
  readonly acceptsFleetRules?: boolean;
  readonly thresholds?: readonly Threshold[];
  /**
   * Called when the log or the state has failed. The process should then exit, because a restart recovers
   * from the disk.
   */
  readonly onFatal?: (error: Error) => void;
}

export interface Gateway extends GatewayService {
  readonly errorMonitor: ErrorMonitor;
  /** Carries out the operations of the HTTP API. It is not meant for other programs, and may change. */
  readonly operations: Dispatcher;
  /** Resolves when everything synced so far is applied to the state. For tests and orderly shutdowns. */
  settled(): Promise<void>;
  /** Returns whether this node sends devices to the other nodes, because its disk is full or it retires. */
  isShedding(): boolean;
  /**
   * Prepares a node's removal from its site: it refuses and sheds all devices, and then waits until two other
   * nodes have all of its log, or until copying has made no progress for 20 s. Call close() next.
   */
  retire(): Promise<{
    /** How much of the log no other node has. */
    readonly uncopiedBytes: number;
    /** Two other nodes have all of it, or the only other one has. */
    readonly isRedundant: boolean;
  }>;
  close(): Promise<void>;
}

/** A gateway with its broker and its HTTP API, as one process runs it. */
export interface RunningGateway {
  readonly gateway: Gateway;
  readonly httpPort: number;
  /** Resolves when the log has failed. The process should then exit. */
  readonly failed: Promise<Error>;
  /** Reloads the certificates and the token file. */
  reload(): void;
  close(): Promise<void>;
}
