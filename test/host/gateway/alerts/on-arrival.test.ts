// @module-tag slow
/** An alarm is judged when its value arrives, also if the site cannot store that value. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";
import { PLUG } from "../../../support/outputs/plug-rig.ts";

const HOT = { name: "hot", metric: "temperature", above: 50, forSeconds: 0, severity: "critical" };

async function rig(nodes: number) {
  const site = new AutomatedSite({ "alerts.rules": [HOT] }, nodes);
  const values = { water_leak: false, temperature: 20 };
  const floor = site.addZigbeeBridge().addSensor("floor", () => values);
  await site.open();
  const sense = (changed: Partial<typeof values>, seconds = 60) => {
    Object.assign(values, changed);
    floor.report();
    return site.pass(seconds);
  };
  const told = () => site.phoneLines().filter((line) => /leak|temperature/.test(line));
  return { site, floor, sense, told };
}

test("a full disk hides no reading from a rule or the page, and a restart neither ends nor repeats its alert", async () => {
  const { site, sense, told } = await rig(1);
  site.inject("full disk");
  await sense({ temperature: 21 });
  await sense({ temperature: 80 });
  expect(told()).toEqual([expect.stringMatching(/^firing temperature .* 80/)]);
  expect(site.gateway.device("zigbee2mqtt-floor")?.metrics).toContainEqual(
    expect.objectContaining({ name: "temperature", value: 80 }),
  );
  site.inject("crash", { at: site.node, for: "5s" });
  await site.pass(200);
  expect([told().length, site.openAlerts()]).toEqual([
    1,
    expect.arrayContaining([expect.stringMatching(/ 80/)]),
  ]);
  await sense({ temperature: 20 }, 400);
  expect(told().at(-1)).toMatch(/^resolved temperature/);
});

test("a node without a majority reports the leak and the heat that it hears", async () => {
  const { site, floor, sense, told } = await rig(3);
  for (const at of site.nodes) if (at !== floor.node) site.inject("power cut", { at });
  await site.pass(90);
  await sense({ water_leak: true, temperature: 80 }, 120);
  expect(told().join()).toMatch(/firing .*leak/);
  expect(told().join()).toMatch(/temperature/);
});

test("a board that must keep its readings still shows them to an interlock, and each is stored once", async () => {
  const site = new AutomatedSite({
    interlocks: [{ device: PLUG, state: "power", name: "hot", while: 'device("floor").temperature > 50' }],
  });
  const heater = site.addTasmotaPlug("plug", { startsOn: true });
  let celsius = 20;
  type Parts = { trigger: { isPressed: boolean } };
  await site.open();
  const board = await site.addBoard<Parts>("floor", "test/fixtures/orders/floor/app.ts", {
    analog: () => celsius / 100,
  });
  const measure = (value: number) => {
    celsius = value;
    board.parts.trigger.isPressed = !board.parts.trigger.isPressed;
    return site.pass(15);
  };
  await site.pass(10);
  await measure(20);
  const makeRoom = site.inject("full disk");
  for (const value of [21, 22, 23]) await measure(value);
  expect(heater.isOn).toBe(true);
  await measure(80);
  expect(heater.isOn).toBe(false);
  makeRoom();
  await site.pass(120);
  const range = { device: "floor", metric: "temperature", fromMs: 0, toMs: site.world.nowMs };
  const stored = site.gateway.history({ ...range, resolution: "raw", limit: 9 });
  expect(stored.map(({ value }) => Math.round(value))).toEqual([20, 21, 22, 23, 80]);
});
