/**
 * The time from a leak sensor's message to the plug's command, beside a Node-RED flow on mosquitto. The sides
 * take turns with two bare syncs of the disk, so that all see the same machine. Our gateway and that of the last
 * release are then timed again while 4,900 devices send their readings.
 */
import { execFileSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  fdatasync,
  mkdirSync,
  mkdtempSync,
  openSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { connectAsync } from "mqtt";
import { bridgesOf, SteadyLoad, zigbeeSenders } from "../steady/senders.ts";
import { Child, ROOT } from "../support/child.ts";
import { startGateway } from "../support/gateway-process.ts";
import { LAST_RELEASE, lastReleaseCli } from "../support/last-release.ts";
import { median, type SuiteOptions, scaled } from "../support/measure.ts";
import { mosquittoBinary, startMosquitto } from "../support/mosquitto.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { until } from "../support/until.ts";

const NODE_RED = "5.0.7";
const LEAKS = 150;
const LOAD = { devices: 4900, warmUpMs: 40_000 };
/** It is longer than TCP delays an acknowledgement, so each leak finds idle connections. */
const PAUSE_MS = 60;
const [SENSOR, COMMAND] = ["zigbee2mqtt/floor", "cmnd/plug/POWER"];
export const LEAK_AUTOMATION = {
  name: "leak",
  device: "zigbee2mqtt-floor",
  when: "water_leak",
  runsPerHour: 3600,
  steps: [{ device: "tasmota-plug", set: { power: false } }],
};

export async function reactionSuite({
  cli = join(ROOT, "dist/cli.js"),
  folder,
  scale,
  say,
}: SuiteOptions): Promise<BenchRow[]> {
  await using stack = new AsyncDisposableStack();
  const devices = scaled(LOAD.devices, scale, 10);
  const config = [
    `plain: { families: [tasmota, zigbee2mqtt], topics: { zigbee2mqtt: [zigbee2mqtt, ${bridgesOf(devices)}] } }`,
    "limits: { mqttPacketBytes: 2000000 }",
    `automations: [${JSON.stringify(LEAK_AUTOMATION)}]`,
  ];
  const own = join(folder, "reaction");
  mkdirSync(own);
  const start = async (program: string): Promise<number> => {
    const gateway = await startGateway({ cli: program, folder: mkdtempSync(join(own, "gateway-")), config });
    return stack.adopt(gateway, ({ child }) => child.stop()).port;
  };
  const ports = [await start(cli), await start(lastReleaseCli(say))] as const;
  const file = stack.adopt(openSync(join(own, "sync"), "w"), closeSync);
  const sync = async (): Promise<number> => {
    await sleep(PAUSE_MS);
    const startMs = performance.now();
    for (const position of [0, 4096]) {
      writeSync(file, Buffer.alloc(4096, 1), 0, 4096, position);
      await promisify(fdatasync)(file);
    }
    return performance.now() - startMs;
  };
  const gateways = [await leakTimer(ports[0], stack), await leakTimer(ports[1], stack)];
  const nodeRed = await leakTimer(await startNodeRed(own, stack), stack);
  const leaks = scaled(LEAKS, scale, 10);
  const [ours = 0, releasedMs = 0, peerMs = 0, syncMs = 0] = await medians(
    [...gateways, nodeRed, sync],
    leaks,
  );
  for (const port of ports) {
    const senders = await zigbeeSenders([port], devices);
    stack.adopt(new SteadyLoad(senders, devices), (load) => {
      load.stop();
      for (const client of senders.clients) client.end(true);
    });
  }
  await sleep(LOAD.warmUpMs * scale);
  const [loadedMs = 0, releasedLoadedMs = 0] = await medians(gateways, leaks);
  const row = {
    claim: "from trigger to action, median",
    unit: "ms",
    better: "less",
    ours,
    checksum: "",
  } as const;
  return [
    benchRow({ ...row, peer: { name: "Node-RED", version: NODE_RED, value: peerMs }, note: "" }),
    benchRow({
      ...row,
      peer: { name: "Node-RED and two syncs", version: "", value: peerMs + syncMs },
      goal: 1,
      note: `Two syncs took ${syncMs.toFixed(2)} ms.`,
    }),
    benchRow({ ...row, peer: { ...LAST_RELEASE, value: releasedMs }, goal: 1, note: "" }),
    benchRow({
      ...row,
      claim: `${row.claim}, beside the readings of ${devices} devices`,
      ours: loadedMs,
      peer: { ...LAST_RELEASE, value: releasedLoadedMs },
      goal: 1,
      note: "",
    }),
  ];
}

async function medians(sides: readonly (() => Promise<number>)[], rounds: number): Promise<number[]> {
  const timesMs = sides.map((): number[] => []);
  for (let round = 0; round < rounds; round += 1)
    for (const [at, side] of sides.entries()) {
      const ms = await side();
      if (Number.isNaN(ms)) throw new Error("A leak did not switch the plug off.");
      timesMs[at]?.push(ms);
    }
  return timesMs.map((times) => median(times));
}

/** Returns a function that times one leak. */
export async function leakTimer(port: number, stack: AsyncDisposableStack): Promise<() => Promise<number>> {
  const open = async () => {
    const client = await connectAsync(`mqtt://127.0.0.1:${port}`, { reconnectPeriod: 0 });
    (client.stream as Socket).setNoDelay();
    return stack.adopt(client, () => client.endAsync(true));
  };
  const [sensor, plug] = [await open(), await open()];
  let switched = Promise.withResolvers<number>();
  // An unanswered command would keep its run waiting, and delay the next leak.
  plug.on("message", () => {
    switched.resolve(performance.now());
    plug.publish("stat/plug/RESULT", '{"POWER":"OFF"}');
  });
  await plug.subscribeAsync(COMMAND);
  const leak = async (): Promise<number> => {
    plug.publish("stat/plug/RESULT", '{"POWER":"ON"}');
    sensor.publish(SENSOR, '{"water_leak":false}');
    await sleep(PAUSE_MS);
    switched = Promise.withResolvers();
    const timeout = setTimeout(switched.resolve, 3000, Number.NaN);
    const startMs = performance.now();
    sensor.publish(SENSOR, '{"water_leak":true}');
    const endMs = await switched.promise;
    clearTimeout(timeout);
    return endMs - startMs;
  };
  await until("a leak switches the plug", async () => Number.isFinite(await leak()));
  return leak;
}

/** Returns the port of its broker. Node-RED itself opens no port. */
async function startNodeRed(folder: string, stack: AsyncDisposableStack): Promise<number> {
  const home = join(ROOT, `build/peers/node-red-${NODE_RED}`);
  if (!existsSync(join(home, "package-lock.json")))
    execFileSync("npm", [
      "install",
      "--prefix",
      home,
      "--ignore-scripts",
      "--no-audit",
      "--no-fund",
      `node-red@${NODE_RED}`,
    ]);
  const { port } = stack.adopt(await startMosquitto(folder, mosquittoBinary()), ({ child }) => child.stop());
  const chain = [
    { type: "mqtt in", broker: "broker", topic: SENSOR, qos: "0", datatype: "json" },
    { type: "rbe", func: "rbe", property: "payload.water_leak" },
    { type: "switch", property: "payload.water_leak", rules: [{ t: "true" }] },
    { type: "change", rules: [{ t: "set", p: "payload", to: "OFF", tot: "str" }] },
    { type: "mqtt out", broker: "broker", topic: COMMAND, qos: "0" },
  ].map((node, at, all) => ({
    ...node,
    id: `n${at}`,
    z: "tab",
    x: 0,
    y: 0,
    wires: all[at + 1] ? [[`n${at + 1}`]] : [],
  }));
  const flows = [
    { id: "tab", type: "tab" },
    { id: "broker", type: "mqtt-broker", broker: "127.0.0.1", port },
    ...chain,
  ];
  const settings = {
    flowFile: "flows.json",
    httpAdminRoot: false,
    httpNodeRoot: false,
    telemetry: { enabled: false },
    logging: { console: { level: "off" } },
  };
  writeFileSync(join(folder, "flows.json"), JSON.stringify(flows));
  writeFileSync(join(folder, "settings.json"), JSON.stringify(settings));
  const args = [
    join(home, "node_modules/node-red/red.js"),
    "--userDir",
    folder,
    "--settings",
    join(folder, "settings.json"),
  ];
  stack.adopt(Child.node("Node-RED", args), (child) => child.stop());
  return port;
}
