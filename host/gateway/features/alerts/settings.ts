/** What people set of alerts, and what the feature needs from outside the gateway. */
import type { Severity } from "../../../../protocols/table.ts";
import type { Coordination, Lock } from "../../../cluster/coordination/coordination.ts";
import type { AlertMatch, AlertView } from "../../alert-service.ts";

export type DeviceMatch = Pick<AlertMatch, "device" | "tag" | "place">;

/** Broken when any of its bounds is. */
export interface Rule extends DeviceMatch {
  readonly name: string;
  readonly metric: string;
  readonly above?: number;
  readonly below?: number;
  readonly risesPerMinute?: number;
  readonly fallsPerMinute?: number;
  readonly staleSeconds?: number;
  /** Percent of the time that the bounds are to hold; then the burn rate is judged, not each breach. */
  readonly objective?: number;
  readonly forSeconds?: number;
  readonly severity?: Severity;
  readonly advice?: string;
}

export interface Notification {
  /** The same at each attempt, from whichever box. */
  readonly id: string;
  readonly site: string;
  readonly status: "firing" | "resolved";
  /** Code and severity are those of its first notification: receivers know an alert by them. */
  readonly alert: AlertView;
}

export interface Receiver extends DeviceMatch {
  readonly name: string;
  /** The least that it gets; warning by default. */
  readonly severity?: Severity;
  /** It gets only what nobody has acknowledged for so long. */
  readonly afterMinutes?: number;
  /** Resolves when the other side has it. Must end by itself; REQUEST_INVALID says that it never will. */
  send(notification: Notification): Promise<void>;
  /** Called each minute with what is still firing, for a receiver that forgets. */
  refresh?(firing: readonly Notification[]): Promise<void>;
}

export interface AlertSettings {
  /** No shorter silence is an alert. */
  readonly silentSeconds: number;
  /** Before an alert is sent: more of its kind join it, and a blip wakes nobody. */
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
