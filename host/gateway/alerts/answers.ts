/**
 * An acknowledgement says that somebody looks after an alert. People fall asleep again, so that of a critical
 * alert lasts only for a time, and a critical alert that nobody looks after is repeated until it ends. OPC UA
 * calls this ReAlarmTime, and Alertmanager repeat_interval.
 *
 * An acknowledgement covers only the devices that its author has seen, so it also ends when a further one
 * joins. The end of an acknowledgement is another step "raised", and a reminder is an update "repeated".
 */
import { generalReceivers, matches, rankOf } from "../../model/alerts/match.ts";
import {
  type Condition,
  isNotice,
  type KeptAlert,
  type KeptStep,
  keyOf,
  type Tables,
} from "../../model/alerts/records.ts";
import type { Acknowledgement } from "../../model/service/alerts.ts";
import type { Facts } from "./facts.ts";

export interface Answer {
  readonly history: KeptStep[];
  readonly isAcknowledged: boolean;
  /** It is absent if the acknowledgement lasts until the alert ends. */
  readonly untilMs?: number;
}

/** Returns the alert's history with its acknowledgement, if that is new. */
export function withAcknowledgement(alert: KeptAlert, { acknowledgements, nowMs }: Facts): KeptStep[] {
  const given = acknowledgements.get(keyOf(alert));
  // Its time may come from another clock, so it lasts from when it is noted here.
  return given && !isNoted(alert.history, given.timeMs)
    ? [...alert.history, { ...stepOf(given), notedMs: nowMs }]
    : [...alert.history];
}

/** Returns whether the acknowledgement that was given at this time is in the history. */
export function isNoted(history: readonly KeptStep[], givenMs: number): boolean {
  return history.some(({ step, timeMs }) => step === "acknowledged" && timeMs === givenMs);
}

export function stepOf({ timeMs, by, comment, forMs, tags }: Tables["acknowledgements"]): KeptStep {
  const details = {
    ...(comment && { comment }),
    ...(forMs !== undefined && { forMs }),
    ...(tags && { tags }),
  };
  return { step: "acknowledged", timeMs, by, ...details };
}

/** Returns whether the author of an acknowledgement has seen each device that an alert lists. */
export function hasSeenAll(
  { seen }: Pick<Acknowledgement, "seen">,
  { devices = [], deviceCount = devices.length }: Pick<KeptAlert, "devices" | "deviceCount">,
): boolean {
  if (seen === undefined) return true;
  const { devices: known = [], deviceCount: count = known.length } = seen;
  return count > known.length
    ? deviceCount <= count
    : devices.every((one) => known.includes(one)) && deviceCount <= count;
}

/**
 * Times decide where names cannot: beyond an alert's list of devices, and for what version 0.7.0 has stored.
 */
function hasGrown(
  alert: KeptAlert,
  members: readonly Condition[],
  given: Tables["acknowledgements"],
  nowMs: number,
): boolean {
  const { devices = [], deviceCount = devices.length } = given.seen ?? {};
  const isLater = ({ device, foundMs }: Condition): boolean =>
    device !== undefined && !devices.includes(device) && given.timeMs < foundMs && foundMs <= nowMs;
  const lacksNames = given.seen === undefined || deviceCount > devices.length;
  return !hasSeenAll(given, alert) || (lacksNames && members.some(isLater));
}

/**
 * `alert` has its present severity and devices. `outlastsCause` says that it has just stopped being another
 * alert's effect. It is then a new problem of which no person was told, so an earlier acknowledgement ends.
 */
export function answerOf(
  alert: KeptAlert,
  members: readonly Condition[],
  outlastsCause: boolean,
  facts: Facts,
): Answer {
  const history = withAcknowledgement(alert, facts);
  const last = history.findLast(({ step }) => step === "acknowledged" || step === "raised");
  if (last?.step !== "acknowledged") return { history, isAcknowledged: false };
  const { timeMs, notedMs = timeMs } = last;
  // Up to version 0.5.0 it was given until the alert ends, and stays so. Those versions wrote no `notedMs`.
  const runsOut = isRepeated(alert) && last.notedMs !== undefined;
  const forMs = last.forMs ?? (runsOut ? facts.settings.acknowledgeMinutes * 60_000 : undefined);
  const hasEnded = forMs !== undefined && facts.ageOf(alert.id, notedMs) >= forMs;
  const given = facts.acknowledgements.get(keyOf(alert));
  const raised = { step: "raised", timeMs: facts.nowMs } as const;
  const hasResumed = members.some(({ resumedMs = timeMs }) => timeMs < resumedMs && resumedMs <= facts.nowMs);
  if (hasEnded || hasResumed || outlastsCause || given === undefined)
    return { history: [...history, raised], isAcknowledged: false };
  if (hasGrown(alert, members, given, facts.nowMs))
    return { history: [...history, { ...raised, update: "grew" }], isAcknowledged: false };
  return { history, isAcknowledged: true, ...(forMs !== undefined && { untilMs: notedMs + forMs }) };
}

/** Returns whether the acknowledgement that was given at this time is in the history, and has ended. */
export function hasRunOut(history: readonly KeptStep[], givenMs: number): boolean {
  const at = history.findIndex(({ step, timeMs }) => step === "acknowledged" && timeMs === givenMs);
  return at >= 0 && at < history.findLastIndex(({ step }) => step === "raised");
}

/** Returns the reminder that is due for an alert that is neither acknowledged nor shelved. */
export function reminderOf(
  alert: KeptAlert,
  about: readonly Condition[],
  facts: Facts,
): KeptStep | undefined {
  const { id, history } = alert;
  const raisedAt = history.findLastIndex(({ step }) => step === "raised");
  const to = generalReceivers(facts.settings).flatMap((receiver) => {
    const { name, repeatMinutes = 0 } = receiver;
    const lastAt = history.findLastIndex((step) => step.to?.includes(name));
    const { step, timeMs = 0, serial } = history[lastAt] ?? {};
    if (repeatMinutes === 0 || serial === undefined || step === "resolved") return [];
    const isDue =
      lastAt < raisedAt || (isRepeated(alert) && facts.ageOf(id, timeMs) >= repeatMinutes * 60_000);
    // A receiver that is unreachable still has the last message waiting.
    return isDue && facts.hasTaken(name, serial) && about.some((one) => matches(receiver, one)) ? name : [];
  });
  return to.length > 0
    ? { step: "notified", timeMs: facts.nowMs, to, update: "repeated", isReminder: true }
    : undefined;
}

/** A notice is one message, whatever its severity is. */
function isRepeated(alert: KeptAlert): boolean {
  return rankOf(alert.severity) >= rankOf("critical") && !isNotice(alert);
}
