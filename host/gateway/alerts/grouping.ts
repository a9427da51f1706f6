/**
 * Conditions into alerts. What is of one kind and began at one time has one cause: sixty boards behind a dead
 * switch are one alert. What a standing condition explains is its effect, which that condition's alert lists. An
 * effect that `follows` its cause is no alert at all. One that is `toldBy` it keeps an alert, for programs only.
 */
import { type Condition, isOpen, type KeptAlert } from "../../model/alerts/records.ts";
import type { Receiver } from "../../model/alerts/settings.ts";

export const TOGETHER_MS = 30_000;
/** A device that speaks once a day is not put with whatever else died on that day. */
const SLACK_MS_MAX = 900_000;
/** Effects outlast their cause: devices need time to connect again. */
const AFTERMATH_MS = 120_000;
/** An interlock that engages within this time of an alert about its input belongs to the same event. */
const NEW_ALERT_MS = 120_000;
/** Open alerts of one group; further conditions join the newest. */
export const GROUP_ALERTS_MAX = 100;

export interface Incident {
  /** Absent for a new one. */
  readonly alert?: KeptAlert;
  readonly sinceMs: number;
  /** Empty when it is over. */
  readonly members: Condition[];
  readonly explains: Set<string>;
  readonly effects: Condition[];
}

export function incidentsOf(
  alerts: readonly KeptAlert[],
  conditions: ReadonlyMap<string, Condition>,
  nowMs: number,
): readonly Incident[] {
  const groups = new Map<string, Incident[]>();
  const begin = (group: string, start: Pick<Incident, "alert" | "sinceMs">): Incident => {
    const incident = { ...start, members: [], explains: new Set<string>(), effects: [] };
    groups.set(group, [...(groups.get(group) ?? []), incident]);
    return incident;
  };
  const causes = new Set<string>();
  for (const alert of alerts.filter(isOpen).sort((a, b) => a.raisedMs - b.raisedMs))
    begin(alert.group, { alert, sinceMs: alert.sinceMs });
  for (const alert of alerts)
    if (nowMs - (alert.clearedMs ?? nowMs) < AFTERMATH_MS)
      for (const [cause] of lingering(alert, nowMs)) causes.add(cause);
  for (const [key, { explains = [] }] of conditions)
    for (const cause of [key, ...explains]) causes.add(cause);

  const effects = new Map<string, Condition>();
  const explainers = new Map<string, Incident>();
  // In one order on every node, so that all name a new alert alike.
  const ordered = [...conditions].sort(
    ([one, a], [other, b]) => a.foundMs - b.foundMs || (one < other ? -1 : 1),
  );
  for (const [key, found] of ordered) {
    const condition = found.code === "OUTPUT_OVERRULED" ? withoutQuietCauses(found, alerts) : found;
    const { group, sinceMs, follows = [], toldBy = [], explains = [] } = condition;
    const known = groups.get(group) ?? [];
    const near = known.filter((one) => beganWith(condition, one.sinceMs));
    const own = near.find((one) => isNamedIn(one.alert, condition));
    if (own === undefined && follows.some((cause) => causes.has(cause))) {
      effects.set(key, condition);
      continue;
    }
    const tellers = own === undefined || isOfEffects(own) ? [...follows, ...toldBy] : [];
    const isEffect = condition.isEffect === true || tellers.some((cause) => causes.has(cause));
    // An effect does not join an alert that goes to people, or they would hear of it twice.
    const incident =
      own ??
      near.find((one) => isOfEffects(one) === isEffect && mayJoin(condition, one)) ??
      known[GROUP_ALERTS_MAX - 1] ??
      begin(group, { sinceMs });
    if (isEffect) {
      const effect = { ...condition, follows: tellers, isEffect };
      effects.set(key, effect);
      incident.members.push(effect);
      continue;
    }
    incident.members.push(condition);
    for (const cause of [...explains, key]) {
      incident.explains.add(cause);
      explainers.set(cause, incident);
    }
  }
  const followed = new Set([...effects.values()].flatMap(({ follows = [] }) => follows));
  // Each round lists the effects of what the round before has listed.
  for (let count = 0; count !== effects.size;) {
    count = effects.size;
    for (const [key, effect] of effects) {
      const incident = explainers.get(effect.follows?.find((cause) => explainers.has(cause)) ?? "");
      if (incident === undefined) continue;
      effects.delete(key);
      incident.effects.push(effect);
      for (const cause of [key, ...(effect.explains ?? [])])
        if (!explainers.has(cause)) explainers.set(cause, incident);
      // The effects of an effect need their time to end too.
      if (followed.has(key)) incident.explains.add(key);
    }
  }
  return [...groups.values()].flat();
}

