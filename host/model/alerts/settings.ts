/** What people set of alerts, and what the feature needs from outside the gateway. */

import type { ErrorCode, Severity } from "../../../protocols/table.ts";
import type { Coordination, Lock } from "../../cluster/coordination/coordination.ts";
import type { WEEKDAYS } from "../../core/time-zone.ts";
import type {
  AlertLabels,
  AlertMatch,
  AlertUpdate,
  AlertView,
  DeviceMatch,
  NoticeEnds,
  Rule,
} from "../service/alerts.ts";
import type { Automation, AutomationSettings } from "../service/automations.ts";
import type { ReportLog } from "../service/report-log.ts";
import type { ReportQuery, ReportSeries } from "../service/reports.ts";
import type { KINDS } from "./kinds.ts";

export type { DeviceMatch, Rule };

export const EVENT_HOLD_SECONDS = 300;
export const HEARTBEAT_SECONDS = 60;
/** The default of `repeatMinutes` for the receivers that people read. */
export const REPEAT_MINUTES = 30;

/** A maintenance window that comes back every day or week. */
export interface RecurringWindow extends DeviceMatch, Pick<AlertMatch, "code"> {
  readonly name: string;
  /** The days on which it begins. The default is every day. */
  readonly days?: readonly (typeof WEEKDAYS)[number][];
  /** Local times such as 22:00. If `to` is not after `from`, it is on the next day. */
  readonly from: string;
  readonly to: string;
  /** The default is the site's. */
  readonly timeZone?: string;
}

export interface Notification {
  /** The notification's id, which is the same for every delivery attempt from any node. */
  readonly id: string;
  readonly site: string;
  /** The site's IANA time zone, if it is set. */
  readonly timeZone?: string;
  readonly status: "firing" | "resolved";
  /** Why the receiver gets an alert again that it knows already. */
  readonly update?: AlertUpdate | "reminder";
  /** The code and severity that the alert had before it worsened. */
  readonly replaces?: Pick<AlertView, "code" | "severity">;
  /** What all devices of the alert had in common when it was first sent. It never changes afterwards. */
  readonly labels?: AlertLabels;
  /** The alert. Its code and severity change only when it worsens, because receivers identify it by them. */
  readonly alert: AlertView;
}

export interface ReportMail extends Pick<ReportQuery, "by"> {
  /** The mail's id, which is the same for every delivery attempt from any node. */
  readonly id: string;
  readonly site: string;
  /** The saved report's id and title. */
  readonly name: string;
  readonly title: string;
  /** The name of the day, week, month or year, such as 2026-W13. */
  readonly period: string;
  readonly series: readonly ReportSeries[];
  readonly log: ReportLog;
}

export interface Receiver extends DeviceMatch {
  readonly name: string;
  /** The lowest severity that the receiver is notified of. The default is warning. */
  readonly severity?: Severity;
  /** If set, the receiver gets only alerts that nobody has acknowledged for this many minutes. */
  readonly afterMinutes?: number;
  /** A critical alert is sent again after this many minutes. The default is 0, which means never. */
  readonly repeatMinutes?: number;
  /** People read it, so it does not get an alert that another one lists among its effects. */
  readonly isForPeople?: boolean;
  /** It gets only the notices of steps that name it, because a call to it may switch something. */
  readonly onlyNamed?: boolean;
  /** The notices whose end the receiver is notified of. The default is all. */
  readonly noticeEnds?: NoticeEnds;
  /** The recipients, if each of them can fail by itself, as with mail. */
  readonly addresses?: readonly string[];
  /**
   * Resolves when the notification is delivered. It must time out by itself. Reject with REQUEST_INVALID if a
   * retry cannot succeed. An error with the field `retryAfterMs` delays the next attempt. With `only`,
   * just those addresses get it. If some addresses fail, the error's Map `byAddress` has an error for each.
   */
  send(notification: Notification, only?: readonly string[]): Promise<void>;
  /** A receiver that people read can take several notifications in one message. */
  readonly merged?: {
    /** Returns how many of them fit, counted from the first. It is at least 1. */
    countFitting(notifications: readonly Notification[]): number;
    send(notifications: readonly Notification[], only?: readonly string[]): Promise<void>;
  };
  /** Sends a report to these addresses, and rejects as `send` does. Only mail can do that. */
  sendReport?(report: ReportMail, only: readonly string[]): Promise<void>;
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
  /** An acknowledgement of a critical alert lasts this long, unless it states a time. */
  readonly acknowledgeMinutes: number;
  /** A battery is low at this percentage or less. */
  readonly batteryLowPercent: number;
  readonly rules: readonly Rule[];
  readonly ignore: readonly (AlertMatch & { readonly unless?: string })[];
  readonly receivers: readonly Receiver[];
  readonly maintenance?: readonly RecurringWindow[];
  /** An outside watchdog. `send` must time out by itself. */
  readonly heartbeat?: { readonly everySeconds?: number; send(): Promise<void> } | undefined;
  /** The other settings that read values, so that an alert can name those that it blinds. */
  readonly control?: Pick<AutomationSettings<Automation>, "computed" | "outputs" | "interlocks">;
}

export const DEFAULT_SETTINGS: AlertSettings = {
  silentSeconds: 60,
  waitSeconds: 30,
  acknowledgeMinutes: 60,
  batteryLowPercent: 10,
  rules: [],
  ignore: [],
  receivers: [],
};

export type SiteStore = Pick<Coordination, "get" | "list" | "put" | "compareAndSet" | "delete" | "watch">;

export interface SiteAlerts {
  readonly gateway: string;
  readonly store: SiteStore;
  /** Resolves when this node is the one that judges and sends. */
  elect(signal: AbortSignal): Promise<Lock>;
  /** Resolves when this node learns that the site has removed it. */
  readonly removed?: Promise<void> | undefined;
  /** The nodes that should be there. Without `answers` their lease says whether they are. */
  boxes(): Promise<readonly { readonly name: string; readonly answers?: boolean }[]>;
}

export interface ProxyProblem {
  readonly id: string;
  readonly code: keyof typeof KINDS | ErrorCode;
  readonly summary: string;
  readonly advice?: string;
}

export interface AlertsOptions {
  /** Returns what `tardi proxy` reports on this node, or undefined while that is not known. */
  readonly proxyProblems?: () => readonly ProxyProblem[] | undefined;
  /** Asked again and again: they may change while the gateway runs. */
  readonly settings?: () => Partial<AlertSettings>;
  /** Returns the tags to which log-ins are limited. Each has a topic with its alerts. */
  readonly limitedTags?: () => readonly string[];
  /** Without it each gateway has its own alerts. */
  readonly site?: SiteAlerts;
}
