/** Asks each node of a site how it is. */
import { parseAddress } from "../../cluster/address.ts";
import { lineOf } from "../../cluster/members/greeting.ts";
import type { Member } from "../../cluster/members/member.ts";
import type { NodeStatus, SiteNodes } from "../../cluster/members/site-nodes.ts";
import { type Membership, openIdentity } from "../../config/membership-file.ts";
import { systemClock } from "../../io/clock.ts";
import type { Clock, Network } from "../../io/seams.ts";
import { memberNetwork } from "../../io/tls/member-port.ts";
import type { Machine } from "../machine/machine.ts";

const ANSWER_MS = 2_000;

/** For commands: by the key of the node whose data folder that is. */
export async function askMembers(
  data: string,
  membership: Membership,
  { clock = systemClock(), tls }: Partial<Machine> = {},
): Promise<SiteNodes> {
  const identity = await openIdentity(data, membership.gateway);
  const known = new Set(membership.members.map(({ fingerprint }) => fingerprint));
  const isMember = (fingerprint: string): boolean => known.has(fingerprint);
  const asking = {
    network: memberNetwork({ identity, isMember, tls }, "tardigrade-status"),
    clock,
  };
  return askNodes(membership, (member) => askNode(member, asking));
}

/** `statusOf`: undefined when the node does not answer. */
export async function askNodes(
  { site, members }: Pick<Membership, "site" | "members">,
  statusOf: (member: Member) => Promise<NodeStatus | undefined>,
): Promise<SiteNodes> {
  const nodes = await Promise.all(
    members.map(async (member) => {
      const status = await statusOf(member);
      return status === undefined ? member : { ...member, status };
    }),
  );
  const leads = nodes.find((node) => "status" in node && node.status.node.role === "leader");
  return { site, leader: leads?.gateway ?? null, boxes: nodes };
}

/** Never rejects, and takes 2 s at most. `network`: of the protocol tardigrade-status. */
export function askNode(
  { address }: Member,
  { network, clock }: { readonly network: Network; readonly clock: Clock },
): Promise<NodeStatus | undefined> {
  return new Promise((resolve) => {
    const forget = clock.alarm(ANSWER_MS, () => resolve(undefined), { background: true });
    const answer = async (): Promise<NodeStatus> => {
      const stream = await network.connect(parseAddress(address));
      try {
        return JSON.parse(await lineOf(stream, clock)) as NodeStatus;
      } finally {
        stream.close();
      }
    };
    answer()
      .then(resolve, () => resolve(undefined))
      .finally(forget);
  });
}
