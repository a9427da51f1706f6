/** To acquire and release a lock that nobody else wants, beside the usual client of the same server. */
import { promisify } from "node:util";
import { Etcd3 } from "etcd3";
import { Redis } from "ioredis";
import zookeeper from "node-zookeeper-client";
import Redlock from "redlock";
import {
  clusterLocks,
  etcdLocks,
  type Locks,
  redisLocks,
  redlock,
  zooKeeperLocks,
} from "../../host/exports/locks.ts";
import { freePorts } from "../../host/io/free-ports.ts";
import type { Child } from "../support/child.ts";
import { startCluster } from "../support/cluster-process.ts";
import { etcdBinary, startEtcd } from "../support/etcd.ts";
import { hex, interleave, median, type SuiteOptions, scaled, versionOf } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { startRedis, startZooKeeper } from "./servers.ts";

/** Ours takes at most 1.1 times as long. */
const GOAL = 0.91;

interface Comparison {
  readonly ours: Locks;
  readonly peer: string;
  readonly theirs: () => Promise<unknown>;
  readonly turns: number;
}

export async function lockRows(options: SuiteOptions): Promise<BenchRow[]> {
  const { folder } = options;
  await using closers = new AsyncDisposableStack();
  const keep = (...children: readonly Child[]): void =>
    closers.defer(async () => void (await Promise.all(children.map((one) => one.kill()))));
  const [zooPort = 0, ...ports] = await freePorts(4);
  const rows: BenchRow[] = [];

  keep(...(await Promise.all(ports.map((port) => startRedis(folder, port)))));
  const clients = ports.map((port) =>
    closers.adopt(new Redis(port, "127.0.0.1"), (client) => client.disconnect()),
  );
  for (const [name, ours, native] of [
    ["Redis", redisLocks(clients[0] as Redis), new Redlock(clients.slice(0, 1))],
    ["Redlock on three", redlock(clients), new Redlock(clients)],
  ] as const) {
    const theirs = async (): Promise<void> => (await native.lock("theirs", 10_000)).unlock();
    rows.push(await compare(name, { ours, theirs, peer: "redlock", turns: 1500 }, options));
  }

  keep(await startZooKeeper(folder, zooPort));
  const createClient = (): zookeeper.Client => zookeeper.createClient(`127.0.0.1:${zooPort}`);
  const recipe = await recipeOn(closers.adopt(createClient(), (client) => client.close()));
  rows.push(
    await compare(
      "ZooKeeper",
      { ours: zooKeeperLocks(createClient), theirs: recipe, peer: "node-zookeeper-client", turns: 200 },
      options,
    ),
  );

  const etcd = await startEtcd(folder, etcdBinary());
  keep(...etcd.children);
  const endpoints = [`http://127.0.0.1:${await etcd.leader()}`];
  const native = closers.adopt(new Etcd3({ hosts: endpoints }), (client) => client.close());
  const beside = {
    peer: "etcd3",
    turns: 50,
    theirs: async () => (await native.lock("theirs").acquire()).release(),
  };
  rows.push(await compare("etcd", { ...beside, ours: etcdLocks({ endpoints }) }, options));

  const cluster = await startCluster(options);
  keep(...cluster.children);
  rows.push(
    await compare(
      "the site's store, beside etcd",
      { ...beside, ours: clusterLocks({ endpoints: [`127.0.0.1:${await cluster.leader()}`] }) },
      options,
    ),
  );
  return rows;
}

/** The client has no lock: these are the three calls of ZooKeeper's recipe. */
async function recipeOn(client: zookeeper.Client): Promise<() => Promise<void>> {
  const call = <T>(name: "mkdirp" | "create" | "getChildren" | "remove", ...args: unknown[]): Promise<T> =>
    Reflect.apply(promisify(client[name]), client, args);
  client.connect();
  await call("mkdirp", "/theirs");
  return async () => {
    const path = await call<string>("create", "/theirs/lock-", zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL);
    await call("getChildren", "/theirs");
    await call("remove", path);
  };
}

async function compare(
  name: string,
  { ours, theirs, peer, turns }: Comparison,
  { rounds, scale, say }: SuiteOptions,
): Promise<BenchRow> {
  say(`locks of ${name}`);
  const timed = (turn: () => Promise<unknown>) => async (): Promise<number> => {
    const beganMs = performance.now();
    await turn();
    return performance.now() - beganMs;
  };
  const count = rounds * scaled(turns, scale);
  const times = await interleave(count, {
    ours: timed(async () => (await ours.acquire("ours")).release()),
    theirs: timed(theirs),
  });
  await ours.close();
  return benchRow({
    ...{
      claim: `acquire and release: ${name}`,
      unit: "ms",
      better: "less",
      goal: GOAL,
      checksum: hex(count),
      note: "",
    },
    ours: median(times.get("ours") ?? []),
    peer: { name: peer, version: versionOf(peer), value: median(times.get("theirs") ?? []) },
  });
}
