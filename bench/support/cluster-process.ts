/**
 * Three nodes of ours, or four with PBFT, as users run them (`tardi cluster run`): real disk, LMDB, TCP on
 * loopback, in processes of their own.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { openClient } from "../../host/cluster/client/open-client.ts";
import { freePorts } from "../../host/io/free-ports.ts";
import type { Network } from "../../host/io/seams.ts";
import { createClusterKeys, readClusterKey } from "../../host/io/tls/cluster-keys.ts";
import { Child, SOURCE_CLI } from "./child.ts";
import { type Cluster, leaderOf } from "./etcd.ts";

const STATUS_MS = 2000;

export interface ClusterProcessOptions {
  readonly folder: string;
  /** The command line program: from source by default. */
  readonly cli?: string;
  /** For node, such as --cpu-prof. */
  readonly nodeArgs?: readonly string[];
  readonly electionMs?: number;
  readonly heartbeatMs?: number;
  readonly consensus?: string;
}

export async function startCluster(options: ClusterProcessOptions): Promise<Cluster> {
  const { folder, cli = SOURCE_CLI, nodeArgs = [], electionMs = 1000, heartbeatMs = 100 } = options;
  const isPbft = options.consensus === "pbft";
  const count = isPbft ? 4 : 3;
  if (isPbft) for (const [name, text] of createClusterKeys(count)) writeFileSync(join(folder, name), text);
  const key = isPbft ? join(folder, "client.key") : undefined;
  const network = key === undefined ? undefined : readClusterKey(key).network("nodes");
  const ports = await freePorts(2 * count);
  const clients = ports.slice(count);
  const nodes = clients.flatMap((port, at) => [
    "--node",
    `${at + 1}=127.0.0.1:${ports[at]}/127.0.0.1:${port}`,
  ]);
  const node = (at: number): Child =>
    Child.node(`node ${at + 1}`, [
      ...nodeArgs,
      cli,
      ...["cluster", "run", "--id", `${at + 1}`, "--data", join(folder, `node-${at + 1}`)],
      ...nodes,
      ...(options.consensus === undefined ? [] : ["--consensus", options.consensus]),
      ...(isPbft ? ["--key", join(folder, `node-${at + 1}.key`)] : []),
      ...["--election-ms", `${electionMs}`, "--heartbeat-ms", `${heartbeatMs}`],
      ...["--log-level", "error", "--announce"],
    ]);
  const children = clients.map((_, at) => node(at));
  await Promise.all(children.map((child) => child.next("ready")));
  return {
    ...{ children, ports: clients, leader: () => leaderOf(clients, (port) => leads(port, network)) },
    ...(key === undefined ? {} : { quorum: { key, ports: clients } }),
    kill: async (at) => children[at]?.kill(),
    start: async (at) => {
      children[at] = node(at);
      await children[at].next("ready");
    },
  };
}

async function leads(port: number, network: Network | undefined): Promise<boolean> {
  const client = openClient([`127.0.0.1:${port}`], STATUS_MS, network);
  try {
    return (await client.status()).role === "leader";
  } finally {
    client.close();
  }
}
