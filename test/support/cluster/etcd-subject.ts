/** The suite of coordination on three processes of etcd, in real time. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { etcdBinary, startEtcd } from "../../../bench/support/etcd.ts";
import { EtcdStore } from "../../../host/cluster/client/etcd-store.ts";
import { KvCoordination } from "../../../host/cluster/coordination/kv-coordination.ts";
import { openCore } from "../../../host/core/core.ts";
import { readCoreBytes } from "../../../host/core/core-bytes.ts";
import { createBackoff } from "../../../host/core/policy/backoff.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { systemRandom } from "../../../host/io/random.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";
import type { CoordinationSubject } from "../../conform/coordination-suite.ts";
import { openTcpProxy } from "../tcp-proxy.ts";

const LOOK_MS = 5;
const LIMIT_MS = 60_000;
/** As many as the suite opens at most. */
const GATEWAYS = 30;

export async function etcdSubject(): Promise<CoordinationSubject> {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-etcd-"));
  const cluster = await startEtcd(folder, etcdBinary());
  await cluster.leader();
  const clock = systemClock();
  const core = openCore(readCoreBytes());
  const random = systemRandom();
  const stores: EtcdStore[] = [];
  /** Each gateway has its own ways to the members. */
  const ways = await Promise.all(
    Array.from({ length: GATEWAYS }, () => Promise.all(cluster.ports.map((port) => openTcpProxy(port)))),
  );
  const until = async (condition: () => boolean): Promise<void> => {
    const endMs = clock.monotonicMs() + LIMIT_MS;
    while (!condition()) {
      if (clock.monotonicMs() > endMs) throw new Error(`not in ${LIMIT_MS} ms`);
      await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
    }
  };
  return {
    gateway: (site) => {
      const own = new SkewedClock(clock);
      const mine = ways[stores.length];
      if (mine === undefined) throw new Error(`The suite has more than ${GATEWAYS} gateways.`);
      const store = new EtcdStore({
        endpoints: mine.map(({ port }) => `http://127.0.0.1:${port}`),
        ...{ clock: own, randomBelow: (bound) => random.u32() % bound },
        backoff: createBackoff({ core, random }, { baseMs: 10, capMs: 300 }),
      });
      stores.push(store);
      const cut = () => {
        for (const way of mine) way.silence();
      };
      const heal = () => {
        for (const way of mine) way.release();
      };
      return {
        coordination: new KvCoordination({ core, clock: own, random }, { kv: store, site }),
        pause: () => {
          own.pause();
          cut();
        },
        resume: () => {
          heal();
          own.resume();
        },
        ...{ cut, heal },
      };
    },
    nowMs: () => clock.monotonicMs(),
    pass: (ms) => new Promise((resolve) => clock.alarm(ms, resolve)),
    until,
    loseLeader: async () => {
      const at = cluster.ports.indexOf(await cluster.leader());
      await cluster.kill(at);
      await new Promise<void>((resolve) => clock.alarm(1_000, resolve));
      await cluster.start(at);
      await cluster.leader();
    },
    forget: async () => {
      const store = stores.at(-1) as EtcdStore;
      // The newest change is kept.
      const { revision } = await store.put("other", new Uint8Array(1));
      const body = JSON.stringify({ revision, physical: true });
      await fetch(`http://127.0.0.1:${cluster.ports[0]}/v3/kv/compaction`, { method: "POST", body });
    },
    close: async () => {
      for (const store of stores) store.close();
      await Promise.all(ways.flat().map((way) => way.end()));
      await Promise.all(cluster.ports.map((_, at) => cluster.kill(at)));
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
