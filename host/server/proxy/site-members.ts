/**
 * Says who belongs to a proxy's site, and opens the site's store. A site that was formed by invitation has a
 * list of members. A site on etcd has none, so there the store vouches: each proxy publishes its fingerprint.
 *
 *   proxies/RUN   under a lease: a proxy's node, host and fingerprint, as JSON
 */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { SharedStore } from "../../cluster/client/shared-store.ts";
import { follow } from "../../cluster/coordination/followed.ts";
import type { Member } from "../../cluster/members/member.ts";
import type { Config } from "../../config/load.ts";
import {
  type Membership,
  membershipPath,
  openIdentity,
  readMembership,
} from "../../config/membership-file.ts";
import { changeText, watchedFile } from "../../io/access-store.ts";
import type { Clock, Dispose, Logger } from "../../io/seams.ts";
import { createIdentity, type Identity, identityOf } from "../../io/tls/identity.ts";
import { jsonOf, keepPublished, type Parts } from "../../library/proxy/discovery.ts";
import { openMemberClient } from "../site/member-client.ts";
import { addressAt, ownHost } from "../site/own-address.ts";
import { configuredAccess } from "../site/site-access.ts";

export const STORE_MS = 3_000;
const PREFIX = "proxies/";

export type ProxyMember = Pick<Member, "gateway" | "address" | "fingerprint">;

export interface SiteMembers {
  readonly site: string;
  readonly gateway: string;
  /** This node's address as HOST:PORT. Only the host is used. */
  readonly address: string;
  readonly identity: Identity;
  readonly kv: SharedStore;
  all(): readonly ProxyMember[];
  /** Present where the members are in the store. It calls `onJoined` whenever they include this one. */
  join?(parts: Parts, onJoined: () => void): Dispose;
}

export async function invitedMembers(
  data: string,
  membership: Membership,
  parts: { readonly clock: Clock; readonly logger: Logger },
): Promise<SiteMembers> {
  const { gateway, site } = membership;
  const parse = (): readonly Member[] => readMembership(data)?.members ?? [];
  const all = watchedFile({ path: membershipPath(data), parse, ...parts });
  const address = all().find((member) => member.gateway === gateway)?.address ?? "127.0.0.1:0";
  const identity = await openIdentity(data, gateway);
  return { site, gateway, address, identity, all, kv: await openMemberClient(data, membership, STORE_MS) };
}

/** Returns undefined if the configuration names no store. */
export async function storedMembers({
  site,
  data,
  mqtt,
  cluster,
  proxy,
}: Config): Promise<SiteMembers | undefined> {
  if (cluster === undefined) return undefined;
  const { gateway } = cluster;
  const isReached = proxy?.meshPort !== undefined;
  const access = configuredAccess(cluster, mqtt.url);
  const copiesHost = cluster.copies && access.copies?.listen.host;
  const address = isReached ? addressAt(proxy.meshHost ?? (copiesHost || ownHost()), 0) : "";
  // Two proxies that share a port during an upgrade must show the same key.
  const identity = isReached ? await keptIdentity(data, gateway) : createIdentity(gateway);
  const own: ProxyMember = { gateway, address, fingerprint: identity.fingerprint };
  let members: readonly ProxyMember[] = [];
  return {
    site,
    gateway,
    address,
    identity,
    kv: access.openKv(),
    all: () => members,
    join: (parts, onJoined) => {
      const stopPublishing = keepPublished(parts, PREFIX + randomUUID(), () => own);
      const stopFollowing = follow(parts, PREFIX, (entries) => {
        members = entries.map(jsonOf).filter(isMember);
        if (members.some(({ fingerprint }) => fingerprint === own.fingerprint)) onJoined();
      });
      return () => {
        stopPublishing();
        stopFollowing();
      };
    },
  };
}

function keptIdentity(data: string, name: string): Promise<Identity> {
  return changeText(join(data, "proxy-key.json"), async (found) => {
    const text = found ?? JSON.stringify(createIdentity(name));
    return { text, result: identityOf(JSON.parse(text)) };
  });
}

function isMember(found: Readonly<Record<string, unknown>>): found is ProxyMember {
  return [found.gateway, found.address, found.fingerprint].every((field) => typeof field === "string");
}
