/**
 * The life of alerts, as a function of what is kept and the time. Every node runs it to show alerts; the
 * leader alone stores the result, and only what is stored is sent.
 *
 *   raised ──► notified ──► escalated ──► resolved       acknowledged: nobody further is called (answers.ts)
 *      │          └── notified again when it worsens, grows or repeats (updates.ts)
 *      └── silenced, maintenance: nothing is sent until that ends
 *
 * Each notice is an alert of its own, in a group of its own. It ends the one before it that has the same id,
 * and each receiver's `noticeEnds` says whether it is notified of an end.
 */

import {
  generalReceivers,
  hasSelector,
  isIgnored,
  matches,
  rankOf,
  worstOf,
} from "../../model/alerts/match.ts";
import {
  type Condition,
  hasEnded,
  isNotice,
  isOpen,
  type KeptAlert,
  type KeptStep,
  keyOf,
  type Tables,
} from "../../model/alerts/records.ts";
import type { Receiver } from "../../model/alerts/settings.ts";
import { answerOf, isNoted, reminderOf, withAcknowledgement } from "./answers.ts";
import { settleBreaches } from "./closed-breaches.ts";
import type { Facts } from "./facts.ts";
import { type Incident, incidentsOf, lingering, reasonsToTell } from "./grouping.ts";
import { type Conditions, idReadsOf, partEndSteps, partsOf, receiversOf } from "./parts.ts";
import { newsOf, notifiedOf, pauseMsAfter } from "./updates.ts";
import { describe, labelsOf, spanOf } from "./wording.ts";

/** Beyond it the oldest step that nobody is sent makes room. */
const STEPS_MAX = 48;
/** After a start the watches have looked again by then; what broke as the node shut down is over. */
const RECHECK_MS = 45_000;
/** A notification that is younger than this may still be on its way. */
const DELIVERY_MS = 15_000;
const EXPLAINS_MAX = 32;

export interface Changes {
  /** The alerts that change, in the order of their serials. */
  readonly changed: ReadonlyMap<string, KeptAlert>;
  /** The closed breaches that are dealt with once those alerts are stored. */
  readonly settled: Facts["closed"];
  /** What each open alert stands for, by its key. */
  readonly conditions: ReadonlyMap<string, Conditions>;
}

/** Returns the alerts that have got a note which is not in their history yet. */
export function withNewNotes({
  alerts,
  acknowledgements,
}: Pick<Facts, "alerts" | "acknowledgements">): KeptAlert[] {
  return [...acknowledgements].flatMap(([key, { timeMs }]) => {
    const alert = alerts.get(key);
    return alert && !isNoted(alert.history, timeMs) ? alert : [];
  });
}

export function changedAlerts(facts: Facts): Changes {
  const { alerts, settings, nowMs } = facts;
  const over = new Set([...alerts.values()].filter((one) => isNotice(one) && !isOpen(one)).map(startOf));
  const heeded = [...facts.conditions].filter(
    ([, one]) => !over.has(startOf(one)) && !isIgnored(settings, one),
  );
  const incidents = incidentsOf([...alerts.values()], new Map(heeded), nowMs).toSorted(
    (a, b) => noticeMsOf(a) - noticeMsOf(b),
  );
  const lastOfId = new Map(incidents.map((one) => [one.members[0]?.id, one]));
  const ids = new Set(incidents.flatMap(({ alert, members }) => (members.length > 0 && alert?.id) || []));
  const changed = new Map<string, KeptAlert>();
  const replaced: (readonly [KeptAlert, Incident | undefined])[] = [];
  const results = new Map<Incident | undefined, KeptAlert>();
  let { serial } = facts;
  for (const incident of incidents) {
    const before = incident.alert ?? raised(incident, ids, (key) => alerts.has(key) || changed.has(key));
    const next = incident.members.length === 0 ? resolved(before, facts) : continued(before, incident, facts);
    const isReplaced = isNotice(next) && isOpen(next) && lastOfId.get(next.id) !== incident;
    results.set(incident, next);
    if (isReplaced) replaced.push([next, lastOfId.get(next.id)]);
    if (isReplaced || JSON.stringify(next) !== JSON.stringify(incident.alert)) changed.set(keyOf(next), next);
  }
  for (const [notice, by] of replaced) changed.set(keyOf(notice), resolved(notice, facts, results.get(by)));
  for (const alert of withNewNotes(facts).filter((one) => !isOpen(one)))
    changed.set(keyOf(alert), { ...alert, history: shortened(withAcknowledgement(alert, facts)) });
  const settled = settleBreaches(facts, changed);
  for (const next of changed.values()) {
    const history = next.history.map((step) =>
      step.to === undefined || step.serial !== undefined ? step : { ...step, serial: ++serial },
    );
    changed.set(keyOf(next), { ...next, history });
  }
  const conditions = new Map(incidents.map((one) => [keyOf(results.get(one) as KeptAlert), one]));
  return { changed, settled, conditions };
}

