/**
 * The nodes of a site, as the replicated store has them: each with a gateway and a node of the store. Who is
 * not here is refused.
 *
 *   members/<gateway>      {"node":2,"address":"10.0.0.8:7300","fingerprint":"…"}
 *   members-node           number of the newest node, in decimal digits: none is given twice
 */
import type { Coordination, Entry } from "../coordination/coordination.ts";

export interface Member {
  readonly gateway: string;
  readonly node: number;
  /** host:port */
  readonly address: string;
  readonly fingerprint: string;
  /** It votes, and has no gateway. */
  readonly isWitness?: boolean;
}

export const MEMBERS = "members/";
const NEWEST_NODE = "members-node";
const utf8 = new TextEncoder();
const text = new TextDecoder();

export function memberOf({ key, value }: Pick<Entry, "key" | "value">): Member {
  return { ...JSON.parse(text.decode(value)), gateway: key.slice(MEMBERS.length) };
}

/** False where there is another under that name. */
export async function addMember(coordination: Coordination, member: Member): Promise<boolean> {
  const { gateway, ...rest } = member;
  return coordination.compareAndSet(MEMBERS + gateway, undefined, utf8.encode(JSON.stringify(rest)));
}

/** It moved. */
export async function updateMember(coordination: Coordination, member: Member): Promise<void> {
  const { gateway, ...rest } = member;
  await coordination.put(MEMBERS + gateway, utf8.encode(JSON.stringify(rest)));
}

export async function membersOf(coordination: Coordination): Promise<readonly Member[]> {
  return (await coordination.list(MEMBERS)).map(memberOf);
}

export async function removeMember(coordination: Coordination, gateway: string): Promise<void> {
  await coordination.delete(MEMBERS + gateway);
}

export async function nextNode(coordination: Coordination): Promise<number> {
  for (;;) {
    const newest = await coordination.get(NEWEST_NODE);
    const used = newest === undefined ? 1 : Number(text.decode(newest.value));
    const known = (await membersOf(coordination)).map(({ node }) => node);
    const next = Math.max(used, ...known) + 1;
    if (await coordination.compareAndSet(NEWEST_NODE, newest?.value, utf8.encode(String(next)))) return next;
  }
}
