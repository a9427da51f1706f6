/** What a node calls itself where nobody has said. */
import { hostname, networkInterfaces } from "node:os";
import { requestError } from "../../../protocols/error.ts";
import { parseAddress } from "../../cluster/address.ts";
import { isLoopback } from "../../cluster/transport/loopback.ts";
import type { Membership } from "../../config/membership-file.ts";

export function addressAt(host: string, port: number): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/**
 * Returns the only address on which a node listens for the others, if they are all on its machine. Otherwise
 * it listens on all addresses, because its own may change, or may be that of a router.
 */
export function loopbackHostOf({ host, gateway, members }: Membership): string | undefined {
  if (host !== undefined) return isLoopback(host) ? host : undefined;
  const hosts = new Map(members.map((one) => [one.gateway, parseAddress(one.address).host]));
  return hosts.values().every(isLoopback) ? hosts.get(gateway) : undefined;
}

/** The machine's, as far as it is a name of a gateway. */
export function ownName(): string {
  const name = hostname()
    .split(".")[0]
    ?.replaceAll(/[^a-zA-Z0-9_-]/g, "-")
    .replace(/^[^a-zA-Z0-9]+/, "")
    .slice(0, 63);
  return name || "gateway";
}

/** The address by which others most likely reach this machine. Throws REQUEST_INVALID where it has none. */
export function ownHost(): string {
  const found = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ internal, address }) => !internal && !address.startsWith("fe80:"))
      .map(({ address, family }) => ({
        address,
        rank: (isVirtual(name) ? 2 : 0) + (family === "IPv4" ? 0 : 1),
      })),
  );
  const [best] = found.sort((one, other) => one.rank - other.rank);
  if (best !== undefined) return best.address;
  throw requestError("This machine has no address that other nodes can reach: give one with --host.");
}

/** Of containers and tunnels. */
function isVirtual(name: string): boolean {
  return /^(?:docker|br-|veth|virbr|tun|tap|wg|zt|tailscale)/.test(name);
}
