/**
 * A site of three gateways that copy each other's logs, as docs/guides/sites.md sets it up: each a process,
 * three nodes of the replicated store, and a broker that all devices are at.
 */

import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Child, ROOT, SOURCE_CLI } from "../support/child.ts";
import { startCluster } from "../support/cluster-process.ts";
import { type GatewayProcess, startGateway } from "../support/gateway-process.ts";
import { until } from "../support/until.ts";
import { untilShared } from "./joined-site.ts";

const GATEWAYS = 3;

export interface SiteOptions {
  readonly folder: string;
  readonly cli?: string;
  /** For the gateways' node, such as --cpu-prof. */
  readonly nodeArgs?: readonly string[];
  readonly leaseSeconds?: number;
}

export interface Site {
  readonly brokerPort: number;
  readonly gateways: readonly GatewayProcess[];
  /** Processor seconds that broker, gateways and nodes have taken. */
  cpuS(): number;
  /** `kill -9`, by place. */
  kill(at: number): Promise<void>;
  /** In order: it hands its devices over. */
  stop(at: number): Promise<void>;
  /** Again, with what its disk has or with an empty folder. */
  start(at: number, isEmpty?: boolean): Promise<void>;
  /** Resolves when so many gateways share the devices, and agree on who has which. */
  settled(count?: number): Promise<void>;
  /** Resolves when every gateway has applied so many messages, its own and the others'. */
  level(messages: number): Promise<void>;
  close(): Promise<void>;
}

export function nameOf(at: number): string {
  return `gateway-${at + 1}`;
}

/** The embedded broker alone, in a process: a port for devices and gateways. */
export async function startBroker(): Promise<{ readonly child: Child; readonly port: number }> {
  const child = Child.node("broker", [join(ROOT, "bench/load/bare-broker.ts")]);
  const { port } = await child.next("ready");
  return { child, port: Number(port) };
}

export async function startSite(options: SiteOptions): Promise<Site> {
  const { folder, cli = SOURCE_CLI, nodeArgs = [], leaseSeconds } = options;
  mkdirSync(folder, { recursive: true });
  const broker = await startBroker();
  const nodes = await startCluster({ folder, cli });
  const endpoints = nodes.ports.map((port) => `127.0.0.1:${port}`);
  const folderOf = (at: number): string => join(folder, nameOf(at));
  const open = (at: number): Promise<GatewayProcess> => {
    mkdirSync(folderOf(at), { recursive: true });
    const cluster = ["cluster:", `  gateway: ${nameOf(at)}`, `  endpoints: ${JSON.stringify(endpoints)}`];
    if (leaseSeconds !== undefined) cluster.push(`  leaseSeconds: ${leaseSeconds}`);
    const config = [...cluster, "  copies: {}"];
    return startGateway({ folder: folderOf(at), cli, nodeArgs, brokerPort: broker.port, config });
  };
  const gateways = await Promise.all(Array.from({ length: GATEWAYS }, (_, at) => open(at)));
  const live = new Set(gateways);
  const all = (): readonly Child[] => [
    broker.child,
    ...nodes.children,
    ...gateways.map(({ child }) => child),
  ];
  return {
    ...{ brokerPort: broker.port, gateways },
    cpuS: () => all().reduce((sum, child) => sum + child.usage().cpuS, 0),
    kill: async (at) => {
      const gateway = gateways[at] as GatewayProcess;
      live.delete(gateway);
      await gateway.child.kill();
    },
    stop: async (at) => {
      const gateway = gateways[at] as GatewayProcess;
      live.delete(gateway);
      await gateway.child.stop();
    },
    start: async (at, isEmpty = false) => {
      if (isEmpty) rmSync(folderOf(at), { recursive: true, force: true });
      gateways[at] = await open(at);
      live.add(gateways[at]);
    },
    settled: (count = GATEWAYS) => untilShared([...live], count),
    level: (messages) =>
      until(`every gateway has ${messages} messages`, async () => {
        const views = await Promise.all([...live].map((gateway) => gateway.info()));
        return views.every(({ totals }) => totals.messages >= messages);
      }),
    close: async () => {
      // Their devices would go from one to the next: all at once.
      await Promise.all(gateways.map(({ child }) => child.stop()));
      await Promise.all([broker.child, ...nodes.children].map((child) => child.stop()));
    },
  };
}
