/** Gateways that copy each other's logs: what is told durable outlives a node and its disk. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { decodeFrame } from "../../../../host/gateway/data/copies/frames.ts";
import type { DeviceModel } from "../../../support/gateway/device-model.ts";
import { SiteRig } from "../../../support/gateway/site-rig.ts";

const NAMES = ["attic", "barn", "cellar"] as const;
let rig: SiteRig;
let one: DeviceModel;

beforeEach(async () => {
  rig = new SiteRig(5, NAMES);
  for (const name of NAMES) await rig.open(name);
  one = await rig.world.device("one");
  await rig.table.give(["one"], "attic");
  await pass(50);
  one.connect();
  await pass(50);
});
afterEach(() => rig.close());

const pass = (ms: number) => rig.world.clock.advance(ms);
let said = 0;
beforeEach(() => {
  said = 0;
});
async function say(count: number): Promise<void> {
  for (let at = 0; at < count; at += 1) {
    one.telemetry([said]);
    said += 1;
    await pass(10);
  }
}
const all = () => Array.from({ length: said }, (_, at) => at);
const valuesOf = (name: string) =>
  rig
    .values(name, "one")
    .map(([, value]) => value)
    .sort((a, b) => a - b);

describe("three gateways", () => {
  test("each has what the device said to one of them, at the same times", async () => {
    await say(20);
    await pass(100);
    expect([one.open, one.held]).toEqual([true, 0]);
    expect(valuesOf("attic")).toEqual(all());
    for (const name of NAMES) expect(rig.values(name, "one")).toEqual(rig.values("attic", "one"));
    const copies = rig
      .node("barn")
      .gateway?.info()
      .shared?.copies?.toSorted((a, b) => (a.gateway < b.gateway ? -1 : 1));
    expect(copies).toEqual(
      ["attic", "cellar"].map((gateway) => ({ gateway, isHeard: true, behindBytes: expect.any(Number) })),
    );
  });

  test("a node that retires says how much of its log no other node has", async () => {
    await say(5);
    await pass(100);
    for (const name of ["barn", "cellar"]) await rig.kill(name, { isDiskLost: true });
    await say(5);
    await pass(30_000);
    const retired = rig.node("attic").gateway?.retire();
    await pass(30_000);
    expect(await retired).toEqual({
      uncopiedBytes: expect.toSatisfy((bytes) => bytes > 0),
      isRedundant: false,
    });
  });

  test("a node dies with its disk: its device goes on elsewhere, and its new disk has all again", async () => {
    await say(20);
    one.telemetry([said]);
    said += 1;
    await pass(1);
    await rig.kill("attic", { isDiskLost: true });
    await rig.table.give(["one"], "barn");
    await pass(100);
    one.hello();
    await pass(200);
    await say(20);
    await rig.open("attic");
    await pass(5_000);
    expect([one.open, one.held]).toEqual([true, 0]);
    for (const name of NAMES) expect(valuesOf(name)).toEqual(all());
    for (const name of NAMES) expect(rig.values(name, "one")).toEqual(rig.values("barn", "one"));
  });

  test("messages between them are lost, doubled and overtaken: nothing is missing", {
    tags: "slow",
  }, async () => {
    rig.network.conditions = { loss: 0.2, duplication: 0.2, delayMsMin: 0.2, delayMsMax: 30 };
    for (const to of ["barn", "cellar", "attic", "barn"]) {
      await say(15);
      await rig.world.settle(rig.table.give(["one"], to));
      await pass(1_500);
      one.hello();
      await pass(1_500);
    }
    rig.network.conditions = { loss: 0, duplication: 0, delayMsMin: 0.2, delayMsMax: 1 };
    await pass(10_000);
    expect(one.held).toBe(0);
    for (const name of NAMES) expect(valuesOf(name)).toEqual(all());
    for (const name of NAMES) expect(rig.values(name, "one")).toEqual(rig.values("barn", "one"));
  });

  /** One direction, or both. */
  const cut = (from: string, to: string, isBoth = true): void => {
    const [a, b] = [rig.node(from).number, rig.node(to).number];
    rig.network.cut(a, b);
    if (isBoth) rig.network.cut(b, a);
  };

  test("what only one disk has, a device keeps, also when another gateway greets it", async () => {
    cut("attic", "cellar");
    cut("barn", "cellar");
    cut("barn", "attic", false);
    await say(3);
    expect(one.held).toBe(3);
    await rig.kill("attic", { isDiskLost: true });
    await rig.table.give(["one"], "barn");
    // It waits so long for what the others may know.
    await pass(5_100);
    one.hello();
    await pass(500);
    await rig.kill("barn", { isDiskLost: true });
    rig.network.heal();
    await rig.open("attic");
    await rig.open("barn");
    await rig.table.give(["one"], "cellar");
    await pass(1_000);
    one.hello();
    await pass(5_000);
    expect(one.held).toBe(0);
    for (const name of NAMES) expect(valuesOf(name)).toEqual(all());
  });

  test("what two gateways took while they did not hear each other counts once", {
    tags: "slow",
  }, async () => {
    cut("attic", "barn");
    cut("attic", "cellar");
    await say(3);
    expect(one.held).toBe(3);
    await rig.world.settle(rig.table.give(["one"], "barn"));
    await pass(500);
    one.hello();
    await pass(500);
    expect(one.held).toBe(0);
    rig.network.heal();
    await pass(5_000);
    for (const name of NAMES) expect(valuesOf(name)).toEqual(all());
  });

  test.each([2, 3])("devices do not wait for gateway %i when it hears nothing any more", async (number) => {
    await say(5);
    rig.network.cut(1, number);
    await say(5);
    expect(one.held).toBe(0);
  });

  test("a gateway that only copied takes over at once after a new disk has read its log", {
    tags: "slow",
  }, async () => {
    await say(20);
    await rig.kill("attic", { isDiskLost: true });
    await rig.open("attic");
    await pass(3_000);
    await rig.table.give(["one"], "cellar");
    await pass(200);
    one.hello();
    await pass(200);
    expect(one.open).toBe(true);
  });

  test("the third disk gets many records at a time", { tags: "slow" }, async () => {
    const frames = [0, 0];
    rig.network.observer = {
      sent: (from, to, message) => {
        if (from === 1 && decodeFrame(message)?.kind === "records")
          frames[to - 2] = (frames[to - 2] ?? 0) + 1;
      },
      delivered: () => undefined,
    };
    await say(50);
    expect(Math.min(...frames)).toBeLessThan(Math.max(...frames) / 2);
  });

  test("settings made at one are there at the others", async () => {
    const { gateway } = rig.node("attic");
    await rig.world.settle(
      Promise.all([gateway?.setDesired("one", { level: 3 }), gateway?.rename("one", "stove")]),
    );
    await rig.world.settle(Promise.all([gateway?.note("one", { tags: ["Kitchen"], place: "cellar" })]));
    await rig.kill("attic", { isDiskLost: true });
    expect(rig.node("cellar").gateway?.shadow("one").desired).toEqual({ level: 3 });
    expect(rig.node("barn").gateway?.device("one")).toMatchObject({
      ...{ label: "stove", tags: ["kitchen"], place: "cellar" },
    });
  });
});

