/** Where clients are told to reach a node's embedded broker. */
import { isLoopback } from "../../api/access.ts";
import { parseAddress } from "../../cluster/address.ts";
import type { Member } from "../../cluster/members/member.ts";
import type { Config } from "../../config/load.ts";
import { addressAt } from "./own-address.ts";

/** Undefined for a broker that the other nodes' clients cannot reach. */
export function embeddedUrl({ host, port, tls }: Config["mqtt"], own: Member): string | undefined {
  const nodeHost = parseAddress(own.address).host;
  if (isLoopback(host) && !isLoopback(nodeHost)) return undefined;
  const isAny = host === "0.0.0.0" || host === "::";
  return `${tls ? "mqtts" : "mqtt"}://${addressAt(isAny ? nodeHost : host, port)}`;
}
