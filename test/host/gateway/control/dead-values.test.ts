/** With default settings, no load runs on a value whose device is gone, which is impossible, or which has expired. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";
import { addRoom, COLD, LOAD, ROOM, rig } from "./room-rig.ts";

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

test("a short reconnection switches nothing", { tags: "slow" }, async () => {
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
