// @module-tag slow
/** What control does about the reports that it may have missed, with devices that are as rude as real ones. */
import { describe, expect, test } from "vitest";
import { SimulatedBroker } from "../../../../host/simulation/machine/broker.ts";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { AutomatedSite, worldOfTest } from "../../../support/automations/site.ts";
import { PLUG } from "../../../support/outputs/plug-rig.ts";
import { addBridge } from "../../../support/outputs/zigbee-bridge.ts";

const PUMP = { device: PLUG, state: "power" };
const FLOOD = { ...PUMP, name: "flood", while: 'device("zigbee2mqtt-floor").water_leak' };
const FREEZER = "zigbee2mqtt-freezer";

async function rig(settings: object = {}, options: Parameters<typeof addBridge>[1] = {}, nodes = 1) {
  const site = new AutomatedSite({ interlocks: [FLOOD], ...settings }, nodes);
  const pump = site.addTasmotaPlug("plug", { reportsUptime: true, reportsEvery: "1d" });
  const bridge = addBridge(site, options);
  await site.open();
  // A first message within a minute of the bridge's start would be its old cache, on which no load starts.
  await site.pass(60);
  for (const name of ["floor", "freezer", "room"] as const) bridge.report(name);
  await site.pass(15);
  const set = (device: string, desired: Record<string, boolean>) =>
    site.settle(site.request("shadow/set", { device, desired }));
  await set(PLUG, { power: true });
  const restart = async (meanwhile: () => void = () => undefined): Promise<void> => {
    const end = site.inject("crash", { at: site.node });
    await site.pass(5);
    meanwhile();
    end();
  };
  const alerts = () => site.openAlerts().filter((one) => !one.startsWith("BRIDGE_SETTING"));
  const codes = () => alerts().map((one) => one.split(" ")[0]);
  return { site, pump, bridge, set, restart, alerts, codes };
}

test('a person\'s "off" that cannot pass the broker raises an alert, although the device might be asleep', async () => {
  const site = await new AutomatedSite({
    "plain.families": ["esphome"],
    mqtt: { mode: "external", url: "mqtt://broker.invalid" },
  }).open();
  const lamp = site.addMqttDevice("esphome-lamp", {});
  await site.pass(15);
  lamp.publish("lamp/switch/relay/state", "ON");
  await site.pass(15);
  site.inject("broker shutdown");
  await site.pass(15);
  await site.settle(site.gateway.setDesired("esphome-lamp", { relay: false }));
  await site.pass(90);
  expect(site.openAlerts()).toContainEqual(expect.stringContaining("OUTPUT_DIFFERS"));
});

test.each([
  ["10s", []],
  ["2m", ["INPUT_UNCONFIRMED", "OUTPUT_OVERRULED"]],
] as const)(
  "after a broker's outage of %s, a measurement that control reads has the alerts %j until it comes",
  async (length, wanted) => {
    const { site, bridge, codes } = await rig({
      mqtt: { mode: "external", url: "mqtt://broker.invalid" },
      interlocks: [{ ...PUMP, name: "hot", while: 'device("zigbee2mqtt-room").temperature > 90' }],
    });
    site.inject("broker shutdown", { for: length });
    await site.pass(length === "2m" ? 150 : 40);
    expect(codes()).toEqual(wanted);
    bridge.report("room", { temperature: 30 });
    await site.pass(15);
    expect(codes()).toEqual([]);
  },
);

