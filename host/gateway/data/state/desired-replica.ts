/**
 * How desired shadows that were changed on both sides of a cut come together. A change is two records: an
 * `edit` with the whole CRDT (desired-keys.ts), then `desired` with the whole shadow.
 *
 *   attic   edit {a}  desired {a} ─┐
 *                                  ├─ the owner:  edit {a, b}  desired {a, b}, a version above both
 *   barn    edit {b}  desired {b} ─┘
 *
 * What is desired is always the newest `desired` record. So gateways of version 1, which skip the CRDT, agree
 * with the others, and a device that has either side's version takes the merged one. A `desired` without an
 * `edit`, from a site of version 1 or a gateway alone, is a write of all keys.
 */
import type { ShadowConflict } from "../../../model/service/shadows.ts";
import {
  contentOf,
  type DesiredContent,
  type DesiredKeys,
  mergeKeys,
  NO_KEYS,
  NOBODY,
  writeKeys,
} from "./desired-keys.ts";

/** In an `edit` record. */
export interface DesiredEdit extends DesiredKeys {
  /** The version of the `desired` record that follows. */
  readonly version: number;
}

/** All edits merged; `version` and `stamp` are the newest one's. */
export interface DesiredReplica extends DesiredEdit {
  readonly stamp: string;
  readonly versionMax: number;
  /** It has writes that the newest edit did not know. */
  readonly isForked: boolean;
}

/** What this needs of a device's row. */
interface Row {
  readonly desired: { readonly version: number; readonly entries: DesiredContent["entries"] };
  readonly stamps?: { readonly desired?: string };
  replica?: DesiredReplica;
  rivalVersion?: number;
}

export function replicaOf(edit: DesiredEdit, stamp: string): DesiredReplica {
  return { ...edit, stamp, versionMax: edit.version, isForked: false };
}

/** From a record, or from another gateway's row; the order does not matter. */
export function takeReplica(row: Row, told: DesiredReplica | undefined): void {
  if (told === undefined) return;
  const own = row.replica ?? told;
  const isNewer = told.stamp === own.stamp ? told.isForked : told.stamp > own.stamp;
  const newest = isNewer ? told : own;
  const keys = own.table === told.table && own.horizon === told.horizon ? newest : mergeKeys(own, told);
  row.replica = {
    ...newest,
    ...keys,
    versionMax: Math.max(own.versionMax, told.versionMax),
    isForked: newest.isForked || keys.table !== newest.table,
  };
}

/** The owner has to write the merged shadow: after a fork, or a crash between the two records. */
export function isMergeDue(row: Row): boolean {
  const replica = currentReplica(row);
  return replica !== undefined && (replica.isForked || !isDesired(row, replica));
}

/** Before a `desired` record is applied: both sides of a cut may have given out the same versions. */
export function noteRival(row: Row, version: number, stamp: string): void {
  const known = row.stamps?.desired ?? stamp;
  if (stamp === known) return;
  const [winner, loser] = stamp > known ? [version, row.desired.version] : [row.desired.version, version];
  if (loser >= winner) row.rivalVersion = Math.max(row.rivalVersion ?? 0, loser);
}

/** A device that reports the desired version may have another shadow under it. */
export function isVersionAmbiguous({ desired, rivalVersion = -1 }: Row): boolean {
  return rivalVersion >= desired.version;
}

/** To be spread into a view: absent when there are none. */
export function conflictsOf(row: Row): { readonly conflicts?: readonly ShadowConflict[] } {
  const replica = currentReplica(row);
  const conflicts = replica === undefined ? [] : contentOf(replica).conflicts;
  return conflicts.length === 0 ? {} : { conflicts };
}

/** What the next change builds on. */
export function keysOf(row: Row): DesiredKeys {
  return currentReplica(row) ?? writeWhole(row.replica ?? NO_KEYS, row.desired);
}

/** Gateways that begin from the same whole shadow make the same cells of it: no conflict comes of that. */
export function writeWhole(replica: DesiredKeys, desired: Row["desired"]): DesiredKeys {
  const { entries, conflicts } = contentOf(replica);
  const removed = [...Object.keys(entries), ...conflicts.map(({ key }) => key)].map((key) => [key, null]);
  const whole = { ...Object.fromEntries(removed), ...desired.entries };
  return writeKeys(replica, whole, { node: NOBODY, version: desired.version });
}

/** Undefined when a whole shadow was written since. */
function currentReplica(row: Row): DesiredReplica | undefined {
  const { replica, stamps, desired } = row;
  if (replica === undefined || (stamps?.desired ?? "") <= replica.stamp) return replica;
  const isItsOwn = replica.isForked ? desired.version === replica.version : isDesired(row, replica);
  return isItsOwn ? replica : undefined;
}

function isDesired({ desired }: Row, replica: DesiredReplica): boolean {
  const entries = Object.entries(contentOf(replica).entries);
  return (
    desired.version === replica.version &&
    entries.length === Object.keys(desired.entries).length &&
    entries.every(([key, value]) => desired.entries[key] === value)
  );
}
