/**
 * Finds nodes for a command that knows no address. Each node is asked over TLS who it is and where its broker
 * is, so a password goes only to an address that a node with a trusted key has named.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { isSite } from "../../../protocols/topic.ts";
import { parseAddress } from "../../cluster/address.ts";
import { lineOf } from "../../cluster/members/greeting.ts";
import { systemClock } from "../../io/clock.ts";
import { createIdentity, type Identity } from "../../io/tls/identity.ts";
import { CARD_PROTOCOL, dial } from "../../io/tls/member-port.ts";
import { gatherHints } from "./address-hints.ts";

/** As many characters as an invitation has, or more. */
const FINGERPRINT = /^[\w-]{22,43}$/;

/** What a node tells anybody who asks. */
export interface NodeCard {
  readonly site: string;
  readonly gateway: string;
  /** URL of its embedded broker, where other machines reach one. */
  readonly broker?: string | undefined;
}

interface FoundNode extends NodeCard {
  readonly address: string;
  readonly fingerprint: string;
}

/** The first that answers. Throws ARGUMENT, BROKER_UNREACHABLE. */
export async function findBroker(
  fingerprints: readonly string[],
  seeds: readonly string[] | undefined,
): Promise<{ readonly url: string; readonly site: string }> {
  if (!fingerprints.every((one) => FINGERPRINT.test(one)))
    throw new TardigradeError(
      "ARGUMENT",
      "--find needs fingerprints as `tardi cluster find` prints them, separated by commas.",
    );
  const none = new TardigradeError(
    "BROKER_UNREACHABLE",
    "No node with such a fingerprint and an embedded broker was found. Check `tardi cluster find`, " +
      "give a node's address with --seed, or use --url.",
  );
  const trusted = (await askAll(seeds)).map(async (asked) => {
    const { fingerprint, broker, site } = await asked;
    if (broker === undefined || !fingerprints.some((one) => fingerprint.startsWith(one))) throw none;
    return { url: broker, site };
  });
  return Promise.any(trusted).catch(() => Promise.reject(none));
}

export async function askAll(seeds: readonly string[] = []): Promise<readonly Promise<FoundNode>[]> {
  const identity = createIdentity("client");
  const hints = await gatherHints({ mdns: seeds.length === 0, seeds }, systemClock());
  return hints.map((address) => askCard(address, identity));
}

async function askCard(address: string, identity: Identity): Promise<FoundNode> {
  let fingerprint = "";
  const isMember = (shown: string): boolean => {
    fingerprint = shown;
    return true;
  };
  const stream = await dial(parseAddress(address), { identity, isMember, protocol: CARD_PROTOCOL });
  const line = await lineOf(stream, systemClock()).finally(() => stream.close());
  const { site, gateway, broker } = JSON.parse(line) as NodeCard;
  // A stranger's words go to a terminal.
  const isPrintable = (text: unknown): boolean => typeof text === "string" && /^[!-~]{1,280}$/.test(text);
  if (![site, gateway, broker ?? "-"].every(isPrintable) || !isSite(site))
    throw new TardigradeError("NODE_FOREIGN", `The server at ${address} is not a Tardigrade node.`);
  return { site, gateway, broker, address, fingerprint };
}
