/** What a gateway stores of an external broker's messages across its restarts, and with a full disk. */
import { expect, test } from "vitest";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import { AutomatedSite } from "../../../support/automations/site.ts";

const FIELDS = [
  { path: "n", metric: "n" },
  { path: "press", event: "press" },
  { path: "wet", state: "wet" },
];
const EXTERNAL = { mode: "external", url: "mqtt://broker.invalid" };

async function rig(settings: object = {}) {
  const rules = [{ family: "s", topic: "s/{device}", fields: FIELDS }];
  const site = new AutomatedSite({ mqtt: EXTERNAL, "plain.rules": rules, ...settings });
  const meter = site.addMqttDevice("s-meter", { hasBattery: true });
  await site.open();
  const stored = (): number[] => {
    const { history, state } = site.node.host as GatewayHost;
    const query = { device: "s-meter", metric: "n", fromMs: 0, toMs: site.world.nowMs + 1000 };
    return history
      .raw(state, query)
      .points.map(({ value }) => value)
      .sort((a, b) => a - b);
  };
  return { site, meter, stored };
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

test("readings without a time that have waited at the broker are marked, and those between two outages are not", async () => {
  const { site, meter } = await rig();
  for (const n of [0, 2]) {
    meter.publish("s/meter", { n });
    await site.pass(5);
    site.inject("shutdown", { at: site.node, for: "50s" });
    await site.pass(20);
    meter.publish("s/meter", { n: n + 1 });
    await site.pass(90);
  }
  meter.publish("s/meter", { n: 4 });
  await site.pass(5);
  const query = { device: "s-meter", metric: "n", fromMs: 0, toMs: site.world.nowMs, limit: 9 };
  const points = site.gateway.history({ ...query, resolution: "raw" });
  expect(points.map(({ isTimeEstimated = false }) => isTimeEstimated)).toEqual([
    false,
    true,
    false,
    true,
    false,
  ]);
  const { series } = await site.settle(site.request("report", { target: "s-meter", from: "today" }));
  expect(series).toMatchObject([{ rows: [{ remarks: "some times are estimates" }] }]);
});

test("each reading and each press is stored once, whenever the gateway ends", async () => {
  const { site, meter, stored } = await rig();
  const { node, world } = site;
  let count = 0;
  for (const fault of ["shutdown", "crash", "power cut", "network outage"] as const)
    for (const afterMs of [1, 2, 4, 5]) {
      // The payloads of the presses are all alike.
      const send = (): void => {
        meter.publish("s/meter", { n: count++ });
        meter.publish("s/button", { press: "single" });
      };
      for (const ms of [0, 1, 2, 3, 4, 5, 8, 1000]) world.after(ms, send);
      await world.pass(afterMs);
      site.inject(fault, { at: node, for: "50s" });
      await site.pass(90);
    }
  expect(stored()).toEqual(upTo(count));
  const { entries } = site.gateway.logs({ device: "s-button", limit: 1000 });
  expect(entries.filter(({ name }) => name === "press")).toHaveLength(count);
  expect(site.openAlerts().join()).not.toContain("READINGS_DISCARDED");
  // A broker uses its packet ids again, so no receipt may outlast its acknowledgement.
  meter.publish("s/button", { press: "single" });
  await site.pass(0.1);
  await site.settle(node.stop());
  await node.started();
  expect([...(node.host as GatewayHost).projection.receipts.digests]).toEqual([]);
});

test("a repeated state does not undo a later one that is stored", async () => {
  const { site, meter } = await rig();
  const { node } = site;
  for (const afterMs of [2, 3, 4, 5]) {
    meter.publish("s/meter", { wet: false });
    await site.pass(5);
    for (const wet of [false, true]) meter.publish("s/meter", { wet });
    await site.world.pass(afterMs);
    site.inject("crash", { at: node, for: "1s" });
    await site.pass(10);
    expect(site.gateway.shadow("s-meter").reported.wet).toBe(true);
  }
});

test.each([
  ["crash", true],
  ["shutdown", true],
  [undefined, false],
] as const)(
  "a full disk does not hold up a leak, and what a %s then loses is counted",
  { tags: "slow" },
  async (fault, isLost) => {
    const flood = { name: "flood", device: "tasmota-plug", state: "power", while: 'device("s-floor").wet' };
    const { site, meter, stored } = await rig({ interlocks: [flood] });
    const { node } = site;
    const pump = site.addTasmotaPlug("plug");
    meter.publish("s/floor", { wet: false });
    meter.publish("s/meter", { n: 0 });
    await site.pass(15);
    await site.settle(site.request("shadow/set", { device: "tasmota-plug", desired: { power: true } }));
    expect(pump.isOn).toBe(true);
    const freeDisk = site.inject("full disk", { at: node });
    for (let n = 1; n < 100; n += 1) meter.publish("s/meter", { n });
    meter.publish("s/floor", { wet: true });
    await site.pass(4);
    expect(pump.isOn).toBe(false);
    const restart = fault && site.inject(fault, { at: node });
    await site.pass(20);
    freeDisk();
    restart?.();
    await site.pass(30);
    expect(stored()).toEqual(upTo(isLost ? 1 : 100));
    const lostAfterCrash = async (): Promise<number> => {
      site.inject("crash", { at: node, for: "1s" });
      await site.pass(400);
      return Number(/discarded (\d+) messages from the MQTT broker/.exec(site.openAlerts().join())?.[1] ?? 0);
    };
    // The leak and the plug's answer are messages too.
    expect(await lostAfterCrash()).toBe(isLost ? 101 : 0);
    expect(site.phoneLines().some((line) => line.includes("discarded"))).toBe(isLost);
    expect(await lostAfterCrash()).toBe(0);
  },
);