describe("a sensor that sleeps", () => {
  test("stops the pump for a leak during a restart, because its bridge is asked for its cache", async () => {
    const { site, pump, bridge, restart } = await rig();
    await restart(() => bridge.report("floor", { water_leak: true }));
    await site.pass(25);
    expect(pump.isOn).toBe(true);
    await site.pass(50);
    expect(pump.isOn).toBe(false);
  });

  test.each([
    [false, 29.5],
    [false, 35],
    [true, 29.5],
    [true, 35],
  ])(
    "loses no reading that comes when the cache would: integration %s, %d s",
    async (hasHomeAssistant, seconds) => {
      const { site, bridge, restart } = await rig({}, { hasHomeAssistant });
      await restart();
      await site.pass(3 + seconds);
      const fromMs = site.world.nowMs;
      bridge.report("room");
      await site.pass(30);
      const range = { device: "zigbee2mqtt-room", metric: "temperature", fromMs: fromMs - 20_000 };
      expect(
        site.gateway.history({ ...range, toMs: site.world.nowMs, resolution: "raw", limit: 9 }),
      ).toHaveLength(1);
    },
  );

  test("needs no warning if its bridge answers for it, or if the pump is off", async () => {
    for (const hasHomeAssistant of [true, false]) {
      const { site, set, restart, codes } = await rig({}, { hasHomeAssistant });
      await set(PLUG, { power: hasHomeAssistant });
      await restart();
      await site.pass(300);
      expect([codes(), site.phoneLines()]).toEqual([hasHomeAssistant ? [] : ["INPUT_UNCONFIRMED"], []]);
    }
  });

  test("holds its value after a gap, with one warning, until it reports", async () => {
    const { site, pump, bridge, restart, alerts } = await rig({}, { hasHomeAssistant: false });
    await restart();
    await site.pass(3600);
    expect([pump.isOn, alerts(), site.phoneLines()]).toEqual([
      true,
      [expect.stringMatching(/^INPUT_UNCONFIRMED .*floor.* the interlock flood may be out of date$/)],
      [expect.stringMatching(/^firing .*floor has not confirmed/)],
    ]);
    bridge.report("floor");
    await site.pass(90);
    expect(alerts()).toEqual([]);
  });

  test("keeps that warning open through another restart, without an all-clear", async () => {
    const { site, restart, codes } = await rig({}, { hasHomeAssistant: false });
    await restart();
    await site.pass(600);
    await restart();
    await site.pass(20);
    expect(codes()).toEqual(["INPUT_UNCONFIRMED"]);
    await site.pass(600);
    expect(site.phoneLines()).toEqual([expect.stringMatching(/^firing .*floor has not confirmed/)]);
  });

  test("engages the interlock once it is overdue after a gap, and releases it with its next report", async () => {
    const { site, pump, bridge, restart } = await rig({}, { hasHomeAssistant: false });
    for (let count = 0; count < 40; count += 1) {
      bridge.report("floor");
      await site.pass(300);
    }
    await restart();
    await site.pass(600);
    expect(pump.isOn).toBe(true);
    await site.pass(3600);
    expect(pump.isOn).toBe(false);
    bridge.report("floor");
    await site.pass(2);
    expect(pump.isOn).toBe(true);
  });

  test("keeps its state after a gap if an entry of ignore says that it is idle", async () => {
    const ignore = [{ device: "zigbee2mqtt-floor", unless: `not device("${PLUG}").power` }];
    const { site, pump, bridge, restart } = await rig({ alerts: { ignore } }, { hasHomeAssistant: false });
    for (let count = 0; count < 40; count += 1) {
      bridge.report("floor");
      await site.pass(300);
    }
    await restart();
    await site.pass(4200);
    expect(pump.isOn).toBe(true);
  });

  test("is unconfirmed while its bridge is offline, but not after new settings", async () => {
    const { site, bridge, codes } = await rig();
    await site.configure({ interlocks: [{ ...FLOOD, name: "renamed" }] });
    await site.pass(120);
    expect(codes()).toEqual([]);
    site.inject("power cut", { at: bridge.unit });
    await site.pass(150);
    expect(site.openAlerts()).toContainEqual(expect.stringMatching(/INPUT_UNCONFIRMED .*interlock renamed/));
  });
});

describe("a Zigbee plug that is off after a power cut", () => {
  test("gets its decision again when it announces itself, without an alert", async () => {
    const { site, bridge, set, codes } = await rig();
    await set(FREEZER, { state: true });
    bridge.restartFreezer();
    await site.pass(90);
    expect([bridge.cache.freezer.state, codes()]).toEqual(["ON", []]);
    expect(site.gateway.shadow(FREEZER)?.desired).toEqual({ state: true });
  });

  test("stays off after the gateway's crash, because a person may have stopped it, and that is sent at once", async () => {
    const { site, bridge, set, restart } = await rig({ interlocks: [] });
    await set(FREEZER, { state: true });
    await restart(() => bridge.restartFreezer());
    await site.pass(35);
    expect([bridge.cache.freezer.state, site.phoneLines()]).toEqual([
      "OFF",
      [expect.stringMatching(/has changed unseen, and stays off$/)],
    ]);
  });

  test("gets its decision again if the gateway has lost its power too, but only that once", async () => {
    const { site, bridge, set, restart } = await rig({ interlocks: [] });
    await set(FREEZER, { state: true });
    const end = site.inject("power cut", { at: site.node });
    await site.pass(5);
    bridge.restartFreezer();
    end();
    await site.pass(45);
    expect([bridge.cache.freezer.state, site.openAlerts()]).toEqual([
      "ON",
      [expect.stringMatching(/^OUTPUT_UNCERTAIN .* had changed unseen, and was set to on again$/)],
    ]);
    await restart(() => bridge.report("freezer", { state: "OFF" }));
    await site.pass(45);
    expect(bridge.cache.freezer.state).toBe("OFF");
  });

  test("stays off after a planned reboot of the gateway's machine", async () => {
    const { site, bridge, set } = await rig({ interlocks: [] });
    await set(FREEZER, { state: true });
    const { node } = site;
    const end = site.inject("shutdown", { at: node });
    await site.pass(5);
    node.powerCuts += 1;
    bridge.report("freezer", { state: "OFF" });
    end();
    await site.pass(45);
    expect(bridge.cache.freezer.state).toBe("OFF");
  });

  test("stays off after a press that the gateway has seen, also soon after a restart", async () => {
    const { site, bridge, set, restart, codes } = await rig({ interlocks: [] });
    await set(FREEZER, { state: true });
    await restart();
    await site.pass(30);
    bridge.report("freezer", { state: "OFF" });
    await site.pass(400);
    expect([bridge.cache.freezer.state, codes(), bridge.questions]).toEqual(["OFF", [], ["freezer"]]);
  });
});

