/**
 * Machines at home get other addresses now and then: a node without a fixed name tells the others its new one.
 */
import { updateMember } from "../../cluster/members/member.ts";
import type { Dispose } from "../../io/seams.ts";
import type { MemberPort } from "../../io/tls/member-port.ts";
import { announceCopies } from "./log-replication.ts";
import { changed } from "./membership-change.ts";
import type { NodeParts } from "./node-parts.ts";
import { addressAt, ownHost } from "./own-address.ts";

const LOOK_MS = 15_000;

export function tellMoves(
  { clock, logger, own, others, node, kv, coordination }: NodeParts,
  port: Pick<MemberPort, "port" | "localHost">,
): Dispose {
  let [isClosed, stop]: [boolean, Dispose] = [false, () => undefined];
  const look = async (): Promise<void> => {
    try {
      const before = own();
      const host = port.localHost ?? (others().length === 0 ? ownHost() : undefined);
      const address = host === undefined ? before.address : addressAt(host, port.port);
      if (address !== before.address) {
        const role =
          node.status.members.find(({ id }) => id === node.id)?.role === "voter" ? "voter" : "learner";
        await changed(() => kv.addNode(node.id, role, { peer: address, client: address }), clock);
        await announceCopies(coordination, before.gateway, address);
        await updateMember(coordination, { ...before, address });
        logger.info("this node's address has changed", { address, before: before.address });
      }
    } catch {
      // No network, or no majority: at the next look.
    }
    if (!isClosed) stop = clock.alarm(LOOK_MS, () => void look(), { background: true });
  };
  void look();
  return () => {
    isClosed = true;
    stop();
  };
}
