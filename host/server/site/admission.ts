/** Takes new nodes in: whoever has an invitation becomes a member, with a node that learns first. */
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import type { Admission, Request } from "../../cluster/members/greeting.ts";
import { isInvited, redeem } from "../../cluster/members/invitations.ts";
import { addMember, type Member, membersOf, nextNode, removeMember } from "../../cluster/members/member.ts";
import { RAFT_MEMBERS_MAX } from "../../core/raft.ts";
import { systemSecrets } from "../../io/secrets.ts";
import type { Guest } from "../../io/tls/member-port.ts";
import { changed } from "./membership-change.ts";
import type { NodeParts } from "./node-parts.ts";
import { addressAt } from "./own-address.ts";
import type { NodeGateway } from "./site-access.ts";

const NAMED_DEVICES_MAX = 5;

import { readAuthority } from "../authority/authority.ts";

export interface AdmissionParts extends Pick<NodeParts, "kv" | "coordination" | "clock" | "logger" | "own"> {
  readonly site: string;
  /** This node's data folder. */
  readonly data: string;
  /** What a new node needs to know of the site. */
  readonly settings: (own: Member) => Readonly<Record<string, unknown>>;
  /** Resolves when this node's gateway has started. */
  readonly started: Promise<Pick<NodeGateway, "knows">>;
}

/**
 * Rejects with INVITATION_INVALID, MEMBER_TAKEN, BOOT_STALE, REQUEST_INVALID if the site is full, and the
 * errors of the store.
 */
export async function admit(
  { site, data, settings, own, kv, started, ...rest }: AdmissionParts,
  request: Request,
  guest: Guest,
): Promise<Admission> {
  const { coordination, logger } = rest;
  const parts = { ...rest, secrets: systemSecrets() };
  const { secret, gateway, port, host = guest.host, isWitness = false } = request;
  if (!(await isInvited(parts, secret))) throw notInvited();
  if ((await membersOf(coordination)).length >= RAFT_MEMBERS_MAX) throw siteFull();
  if (request.devices !== undefined) mustBeUnknown(request.devices, await started);
  const address = addressAt(host, port);
  const node = await nextNode(coordination);
  const member = { gateway, node, address, fingerprint: guest.fingerprint };
  if (!(await addMember(coordination, isWitness ? { ...member, isWitness } : member)))
    throw new TardigradeError(
      "MEMBER_TAKEN",
      `The site already has a node ${gateway}. Choose another --name, or if that node is permanently ` +
        `lost, run \`tardi cluster remove ${gateway}\` first.`,
    );
  // Another node may have taken the last place meanwhile. If both see that, both withdraw and can try again.
  if ((await membersOf(coordination)).length > RAFT_MEMBERS_MAX) {
    await removeMember(coordination, gateway);
    throw siteFull();
  }
  if (!(await redeem(parts, secret))) {
    await removeMember(coordination, gateway);
    throw notInvited();
  }
  await changed(() => kv.addNode(node, "learner", { peer: address, client: address }), rest.clock);
  logger.info("a node is joining the site", { gateway, address });
  return {
    site,
    node,
    address,
    members: await membersOf(coordination),
    settings: isWitness ? {} : settings(own()),
    authority: isWitness ? undefined : readAuthority(data),
  };
}

function mustBeUnknown(devices: readonly string[], gateway: Pick<NodeGateway, "knows">): void {
  const known = devices.filter((device) => gateway.knows(device));
  if (known.length === 0) return;
  const more = known.length > NAMED_DEVICES_MAX ? ` and ${known.length - NAMED_DEVICES_MAX} more` : "";
  throw new TardigradeError(
    "BOOT_STALE",
    "While the joining gateway ran alone, it stored messages from devices that the site also knows, so their message " +
      `numbers would collide: ${known.slice(0, NAMED_DEVICES_MAX).join(", ")}${more}.`,
  );
}

function siteFull(): TardigradeError {
  return requestError(
    `The site is full: it can have at most ${RAFT_MEMBERS_MAX} nodes, counting witnesses and nodes that are ` +
      "joining. List them with `tardi cluster status`, remove one with `tardi cluster remove NAME`, and join " +
      "again. This invitation has not been used up.",
  );
}

function notInvited(): TardigradeError {
  return new TardigradeError(
    "INVITATION_INVALID",
    "This invitation is already used, more than a day old, or for another site: run `tardi cluster invite` again.",
  );
}
