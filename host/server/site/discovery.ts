/** Lets a node be found, and find the others when they are not where they were. */

import { isLoopback } from "../../api/access.ts";
import { parseAddress } from "../../cluster/address.ts";
import { Locator } from "../../cluster/members/locator.ts";
import type { Member } from "../../cluster/members/member.ts";
import { onBeat } from "../../io/beat.ts";
import type { Logger } from "../../io/seams.ts";
import type { Identity } from "../../io/tls/identity.ts";
import type { MemberPort } from "../../io/tls/member-port.ts";
import type { Machine } from "../machine/machine.ts";
import { gatherHints, type HintSources } from "./address-hints.ts";
import type { NodeCard } from "./find-nodes.ts";
import { addressAt } from "./own-address.ts";

const LOOK_MS = 2000;

export interface DiscoveryParts {
  readonly site: string;
  readonly identity: Identity;
  /** Where this machine reaches the port. */
  readonly localAddress: string;
  readonly own: () => Member;
  readonly members: () => readonly Member[];
  readonly sources: HintSources | undefined;
  readonly brokerUrl: () => string | undefined;
  readonly machine: Machine;
  readonly logger: Logger;
}

/** Resolves with what ends the announcement. */
export async function openDiscovery(port: MemberPort, parts: DiscoveryParts): Promise<() => Promise<void>> {
  const { site, identity, own, members, sources, brokerUrl, machine, logger } = parts;
  const { clock, random } = machine;
  const { gateway, fingerprint, address } = own();
  const mdns =
    sources?.mdns !== false && machine.addresses().length > 0 && !isLoopback(parseAddress(address).host);
  // So it is enough that one of two nodes finds the other.
  const callers = (): string[] =>
    members().flatMap((member) => {
      const host = port.callers.get(member.fingerprint);
      return host === undefined ? [] : [addressAt(host, parseAddress(member.address).port)];
    });
  const locator = new Locator({
    members,
    clock,
    logger,
    random,
    self: { fingerprint, address: parts.localAddress },
    hints: async () => [...(await gatherHints({ mdns, seeds: sources?.seeds ?? [] }, clock)), ...callers()],
    probe: (at) => fingerprintAt(at, identity, machine),
    onMoved: (found) =>
      port.endWhere(
        (ends) => ends.fingerprint === found.fingerprint && ends.remote !== parseAddress(found.address).host,
      ),
  });
  port.locate = (wanted, connect) =>
    locator.connect(addressAt(wanted.host, wanted.port), (at, key) => connect(parseAddress(at), key));
  port.card = (): string => JSON.stringify({ site, gateway, broker: brokerUrl() } satisfies NodeCard);
  const stop = onBeat(LOOK_MS, clock, () => endOrphans(port, machine.addresses()));
  if (!mdns) return async () => stop();
  const { announce } = await import("../../io/mdns.ts");
  const goodbye = announce({ site, gateway, fingerprint, port: port.port }, clock, (error) =>
    logger.warn("this node cannot be announced by mDNS; free UDP port 5353, or set discovery.seeds", {
      error,
    }),
  );
  return () => {
    stop();
    return goodbye();
  };
}

/** Connections from an address that this machine no longer has. */
function endOrphans(port: MemberPort, own: readonly string[]): void {
  if (own.length > 0) port.endWhere(({ local }) => !own.includes(local.replace(/%.*/, "")));
}

async function fingerprintAt(address: string, identity: Identity, { tls }: Machine): Promise<string> {
  // The handshake is enough, so nothing is sent.
  const { stream, fingerprint } = await tls.connect(parseAddress(address), identity, "tardigrade-status");
  stream.close();
  return fingerprint;
}
