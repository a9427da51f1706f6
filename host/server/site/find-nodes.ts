/**
 * `tardi cluster find` and `--find`: boxes for a command that knows no address. Each is asked over TLS who it
 * is and where its broker is, so a password goes only where a box with a trusted key has said.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { isSite } from "../../../protocols/topic.ts";
import { parseAddress } from "../../cluster/address.ts";
import { lineOf } from "../../cluster/members/greeting.ts";
import { dataOf } from "../../config/config-file.ts";
import { systemClock } from "../../io/clock.ts";
import { createIdentity, type Identity } from "../../io/tls/identity.ts";
import { CARD_PROTOCOL, dial } from "../../io/tls/member-port.ts";
import { note, print, printJson, table } from "../../terminal/output.ts";
import { gatherHints } from "./address-hints.ts";
import { readMembership } from "./membership-file.ts";

/** As many characters as an invitation has, or more. */
const FINGERPRINT = /^[\w-]{22,43}$/;
const FINGERPRINT_CHARS = 22;

/** What a box tells anybody who asks. */
export interface BoxCard {
  readonly site: string;
  readonly gateway: string;
  /** URL of its embedded broker, where other machines reach one. */
  readonly broker?: string | undefined;
}

interface FoundBox extends BoxCard {
  readonly address: string;
  readonly fingerprint: string;
}

/** Exit code 1 when there is none. */
export async function findCommand({
  seed,
  json,
}: {
  readonly seed?: readonly string[];
  readonly json?: boolean;
}): Promise<number> {
  const members = readMembership(dataOf({}))?.members ?? [];
  const boxes = (await Promise.allSettled(await askAll(seed)))
    .flatMap((result) => (result.status === "fulfilled" ? [result.value] : []))
    .map((box) => ({ ...box, isMember: members.some(({ fingerprint }) => fingerprint === box.fingerprint) }))
    .sort((one, other) => one.gateway.localeCompare(other.gateway));
  const rows = boxes.map(({ site, gateway, address, broker = "-", fingerprint, isMember }) => [
    ...[site, gateway, address, broker, fingerprint.slice(0, FINGERPRINT_CHARS)],
    isMember ? "yes" : "unproven",
  ]);
  if (json) printJson({ boxes });
  else if (rows.length === 0)
    note("No node was found. mDNS works only within one network: give a node's address with --seed.");
  else print(table(["site", "node", "address", "broker", "fingerprint", "member"], rows));
  if (!json && boxes.some(({ isMember }) => !isMember))
    note(
      "Anyone on the network can announce a node. For --find, use fingerprints that this command prints on one of your own nodes.",
    );
  return boxes.length === 0 ? 1 : 0;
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

async function askAll(seeds: readonly string[] = []): Promise<readonly Promise<FoundBox>[]> {
  const identity = createIdentity("client");
  const hints = await gatherHints({ mdns: seeds.length === 0, seeds }, systemClock());
  return hints.map((address) => askCard(address, identity));
}

async function askCard(address: string, identity: Identity): Promise<FoundBox> {
  let fingerprint = "";
  const isMember = (shown: string): boolean => {
    fingerprint = shown;
    return true;
  };
  const stream = await dial(parseAddress(address), { identity, isMember, protocol: CARD_PROTOCOL });
  const line = await lineOf(stream, systemClock()).finally(() => stream.close());
  const { site, gateway, broker } = JSON.parse(line) as BoxCard;
  // A stranger's words go to a terminal.
  const isPrintable = (text: unknown): boolean => typeof text === "string" && /^[!-~]{1,280}$/.test(text);
  if (![site, gateway, broker ?? "-"].every(isPrintable) || !isSite(site))
    throw new TardigradeError("NODE_FOREIGN", `The server at ${address} is not a Tardigrade node.`);
  return { site, gateway, broker, address, fingerprint };
}
