// @module-tag slow
/** What a node does with a board that another node has served until now. */
import { afterEach, beforeEach, expect, test } from "vitest";
import type { SimulatedClient } from "../../../../host/simulation/machine/broker.ts";
import type { DeviceModel } from "../../../support/gateway/device-model.ts";
import { METRICS, NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";

let site: TalkingSite;
let board: DeviceModel;
/** Added to the board's uptime. A change looks to the nodes as if one of its hellos had been delayed. */
let shiftMs: number;
let strayMs: number;
const clients = new Map<string, SimulatedClient>();

beforeEach(async () => {
  site = new TalkingSite({ logBytesMax: 1e9, everyMs: 500 });
  [shiftMs, strayMs] = [0, 0];
  site.more = (name) => {
    const broker = site.world.broker.connect({ clientId: name });
    clients.set(name, broker);
    return { broker };
  };
  for (const name of NODES) await site.open(name);
  board = await site.world.device("one", {
    metrics: METRICS.map((name) => ({ name, unit: "1" })),
    nowMs: () => site.world.clock.monotonicMs() + shiftMs,
    strayMs: () => strayMs,
  });
  await site.give(["one"], "attic");
  await site.pass(10_000);
  board.connect();
  site.devices.set("one", board);
  await site.pass(10_000);
});
afterEach(() => site.close());

async function kill(name: string): Promise<void> {
  await clients.get(name)?.close();
  await site.kill(name);
}

test.each([
  ["earlier", 3_000],
  ["later", -3_000],
])(
  "messages that two nodes store have one time, although the second finds that the boot began %s",
  async (_, errorMs) => {
    for (const other of [2, 3]) site.network.cut(1, other);
    await site.pass(2_000);
    expect(board.held).toBeGreaterThan(2);
    await kill("attic");
    site.silent.add("one");
    await site.pass(4_000);
    shiftMs = errorMs;
    await site.give(["one"], "barn");
    await site.pass(3_000);
    site.silent.clear();
    await site.pass(20_000);
    site.network.heal();
    await site.open("attic");
    await site.pass(10_000);
    const saidMs = site.world.clock.wallMs();
    await site.quiet();
    expect(site.differences("attic", "barn")).toEqual([]);
    expect(site.differences("attic", "cellar")).toEqual([]);
    // The second node corrects the origin afterwards.
    const [lastMs = 0] = site.values("barn", "one").at(-1) ?? [];
    expect(Math.abs(lastMs - saidMs)).toBeLessThan(1_000);
  },
);

test("timestamps that a board got from a restarted node are not reported as drift, but its own drift is", async () => {
  const drift = () =>
    site
      .gateway("barn")
      .errors()
      .filter(({ code }) => code === "CLOCK_DRIFT");
  await kill("attic");
  await site.open("attic");
  await site.give(["one"], "attic");
  await site.pass(3_000);
  await site.give(["one"], "barn");
  for (let count = 0; count < 10; count += 1) {
    await site.pass(500);
    board.event("door");
  }
  await site.pass(500);
  expect(board.held).toBeLessThan(2);
  expect(drift()).toEqual([]);
  strayMs = 40_000;
  board.event("door");
  await site.pass(500);
  expect(drift()).toHaveLength(1);
});
