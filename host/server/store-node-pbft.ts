/** PBFT on the command line: `tardi cluster keys`, and what `tardi cluster run` makes of a key. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { pbftReplica } from "../cluster/pbft/replica.ts";
import type { OpenReplica } from "../cluster/replica.ts";
import { FIXED_MEMBERS } from "../cluster/service/protocol.ts";
import { CLIENT } from "../core/pbft.ts";
import type { Network } from "../io/seams.ts";
import { createClusterKeys, REPLICA_COUNTS, readClusterKey } from "../io/tls/cluster-keys.ts";
import { print } from "../terminal/output.ts";

const refusal = (text: string): TardigradeError => new TardigradeError("ARGUMENT", text);

export function keysCommand(folder: string, { nodes }: { readonly nodes: number }): void {
  mustBeEnough(nodes);
  const files = [...createClusterKeys(nodes)].map(([name, text]) => [join(folder, name), text] as const);
  const there = files.find(([path]) => existsSync(path));
  if (there !== undefined)
    throw refusal(`${there[0]} already exists, and a cluster may depend on it. Name another folder.`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const [path, text] of files) writeFileSync(path, text, { mode: 0o600, flag: "wx" });
  print(
    `Keys for ${nodes} nodes and their clients are in ${folder}. Move each node's key to that node's ` +
      `machine only:\n\n  tardi cluster run --consensus pbft --id 1 --key ${join(folder, "node-1.key")}\n  ` +
      `tardi cluster put greeting hello --key ${join(folder, "client.key")}\n\nAnyone with client.key can ` +
      "write anything, so do not keep it on the nodes' machines.",
  );
}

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

function mustBeEnough(nodes: number): void {
  if (REPLICA_COUNTS.includes(nodes)) return;
  throw refusal(
    `PBFT needs 4 nodes to tolerate one malicious node, or 7 to tolerate two, not ${nodes}. If you ` +
      "only need to tolerate crashes, use Raft with 3.",
  );
}