/**
 * An alert that a customer has acknowledged stays theirs, because they could not answer a shared one again.
 */
function mayJoin({ tags = [] }: Condition, { alert }: Incident): boolean {
  const limit = alert?.history.findLast(({ step }) => step === "acknowledged")?.tags;
  return limit === undefined || limit.some((tag) => tags.includes(tag));
}

function isOfEffects({ alert, members }: Incident): boolean {
  return (alert ?? members[0])?.isEffect === true;
}

/**
 * A further effect sends no message, and whoever has read or shelved an alert about a sensor may not know that it will
 * stop a pump. So only a new alert that reaches people may list that. An outage that is over explains no interlock.
 */
function withoutQuietCauses(condition: Condition, alerts: readonly KeptAlert[]): Condition {
  const isQuiet = ({ code, state, severity, raisedMs, history }: KeptAlert): boolean =>
    code === "GATEWAY_ABSENT" ||
    condition.foundMs - raisedMs > NEW_ALERT_MS ||
    severity === "info" ||
    (state !== "raised" &&
      (history.findLast(({ step }) => step === state)?.timeMs ?? 0) <= condition.foundMs);
  const quiet = alerts.filter((alert) => isOpen(alert) && isQuiet(alert)).flatMap(({ explains }) => explains);
  const { toldBy = [] } = condition;
  return { ...condition, toldBy: toldBy.filter((cause) => !quiet.some(([key]) => key === cause)) };
}

/**
 * Returns the conditions for whose sake a receiver may get the incident's alert. People hear of an effect in the
 * message about its cause. A program waits for a code, so it gets the effect's own alert if there is one.
 */
export function reasonsToTell<C extends Condition>(
  { isForPeople }: Receiver,
  { members, effects }: Readonly<Record<"members" | "effects", readonly C[]>>,
): readonly C[] {
  if (!isForPeople) return [...members, ...effects.filter((one) => !one.isEffect)];
  return members.every((one) => one.isEffect) ? [] : [...members, ...effects];
}

/** What the alert explained and whose effects may still last, as if all of it had ended by now. */
export function lingering({ explains, clearedMs }: KeptAlert, nowMs: number): KeptAlert["explains"] {
  return explains
    .map(([cause, endedMs]) => [cause, endedMs ?? clearedMs ?? nowMs] as const)
    .filter(([, endedMs]) => Math.abs(nowMs - endedMs) < AFTERMATH_MS);
}

/** Who has an alert keeps it, whatever breaks later. A long list does not name all. */
export function isNamedIn(
  alert: Pick<KeptAlert, "devices" | "deviceCount"> | undefined,
  { device }: Condition,
): boolean {
  const { devices = [], deviceCount = 0 } = alert ?? {};
  return (
    alert !== undefined && (device === undefined || devices.includes(device) || deviceCount > devices.length)
  );
}

export function beganWith({ sinceMs, slackMs = 0 }: Condition, atMs: number): boolean {
  return Math.abs(atMs - sinceMs) <= TOGETHER_MS + Math.min(slackMs, SLACK_MS_MAX);
}
