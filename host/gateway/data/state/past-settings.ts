/** The earlier settings that a device's row keeps, so that late input is computed as it would have been. */
import type { Formulas } from "../../../model/service/automations.ts";

/** A row keeps this many changes of each kind. Results from before the oldest are not computed again. */
export const PAST_SETTINGS_MAX = 8;

/** What decided whether a device counted for a tag, until one of these fields was changed. */
export interface PastMembership {
  readonly untilMs: number;
  readonly tags: readonly string[];
  readonly place?: string;
  readonly isOutOfService: boolean;
  readonly isRemoved: boolean;
}

interface Row extends Partial<Omit<PastMembership, "untilMs">> {
  memberships?: readonly PastMembership[];
  formulas?: readonly Formulas[];
}

/** Call it before the change is applied. */
export function noteMembership(row: Row, change: Partial<PastMembership>, wallMs: number): void {
  const { tags = [], place = "", isOutOfService = false, isRemoved = false, memberships = [] } = row;
  const past = { untilMs: Math.floor(wallMs), tags, place, isOutOfService, isRemoved };
  const fields = ["tags", "place", "isOutOfService", "isRemoved"] as const;
  if (fields.some((field) => String(change[field] ?? past[field]) !== String(past[field])))
    row.memberships = [...memberships, past].slice(-PAST_SETTINGS_MAX);
}

/** Returns the row with the membership that it had at that time. */
export function rowAt<Whole extends Row>(row: Whole, timeMs: number): Whole {
  const past = row.memberships?.find(({ untilMs }) => untilMs > timeMs);
  return past === undefined ? row : { ...row, ...past };
}

/** The highest revision wins, so nodes can merge these in any order. */
export function takeFormulas(row: Row, told: readonly Formulas[] = []): void {
  for (const one of told) {
    const { formulas = [] } = row;
    const known = formulas.find(({ metric }) => metric === one.metric);
    const lead = one.revision - (known?.revision ?? -1);
    if (lead > 0 || (lead === 0 && JSON.stringify(one) > JSON.stringify(known)))
      row.formulas = [...formulas.filter((other) => other !== known), one];
  }
}
