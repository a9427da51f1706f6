/**
 * An alert as somebody sees it who has only some devices: a log-in that is limited to tags, or a receiver
 * with a tag, a place or a device. The page, HTTP, MQTT and the notifications all get it from here.
 *
 * No text is searched. Each condition says which further devices its words tell of (`reads`), and words are
 * shown only if the reader has all of those. Words of which that is unknown, as in what version 0.7.0 has
 * stored, are never shown. The first of these applies:
 *
 *   the alert's own words             if it is about nothing but the reader's devices
 *   the words of their conditions     while those stand
 *   plain words from its parts        afterwards
 *
 * The fields are copied by name, which keeps out a field that is added later. The suspect and the blind rules
 * are always left out, because they are found among all devices.
 */
import { crc32 } from "../../../protocols/crc.ts";
import { KINDS, type Kind } from "../../model/alerts/kinds.ts";
import { worstOf } from "../../model/alerts/match.ts";
import { RECURRING } from "../../model/alerts/quiet.ts";
import {
  type AlertPart,
  type Condition,
  hasEnded,
  isNotice,
  type KeptAlert,
  type KeptStep,
} from "../../model/alerts/records.ts";
import type { AlertStep, AlertView } from "../../model/service/alerts.ts";
import type { Visible } from "../../model/visible.ts";
import { type Conditions, PARTS_MAX } from "./parts.ts";
import { describe, describeEffects, spanOf } from "./wording.ts";

type Words = Omit<AlertView, "id" | "raisedMs">;
type Has = Visible["has"];

/** What an alert's manager knows beyond its view. */
export interface Background {
  readonly kept?: KeptAlert | undefined;
  /** They are absent when the alert has ended. */
  readonly conditions?: Conditions | undefined;
}

const NAMED_MAX = 3;

/** Returns whether the caller has each device that some words tell of. */
export function mayRead({ reads }: Pick<Condition, "reads">, has: Has): boolean {
  return reads?.every((device) => has(device)) === true;
}

/** Returns the alert for a log-in, or undefined if it is about none of its devices. */
export function limitedAlert(alert: AlertView, visible: Visible, known: Background): AlertView | undefined {
  if (visible.tags === undefined) return alert;
  const own = ownOf(alert, visible.has, known);
  // An effect that is repeated here has an alert of its own in the same list.
  const isTheirs =
    own.members.length > 0 ||
    own.effects.some(({ isEffect }) => !isEffect) ||
    own.parts.some(({ effect }) => effect !== "repeated");
  return isTheirs ? filtered(alert, visible, known, own) : undefined;
}

/**
 * Returns the alert for a receiver that is due to get it, also if the device has lost its tag meanwhile.
 * Receivers know an alert by the code under which it was sent, unless that is the code of somebody else's
 * trouble.
 */
export function receivedAlert(alert: AlertView, has: Has, known: Background): AlertView {
  const own = ownOf(alert, has, known);
  const { isReadOnly: _, ...shown } = filtered(alert, { has, tags: [] }, known, own);
  const isOnlyEffect =
    own.members.length === 0 && (own.effects.length > 0 || own.parts.every(({ effect }) => effect));
  return { ...shown, ...known.kept?.notifiedAs, ...(isOnlyEffect && { code: shown.code }) };
}

interface Own extends Conditions {
  readonly parts: readonly AlertPart[];
}

function ownOf(alert: AlertView, has: Has, { kept, conditions }: Background): Own {
  const isOwn = ({ device }: Pick<Condition, "device">): boolean => device !== undefined && has(device);
  const { code, severity, rule, raisedMs, sinceMs = raisedMs, endedMs, devices = [] } = alert;
  const parts = kept?.parts ?? [];
  const listed = devices
    .filter((device) => has(device) && !parts.some((part) => part.device === device))
    .map((device) => withoutUndefined({ device, code, severity, rule, sinceMs, endedMs }));
  return {
    members: conditions?.members.filter(isOwn) ?? [],
    effects: conditions?.effects.filter(isOwn) ?? [],
    parts: [...parts.filter(isOwn), ...listed],
  };
}

