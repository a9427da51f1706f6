/** Asks each box of a site how it is. */
import { parseAddress } from "../../cluster/address.ts";
import { lineOf } from "../../cluster/members/greeting.ts";
import type { Member } from "../../cluster/members/member.ts";
import type { BoxStatus, SiteBoxes } from "../../cluster/members/site-boxes.ts";
import { type Membership, openIdentity } from "../../config/membership-file.ts";
import { systemClock } from "../../io/clock.ts";
import type { Clock, Network } from "../../io/seams.ts";
import { memberNetwork } from "../../io/tls/member-port.ts";
import type { Machine } from "../machine/machine.ts";

const ANSWER_MS = 2_000;

/** For commands: by the key of the box whose data folder that is. */
export async function askMembers(
  data: string,
  membership: Membership,
  { clock = systemClock(), tls }: Partial<Machine> = {},
): Promise<SiteBoxes> {
  const identity = await openIdentity(data, membership.gateway);
  const known = new Set(membership.members.map(({ fingerprint }) => fingerprint));
  const isMember = (fingerprint: string): boolean => known.has(fingerprint);
  const asking = {
    network: memberNetwork({ identity, isMember, tls }, "tardigrade-status"),
    clock,
  };
  return askBoxes(membership, (member) => askBox(member, asking));
}

/** `statusOf`: undefined when the box does not answer. */
export async function askBoxes(
  { site, members }: Pick<Membership, "site" | "members">,
  statusOf: (member: Member) => Promise<BoxStatus | undefined>,
): Promise<SiteBoxes> {
  const boxes = await Promise.all(
    members.map(async (member) => {
      const status = await statusOf(member);
      return status === undefined ? member : { ...member, status };
    }),
  );
  const leads = boxes.find((box) => "status" in box && box.status.node.role === "leader");
  return { site, leader: leads?.gateway ?? null, boxes };
}

/** Never rejects, and takes 2 s at most. `network`: of the protocol tardigrade-status. */
export function askBox(
  { address }: Member,
  { network, clock }: { readonly network: Network; readonly clock: Clock },
): Promise<BoxStatus | undefined> {
  return new Promise((resolve) => {
    const forget = clock.alarm(ANSWER_MS, () => resolve(undefined), { background: true });
    const answer = async (): Promise<BoxStatus> => {
      const stream = await network.connect(parseAddress(address));
      try {
        return JSON.parse(await lineOf(stream, clock)) as BoxStatus;
      } finally {
        stream.close();
      }
    };
    answer()
      .then(resolve, () => resolve(undefined))
      .finally(forget);
  });
}
