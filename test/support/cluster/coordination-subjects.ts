/** What the suite of coordination runs on: three simulated nodes, and a site in memory. */
import { KvClient } from "../../../host/cluster/client/kv-client.ts";
import { KvCoordination } from "../../../host/cluster/coordination/kv-coordination.ts";
import { WATCH_LIMITS } from "../../../host/cluster/kv/watch.ts";
import { createBackoff } from "../../../host/core/policy/backoff.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";
import { addressOf, simulatedChannels } from "../../../host/simulation/workloads/cluster/channels.ts";
import type { CoordinationGateway, CoordinationSubject } from "../../conform/coordination-suite.ts";
import { MemoryCoordination, MemorySite } from "./memory-coordination.ts";
import { SimulatedCluster } from "./simulated-cluster.ts";

const NODES = [1, 2, 3];
/** Hosts of gateways, beside those of nodes. */
const FIRST_HOST = 1000;
const VALUE_BYTES = 15_000;

export async function clusterSubject(): Promise<CoordinationSubject> {
  const cluster = new SimulatedCluster();
  const { clock, core, network, processes } = cluster;
  await cluster.start(...NODES);
  const clients: KvClient[] = [];

  const gateway = (site: string): CoordinationGateway => {
    const host = FIRST_HOST + clients.length;
    const random = cluster.random.fork(`gateway ${host}`);
    const own = new SkewedClock(clock);
    const connect = simulatedChannels({ network, clock, random, processes, host });
    const kv = new KvClient({
      ...{ endpoints: NODES.map(addressOf), clock: own },
      backoff: createBackoff({ core, random }, { baseMs: 10, capMs: 300 }),
      open: async (address) => {
        const channel = await connect(address);
        return {
          ...channel,
          // What arrives at a process that is paused waits.
          onResponse: (listener) => channel.onResponse((response) => own.run(() => listener(response))),
          onClose: (listener) => channel.onClose(() => own.run(listener)),
        };
      },
    });
    clients.push(kv);
    return {
      coordination: new KvCoordination({ core, clock: own, random }, { kv, site }),
      pause: () => own.pause(),
      resume: () => own.resume(),
      cut: () => {
        for (const node of NODES) {
          network.cut(host, node);
          network.cut(node, host);
        }
      },
      heal: () => network.heal(),
    };
  };

  const writer = new KvClient({
    ...{ endpoints: NODES.map(addressOf), clock },
    backoff: createBackoff({ core, random: cluster.random }, { baseMs: 10, capMs: 300 }),
    open: simulatedChannels({ network, clock, random: cluster.random, processes, host: FIRST_HOST - 1 }),
  });
  clients.push(writer);
  return {
    gateway,
    nowMs: () => clock.monotonicMs(),
    pass: (ms) => clock.advance(ms),
    until: (condition) => cluster.until(condition),
    loseLeader: async () => {
      const leader = processes.get(cluster.leader?.id as number);
      leader?.crash("kill");
      await clock.advance(1_000);
      void leader?.start();
      await cluster.until(() => cluster.leader !== undefined);
    },
    forget: async () => {
      const value = new Uint8Array(VALUE_BYTES);
      for (let written = 0; written <= WATCH_LIMITS.historyBytes; written += value.length)
        await cluster.during(writer.put("other", value));
    },
    close: async () => {
      for (const client of clients) client.close();
      for (const process of processes.values()) process.crash("kill");
      await clock.settle();
    },
  };
}

export async function memorySubject(): Promise<CoordinationSubject> {
  const clock = new SimulatedClock();
  const sites = new Map<string, MemorySite>();
  return {
    gateway: (name) => {
      const site = sites.get(name) ?? new MemorySite(clock);
      sites.set(name, site);
      const own = new SkewedClock(clock);
      const coordination = new MemoryCoordination(site, own);
      return {
        coordination,
        pause: () => own.pause(),
        resume: () => own.resume(),
        cut: () => {
          coordination.isCut = true;
        },
        heal: () => {
          coordination.isCut = false;
        },
      };
    },
    nowMs: () => clock.monotonicMs(),
    pass: (ms) => clock.advance(ms),
    until: (condition) => clock.runUntil(condition, { limitMs: 60_000 }),
    loseLeader: async () => {
      for (const site of sites.values()) site.isDown = true;
      await clock.advance(1_000);
      for (const site of sites.values()) site.isDown = false;
    },
    forget: async () => {
      for (const site of sites.values()) site.forget();
    },
    close: () => clock.settle(),
  };
}