/** Identifies a notice. The group is not enough, because notices that version 0.4.0 stored share theirs. */
function startOf({ group, sinceMs }: Condition | KeptAlert): string {
  return `${sinceMs} ${group}`;
}

/** Returns when a new notice was written, because notices may be found in another order. Others have 0. */
function noticeMsOf({ alert, members: [first] }: Incident): number {
  return alert === undefined && first && isNotice(first) ? (first.breach ?? first).sinceMs : 0;
}

function raised(incident: Incident, ids: Set<string>, isTaken: (key: string) => boolean): KeptAlert {
  const first = incident.members[0] as Condition;
  const { id: name, group, foundMs } = first;
  let id = name;
  for (let number = 2; ids.has(id) && !isNotice(first); number += 1) id = `${name} (${number})`;
  ids.add(id);
  let raisedMs = foundMs;
  while (isTaken(keyOf({ id, raisedMs }))) raisedMs += 1;
  const history = [{ step: "raised", timeMs: raisedMs }] as const;
  const { sinceMs } = incident;
  return { ...describe(incident), id, raisedMs, group, sinceMs, ...idReadsOf(first), explains: [], history };
}

/** `successor` is the notice that takes this one's place. */
function resolved(
  { silence, notified, peak, acknowledgedUntilMs, ...last }: KeptAlert,
  facts: Facts,
  successor?: KeptAlert,
): KeptAlert {
  // These describe only the device that recovered last.
  const { place, suspect, values, reads, ...general } = last;
  const alert = peak === undefined ? last : { ...general, ...peak };
  const known = [...receiversOf(alert.history, true)];
  const to = isNotice(alert) ? known.filter((name) => getsEnd(name, alert, successor, facts)) : known;
  const step = { step: "resolved", timeMs: facts.nowMs, ...(to.length > 0 && { to }) } as const;
  return {
    ...alert,
    state: "resolved",
    clearedMs: facts.nowMs,
    history: [...withAcknowledgement(alert, facts), step],
  };
}

function getsEnd(
  name: string,
  { notice }: KeptAlert,
  successor: KeptAlert | undefined,
  facts: Facts,
): boolean {
  const { noticeEnds = "all" } = facts.settings.receivers.find((one) => one.name === name) ?? {};
  if (noticeEnds !== "keyed") return noticeEnds === "all";
  return notice?.key !== undefined && !receiversOf(successor?.history ?? []).has(name);
}

function continued(alert: KeptAlert, incident: Incident, facts: Facts): KeptAlert {
  const { id, raisedMs, group, sinceMs } = alert;
  const { members } = incident;
  const lasting = members.filter((one) => !hasEnded(one));
  const described = describe(incident);
  const { code, severity, devices = [], deviceCount = 0 } = described;
  const outlastsCause = alert.isEffect === true && !described.isEffect;
  const { isAcknowledged, untilMs, ...answer } = answerOf(
    { ...alert, severity, devices, deviceCount },
    members,
    outlastsCause,
    facts,
  );
  const history = answer.history.map((step) => (lasting.length === 0 ? recalled(step, facts) : step));
  const silence = silenceOf(id, lasting.length > 0 ? lasting : members, facts);
  const muted = silence && (silence.kind === "silence" ? "silenced" : "maintenance");
  if (silence?.id !== alert.silence)
    history.push(silence && muted ? mutedStep(muted, silence, history) : unsilencedStep(alert, facts));
  history.push(...partEndSteps({ ...alert, history }, incident, facts));
  const steps = muted ? [] : notifyingSteps({ ...alert, severity, history }, incident, isAcknowledged, facts);
  const isAnnounced = steps.length > 0;
  const isLive = !muted && lasting.length > 0;
  const update = isLive
    ? updateStep({ ...alert, history }, { members, severity, isAnnounced, isAcknowledged }, facts)
    : undefined;
  const updated = update ? withUpdate(history, update) : history;
  const reminder =
    isLive && !isAcknowledged && facts.uptimeMs >= RECHECK_MS
      ? reminderOf({ ...alert, severity, history: updated }, [...lasting, ...incident.effects], facts)
      : undefined;
  const isRenamed = update?.update === "worsened" || (isAnnounced && alert.notifiedAs === undefined);
  const notifiedAs = isRenamed ? { code, severity } : alert.notifiedAs;
  // An alert that an earlier version has sent does not say what it was about then.
  const notified =
    update || (notifiedAs && !alert.notified)
      ? notifiedOf(members, facts.nowMs, (alert.notified?.updates ?? -1) + 1)
      : alert.notified;
  const labels = isAnnounced && alert.notifiedAs === undefined ? labelsOf(members) : alert.labels;
  return {
    ...{ id, ...described, raisedMs, sinceMs, group },
    ...spanOf(members),
    state: muted ?? (isAcknowledged ? "acknowledged" : "raised"),
    ...(untilMs !== undefined && { acknowledgedUntilMs: untilMs }),
    ...(silence && { silence: silence.id }),
    ...(notifiedAs && { notifiedAs }),
    ...(notified && { notified }),
    ...(labels && { labels }),
    ...peakOf(alert, deviceCount),
    ...partsOf(alert.parts, incident, facts.nowMs),
    // An alert that an earlier version has stored does not say after whom it is named.
    ...(alert.idReads ? { idReads: alert.idReads } : idReadsOf(members.find((one) => one.id === id))),
    explains: [
      ...[...incident.explains].map((cause) => [cause, null] as const),
      ...lingering(alert, facts.nowMs).filter(([cause]) => !incident.explains.has(cause)),
    ].slice(0, EXPLAINS_MAX),
    history: shortened([...(reminder ? withUpdate(updated, reminder) : updated), ...steps]),
  };
}

