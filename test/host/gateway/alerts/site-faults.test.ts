// @module-tag slow
// @module-tag release
/** The alerts of a site through partitions, a blocked forwarder and a stopped rollout. */
import { expect, test } from "vitest";
import type { Store } from "../../../../host/cluster/records/store.ts";
import type { GatewayOptions } from "../../../../host/gateway/assembly/options.ts";
import { LIST_KEY } from "../../../../host/gateway/services/rollouts/records.ts";
import type { Notification } from "../../../../host/model/alerts/settings.ts";
import type { SimulatedNode } from "../../../../host/simulation/tools/site/node.ts";
import { BOARDS, NODES } from "../../../../host/simulation/workloads/drill/drill-site.ts";
import { byTier, IS_HUNT } from "../../../support/tier.ts";
import { siteOf } from "./drill-rig.ts";

test("all nodes show an acknowledgement, and a node without a majority reports that by itself", async () => {
  const { world, site, got } = await siteOf(1);
  site.boards.fridge.setPower(false);
  await world.pass("2m");
  void site.nodeNamed("cellar").gateway.acknowledge("silent fridge", { by: "ana" });
  await world.pass(1000);
  expect(site.gateways.map((one) => one.alerts()[0]?.state)).toEqual(NODES.map(() => "acknowledged"));
  site.inject("partition", { at: "barn", for: "2m" });
  await world.pass("4m");
  expect(sentBy(got.slice(1), "barn")).toEqual(["firing NO_MAJORITY", "resolved NO_MAJORITY"]);
  expect(sentBy(got.slice(1), "attic", "cellar")).toEqual(["firing BOX_GONE", "resolved BOX_GONE"]);
});

const sentBy = (got: readonly (Notification & { node: string })[], ...nodes: string[]): string[] =>
  got.flatMap(({ node, status, alert }) => (nodes.includes(node) ? `${status} ${alert.code}` : []));

const openAt = ({ gateway }: SimulatedNode): string[] =>
  gateway.alerts().flatMap((one) => (one.clearedMs === undefined ? one.code : []));

test.each(byTier({ short: ["barn"], hunt: ["attic", "barn"] }))(
  "with %s partitioned both sides name who is unreachable, and no device",
  async (name) => {
    const { world, site, got } = await siteOf(1);
    // These reach only the partitioned node, and another one serves them.
    const stranded = BOARDS.filter((id) => site.ownerOf(id)?.name !== name);
    expect(stranded).not.toEqual([]);
    site.inject("partition", { at: name, for: "5m" });
    for (const isPartitioned of [true, false]) {
      for (const id of stranded) site.boards[id].setNetwork(!isPartitioned);
      await world.pass("5m");
    }
    const firing = got.filter(({ status }) => status === "firing");
    const others = NODES.filter((one) => one !== name).join(", ");
    expect(firing.map(({ alert }) => alert.summary).sort()).toEqual([
      `Node ${name} cannot reach ${others}: the site is split, or they are down`,
      `Node ${name} is unreachable: it is down, or the site is split`,
    ]);
    expect(site.nodes.flatMap(openAt)).toEqual([]);
  },
);

test.runIf(IS_HUNT)(
  "a partitioned node that learns of its removal ends the alert that it has sent",
  async () => {
    const removal = Promise.withResolvers<void>();
    const { world, site, got } = await siteOf(1, {
      alerts: ({ name }) => (name === "barn" ? { removed: removal.promise } : {}),
    });
    site.inject("partition", { at: "barn" });
    await world.pass("2m");
    removal.resolve();
    await world.pass(500);
    expect(sentBy(got, "barn")).toEqual(["firing NO_MAJORITY", "resolved NO_MAJORITY"]);
    await world.pass("2m");
    expect(sentBy(got, "barn")).toHaveLength(2);
  },
);

test.runIf(IS_HUNT)(
  "a device that falls silent long after a node has gone has an alert of its own",
  async () => {
    const { world, site } = await siteOf(1);
    site.inject("power cut", { at: "attic" });
    await world.pass("5m");
    site.boards.fridge.setPower(false);
    await world.pass("3m");
    expect(openAt(site.nodeNamed("barn")).sort()).toEqual(["BOX_GONE", "DEVICE_SILENT"]);
  },
);

test.runIf(IS_HUNT).each(byTier({ short: ["loses the role"], hunt: ["loses the role", "dies"] }))(
  "the alert of a blocked forwarder ends when its node %s",
  async (how) => {
    const { world, site } = await siteOf(1);
    const node = site.nodes.find(({ gateway }) => gateway.info().forwarder) as SimulatedNode;
    const other = site.nodes.find((one) => one !== node) as SimulatedNode;
    const repair = site.inject("uplink outage");
    await world.pass("1m");
    expect(openAt(other)).toEqual(["FORWARD_BLOCKED"]);
    if (how === "dies") site.inject("power cut", { at: node });
    else {
      const heal = site.inject("partition", { at: node });
      await world.until(() => site.nodes.some((one) => one !== node && one.gateway.info().forwarder), "20s");
      heal();
    }
    await world.pass(1000);
    repair();
    await world.pass("2m");
    expect(openAt(other)).toEqual(how === "dies" ? ["BOX_GONE"] : []);
  },
);

test("a rollout that has stopped is sent once, whichever node dies, and ends with the next", async () => {
  const { world, site, got } = await siteOf(1);
  const record = async (rollout: object): Promise<void> => {
    const store = (site.node.host as Pick<GatewayOptions, "transactions">).transactions as Store;
    const before = await world.clock.finish(store.get(LIST_KEY));
    await world.clock.finish(
      store.swap(LIST_KEY, before, JSON.stringify([rollout, ...JSON.parse(before ?? "[]")])),
    );
    site.wake();
  };
  const rollout = { firmware: "cooler 2.0.0", target: "tag:all", sinceMs: world.nowMs };
  await record({ ...rollout, id: 1, state: "reverted", reason: "Canary: 1 of 1 failed.", isAlarming: true });
  await world.pass("1m");
  for (const at of IS_HUNT ? NODES : got.slice(-1).map(({ node }) => node)) {
    site.inject("power cut", { at, for: "2m" });
    await world.pass("3m");
  }
  const sent = () =>
    got.flatMap(({ status, alert }) => (alert.code === "ROLLOUT_STOPPED" ? `${status} ${alert.id}` : []));
  expect(sent()).toEqual(["firing rollout 1"]);
  await record({ ...rollout, id: 2, state: "done" });
  await world.pass("1m");
  expect(sent()).toEqual(["firing rollout 1", "resolved rollout 1"]);
});
