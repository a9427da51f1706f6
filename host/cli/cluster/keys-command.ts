/** `tardi cluster keys`: writes the keys of a cluster that runs PBFT. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClusterKeys } from "../../io/tls/cluster-keys.ts";
import { mustBeEnough, refusal } from "../../server/store-node-pbft.ts";
import { print } from "../../terminal/output.ts";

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
