/**
 * Alerts and silences as a log-in sees them that is limited to tags.
 *
 * One alert may stand for the devices of several customers, and its id, its words and its history then tell of all
 * of them. So such an alert is worded again from the conditions of the caller's devices. The fields are copied by
 * name, which keeps out a field that is added later. The suspect and the effects are always left out, because they
 * are found among all devices.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { limitError } from "../../access/principal.ts";
import { KINDS, type Kind } from "../../model/alerts/kinds.ts";
import { RECURRING } from "../../model/alerts/quiet.ts";
import { type Condition, isOpen } from "../../model/alerts/records.ts";
import type { AlertMatch, AlertService, AlertStep, AlertView, Silence } from "../../model/service/alerts.ts";
import { tagOf } from "../../model/tags.ts";
import { requireVisible, type Visible } from "../../model/visible.ts";
import { describe, spanOf } from "./wording.ts";

type Words = Omit<AlertView, "id" | "raisedMs">;
type Alerts = Pick<AlertService, "alerts" | "alertFor">;

const NAMED_MAX = 3;

/** `membersOf` returns the conditions of an open alert. */
export function limitedAlert(
  alert: AlertView,
  visible: Visible,
  membersOf: (alert: AlertView) => readonly Condition[],
): AlertView | undefined {
  if (visible.tags === undefined) return alert;
  const { devices: listed = [], deviceCount = listed.length } = alert;
  const own = listed.filter(visible.has);
  const isShared = own.length < deviceCount;
  // An alert lists only its first devices, and the caller's may be among the rest.
  if (own.length === 0 && listed.length === deviceCount) return undefined;
  const members =
    isShared && isOpen(alert) ? membersOf(alert).filter((one) => visible.has(one.device ?? "")) : [];
  if (own.length + members.length === 0) return undefined;
  const full = members.length > 0 ? wordsOf(members) : isShared ? plainWords(alert, own) : alert;
  const isTelling = [full.summary, full.message, full.cause, full.advice, JSON.stringify(full.notice)].some(
    visible.namesOthers,
  );
  const words = isTelling ? plainWords({ ...alert, ...full }, full.devices ?? own) : full;
  const { id, raisedMs, silence } = alert;
  return withoutUndefined({
    // An alert goes by the name of its first device, also after that has recovered.
    id: isShared || visible.namesOthers(id) ? `${words.rule ?? words.code} ${raisedMs}` : id,
    code: words.code,
    severity: words.severity,
    message: words.message,
    summary: words.summary,
    rule: words.rule,
    notice: words.notice,
    cause: words.cause,
    advice: words.advice,
    place: words.place,
    devices: words.devices,
    deviceCount: words.deviceCount,
    values: words.values?.filter(({ device }) => visible.has(device)),
    sinceMs: words.sinceMs,
    endedMs: words.endedMs,
    raisedMs,
    clearedMs: alert.clearedMs,
    state: alert.state,
    isPast: alert.isPast,
    acknowledgedUntilMs: alert.acknowledgedUntilMs,
    silence: silence?.startsWith(RECURRING) ? undefined : silence,
    history: alert.history?.flatMap((step) => stepFor(step, isShared, visible)),
    isReadOnly: isShared || undefined,
  });
}

export function alertsFor(service: Alerts, visible: Visible): AlertView[] {
  return service.alerts().flatMap((alert) => service.alertFor(alert, visible) ?? []);
}

/** Returns the gateway's id for an alert that the caller may answer. Throws NOT_FOUND or FORBIDDEN. */
export function answerableId(service: Alerts, visible: Visible, id: string): string {
  if (visible.tags === undefined) return id;
  const open = service.alerts().filter(isOpen);
  const alert = open.find((one) => service.alertFor(one, visible)?.id === id);
  if (alert === undefined)
    throw new TardigradeError("NOT_FOUND", `No alert "${id.slice(0, 100)}" is open; it may have ended.`);
  // The gateway finds an alert by its id, which two may have while a site is split.
  const isOwn = (one: AlertView): boolean => {
    const shown = service.alertFor(one, visible);
    return shown !== undefined && !shown.isReadOnly;
  };
  if (open.every((one) => one.id !== alert.id || isOwn(one))) return alert.id;
  throw limitError("Answering this alert", visible.tags, "Shelve the alerts of your device instead.");
}

