/**
 * Decides when an alert that was sent already is sent again: at once if its severity rises, and after a
 * growing pause if another device joins it or its event happens again.
 */
import { crc32 } from "../../../protocols/crc.ts";
import { growingDelayMs } from "../../core/policy/growing-delay.ts";
import { rankOf } from "../../model/alerts/match.ts";
import type { Condition, KeptAlert, Notified } from "../../model/alerts/records.ts";
import type { AlertUpdate, AlertView } from "../../model/service/alerts.ts";

/** Each pause between two updates of an alert is four times the one before, which is two doublings. */
const PAUSE_MS = { first: 5_000, most: 900_000 };
/** An alert with more conditions than this grows only when their number does. */
const MEMBERS_MAX = 256;

export interface News {
  readonly update: AlertUpdate;
  /** The update is for the receivers that want to know of one of these. */
  readonly about: readonly Condition[];
}

/** Returns the record of a notification about these conditions, which is the alert's `updates`th update. */
export function notifiedOf(members: readonly Condition[], timeMs: number, updates: number): Notified {
  return {
    timeMs,
    updates,
    count: members.length,
    occurrences: occurrencesOf(members),
    members: members.length > MEMBERS_MAX ? [] : members.map(hashOf),
  };
}

/** Returns how long after the last notification an alert may be sent again, unless it has worsened. */
export function pauseMsAfter({ updates }: Notified): number {
  return growingDelayMs(PAUSE_MS, 2 * updates);
}

/** Returns what the receivers do not know yet. Whoever has acknowledged an alert knows that it repeats. */
export function newsOf(
  { notified, notifiedAs }: KeptAlert,
  now: Pick<AlertView, "severity"> & { readonly members: readonly Condition[] },
  isAcknowledged: boolean,
): News | undefined {
  const { severity, members } = now;
  if (notified === undefined || notifiedAs === undefined) return undefined;
  if (rankOf(severity) > rankOf(notifiedAs.severity)) return { update: "worsened", about: members };
  const known = new Set(notified.members);
  const canTell = known.size > 0 || members.length > notified.count;
  const joined = canTell ? members.filter((one) => !known.has(hashOf(one))) : [];
  if (joined.length > 0) return { update: "grew", about: joined };
  if (isAcknowledged || occurrencesOf(members) <= notified.occurrences) return undefined;
  return { update: "repeated", about: members.filter(({ occurrences = 0 }) => occurrences > 1) };
}

function occurrencesOf(members: readonly Condition[]): number {
  return members.reduce((sum, { occurrences = 0 }) => sum + occurrences, 0);
}

function hashOf({ id, gateway = "" }: Condition): number {
  return crc32(new TextEncoder().encode(`${id}@${gateway}`));
}
