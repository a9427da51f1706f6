/**
 * The whole gateway as its users run it (`tardi gateway run`): embedded broker, real disk, LMDB, HTTP, in a
 * process of its own.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { systemClock } from "../../host/io/clock.ts";
import { freePort } from "../../host/io/free-ports.ts";
import type { GatewayInfo } from "../../host/model/service/service.ts";
import { Child, SOURCE_CLI } from "./child.ts";

export const SITE = "bench";
const POLL_MS = 20;
const SETTLE_MS = 120_000;

export interface GatewayProcess {
  readonly child: Child;
  readonly port: number;
  readonly httpPort: number;
  readonly data: string;
  /** Readings applied to state and history since the start. */
  applied(): Promise<number>;
  /** What it says of itself. */
  info(): Promise<GatewayInfo>;
  /** Devices by id, with the gateway that serves each where it is another. */
  devices(): Promise<readonly { readonly id: string; readonly servedBy?: string }[]>;
  /** Resolves with the wall clock's time at which so many were applied. */
  settled(readings: number): Promise<number>;
}

export interface GatewayProcessOptions {
  /** Gets the data and the configuration. */
  readonly folder: string;
  /** The command line program: from source by default, or dist/cli.js. */
  readonly cli?: string;
  /** For node, such as --cpu-prof. */
  readonly nodeArgs?: readonly string[];
  /** Broker that gets everything. */
  readonly forward?: string;
  /** Port of the devices' broker; by default the gateway's own serves them. */
  readonly brokerPort?: number;
  /** The port of the gateway's own broker. By default it is a free one. */
  readonly ownBrokerPort?: number;
  readonly httpPort?: number;
  /** The admin's token for HTTP, without a rate limit, and the password of the shared MQTT log-in, named `SITE`. */
  readonly secret?: string;
  /** More lines of tardigrade.yaml. */
  readonly config?: readonly string[];
}

interface DeviceList {
  readonly devices: readonly { readonly id: string; readonly servedBy?: string }[];
}

export async function startGateway(options: GatewayProcessOptions): Promise<GatewayProcess> {
  const { folder, cli = SOURCE_CLI, nodeArgs = [], secret } = options;
  const port = options.brokerPort ?? options.ownBrokerPort ?? (await freePort());
  const data = join(folder, "gateway");
  const config = join(folder, "tardigrade.yaml");
  const lines = [`site: ${SITE}`, `data: ${JSON.stringify(data)}`, "mqtt:"];
  if (options.brokerPort === undefined) lines.push(`  port: ${port}`);
  else lines.push("  mode: external", `  url: mqtt://127.0.0.1:${port}`);
  if (secret !== undefined) lines.push(`  username: ${SITE}`, `  password: ${secret}`);
  lines.push(
    "http:",
    ...(secret === undefined ? [] : [`  token: ${secret}`, "  requestsPerSecond: 100000"]),
    `  port: ${options.httpPort ?? 0}`,
    "log:",
    "  level: error",
    ...(options.config ?? []),
  );
  if (options.forward !== undefined) lines.push("forward:", `  url: ${options.forward}`);
  writeFileSync(config, `${lines.join("\n")}\n`);
  const child = Child.node("gateway", [...nodeArgs, cli, "gateway", "run", "--config", config, "--announce"]);
  const { httpPort } = await child.next("ready").catch(async (error: unknown) => {
    await child.stop();
    throw error;
  });
  const clock = systemClock();
  const headers = secret === undefined ? {} : { authorization: `Bearer ${secret}` };
  const get = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${httpPort}${path}`, { headers });
  const applied = async (): Promise<number> =>
    Number(/^tardigrade_readings_total (\d+)/m.exec(await (await get("/metrics")).text())?.[1] ?? 0);
  return {
    child,
    port,
    httpPort: Number(httpPort),
    data,
    applied,
    info: async () => (await (await get("/api/info")).json()) as GatewayInfo,
    devices: async () => ((await (await get("/api/devices")).json()) as DeviceList).devices,
    settled: async (readings) => {
      const endMs = clock.monotonicMs() + SETTLE_MS;
      while (clock.monotonicMs() < endMs) {
        if ((await applied()) >= readings) return clock.wallMs();
        await new Promise<void>((resolve) => clock.alarm(POLL_MS, resolve));
      }
      throw new Error(`The gateway applied ${await applied()} of ${readings} readings in time.`);
    },
  };
}
