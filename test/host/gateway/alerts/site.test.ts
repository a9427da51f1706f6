// @module-tag slow
/** One list of alerts for a site, and each sent once, whichever box dies when. */
import { expect, test } from "vitest";
import { drillFirmware } from "../../../../host/demo/drill.ts";
import type { Notification } from "../../../../host/gateway/features/alerts/settings.ts";
import { LIST_KEY } from "../../../../host/gateway/features/rollouts/records.ts";
import { releaseTools } from "../../../../host/server/tasks/release-tools.ts";
import {
  BOARDS,
  BOXES,
  type BoxName,
  DrillSite,
  type DrillSiteOptions,
} from "../../../../host/world/drill/drill-site.ts";
import { MINUTE } from "../../../support/gateway/alert-rig.ts";
import { ModelledDevices } from "../../../support/gateway/modelled-devices.ts";
import { byTier } from "../../../support/tier.ts";

const SEEDS = byTier({ short: 2, deep: 200 });

async function siteOf(
  seed: number,
  onSending: (box: BoxName) => void = () => undefined,
  more: Pick<DrillSiteOptions, "rollouts" | "removed" | "source"> = {},
) {
  const got: (Notification & { box: BoxName })[] = [];
  const site = new DrillSite({
    ...{ seed, ...(await drillFirmware()), ...more },
    settings: (box, clock) => {
      const way = () => new Promise<void>((resolve) => clock.alarm(50, resolve));
      const send = async (notification: Notification) => {
        onSending(box);
        await way();
        got.push({ ...notification, box });
        await way();
      };
      return { receivers: [{ name: "pager", send }] };
    },
  });
  await site.clock.advance(3 * MINUTE);
  return { site, got };
}

test.each(Array.from({ length: SEEDS }, (_, seed) => seed + 1))(
  "senders die and answers get lost, seed %i",
  async (seed) => {
    let [isDying, deaths] = [false, 0];
    const { site, got } = await siteOf(seed, (box) => {
      if (isDying || site.random.chance(0.5)) return;
      isDying = true;
      site.clock.alarm(200 * site.random.unit(), () => {
        deaths += 1;
        site.kill(box);
        site.clock.alarm(15_000, () => void site.start(box).then(() => (isDying = false)));
      });
    });
    site.store.loss = 0.1;
    const boards = BOARDS.slice(0, 3);
    for (const isOn of [false, true])
      for (const id of boards) {
        site.boards[id].setPower(isOn);
        await site.clock.advance((isOn ? 1 : 5) * MINUTE);
      }
    await site.clock.advance(MINUTE);
    const once = [...new Map(got.map((one) => [one.id, `${one.status} ${one.alert.id}`])).values()];
    expect(once).toEqual(
      ["firing", "resolved"].flatMap((status) => boards.map((id) => `${status} silent ${id}`)),
    );
    expect(got.length - once.length).toBeLessThanOrEqual(deaths);
    const [first, ...others] = site.gateways.map((one) =>
      one.alerts().filter(({ code }) => code === "DEVICE_SILENT"),
    );
    expect(others).toEqual([first, first]);
  },
);

test("answered at one box, shown at all; a box without a majority says so by itself", async () => {
  const { site, got } = await siteOf(1);
  site.boards.fridge.setPower(false);
  await site.clock.advance(2 * MINUTE);
  void site.boxes.cellar.gateway?.acknowledge("silent fridge", { by: "ana" });
  await site.clock.advance(1000);
  expect(site.gateways.map((one) => one.alerts()[0]?.state)).toEqual(BOXES.map(() => "acknowledged"));
  for (const isReached of [false, true]) {
    site.setStore("barn", isReached);
    await site.clock.advance(2 * MINUTE);
  }
  expect(got.slice(1).map(({ box, status, alert }) => `${box} ${status} ${alert.code}`)).toEqual([
    "barn firing NO_MAJORITY",
    "barn resolved NO_MAJORITY",
  ]);
});

const openAt = (site: DrillSite, box: BoxName): string[] =>
  (site.boxes[box].gateway?.alerts() ?? []).flatMap((one) => (one.clearedMs === undefined ? one.code : []));

test.each(["attic", "barn"] as const)(
  "with %s partitioned both sides name who is unreachable, and no device",
  async (box) => {
    const { site, got } = await siteOf(1);
    // These reach only the partitioned node, and another one serves them.
    const stranded = BOARDS.filter((_, at) => BOXES[at % BOXES.length] !== box);
    for (const isPartitioned of [true, false]) {
      site.setPartitioned(box, isPartitioned);
      for (const id of stranded) site.boards[id].setNetwork(!isPartitioned);
      await site.clock.advance(5 * MINUTE);
    }
    const firing = got.filter(({ status }) => status === "firing");
    const others = BOXES.filter((one) => one !== box).join(", ");
    expect(firing.map(({ alert }) => alert.summary).sort()).toEqual([
      `Node ${box} cannot reach ${others}: the site is split, or they are down`,
      `Node ${box} is unreachable: it is down, or the site is split`,
    ]);
    expect(BOXES.flatMap((one) => openAt(site, one))).toEqual([]);
  },
);

