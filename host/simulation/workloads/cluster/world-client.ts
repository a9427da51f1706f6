/** The shipped client as a world needs it: it asks one node, or with a signer all of them. */
import { KvClient } from "../../../cluster/client/kv-client.ts";
import type { RequestsOptions } from "../../../cluster/client/requests.ts";
import type { Signer } from "../../../core/pbft.ts";
import { QuorumRequests } from "../../../library/pbft/quorum-requests.ts";
import type { SeededRandom } from "../../machine/random.ts";

export function worldClient(
  signer: Signer | undefined,
  random: SeededRandom,
  options: RequestsOptions,
): KvClient {
  if (signer === undefined) return new KvClient(options);
  return new KvClient(new QuorumRequests({ ...options, signer, random: random.fork("nonces") }));
}
