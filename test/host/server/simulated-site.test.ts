// @module-tag slow
/** Nodes that openNode() has opened on simulated machines. The tests watch the devices' own relays. */
import { describe, expect, test } from "vitest";
import { openConfig } from "../../../host/config/config-file.ts";
import { readVersions } from "../../../host/config/versions-file.ts";
import { editSettings } from "../../../host/server/settings/edit.ts";
import { addBoard, addPlug, addPublisher } from "../../support/simulation/devices.ts";
import { SimulatedSite } from "../../support/simulation/site.ts";
import { byTier } from "../../support/tier.ts";
import { timeoutFor } from "../../support/timeout.ts";

const PLAIN = {
  families: ["tasmota"],
  rules: [
    {
      family: "s",
      topic: "s/{device}",
      fields: [
        { path: "press", event: "press" },
        { path: "state.*", state: "{1}" },
      ],
    },
  ],
};

/** A button switches the output on, and the last step switches it off 30 seconds later. */
async function watering(output: "board" | "plug", { nodes = 1, seed = 1 } = {}) {
  const [device, state] = output === "board" ? ["pump", "running"] : ["tasmota-pump", "power"];
  const steps = [
    { device, set: { [state]: true } },
    { waitSeconds: 30 },
    { device, set: { [state]: false }, always: true },
  ];
  const automations = [{ name: "water", device: "s-button", event: "press", steps }];
  const site = new SimulatedSite({ plain: PLAIN, automations, store: { segmentMb: 1 } }, seed);
  const first = await site.addNode();
  let last = first;
  while (site.nodes.length < nodes) last = await site.addNode();
  await site.pass(10);
  const app = "docs/examples/irrigation/pump/app.ts";
  const pump =
    output === "board"
      ? await addBoard<{ relay: { isOn: boolean } }>(site, "pump", app, site.nodes.toReversed())
      : undefined;
  const relay = pump?.parts.relay ?? addPlug(site, "pump");
  const publish = addPublisher(site, "button");
  await site.pass(40);
  publish("s/button", { press: 1 });
  await site.until(() => relay.isOn);
  await site.pass(2);
  return {
    site,
    first,
    last,
    relay,
    publish,
    board: pump?.board,
    [Symbol.dispose]: () => site[Symbol.dispose](),
  };
}

test.each([
  ["board", 1],
  ["plug", 1],
  ["board", 3],
] as const)("a %s goes off on time in a healthy site of size %i", async (output, nodes) => {
  using run = await watering(output, { nodes });
  await run.site.pass(27);
  expect(run.relay.isOn).toBe(true);
  await run.site.pass(2);
  expect(run.relay.isOn).toBe(false);
});

test("the other nodes finish a run after the leader's power is cut, and a seed repeats it all", {
  timeout: timeoutFor(12, 30_000),
}, async () => {
  const play = async (seed: number) => {
    using run = await watering("plug", { nodes: 3, seed });
    const { site, first, last, relay } = run;
    const leader = async () =>
      (await site.clock.finish(Promise.resolve(last.running?.shared?.boxes?.())))?.leader;
    expect(await leader()).toBe(first.name);
    first.kill({ hasPower: false });
    await site.until(() => !relay.isOn, 120);
    expect(await leader()).toMatch(/^node-[23]$/);
    await first.start();
    await site.pass(15);
    expect(first.gateway.shadow("tasmota-pump").reported).toEqual({ power: false });
    // The nodes' keys do not come from the seed.
    return site.timeline.join("\n").replaceAll(/"fingerprint":".*?"/g, "");
  };
  for (let seed = 1; seed <= byTier({ short: 1, deep: 12 }); seed += 1)
    expect(await play(seed)).toBe(await play(seed));
});

test("a setting that needs a restart is tried and confirmed, and the run goes on", async () => {
  using run = await watering("board");
  const { site, first, relay } = run;
  const before = first.gateway;
  await editSettings(
    openConfig(first.place),
    { set: { "limits.devices": 50 } },
    { who: "test", via: "cli", timeMs: 0 },
  );
  await site.pass(40);
  expect(first.gateway === before).toBe(false);
  expect(readVersions(first.place.data).versions.at(-1)?.state).toBe("confirmed");
  expect(relay.isOn).toBe(false);
});

test("a setting that would reach the real network is refused", async () => {
  using site = new SimulatedSite({ forward: { url: "mqtt://127.0.0.1:1" } });
  await expect(site.addNode()).rejects.toThrow("cannot run these settings: forward.");
});

/**
 * Real processes show the same faults. In each of them the output should be off, so the fix of a fault must
 * change its test to expect false.
 */
describe("known faults that leave an output on", () => {
  test("the board's node is partitioned from the majority", async () => {
    using run = await watering("board", { nodes: 3 });
    const heal = run.site.partition(run.last);
    await run.site.pass(90);
    expect(run.relay.isOn).toBe(true);
    heal();
    await run.site.until(() => !run.relay.isOn, 180);
  });

  test("a backup from the middle of a finished run is restored", async () => {
    using run = await watering("board");
    const { site, first, relay, board } = run;
    const archive = await first.backUp();
    await site.until(() => !relay.isOn);
    await site.pass(5);
    board?.powerCut();
    await first.restore(archive);
    await first.start();
    board?.powerOn();
    await site.pass(100);
    expect(relay.isOn).toBe(true);
  });

  test.each(["board", "plug"] as const)("the disk fills up while a %s is on", async (output) => {
    using run = await watering(output);
    const { site, first, relay } = run;
    const { disk } = first.storage;
    disk.capacityBytes = disk.usedBytes;
    // The space that the log has reserved is then no help either.
    disk.isCopyOnWrite = true;
    run.publish("s/meter", { state: { mode: "eco" } });
    await site.pass(65);
    expect(first.gateway.alerts().map(({ code }) => code)).toContain("DISK_FULL");
    expect(relay.isOn).toBe(true);
    disk.capacityBytes = Number.POSITIVE_INFINITY;
    await site.until(() => !relay.isOn, 120);
  });

  test("a single gateway becomes the first node of a site", async () => {
    using run = await watering("plug");
    await run.site.begin(run.first);
    await run.site.pass(120);
    expect(run.first.running?.shared?.gateway).toBe("node-1");
    expect(run.first.gateway.device("tasmota-pump")?.state).toBe("online");
    expect(run.relay.isOn).toBe(true);
  });
});
