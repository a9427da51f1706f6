/** What people set of alerts, and what the feature needs from outside the gateway. */
import type { Severity } from "../../../../protocols/table.ts";
import type { Coordination, Lock } from "../../../cluster/coordination/coordination.ts";
import type { AlertMatch, AlertView } from "./types.ts";

export type DeviceMatch = Pick<AlertMatch, "device" | "tag" | "place">;

/** An alert rule, which is violated when any of its limits is exceeded. */
export interface Rule extends DeviceMatch {
  readonly name: string;
  readonly metric: string;
  readonly above?: number;
  readonly below?: number;
  readonly risesPerMinute?: number;
  readonly fallsPerMinute?: number;
  readonly staleSeconds?: number;
  /**
   * The percentage of the time for which the limits should hold. If it is set, the rule alerts on the burn
   * rate, and not on each violation.
   */
  readonly objective?: number;
  readonly forSeconds?: number;
  readonly severity?: Severity;
  readonly advice?: string;
}

export interface Notification {
  /** The notification's id, which is the same for every delivery attempt from any node. */
  readonly id: string;
  readonly site: string;
  readonly status: "firing" | "resolved";
  /**
   * The alert. It keeps the code and severity of its first notification, because receivers identify it by
   * them.
   */
  readonly alert: AlertView;
}

export interface Receiver extends DeviceMatch {
  readonly name: string;
  /** The lowest severity that the receiver is notified of. The default is warning. */
  readonly severity?: Severity;
  /** If set, the receiver gets only alerts that nobody has acknowledged for this many minutes. */
  readonly afterMinutes?: number;
  /**
   * Resolves when the notification is delivered. It must time out by itself. Reject with REQUEST_INVALID if a
   * retry cannot succeed.
   */
  send(notification: Notification): Promise<void>;
  /** Called every minute with the open alerts, for a receiver that lets alerts expire. */
  refresh?(firing: readonly Notification[]): Promise<void>;
}

export interface AlertSettings {
  /** A device must be silent for at least this many seconds before an alert is raised. */
  readonly silentSeconds: number;
  /**
   * The delay before an alert is sent, so that related problems join it and a brief fault notifies nobody.
   */
  readonly waitSeconds: number;
  readonly rules: readonly Rule[];
  readonly ignore: readonly AlertMatch[];
  readonly receivers: readonly Receiver[];
}

export const DEFAULT_SETTINGS: AlertSettings = {
  silentSeconds: 60,
  waitSeconds: 30,
  rules: [],
  ignore: [],
  receivers: [],
};

export type SiteStore = Pick<Coordination, "get" | "list" | "put" | "compareAndSet" | "delete" | "watch">;

export interface SiteAlerts {
  readonly gateway: string;
  readonly store: SiteStore;
  /** Resolves when this box is the one that judges and sends. */
  elect(signal: AbortSignal): Promise<Lock>;
  /** Resolves when this node learns that the site has removed it. */
  readonly removed?: Promise<void> | undefined;
  /** The boxes that should be there. Without `answers` their lease says whether they are. */
  boxes(): Promise<readonly { readonly name: string; readonly answers?: boolean }[]>;
}

export interface AlertsOptions {
  /** Asked again and again: they may change while the gateway runs. */
  readonly settings?: () => Partial<AlertSettings>;
  /** Without it each gateway has its own alerts. */
  readonly site?: SiteAlerts;
}