describe("the newest report wins", () => {
  const heating = { ...PUMP, name: "heating", while: 'device("zigbee2mqtt-room").temperature < 19' };
  const settings = { interlocks: [], outputs: [heating] };

  test("although the bridge's clock is behind", async () => {
    const { site, pump, bridge } = await rig(settings, { clockOffMs: -90_000 });
    bridge.report("room", { temperature: 3 });
    await site.pass(120);
    expect(pump.isOn).toBe(true);
  });

  test("although the gateway's clock is set back after a restart", async () => {
    const { site, pump, bridge, restart } = await rig(settings);
    bridge.report("room", { temperature: 3 });
    await site.pass(600);
    bridge.report("room", { temperature: 22 });
    await site.pass(10);
    await restart(() => site.inject("wrong clock", { at: "node-1", by: "-7m" }));
    for (let step = 0; step < 20; step += 1) {
      await site.pass(10);
      expect(pump.isOn).toBe(false);
    }
  });

  test("although the disk is full, and also after a crash that loses what the log has refused", async () => {
    const { site, pump, bridge, restart } = await rig({ outputs: [heating] });
    const makeRoom = site.inject("full disk", { at: site.node });
    for (let count = 0; !site.openAlerts().join().includes("DISK_FULL"); count += 1) {
      bridge.report("freezer", { note: `${count}`.padEnd(40), [`power${count % 400}`]: count });
      if (count % 50 === 0) await site.pass(1);
      expect(count).toBeLessThan(100_000);
    }
    bridge.report("room", { temperature: 3 });
    await site.pass(60);
    expect(pump.isOn).toBe(true);
    bridge.report("floor", { water_leak: true });
    await site.pass(1);
    expect(pump.isOn).toBe(false);
    bridge.isDeaf = true;
    await restart(makeRoom);
    for (let step = 0; step < 12; step += 1) {
      await site.pass(10);
      expect(pump.isOn).toBe(false);
    }
    bridge.report("floor", { water_leak: false });
    await site.pass(2);
    expect(pump.isOn).toBe(true);
  });
});

test.each([
  ["is back, and has said so before the gateway has reconnected", true],
  ["has not said that it is back", false],
])("after a restart of the broker, an interlock stops a pump that %s", async (_, saysOnline) => {
  const world = worldOfTest();
  const externalBroker = new SimulatedBroker();
  const interlock = { ...PUMP, name: "flood", while: 'device("tasmota-floor").power' };
  const site = await new SimulatedSite(world, {
    externalBroker,
    set: { "plain.families": ["tasmota"], interlocks: [interlock] },
  }).open();
  const commands: string[] = [];
  await world.clock.finish(
    externalBroker.subscribe("cmnd/plug/POWER", ({ payload }) =>
      commands.push(new TextDecoder().decode(payload)),
    ),
  );
  const say = (topic: string, text: string, retain = false) => {
    externalBroker.publish(topic, text, { retain });
    return world.pass("5s");
  };
  await say("tele/plug/STATE", '{"POWER":"ON"}');
  await say("tele/floor/STATE", '{"POWER":"OFF"}');
  await say("tele/plug/LWT", "Offline", true);
  site.node.process.client?.setUp(false);
  if (saysOnline) await say("tele/plug/LWT", "Online", true);
  site.node.process.client?.setUp(true);
  await world.pass("5s");
  await say("tele/floor/STATE", '{"POWER":"ON"}');
  expect([commands[0], site.gateway.device(PLUG)?.state]).toEqual(["OFF", saysOnline ? "online" : "offline"]);
});

test("a switch that is offline engages its interlock, and is asked for the change that it has missed", async () => {
  const site = new AutomatedSite({
    interlocks: [{ ...PUMP, name: "float", while: 'device("tasmota-float").power' }],
  });
  const pump = site.addTasmotaPlug("plug", { startsOn: true });
  const float = site.addTasmotaPlug("float", { startsOn: false, isRealistic: true, reportsEvery: "1d" });
  await site.open();
  await site.pass(60);
  site.inject("network outage", { at: float, for: "20m" });
  await site.pass(1100);
  expect(pump.isOn).toBe(false);
  float.press();
  await site.pass(250);
  expect([pump.isOn, site.gateway.shadow("tasmota-float")?.reported.power]).toEqual([false, true]);
});
