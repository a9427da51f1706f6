/** Desired shadows that are changed on both sides of a cut. */
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Gateway } from "../../../../../host/gateway/assembly/gateway.ts";
import { decodeFrame } from "../../../../../host/gateway/data/copies/frames.ts";
import {
  contentOf,
  mergeKeys,
  NO_KEYS,
  TOMBSTONES_MAX,
  writeKeys,
} from "../../../../../host/gateway/data/state/desired-keys.ts";
import { entriesOf } from "../../../../../host/gateway/data/state/device-row.ts";
import type { Patch } from "../../../../../host/model/outside-values.ts";
import type { ShadowView } from "../../../../../host/model/service/shadows.ts";
import { stateTopic } from "../../../../../protocols/topic.ts";
import type { DeviceModel } from "../../../../support/gateway/device-model.ts";
import { SITE } from "../../../../support/gateway/gateway-world.ts";
import { SiteRig } from "../../../../support/gateway/site-rig.ts";

const NAMES = ["attic", "barn", "cellar"] as const;
let rig: SiteRig;
let one: DeviceModel;

const pass = (ms: number): Promise<void> => rig.world.clock.advance(ms);
const at = (name: string): Gateway => rig.node(name).gateway as Gateway;
const set = (name: string, patch: Patch): Promise<ShadowView> =>
  rig.world.settle(at(name).setDesired("one", patch));

async function serve(name: string): Promise<void> {
  await rig.world.settle(rig.table.give(["one"], name));
  await pass(100);
  one.connect();
  await report();
}
async function report(): Promise<void> {
  await pass(100);
  one.report();
  await pass(100);
}
function cutAttic(): void {
  for (const other of [2, 3]) {
    rig.network.cut(1, other);
    rig.network.cut(other, 1);
  }
}
/** The device has reported the barn's version, the higher one, when the cut heals. */
async function fork(attic: Patch, barn: Patch): Promise<void> {
  cutAttic();
  await set("attic", attic);
  await serve("barn");
  const { version } = await set("barn", barn);
  await report();
  expect(at("barn").shadow("one").reportedVersion).toBe(version);
  rig.network.heal();
  await pass(3_000);
}
/** What all nodes show, and the device has. */
async function agreed(): Promise<Pick<ShadowView, "desired" | "conflicts">> {
  await pass(500);
  const view = at("attic").shadow("one");
  for (const name of NAMES) expect(at(name).shadow("one")).toEqual(view);
  const { desired, conflicts, version } = view;
  expect([one.desired?.version, entriesOf(one.desired?.entries ?? [])]).toMatchObject([version, desired]);
  return { desired, ...(conflicts && { conflicts }) };
}

beforeEach(async () => {
  rig = new SiteRig(5, NAMES);
  for (const name of NAMES) await rig.open(name);
  one = await rig.world.device("one");
  await serve("attic");
  await set("attic", { fan: 1, pump: 1, lamp: 1 });
});
afterEach(() => rig.close());

test("different keys merge, removals too, and the same value twice is no conflict", {
  tags: "slow",
}, async () => {
  await fork({ fan: 2, lamp: null, mode: "eco" }, { pump: 3, mode: "eco" });
  expect(await agreed()).toEqual({ desired: { fan: 2, pump: 3, mode: "eco" } });
});

test("one key is a conflict on all nodes, a new disk and MQTT, until it is written again", {
  tags: "slow",
}, async () => {
  await fork({ fan: 2, lamp: 2 }, { fan: 3, lamp: null });
  const fan = {
    key: "fan",
    writes: [
      { gateway: "barn", value: 3 },
      { gateway: "attic", value: 2 },
    ],
  };
  const lamp = { key: "lamp", writes: [{ gateway: "barn" }, { gateway: "attic", value: 2 }] };
  await rig.kill("cellar", { isDiskLost: true });
  await rig.open("cellar");
  await pass(3_000);
  expect(await agreed()).toEqual({ desired: { fan: 3, pump: 1 }, conflicts: [fan, lamp] });
  const retained = new TextDecoder().decode(rig.world.broker.retained(stateTopic(SITE, "one")));
  expect(JSON.parse(retained).conflicts).toEqual([fan, lamp]);
  expect((await set("barn", { fan: 3 })).conflicts).toEqual([lamp]);
  await set("barn", { lamp: 2 });
  expect(await agreed()).toEqual({ desired: { fan: 3, pump: 1, lamp: 2 } });
});

