/** What a node calls itself where nobody has said. */
import { hostname, networkInterfaces } from "node:os";
import { requestError } from "../../../protocols/error.ts";

export function addressAt(host: string, port: number): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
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