/** Returns the silences that can cover only the caller's devices. */
export function silencesFor(service: Alerts & Pick<AlertService, "silences">, visible: Visible): Silence[] {
  if (visible.tags === undefined) return [...service.silences()];
  return service.silences().flatMap((silence) => {
    const { match, comment } = silence;
    if (!isWithin(match, visible) || silence.id.startsWith(RECURRING)) return [];
    const covered = service.alerts().find(({ id }) => id === match.alert);
    const alert = (covered && service.alertFor(covered, visible)?.id) ?? match.alert;
    return withoutUndefined({
      ...silence,
      match: withoutUndefined({ ...match, alert: visible.namesOthers(alert) ? "an earlier alert" : alert }),
      comment: visible.namesOthers(comment) ? undefined : comment,
    });
  });
}

/**
 * Returns the match to store for a new silence. It names a device or a tag of the log-in even beside an alert's id,
 * because somebody else's device may join that alert later. Throws FORBIDDEN, NOT_FOUND or DEVICE_UNKNOWN.
 */
export function limitedMatch(service: Alerts, visible: Visible, given: AlertMatch): AlertMatch {
  if (visible.tags === undefined) return given;
  const match = { ...given, ...(given.tag !== undefined && { tag: tagOf(given.tag) }) };
  if (match.device !== undefined) requireVisible(visible, match.device);
  const isUnknownTag = match.tag !== undefined && !visible.hasTag(match.tag);
  if (!isWithin(match, visible) || isUnknownTag || (match.place ?? match.gateway) !== undefined)
    throw limitError("This silence", visible.tags, "Give one of your devices or tags, and no place or node.");
  return match.alert === undefined ? match : { ...match, alert: answerableId(service, visible, match.alert) };
}

function isWithin({ device, tag = "" }: AlertMatch, visible: Visible): boolean {
  return device === undefined ? visible.tags?.includes(tag) === true : visible.has(device);
}

function wordsOf(members: readonly Condition[]): Words {
  const {
    beganMs = members.reduce((ms, { sinceMs }) => Math.min(ms, sinceMs), Number.POSITIVE_INFINITY),
    endedMs,
  } = spanOf(members);
  return {
    ...describe({ members: [...members], effects: [] }),
    sinceMs: beganMs,
    ...(endedMs && { endedMs }),
  };
}

/** These words need only the alert's code, for when its conditions are gone or its own words name other devices. */
function plainWords(
  { code, severity, rule, sinceMs, endedMs, values }: Words,
  devices: readonly string[],
): Words {
  const more = devices.length > NAMED_MAX ? ` and ${devices.length - NAMED_MAX} more` : "";
  const verb = code === "CONDITION" && devices.length === 1 ? "met the condition of" : "broke";
  const what = rule === undefined ? `had ${code}` : `${verb} the rule ${rule}`;
  const summary = `${devices.slice(0, NAMED_MAX).join(", ")}${more} ${what}`;
  const advice = (KINDS as Readonly<Record<string, Kind>>)[code]?.advice;
  const [message, deviceCount] = [`${summary}.`, devices.length];
  return withoutUndefined({
    code,
    severity,
    rule,
    summary,
    message,
    advice,
    devices,
    deviceCount,
    sinceMs,
    endedMs,
    values,
  });
}

/** Who was notified is the site's own business. A remark on a shared alert may be another customer's. */
function stepFor(
  { step, timeMs, by, comment, forMs }: AlertStep,
  isShared: boolean,
  visible: Visible,
): AlertStep[] {
  if (step === "notified" || step === "escalated") return [];
  const isOwn = !isShared && !visible.namesOthers(comment);
  return [withoutUndefined({ step, timeMs, forMs, ...(isOwn && { by, comment }) })];
}

function withoutUndefined<T extends object>(value: T): { [Key in keyof T]: Exclude<T[Key], undefined> } {
  return Object.fromEntries(Object.entries(value).filter(([, one]) => one !== undefined)) as never;
}
