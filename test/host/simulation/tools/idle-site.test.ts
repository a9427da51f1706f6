// @module-tag slow
/** Counts the work of three nodes that have nothing to do. Unlike CPU time, these counts repeat exactly. */
import { expect, onTestFinished, test } from "vitest";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";
import { timeoutFor } from "../../../support/timeout.ts";

const NODES = 3;
const SECONDS = 20;
/** The limits for one node and one second. The names with a dash are protocols, whose writes are counted. */
const LIMITS = {
  timerWakeUps: 12,
  diskOperations: 2,
  "tardigrade-nodes": 24,
  "tardigrade-store": 11,
  "tardigrade-brokers": 7,
  "tardigrade-copies": 7,
  "tardigrade-status": 0,
};

test("an idle site does little work, and replaces its leader within 3 s", {
  timeout: timeoutFor(6, 30_000),
}, async () => {
  const world = new World({ seed: 1, heartbeats: "all" });
  onTestFinished(() => world.close());
  const site = new SimulatedSite(world, { nodes: NODES });
  const counts = new Map<string, number>();
  const count = (name: string, by = 1) => counts.set(name, (counts.get(name) ?? 0) + by);
  site.lan.onConnection = ({ near, far }, protocol) => {
    for (const end of [near, far]) {
      const write = end.write.bind(end);
      end.write = (bytes) => {
        count(protocol);
        return write(bytes);
      };
    }
  };
  await site.open();
  for (const { clock } of site.nodes.map(({ process }) => process)) {
    const alarm = clock.alarm.bind(clock);
    let wokeMs = 0;
    clock.alarm = (delayMs, call) =>
      alarm(delayMs, () => {
        if (clock.monotonicMs() - wokeMs >= 1) count("timerWakeUps");
        wokeMs = clock.monotonicMs();
        call();
      });
  }
  // The nodes move to their short leases after 30 seconds.
  await world.pass("40s");
  counts.clear();
  for (const { storage } of site.nodes) count("diskOperations", -storage.disk.operations);
  await world.pass(SECONDS * 1000);
  for (const { storage } of site.nodes) count("diskOperations", storage.disk.operations);
  for (const [name, limit] of Object.entries(LIMITS))
    expect.soft((counts.get(name) ?? 0) / SECONDS / NODES, name).toBeLessThanOrEqual(limit);

  const [leader, ...others] = site.nodes;
  leader?.kill({ hasPower: false });
  await world.pass("3s");
  for (const { gateway } of others)
    expect(gateway.info().shared).toMatchObject({
      isSettled: true,
      gateways: others.map(({ name }) => name),
    });
});
