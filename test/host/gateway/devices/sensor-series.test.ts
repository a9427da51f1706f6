/** Tasmota's probes keep their series, wherever they stand in a message. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";

const [FRIDGE, FREEZER, ROOM, SPARE] = ["00000000000A", "00000000000B", "00000000000C", "00000000000D"];

async function rig(settings: object = {}) {
  const site = new AutomatedSite({ "plain.families": ["tasmota"], ...settings });
  const store = site.addMqttDevice("store");
  await site.open();
  /** Numbers the probes as Tasmota does. An empty address is left out of the message. */
  const measure = async (...probes: readonly (readonly [Id: string, Temperature: number])[]) => {
    const found = probes.map(([Id, Temperature], at) => [
      probes.length === 1 ? "DS18B20" : `DS18B20-${at + 1}`,
      { ...(Id && { Id }), Temperature },
    ]);
    store.publish("tele/store/SENSOR", JSON.stringify({ ...Object.fromEntries(found), TempUnit: "C" }));
    await site.pass(70);
    const { metrics = [] } = site.gateway.device("tasmota-store") ?? {};
    return metrics
      .map(({ name, value }) => `${name.slice("ds18b20-".length, -"-temperature".length)}=${value}`)
      .join(" ");
  };
  const told = () => site.openAlerts().filter((line) => line.startsWith("SENSOR_REPLACED"));
  return { site, measure, told };
}

test("a lost probe moves no other probe's readings, also across a restart", async () => {
  const { site, measure, told } = await rig();
  // Earlier versions have stored no addresses.
  await measure(["", 3], ["", -17], ["", 21]);
  expect(await measure([FRIDGE, 4], [FREEZER, -18], [ROOM, 22])).toBe("1=4 2=-18 3=22");
  site.cutPower(5);
  await site.pass(60);
  expect(await measure([FREEZER, -19], [ROOM, 23])).toBe("1=NaN 2=-19 3=23");
  expect(await measure([`5F${ROOM}28`, 24])).toBe("1=NaN 2=NaN 3=24");
  expect(await measure([FRIDGE, 5], [FREEZER, -20], [ROOM, 25])).toBe("1=5 2=-20 3=25");
  expect(await measure([SPARE, 9], [FRIDGE, 6], [FREEZER, -21], [ROOM, 26])).toBe(
    "1=6 2=-21 3=26 00000000000d=9",
  );
  expect(told()).toEqual([]);
});

test("a replaced probe is told, and takes over its series by a setting", async () => {
  const { site, measure, told } = await rig();
  await measure([FRIDGE, 4], [FREEZER, -18]);
  expect(await measure([FREEZER, -19], [SPARE, 5])).toBe("1=NaN 2=-19 00000000000d=5");
  expect(told()).toEqual([
    expect.stringMatching(/00000000000D, and no longer measures ds18b20-1-temperature$/),
  ]);
  const sensors = [{ address: SPARE.toLowerCase(), metric: "ds18b20-1-temperature" }];
  await site.settle(site.configure({ "plain.sensors": sensors }));
  await site.pass(60);
  expect([await measure([FREEZER, -20], [SPARE, 6]), told()]).toEqual(["1=6 2=-20 00000000000d=6", []]);
  // The old probe works after all, and is used somewhere else.
  expect(await measure([FRIDGE, 30], [FREEZER, -20], [SPARE, 7])).toBe(
    "1=7 2=-20 00000000000d=7 00000000000a=30",
  );
});

test("a new probe with a missing one's number moves no load until a person says so", async () => {
  const metric = "ds18b20-1-temperature";
  const condition = 'device("tasmota-store").ds18b20_1_temperature > 4';
  const { site, measure, told } = await rig({
    outputs: [{ name: "cool", device: "tasmota-plug", state: "power", while: condition, ifUnknown: true }],
  });
  const plug = site.addTasmotaPlug("plug");
  await measure(["", 3], ["", -17]);
  expect([await measure([FRIDGE, 3], [FREEZER, -18]), plug.isOn]).toEqual(["1=3 2=-18", false]);
  expect([await measure([SPARE, 2], [FREEZER, -18]), plug.isOn]).toEqual([
    "1=NaN 2=-18 00000000000d=2",
    true,
  ]);
  site.cutPower(5);
  await site.pass(60);
  await measure([SPARE, 1], [FREEZER, -18]);
  const history = site.gateway.history({
    device: "tasmota-store",
    metric,
    fromMs: 0,
    toMs: 8e15,
    resolution: "raw",
    limit: 9,
  });
  expect([history.map(({ value }) => value), plug.isOn]).toEqual([[3, 3, Number.NaN], true]);
  expect(site.gateway.device("tasmota-store")?.newSensors).toEqual([{ address: SPARE, metric }]);
  // The gateway does not restart for the answer, and an answer for another device does not count.
  const { gateway } = site;
  const answer = (device: string) =>
    site.settle(site.configure({ "plain.sensors": [{ address: SPARE, metric, device }] }));
  await answer("tasmota-barn");
  expect(await measure([SPARE, 2], [FREEZER, -18])).toMatch(/^1=NaN/);
  await answer("tasmota-store");
  expect(await measure([SPARE, 2], [FREEZER, -18])).toMatch(/^1=2/);
  expect([plug.isOn, told(), site.gateway === gateway]).toEqual([false, [], true]);
});
