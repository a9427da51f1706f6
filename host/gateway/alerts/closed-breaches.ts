/**
 * What the leader does with a breach that has closed. The breach's alert gets its final times and values. If
 * the breach had no alert, or the alert was never sent, the receivers hear of it as a past breach. A record
 * of the reported spans keeps a later replay from reporting it again.
 */

import type { Breach } from "../../model/alerts/breach.ts";
import { generalReceivers, hasSelector, isIgnored, matches, rankOf } from "../../model/alerts/match.ts";
import {
  type ClosedBreach,
  isOpen,
  type KeptAlert,
  keyOf,
  type Records,
  type Tables,
} from "../../model/alerts/records.ts";
import type { Facts } from "./facts.ts";
import { beganWith, GROUP_ALERTS_MAX, isNamedIn, reasonsToTell } from "./grouping.ts";
import { idReadsOf, partsOf, receiversOf } from "./parts.ts";
import { describe, labelsOf, spanOf } from "./wording.ts";

/** A breach that ended longer ago than this is neither reported nor remembered. */
export const REPORTED_MS = 31 * 86_400_000;
/** Beyond this many spans of one rule and series, the two that are closest become one. */
const SPANS_MAX = 32;
/** A resolved alert is sent again if late data shows that its breach lasted this much longer. */
const LONGER_MS = 60_000;
/** A breach counts as silenced if up to this many silences in a row cover it. */
const SILENCES_MAX = 64;

export function isReported(records: Records, id: string, { sinceMs, endedMs = sinceMs }: Breach): boolean {
  const spans = records.all("reported").get(id) ?? [];
  return spans.some(([fromMs, toMs]) => fromMs <= sinceMs && endedMs <= toMs);
}

export function withReported(
  before: Tables["reported"],
  { sinceMs, endedMs = sinceMs }: Breach,
): Tables["reported"] {
  const spans = [...before, [sinceMs, endedMs] as const].sort(([a], [b]) => a - b);
  if (spans.length <= SPANS_MAX) return spans;
  const gapsMs = spans.slice(1).map(([fromMs], at) => fromMs - (spans[at]?.[1] ?? 0));
  const at = gapsMs.indexOf(Math.min(...gapsMs));
  const timesMs = spans.slice(at, at + 2).flat();
  return spans.toSpliced(at, 2, [Math.min(...timesMs), Math.max(...timesMs)]);
}

/** Adds the alerts that change to `changed`, and returns the breaches that are dealt with. */
export function settleBreaches(facts: Facts, changed: Map<string, KeptAlert>): Facts["closed"] {
  const settled = new Map<string, ClosedBreach>();
  if (facts.closed.size === 0) return settled;
  const byGroup = Map.groupBy(facts.alerts.values(), ({ group }) => group);
  const ofAlerts = new Map<KeptAlert, ClosedBreach[]>();
  const unknown = new Map<string, ClosedBreach[][]>();
  const joined: (readonly [KeptAlert, ClosedBreach])[] = [];
  for (const [key, one] of [...facts.closed].sort(([, a], [, b]) => a.sinceMs - b.sinceMs)) {
    const stored = alertOf(one, byGroup.get(one.group) ?? []);
    const alert = stored && (changed.get(keyOf(stored)) ?? stored);
    // It waits until its own condition is removed, and until it is known whether anybody hears of it.
    const isStanding = facts.conditions.get(one.id)?.sinceMs === one.sinceMs;
    if (alert && isOpen(alert) && (alert.notifiedAs === undefined || isStanding)) continue;
    settled.set(key, one);
    if (isIgnored(facts.settings, one)) continue;
    if (alert && one.outcome === "report") joined.push([alert, one]);
    if (alert === undefined && one.outcome === "report") {
      const lists = unknown.get(one.group) ?? [];
      const newest = lists.at(-1);
      if (newest?.[0] && beganWith(one, newest[0].sinceMs)) newest.push(one);
      else lists.push([one]);
      unknown.set(one.group, lists);
    } else if (alert && !isOpen(alert) && !ofAlerts.get(alert)?.push(one)) ofAlerts.set(alert, [one]);
  }
  for (const members of [...unknown.values()].flat()) ofAlerts.set(pastAlertOf(members, facts), members);
  for (const [alert, members] of ofAlerts) changed.set(keyOf(alert), completed(alert, members, facts));
  for (const [before, one] of joined) {
    const alert = changed.get(keyOf(before)) ?? before;
    const to = receiversLeftOut(alert, one, facts);
    const step = { step: "resolved", timeMs: facts.nowMs, to, isPast: true } as const;
    if (to.length > 0) changed.set(keyOf(alert), { ...alert, history: [...alert.history, step] });
  }
  return settled;
}

/**
 * That others were told of the alert, or have acknowledged it, tells nothing to the receivers of this device.
 */