test("a partitioned node that learns of its removal ends the alert that it has sent", async () => {
  const removal = Promise.withResolvers<void>();
  const { site, got } = await siteOf(1, undefined, {
    removed: (box) => (box === "barn" ? removal.promise : undefined),
  });
  site.setStore("barn", false);
  await site.clock.advance(2 * MINUTE);
  removal.resolve();
  await site.clock.advance(500);
  const told = (): string[] => got.map(({ status, alert }) => `${status} ${alert.code}`);
  expect(told()).toEqual(["firing NO_MAJORITY", "resolved NO_MAJORITY"]);
  await site.clock.advance(2 * MINUTE);
  expect(told()).toHaveLength(2);
});

test("a device that falls silent long after a node has gone has an alert of its own", async () => {
  const { site } = await siteOf(1);
  site.kill("attic");
  await site.clock.advance(5 * MINUTE);
  site.boards.fridge.setPower(false);
  await site.clock.advance(3 * MINUTE);
  expect(openAt(site, "barn").sort()).toEqual(["BOX_GONE", "DEVICE_SILENT"]);
});

test.each(["loses the role", "dies"])(
  "the alert of a blocked forwarder ends when its node %s",
  async (how) => {
    const { site } = await siteOf(1);
    const box = BOXES.find((one) => site.boxes[one].gateway?.info().forwarder) as BoxName;
    const other = BOXES.find((one) => one !== box) as BoxName;
    site.uplink.pause();
    await site.clock.advance(MINUTE);
    expect(openAt(site, other)).toEqual(["FORWARD_BLOCKED"]);
    if (how === "dies") site.kill(box);
    else for (const isReached of [false, true]) site.setStore(box, isReached);
    await site.clock.advance(1000);
    site.uplink.resume();
    await site.clock.advance(2 * MINUTE);
    expect(openAt(site, other)).toEqual(how === "dies" ? ["BOX_GONE"] : []);
  },
);

test("a rollout that has stopped is told once, whichever box dies, and ends with the next", async () => {
  const list: object[] = [];
  const transactions = {
    get: async (key: string) => (key === LIST_KEY ? JSON.stringify(list) : undefined),
    range: async () => [],
    swap: async () => false,
  };
  const { site, got } = await siteOf(1, undefined, { rollouts: { transactions, releases: releaseTools() } });
  const rollout = { firmware: "cooler 2.0.0", target: "tag:all", sinceMs: site.clock.wallMs() };
  list.unshift({ ...rollout, id: 1, state: "reverted", reason: "Canary: 1 of 1 failed.", isAlarming: true });
  await site.clock.advance(MINUTE);
  for (const box of BOXES) {
    site.kill(box);
    await site.clock.advance(2 * MINUTE);
    void site.start(box);
    await site.clock.advance(MINUTE);
  }
  const told = () =>
    got.flatMap(({ status, alert }) => (alert.code === "ROLLOUT_STOPPED" ? `${status} ${alert.id}` : []));
  expect(told()).toEqual(["firing rollout 1"]);
  list.unshift({ ...rollout, id: 2, state: "done" });
  await site.clock.advance(MINUTE);
  expect(told()).toEqual(["firing rollout 1", "resolved rollout 1"]);
});

test("a leak is sent once whichever node stores it, outlasts its owner, and ends at the next", async () => {
  const sources = new Map(BOXES.map((box) => [box, new ModelledDevices()]));
  const { site, got } = await siteOf(1, undefined, { source: (box) => sources.get(box) as ModelledDevices });
  const owner = (): BoxName =>
    BOXES.find((box) => site.boxes[box].gateway && sources.get(box)?.host.serves("radio-field")) as BoxName;
  const report = (box: BoxName, wet: boolean): void =>
    sources
      .get(box)
      ?.port("radio-field", { states: [{ name: "wet", kind: "state", class: "moisture" }] })
      .report({ wet });
  const leaks = () => got.filter(({ alert }) => alert.code === "WATER_LEAK").map(({ status }) => status);
  const first = owner();
  report(BOXES.find((box) => box !== first) as BoxName, true);
  await site.clock.advance(3000);
  expect(leaks()).toEqual(["firing"]);
  site.kill(first);
  await site.clock.advance(3 * MINUTE);
  expect(leaks()).toEqual(["firing"]);
  report(owner(), false);
  await site.clock.advance(2 * MINUTE);
  expect(leaks()).toEqual(["firing", "resolved"]);
});
