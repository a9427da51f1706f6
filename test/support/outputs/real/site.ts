/** Gateways as processes on mosquitto, with a pump, a heater and a freezer. A webhook gets their notifications. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { freePort } from "../../../../host/io/free-ports.ts";
import type { AlertView } from "../../../../host/model/service/alerts.ts";
import { NodeProcesses } from "../../cluster/node-processes.ts";
import { startMosquitto } from "../../mqtt/brokers.ts";
import { ended, running } from "../../processes.ts";
import { openTcpProxy } from "../../tcp-proxy.ts";
import { until } from "../../until.ts";
import { Bridge, Shelly, Tasmota } from "./devices.ts";

export const IDS = {
  pump: "tasmota-pump",
  heater: "shellyplus1-heater",
  freezer: "zigbee2mqtt-freezer",
} as const;
export type Output = keyof typeof IDS;
export type RealSite = Awaited<ReturnType<typeof openRealSite>>;

const RULES = {
  plain: { families: ["tasmota", "shelly", "zigbee2mqtt"] },
  interlocks: [
    { name: "flood", device: IDS.pump, state: "power", while: 'device("zigbee2mqtt-floor").water_leak' },
  ],
  outputs: [
    {
      name: "heating",
      device: IDS.heater,
      state: "switch-0",
      while: 'device("zigbee2mqtt-room").temperature < 19',
    },
  ],
};

export async function openRealSite(nodeCount: number, retryMs: () => number = () => 300) {
  const folder = await mkdtemp(join(tmpdir(), "tardi-control-"));
  const broker = await startMosquitto();
  /** The gateways reach the broker through it, so that a test can let the devices reconnect first. */
  const link = await openTcpProxy(broker.port);
  const store = nodeCount > 1 ? await NodeProcesses.open() : undefined;
  const listeners: ((alert: AlertView) => void)[] = [];
  const webhook = createServer(async (request, response) => {
    const { status, alert } = (await json(request).catch(() => ({}))) as { status: string; alert: AlertView };
    if (status === "firing") for (const listener of listeners) listener(alert);
    response.end();
  }).listen(0, "127.0.0.1");
  await once(webhook, "listening");
  const url = `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`;
  const nodes = new Map<number, { readonly port: number; readonly child: ChildProcess }>();

  async function start(node: number): Promise<void> {
    const [port, file] = [await freePort(), join(folder, `${node}.yaml`)];
    const config = {
      ...{ site: "farm", data: join(folder, `${node}`), http: { port }, log: { level: "error" }, ...RULES },
      mqtt: { mode: "external", url: `mqtt://127.0.0.1:${link.port}` },
      alerts: { receivers: [{ name: "phone", type: "webhook", url }] },
      ...(store && { cluster: { endpoints: store.endpoints, gateway: `node-${node}`, copies: {} } }),
    };
    await writeFile(file, JSON.stringify(config));
    const child = await running(["gateway", "run", "--config", file, "--announce"], /"ready"/, folder);
    nodes.set(node, { port, child });
  }

  async function stop(node: number, signal: NodeJS.Signals): Promise<void> {
    const child = nodes.get(node)?.child;
    nodes.delete(node);
    child?.kill(signal);
    if (child) await ended(child);
  }

  function request(path: string, method = "GET", body?: object): Promise<Response> {
    const headers = { "content-type": "application/json" };
    const [node] = nodes.values();
    const options = { method, headers, ...(body && { body: JSON.stringify(body) }) };
    return fetch(`http://127.0.0.1:${node?.port}/api/${path}`, options);
  }

  await Promise.all(Array.from({ length: nodeCount }, (_, node) => start(node)));
  const pump = new Tasmota(broker.port, retryMs());
  const heater = new Shelly(broker.port, retryMs());
  const bridge = new Bridge(broker.port, retryMs());
  const clients = [pump, heater, bridge];
  return {
    ...{ broker, link, pump, heater, bridge, clients, nodeCount, start, stop, request },
    onNotification: (listener: (alert: AlertView) => void) => listeners.push(listener),
    /** Connects the devices, until the gateway knows them all. */
    introduce: () =>
      until("the gateway knows all devices", async () => {
        const { devices } = (await (await request("devices")).json()) as { devices: unknown[] };
        // The bridge is a device too.
        if (devices.length === 6) return true;
        for (const client of clients) client.leave();
        for (const client of clients) client.join({ hasRestarted: true });
        await until("the devices connect", () => clients.every((one) => one.isConnected));
        for (const name of ["floor", "room", "freezer"] as const) bridge.report(name);
        await new Promise((resolve) => setTimeout(resolve, 1000));
        return false;
      }),
    set: (output: "pump" | "freezer", isOn: boolean) =>
      until(`the gateway takes a value for the ${output}`, async () => {
        const desired = { [output === "pump" ? "power" : "state"]: isOn };
        return (await request(`devices/${IDS[output]}/shadow`, "PATCH", { desired })).ok;
      }),
    openAlerts: async () => {
      const { alerts } = (await (await request("alerts")).json()) as { alerts: AlertView[] };
      return alerts.filter(({ clearedMs }) => clearedMs === undefined);
    },
    [Symbol.asyncDispose]: async () => {
      for (const client of clients) client.leave();
      await Promise.all([...nodes.keys()].map((node) => stop(node, "SIGKILL")));
      await Promise.all([store?.close(), link.end(), broker.close()]);
      webhook.close().closeAllConnections();
      await rm(folder, { recursive: true, force: true });
    },
  };
}
