// Run it with `node simulation.test.mts`. Set TARDIGRADE_SEED to get other faults.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createSimulation } from "tardigrade/testing";
import garden from "./simulation.mts";

test("the beds stay moist and the pump always stops, whatever fails", async (t) => {
  const simulation = createSimulation({ at: "2026-07-01T04:00+02:00" });
  t.after(() => simulation.close());
  const { site, pump, beds } = await garden(simulation);
  simulation.always("the pump is off", () => !pump.parts.relay.isOn, { grace: "31m" });
  simulation.always("the beds are moist", () => beds.every(({ moisture }) => moisture > 22));
  site.injectRandomly({ every: "3h" });
  await simulation.pass("20h");
  t.diagnostic(simulation.summary());
});

test("the gardener hears of a dry well, although a node is down", async (t) => {
  const simulation = createSimulation({ at: "2026-07-01T04:50+02:00" });
  t.after(() => simulation.close());
  const { site, pump, well } = await garden(simulation);
  site.inject("power cut", { at: "node-1" });
  well.isDry = true;
  await simulation.until(() => pump.parts.relay.isOn);
  await simulation.pass("6m");
  assert.match(site.notifications.at(-1)?.alert.summary ?? "", /dry run/);
});
