/** With default settings, no load runs on a value whose device is gone, which is impossible, or which has expired. */
import { expect, test } from "vitest";
import type { Overrides } from "../../../../host/config/overrides.ts";
import { AutomatedSite } from "../../../support/automations/site.ts";

const ROOM = 'device("tasmota-room")';
const LOAD = { name: "load", device: "tasmota-load", state: "power" };
const COLD = { ...LOAD, while: `${ROOM}.ds18b20_temperature < 19` };

/** It shows that it lives when it is asked, but does not repeat its values. */
function addRoom(site: AutomatedSite, options: object = {}) {
  const sensor = site.addMqttDevice("tasmota-room", {
    subscribe: "cmnd/room/STATE",
    onMessage: () => void sensor.publish("tele/room/STATE", { UptimeSec: 9000 }),
    ...options,
  });
  return sensor;
}

/** The sensor reports each minute, and has a last will. */
async function rig(settings: Overrides, nodes = 1) {
  const site = new AutomatedSite(settings, nodes);
  const load = site.addTasmotaPlug("load", { startsOn: "interlocks" in settings });
  const availability = { topic: "tele/room/LWT", online: "Online", offline: "Offline" };
  const sensor = addRoom(site, { availability });
  const values = { celsius: 18, isQuiet: false, hasProbe: true };
  const report = () =>
    values.isQuiet ||
    sensor.publish("tele/room/SENSOR", {
      ...(values.hasProbe && { DS18B20: { Id: "00000000000A", Temperature: values.celsius } }),
      ENERGY: { Power: 3000 },
      Switch1: "OFF",
      TempUnit: "C",
    });
  site.world.every(60_000, report);
  await site.open();
  report();
  await site.pass(600);
  const cut = (seconds: number) => site.inject("power cut", { at: sensor, for: seconds * 1000 });
  return { site, load, values, cut };
}

const COMPUTED = {
  computed: [{ name: "air", formula: `${ROOM}.ds18b20_temperature + 0.5` }],
  outputs: [{ ...LOAD, while: 'device("computed").air < 19' }],
};
const READERS = [
  ["a followed condition", { outputs: [COLD] }],
  ["an interlock", { interlocks: [{ ...LOAD, while: `${ROOM}.switch1` }] }],
  ["a computed metric", COMPUTED],
] as const;

test.each(READERS)("a last will stops the load of %s until the sensor reports again", async (_, settings) => {
  const { site, load, values, cut } = await rig(settings);
  expect(load.isOn).toBe(true);
  cut(600);
  await site.pass(240);
  expect(load.isOn).toBe(false);
  values.isQuiet = true;
  await site.pass(420);
  expect([site.gateway.device("tasmota-room")?.state, load.isOn]).toEqual(["online", false]);
  values.isQuiet = false;
  await site.pass(90);
  expect(load.isOn).toBe(true);
});

test.each([READERS[0], READERS[2]])(
  "a probe that fails on a live device stops the load of %s",
  async (_, settings) => {
    const { site, load, values } = await rig(settings);
    // The gateway learns the probe's pace from 60 readings, and then waits for ten.
    await site.pass(3300);
    values.hasProbe = false;
    await site.pass(720);
    expect([load.isOn, site.openAlerts().join()]).toEqual([false, expect.stringContaining("READING_STALE")]);
    site.cutPower(10);
    await site.pass(200);
    expect(load.isOn).toBe(false);
    values.hasProbe = true;
    await site.pass(90);
    expect(load.isOn).toBe(true);
  },
);

test("a node that does not hear the sensor stops its load too", async () => {
  const { site, load, cut } = await rig({ outputs: [COLD] }, 3);
  cut(600);
  await site.pass(240);
  expect(load.isOn).toBe(false);
});

test("a short reconnection switches nothing", async () => {
  const { site, load, cut } = await rig({ outputs: [COLD] });
  let wasOff = false;
  site.world.every(1000, () => (wasOff ||= !load.isOn));
  cut(20);
  await site.pass(300);
  expect(wasOff).toBe(false);
});

