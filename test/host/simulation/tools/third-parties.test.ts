/** The external broker, and the devices that are as rude as real ones. A listener on the broker sees what they say. */
import { expect, onTestFinished, test } from "vitest";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";
import { IS_HUNT } from "../../../support/tier.ts";

async function open(nodes = 1) {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const set = {
    mqtt: { mode: "external", url: "mqtt://broker:1883" },
    plain: { families: ["shelly", "tasmota", "zigbee2mqtt"] },
  };
  const site = await new SimulatedSite(world, { set, nodes }).open();
  const listen = (filter: string): string[] => {
    const heard: string[] = [];
    site.addMqttDevice(`listener-${site.devices.length}`, {
      hasBattery: true,
      subscribe: filter,
      onMessage: (topic, payload) => heard.push(`${topic} ${payload}`),
    });
    return heard;
  };
  return { world, site, listen };
}

test.each([
  ["broker shutdown", "offline", ["tele/pump/LWT Offline", "tele/pump/LWT Online"]],
  ["broker crash", "online", ["tele/pump/LWT Online"]],
] as const)(
  "in a %s, a plug counts as %s, and then says only that it is back",
  async (fault, state, said) => {
    const { world, site, listen } = await open();
    const plug = site.addTasmotaPlug("pump", { isRealistic: true });
    await world.pass("20s");
    site.inject(fault, { for: "15s" });
    const heard = listen("+/pump/LWT");
    await world.pass("14s");
    expect([plug.isConnected, site.gateway.device(plug.id)?.state]).toEqual([false, state]);
    await world.pass("10s");
    expect(plug.isConnected).toBe(false);
    await world.pass("20s");
    expect(heard).toEqual(said);
    await site.request("command", { device: plug.id, name: "set", args: { power: true } });
    expect(plug.isOn).toBe(true);
  },
);

test("the broker keeps a message of QoS 1 for a gateway that is away, but none of QoS 0", async () => {
  const { world, site } = await open();
  const devices = ([0, 1] as const).map((qos) => site.addMqttDevice(`q${qos}`, { qos }));
  await world.pass("5s");
  site.inject("crash", { for: "10s" });
  await world.pass("1s");
  for (const one of devices) one.publish(`tele/${one.id}/STATE`, { POWER: "ON" });
  await world.pass("20s");
  expect(devices.map(({ id }) => site.gateway.device(`tasmota-${id}`) !== undefined)).toEqual([false, true]);
});

test("a bridge drops a report without its broker, and repeats its saved cache after a power cut", async () => {
  const { world, site, listen } = await open();
  const floor = { water_leak: false };
  const bridge = site.addZigbeeBridge();
  const sensor = bridge.addSensor("floor", () => floor);
  await world.pass("301s");
  const heard = listen("zigbee2mqtt/floor");
  for (const fault of ["network outage", "power cut"] as const) {
    expect(heard).toEqual([]);
    site.inject(fault, { at: bridge, for: "30s" });
    await world.pass("20s");
    floor.water_leak = true;
    sensor.report();
    await world.pass("1m");
  }
  expect(heard).toEqual(['zigbee2mqtt/floor {"battery":90,"water_leak":false}']);
});

test.each(IS_HUNT ? [1, 3] : [1])(
  "a Shelly and a Zigbee plug get their values again after a restart, with %i nodes",
  async (nodes) => {
    const { world, site } = await open(nodes);
    const shelly = site.addShellyRelay("heater", { startsOn: false });
    const plug = site.addZigbeeBridge().addPlug("freezer", { startsOn: false });
    await world.pass("15s");
    await site.request("shadow/set", { device: shelly.id, desired: { "switch-0": true } });
    await site.request("shadow/set", { device: plug.id, desired: { state: true } });
    await world.pass("5s");
    for (const at of [shelly, plug]) site.inject("power cut", { at, for: "3s" });
    await world.pass("3100ms");
    expect([shelly.isOn, plug.isOn]).toEqual([false, false]);
    await world.until(() => shelly.isOn && plug.isOn, "10s");
  },
);
