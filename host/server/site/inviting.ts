/**
 * Creates the invitation by which another node joins this site. A gateway that was alone becomes the first
 * node of the site, and notices that by itself.
 */
import { resolve } from "node:path";
import { isTardigradeError, requestError } from "../../../protocols/error.ts";
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import { invite } from "../../cluster/members/invitations.ts";
import type { Member } from "../../cluster/members/member.ts";
import { configOf } from "../../config/config-file.ts";
import {
  MEMBER_PORT,
  type Membership,
  openIdentity,
  readMembership,
  writeMembership,
} from "../../config/membership-file.ts";
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { nodeDisk } from "../../io/disk.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { progress } from "../../terminal/output.ts";
import { type Machine, systemMachine } from "../machine/machine.ts";
import { openMemberClient } from "./member-client.ts";
import { addressAt, ownHost, ownName } from "./own-address.ts";

export interface NodeOptions {
  readonly config?: string;
  readonly data?: string;
  readonly name?: string;
  readonly host?: string;
  readonly port?: number;
}

/** Throws CONFIG_INVALID, REQUEST_INVALID, TIMED_OUT. */
export async function createInvitation(options: NodeOptions): Promise<string> {
  const { config } = configOf(options.config, options.data);
  const before = readMembership(config.data);
  if (before?.isWitness === true)
    throw requestError("A witness cannot invite nodes: run this command on a node with a gateway.");
  await mustRun(config.data);
  const membership = before ?? (await beginSite(config.data, config.site, options));
  const line =
    before === undefined
      ? progress(`Making ${membership.gateway} the first node of ${config.site}`)
      : undefined;
  const invitation = await inviteTo(config.data, membership);
  line?.done(ownMember(membership).address);
  return invitation;
}

function ownMember({ members, gateway }: Membership): Member {
  return members.find((member) => member.gateway === gateway) as Member;
}

export async function inviteTo(
  data: string,
  membership: Membership,
  machine: Machine = systemMachine(),
): Promise<string> {
  const { clock, random } = machine;
  const kv = await openMemberClient(data, membership, undefined, machine);
  const coordination = new KvCoordination(
    { core: openCore(readCoreBytes()), clock, random },
    { kv, site: membership.site },
  );
  try {
    return await invite({ coordination, secrets: systemSecrets(), clock }, ownMember(membership));
  } finally {
    await coordination.close();
    kv.close();
  }
}

/** Who holds the folder's lock is its gateway. */
async function mustRun(data: string): Promise<void> {
  try {
    const lock = await nodeDisk(resolve(data)).lock("lock");
    await lock.release();
  } catch (error) {
    if (isTardigradeError(error) && error.code === "LOG_LOCKED") return;
    throw error;
  }
  throw requestError(`No gateway is running on ${data}: start it, then run this command again.`);
}

export async function beginSite(data: string, site: string, options: NodeOptions): Promise<Membership> {
  const gateway = options.name ?? ownName();
  const port = options.port ?? MEMBER_PORT;
  const host = options.host ?? ownHost();
  const { fingerprint } = await openIdentity(data, gateway);
  const membership: Membership = {
    ...{ version: 1, site, gateway, node: 1, port, isFirst: true },
    ...(options.host === undefined ? {} : { host }),
    members: [{ gateway, node: 1, address: addressAt(host, port), fingerprint }],
  };
  await writeMembership(data, membership);
  return membership;
}
