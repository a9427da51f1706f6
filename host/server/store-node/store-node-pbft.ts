/** Makes the PBFT replica and the authenticated networks of a node from the node's key file. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { OpenReplica } from "../../cluster/replica.ts";
import { FIXED_MEMBERS } from "../../cluster/service/protocol.ts";
import { CLIENT } from "../../core/pbft.ts";
import type { Network } from "../../io/seams.ts";
import { REPLICA_COUNTS, readClusterKey } from "../../io/tls/cluster-keys.ts";
import { pbftReplica } from "../../library/pbft/replica.ts";

export const refusal = (text: string): TardigradeError => new TardigradeError("ARGUMENT", text);

/** Throws ARGUMENT, FILE_UNREADABLE. */
export function pbftParts(options: {
  readonly id: number;
  readonly nodes: ReadonlyMap<number, unknown>;
  readonly join: boolean;
  readonly key?: string;
}): { readonly replica: OpenReplica; readonly network: Network; readonly clientNetwork: Network } {
  const { id, nodes, key } = options;
  if (options.join) throw refusal(FIXED_MEMBERS);
  mustBeEnough(nodes.size);
  if (key === undefined)
    throw refusal(
      `With PBFT each node needs its key. Make them once with \`tardi cluster keys keys\`, and add --key keys/node-${id}.key.`,
    );
  const { signer, network } = readClusterKey(key);
  if (signer.replicas !== nodes.size || [...nodes.keys()].some((node) => node > signer.replicas))
    throw refusal(`The keys are for nodes 1 to ${signer.replicas}; list exactly those nodes with --node.`);
  if (signer.id !== id) {
    const whose = signer.id === CLIENT ? "the clients" : `node ${signer.id}`;
    throw refusal(`${key} is the key of ${whose}; node ${id} needs node-${id}.key.`);
  }
  return { replica: pbftReplica({ signer }), network: network("nodes"), clientNetwork: network("clients") };
}

export function mustBeEnough(nodes: number): void {
  if (REPLICA_COUNTS.includes(nodes)) return;
  throw refusal(
    `PBFT needs 4 nodes to tolerate one malicious node, or 7 to tolerate two, not ${nodes}. If you ` +
      "only need to tolerate crashes, use Raft with 3.",
  );
}
