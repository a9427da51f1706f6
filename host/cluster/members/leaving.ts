/**
 * Nodes that have been removed from a site, and may still hand over the readings that only they have. Until
 * then the others accept their log copies, and nothing else.
 *
 *   leaving/<gateway>      the member's record, and "untilMs": when the others stop waiting for it
 */
import type { Coordination, Entry } from "../coordination/coordination.ts";
import { type Member, membersOf } from "./member.ts";

export interface LeavingMember extends Member {
  /** Milliseconds since 1970. */
  readonly untilMs: number;
}

export const LEAVING = "leaving/";
/** How long a removed node that was offline may still hand over. Its key must not stay good for ever. */
export const HANDOVER_MS = 86_400_000;

export function leavingOf({ value }: Pick<Entry, "value">): LeavingMember {
  return JSON.parse(new TextDecoder().decode(value)) as LeavingMember;
}

export async function beginLeaving(coordination: Coordination, member: LeavingMember): Promise<void> {
  await coordination.put(LEAVING + member.gateway, new TextEncoder().encode(JSON.stringify(member)));
}

/** Returns whether the site was still waiting for that node. */
export function endLeaving(coordination: Coordination, gateway: string): Promise<boolean> {
  return coordination.delete(LEAVING + gateway);
}

/** Returns the record of the node with this key, if it has yet to hand over. */
export async function findLeaving(
  coordination: Coordination,
  fingerprint: string,
): Promise<LeavingMember | undefined> {
  return (await coordination.list(LEAVING)).map(leavingOf).find((one) => one.fingerprint === fingerprint);
}

/**
 * Whether the site has no place for the node with this key. The reads are linearizable, and a node is written
 * down before it hears that it has joined, so a member is never taken for a removed node.
 */
export async function isRemoved(coordination: Coordination, fingerprint: string): Promise<boolean> {
  if ((await findLeaving(coordination, fingerprint)) !== undefined) return true;
  const members = await membersOf(coordination);
  // The list is empty until the first node has written itself down.
  return members.length > 0 && !members.some((member) => member.fingerprint === fingerprint);
}
