/** Addresses at which a node may be: by mDNS, DNS and a seed list. None is believed before it shows a key. */
import { lookup, Resolver } from "node:dns/promises";
import { parseAddress } from "../../cluster/address.ts";
import type { PeerAddress } from "../../cluster/transport/peer-transport.ts";
import { MEMBER_PORT } from "../../config/membership-file.ts";
import type { Clock } from "../../io/seams.ts";
import { addressAt } from "./own-address.ts";

/** Seeds come first, so that a flood of announcements cannot crowd them out. */
const HINTS_MAX = 64;
const DNS_MS = 2000;

export interface HintSources {
  readonly mdns: boolean;
  readonly seeds: readonly string[];
}

/** As host:port. A source that fails gives none. */
export async function gatherHints({ mdns, seeds }: HintSources, clock: Clock): Promise<readonly string[]> {
  const announced = mdns ? [import("../../io/mdns.ts").then(({ browse }) => browse(clock))] : [];
  const found = await allFound([...seeds.map(resolveSeed), ...announced]);
  return [...new Set(found.map(({ host, port }) => addressAt(host, port)))].slice(0, HINTS_MAX);
}

async function resolveSeed(seed: string): Promise<readonly PeerAddress[]> {
  if (!seed.startsWith("_"))
    return resolveHost(parseAddress(/:[0-9]+$/.test(seed) ? seed : `${seed}:${MEMBER_PORT}`));
  const records = await new Resolver({ timeout: DNS_MS, tries: 2 }).resolveSrv(seed);
  return allFound(records.slice(0, HINTS_MAX).map(({ name, port }) => resolveHost({ host: name, port })));
}

async function resolveHost({ host, port }: PeerAddress): Promise<readonly PeerAddress[]> {
  return (await lookup(host, { all: true })).map(({ address }) => ({ host: address, port }));
}

async function allFound(
  searches: readonly Promise<readonly PeerAddress[]>[],
): Promise<readonly PeerAddress[]> {
  return (await Promise.all(searches.map((search) => search.catch(() => [])))).flat();
}
