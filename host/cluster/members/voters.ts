/**
 * Which nodes of a site vote. An odd number does: one more would only make a majority harder. So of two nodes
 * one decides, and the other's death changes nothing; from three on any may die.
 */
import type { RaftMember } from "../../core/raft.ts";
import type { NodeRole } from "../kv-node.ts";

const VOTERS_MAX = 5;

export function votersOf(nodes: number): number {
  return nodes < 3 ? 1 : Math.min(VOTERS_MAX, nodes - 1 + (nodes % 2));
}

/**
 * The next change that the leader should make, if there is one: one at a time keeps majorities overlapping.
 * `ready`: nodes that answer and have nearly the whole log.
 */
export function nextRole(
  members: readonly RaftMember[],
  { leader, ready }: { readonly leader: number; readonly ready: ReadonlySet<number> },
): { readonly id: number; readonly role: NodeRole } | undefined {
  const voters = members.filter(({ role }) => role === "voter");
  const wanted = votersOf(members.length);
  if (voters.length < wanted) {
    const next = members.find(({ id, role }) => role !== "voter" && ready.has(id));
    return next && { id: next.id, role: "voter" };
  }
  if (voters.length === wanted) return undefined;
  const others = voters.filter(({ id }) => id !== leader);
  const last = others.find(({ id }) => !ready.has(id)) ?? others.at(-1);
  return last && { id: last.id, role: "learner" };
}
