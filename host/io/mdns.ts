/**
 * Nodes as a DNS-SD service (RFC 6763) over multicast DNS (RFC 6762), on IPv4. Anybody on the network can
 * say anything here: what is heard is a hint.
 */

import multicastDns from "multicast-dns";
import { ownAddresses } from "./machine/own-addresses.ts";
import type { Clock } from "./seams.ts";

const SERVICE = "_tardigrade._tcp.local";
const ALL_SERVICES = "_services._dns-sd._udp.local";
const TTL_S = 120;
/** RFC 6762, section 6: a record is multicast at most once a second. */
const ANSWER_GAP_MS = 1000;
const BROWSE_MS = 1500;
/** Further answers are passed over. */
const FOUND_MAX = 64;

type Records = multicastDns.ResponseOutgoingPacket["answers"];
type Address = { readonly host: string; readonly port: number };

export interface Announcement {
  readonly site: string;
  readonly gateway: string;
  readonly fingerprint: string;
  readonly port: number;
}

/** Answers until the returned function is called, which says goodbye. */
export function announce(
  node: Announcement,
  clock: Clock,
  onError: (error: Error) => void,
): () => Promise<void> {
  const socket = multicastDns();
  const names = new Set(recordsOf(node, TTL_S).map(({ name }) => name)).add(`${labelOf(node)}.local`);
  let [isDue, answeredMs] = [false, Number.NEGATIVE_INFINITY];
  const answer = (): void => {
    [isDue, answeredMs] = [false, clock.monotonicMs()];
    socket.respond({ answers: recordsOf(node, TTL_S) });
  };
  socket.on("error", onError);
  socket.on("query", ({ questions = [] }) => {
    if (isDue || !questions.some(({ name }) => names.has(name.toLowerCase()))) return;
    isDue = true;
    clock.alarm(Math.max(0, answeredMs + ANSWER_GAP_MS - clock.monotonicMs()), answer, { background: true });
  });
  answer();
  return () =>
    new Promise((resolve) => {
      const answers = recordsOf(node, 0).filter(({ name }) => name !== ALL_SERVICES);
      socket.respond({ answers }, () => socket.destroy(resolve));
    });
}

/** Those that answer; none where there is no multicast. */
export async function browse(clock: Clock): Promise<readonly Address[]> {
  const socket = multicastDns();
  const found = new Map<string, Address>();
  socket.on("error", () => undefined);
  // The sender's address, not one that it names: that is the one of its several which is reached from here.
  socket.on("response", ({ answers = [], additionals = [] }, { address: host }) => {
    for (const record of [...answers, ...additionals])
      if (record.type === "SRV" && record.name.endsWith(`.${SERVICE}`) && found.size < FOUND_MAX)
        found.set(`${host}:${record.data.port}`, { host, port: record.data.port });
  });
  socket.query(SERVICE, "PTR");
  await new Promise<void>((resolve) => clock.alarm(BROWSE_MS, resolve));
  socket.destroy();
  return [...found.values()];
}

/** The key makes it unique, so there is no need to probe for conflicts. */
function labelOf({ gateway, fingerprint }: Announcement): string {
  const unique = Buffer.from(fingerprint, "base64url").toString("hex", 0, 6);
  return `${gateway.slice(0, 50).replaceAll(".", "-").toLowerCase()}-${unique}`;
}

function recordsOf(node: Announcement, ttl: number): Records {
  const [instance, target] = [`${labelOf(node)}.${SERVICE}`, `${labelOf(node)}.local`];
  const addresses = ownAddresses().filter(({ family, internal }) => family === "IPv4" && !internal);
  return [
    { type: "PTR", name: ALL_SERVICES, ttl, data: SERVICE },
    { type: "PTR", name: SERVICE, ttl, data: instance },
    { type: "SRV", name: instance, ttl, flush: true, data: { target, port: node.port } },
    { type: "TXT", name: instance, ttl, flush: true, data: [`site=${node.site}`, `box=${node.gateway}`] },
    ...addresses.map(({ address }) => ({
      type: "A" as const,
      name: target,
      ttl,
      flush: true,
      data: address,
    })),
  ];
}
