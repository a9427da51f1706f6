/**
 * What makes a gateway a node of a site, in its data folder: its key and certificate, its place, and whom it
 * knows. Without this file a gateway is alone.
 *
 *   member/member.json   site, gateway, node, where it listens, the nodes that it knew last
 *   member/removed.json  only if the site has removed this node
 *   member/key.pem, cert.pem
 *   member/raft, member/state   its node of the replicated store
 */
import { chmodSync, existsSync, mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import type { Member } from "../cluster/members/member.ts";
import { changeText, readText } from "../io/access-store.ts";
import { isBusy, renameWhenFreeSync } from "../io/machine/busy-files.ts";
import { createIdentity, type Identity, identityOf } from "../io/tls/identity.ts";

export const MEMBER_PORT = 7300;
/** In the data folder. */
export const MEMBER_FOLDER = "member";

export interface Membership {
  readonly version: 1;
  readonly site: string;
  readonly gateway: string;
  readonly node: number;
  readonly port: number;
  /** A name or address that stands; else the address follows the machine's. */
  readonly host?: string;
  /** It began the site; others were taken in. */
  readonly isFirst: boolean;
  /** It votes, and has no gateway. */
  readonly isWitness?: boolean;
  readonly members: readonly Member[];
}

export function memberFolder(data: string): string {
  return join(resolve(data), MEMBER_FOLDER);
}

export const membershipPath = (data: string): string => join(memberFolder(data), "member.json");

export function isMember(data: string): boolean {
  return existsSync(membershipPath(data));
}

/** Throws MEMBER_INVALID, FILE_UNREADABLE. */
export function readMembership(data: string): Membership | undefined {
  const path = membershipPath(data);
  const text = readText(path);
  if (text === undefined) return undefined;
  try {
    const found = JSON.parse(text) as Membership;
    if (found.version === 1 && Array.isArray(found.members) && found.gateway !== "") return found;
  } catch {
    // Said below.
  }
  throw new TardigradeError(
    "MEMBER_INVALID",
    `${path} is damaged: restore it from a backup, or remove ${memberFolder(data)} and join again with ` +
      "an invitation from another node.",
  );
}

export function writeMembership(data: string, membership: Membership): Promise<void> {
  return changeText(membershipPath(data), async () => ({
    text: `${JSON.stringify(membership, null, 2)}\n`,
    result: undefined,
  }));
}

/** What a node notes when it stops because its site has removed it. */
export interface RemovalNote {
  /** How much of its log no other node had at that time. */
  readonly uncopiedBytes: number;
}

const removalPath = (data: string): string => join(memberFolder(data), "removed.json");

export function readRemoval(data: string): RemovalNote | undefined {
  const text = readText(removalPath(data));
  return text === undefined ? undefined : (JSON.parse(text) as RemovalNote);
}

export function writeRemoval(data: string, note: RemovalNote): Promise<void> {
  return changeText(removalPath(data), async () => ({
    text: `${JSON.stringify(note)}\n`,
    result: undefined,
  }));
}

/** Says why a removed node does not run, and what to do with it. */
export function removedError({ gateway, site }: Membership, { uncopiedBytes }: RemovalNote): TardigradeError {
  const rejoin = "run `tardi cluster invite` on a node of the site, and `tardi cluster join` in this folder";
  const advice =
    uncopiedBytes === 0
      ? `The other nodes have all of its readings. To add it again, ${rejoin}.`
      : `${uncopiedBytes} bytes of its log are on no other node, so keep its data folder. Start it again to retry the handover, or ${rejoin}, which merges them.`;
  return new TardigradeError(
    "MEMBER_INVALID",
    `Node ${gateway} has been removed from site ${site}. ${advice}`,
  );
}

/** Moves the node's key and Raft log out of the way, and returns where they are. */
export function setMembershipAside(data: string): string {
  const aside = `${memberFolder(data)}-left-${new Date().toISOString().replaceAll(/[:.]/g, "-")}`;
  try {
    renameWhenFreeSync(memberFolder(data), aside);
  } catch (cause) {
    if (!isBusy(cause)) throw cause;
    const message = `Windows cannot move ${memberFolder(data)} while it is in use. Stop this node's gateway, and run this command again.`;
    throw new TardigradeError("DISK_IO", message, { cause });
  }
  return aside;
}

/** Made at the first call. Throws FILE_UNREADABLE. */
export async function openIdentity(data: string, name: string): Promise<Identity> {
  const folder = memberFolder(data);
  const [certPath, keyPath] = [join(folder, "cert.pem"), join(folder, "key.pem")];
  const [cert, key] = [readText(certPath), readText(keyPath)];
  if (cert !== undefined && key !== undefined) return identityOf({ cert, key });
  mkdirSync(folder, { recursive: true });
  chmodSync(folder, 0o700);
  const identity = createIdentity(name);
  for (const [path, text] of [
    [keyPath, identity.key],
    [certPath, identity.cert],
  ] as const)
    await changeText(path, async () => ({ text, result: undefined }));
  return identity;
}
