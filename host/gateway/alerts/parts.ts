/**
 * One alert may stand for the devices of several customers, and each device has its own beginning and end in
 * it. The conditions are gone when they end, so the alert keeps what is needed to tell each customer of their
 * part.
 */
import { hasSelector, matches } from "../../model/alerts/match.ts";
import {
  type AlertPart,
  type Condition,
  isNotice,
  type KeptAlert,
  type KeptStep,
} from "../../model/alerts/records.ts";
import type { Receiver } from "../../model/alerts/settings.ts";
import type { Facts } from "./facts.ts";
import type { Incident } from "./grouping.ts";
import { spanOf } from "./wording.ts";

/** A stored alert has a size limit. Further devices are known only for as long as their conditions stand. */
export const PARTS_MAX = 100;

export type Conditions = Pick<Incident, "members" | "effects">;

/** Returns the parts that an alert has had so far, as they are now. */
export function partsOf(
  before: readonly AlertPart[] | undefined,
  { members, effects }: Conditions,
  nowMs: number,
): Pick<KeptAlert, "parts"> {
  const parts = new Map(before?.map((part) => [part.device, { clearedMs: nowMs, ...part }] as const));
  const present = new Map<string, AlertPart>();
  for (const conditions of [members, effects.toSorted((a, b) => Number(!b.isEffect) - Number(!a.isEffect))])
    for (const [device, own] of Map.groupBy(conditions, ({ device }) => device)) {
      if (device === undefined || present.has(device)) continue;
      if (!parts.has(device) && parts.size >= PARTS_MAX) continue;
      const part = partOf(device, own, conditions === members);
      // What a device has had by itself says more than that it is now among the effects.
      if (part.effect && parts.has(device) && !parts.get(device)?.effect) continue;
      present.set(device, part);
      parts.set(device, { ...part, clearedMs: nowMs });
    }
  // The fields keep their order, because a stored alert is compared as JSON.
  const all = [...parts].map(([device, part]) => present.get(device) ?? part);
  return all.length > 0 ? { parts: all } : {};
}

function partOf(device: string, own: readonly Condition[], isMember: boolean): AlertPart {
  const { code, severity, rule, sinceMs, isEffect, site, tags, place } = own[0] as Condition;
  const { beganMs = sinceMs, endedMs } = spanOf(own);
  return {
    device,
    code,
    severity,
    ...(rule && { rule }),
    sinceMs: beganMs,
    ...(endedMs !== undefined && { endedMs }),
    ...(!isMember && { effect: isEffect ? "repeated" : "only" }),
    ...(site !== undefined && tags && { tags }),
    ...(site !== undefined && place && { place }),
  };
}

/** Returns what an alert's id tells of if it is this condition's. A notice's key may have values in it. */
export function idReadsOf(condition: Condition | undefined): Pick<KeptAlert, "idReads"> {
  const { device, reads } = condition ?? {};
  if (condition && device !== undefined && !isNotice(condition)) return { idReads: [device] };
  return reads ? { idReads: device === undefined ? reads : [device, ...reads] } : {};
}

/**
 * Returns the receivers for which the alert stands. `countsMissed` adds those that never took its message.
 */
export function receiversOf(history: readonly KeptStep[], countsMissed = false): ReadonlySet<string> {
  const names = new Set<string>();
  for (const { step, to = [], missed = [] } of history)
    for (const name of countsMissed ? [...to, ...missed] : to)
      if (step === "resolved") names.delete(name);
      else names.add(name);
  return names;
}

/**
 * An alert ends for a receiver with the last of its own devices, even if it goes on for others. If such a
 * device stays among the effects, the receiver is told of that as of a new alert.
 */
export function partEndSteps(
  { history, receiver: named, parts = [] }: KeptAlert,
  { members, effects }: Conditions,
  { settings, nowMs }: Facts,
): KeptStep[] {
  const known = receiversOf(history, true);
  const wasMember = ({ device }: Condition): boolean =>
    parts.some((part) => part.device === device && part.effect === undefined && part.clearedMs === undefined);
  const hasEnded = (receiver: Receiver): boolean => {
    if (members.some((one) => matches(receiver, one))) return false;
    const own = effects.filter((one) => matches(receiver, one));
    return own.length === 0 || own.some(wasMember);
  };
  const to = settings.receivers
    .filter((one) => hasSelector(one) && known.has(one.name) && one.name !== named && hasEnded(one))
    .map(({ name }) => name);
  return to.length > 0 ? [{ step: "resolved", timeMs: nowMs, to }] : [];
}
