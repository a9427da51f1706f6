// @module-tag slow
/** Which restarts and restores leave a gap in the timeline of a state. */
import { expect, test } from "vitest";
import { AutomatedSite } from "../../../support/automations/site.ts";
import { ALL, timelineSince } from "./state-timeline.ts";

test("a restart takes no state from the time in which the gateway has run", async () => {
  const site = new AutomatedSite({});
  const door = site.addMqttDevice("zigbee2mqtt-door");
  await site.open();
  door.publish("zigbee2mqtt/door", { contact: true });
  await site.pass(110);
  const query = { ...ALL, device: "zigbee2mqtt-door", state: "contact", toMs: site.world.clock.wallMs() };
  const before = site.gateway.stateHistory(query).changes;
  site.cutPower(3600);
  await site.pass(3700);
  expect(before).toHaveLength(1);
  expect(site.gateway.stateHistory(query).changes).toEqual(before);
  expect(site.gateway.stateHistory({ ...query, ...ALL }).changes.at(-1)?.value).toBeNull();
});

test("states are unknown between a backup and its restore, and not for the quiet time before it", async () => {
  const site = new AutomatedSite({});
  const door = site.addMqttDevice("zigbee2mqtt-door");
  await site.open();
  door.publish("zigbee2mqtt/door", { contact: true });
  await site.pass(600);
  const { node, world } = site;
  const backup = await site.settle(node.backUp());
  const savedMs = world.clock.wallMs();
  await site.pass(1200);
  const release = node.down.begin();
  node.kill({ hasPower: false });
  await node.restore(backup);
  release();
  await site.pass(120);
  door.publish("zigbee2mqtt/door", { contact: true });
  await site.pass(30);
  expect(timelineSince(site, savedMs, "zigbee2mqtt-door", "contact")).toEqual(["0=?", "20=true"]);
});

test("a node that restarts alone leaves no gap", async () => {
  const site = new AutomatedSite({}, 3);
  site.addTasmotaPlug("lamp", { startsOn: true });
  await site.open();
  await site.pass(120);
  site.cutPower(600, site.ownerOf("tasmota-lamp"));
  await site.pass(700);
  const { changes } = site.gateway.stateHistory({ ...ALL, device: "tasmota-lamp", state: "power" });
  expect(changes.map(({ value }) => value)).toEqual([true]);
});
