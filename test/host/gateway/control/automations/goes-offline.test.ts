/** A device may die while no gateway runs, so that nobody hears its last will. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../../support/automations/site.ts";

test("a pump that does not return after a power cut stops its heater", async () => {
  const steps = [{ device: "tasmota-heater", set: { power: false } }];
  const site = new AutomatedSite({ automations: [{ name: "dry", device: "pump", goes: "offline", steps }] });
  const heater = site.addTasmotaPlug("heater", { startsOn: true });
  const pump = site.board("pump", { metrics: [{ name: "flow", unit: "L" }] });
  site.world.every(10_000, () => pump.telemetry([1]));
  await site.open();
  await site.pass(120);
  site.cutPower(60);
  await site.pass(5);
  pump.disconnect();
  await site.pass(70);
  expect(heater.isOn).toBe(true);
  await site.pass(300);
  expect(heater.isOn).toBe(false);
});
