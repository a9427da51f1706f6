/**
 * The versions of a key where several members write: a dotted version vector (Preguiça and others, 2010).
 * Each write has a dot, its writer and a count. It replaces the writes that its row had seen; writes that
 * have not seen each other stay side by side, as siblings.
 */

import type { Store } from "../../cluster/records/store.ts";
import type { Random } from "../../io/seams.ts";
import { parsed } from "./replicated.ts";

interface Sibling {
  readonly writer: string;
  readonly count: number;
  /** The writer's wall time, or later than all that it replaces. */
  readonly stampMs: number;
  /** Null for a deletion. */
  readonly json: string | null;
}

/** Both lists are in one order everywhere, so that equal versions have equal texts. */
export interface Versions {
  readonly seen: readonly (readonly [writer: string, count: number])[];
  /** The latest first. */
  readonly siblings: readonly Sibling[];
}

/**
 * Merges concurrent values, which are given newest first, into one. It must be pure, and the same on all
 * members.
 */
export type Merge<Value> = (siblings: readonly Value[], key: string) => Value;

export const NO_VERSIONS: Versions = { seen: [], siblings: [] };

/** In any order and any number of times it gives the same. */
export function joined(one: Versions = NO_VERSIONS, other: Versions = NO_VERSIONS): Versions {
  const has = ({ siblings }: Versions, { writer, count }: Sibling): boolean =>
    siblings.some((own) => own.writer === writer && own.count === count);
  const isNewTo = (versions: Versions, { writer, count }: Sibling): boolean =>
    countOf(versions, writer) < count;
  const siblings = [
    ...one.siblings.filter((sibling) => has(other, sibling) || isNewTo(other, sibling)),
    ...other.siblings.filter((sibling) => isNewTo(one, sibling)),
  ];
  siblings.sort((a, b) => b.stampMs - a.stampMs || (a.writer < b.writer ? 1 : -1));
  return { seen: highest([...one.seen, ...other.seen]), siblings };
}

/** A write that has seen them all. `versions` must hold the writer's last write of the key. */
export function written(versions: Versions, writer: string, wallMs: number, json: string | null): Versions {
  const count = countOf(versions, writer) + 1;
  const stampMs = Math.max(Math.floor(wallMs), (versions.siblings[0]?.stampMs ?? 0) + 1);
  return { seen: highest([...versions.seen, [writer, count]]), siblings: [{ writer, count, stampMs, json }] };
}

export function countOf({ seen }: Versions, writer: string): number {
  return seen.find(([one]) => one === writer)?.[1] ?? 0;
}

/** The concurrent values, the latest first; undefined for a deletion. */
export function siblingsOf<Value>({ siblings }: Versions = NO_VERSIONS): (Value | undefined)[] {
  return siblings.map(({ json }) => parsed<Value>(json));
}

/** Without a merge the last writer wins; with one, a write wins over a concurrent deletion. */
export function resolved<Value>(
  key: string,
  versions: Versions | undefined,
  merge: Merge<Value> | undefined,
): Value | undefined {
  const siblings = siblingsOf<Value>(versions);
  if (merge === undefined) return siblings[0];
  const values = siblings.filter((value) => value !== undefined);
  return values.length > 1 ? merge(values, key) : values[0];
}

/** It lives and dies with the disk: a member that counted anew under its old name would lose its writes. */
export async function writerOf(store: Store, id: number, random: Random): Promise<string> {
  await store.swap("writer", undefined, `${id}.${random.u32().toString(36)}`);
  return (await store.get("writer")) as string;
}

function highest(counts: Versions["seen"]): Versions["seen"] {
  const most = new Map<string, number>();
  for (const [writer, count] of counts) most.set(writer, Math.max(count, most.get(writer) ?? 0));
  return [...most].sort(([a], [b]) => (a < b ? -1 : 1));
}