function filtered(
  alert: AlertView,
  visible: Pick<Visible, "has" | "tags">,
  { kept, conditions }: Background,
  own: Own,
): AlertView {
  const { has } = visible;
  const { raisedMs, silence, devices = [], deviceCount = devices.length } = alert;
  const isAllOwn =
    conditions?.members.every(({ device }) => device === undefined || has(device)) ??
    (devices.every(has) && devices.length === deviceCount);
  const hasOwnWords = isAllOwn && mayRead(alert, has);
  const words = hasOwnWords ? alert : wordsFor(alert, own, has);
  const isOver = own.members.length + own.effects.length === 0 && own.parts.length > 0;
  const clearedMs = isOver
    ? lastOf(own.parts.map((part) => part.clearedMs ?? alert.clearedMs))
    : alert.clearedMs;
  const isStanding = clearedMs === undefined;
  const effects = own.members.length > 0 || hasOwnWords ? own.effects.map((one) => readable(one, has)) : [];
  const wasAllOwn = isAllOwn && deviceCount > 0 && wasAlwaysOwn(kept, has);
  return withoutUndefined({
    id: mayRead({ reads: kept?.idReads }, has) ? alert.id : neutralId(alert, kept),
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
    gateways: words.gateways,
    values: words.values?.filter(({ device }) => has(device)),
    effects: effects.length > 0 ? describeEffects(effects) : undefined,
    isEffect: alert.isEffect,
    sinceMs: words.sinceMs,
    endedMs: words.endedMs,
    raisedMs,
    clearedMs,
    state: isStanding ? alert.state : "resolved",
    isPast: alert.isPast,
    acknowledgedUntilMs: isStanding ? alert.acknowledgedUntilMs : undefined,
    silence: isStanding && !silence?.startsWith(RECURRING) ? silence : undefined,
    history: historyFor(kept?.history ?? alert.history, {
      clearedMs,
      showsAuthor: wasAllOwn,
      // A note may quote the words that its author has seen.
      showsNote: wasAllOwn && hasOwnWords,
      tags: visible.tags ?? [],
    }),
    isReadOnly: !(isAllOwn && deviceCount > 0) || undefined,
  });
}

function wasAlwaysOwn({ parts = [], peak }: Partial<KeptAlert> = {}, has: Has): boolean {
  const devices = [
    ...parts.flatMap(({ device, effect }) => (effect ? [] : device)),
    ...(peak?.devices ?? []),
  ];
  return parts.length < PARTS_MAX && devices.every(has);
}

/**
 * An alert goes by the name of its first device, also after that has recovered. This id never changes either.
 */
function neutralId({ rule, code, raisedMs }: AlertView, kept: KeptAlert | undefined): string {
  const origin = kept ? `${kept.group} ${kept.sinceMs}` : (rule ?? code);
  return `alert ${raisedMs}-${crc32(new TextEncoder().encode(origin)).toString(36)}`;
}

function wordsFor(alert: AlertView, { members, effects, parts }: Own, has: Has): Words {
  const standing = (members.length > 0 ? members : effects).map((one) => readable(one, has));
  if (standing.length === 0) return plainWords(alert, parts);
  const { beganMs = firstOf(standing.map(({ sinceMs }) => sinceMs)), endedMs } = spanOf(standing);
  return withoutUndefined({ ...describe({ members: standing, effects: [] }), sinceMs: beganMs, endedMs });
}

/** Returns the condition without the words that tell of devices which the caller does not have. */
function readable(condition: Condition, has: Has): Condition {
  if (mayRead(condition, has)) return condition;
  const { id, group, code, severity, rule, sinceMs, foundMs, breach, values, ownSummary } = condition;
  const { device, label = device, tags, place } = condition;
  return withoutUndefined({
    id,
    group,
    code,
    severity,
    summary: ownSummary ?? `${label} ${predicateOf(condition, hasEnded(condition))}`,
    ofMany: rule === undefined ? undefined : condition.ofMany,
    rule,
    sinceMs,
    foundMs,
    breach,
    values,
    device,
    label,
    tags,
    place,
  });
}