/** The first step stays, and so do the last acknowledgement and its end. */
function shortened(history: readonly KeptStep[]): readonly KeptStep[] {
  const kept = ["acknowledged", "raised"].map((kind) => history.findLastIndex(({ step }) => step === kind));
  const spare = history.filter((step, at) => at > 0 && !kept.includes(at) && step.to === undefined);
  const dropped = new Set(spare.slice(0, Math.max(history.length - STEPS_MAX, 0)));
  return history.filter((step) => !dropped.has(step));
}

function peakOf(alert: KeptAlert, countNow: number): Pick<KeptAlert, "peak"> {
  const {
    message,
    summary = message,
    cause,
    advice,
    devices = [],
    deviceCount = 0,
    place,
    reads,
  } = alert.peak ?? alert;
  if (deviceCount <= countNow) return {};
  const details = { ...(cause && { cause }), ...(advice && { advice }), ...(place && { place }) };
  return { peak: { summary, message, devices, deviceCount, ...details, ...(reads && { reads }) } };
}

/** `isAnnounced`: a further receiver gets the alert now, so the others must not be left behind it. */
function updateStep(
  alert: KeptAlert,
  now: Pick<Incident, "members"> &
    Pick<KeptAlert, "severity"> & { readonly isAnnounced: boolean; readonly isAcknowledged: boolean },
  facts: Facts,
): KeptStep | undefined {
  const { id, notified, notifiedAs, history } = alert;
  if (notified === undefined || notifiedAs === undefined) return undefined;
  const isPaused = facts.ageOf(id, notified.timeMs) < pauseMsAfter(notified) && !now.isAnnounced;
  const news = newsOf(alert, now, now.isAcknowledged);
  const hasWorsened = news?.update === "worsened";
  if (news === undefined || (isPaused && !hasWorsened)) return undefined;
  const about = news.about.filter((one) => silenceOf(id, [one], facts) === undefined);
  const known = receiversOf(history);
  const to = facts.settings.receivers
    .filter((one) => known.has(one.name) && (hasWorsened || about.some((member) => matches(one, member))))
    .map(({ name }) => name);
  if (to.length === 0) return undefined;
  const step = { step: "notified", timeMs: facts.nowMs, to, update: news.update } as const;
  return hasWorsened ? { ...step, replaces: notifiedAs } : step;
}

/** An update replaces the earlier ones, so that a receiver that was unreachable gets only the last. */
function withUpdate(history: readonly KeptStep[], update: KeptStep): readonly KeptStep[] {
  const kept = history.flatMap((step) => {
    if (step.update === undefined || step.update === "worsened" || step.step === "raised") return [step];
    const to = step.to?.filter((name) => !update.to?.includes(name)) ?? [];
    return to.length > 0 ? [{ ...step, to }] : [];
  });
  return [...kept, update];
}

