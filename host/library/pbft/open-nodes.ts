/** Opens a client for a cluster that may run PBFT. */

import { KvClient } from "../../cluster/client/kv-client.ts";
import { openClient } from "../../cluster/client/open-client.ts";
import { streamChannels } from "../../cluster/client/stream-channel.ts";
import { systemClock } from "../../io/clock.ts";
import { systemRandom } from "../../io/random.ts";
import { readClusterKey } from "../../io/tls/cluster-keys.ts";
import { QuorumRequests } from "./quorum-requests.ts";

/**
 * With the file of a client key, the cluster runs PBFT and `endpoints` are those of all its nodes. Throws
 * FILE_UNREADABLE, ARGUMENT.
 */
export function openNodes(
  endpoints: readonly string[],
  keyFile: string | undefined,
  timeoutMs = 10_000,
): KvClient {
  if (keyFile === undefined) return openClient(endpoints, timeoutMs);
  const { signer, network } = readClusterKey(keyFile);
  return new KvClient(
    new QuorumRequests({
      ...{ endpoints, timeoutMs, signer, clock: systemClock(), random: systemRandom() },
      open: streamChannels(network("nodes")),
    }),
  );
}
