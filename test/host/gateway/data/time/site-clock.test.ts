// @module-tag slow
/** A node whose clock disagrees with the site's notices that, and corrects its readings. */
import { afterEach, expect, test } from "vitest";
import { SkewedClock } from "../../../../../host/simulation/machine/skewed-clock.ts";
import { decodeMessage } from "../../../../../protocols/message.ts";
import { deviceTopic } from "../../../../../protocols/topic.ts";
import { SITE } from "../../../../support/gateway/gateway-world.ts";
import { NODES, TalkingSite } from "../../../../support/gateway/talking-site.ts";

const HOUR_MS = 3_600_000;
let site: TalkingSite;
let clock: SkewedClock;
afterEach(() => site.close());

/** The attic's clock is off, and it stores a board for a while before it hears the others. */
async function begin(offMs: number, others: readonly string[]): Promise<number> {
  site = new TalkingSite({ logBytesMax: 1e9, everyMs: 1_000 });
  clock = new SkewedClock(site.world.clock);
  clock.jumpWall(offMs);
  site.more = (name) => (name === "attic" ? { clock } : {});
  const beganMs = site.world.clock.wallMs();
  await site.open("attic");
  await site.add("one", "attic");
  await site.pass(30_000);
  for (const name of others) await site.open(name);
  await site.pass(40_000);
  return beganMs;
}
const clockAlerts = (name: string) =>
  site
    .gateway(name)
    .alerts()
    .flatMap(({ code, summary, clearedMs }) =>
      code === "CLOCK_OFF" && clearedMs === undefined ? [summary] : [],
    );

function expectTrueTimes(beganMs: number, names: readonly string[] = NODES): void {
  const all = names.map((name) => site.values(name, "one"));
  expect(all[0]).toHaveLength(site.said.get("one") ?? -1);
  for (const values of all) expect(values).toEqual(all[0]);
  // The device says its n-th value n + 1 seconds after the start.
  for (const [timeMs, value] of all[0] ?? [])
    expect(Math.abs(timeMs - beganMs - (value + 1) * 1_000)).toBeLessThan(1_100);
}

test.each([
  [2 * HOUR_MS, "about 2 hours ahead of"],
  [-20_000, "about 20 seconds behind"],
])(
  "a clock that is off by %i ms is outvoted, until the machine's clock is set right",
  async (offMs, words) => {
    const beganMs = await begin(offMs, ["barn", "cellar"]);
    expect(clockAlerts("attic")).toEqual([expect.stringContaining(`node attic is ${words} the other nodes`)]);
    expect([...clockAlerts("barn"), ...clockAlerts("cellar")]).toEqual([]);
    clock.jumpWall(-offMs);
    await site.pass(120_000);
    await site.quiet();
    expect(clockAlerts("attic")).toEqual([]);
    expectTrueTimes(beganMs);
  },
);

test("of two nodes that disagree neither gives way, and both say so", async () => {
  await begin(2 * HOUR_MS, ["barn"]);
  expect(clockAlerts("attic")).toEqual([
    expect.stringMatching(/2 hours ahead of that of node barn, and no majority/),
  ]);
  expect(clockAlerts("barn")).toEqual([expect.stringMatching(/2 hours behind that of node attic/)]);
});

test("a clock that is set moves the same readings at a node that copies two runs out of order", async () => {
  const beganMs = await begin(0, ["barn", "cellar"]);
  await site.stop("cellar");
  await site.pass(20_000);
  await site.stop("attic");
  await site.open("attic");
  await site.give(["one"], "attic");
  await site.pass(5_000);
  // It hears the attic's new run first, and gets the end of the old one from the barn.
  site.network.cut(site.node("barn").number, site.node("cellar").number);
  await site.open("cellar");
  await site.pass(5_000);
  site.network.heal();
  // Without a third node, nobody outvotes the attic's clock.
  await site.stop("barn");
  await site.pass(5_000);
  clock.jumpWall(HOUR_MS);
  await site.pass(3_000);
  await site.quiet();
  expect(site.values("cellar", "one")).toEqual(site.values("attic", "one"));
  expect(site.values("cellar", "one")[30]?.[0]).toBeLessThan(beganMs + HOUR_MS / 2);
});

test("a hello that arrives late does not make a board restart its numbering or move its readings", async () => {
  const beganMs = await begin(0, ["barn", "cellar"]);
  const spy = site.world.broker.connect({ clientId: "spy" });
  const hellos: Uint8Array[] = [];
  const topic = deviceTopic(SITE, "one", "up");
  const stop = await spy.subscribe(topic, ({ payload }) => void hellos.push(payload));
  // No node hears this hello, so none knows its session.
  await site.give(["one"], "nobody");
  await site.pass(1_500);
  stop();
  await site.give(["one"], "barn");
  await site.pass(20_000);
  const late = hellos.filter((payload) => {
    const decoded = decodeMessage(payload);
    return decoded.ok && decoded.message.kind === "hello";
  });
  expect(late.length).toBeGreaterThan(0);
  for (let count = 0; count < 3; count += 1) {
    site.world.broker.connect({ clientId: "one" }).publish(topic, late[0] as Uint8Array);
    await site.pass(1_000);
  }
  await site.quiet();
  expect(
    site
      .gateway("barn")
      .errors()
      .map(({ code }) => code),
  ).not.toContain("BOOT_STALE");
  expectTrueTimes(beganMs);
});