/** These words need no conditions, for when those are gone. */
function plainWords(alert: AlertView, own: readonly AlertPart[]): Words {
  const members = own.filter(({ effect }) => effect === undefined);
  const parts = members.length > 0 ? members : own;
  const [first] = parts;
  if (first === undefined) {
    const summary = "A problem has affected a device of yours";
    return { code: alert.code, severity: alert.severity, summary, message: `${summary}.` };
  }
  const devices = parts.map(({ device }) => device).sort();
  const more = devices.length > NAMED_MAX ? ` and ${devices.length - NAMED_MAX} more` : "";
  const summary = `${devices.slice(0, NAMED_MAX).join(", ")}${more} ${predicateOf(first, true)}`;
  return withoutUndefined({
    code: first.code,
    severity: worstOf(parts),
    rule: first.rule,
    summary,
    message: `${summary}.`,
    advice: (KINDS as Readonly<Record<string, Kind>>)[first.code]?.advice,
    devices,
    deviceCount: devices.length,
    sinceMs: firstOf(parts.map(({ sinceMs }) => sinceMs)),
    endedMs: lastOf(parts.map(({ endedMs }) => endedMs)),
    values: alert.values,
  });
}

function predicateOf({ code, rule }: Pick<Condition, "code" | "rule">, isOver: boolean): string {
  if (isNotice({ code })) return "got a notice from an automation";
  if (rule === undefined) return `${isOver ? "had" : "has"} ${code}`;
  if (code === "CONDITION") return `${isOver ? "met" : "meets"} the condition of the rule ${rule}`;
  return `${isOver ? "broke" : "breaks"} the rule ${rule}`;
}

interface HistoryRights {
  readonly clearedMs: number | undefined;
  readonly showsAuthor: boolean;
  readonly showsNote: boolean;
  readonly tags: readonly string[];
}

/** Who was notified is the site's own business, and the remark of a silence may be about any device. */
function historyFor(
  history: readonly KeptStep[] | undefined,
  { clearedMs, showsAuthor, showsNote, tags }: HistoryRights,
): AlertStep[] | undefined {
  const steps = history?.flatMap(({ step, timeMs, by, comment, forMs, update, ...kept }): AlertStep[] => {
    if (step === "notified" || step === "escalated" || step === "resolved") return [];
    const isAnswer = step === "acknowledged";
    const isColleague = kept.tags?.every((tag) => tags.includes(tag)) === true;
    if (timeMs > (clearedMs ?? timeMs) && !(isAnswer && (showsAuthor || isColleague))) return [];
    const remark = {
      by: isAnswer && (showsAuthor || isColleague) ? by : undefined,
      comment: isAnswer && (showsNote || isColleague) ? comment : undefined,
    };
    return [withoutUndefined({ step, timeMs, forMs, update, ...remark })];
  });
  if (steps === undefined || clearedMs === undefined) return steps;
  const at = steps.findLastIndex(({ timeMs }) => timeMs <= clearedMs) + 1;
  return steps.toSpliced(at, 0, { step: "resolved", timeMs: clearedMs });
}

function firstOf(timesMs: readonly number[]): number {
  return timesMs.reduce((first, ms) => Math.min(first, ms));
}

/** Returns the latest time, or undefined if one of them is still to come. */
function lastOf(timesMs: readonly (number | undefined)[]): number | undefined {
  return timesMs.includes(undefined) ? undefined : Math.max(...(timesMs as readonly number[]));
}

export function withoutUndefined<T extends object>(
  value: T,
): { [Key in keyof T]: Exclude<T[Key], undefined> } {
  return Object.fromEntries(Object.entries(value).filter(([, one]) => one !== undefined)) as never;
}
