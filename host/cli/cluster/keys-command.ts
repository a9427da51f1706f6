/** `tardi cluster keys`: writes the keys of a cluster that runs PBFT. */
import { join } from "node:path";
import { writeClusterKeys } from "../../server/store-keys.ts";
import { print } from "../../terminal/output.ts";

export function keysCommand(folder: string, { nodes }: { readonly nodes: number }): void {
  writeClusterKeys(folder, nodes);
  print(
    `Keys for ${nodes} nodes and their clients are in ${folder}. Move each node's key to that node's ` +
      `machine only:\n\n  tardi cluster run --consensus pbft --id 1 --key ${join(folder, "node-1.key")}\n  ` +
      `tardi cluster put greeting hello --key ${join(folder, "client.key")}\n\nAnyone with client.key can ` +
      "write anything, so do not keep it on the nodes' machines.",
  );
}
