// @module-tag release
/** A gateway process and the real Zigbee2MQTT with its default settings, through restarts of both. */
import { type ChildProcess, fork, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import { scratchFolder } from "../support/command-line.ts";
import type { RadioFrame } from "../support/mqtt/zigbee-radio.ts";
import { installedFixture } from "../support/npm-fixture.ts";
import { MAIN } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";

const folder = scratchFolder();
const WAIT = { timeout: 90_000, interval: 200 };
/** A device's network address is its position. */
const NETWORK = [
  { name: "", type: "Coordinator", clusters: [] },
  { name: "lamp", type: "Router", modelId: "01MINIZB", manufName: "SONOFF", clusters: [0, 6] },
  { name: "chest", type: "EndDevice", modelId: "TH01", manufName: "eWeLink", clusters: [0, 1, 0x402, 0x405] },
  { name: "door", type: "EndDevice", modelId: "DS01", manufName: "eWeLink", clusters: [0, 1, 0x500] },
].map((one, at) => ({ ...one, id: at + 1, nwkAddr: at, ieeeAddr: `0x${String(at).padStart(16, "0")}` }));
const LAMP_OFF: RadioFrame = { address: 1, clusterID: 6, hex: "18010a00001000" };
const MINUS_20: RadioFrame = { address: 2, clusterID: 0x402, hex: "18020a00002930f8" };
const DOOR_OPEN: RadioFrame = { address: 3, clusterID: 0x500, hex: "190300010000000000" };

function writeSettings(mqttPort: number, httpPort: number): void {
  const write = (name: string, ...lines: object[]): void =>
    writeFileSync(join(folder, name), lines.map((line) => JSON.stringify(line)).join("\n"));
  const paired = NETWORK.map(({ clusters, ...one }) => ({
    ...one,
    interviewCompleted: true,
    endpoints: { 1: { epId: 1, inClusterList: clusters, outClusterList: [], clusters: {} } },
  }));
  write("database.db", ...paired);
  write("configuration.yaml", {
    version: 4,
    mqtt: { server: `mqtt://127.0.0.1:${mqttPort}` },
    ota: { disable_automatic_update_check: true },
    devices: Object.fromEntries(
      NETWORK.slice(1).map(({ ieeeAddr, name }) => [ieeeAddr, { friendly_name: name }]),
    ),
  });
  write("tardigrade.yaml", {
    data: join(folder, "data"),
    mqtt: { port: mqttPort },
    http: { port: httpPort },
    plain: { families: ["zigbee2mqtt"] },
    alerts: { rules: [{ name: "ajar", state: "contact", equals: "open", forSeconds: 0 }] },
  });
}

async function stop(child: ChildProcess, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
  if (child.kill(signal)) await once(child, "exit");
}

async function startBridge(cwd: string, aired: unknown[]): Promise<ChildProcess> {
  const child = fork(join(cwd, "node_modules/zigbee2mqtt/cli.js"), {
    cwd,
    silent: true,
    execArgv: ["--import", import.meta.resolve("../support/mqtt/zigbee-radio.ts")],
    env: { ...process.env, ZIGBEE2MQTT_DATA: folder, Z2M_ONBOARD_NO_SERVER: "1", GIT_DIR: folder },
  });
  onTestFinished(() => stop(child));
  const output: unknown[] = [];
  for (const stream of [child.stdout, child.stderr]) stream?.on("data", (text) => output.push(text));
  child.on("message", (command) => aired.push(command));
  await expect.poll(() => output.join(""), WAIT).toContain("Zigbee2MQTT started");
  return child;
}

test.runIf(IS_HUNT)(
  "a lamp can be switched after every restart, and nothing is stored or raised twice",
  { timeout: 600_000 },
  async () => {
    const [installed, mqttPort, httpPort] = [
      await installedFixture("zigbee2mqtt"),
      await freePort(),
      await freePort(),
    ];
    writeSettings(mqttPort, httpPort);
    const ask = async (path: string, body?: object): Promise<unknown> => {
      const post = {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify(body),
      };
      return (await fetch(`http://127.0.0.1:${httpPort}/api/${path}`, body && post)).json();
    };
    const sees = (path: string, expected: object) =>
      expect.poll(() => ask(path), WAIT).toMatchObject(expected);
    const startGateway = async (): Promise<ChildProcess> => {
      const child = spawn(process.execPath, [MAIN, "gateway", "run"], { cwd: folder, stdio: "ignore" });
      onTestFinished(() => stop(child));
      await sees("alerts", { alerts: expect.any(Array) });
      return child;
    };
    const [lamp, aired] = ["devices/zigbee2mqtt-lamp", [] as unknown[]];
    const expectAllWell = async (state: boolean): Promise<void> => {
      aired.length = 0;
      await expect
        .poll(() => ask(`${lamp}/commands`, { name: "set", args: { state } }), WAIT)
        .toMatchObject({ state: "acked" });
      await expect.poll(() => aired, WAIT).toContain(state ? "1 on" : "1 off");
      await sees("alerts", {
        alerts: [{ state: "raised", summary: expect.stringContaining("is open (ajar)") }],
      });
      await sees("devices/zigbee2mqtt-chest/telemetry?metric=temperature&resolution=raw", {
        points: [{ value: -20 }],
      });
    };
    const gateway = await startGateway();
    let bridge = await startBridge(installed, aired);
    for (const frame of [LAMP_OFF, MINUS_20, DOOR_OPEN]) bridge.send(frame);
    await expectAllWell(true);
    for (const [at, signal] of (["SIGTERM", "SIGKILL", "SIGTERM"] as const).entries()) {
      await stop(bridge, signal);
      await sees(lamp, { state: "offline" });
      if (at === 2) await stop(gateway).then(startGateway);
      bridge = await startBridge(installed, aired);
      await expectAllWell(at === 2);
    }
  },
);
