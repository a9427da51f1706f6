/** What a gateway answers about the alerts of its site. Every node of a site answers the same. */

import type { Severity } from "../../../protocols/table.ts";
import type { ReadOptions } from "../long-reads.ts";
import type { Visible } from "../visible.ts";
import type { RulePreview } from "./rule-preview.ts";

export const ALERT_STATES = ["raised", "acknowledged", "silenced", "maintenance", "resolved"] as const;
export type AlertState = (typeof ALERT_STATES)[number];
/**
 * notified: receivers get it. escalated: further ones do, since nobody answered. A second "raised" is the end of
 * an acknowledgement. An alert that is still open is "resolved" for the receivers whose devices have
 * recovered.
 */
export const ALERT_STEPS = [...ALERT_STATES, "unsilenced", "notified", "escalated"] as const;

/** Why an alert is sent again: its severity rose, another device joined it, or its event happened again. */
export const ALERT_UPDATES = ["worsened", "grew", "repeated"] as const;
export type AlertUpdate = (typeof ALERT_UPDATES)[number];

export interface AlertStep {
  readonly step: (typeof ALERT_STEPS)[number];
  readonly timeMs: number;
  /** Absent where the gateway did it. */
  readonly by?: string;
  readonly comment?: string;
  /** Receivers that hear of it. */
  readonly to?: readonly string[];
  /**
   * Set if the receivers knew the alert already. The history keeps the last update for each receiver. A step
   * "raised" has "grew" if a further device has ended the acknowledgement.
   */
  readonly update?: AlertUpdate;
  /** The update only says that the alert still stands. */
  readonly isReminder?: boolean;
  /** For how long an acknowledgement was given, if a time was stated. */
  readonly forMs?: number | undefined;
}

export interface LastValue {
  readonly device: string;
  readonly metric: string;
  /** What the dashboard calls the metric, if that is not its name. */
  readonly label?: string;
  readonly value: number;
  readonly unit: string;
  readonly timeMs: number;
  /** The value that was furthest beyond the rule's limit, and its time. */
  readonly worst?: number;
  readonly worstMs?: number;
}

/** What a `notify` step adds to its text. */
export interface NoticeDetails {
  /** A notice with a key stands until it is replaced, withdrawn or acknowledged. */
  readonly key?: string;
  readonly title?: string;
  /** These two are URLs with http or https. */
  readonly link?: string;
  readonly picture?: string;
}

/** Whose end a receiver is notified of: that of each notice, of those that have a key, or of none. */
export const NOTICE_ENDS = ["all", "keyed", "none"] as const;
export type NoticeEnds = (typeof NOTICE_ENDS)[number];

/**
 * An alert. Those that version 0.1.0 stored, and those that an event stream replays, have no fields after
 * `clearedMs`.
 */
export interface AlertView {
  /** The id is unique among open alerts. Together with `raisedMs` it is unique among all alerts. */
  readonly id: string;
  readonly code: string;
  readonly severity: Severity;
  /** The whole alert as one text. */
  readonly message: string;
  readonly raisedMs: number;
  readonly clearedMs?: number;
  readonly state?: AlertState;
  /** When its acknowledgement ends. It is absent if that lasts for as long as the alert. */
  readonly acknowledgedUntilMs?: number;
  /** What is wrong, in one line. */
  readonly summary?: string;
  /** The name of the rule that has raised the alert. */
  readonly rule?: string;
  /** The only receiver of a notice, if its step names one. */
  readonly receiver?: string;
  readonly notice?: NoticeDetails;
  /** The likely cause, and the next step. */
  readonly cause?: string;
  readonly advice?: string;
  /** A recent change or an earlier reading that explains the alert better than `cause` does. */
  readonly suspect?: string;
  /** When the fault began, which is before it was noticed. */
  readonly sinceMs?: number;
  /** When the value became good again. The alert stays open a little longer, in case of a relapse. */
  readonly endedMs?: number;
  /** The breach was over before anybody could be notified, so receivers get it only as resolved. */
  readonly isPast?: boolean;
  /** The first hundred of the `deviceCount` affected devices. */
  readonly devices?: readonly string[];
  readonly deviceCount?: number;
  /**
   * The further devices whose names or values are in its words. It is absent if those are unknown or many.
   */
  readonly reads?: readonly string[] | undefined;
  /** The place of the affected devices, if all are at the same one. */
  readonly place?: string;
  /** The nodes that the alert is about. */
  readonly gateways?: readonly string[];
  readonly values?: readonly LastValue[];
  /** Consequences of which people get no second message, such as "60 devices are silent". */
  readonly effects?: readonly string[];
  /** Another alert lists this one among its effects, so only programs are notified of it. */
  readonly isEffect?: boolean;
  /** The rules that cannot see because of this problem. The alert is at least as severe as they are. */
  readonly blindRules?: readonly string[];
  /** The id of the silence that suppresses the alert's notifications. */
  readonly silence?: string;
  /** The caller is limited to tags, and may not acknowledge or shelve this alert. */
  readonly isReadOnly?: boolean;
  /** The steps in the alert's life, oldest first. */
  readonly history?: readonly AlertStep[];
}

export interface AlertLabels {
  readonly device?: string;
  readonly place?: string;
  readonly tags?: readonly string[];
}

/** Selects alerts. All given fields must match, and an empty object matches the whole site. */
export interface AlertMatch {
  /** An alert's id. */
  readonly alert?: string;
  readonly code?: string;
  readonly device?: string;
  readonly tag?: string;
  readonly place?: string;
  readonly gateway?: string;
  /** Only a fleet server has several sites. */
  readonly site?: string;
}

