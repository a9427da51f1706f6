/** A site has one list of alerts, and sends each alert once, whichever node dies. */
import { expect, onTestFinished, test } from "vitest";
import type { Store } from "../../../../host/cluster/records/store.ts";
import type { GatewayOptions } from "../../../../host/gateway/assembly/options.ts";
import { LIST_KEY } from "../../../../host/gateway/services/rollouts/records.ts";
import type { Clock } from "../../../../host/io/seams.ts";
import type { Notification, SiteAlerts, SiteStore } from "../../../../host/model/alerts/settings.ts";
import type { SimulatedNode } from "../../../../host/simulation/tools/site/node.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";
import { BOARDS, DrillSite, NODES } from "../../../../host/simulation/workloads/drill/drill-site.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { ModelledDevices } from "../../../support/gateway/modelled-devices.ts";
import { byTier, IS_HUNT, seedsByTier } from "../../../support/tier.ts";

const SEEDS = seedsByTier({ short: 1, hunt: 15 });

interface Changes {
  readonly onSending?: (node: SimulatedNode) => void;
  readonly gateway?: (node: SimulatedNode, options: GatewayOptions) => Partial<GatewayOptions>;
  readonly alerts?: (node: SimulatedNode, real: SiteAlerts) => Partial<SiteAlerts>;
}

async function siteOf(seed: number, changes: Changes = {}) {
  const got: (Notification & { node: string })[] = [];
  const world = new World({ seed });
  onTestFinished(() => world.close());
  const site = await new DrillSite(world, {
    adjust: (options, node) => {
      const travel = () => new Promise<void>((resolve) => options.clock.alarm(50, resolve));
      const send = async (notification: Notification) => {
        changes.onSending?.(node);
        await travel();
        got.push({ ...notification, node: node.name });
        await travel();
      };
      const settings = { receivers: [{ name: "pager", send }] };
      const real = options.alerts?.site as SiteAlerts;
      const alerts = { settings: () => settings, site: { ...real, ...changes.alerts?.(node, real) } };
      return { ...options, alerts, ...changes.gateway?.(node, options) };
    },
  }).open();
  await world.pass("3m");
  return { world, site, got };
}

/** The store carries out each request, but some of them time out all the same. */
function losingAnswers(store: SiteStore, clock: Clock, isLost: () => boolean): SiteStore {
  const deliver = async <T>(answer: T): Promise<T> => {
    if (!isLost()) return answer;
    await new Promise<void>((resolve) => clock.alarm(5000, resolve));
    throw new TardigradeError("TIMED_OUT", "No answer.");
  };
  return {
    get: (...request) => store.get(...request).then(deliver),
    list: (...request) => store.list(...request).then(deliver),
    put: (...request) => store.put(...request).then(deliver),
    compareAndSet: (...request) => store.compareAndSet(...request).then(deliver),
    delete: (...request) => store.delete(...request).then(deliver),
    watch: (...request) => store.watch(...request),
  };
}

test.runIf(IS_HUNT).each(SEEDS)("senders die and answers get lost, seed %i", async (seed) => {
  let isLossy = false;
  let isDying = false;
  let deaths = 0;
  const { world, site, got } = await siteOf(seed, {
    alerts: ({ process }, { store }) => ({
      store: losingAnswers(store, process.clock, (): boolean => isLossy && site.random.chance(0.1)),
    }),
    onSending: (node) => {
      if (isDying || site.random.chance(0.5)) return;
      isDying = true;
      world.after(200 * site.random.unit(), async () => {
        deaths += 1;
        site.inject("power cut", { at: node, for: "15s" });
        await world.until(() => node.isRunning);
        isDying = false;
      });
    },
  });
  isLossy = true;
  const boards = BOARDS.slice(0, 3);
  for (const isOn of [false, true])
    for (const id of boards) {
      site.boards[id].setPower(isOn);
      await world.pass(isOn ? "1m" : "5m");
    }
  await world.pass("1m");
  const once = [...new Map(got.map((one) => [one.id, `${one.status} ${one.alert.id}`])).values()];
  expect(once).toEqual(
    ["firing", "resolved"].flatMap((status) => boards.map((id) => `${status} silent ${id}`)),
  );
  expect(got.length - once.length).toBeLessThanOrEqual(deaths);
  const [first, ...others] = site.gateways.map((one) =>
    one.alerts().filter(({ code }) => code === "DEVICE_SILENT"),
  );
  expect(others).toEqual([first, first]);
});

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

test("a partitioned node that learns of its removal ends the alert that it has sent", async () => {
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
});

test("a device that falls silent long after a node has gone has an alert of its own", async () => {
  const { world, site } = await siteOf(1);
  site.inject("power cut", { at: "attic" });
  await world.pass("5m");
  site.boards.fridge.setPower(false);
  await world.pass("3m");
  expect(openAt(site.nodeNamed("barn")).sort()).toEqual(["BOX_GONE", "DEVICE_SILENT"]);
});

test.each(["loses the role", "dies"])(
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

test("a leak is sent once whichever node stores it, outlasts its owner, and ends at the next", async () => {
  const sources = new Map<string | undefined, ModelledDevices>(
    NODES.map((name) => [name, new ModelledDevices()]),
  );
  const { world, site, got } = await siteOf(1, {
    gateway: ({ name }, real) => ({
      sources: [...(real.sources ?? []), sources.get(name) as ModelledDevices],
    }),
  });
  const owner = () => site.ownerOf("radio-field")?.name;
  const report = (name: string | undefined, wet: boolean): void =>
    sources
      .get(name)
      ?.port("radio-field", { states: [{ name: "wet", kind: "state", class: "moisture" }] })
      .report({ wet });
  const leaks = () => got.filter(({ alert }) => alert.code === "WATER_LEAK").map(({ status }) => status);
  const first = owner();
  report(
    NODES.find((name) => name !== first),
    true,
  );
  await world.pass(3000);
  expect(leaks()).toEqual(["firing"]);
  site.inject("power cut", { at: first });
  await world.pass("3m");
  expect(leaks()).toEqual(["firing"]);
  report(owner(), false);
  await world.pass("2m");
  expect(leaks()).toEqual(["firing", "resolved"]);
});
