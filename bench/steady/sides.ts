/** The systems that the steady workload runs against: one gateway, three nodes, and the peer. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../host/io/free-ports.ts";
import { installDebianPackages } from "../../scripts/testing/debian.ts";
import { startJoinedSite } from "../site/joined-site.ts";
import { Child } from "../support/child.ts";
import { type GatewayProcessOptions, startGateway } from "../support/gateway-process.ts";
import { mosquittoBinary, startMosquitto } from "../support/mosquitto.ts";
import { until } from "../support/until.ts";
import { METRICS } from "./values.ts";

const INFLUXD = "/usr/bin/influxd";

export interface Side {
  /** The ports of its brokers. */
  readonly ports: readonly number[];
  readonly children: readonly Child[];
  /** The figures are divided by this. */
  readonly machines: number;
  /** Returns how many messages each machine has stored. */
  stored(): Promise<readonly number[]>;
}

export type SideOptions = GatewayProcessOptions & { readonly cli: string };

export async function oneGateway(options: SideOptions, stack: AsyncDisposableStack): Promise<Side> {
  const { port, child, info } = await startGateway(options);
  stack.defer(() => child.stop());
  const stored = async (): Promise<number[]> => [(await info()).totals.readings / METRICS.length];
  return { ports: [port], children: [child], machines: 1, stored };
}

export async function threeNodes(options: SideOptions, stack: AsyncDisposableStack): Promise<Side> {
  const nodes = await startJoinedSite(options, stack);
  return {
    ports: nodes.map(({ port }) => port),
    children: nodes.map(({ child }) => child),
    machines: nodes.length,
    stored: () => Promise.all(nodes.map(async ({ info }) => (await info()).totals.readings / METRICS.length)),
  };
}

/** mosquitto, a subscriber in Node.js, and InfluxDB with its default settings. */
export async function peer({ folder }: SideOptions, stack: AsyncDisposableStack): Promise<Side> {
  if (!installDebianPackages([{ name: "influxdb", proof: INFLUXD }]))
    throw new Error("This suite compares with InfluxDB 1, which is not installed.");
  const own = (child: Child): Child => stack.adopt(child, () => child.stop());
  const broker = await startMosquitto(folder, mosquittoBinary());
  const children = [own(broker.child)];
  const port = await freePort();
  const lines = [
    "reporting-enabled = false",
    `bind-address = "127.0.0.1:${await freePort()}"`,
    `[meta]\ndir = "${folder}/meta"`,
    `[data]\ndir = "${folder}/data"\nwal-dir = "${folder}/wal"`,
    `[http]\nbind-address = "127.0.0.1:${port}"\nlog-enabled = false`,
  ];
  writeFileSync(join(folder, "influxdb.conf"), lines.join("\n"));
  children.push(own(new Child("InfluxDB", INFLUXD, ["-config", join(folder, "influxdb.conf")])));
  const query = async (q: string): Promise<string> => {
    const init = { method: "POST", body: new URLSearchParams({ q }), headers: { accept: "application/csv" } };
    return (await fetch(`http://127.0.0.1:${port}/query?db=bench`, init)).text();
  };
  await until(
    "InfluxDB answers",
    async () => (await query("CREATE DATABASE bench").catch(() => {})) !== undefined,
  );
  // As plain JavaScript, because stripping types would add to the peer's memory.
  const program = join(import.meta.dirname, "influx-subscriber.mjs");
  const subscriber = own(Child.node("subscriber", [program, String(broker.port), String(port)]));
  await subscriber.next("ready");
  return {
    ports: [broker.port],
    children: [...children, subscriber],
    machines: 1,
    stored: async () => [Number((await query("SELECT count(co2) FROM readings")).split(",").at(-1))],
  };
}
