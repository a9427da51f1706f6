// @module-tag long
// @module-tag release
// @needs mosquitto
/** The real Zigbee2MQTT: our model of it, and a gateway process through its crashes and restarts. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import type { AlertView } from "../../host/model/service/alerts.ts";
import { scratchFolder } from "../support/command-line.ts";
import { startMosquitto } from "../support/mqtt/brokers.ts";
import { RealBridge } from "../support/mqtt/real-zigbee2mqtt.ts";
import type { RadioFrame } from "../support/mqtt/zigbee-radio.ts";
import { type BridgeEvent, playModel, playReal } from "../support/orders/bridge-transcripts.ts";
import { RealZigbee } from "../support/orders/real-zigbee.ts";
import { MAIN } from "../support/processes.ts";
import { IS_HUNT } from "../support/tier.ts";

const scratch = scratchFolder();
const newFolder = (): string => mkdtempSync(join(scratch, "part-"));
const WAIT = { timeout: 90_000, interval: 200 };
/** The first test also installs the program. */
const LIMIT = { timeout: 600_000 };

async function kill(child: ChildProcess): Promise<void> {
  if (child.kill("SIGKILL")) await once(child, "exit");
}

async function prepareGateway(settings: object) {
  const [folder, port] = [newFolder(), await freePort()];
  const all = {
    data: join(folder, "data"),
    http: { port },
    plain: { families: ["zigbee2mqtt"] },
    ...settings,
  };
  writeFileSync(join(folder, "tardigrade.yaml"), JSON.stringify(all));
  const ask = async (path: string, body?: object, method = "POST"): Promise<unknown> => {
    const request = { method, headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    return (await fetch(`http://127.0.0.1:${port}/api/${path}`, body && request)).json();
  };
  const sees = (path: string, expected: object) => expect.poll(() => ask(path), WAIT).toMatchObject(expected);
  const start = async (): Promise<ChildProcess> => {
    const child = spawn(process.execPath, [MAIN, "gateway", "run"], { cwd: folder, stdio: "ignore" });
    onTestFinished(() => kill(child));
    await sees("alerts", { alerts: expect.any(Array) });
    return child;
  };
  return { ask, sees, start };
}

test.each([
  ["its default settings", false],
  ["the Home Assistant integration", true],
])("the simulated bridge publishes what the real one does with %s", LIMIT, async (_, hasHomeAssistant) => {
  const events: BridgeEvent[] = [
    ...([
      "begin",
      "press",
      "bridge-stop",
      "bridge-return",
      "get",
      "load-restart",
      "switch-on",
      "press",
      "wet",
    ] as const),
    // This one is lost, and the crash takes the cache back to the stop.
    ...(["bridge-crash", "wet", "bridge-return", "battery", "link-cut", "wet", "link-return"] as const),
    // The integration repeats the pump's state without a linkquality, and the floor's with one.
    hasHomeAssistant ? "home-assistant-starts" : "battery",
  ];
  const expected = await playModel(events, hasHomeAssistant);
  const real = await playReal(events, { folder: newFolder(), hasHomeAssistant, expected });
  const titled = (lines: string[][]) => lines.map((some, at) => [events[at], ...some]);
  expect(titled(expected)).toEqual(titled(real));
  expect(real[events.lastIndexOf("bridge-return")]).toContain(
    `floor: dry, linkquality ${hasHomeAssistant ? null : undefined}`,
  );
});

const BROKERS: [name: string, isExternal: boolean][] = [
  ["mosquitto", true],
  ["the embedded broker", false],
];

test.each(IS_HUNT ? BROKERS : BROKERS.slice(0, 1))(
  "the old cache after a crash starts no pump and ends no alarm, on %s",
  LIMIT,
  async (_, isExternal) => {
    const broker = isExternal
      ? await startMosquitto({ settings: { max_inflight_messages: undefined } })
      : undefined;
    onTestFinished(() => broker?.close());
    const mqttPort = broker?.port ?? (await freePort());
    const [pump, floor] = ["zigbee2mqtt-pump", "zigbee2mqtt-floor"];
    const { ask, sees, start } = await prepareGateway({
      mqtt: isExternal ? { mode: "external", url: `mqtt://127.0.0.1:${mqttPort}` } : { port: mqttPort },
      interlocks: [{ name: "flood", device: pump, state: "state", while: `device("${floor}").water_leak` }],
    });
    const zigbee = new RealZigbee({ folder: newFolder(), mqttPort });
    const { bridge } = zigbee;
    onTestFinished(() => bridge.stop());
    const countLeaks = async (): Promise<number> => {
      const { alerts } = (await ask("alerts")) as { alerts: AlertView[] };
      return alerts.filter((one) => one.code === "WATER_LEAK" && (one.endedMs ?? one.clearedMs) === undefined)
        .length;
    };
    const storeBattery = async (percent: number): Promise<void> => {
      zigbee.reportBattery(percent);
      await sees(`devices/${floor}`, {
        metrics: expect.arrayContaining([expect.objectContaining({ value: percent })]),
      });
    };
    await start();
    await bridge.start();
    zigbee.switch(false);
    zigbee.sense(false);
    await sees(`devices/${pump}`, { state: "online" });
    await storeBattery(80);
    await ask(`devices/${pump}/shadow`, { desired: { state: true } }, "PATCH");
    await expect.poll(() => zigbee.isOn, WAIT).toBe(true);
    bridge.saveCache([{ state: "ON" }, { water_leak: false, battery: 80 }]);
    zigbee.sense(true);
    await expect.poll(async () => [zigbee.isOn, await countLeaks()], WAIT).toEqual([false, 1]);

    zigbee.commanded.length = 0;
    await bridge.stop("SIGKILL");
    await bridge.start();
    // These come from the radio, but the bridge adds its old "dry" to each.
    for (const percent of [79, 78]) await storeBattery(percent);
    expect([zigbee.commanded.includes(true), await countLeaks()]).toEqual([false, 1]);

    zigbee.sense(true);
    await storeBattery(77);
    zigbee.sense(false);
    await expect.poll(() => zigbee.isOn, WAIT).toBe(true);
  },
);

const DEVICES = [
  { name: "lamp", type: "Router", modelId: "01MINIZB", manufName: "SONOFF", clusters: [0, 6] },
  { name: "chest", type: "EndDevice", modelId: "TH01", manufName: "eWeLink", clusters: [0, 1, 0x402, 0x405] },
  { name: "door", type: "EndDevice", modelId: "DS01", manufName: "eWeLink", clusters: [0, 1, 0x500] },
] as const;
const LAMP_OFF: RadioFrame = { address: 1, clusterID: 6, hex: "18010a00001000" };
const MINUS_20: RadioFrame = { address: 2, clusterID: 0x402, hex: "18020a00002930f8" };
const DOOR_OPEN: RadioFrame = { address: 3, clusterID: 0x500, hex: "190300010000000000" };

test.runIf(IS_HUNT)(
  "a lamp can be switched after every restart, and nothing is stored or raised twice",
  LIMIT,
  async () => {
    const mqttPort = await freePort();
    const { ask, sees, start } = await prepareGateway({
      mqtt: { port: mqttPort },
      alerts: { rules: [{ name: "ajar", state: "contact", equals: "open", forSeconds: 0 }] },
    });
    const [lamp, aired] = ["devices/zigbee2mqtt-lamp", [] as string[]];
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
    const gateway = await start();
    const bridge = new RealBridge({
      folder: newFolder(),
      mqttPort,
      devices: DEVICES,
      onAir: (one) => aired.push(one),
    });
    onTestFinished(() => bridge.stop());
    await bridge.start();
    for (const frame of [LAMP_OFF, MINUS_20, DOOR_OPEN]) bridge.send(frame);
    await expectAllWell(true);
    for (const [at, signal] of (["SIGTERM", "SIGKILL", "SIGTERM"] as const).entries()) {
      await bridge.stop(signal);
      await sees(lamp, { state: "offline" });
      if (at === 2) await kill(gateway).then(start);
      await bridge.start();
      await expectAllWell(at === 2);
    }
  },
);
