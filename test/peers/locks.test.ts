// @needs etcd redis
/** One suite for the locks of every real server. ZooKeeper, which brings Java along, is for the hunt. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { afterAll, describe, expect, test } from "vitest";
import { Child } from "../../bench/support/child.ts";
import { installZooKeeper, startRedis, startZooKeeper } from "../../bench/transactions/servers.ts";
import { redisLocks, redlock } from "../../host/exports/locks.ts";
import { freePort, freePorts } from "../../host/io/free-ports.ts";
import { startEtcd } from "../../host/simulation/workloads/demo/etcd-processes.ts";
import { type LockKind, openLocks } from "../support/lock-holder.ts";
import { ROOT, run, running } from "../support/processes.ts";
import { WITH_SLOW } from "../support/slow.ts";

// The tests run at the same time, so an installation inside one would make the others' requests time out.
if (WITH_SLOW) installZooKeeper();

const folder = mkdtempSync(join(tmpdir(), "tardigrade-locks-"));
const children: { kill(signal: "SIGKILL"): unknown }[] = [];
afterAll(async () => {
  await Promise.all(children.map((child) => child.kill("SIGKILL")));
  rmSync(folder, { recursive: true, maxRetries: 5 });
});

async function started(count: number, start: typeof startRedis) {
  const ports = await freePorts(count);
  children.push(...(await Promise.all(ports.map((port) => start(folder, port)))));
  return ports.map((port) => `127.0.0.1:${port}`);
}

const SERVERS: Partial<Record<LockKind, () => Promise<readonly string[]>>> = {
  redis: () => started(1, startRedis),
  // The third is dead.
  redlock: async () => [...(await started(2, startRedis)), `127.0.0.1:${await freePort()}`],
  etcd: async () => {
    const { members, endpoints, ready } = await startEtcd(folder, 1);
    children.push(...members.map(({ process }) => process));
    return ready.then(() => endpoints);
  },
  cluster: async () => {
    const [peer, client] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
    children.push(
      await running(
        [
          "cluster",
          "run",
          "--id",
          "1",
          "--node",
          `1=${peer}/${client}`,
          "--data",
          "node",
          "--log-level",
          "error",
          "--announce",
        ],
        /ready/,
        folder,
      ),
    );
    return [client ?? ""];
  },
  ...(WITH_SLOW && { zookeeper: () => started(1, startZooKeeper) }),
};

describe.concurrent("real servers", () => {
  test.each(Object.entries(SERVERS))(
    "%s: one at a time, tokens rise, a paused holder loses",
    async (kind, start) => {
      const endpoints = await start();
      await using one = await openLocks(kind as LockKind, endpoints, 10_000);
      await using other = await openLocks(kind as LockKind, endpoints, 10_000);
      const tokens: number[] = [];
      const work = async ({ token }: { token: number }) => {
        tokens.push(token);
        await sleep(5);
        expect(tokens.at(-1)).toBe(token);
      };
      await Promise.all([one, other, one, other].map(({ locks }) => locks.using("Pumpe/../ä", work)));
      const first = await one.locks.tryAcquire("other");
      expect([first?.isHeld, await other.locks.tryAcquire("other")]).toEqual([true, undefined]);
      await first?.release();
      // The attempt that gave up has left nothing behind that a later one would wait for.
      await (await one.locks.acquire("other", { signal: AbortSignal.timeout(9000) })).release();
      const holder = Child.node("holder", ["test/support/lock-holder.ts", kind, ...endpoints]);
      children.push(holder);
      tokens.push(Number((await holder.next("held", 60_000)).token));
      // Longer than its lease, while its wall clock jumps by days.
      await expect(
        one.locks.acquire("Pumpe/../ä", { signal: AbortSignal.timeout(5000) }),
      ).rejects.toMatchObject({ name: "TimeoutError" });
      process.kill(holder.pid, "SIGSTOP");
      const lock = await other.locks.acquire("Pumpe/../ä");
      tokens.push(lock.token);
      process.kill(holder.pid, "SIGCONT");
      expect(await holder.next("lost")).toMatchObject({ code: "LOCK_LOST", isHeld: false });
      await expect(one.locks.acquire("Pumpe/../ä", { signal: AbortSignal.timeout(300) })).rejects.toThrow();
      expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
      await other.locks.close();
      expect(lock.signal.aborted).toBe(true);
    },
  );
});

test("a Redis whose clock jumps, or that loses its data, lets two hold; their tokens tell them apart", async () => {
  const [address] = await started(1, startRedis);
  const redis = new Redis(`redis://${address}`);
  const locks = redisLocks(redis);
  let holder = await locks.acquire("press", { ttlMs: 4000 });
  for (const fault of [() => redis.pexpireat("tardigrade:lock:{press}", 1), () => redis.flushall()]) {
    const before = holder;
    const told = new Promise((resolve) => before.signal.addEventListener("abort", resolve));
    await fault();
    holder = await locks.acquire("press", { ttlMs: 4000 });
    expect(holder.token).toBeGreaterThan(before.token);
    await told;
  }
  await expect(locks.acquire("x", { ttl: 5 } as object)).rejects.toThrow("ttlMs");
  expect(() => redlock([redis, redis, redis])).toThrow("three or more servers");
  await locks.close();
  redis.disconnect();
  const example = [
    "--conditions=tardigrade-source",
    join(ROOT, "docs/examples/transactions/press.ts"),
    `redis://${address}`,
  ];
  expect(await run(process.execPath, example)).toMatchObject({ code: 0, stdout: "apples\npears\n" });
});
