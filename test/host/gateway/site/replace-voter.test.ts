// @module-tag slow
/** `tardi cluster remove` in a site of two nodes, of which only the first votes. */
import { expect, test } from "vitest";
import { SimulatedSite } from "../../../../host/simulation/tools/site/site.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";

test("the only voter can be replaced while it runs", async () => {
  await using world = new World({ seed: 1 });
  const site = await new SimulatedSite(world, { nodes: 2 }).open();
  await site.nodes[0]?.replace();
  await world.pass("10s");
  expect(site.node.host?.ownership.state()?.gateways.toSorted()).toEqual(["node-1", "node-2"]);
  expect(world.timeline.join("\n")).toContain("It has handed over all of its readings");
});
