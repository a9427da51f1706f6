/** The node that leads the store sees to it that the right number of nodes votes. */
import { openClient } from "../../cluster/client/open-client.ts";
import type { Member } from "../../cluster/members/member.ts";
import { nextRole, votersOf } from "../../cluster/members/voters.ts";
import { untilBeatMs } from "../../io/beat.ts";
import type { Dispose, Random } from "../../io/seams.ts";
import type { NodeParts } from "./node-parts.ts";

const LOOK_MS = 2_000;
const STATUS_MS = 1_500;
/** A node this close behind the leader votes without slowing the others. */
const BEHIND_ENTRIES_MAX = 1_000;

export function keepVoters(
  { node, others, network, clock }: Pick<NodeParts, "node" | "others" | "network" | "clock">,
  random: Random,
): Dispose {
  const readyOf = async ({ node: id, address }: Member): Promise<readonly number[]> => {
    const client = openClient([address], STATUS_MS, network, { clock, random });
    try {
      const { applied } = await client.status();
      return applied > 0 && node.status.commit - applied < BEHIND_ENTRIES_MAX ? [id] : [];
    } catch {
      return [];
    } finally {
      client.close();
    }
  };
  let [isClosed, stop]: [boolean, Dispose] = [false, () => undefined];
  const look = async (): Promise<void> => {
    const { members } = node.status;
    // Asking costs a TLS handshake with each node, and can change nothing while all of them should vote and
    // do.
    const allVote =
      members.length === votersOf(members.length) && members.every(({ role }) => role === "voter");
    if (node.isLeader && others().length > 0 && !allVote) {
      const ready = new Set([node.id, ...(await Promise.all(others().map(readyOf))).flat()]);
      if (isClosed) return;
      const next = nextRole(node.status.members, { leader: node.id, ready });
      try {
        if (next !== undefined) node.add(next.id, next.role);
      } catch {
        // It no longer leads, or a change is under way: the next look is soon.
      }
    }
    if (!isClosed) stop = clock.alarm(untilBeatMs(clock, LOOK_MS), () => void look(), { background: true });
  };
  void look();
  return () => {
    isClosed = true;
    stop();
  };
}