test("keys that no longer fit are conflicts", { tags: "slow" }, async () => {
  const many = Object.fromEntries(Array.from({ length: 13 }, (_, index) => [`key${index}`, index]));
  one.unknownKeys = ["extra"];
  await fork({ extra: 2 }, many);
  expect(await agreed()).toEqual({
    desired: { fan: 1, pump: 1, lamp: 1, ...many },
    conflicts: [{ key: "extra", writes: [{}, { gateway: "attic", value: 2 }] }],
  });
});

test("changes that do not wait for each other all count", { tags: "slow" }, async () => {
  await rig.world.settle(
    Promise.all([{ fan: 2 }, { pump: 2 }].map((patch) => at("attic").setDesired("one", patch))),
  );
  expect(await agreed()).toEqual({ desired: { fan: 2, pump: 2, lamp: 1 } });
});

test("a change counts after one by a node whose clock was ahead", async () => {
  const { clock } = rig.world;
  await rig.stop("barn");
  clock.setWallMs(clock.wallMs() + 3_600_000);
  await pass(15_000);
  await set("attic", { fan: 2 });
  await pass(200);
  clock.setWallMs(clock.wallMs() - 3_600_000);
  await rig.open("barn");
  await serve("barn");
  await set("barn", { fan: 3 });
  await report();
  expect(await agreed()).toEqual({ desired: { fan: 3, pump: 1, lamp: 1 } });
});

test("a device gets its shadow after a boot whose report was lost", async () => {
  await report();
  one.desired = undefined;
  one.warmReset();
  await pass(11_000);
  expect(await agreed()).toEqual({ desired: { fan: 1, pump: 1, lamp: 1 } });
  await report();
  one.desired = undefined;
  await pass(11_000);
  expect(one.desired, "it has answered, and is left in peace").toBeUndefined();
});

test("a device keeps a change while its node is offline, and also when that node's disk is lost", async () => {
  await report();
  cutAttic();
  const { version } = await set("attic", { fan: 2 });
  await serve("barn");
  await report();
  await pass(11_000);
  expect(one.desired?.version).toBe(version);
  await rig.kill("attic", { isDiskLost: true });
  rig.network.heal();
  await rig.open("attic");
  await pass(11_000);
  expect(await agreed()).toEqual({ desired: { pump: 1, lamp: 1 } });
  expect(at("barn").outputs("one")[0]).toMatchObject({ state: "fan", decision: { value: 2 } });
});

test("old removals are forgotten, and a late record does not bring their keys back", () => {
  const first = writeKeys(NO_KEYS, { kept: 1, key100: 1 }, { node: "attic", version: 1 });
  let keys = first;
  const sizes = Array.from({ length: 2 * TOMBSTONES_MAX }, (_, index) => {
    keys = writeKeys(keys, { [`key${100 + index}`]: null }, { node: "attic", version: 2 + index });
    return keys.table.length;
  });
  expect(sizes.at(-1)).toBe(sizes[TOMBSTONES_MAX]);
  expect([mergeKeys(first, keys), mergeKeys(keys, first)]).toEqual([keys, keys]);
  expect(contentOf(keys).entries).toEqual({ kept: 1 });
});

test("shadows that got one version on both sides of a cut: the device ends with the one that counts", async () => {
  const { clock } = rig.world;
  // Behind the last version, a clock no longer tells the next ones apart.
  clock.setWallMs(clock.wallMs() - 3_600_000);
  cutAttic();
  const { version } = await set("attic", { fan: 2 });
  await report();
  const first = one.desired;
  await serve("barn");
  expect((await set("barn", { fan: 3 })).version).toBe(version);
  // The barn's shadow was lost on its way.
  one.desired = first;
  await report();
  rig.network.heal();
  await pass(12_000);
  await agreed();
  expect(at("barn").shadow("one").version).toBeGreaterThan(version);
});

test("a node with a new disk and a slow clock changes a key before it has its own last change: a conflict", {
  tags: "slow",
}, async () => {
  const { clock } = rig.world;
  await report();
  await rig.kill("attic", { isDiskLost: true });
  clock.setWallMs(clock.wallMs() - 3_600_000);
  rig.network.observer = {
    sent: (_, to, message) => {
      if (to === 1 && decodeFrame(message)?.kind === "records") message.fill(0xff);
    },
    delivered: () => undefined,
  };
  await rig.open("attic");
  await serve("attic");
  await pass(6_000);
  one.connect();
  await pass(200);
  await set("attic", { fan: 2 });
  rig.network.observer = undefined;
  await pass(5_000);
  const writes = [1, 2].map((value) => ({ gateway: "attic", value }));
  expect((await agreed()).conflicts).toEqual([{ key: "fan", writes }]);
});
