/** `tardi cluster keys`: writes the keys of a cluster that runs PBFT. */
import { join } from "node:path";
import { writeClusterKeys } from "../../server/store-node/store-keys.ts";
import { nextStep } from "../../terminal/next-step.ts";
import { print } from "../../terminal/output.ts";

export function keysCommand(folder: string, { nodes }: { readonly nodes: number }): void {
  writeClusterKeys(folder, nodes);
  const ids = Array.from({ length: nodes }, (_, at) => at + 1);
  // Without --node, a PBFT cluster has four nodes.
  const members =
    nodes === 4 ? [] : ids.map((id) => `--node ${id}=127.0.0.1:${7100 + id}/127.0.0.1:${7200 + id}`);
  print(
    `Keys for ${nodes} nodes and their clients are in ${folder}. Move each node's key to that node's ` +
      "machine only. To try the cluster on this machine, run each line in a terminal of its own:\n",
  );
  for (const id of ids) {
    const key = join(folder, `node-${id}.key`);
    const run = nextStep`tardi cluster run --consensus pbft --id ${id} --key ${key}`;
    print(`  ${[run, ...members].join(" ")}`);
  }
  const endpoints = nodes === 4 ? [] : ids.map((id) => `--endpoint 127.0.0.1:${7200 + id}`);
  const put = nextStep`tardi cluster put greeting hello --key ${join(folder, "client.key")}`;
  print(`  ${[put, ...endpoints].join(" ")}\n`);
  print("Anyone with client.key can write anything, so do not keep it on the nodes' machines.");
}
