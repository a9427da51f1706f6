/** Writes the key files of a cluster that runs PBFT. It overwrites none. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClusterKeys } from "../../io/tls/cluster-keys.ts";
import { mustBeEnough, refusal } from "./store-node-pbft.ts";

export function writeClusterKeys(folder: string, nodes: number): void {
  mustBeEnough(nodes);
  const files = [...createClusterKeys(nodes)].map(([name, text]) => [join(folder, name), text] as const);
  const there = files.find(([path]) => existsSync(path));
  if (there !== undefined)
    throw refusal(`${there[0]} already exists, and a cluster may depend on it. Name another folder.`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const [path, text] of files) writeFileSync(path, text, { mode: 0o600, flag: "wx" });
}
