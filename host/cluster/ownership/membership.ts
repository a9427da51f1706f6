/**
 * Membership of the gateways that share devices, in the replicated store. Two kinds of keys, however many
 * devices there are:
 *
 *   <prefix>/roster         {"members":[{"id":"attic","weight":1},{"id":"cellar","weight":2}]}
 *   <prefix>/members/<id>   {"weight":1,"serving":1207,"local":["at-my-port"]}       under the member's lease
 *
 * A membership is identified by the revision at which it was written. It is changed by compare-and-set
 * whenever other members are alive than it names. `serving` is the membership that a member has adopted: it
 * serves nothing that this one gives to another. `local` are devices that only this member can reach,
 * whatever the membership says.
 *
 * The roster also has "former": the last few memberships with their revisions. They tell what a member may
 * still serve that has not adopted the newest one.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { KvItem } from "../kv/read.ts";

/** Members of one membership. Its record stays within a value of the store. */
export const MEMBERS_MAX = 256;
export const WEIGHT_MAX = 1_000_000;
/** Local devices of a member. */
export const LOCAL_MAX = 256;
/** Former memberships in the roster, and the most members with which they fit beside the current one. */
const FORMER = { max: 3, membersMax: 64 } as const;
const DEVICE_CHARS_MAX = 128;
const ID = /^[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}$/;

export interface Member {
  readonly id: string;
  /** The member's share of the devices, relative to the other members' weights. */
  readonly weight: number;
}

export interface Membership {
  /** Members in the order of their ids. */
  readonly members: readonly Member[];
  /** Revision of its record in the store; 0 before the first. */
  readonly revision: number;
}

export interface LiveMember extends Member {
  readonly serving: number;
  readonly local: readonly string[];
  readonly lease: number;
  readonly revision: number;
}

/** All of it at one moment. */
export interface MembershipView {
  readonly membership: Membership;
  /** Memberships before it, newest first. A roster that version 0.2.0 wrote has none. */
  readonly former?: readonly Membership[];
  /** Members in the order of their ids. */
  readonly live: readonly LiveMember[];
  /** Revision of the store. */
  readonly revision: number;
}

const utf8 = new TextEncoder();
const decoder = new TextDecoder();

/** 1 to 63 letters, digits, dots, underscores and dashes, the first a letter or digit. */
export function isMemberId(id: string): boolean {
  return ID.test(id);
}

export function membershipKey(prefix: string): string {
  return `${prefix}/roster`;
}
export function memberKey(prefix: string, id: string): string {
  return `${prefix}/members/${id}`;
}
/** The range of all keys of a prefix. */
export function membershipRange(prefix: string): { readonly from: string; readonly to: string } {
  return { from: `${prefix}/`, to: `${prefix}0` };
}

/** `before`: the memberships that it follows, newest first. */
export function encodeMembership(members: readonly Member[], before: readonly Membership[] = []): Uint8Array {
  const former = before
    .filter((one) => one.revision > 0 && one.members.length <= FORMER.membersMax)
    .slice(0, FORMER.max);
  const roster = { members: members.map(({ id, weight }) => ({ id, weight })) };
  return utf8.encode(JSON.stringify(former.length === 0 ? roster : { ...roster, former }));
}
export function encodeMember({
  weight,
  serving,
  local,
}: Pick<LiveMember, "weight" | "serving" | "local">): Uint8Array {
  return utf8.encode(JSON.stringify({ weight, serving, local }));
}

/** Throws FORMAT_VERSION for an unknown record: ignoring it could serve a device twice. */
export function readMembership(
  prefix: string,
  { items, revision }: { readonly items: readonly KvItem[]; readonly revision: number },
): MembershipView {
  let membership: Membership = { members: [], revision: 0 };
  let former: readonly Membership[] = [];
  const live: LiveMember[] = [];
  const memberPrefix = memberKey(prefix, "");
  for (const { key, value, modRevision, lease } of items) {
    if (key === membershipKey(prefix)) {
      const roster = jsonOf(value);
      const members = membersOf(roster);
      if (members === undefined) throw unreadable(key);
      membership = { members, revision: modRevision };
      former = formerOf(roster);
    } else if (key.startsWith(memberPrefix)) {
      const member = memberOf(key.slice(memberPrefix.length), jsonOf(value));
      if (member === undefined) throw unreadable(key);
      live.push({ ...member, lease, revision: modRevision });
    }
  }
  return { membership, ...(former.length > 0 && { former }), live: live.sort(byId), revision };
}

