/**
 * `tardigrade/locks`: distributed locks with fencing tokens, on the replicated store, etcd, ZooKeeper or
 * Redis. The guide is docs/library/locks.md.
 */
import { openClient, openEtcdStore } from "../cluster/client/open-client.ts";
import type { SharedStore } from "../cluster/client/shared-store.ts";
import { KvCoordination } from "../cluster/coordination/kv-coordination.ts";
import { openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import { checkOptions } from "../core/policy/options.ts";
import { argument } from "../core/policy/policy.ts";
import { systemClock } from "../io/clock.ts";
import type { EtcdLogin, EtcdTls } from "../io/http/etcd.ts";
import { systemRandom } from "../io/random.ts";
import type { LockSeams } from "../library/locks/leased.ts";
import { Locks } from "../library/locks/locks.ts";
import { type RedisClient, redisServer } from "../library/locks/redis-server.ts";
import { Redlock } from "../library/locks/redlock.ts";
import { type ZooKeeperClient, ZooKeeperLocks } from "../library/locks/zookeeper.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { WaitOptions } from "../cluster/coordination/coordination.ts";
export type { HeldLock, Locks } from "../library/locks/locks.ts";

export interface StoreLocksOptions {
  /** The nodes' addresses as HOST:PORT, or the URLs of etcd's members. */
  readonly endpoints: readonly string[];
  /** The site's name. Each site has separate locks. The default is home. */
  readonly site?: string;
}

/** Keeps locks in the replicated store that `tardi cluster run` serves. */
export function clusterLocks(options: StoreLocksOptions): Locks {
  checkOptions("locks", options, { endpoints: "object", site: "string" });
  return storeLocks(openClient(options.endpoints), options);
}

/** Keeps locks in etcd 3.4 or later. */
export function etcdLocks(options: StoreLocksOptions & EtcdLogin & { readonly tls?: EtcdTls }): Locks {
  checkOptions("locks", options, {
    endpoints: "object",
    site: "string",
    tls: "object",
    username: "string",
    password: "string",
  });
  return storeLocks(openEtcdStore(options.endpoints, options.tls, options), options);
}

/**
 * Keeps locks in one server of Redis 5 or later. It uses your ioredis or node-redis client, and never closes
 * it.
 */
export function redisLocks(client: RedisClient): Locks {
  return new Locks(new Redlock(seams(), [redisServer(client)]));
}

/** Keeps locks on a majority of three or more independent Redis servers (Redlock). */
export function redlock(clients: readonly RedisClient[]): Locks {
  if (!Array.isArray(clients) || clients.length < 3 || new Set(clients).size < clients.length)
    throw argument(
      "locks",
      "redlock() takes clients of three or more servers; for one there is redisLocks().",
    );
  return new Locks(new Redlock(seams(), clients.map(redisServer)));
}

/**
 * Keeps locks in ZooKeeper. Pass `() => createClient(hosts, { sessionTimeout })` of node-zookeeper-client.
 * The session timeout is used in place of `ttlMs`.
 */
export function zooKeeperLocks(createClient: () => ZooKeeperClient): Locks {
  if (typeof createClient !== "function")
    throw argument(
      "locks",
      "zooKeeperLocks() takes a function that makes a client: a session that has ended needs a new one.",
    );
  return new Locks(new ZooKeeperLocks(seams(), createClient, Buffer.alloc(0)));
}

function storeLocks(kv: SharedStore, { site = "home" }: StoreLocksOptions): Locks {
  const coordination = new KvCoordination({ ...seams(), core: openCore(readCoreBytes()) }, { kv, site });
  return new Locks({
    lock: (name, options) => coordination.lock(name, options),
    close: () => coordination.close().finally(() => kv.close()),
  });
}

function seams(): LockSeams {
  return { clock: systemClock(), random: systemRandom() };
}
