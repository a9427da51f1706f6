/** A client of the site's store for commands on a node: it shows the node's own certificate. */
import type { KvClient } from "../../cluster/client/kv-client.ts";
import { openClient } from "../../cluster/client/open-client.ts";
import { type Membership, openIdentity } from "../../config/membership-file.ts";
import { memberNetwork } from "../../io/tls/member-port.ts";
import type { Machine } from "../machine/machine.ts";
import { addressAt, loopbackHostOf } from "./own-address.ts";

/** `timeoutMs`: a gateway that was alone has to begin anew first. */
export async function openMemberClient(
  data: string,
  membership: Membership,
  timeoutMs = 30_000,
  machine: Partial<Pick<Machine, "clock" | "random" | "tls">> = {},
): Promise<KvClient> {
  const { gateway, port, members } = membership;
  const identity = await openIdentity(data, gateway);
  const known = new Set(members.map(({ fingerprint }) => fingerprint));
  const network = memberNetwork(
    { identity, tls: machine.tls, isMember: (fingerprint) => known.has(fingerprint) },
    "tardigrade-store",
  );
  const others = members.filter((member) => member.gateway !== gateway);
  return openClient(
    [addressAt(loopbackHostOf(membership) ?? "127.0.0.1", port), ...others.map(({ address }) => address)],
    timeoutMs,
    network,
    machine,
  );
}
