/**
 * Zigbee2MQTT publishes its list of devices only when it starts. After a broker has lost its retained messages, a
 * gateway that restarts therefore has no list until the bridge restarts too.
 */
import { expect, onTestFinished, test } from "vitest";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";

test("without the bridge's list, the gateway still asks after a gap and notices a restart", async () => {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const device = "zigbee2mqtt-pump";
  const set = {
    mqtt: { mode: "external", url: "mqtt://broker:1883" },
    plain: { families: ["zigbee2mqtt"] },
    interlocks: [{ name: "flood", device, state: "state", while: 'device("zigbee2mqtt-floor").water_leak' }],
  };
  const site = await new SimulatedSite(world, { set }).open();
  await world.pass("1s");
  const floor = { water_leak: false };
  const bridge = site.addZigbeeBridge({ hasHomeAssistant: true });
  const pump = bridge.addPlug("pump", { startsOn: false });
  const sensor = bridge.addSensor("floor", () => floor);
  await world.pass("15s");
  await site.request("shadow/set", { device, desired: { state: true } });
  await world.pass("1s");
  site.inject("broker crash", { for: "1s" });
  const restart = async (meanwhile: () => void): Promise<void> => {
    site.inject("crash", { for: "10s" });
    await world.pass("5s");
    meanwhile();
    await world.pass("1m");
  };

  await restart(() => pump.press());
  expect(pump.isOn, "after an unseen change").toBe(false);
  expect(site.gateway.outputs(device)).toMatchObject([{ reported: false }]);
  await site.request("shadow/set", { device, desired: { state: true } });
  await world.pass("1s");
  site.inject("power cut", { at: pump, for: "3s" });
  await world.pass("10s");
  expect(pump.isOn, "after its power cut").toBe(true);
  await restart(() => {
    floor.water_leak = true;
    sensor.report();
  });
  expect(pump.isOn, "after an unseen leak").toBe(false);
});