test.each([
  ["a followed condition", { outputs: [COLD] }],
  ["a window", { outputs: [{ ...LOAD, while: `movingMin(${ROOM}.ds18b20_temperature, 5m) < 19` }] }],
  ["a computed metric", COMPUTED],
])("an impossible reading starts nothing through %s", async (_, settings) => {
  const { site, load, values } = await rig(settings);
  values.celsius = 22;
  await site.pass(420);
  let wasOn = false;
  site.world.every(1000, () => (wasOn ||= load.isOn));
  for (const celsius of [-127, 22]) {
    values.celsius = celsius;
    await site.pass(300);
  }
  expect(wasOn).toBe(false);
});

test("an impossible reading does not end an alert", async () => {
  const rule = { name: "too warm", metric: "ds18b20-temperature", above: 8 };
  const { site, values } = await rig({ "alerts.rules": [rule] });
  values.celsius = -127;
  await site.pass(900);
  expect(
    site
      .openAlerts()
      .map((one) => one.split(" ")[0])
      .sort(),
  ).toEqual(["READING_IMPOSSIBLE", "THRESHOLD"]);
});

test("an integral leaves out the time in which its device was gone, also through a crash", async () => {
  const formula = `${ROOM}.power`;
  const { site, cut } = await rig({
    computed: [{ name: "used", formula, integrateOver: "hours", unit: "W.h" }],
  });
  const used = () => site.gateway.device("computed")?.metrics.find(({ name }) => name === "used")?.value ?? 0;
  const before = used();
  cut(3000);
  await site.pass(1500);
  site.cutPower(10);
  await site.pass(2100);
  // The ten minutes after its return make 500 Wh. Each end of the absence is known to about a minute.
  expect(used() - before).toBeGreaterThan(400);
  expect(used() - before).toBeLessThan(650);
});

async function discovered(platform: string, config: object, condition: string) {
  const outputs = [{ ...LOAD, while: `device("ha-tank").${condition}` }];
  const site = new AutomatedSite({ "plain.families": ["tasmota", "homeassistant"], outputs });
  const load = site.addTasmotaPlug("load");
  const tank = site.addMqttDevice("tank");
  await site.open();
  const entity = {
    name: "level",
    stat_t: "tank/level",
    uniq_id: "l",
    dev: { ids: "t", name: "tank" },
    ...config,
  };
  tank.publish(`homeassistant/${platform}/tank/level/config`, entity, { retain: true });
  await site.pass(5);
  return { site, load, tank };
}

test.each([
  ["sensor", "10", "level < 30"],
  ["binary_sensor", "ON", "level"],
])("a discovered %s expires as it has announced", async (platform, payload, condition) => {
  const { site, load, tank } = await discovered(platform, { exp_aft: 120 }, condition);
  for (let round = 0; round < 2; round += 1) {
    tank.publish("tank/level", payload);
    await site.pass(100);
  }
  expect(load.isOn).toBe(true);
  await site.pass(70);
  expect(load.isOn).toBe(false);
});

test.each([
  ["a followed condition", { outputs: [{ ...LOAD, while: `${ROOM}.switch1` }] }],
  ["a computed metric", { ...COMPUTED, computed: [{ name: "air", formula: `${ROOM}.switch1 ? 10 : 30` }] }],
])("a device's very first state starts nothing through %s if it is retained", async (_, settings) => {
  const site = new AutomatedSite({ ...settings, mqtt: { mode: "external", url: "mqtt://broker.invalid" } });
  const sensor = addRoom(site);
  await site.pass(5);
  sensor.publish("tele/room/SENSOR", { Switch1: "ON" }, { retain: true });
  await site.open();
  const load = site.addTasmotaPlug("load");
  await site.pass(120);
  expect([load.isOn, site.openAlerts().join()]).toEqual([false, expect.stringContaining("INPUT_IN_DOUBT")]);
  sensor.publish("tele/room/SENSOR", { Switch1: "ON" });
  await site.pass(30);
  expect(load.isOn).toBe(true);
});

test("a Zigbee sensor's very first report counts, although its bridge has only just started", async () => {
  const site = new AutomatedSite({
    outputs: [{ ...LOAD, while: 'not device("zigbee2mqtt-floor").water_leak' }],
  });
  const load = site.addTasmotaPlug("load");
  site.addZigbeeBridge().addSensor("floor", () => ({ water_leak: false }));
  await site.open();
  await site.pass(120);
  expect([load.isOn, site.openAlerts().join()]).toEqual([true, expect.not.stringContaining("IN_DOUBT")]);
});