function receiversLeftOut({ id, history }: KeptAlert, one: ClosedBreach, facts: Facts): string[] {
  const standing = receiversOf(history, true);
  const hasHeard = (name: string): boolean =>
    standing.has(name) ||
    history.some(({ to, timeMs }) => to?.includes(name) && timeMs >= one.breach.firedMs);
  return generalReceivers(facts.settings)
    .filter((receiver) => hasSelector(receiver) && !receiver.afterMinutes && matches(receiver, one))
    .filter((receiver) => reasonsToTell(receiver, { members: [one], effects: [] }).length > 0)
    .filter(({ name, severity = "warning" }) => rankOf(one.severity) >= rankOf(severity) && !hasHeard(name))
    .filter(() => !wasSilenced(one, id, facts))
    .map(({ name }) => name);
}

function alertOf(one: ClosedBreach, alerts: readonly KeptAlert[]): KeptAlert | undefined {
  const hasHad = (alert: KeptAlert): boolean =>
    isNamedIn(alert, one) ||
    isNamedIn(alert.peak, one) ||
    alert.parts?.some(({ device, effect }) => device === one.device && effect === undefined) === true;
  const own = alerts.filter((alert) => beganWith(one, alert.sinceMs) && hasHad(alert));
  if (own.length > 0) return own.sort((a, b) => b.raisedMs - a.raisedMs)[0];
  // A group with too many alerts adds conditions to its newest, whenever they began.
  const newest = alerts.filter(isOpen).sort((a, b) => a.raisedMs - b.raisedMs)[GROUP_ALERTS_MAX - 1];
  return newest && newest.raisedMs <= one.foundMs && isNamedIn(newest, one) ? newest : undefined;
}

function pastAlertOf(members: ClosedBreach[], { alerts, nowMs }: Facts): KeptAlert {
  const { id, group, sinceMs, breach } = members[0] as ClosedBreach;
  let raisedMs = breach.firedMs;
  while (alerts.has(keyOf({ id, raisedMs }))) raisedMs += 1;
  return {
    ...describe({ members, effects: [] }),
    id,
    group,
    sinceMs,
    raisedMs,
    clearedMs: nowMs,
    state: "resolved",
    isPast: true,
    ...partsOf([], { members, effects: [] }, nowMs),
    ...idReadsOf(members[0]),
    explains: [],
    history: [{ step: "raised", timeMs: raisedMs }],
  };
}

function completed(before: KeptAlert, members: ClosedBreach[], facts: Facts): KeptAlert {
  const isWhole = members.length >= (before.deviceCount ?? 0);
  const { reads: _, ...others } = before;
  const alert = isWhole ? { ...others, ...describe({ members, effects: [] }), ...spanOf(members) } : before;
  const news = members.filter((one) => one.outcome === "report" && !wasSilenced(one, alert.id, facts));
  const knownMs = before.endedMs ?? before.clearedMs ?? 0;
  const isLonger = news.some(({ breach }) => (breach.endedMs ?? 0) > knownMs + LONGER_MS);
  const isJustResolved = facts.alerts.get(keyOf(alert))?.clearedMs === undefined;
  const isKnown = alert.history.some(({ step, to }) => to !== undefined || step === "acknowledged");
  if (isKnown && (!isLonger || isJustResolved)) return alert;
  const to = generalReceivers(facts.settings)
    .filter(({ severity = "warning" }) => rankOf(alert.severity) >= rankOf(severity))
    .filter((receiver) =>
      reasonsToTell(receiver, { members: news, effects: [] }).some(
        (one) => matches(receiver, one) && firingMsOf(one) >= (receiver.afterMinutes ?? 0) * 60_000,
      ),
    )
    .map(({ name }) => name);
  const earlier = alert.history.filter((one) => one.step !== "resolved" || one.to !== undefined);
  const step = { step: "resolved", timeMs: facts.nowMs } as const;
  // This keeps a fleet server quiet too.
  if (alert.isPast && news.length === 0 && earlier.length === 1)
    earlier.push({ step: "silenced", timeMs: alert.raisedMs });
  if (to.length === 0) return isKnown ? alert : { ...alert, history: [...earlier, step] };
  return { labels: labelsOf(members), ...alert, isPast: true, history: [...earlier, { ...step, to }] };
}

function firingMsOf({ breach: { firedMs, endedMs = firedMs } }: ClosedBreach): number {
  return Math.max(endedMs - firedMs, 0);
}

/** Returns whether silences cover all the time in which the breach could have been sent. */
function wasSilenced(one: ClosedBreach, id: string, { silencesAt, settings }: Facts): boolean {
  const { firedMs, endedMs = firedMs } = one.breach;
  let atMs = Math.min(firedMs + (one.isUrgent ? 0 : settings.waitSeconds * 1000), endedMs);
  for (let count = 0; count < SILENCES_MAX; count += 1) {
    const silence = [...silencesAt(atMs).values()].find(
      ({ match, fromMs, untilMs }) =>
        fromMs <= atMs && atMs < untilMs && (match.alert ?? id) === id && matches(match, one),
    );
    if (silence === undefined) return false;
    // An alert that outlasts a silence waits again before it is sent.
    if (silence.untilMs + (one.isUrgent ? 0 : settings.waitSeconds * 1000) >= endedMs) return true;
    atMs = silence.untilMs;
  }
  return false;
}
