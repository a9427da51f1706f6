/**
 * Invitations to a site: a secret each, good for one node and one day. The store has its hash alone.
 *
 *   invitations/<hash>   when it ends, ms since 1970
 *
 * The line that a person carries to the new node has the address of a node that is there, the beginning of its
 * fingerprint, and the secret: 10.0.0.7:7300/Jm3…/q8Z…
 */
import type { Clock, Secrets } from "../../io/seams.ts";
import { parseAddress } from "../address.ts";
import type { Coordination } from "../coordination/coordination.ts";
import type { PeerAddress } from "../transport/peer-transport.ts";

const PREFIX = "invitations/";
const LASTS_MS = 86_400_000;
/** 132 bits, base64url: nobody finds a second key for them, or guesses a secret. */
const CHARS = 22;
const LINE = /^(\S+)\/([\w-]{22})\/([\w-]{22})$/;
const utf8 = new TextEncoder();
const text = new TextDecoder();

export interface Invitation {
  readonly address: PeerAddress;
  /** Beginning of the fingerprint that the node there must show. */
  readonly fingerprint: string;
  readonly secret: string;
}

interface Parts {
  readonly coordination: Coordination;
  readonly secrets: Secrets;
  readonly clock: Clock;
}

/** Gives the line. `address`: host:port of a node whose fingerprint this is. */
export async function invite(
  { coordination, secrets, clock }: Parts,
  { address, fingerprint }: { readonly address: string; readonly fingerprint: string },
): Promise<string> {
  const secret = secrets.secret().slice(0, CHARS);
  const endMs = clock.wallMs() + LASTS_MS;
  await coordination.put(PREFIX + secrets.hash(secret), utf8.encode(String(endMs)));
  return `${address}/${fingerprint.slice(0, CHARS)}/${secret}`;
}

/** Undefined for what is no such line. */
export function readInvitation(line: string): Invitation | undefined {
  const [, address, fingerprint, secret] = LINE.exec(line.trim()) ?? [];
  if (address === undefined || fingerprint === undefined || secret === undefined) return undefined;
  try {
    return { address: parseAddress(address), fingerprint, secret };
  } catch {
    return undefined;
  }
}

export async function isInvited({ coordination, secrets, clock }: Parts, secret: string): Promise<boolean> {
  const entry = await coordination.get(PREFIX + secrets.hash(secret));
  return entry !== undefined && clock.wallMs() < Number(text.decode(entry.value));
}

/** True once for each secret that was given. */
export function redeem({ coordination, secrets }: Omit<Parts, "clock">, secret: string): Promise<boolean> {
  return coordination.delete(PREFIX + secrets.hash(secret));
}