/**
 * Members of the membership that names those who live, or undefined when it does already. Where there are too
 * many, those who are named stay.
 */
export function nextMembers({ membership, live }: MembershipView): readonly Member[] | undefined {
  const named = new Set(membership.members.map(({ id }) => id));
  const sorted = [...live].sort((a, b) => Number(named.has(b.id)) - Number(named.has(a.id)));
  const next = sorted.slice(0, MEMBERS_MAX).sort(byId);
  const isSame =
    next.length === membership.members.length &&
    next.every(({ id, weight }, index) => {
      const member = membership.members[index];
      return member?.id === id && member.weight === weight;
    });
  return isSame ? undefined : next;
}

/** Whether every live member has adopted the membership, so that no handover is under way. */
export function isAdopted({ membership, live }: MembershipView): boolean {
  return live.every(({ serving }) => serving === membership.revision);
}

/** A member that has not adopted the membership, with the one that it has. */
export interface Laggard {
  readonly id: string;
  readonly membership: Membership;
}

/**
 * Returns the live members that may still serve by a former membership. Undefined if the roster does not say
 * what one of them may serve. A member that has adopted nothing yet serves nothing. It is only waited for
 * until the roster names it, since devices would otherwise move twice.
 */
export function laggardsOf({
  membership,
  former = [],
  live,
}: MembershipView): readonly Laggard[] | undefined {
  const laggards: Laggard[] = [];
  for (const { id, serving } of live) {
    const isNamed = membership.members.some((member) => member.id === id);
    if (serving === membership.revision || (serving === 0 && isNamed)) continue;
    const adopted = former.find(({ revision }) => revision === serving);
    if (adopted === undefined) return undefined;
    laggards.push({ id, membership: adopted });
  }
  return laggards;
}

export function isWeight(value: unknown): value is number {
  return typeof value === "number" && value > 0 && value <= WEIGHT_MAX;
}

function membersOf(value: unknown): readonly Member[] | undefined {
  if (!isRecord(value) || !Array.isArray(value.members)) return undefined;
  const members: Member[] = [];
  for (const entry of value.members as unknown[]) {
    if (!isRecord(entry)) return undefined;
    const { id, weight } = entry;
    if (typeof id !== "string" || !isMemberId(id) || !isWeight(weight)) return undefined;
    members.push({ id, weight });
  }
  const isSound =
    members.length <= MEMBERS_MAX && new Set(members.map(({ id }) => id)).size === members.length;
  return isSound ? members.sort(byId) : undefined;
}

/** What cannot be read is left out, which only makes a handover wait for all members. */
function formerOf(roster: unknown): readonly Membership[] {
  const listed: readonly unknown[] = isRecord(roster) && Array.isArray(roster.former) ? roster.former : [];
  return listed.flatMap((one) => {
    const [members = [], revision] = [membersOf(one), isRecord(one) ? one.revision : undefined];
    return members.length > 0 && typeof revision === "number" ? [{ members, revision }] : [];
  });
}

function memberOf(
  id: string,
  value: unknown,
): Pick<LiveMember, "id" | "weight" | "serving" | "local"> | undefined {
  if (!isMemberId(id) || !isRecord(value)) return undefined;
  const { weight, serving, local = [] } = value;
  if (!isWeight(weight) || typeof serving !== "number" || !Number.isSafeInteger(serving)) return undefined;
  return isLocal(local) ? { id, weight, serving, local } : undefined;
}

function isLocal(value: unknown): value is readonly string[] {
  const isDevice = (one: unknown): boolean => typeof one === "string" && one.length <= DEVICE_CHARS_MAX;
  return Array.isArray(value) && value.length <= LOCAL_MAX && value.every(isDevice);
}

function unreadable(key: string): TardigradeError {
  return new TardigradeError(
    "FORMAT_VERSION",
    `The value at ${key} cannot be read; update this program, or delete the key if none of your programs wrote it.`,
    { context: { component: "ownership", key: key.slice(0, 80) } },
  );
}
function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
function jsonOf(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(decoder.decode(bytes)) as unknown;
  } catch {
    return undefined;
  }
}
function byId(a: { readonly id: string }, b: { readonly id: string }): number {
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}