export type DeviceMatch = Pick<AlertMatch, "device" | "tag" | "place">;

/** An alert rule on one metric, state or event. It is violated when any of its limits is exceeded. */
export interface Rule extends DeviceMatch {
  readonly name: string;
  readonly metric?: string;
  readonly state?: string;
  readonly event?: string;
  /**
   * An expression that violates the rule while it is true. It takes the place of a metric, state or event.
   */
  readonly when?: string;
  /** An expression that suspends the rule while it is true. */
  readonly unless?: string;
  /** A reading that is older than this is unknown to a rule with `when` or `unless`. */
  readonly maxAgeSeconds?: number;
  /** The value of a state or an event that violates the rule, or the only one that does not. */
  readonly equals?: boolean | number | string;
  readonly notEquals?: boolean | number | string;
  /** So many events within `withinSeconds` raise the alert. The default is 1. */
  readonly count?: number;
  readonly withinSeconds?: number;
  /** The alert ends so long after the last event. */
  readonly holdSeconds?: number;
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

export interface Remark {
  readonly by: string;
  readonly comment?: string;
}

/** An alert as the author of an acknowledgement has seen it. */
export interface SeenAlert {
  readonly raisedMs: number;
  readonly devices?: readonly string[] | undefined;
  readonly deviceCount?: number | undefined;
}

export interface Acknowledgement extends Remark {
  /** It covers no other device. The default is the alert as it is when the acknowledgement arrives. */
  readonly seen?: SeenAlert | undefined;
  /** The default is `acknowledgeMinutes` for a critical alert. For any other, it lasts until the alert ends. */
  readonly forMs?: number | undefined;
  /** The tags to which the caller is limited. Devices without one of them no longer join the alert. */
  readonly tags?: readonly string[];
}

export interface SilenceRequest extends Remark {
  /** Both kinds suppress notifications. "maintenance" also says that the fault is expected. */
  readonly kind: "silence" | "maintenance";
  readonly match: AlertMatch;
  /** When the silence starts. The default is now. */
  readonly fromMs?: number;
  readonly forMs: number;
}

export interface Silence extends Remark, Pick<SilenceRequest, "kind" | "match"> {
  readonly id: string;
  readonly createdMs: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

export const QUIET_WAYS = ["acknowledged", "shelved", "out of service"] as const;

/** Something that keeps alerts from being sent, now or at a planned time. */
export interface Quiet {
  readonly way: (typeof QUIET_WAYS)[number];
  /** The alerts that it covers, in words and as a match. */
  readonly what: string;
  readonly match: AlertMatch;
  /** The person who has asked for it, or else the key of the settings that has it. */
  readonly by?: string;
  readonly setting?: string;
  readonly comment?: string;
  readonly fromMs?: number;
  /** When it ends. If that is no time, `until` says it in words. */
  readonly untilMs?: number;
  readonly until?: string;
  /** The id with which it can be ended early. */
  readonly silence?: string;
}

export interface ReceiverTest {
  readonly receiver: string;
  readonly ok: boolean;
  readonly reason?: string;
}

/** A notification that one recipient has not got. */
export interface Undelivered {
  readonly receiver: string;
  /** One of the addresses of a mail receiver. */
  readonly address?: string;
  /** The alert's id. */
  readonly alert: string;
  readonly summary: string;
  readonly status: "firing" | "resolved";
  /** When the notification became due. */
  readonly timeMs: number;
  /** A notification that was dropped is not tried again. */
  readonly state: "waiting" | "dropped";
  /** Why the last attempt for this recipient failed. */
  readonly reason?: string;
}

export interface AlertService {
  /** The open ones first, then the last 200 alerts and 200 notices that ended; each the newest first. */
  alerts(): readonly AlertView[];
  /** Returns an alert as a caller may see it, or undefined if it is about none of the caller's devices. */
  alertFor(alert: AlertView, visible: Visible): AlertView | undefined;
  /**
   * Somebody looks after it, so it is neither escalated nor repeated. Each comment is added to its history,
   * and with `seen` also after its end. Resolves when durable. Rejects with NOT_FOUND.
   */
  acknowledge(id: string, acknowledgement: Acknowledgement): Promise<AlertView>;
  /** Lists everything that keeps alerts from being sent. */
  quiet(): readonly Quiet[];
  /** Those that have not ended. */
  silences(): readonly Silence[];
  /** Resolves when durable. Rejects with REQUEST_INVALID, QUEUE_FULL. */
  silence(request: SilenceRequest): Promise<Silence>;
  /** Rejects with NOT_FOUND. */
  unsilence(id: string, remark: Remark): Promise<void>;
  /** Returns when a rule would have fired in the last seven days. Rejects with REQUEST_INVALID. */
  previewRule(rule: Omit<Rule, "name">, options?: ReadOptions): Promise<RulePreview>;
  /** Returns up to 500 notifications that wait or were given up, the newest first. */
  undelivered(): readonly Undelivered[];
  /** Returns the highest severity among the rules that watch a device. A fleet server needs it for silent sites. */
  watchedSeverity(): Severity;
  /** Sends each receiver a test from this node, once. */
  testReceivers(): Promise<readonly ReceiverTest[]>;
}

export const SILENCE_MS_MAX = 366 * 86_400_000;

export const COMMENT_CHARS_MAX = 200;

/** An alert lists this many of its devices. */
export const LISTED_DEVICES_MAX = 100;

export const RECEIVER_TYPES = [
  "webhook",
  "email",
  "alertmanager",
  "ntfy",
  "mqtt",
  "discord",
  "teams",
  "telegram",
] as const;
