/** A proxy on a node of a site: the node's identity, and the services of the others. */
import { randomUUID } from "node:crypto";
import { isLoopback } from "../../api/access.ts";
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import type { Core } from "../../core/core.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import { announce, followOffers, type Offer, type Registration } from "../../library/proxy/discovery.ts";
import type { Address } from "../../library/proxy/instance.ts";
import type { ProxyNode } from "../../library/proxy/settings.ts";
import { type Judged, shareVerdicts } from "../../library/proxy/shared-verdicts.ts";
import { type ProxyMember, type SiteMembers, STORE_MS } from "./site-members.ts";

export interface ProxySite {
  readonly node: ProxyNode;
  /** To listen on for the other nodes. */
  readonly host: string;
  /**
   * Tells of all that is announced, again and again. Resolves at the store's first answer, or soon without.
   */
  follow(onFound: (announced: ReadonlyMap<string, readonly Address[]>) => void): Promise<void>;
  announce(port: number, services: () => readonly string[]): void;
  shareVerdicts(judged: Judged): void;
  close(): Promise<void>;
}

const JOIN_MS = 1_000;

export function openSite(
  members: SiteMembers,
  { core, clock }: { readonly core: Core; readonly clock: Clock },
): ProxySite {
  const { gateway, site, identity, kv } = members;
  const own = hostOf(members.address);
  const coordination = new KvCoordination({ core, clock, random: systemRandom() }, { kv, site });
  const parts = { coordination, clock };
  const stops: Dispose[] = [];
  let isClosed = false;
  return {
    node: {
      identity,
      isMember: (shown) => members.all().some(({ fingerprint }) => fingerprint === shown),
      ...(members.join && { joinMs: JOIN_MS }),
    },
    host: isLoopback(own) ? own.replaceAll(/[[\]]/g, "") : own.startsWith("[") ? "::" : "0.0.0.0",
    follow: (onFound) =>
      new Promise((resolve) => {
        let offers: readonly (Offer | Registration)[] | undefined;
        let isJoined = members.join === undefined;
        const tell = (): void => {
          onFound(addressesOf(offers ?? [], members));
          if (offers !== undefined && isJoined) resolve();
        };
        const stopFollowing = followOffers(parts, (found) => {
          offers = found;
          tell();
        });
        const leave = members.join?.(parts, () => {
          isJoined = true;
          tell();
        });
        if (leave !== undefined) stops.push(leave);
        // Nodes join and move, too.
        const timer = setInterval(tell, 1000).unref();
        stops.push(stopFollowing, () => clearInterval(timer), clock.alarm(STORE_MS, resolve));
      }),
    announce: (port, services) =>
      void stops.push(announce(parts, randomUUID(), () => ({ box: gateway, port, services: services() }))),
    shareVerdicts: (judged) => void stops.push(shareVerdicts(parts, randomUUID(), judged)),
    close: async () => {
      if (isClosed) return;
      isClosed = true;
      for (const stop of stops) stop();
      await coordination.close();
      kv.close();
    },
  };
}

function addressesOf(
  offers: readonly (Offer | Registration)[],
  members: SiteMembers,
): Map<string, Address[]> {
  // Where a list of members vouches for nodes, an entry in the store alone must not attract requests.
  const isStoreTrusted = members.join !== undefined;
  const found = new Map<string, Address[]>();
  for (const offer of offers) {
    const address =
      "url" in offer
        ? isStoreTrusted
          ? { url: offer.url }
          : undefined
        : nodeAddressOf(offer, members.all());
    if (address === undefined) continue;
    for (const name of offer.services)
      found.set(name, [...(found.get(name) ?? []).filter(({ url }) => url !== address.url), address]);
  }
  return found;
}

function nodeAddressOf({ box: node, port }: Offer, members: readonly ProxyMember[]): Address | undefined {
  const member = members.find(({ gateway, address }) => gateway === node && address !== "");
  const url = `https://${hostOf(member?.address ?? "")}:${port}`;
  return member && URL.canParse(url) ? { url, fingerprint: member.fingerprint } : undefined;
}

function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(":"));
}