/** Takes a notification back from the receivers that have failed to take it. */
function recalled(step: KeptStep, { hasTaken, nowMs }: Facts): KeptStep {
  const { to = [], serial = 0, timeMs } = step;
  const isKept = nowMs - timeMs < DELIVERY_MS || step.step === "resolved";
  const missed = isKept ? [] : to.filter((name) => !hasTaken(name, serial));
  return missed.length === 0 ? step : { ...step, to: to.filter((name) => !missed.includes(name)), missed };
}

/** One device in maintenance does not silence the fifty-nine that died with it. */
function silenceOf(id: string, members: readonly Condition[], facts: Facts): Tables["silences"] | undefined {
  const { silences, nowMs } = facts;
  const active = [...silences.values()]
    .filter(({ fromMs, createdMs, untilMs }) => (fromMs <= nowMs || fromMs <= createdMs) && nowMs < untilMs)
    .filter(({ match, endedBy }) => endedBy === undefined && (match.alert ?? id) === id)
    .sort((a, b) => b.untilMs - a.untilMs);
  const found = members.map((member) => active.find(({ match }) => matches(match, member)));
  return found.includes(undefined) ? undefined : found[0];
}

function mutedStep(
  step: KeptStep["step"],
  { by, comment, fromMs }: Tables["silences"],
  before: readonly KeptStep[],
): KeptStep {
  return { step, timeMs: Math.max(fromMs, before.at(-1)?.timeMs ?? 0), by, ...(comment && { comment }) };
}

function unsilencedStep({ silence = "" }: KeptAlert, { silences, nowMs }: Facts): KeptStep {
  const { untilMs = nowMs, endedBy } = silences.get(silence) ?? {};
  return { step: "unsilenced", timeMs: Math.min(untilMs, nowMs), ...(endedBy && { by: endedBy }) };
}

function notifyingSteps(
  { id, history, severity }: KeptAlert,
  incident: Incident,
  isAcknowledged: boolean,
  facts: Facts,
): KeptStep[] {
  const { members } = incident;
  const { settings, nowMs, uptimeMs } = facts;
  // Nobody could answer while it was silenced.
  const beganMs = history.findLast(({ step }) => step === "raised" || step === "unsilenced")?.timeMs ?? 0;
  const ageMs = facts.ageOf(id, beganMs);
  // For a node without a clock battery, what began before its start lies in the future.
  const isUnchecked = uptimeMs < RECHECK_MS && (beganMs < nowMs - uptimeMs || beganMs > nowMs);
  const isUrgent = severity === "fatal" || members.some((one) => one.isUrgent);
  if ((ageMs < settings.waitSeconds * 1000 || isUnchecked) && !isUrgent) return [];
  // A restart of a probe or a broker must not ring as the rules that it blinds for a moment would.
  const isShortGap = ({ ownSeverity, breach, sinceMs, foundMs }: Condition): boolean =>
    ownSeverity !== undefined &&
    Math.max(breach ? breach.firedMs - breach.sinceMs : foundMs - sinceMs, 0) + ageMs <
      (settings.silentSeconds + settings.waitSeconds) * 1000;
  if (members.every(isShortGap)) return [];
  // Smoke that lasted only an instant is still sent at once. Other breaches that have ended wait to close.
  const isFresh = isUrgent && history.length === 1 && ageMs < RECHECK_MS;
  const isWanted = (receiver: Receiver): boolean => {
    const all = reasonsToTell(receiver, incident).filter((one) => isFresh || !hasEnded(one));
    // A pulled cable is a warning, but whoever wants to know of silent devices must hear of it.
    const isSevere = rankOf(worstOf(all)) >= rankOf(receiver.severity ?? "warning");
    return isSevere && all.some((one) => matches(receiver, one));
  };
  const notified = receiversOf(history);
  const named = settings.receivers.find(({ name }) => name === members[0]?.receiver)?.name;
  if (named !== undefined)
    return notified.has(named) || isAcknowledged ? [] : [{ step: "notified", timeMs: nowMs, to: [named] }];
  const isByCustomer = history.findLast(({ step }) => step === "acknowledged")?.tags !== undefined;
  const due = generalReceivers(settings)
    .filter(({ name, afterMinutes = 0 }) => !notified.has(name) && ageMs >= afterMinutes * 60_000)
    // The site's staff do not speak for a customer, and a customer does not speak for them.
    .filter((one) => !isAcknowledged || ((hasSelector(one) || isByCustomer) && !one.afterMinutes))
    .filter(isWanted);
  const byStep = Map.groupBy(due, ({ afterMinutes }) => (afterMinutes ? "escalated" : "notified"));
  return [...byStep].map(([step, to]) => ({ step, timeMs: nowMs, to: to.map(({ name }) => name) }));
}
