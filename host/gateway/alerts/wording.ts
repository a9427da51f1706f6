/** An incident in words: what, where, the last values, a likely cause, the next step. */

import { KINDS, type Kind } from "../../model/alerts/kinds.ts";
import { rankOf, worstOf } from "../../model/alerts/match.ts";
import { type Condition, hasEnded, type KeptAlert, readsOf } from "../../model/alerts/records.ts";
import { type AlertLabels, type AlertView, LISTED_DEVICES_MAX } from "../../model/service/alerts.ts";
import type { Incident } from "./grouping.ts";

const NAMED_MAX = 3;
const VALUES_MAX = 8;
const EFFECTS_MAX = 8;
const BLIND_RULES_MAX = 12;

export function describe({
  members,
  effects,
}: Pick<Incident, "members" | "effects">): Omit<AlertView, "id" | "raisedMs"> {
  const present = members.every(hasEnded) ? members : members.filter((one) => !hasEnded(one));
  const worst = present.reduce((one, other) => (rankOf(other.severity) > rankOf(one.severity) ? other : one));
  const [devices, gateways] = [namesOf(members, "device"), namesOf(members, "gateway")];
  const kind = (KINDS as Readonly<Record<string, Kind>>)[worst.code];
  const { cause, advice } = {
    ...kind,
    ...worst,
    ...(devices.length > 1 && worst.group !== "bridge" && kind?.together),
  };
  const summary = summaryOf(present, worst);
  // Of one among several it explains little.
  const suspect = devices.length > 1 ? commonSuspect(members) : worst.suspect;
  const place = commonPlace(members);
  const values = members.flatMap((one) => one.values?.slice(0, devices.length > 1 ? 1 : undefined) ?? []);
  const listed = [...describeEffects(effects), ...(worst.siteEffects ?? [])];
  const isKnown = members.every(({ reads }) => reads !== undefined);
  const reads = isKnown
    ? readsOf(
        members.flatMap((one) => one.reads ?? []),
        devices,
      )
    : undefined;
  const blinding = [...present, ...effects].filter((one) => one.blindRules);
  const blindRules = [...new Set(blinding.flatMap((one) => one.blindRules ?? []))].slice(0, BLIND_RULES_MAX);
  const message = devices.length > 1 ? undefined : worst.message;
  return {
    ...{ code: worst.code, severity: worstOf([worst, ...blinding]), summary },
    message: message ?? [`${summary}.`, cause, advice].filter(Boolean).join(" "),
    ...(worst.rule && { rule: worst.rule }),
    ...(worst.receiver && { receiver: worst.receiver }),
    ...(worst.notice && { notice: worst.notice }),
    ...(cause && { cause }),
    ...(advice && { advice }),
    ...(suspect && { suspect }),
    ...(devices.length > 0 && { devices: devices.slice(0, LISTED_DEVICES_MAX), deviceCount: devices.length }),
    ...(reads && { reads }),
    ...(place && { place }),
    ...(gateways.length > 0 && { gateways }),
    ...(values.length > 0 && { values: values.slice(0, VALUES_MAX) }),
    ...(blindRules.length > 0 && { blindRules }),
    ...(listed.length > 0 && { effects: listed }),
    ...(members.every((one) => one.isEffect) && { isEffect: true }),
  };
}

/** Returns a line for each kind of effect. */
export function describeEffects(effects: readonly Condition[]): string[] {
  const byGroup = [...Map.groupBy(effects, ({ group }) => group).values()].slice(0, EFFECTS_MAX);
  return byGroup.map((alike) => summaryOf(alike, alike[0] as Condition));
}

/** Returns when the first of these breaches or silences began, and when the last ended if all have. */
export function spanOf(members: readonly Condition[]): Pick<KeptAlert, "beganMs" | "endedMs"> {
  const breaches = members.flatMap(({ breach }) => breach ?? []);
  // The device after which an alert was named may be back, and others may have failed minutes later.
  const dated = breaches.length > 0 ? breaches : members.filter(({ code }) => code === "DEVICE_SILENT");
  if (dated.length === 0) return {};
  const beganMs = dated.reduce((ms, { sinceMs }) => Math.min(ms, sinceMs), Number.POSITIVE_INFINITY);
  if (breaches.length === 0 || !members.every(hasEnded)) return { beganMs };
  return { beganMs, endedMs: breaches.reduce((ms, { endedMs = 0 }) => Math.max(ms, endedMs), 0) };
}

/** Returns what all of these conditions have in common. */
export function labelsOf(members: readonly Condition[]): AlertLabels {
  const [[device, second], place] = [namesOf(members, "device"), commonPlace(members)];
  const tags = members[0]?.tags?.filter((tag) => members.every((one) => one.tags?.includes(tag))) ?? [];
  return {
    ...(device && !second && { device }),
    ...(place && { place }),
    ...(tags.length > 0 && { tags: tags.sort() }),
  };
}

function summaryOf(members: readonly Condition[], { summary, ofMany, code, tags, site }: Condition): string {
  if (site !== undefined) return summary;
  const devices = namesOf(members, "device");
  if (devices.length < 2)
    return members.length > 1 && devices.length > 0 ? `${summary}, and ${members.length - 1} more` : summary;
  const place = commonPlace(members);
  const tag = tags?.find((one) => members.every((member) => member.tags?.includes(one)));
  const where = place ? ` at ${place}` : tag ? ` of tag:${tag}` : "";
  const more = devices.length > NAMED_MAX ? ` and ${devices.length - NAMED_MAX} more` : "";
  const names = devices
    .slice(0, NAMED_MAX)
    .map((id) => members.find((one) => one.device === id)?.label ?? id);
  return `${devices.length} devices${where} ${ofMany ?? `have ${code}`}: ${names.join(", ")}${more}`;
}

function namesOf(members: readonly Condition[], field: "device" | "gateway"): readonly string[] {
  return [...new Set(members.flatMap((one) => one[field] ?? []))].sort();
}

function commonPlace(members: readonly Condition[]): string | undefined {
  return members.every(({ place }) => place === members[0]?.place) ? members[0]?.place : undefined;
}

function commonSuspect(members: readonly Condition[]): string | undefined {
  const suspects = members.flatMap(({ suspect }) => suspect ?? []);
  return suspects.length >= Math.min(members.length, NAMED_MAX) ? suspects[0] : undefined;
}