describe("without a second disk", () => {
  test("nothing is told durable for five seconds, then it is, with an alert until another is back", {
    tags: "slow",
  }, async () => {
    await rig.kill("barn");
    await rig.kill("cellar");
    one.telemetry([0]);
    await pass(4_000);
    expect(one.held).toBe(1);
    await pass(2_000);
    expect(one.held).toBe(0);
    const alerts = () =>
      rig
        .node("attic")
        .gateway?.alerts()
        .filter(({ code }) => code === "ONE_COPY");
    expect(alerts()).toMatchObject([{ severity: "warning" }]);
    expect(alerts()?.[0]?.clearedMs).toBeUndefined();
    await rig.open("barn");
    await pass(3_000);
    expect(alerts()?.[0]?.clearedMs).toBeDefined();
    expect(rig.values("barn", "one")).toHaveLength(1);
  });
});

test("what a gateway took while it was alone is on the nodes that join it", { tags: "slow" }, async () => {
  const site = new SiteRig(8, NAMES);
  const pass = (ms: number) => site.world.clock.advance(ms);
  try {
    const alone = await site.open("attic", { isAlone: true });
    const device = await site.world.device("one");
    await site.table.give(["one"], "attic");
    await pass(50);
    device.connect();
    await pass(50);
    const say = async (from: number, to: number) => {
      for (let value = from; value < to; value += 1) {
        device.telemetry([value]);
        await pass(20);
      }
    };
    await say(0, 20);
    await pass(1_000);
    // What is taken now has not arrived when the site begins.
    site.isReceiverUp = false;
    await say(20, 30);
    site.isReceiverUp = true;
    await site.world.settle(
      Promise.all([alone.setDesired("one", { level: 3 }), alone.rename("one", "stove")]),
    );
    await site.kill("attic");
    for (const name of NAMES) await site.open(name);
    await site.table.give(["one"], "attic");
    await pass(5_000);
    device.hello();
    await say(30, 50);
    await pass(10_000);
    for (const name of NAMES) {
      const values = site.values(name, "one");
      expect(values.map(([, value]) => value)).toEqual(Array.from({ length: 50 }, (_, at) => at));
      expect(values).toEqual(site.values("attic", "one"));
      expect(site.node(name).gateway?.device("one")?.label).toBe("stove");
      expect(site.node(name).gateway?.shadow("one").desired).toEqual({ level: 3 });
    }
    expect(site.receiver.delivered.get("one")?.sort((a, b) => a - b)).toEqual(
      Array.from({ length: 50 }, (_, at) => at),
    );
    await site.kill("attic", { isDiskLost: true });
    await site.open("attic");
    await pass(10_000);
    expect(site.values("attic", "one")).toEqual(site.values("barn", "one"));
    // And the other way: one is left, and goes on alone with all there is.
    for (const name of NAMES) await site.kill(name);
    await site.open("barn", { isAlone: true });
    await site.table.give(["one"], "barn");
    await pass(5_000);
    device.hello();
    await say(50, 60);
    await pass(1_000);
    expect(device.held).toBe(0);
    expect(site.values("barn", "one").map(([, value]) => value)).toEqual(
      Array.from({ length: 60 }, (_, at) => at),
    );
  } finally {
    await site.close();
  }
});
