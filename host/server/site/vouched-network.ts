/**
 * Mutual TLS between gateways that share a store, and have no list of members. The store vouches for them: whoever can
 * write to it can change the site's settings anyway.
 *
 *   keys/<name>   the fingerprint of the key that the gateway has made at its start
 */
import type { Coordination } from "../../cluster/coordination/coordination.ts";
import { follow, untilDone } from "../../cluster/coordination/followed.ts";
import type { Clock, Logger, Network } from "../../io/seams.ts";
import { createIdentity } from "../../io/tls/identity.ts";
import { MemberPort } from "../../io/tls/member-port.ts";

export const KEYS_PREFIX = "keys/";

interface VouchedOptions {
  readonly coordination: Coordination;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly gateway: string;
  readonly port: number;
}

/** Rejects with PORT_IN_USE. */
export async function openVouchedNetwork(
  options: VouchedOptions,
): Promise<{ readonly network: Network; close(): Promise<void> }> {
  const { coordination, clock, logger, gateway, port } = options;
  const identity = createIdentity(gateway);
  let vouched: ReadonlySet<string> = new Set();
  const members = await MemberPort.open({ identity, isMember: (shown) => vouched.has(shown), port, logger });
  const stopPublishing = untilDone(clock, () =>
    coordination.put(KEYS_PREFIX + gateway, new TextEncoder().encode(identity.fingerprint)),
  );
  const stopFollowing = follow(options, KEYS_PREFIX, (entries) => {
    vouched = new Set(entries.map(({ value }) => new TextDecoder().decode(value)));
    members.review();
  });
  return {
    network: members.network("tardigrade-copies"),
    close: () => {
      stopPublishing();
      stopFollowing();
      return members.close();
    },
  };
}
