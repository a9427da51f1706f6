/** A proxy on a box of a site: the box's identity, and the services of the others. */
import { randomUUID } from "node:crypto";
import { isLoopback } from "../../api/access.ts";
import { KvCoordination } from "../../cluster/coordination/kv-coordination.ts";
import type { Member } from "../../cluster/members/member.ts";
import type { Core } from "../../core/core.ts";
import { watchedFile } from "../../io/access-store.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock, Dispose, Logger } from "../../io/seams.ts";
import { announce, followOffers, type Offer } from "../../proxy/discovery.ts";
import type { Address } from "../../proxy/instance.ts";
import type { Box } from "../../proxy/settings.ts";
import { type Judged, shareVerdicts } from "../../proxy/shared-verdicts.ts";
import { openMemberClient } from "../site/member-client.ts";
import { type Membership, membershipPath, openIdentity, readMembership } from "../site/membership-file.ts";

export interface ProxySite {
  readonly box: Box;
  /** To listen on for the other boxes. */
  readonly host: string;
  /**
   * Tells of all that is announced, again and again. Resolves at the store's first answer, or soon without.
   */
  follow(onFound: (announced: ReadonlyMap<string, readonly Address[]>) => void): Promise<void>;
  announce(port: number, services: () => readonly string[]): void;
  shareVerdicts(judged: Judged): void;
  close(): Promise<void>;
}

const STORE_MS = 3_000;

export async function openSite(
  data: string,
  membership: Membership,
  { core, clock, logger }: { readonly core: Core; readonly clock: Clock; readonly logger: Logger },
): Promise<ProxySite> {
  const { gateway, site } = membership;
  const parse = (): readonly Member[] => readMembership(data)?.members ?? [];
  const members = watchedFile({ path: membershipPath(data), parse, clock, logger });
  const own = hostOf(members().find((member) => member.gateway === gateway)?.address ?? "127.0.0.1:0");
  const identity = await openIdentity(data, gateway);
  const kv = await openMemberClient(data, membership, STORE_MS);
  const coordination = new KvCoordination({ core, clock, random: systemRandom() }, { kv, site });
  const parts = { coordination, clock };
  const stops: Dispose[] = [];
  let isClosed = false;
  return {
    box: {
      identity,
      isMember: (shown) => members().some(({ fingerprint }) => fingerprint === shown),
    },
    host: isLoopback(own) ? own.replaceAll(/[[\]]/g, "") : own.startsWith("[") ? "::" : "0.0.0.0",
    follow: (onFound) =>
      new Promise((resolve) => {
        let offers: readonly Offer[] = [];
        const tell = (): void => onFound(addressesOf(offers, members()));
        const stopFollowing = followOffers(parts, (found) => {
          offers = found;
          tell();
          resolve();
        });
        // Boxes join and move, too.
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

function addressesOf(offers: readonly Offer[], members: readonly Member[]): Map<string, Address[]> {
  const found = new Map<string, Address[]>();
  for (const { box, port, services } of offers) {
    const member = members.find(({ gateway }) => gateway === box);
    if (member === undefined) continue;
    const address = { url: `https://${hostOf(member.address)}:${port}`, fingerprint: member.fingerprint };
    for (const name of services)
      found.set(name, [...(found.get(name) ?? []).filter(({ url }) => url !== address.url), address]);
  }
  return found;
}

function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(":"));
}
