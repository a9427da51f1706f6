/** A cache, a backup or a late message may stop a machine and raise a hazard, but never starts one or ends a hazard. */
import { describe, expect, test } from "vitest";
import type { Overrides } from "../../../../host/config/overrides.ts";
import { ZonelessOrder } from "../../../../host/gateway/devices/plain/clock-behind.ts";
import { AutomatedSite } from "../../../support/automations/site.ts";
import { PLUG } from "../../../support/outputs/plug-rig.ts";

const FLOOR = "zigbee2mqtt-floor";
const PUMP = { device: PLUG, state: "power" };
const WET = `device("${FLOOR}").water_leak`;
const FLOOD = { ...PUMP, name: "flood", while: WET };

async function rig(
  settings: Overrides = { interlocks: [FLOOD] },
  { hasHomeAssistant = false, nodes = 1 } = {},
) {
  const site = new AutomatedSite(settings, nodes);
  const pump = site.addTasmotaPlug("plug", { reportsUptime: true, startsOn: !("outputs" in settings) });
  const bridge = site.addZigbeeBridge({ hasHomeAssistant });
  const values = { water_leak: false };
  const floor = bridge.addSensor("floor", () => values);
  await site.open();
  const sense = (isWet: boolean) => {
    values.water_leak = isWet;
    floor.report();
    return site.pass(5);
  };
  /** The bridge saves its cache, hears the floor change, and comes back from a crash with the saved one. */
  const crashAfter = async (isWet: boolean) => {
    bridge.save();
    await sense(isWet);
    const start = bridge.endProgram("crash");
    await site.pass(5);
    start();
    await site.pass(90);
  };
  const codes = () => site.openAlerts().map((one) => one.split(" ")[0]);
  return { site, pump, bridge, sense, crashAfter, codes };
}

describe("the saved cache of a bridge that has crashed", () => {
  test("ends neither the interlock nor the leak, also after a restart, until the value changes", async () => {
    const { site, pump, bridge, sense, crashAfter, codes } = await rig();
    await crashAfter(true);
    expect([pump.isOn, site.phoneLines().filter((line) => line.startsWith("resolved"))]).toEqual([false, []]);
    expect(site.phoneLines()).toContainEqual(
      expect.stringMatching(/in doubt, so the interlock flood must wait/),
    );
    // The bridge adds its cache to each report of the battery.
    bridge.hear("floor", { battery: 80 });
    site.cutPower(5);
    await site.pass(60);
    bridge.hear("floor", { battery: 79 });
    await site.pass(30);
    expect([pump.isOn, codes()]).toEqual([false, expect.arrayContaining(["INPUT_IN_DOUBT"])]);
    await sense(true);
    await sense(false);
    await site.pass(15);
    expect([pump.isOn, codes().includes("INPUT_IN_DOUBT")]).toEqual([true, false]);
  });

  test("counts once a person confirms what the page has shown", async () => {
    const { site, pump, crashAfter, codes } = await rig();
    await crashAfter(true);
    const confirm = (isWet: boolean) =>
      site.settle(site.request("device/confirm", { device: FLOOR, values: { "water-leak": isWet } }));
    await expect(confirm(true)).rejects.toThrow(/now has water-leak at false/);
    expect([pump.isOn, await confirm(false)]).toEqual([false, { confirmed: ["water-leak"] }]);
    await site.pass(120);
    expect([pump.isOn, codes()]).toEqual([true, ["BRIDGE_SETTING"]]);
  });

  test.each([
    ["a reading that the cache cannot have starts a load", "20m", true],
    ["one that the sensor has had until shortly before starts none", "2m", false],
  ])("in a sensor's first report, %s", { tags: "slow" }, async (_, coldFor, isStarted) => {
    const warm = 'device("zigbee2mqtt-room").temperature > 15';
    const { site, pump, bridge } = await rig({ outputs: [{ ...PUMP, name: "cool", while: warm }] });
    bridge.addSensor("room", () => ({ temperature: 20 })).report();
    await site.pass(1800);
    bridge.hear("room", { temperature: 10 });
    await site.pass(parseInt(coldFor, 10) * 60);
    bridge.hear("room", { temperature: 11 });
    await site.pass(5);
    expect(pump.isOn).toBe(false);
    const start = bridge.endProgram("crash");
    await site.pass(5);
    start();
    // The radio is heard before the bridge sends its cache, so one message has both.
    await site.pass(2);
    bridge.hear("room", { temperature: 20 });
    await site.pass(90);
    expect(pump.isOn).toBe(isStarted);
  });

  test("engages an interlock", async () => {
    const { pump, sense, crashAfter } = await rig();
    await sense(true);
    await crashAfter(false);
    expect(pump.isOn).toBe(false);
  });

  test("starts no load that follows a condition, and no automation", async () => {
    const steps = [{ device: "tasmota-fan", set: { power: true } }];
    const { site, pump, sense, crashAfter } = await rig({
      outputs: [{ ...PUMP, name: "water", while: `not ${WET}` }],
      automations: [{ name: "air", when: `not ${WET}`, steps }],
    });
    const fan = site.addTasmotaPlug("fan", { startsOn: false });
    await site.pass(15);
    await sense(true);
    await sense(false);
    expect([pump.isOn, fan.isOn]).toEqual([true, true]);
    fan.press();
    await site.pass(5);
    expect(fan.isOn).toBe(false);
    await crashAfter(true);
    expect([pump.isOn, fan.isOn]).toEqual([false, false]);
  });
});

test("a bridge that is silent after a restart is reported, although its broker retains that it is online", {
  tags: "slow",
}, async () => {
  const { site, bridge } = await rig({ interlocks: [FLOOD] });
  site.inject("power cut", { at: site.node, for: "10s" });
  await site.pass(1);
  site.inject("power cut", { at: bridge });
  await site.pass(130);
  expect(site.phoneLines()).toContainEqual(expect.stringMatching(/^firing .*silent: zigbee2mqtt-bridge/));
});

test("a bridge without the integration is named before any gap", { tags: "slow" }, async () => {
  for (const hasHomeAssistant of [false, true]) {
    const { site, codes } = await rig(undefined, { hasHomeAssistant });
    await site.pass(600);
    expect([codes(), site.phoneLines()]).toEqual([hasHomeAssistant ? [] : ["BRIDGE_SETTING"], []]);
  }
});

test("a time without a zone that is earlier than the last is late, until the clock runs on from there", () => {
  const order = new ZonelessOrder();
  const noonMs = Date.UTC(2026, 9, 25, 12);
  const take = (statedS: number, arrivedS: number) =>
    order.isOvertaken(noonMs + statedS * 1000, arrivedS * 1000);
  expect([take(0, 0), take(20, 20), take(0, 30), take(0, 31), take(40, 40)]).toEqual([
    false,
    false,
    true,
    true,
    false,
  ]);
  expect([take(50 - 3600, 50), take(53 - 3600, 53), take(60 - 3600, 60)]).toEqual([true, false, false]);
  expect(order.isOvertaken(5000, 70_000)).toBe(false);
});

test("a restored backup starts no load until its input is heard, because the floor may have changed since", async () => {
  const { site, pump, sense } = await rig();
  await site.settle(site.request("shadow/set", { device: PLUG, desired: { power: true } }));
  const archive = await site.node.backUp();
  await sense(true);
  await site.node.restore(archive);
  await site.pass(180);
  expect(pump.isOn).toBe(false);
  expect(site.openAlerts()).toContainEqual(expect.stringMatching(/^(INPUT_IN_DOUBT|OUTPUT_UNCERTAIN)/));
});
