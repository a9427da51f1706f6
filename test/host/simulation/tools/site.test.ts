// @module-tag slow
/** Nodes that openNode() has opened on simulated machines. The tests watch the devices' own relays. */
import { globSync, readlinkSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { readVersions } from "../../../../host/config/versions-file.ts";
import { found } from "../../../../host/simulation/tools/site/membership.ts";
import type { SimulatedNode } from "../../../../host/simulation/tools/site/node.ts";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";
import { byTier, IS_HUNT, seedsByTier } from "../../../support/tier.ts";
import { timeoutFor } from "../../../support/timeout.ts";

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
async function watering(
  output: "board" | "plug",
  { nodes = 1, seed = 1, heartbeats = "sparse" as "sparse" | "all" } = {},
) {
  const [device, state] = output === "board" ? ["pump", "running"] : ["tasmota-pump", "power"];
  const steps = [
    { device, set: { [state]: true } },
    { waitSeconds: 30 },
    { device, set: { [state]: false }, always: true },
  ];
  const automations = [{ name: "water", device: "s-button", event: "press", steps }];
  const world = new World({ seed, heartbeats });
  const site = await new SimulatedSite(world, { nodes, set: { plain: PLAIN, automations } }).open();
  const app = "docs/examples/irrigation/pump/app.ts";
  const relay =
    output === "board"
      ? (await site.addBoard<{ relay: { isOn: boolean } }>("pump", app, { nodes: site.nodes.toReversed() }))
          .parts.relay
      : site.addTasmotaPlug("pump");
  const button = site.addMqttDevice("button");
  await world.pass(heartbeats === "all" ? "50s" : byTier({ short: "4m", hunt: "20m" }));
  button.publish("s/button", { press: 1 });
  await world.until(() => relay.isOn, "1s");
  await world.pass("2s");
  const first = site.nodes[0] as SimulatedNode;
  const last = site.nodes.at(-1) as SimulatedNode;
  return { world, site, first, last, relay, button, [Symbol.asyncDispose]: () => world.close() };
}

test.each([["board", 1], ["plug", 1], ...(IS_HUNT ? ([["board", 3]] as const) : [])] as const)(
  "a %s goes off on time in a healthy site of size %i",
  async (output, nodes) => {
    await using run = await watering(output, { nodes });
    await run.world.pass("27s");
    expect(run.relay.isOn).toBe(true);
    await run.world.pass("2s");
    expect(run.relay.isOn).toBe(false);
  },
);

test("the other nodes finish a run after the leader's power is cut, and a seed repeats it all", {
  timeout: timeoutFor(12, 30_000),
}, async () => {
  const play = async (seed: number) => {
    await using run = await watering("plug", { nodes: 3, seed });
    const { site, first, last, relay } = run;
    const leader = async () =>
      (await run.world.clock.finish(Promise.resolve(last.running?.shared?.boxes?.())))?.leader;
    expect(await leader()).toBe(first.name);
    first.kill({ hasPower: false });
    await run.world.until(() => !relay.isOn, "120s");
    expect(await leader()).toMatch(/^node-[23]$/);
    await first.started();
    await run.world.pass("15s");
    expect(first.gateway.shadow("tasmota-pump").reported).toEqual({ power: false });
    return [...site.world.timeline, site.world.clock.monotonicMs(), first.host?.log.end].join("\n");
  };
  for (const seed of seedsByTier({ short: 1, hunt: 12 })) {
    const first = await play(seed);
    // public-api.test.ts repeats a seed in the short run.
    if (IS_HUNT) expect(await play(seed), `seed ${seed}`).toBe(first);
  }
});

test("a setting that needs a restart is tried and confirmed, and the run goes on", async () => {
  await using run = await watering("board");
  const { site, first, relay } = run;
  const before = first.gateway;
  await site.configure({ "limits.devices": 50 });
  await run.world.pass("40s");
  expect(first.gateway === before).toBe(false);
  expect(readVersions(first.data).versions.at(-1)?.state).toBe("confirmed");
  expect(relay.isOn).toBe(false);
});

test("a partitioned node sends its board to the majority, which switches it off on time", async () => {
  await using run = await watering("board", { nodes: 3 });
  run.site.inject("partition", { at: run.last });
  await run.world.pass("30s");
  expect(run.relay.isOn).toBe(false);
});

test("a board returns to the last node that has power, and is then left there", async () => {
  await using run = await watering("board", { nodes: 3 });
  const { site, world } = run;
  for (const at of site.nodes.slice(0, 2)) site.inject("power cut", { at });
  await world.pass("30s");
  site.heartbeats?.wake(90_000);
  world.always("the board is connected", () => site.devices[0]?.isConnected === true);
  await world.pass("90s");
  expect(site.devices[0]?.node).toBe(run.last);
});

describe("a timed output goes off although", () => {
  test.each(byTier<("sparse" | "all")[]>({ short: ["sparse"], hunt: ["sparse", "all"] }))(
    "the only node that the board reaches is partitioned, with %s heartbeats",
    async (heartbeats) => {
      await using run = await watering("board", { nodes: 3, heartbeats });
      run.site.lan.cut((...ends) => ends.includes("pump") && !ends.includes(run.last.address));
      const heal = run.site.inject("partition", { at: run.last });
      await run.world.pass("33s");
      expect(run.relay.isOn).toBe(false);
      heal();
      run.world.always("the pump stays off", () => !run.relay.isOn);
      await run.world.pass("30s");
    },
  );

  test("a backup from the middle of a finished run is restored", async () => {
    await using run = await watering("board");
    const { site, first, relay } = run;
    const archive = await first.backUp();
    await run.world.until(() => !relay.isOn);
    await run.world.pass("5s");
    const powerOn = site.inject("power cut", { at: "pump" });
    await first.restore(archive);
    powerOn();
    run.world.always("the pump stays off", () => !relay.isOn);
    await run.world.pass("100s");
    expect(relay.isOn).toBe(false);
  });

  test.each(["board", "plug"] as const)("the disk fills up while a %s is on", async (output) => {
    await using run = await watering(output);
    const { site, first, relay } = run;
    const makeRoom = site.inject("full disk");
    run.button.publish("s/meter", { state: { mode: "eco" } });
    await run.world.pass("65s");
    expect(first.gateway.alerts().map(({ code }) => code)).toContain("DISK_FULL");
    expect(relay.isOn).toBe(false);
    makeRoom();
    run.world.always("the pump stays off", () => !relay.isOn);
    await run.world.pass("30s");
  });

  test("a single gateway becomes the first node of a site", async () => {
    await using run = await watering("plug");
    await found(run.site, run.first);
    await run.world.pass("60s");
    expect((await run.site.request("automation/runs", { name: "water" })).runs).toMatchObject([
      { outcome: "done" },
    ]);
    expect(run.first.running?.shared?.gateway).toBe("node-1");
    expect(run.first.gateway.device("tasmota-pump")?.state).toBe("online");
    expect(run.relay.isOn).toBe(false);
  });
});

test("a site misses a board that loses its power some time after a network outage", async () => {
  await using rig = await watering("board", { nodes: 3 });
  const { world, site } = rig;
  const at = site.devices.find(({ id }) => id === "pump");
  const state = () => site.ownerOf("pump")?.host?.presence("pump");
  // The board notices the outage, fails at every node, and so returns with its long keep-alive.
  site.inject("network outage", { at, for: "70s" });
  site.heartbeats?.wake(70_000);
  await world.pass("5m");
  expect(state()).toBe("online");
  site.inject("power cut", { at });
  await world.pass("1m");
  expect(state()).toBe("offline");
});

test.runIf(process.platform === "linux")("a killed node leaves no real file open", async () => {
  await using world = new World({ seed: 1 });
  const site = await new SimulatedSite(world, { nodes: 1 }).open();
  const openFiles = () =>
    globSync("/proc/self/fd/*").filter((path) => {
      try {
        return readlinkSync(path).startsWith(world.folder);
      } catch {
        return false;
      }
    });
  expect(openFiles()).not.toEqual([]);
  site.inject("power cut", { at: site.nodes[0] });
  await vi.waitFor(() => expect(openFiles()).toEqual([]), 5000);
});
