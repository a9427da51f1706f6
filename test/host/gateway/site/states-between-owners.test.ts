// @module-tag slow
/** A third-party device sends a state only when it changes, so no change of owner may lose or revert one. */
import { describe, expect, test } from "vitest";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import type { SimulatedNode } from "../../../../host/simulation/tools/site/node.ts";
import { AutomatedSite } from "../../../support/automations/site.ts";
import { byTier } from "../../../support/tier.ts";

const RULES = [
  {
    family: "s",
    topic: "s/{device}",
    fields: [
      { path: "state.*", state: "{1}" },
      { path: "level", metric: "level" },
    ],
  },
];
const SENSORS = Array.from({ length: 24 }, (_, index) => `d${index}`);

/** All sensors are connected to `entry`, and `other` owns some of them. */
async function rig() {
  const site = new AutomatedSite({ "plain.rules": RULES }, 3);
  const [other, , entry] = site.nodes as [SimulatedNode, SimulatedNode, SimulatedNode];
  const client = site.addMqttDevice("sensors", { hasBattery: true, nodes: [entry] });
  await site.open();
  const sendAll = async (payload: object, apartSeconds = 0) => {
    const acknowledged: string[] = [];
    for (const name of SENSORS) {
      const onAcknowledged = () => acknowledged.push(name);
      client.send(`s/${name}`, Buffer.from(JSON.stringify(payload)), { onAcknowledged });
      await site.pass(apartSeconds);
    }
    await site.pass(20);
    return acknowledged;
  };
  await sendAll({ state: { wet: false, open: false }, level: 1 });
  const statesOf = (names: string[]) => names.map((name) => entry.gateway.shadow(`s-${name}`).reported);
  return { site, other, entry, client, sendAll, statesOf };
}

describe("a device's states are stored by the node that it is connected to", () => {
  test("a state is stored although its owner has just died", async () => {
    const { site, other, sendAll, statesOf } = await rig();
    site.cutPower(600, other);
    expect(await sendAll({ state: { wet: true } }, 0.1)).toEqual(SENSORS);
    expect(statesOf(SENSORS)).toEqual(SENSORS.map(() => ({ wet: true, open: false })));
  });

  test("a state is stored although no node owns anything yet after a power cut", async () => {
    const { site, client, sendAll, statesOf } = await rig();
    site.inject("power cut", { for: "30s" });
    await site.pass(30);
    while (!client.isConnected) await site.pass(0.01);
    expect(await sendAll({ state: { wet: true } }, 0.02)).toEqual(SENSORS);
    expect(statesOf(SENSORS)).toEqual(SENSORS.map(() => ({ wet: true, open: false })));
  });

  test("a node that takes a device over does not bring back the states that it knew earlier", async () => {
    const { site, other, sendAll, statesOf } = await rig();
    // A node that has just started keeps its lease through a stall, in which another node stands in for it.
    site.cutPower(10, other);
    await site.pass(30);
    site.inject("freeze", { at: other, for: "5s" });
    await site.pass(4);
    await sendAll({ state: { open: true } });
    // A new owner reports the version of the desired values together with the states.
    for (const name of SENSORS)
      await site.settle(site.request("shadow/set", { device: `s-${name}`, desired: { note: 1 } }));
    await sendAll({ state: { open: false, wet: true } });
    site.cutPower(600, other);
    await site.pass(20);
    expect(statesOf(SENSORS)).toEqual(SENSORS.map(() => ({ wet: true, open: false })));
    await sendAll({ state: { open: true } });
    expect(statesOf(SENSORS)).toEqual(SENSORS.map(() => ({ wet: true, open: true })));
  });
});

test("the owner stores the states that a node with a stuck log cannot", async () => {
  const { site, other, entry, client } = await rig();
  const names = SENSORS.filter((name) => other.host?.ownership.serves(`s-${name}`));
  (entry.host as GatewayHost).appender.hold = true;
  for (const name of names) client.publish(`s/${name}`, { state: { wet: true } });
  await site.pass(1.5);
  expect(names.length).toBeGreaterThan(0);
  expect(names.map((name) => other.gateway.shadow(`s-${name}`).reported.wet)).toEqual(names.map(() => true));
});

test("a node does not bring back the states that it stored before a partition", async () => {
  const { site, other, entry, sendAll, statesOf } = await rig();
  const moved = site.addMqttDevice("moved", { nodes: [other] });
  await site.pass(2);
  // The links between the brokers break, but the node keeps its lease and its adapters.
  site.inject("partition", { at: entry, for: "4s" });
  await site.pass(3.5);
  for (const name of SENSORS) moved.send(`s/${name}`, Buffer.from('{"state":{"wet":true}}'), { qos: 0 });
  await site.pass(30);
  await sendAll({ state: { open: true } });
  expect(statesOf(SENSORS)).toEqual(SENSORS.map(() => ({ wet: true, open: true })));
});

test.each(byTier({ short: [0.3], hunt: [0.3, 5] }))(
  "the owner reports the desired version while a state changes every %d s",
  async (seconds) => {
    const { site, entry, client } = await rig();
    const shadows = () => SENSORS.map((name) => entry.gateway.shadow(`s-${name}`));
    await site.settle(
      Promise.all(
        SENSORS.map((name) => site.request("shadow/set", { device: `s-${name}`, desired: { note: 1 } })),
      ),
    );
    for (let count = 0; count * seconds < 10; count += 1) {
      for (const name of SENSORS) client.publish(`s/${name}`, { state: { count } });
      await site.pass(seconds);
    }
    expect(
      shadows().filter(({ version, reportedVersion }) => !version || reportedVersion !== version),
    ).toEqual([]);
  },
);
