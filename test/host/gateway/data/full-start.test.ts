/** The simulated disk copies on write, so while it is full, not even the log's reserved space can be written. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";

const FLOOD = {
  name: "flood",
  device: "tasmota-plug",
  state: "power",
  while: 'device("zigbee2mqtt-floor").water_leak',
};

test.each([
  ["crash", {}],
  ["shutdown", {}],
  ["power cut", { mqtt: { mode: "external", url: "mqtt://broker.invalid" } }],
] as const)(
  "after a %s, a gateway starts on a full disk, and controls and alarms",
  async (fault, settings) => {
    const site = new AutomatedSite({ interlocks: [FLOOD], ...settings });
    const pump = site.addTasmotaPlug("plug");
    const floor = site.addMqttDevice("bridge", { qos: 0 });
    await site.open();
    const { node } = site;
    floor.publish("zigbee2mqtt/floor", { water_leak: false, battery: 90 });
    await site.pass(5);
    await site.settle(site.request("shadow/set", { device: "tasmota-plug", desired: { power: true } }));
    const free = site.inject("full disk", { at: node });
    site.inject(fault, { at: node, for: "40s" });
    await site.pass(90);
    expect([node.isRunning, pump.isOn]).toEqual([true, true]);
    floor.publish("zigbee2mqtt/floor", { water_leak: true, battery: 80 });
    await site.pass(5);
    expect(pump.isOn).toBe(false);
    await site.pass(40);
    const sent = site.notifications.map(({ alert }) => alert.code);
    expect(sent).toEqual(expect.arrayContaining(["DISK_FULL", "WATER_LEAK"]));
    free();
    await site.pass(20);
    site.inject("power cut", { at: node, for: "1s" });
    await site.pass(20);
    expect(site.gateway.device("zigbee2mqtt-floor")?.metrics.map(({ value }) => value)).toEqual([80]);
    expect(site.openAlerts().join()).not.toMatch(/DISK_FULL|LOG_DAMAGED/);
  },
);

test.each([
  ["crash", 7],
  ["shutdown", 7],
  [undefined, undefined],
] as const)(
  "readings that wait for a full disk are counted if a %s loses them",
  { tags: "slow" },
  async (fault, lost) => {
    const site = new AutomatedSite({});
    const sensor = site.addMqttDevice("bridge", { qos: 0 });
    await site.open();
    const { node } = site;
    const report = async (temperature: number): Promise<void> => {
      sensor.publish("zigbee2mqtt/room", { temperature });
      await site.pass(10);
    };
    await report(0);
    const free = site.inject("full disk", { at: node });
    for (let count = 1; count <= 7; count += 1) await report(count);
    if (fault) site.inject(fault, { at: node, for: "10s" });
    await site.pass(20);
    free();
    const countedAfterCrash = async (): Promise<string | undefined> => {
      await site.pass(10);
      site.inject("crash", { at: node, for: "1s" });
      await site.pass(400);
      return /discarded (\d+) readings from zigbee2mqtt-room/.exec(site.openAlerts().join())?.[1];
    };
    expect([await countedAfterCrash(), await countedAfterCrash()]).toEqual([lost?.toString(), undefined]);
  },
);

test("a gateway with an uplink stops and starts on a full disk, and later forwards each reading once", async () => {
  const site = new AutomatedSite({ forward: { url: "mqtt://cloud.invalid" } });
  const sensor = site.addMqttDevice("bridge", {});
  const forwarded: string[] = [];
  site.onForwarded = (topic, payload) =>
    topic.endsWith("/telemetry") && forwarded.push(new TextDecoder().decode(payload));
  await site.open();
  const { node } = site;
  const reconnect = site.inject("uplink outage");
  sensor.publish("zigbee2mqtt/room", { temperature: 21.5 });
  await site.pass(5);
  const free = site.inject("full disk", { at: node });
  reconnect();
  for (let count = 0; count < 2; count += 1) {
    await site.pass(20);
    site.inject("shutdown", { at: node, for: "10s" });
    await site.pass(20);
    expect(node.isRunning).toBe(true);
  }
  free();
  sensor.publish("zigbee2mqtt/room", { temperature: 22.5 });
  await site.pass(30);
  site.inject("crash", { at: node, for: "1s" });
  await site.pass(30);
  expect(forwarded.join().match(/\b2\d\.5\b/g)).toEqual(["21.5", "22.5"]);
});
