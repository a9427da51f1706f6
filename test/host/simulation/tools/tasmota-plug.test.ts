/** A plug that has a timer and shows its restarts, on a whole simulated node. The tests watch its relay. */
import { expect, onTestFinished, test } from "vitest";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";

const device = "tasmota-pump";

async function opened() {
  const steps = [
    { device, set: { power: true } },
    { waitSeconds: 300 },
    { device, set: { power: false }, always: true },
  ];
  const automations = [{ name: "water", device: "zigbee2mqtt-button", event: "action", steps }];
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const set = { plain: { families: ["tasmota", "zigbee2mqtt"] }, automations };
  const site = await new SimulatedSite(world, { set }).open();
  const plug = site.addTasmotaPlug("pump", { firmware: "14.4.1", reportsUptime: true, startsOn: false });
  const button = site.addMqttDevice("button");
  await world.pass("20m");
  const water = async () => {
    button.publish("zigbee2mqtt/button", { action: "single" });
    await world.until(() => plug.isOn, "1s");
    await world.pass("10s");
  };
  return { world, site, plug, water };
}

test("the plug ends a timed decision without a network, also after it has restarted", async () => {
  const { world, site, plug, water } = await opened();
  await water();
  site.inject("power cut", { at: plug, for: "10s" });
  await world.pass("1m");
  site.inject("network outage", { at: plug, for: "1h" });
  await world.pass("220s");
  expect(plug.isOn).toBe(true);
  await world.until(() => !plug.isOn, "20s");
});

test("the default after a restart is undone even if the network is late, but a press is not", async () => {
  const { world, site, plug } = await opened();
  await site.request("shadow/set", { device, desired: { power: true } });
  await world.pass("1m");
  site.inject("power cut", { at: plug, for: "10s" });
  site.inject("network outage", { at: plug, for: "3m" });
  await world.pass("1m");
  expect(plug.isOn).toBe(false);
  await world.pass("4m");
  expect(plug.isOn).toBe(true);
  plug.press();
  await world.pass("20m");
  expect(plug.isOn).toBe(false);
});
