// @module-tag slow
import { expect, test } from "vitest";
import type { SimulatedNode } from "../../../../host/simulation/tools/site/node.ts";
import { AutomatedSite } from "../../../support/automations/site.ts";

test("a node reads a discovered device whose only announcement it has missed", async () => {
  const mqtt = { mode: "external", url: "mqtt://broker.invalid" };
  const site = new AutomatedSite({ mqtt, "plain.families": ["homeassistant"] }, 3);
  const sensor = site.addMqttDevice("floor", {});
  await site.open();
  const [absent, ...others] = site.nodes.toReversed() as [SimulatedNode, ...SimulatedNode[]];
  const restart = site.inject("crash", { at: absent });
  for (const state_topic of ["floor/old", "floor/water"]) {
    const config = { name: "water", state_topic, device: { identifiers: "floor" } };
    sensor.publish("homeassistant/binary_sensor/floor/water/config", config);
  }
  await site.pass(5);
  // The broker forgets what it has kept for the absent node.
  site.inject("broker crash", { for: "1s" });
  restart();
  await site.pass(60);
  for (const at of others) site.inject("crash", { at });
  site.heartbeats?.wake(60_000);
  await site.pass(40);
  sensor.publish("floor/water", "ON");
  sensor.publish("floor/old", "OFF");
  await site.pass(20);
  expect(site.gateway.shadow("ha-floor").reported).toEqual({ water: true });
});
