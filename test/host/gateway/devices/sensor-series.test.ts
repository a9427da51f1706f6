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
  expect(await measure([FREEZER, -19], [ROOM, 23])).toBe("1=4 2=-19 3=23");
  expect(await measure([`5F${ROOM}28`, 24])).toBe("1=4 2=-19 3=24");
  expect(await measure([FRIDGE, 5], [FREEZER, -20], [ROOM, 25])).toBe("1=5 2=-20 3=25");
  expect(await measure([SPARE, 9], [FRIDGE, 6], [FREEZER, -21], [ROOM, 26])).toBe(
    "1=6 2=-21 3=26 00000000000d=9",
  );
  expect(told()).toEqual([]);
});

test("a replaced probe is told, and takes over its series by a setting", async () => {
  const { site, measure, told } = await rig();
  await measure([FRIDGE, 4], [FREEZER, -18]);
  expect(await measure([FREEZER, -19], [SPARE, 5])).toBe("1=4 2=-19 00000000000d=5");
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

test("a rule on a series from before addresses keeps acting, also when a new probe takes its place", async () => {
  const metric = "ds18b20-1-temperature";
  const { site, measure, told } = await rig({
    "alerts.rules": [{ name: "warm", metric, above: 8, forSeconds: 0 }],
  });
  const isWarm = (): boolean => site.openAlerts().some((line) => line.startsWith("THRESHOLD"));
  await measure(["", 3], ["", -17]);
  expect([await measure([FRIDGE, 9], [FREEZER, -18]), isWarm()]).toEqual(["1=9 2=-18", true]);
  // An alert ends only after it has stayed away for some minutes.
  for (let reports = 0; reports < 5; reports += 1) await measure([SPARE, 4], [FREEZER, -18]);
  expect([await measure([SPARE, 3], [FREEZER, -18]), isWarm()]).toEqual(["1=3 2=-18 00000000000d=3", false]);
  site.cutPower(5);
  await site.pass(60);
  expect([await measure([SPARE, 10], [FREEZER, -18]), isWarm()]).toEqual([
    "1=10 2=-18 00000000000d=10",
    true,
  ]);
  expect(told()).toEqual([expect.stringMatching(/00000000000D, which stands in .* ds18b20-1-temperature$/)]);
  // The old probe returns, and gets its series back.
  expect([await measure([SPARE, 20], [FRIDGE, 5], [FREEZER, -18]), told()]).toEqual([
    "1=5 2=-18 00000000000d=20",
    [],
  ]);
  const sensors = [{ address: SPARE, metric: "ds18b20-00000000000d-temperature" }];
  await site.settle(site.configure({ "plain.sensors": sensors }));
  await site.pass(60);
  expect(await measure([SPARE, 21], [FREEZER, -18])).toBe("1=5 2=-18 00000000000d=21");
});
