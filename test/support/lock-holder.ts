/** Locks of each kind; as a program, it holds one until it is lost. */
import { clusterLocks, etcdLocks, redisLocks, redlock, zooKeeperLocks } from "../../host/exports/locks.ts";

export type LockKind = "redis" | "redlock" | "etcd" | "cluster" | "zookeeper";

export async function openLocks(kind: LockKind, endpoints: readonly string[], sessionTimeout: number) {
  const connect = async (address: string) =>
    new (await import("ioredis")).Redis(`redis://${address}`, { maxRetriesPerRequest: 0 }).on(
      "error",
      () => undefined,
    );
  const clients = kind.startsWith("red") ? await Promise.all(endpoints.map(connect)) : [];
  const locks = await {
    redis: () => redisLocks(clients[0] as (typeof clients)[0]),
    redlock: () => redlock(clients),
    etcd: () => etcdLocks({ endpoints }),
    cluster: () => clusterLocks({ endpoints }),
    zookeeper: async () => {
      const { createClient } = await import("node-zookeeper-client");
      return zooKeeperLocks(() => createClient(endpoints.join(), { sessionTimeout }));
    },
  }[kind]();
  return {
    locks,
    [Symbol.asyncDispose]: () => locks.close().finally(() => clients.map((client) => client.disconnect())),
  };
}

if (import.meta.main) {
  const { locks } = await openLocks(process.argv[2] as LockKind, process.argv.slice(3), 4000);
  const lock = await locks.acquire("Pumpe/../ä", { ttlMs: 4000 });
  console.log(JSON.stringify({ type: "held", token: lock.token }));
  const { now } = Date;
  Date.now = () => now() + (Math.floor(performance.now() / 1000) % 2 ? 1 : -1) * 86_400_000;
  process.stdin.resume().on("end", () => process.exit());
  lock.signal.addEventListener("abort", async () => {
    const { isHeld } = lock;
    await lock.release();
    console.log(JSON.stringify({ type: "lost", code: lock.signal.reason.code, isHeld }));
  });
}
