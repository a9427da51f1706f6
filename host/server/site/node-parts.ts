/** What the parts of a node have in common. */
import type { KvClient } from "../../cluster/client/kv-client.ts";
import type { Coordination } from "../../cluster/coordination/coordination.ts";
import type { KvNode } from "../../cluster/kv-node.ts";
import type { Member } from "../../cluster/members/member.ts";
import type { Clock, Logger, Network } from "../../io/seams.ts";

export interface NodeParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly node: KvNode;
  /** To the store's clients of all nodes. */
  readonly network: Network;
  readonly kv: KvClient;
  readonly coordination: Coordination;
  readonly own: () => Member;
  /** The other nodes, as the store last told them. */
  readonly others: () => readonly Member[];
}
