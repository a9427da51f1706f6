// @module-tag long
/** A node that was away for longer than the logs reach back, or is new, gets all that the others have. */
import { afterEach, expect, test } from "vitest";
import { decodeFrame } from "../../../../host/gateway/data/copies/frames.ts";
import { GOOD_LINK } from "../../../../host/simulation/machine/peer-network.ts";
import { headerOf, isInRows } from "../../../../host/store/history/chunk.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";
import { IS_HUNT, seedsByTier } from "../../../support/tier.ts";

const MINUTE_MS = 60_000;
const LOG_BYTES = 96 * 1024;
let site: TalkingSite;
afterEach(async () => {
  await site.close();
  expect(site.fatal).toEqual([]);
});

async function begin({ seed = 1, logBytesMax = LOG_BYTES, copies = {} } = {}): Promise<void> {
  site = new TalkingSite({ seed, logBytesMax, everyMs: 2_000 });
  site.copies = copies;
  site.segmentBytes = 32 * 1024;
  for (const name of NODES) await site.open(name);
  await site.add("one", "attic");
  await site.add("two", "barn");
  await site.pass(MINUTE_MS / 2);
}

async function caughtUp(name: string): Promise<void> {
  await site.pass(2_000);
  await site.world.clock.runUntil(() => !site.lacks(name, "log") && !site.lacks(name, "history"), {
    limitMs: 10 * MINUTE_MS,
  });
  await site.quiet();
}

const SEEDS = seedsByTier({ short: 1, hunt: 20 });

test.each(SEEDS)(
  "charts, settings and devices of a time that no log has, over a bad network (seed %i)",
  async (seed) => {
    await begin({ seed });
    await site.stop("cellar");
    await site.add("guest", "attic");
    site.devices.get("one")?.warmReset();
    await site.pass(MINUTE_MS / 2);
    site.silent.add("guest");
    await site.world.settle(site.gateway("attic").setDesired("guest", { limit: 7 }));
    await site.world.settle(site.gateway("barn").note("two", { label: "Pump", place: "well" }));
    await site.stop("barn");
    await site.open("barn");
    await site.give(["two"], "barn");
    await site.pass(6 * MINUTE_MS + site.world.random.below(MINUTE_MS));
    const sent = site.watch("cellar");
    site.network.conditions = { loss: 0.05, duplication: 0.1, delayMsMin: 1, delayMsMax: 20 };
    await site.open("cellar");
    await site.give(["two"], "cellar");
    await site.pass(20_000);
    site.network.conditions = GOOD_LINK;
    await caughtUp("cellar");
    expect(sent.statePages).toBeGreaterThan(0);
    expect(site.differences("cellar", "attic")).toEqual([]);
    expect(site.gateway("cellar").shadow("guest").desired).toEqual({ limit: 7 });
    expect(site.gateway("cellar").device("two")).toMatchObject({ label: "Pump", place: "well" });
    expect(site.misforwarded()).toEqual([]);
  },
);

test("nodes that join a gateway whose log has lost its beginning get its history, also from each other", async () => {
  site = new TalkingSite({ logBytesMax: 32 * 1024, everyMs: 500 });
  site.segmentBytes = 16 * 1024;
  await site.open("attic", { isAlone: true });
  await site.add("one", "attic");
  await site.pass(5 * MINUTE_MS);
  expect(site.gateway("attic").info().log.startOffset).toBeGreaterThan(0);
  await site.quiet();
  await site.stop("attic");
  for (const name of ["attic", "barn"]) await site.open(name);
  await site.pass(2 * MINUTE_MS);
  expect(site.differences("barn", "attic")).toEqual([]);
  await site.stop("attic");
  await site.open("cellar");
  await site.pass(10_000);
  expect(site.differences("cellar", "barn")).toEqual([]);
});

test.runIf(IS_HUNT)("a node gets the history compressed", async () => {
  await begin({ logBytesMax: 32 * 1024 });
  await site.stop("cellar");
  await site.pass(10 * MINUTE_MS);
  const forms = new Set<string>();
  site.network.observer = {
    sent: (_from, _to, message) => {
      const frame = decodeFrame(message);
      if (frame?.kind !== "state") return;
      for (const { chunk } of frame.slices)
        if (headerOf(chunk).count > 0) forms.add(`${message[0]} ${isInRows(chunk)}`);
      expect(decodeFrame(message.subarray(0, -3))).toBeUndefined();
    },
    delivered: () => undefined,
  };
  await site.open("cellar");
  await caughtUp("cellar");
  expect([...forms]).toEqual(["12 false"]);
  expect(site.differences("cellar", "attic")).toEqual([]);
});

test("history goes on where it was when the node is restarted, and nothing counts twice", async () => {
  await begin();
  await site.stop("cellar");
  await site.pass(6 * MINUTE_MS);
  const sent = site.watch("cellar");
  await site.open("cellar");
  await site.world.clock.runUntil(() => sent.statePages === 3);
  await site.stop("cellar");
  await site.open("cellar");
  await caughtUp("cellar");
  // Devices, hours, minutes, readings; and the one that was on its way.
  expect(sent.statePages).toBeLessThanOrEqual(5);
  expect(site.differences("cellar", "attic")).toEqual([]);
});

test.runIf(IS_HUNT)(
  "within the budget, while it serves; and it leaves forwarding to who is level",
  async () => {
    const catchUpBytesPerSecond = 2_000;
    await begin({ logBytesMax: 1e9, copies: { catchUpBytesPerSecond } });
    await site.stop("cellar");
    await site.pass(15 * MINUTE_MS);
    // It is the first in line for the forwarder's office.
    for (const name of ["attic", "barn"]) await site.stop(name);
    const sent = site.watch("cellar");
    await site.open("cellar");
    await site.pass(1_000);
    await site.open("attic");
    await site.give(["one", "two"], "cellar");
    await site.pass(50_000);
    // Eight seconds at once, and a page of debt.
    expect(sent.bytes).toBeLessThan((50 + 8) * catchUpBytesPerSecond + site.segmentBytes);
    await site.pass(30_500);
    expect(site.lacks("cellar", "log")).toBe(true);
    expect([...site.devices.values()].map(({ open, held }) => open && held <= 1)).toEqual([true, true]);
    await caughtUp("cellar");
    await site.pass(MINUTE_MS);
    expect(sent.statePages).toBe(0);
    expect(site.differences("cellar", "attic")).toEqual([]);
    expect(site.misforwarded()).toEqual([]);
  },
);

test("a clock that is put right moves the readings before it, and those after it follow on", async () => {
  await begin();
  const { clock } = site.world;
  clock.setWallMs(clock.wallMs() + 60 * MINUTE_MS);
  await site.pass(MINUTE_MS / 2);
  await site.quiet();
  for (const name of NODES) {
    const points = site.values(name, "one");
    expect(points.map(([, value]) => value)).toEqual([...points.keys()]);
    expect(clock.wallMs() - (points[0]?.[0] ?? 0)).toBeLessThan(2 * MINUTE_MS);
  }
});

/** Adds two new nodes to one that has a long log, and returns its board while they copy. */
async function whileOthersCopy() {
  site = new TalkingSite({ logBytesMax: 1e9, everyMs: 100 });
  await site.open("attic", { isAlone: true });
  const board = await site.add("one", "attic");
  await site.pass(6 * MINUTE_MS);
  await site.stop("attic");
  site.copies = { catchUpBytesPerSecond: 8_000 };
  for (const name of NODES) await site.open(name);
  await site.give(["one"], "attic");
  await site.pass(15_000);
  return board;
}

test("ONE_COPY stops saying that the other nodes are copying when they are gone", async () => {
  await whileOthersCopy();
  const alert = () =>
    site
      .gateway("attic")
      .errorMonitor.raised()
      .find(({ code }) => code === "ONE_COPY");
  expect(alert()?.message).toContain("are still copying");
  for (const name of ["barn", "cellar"]) await site.kill(name);
  await site.pass(15_000);
  expect(alert()?.message).toContain("No other node keeps a replica");
});

test("a board is served, under ONE_COPY, while all other nodes still copy the older logs", async () => {
  const board = await whileOthersCopy();
  const alerts = () =>
    site
      .gateway("attic")
      .errorMonitor.raised()
      .map(({ code }) => code);
  expect([site.lacks("barn", "log"), site.lacks("cellar", "log")]).toEqual([true, true]);
  expect([board.open, board.held < 5]).toEqual([true, true]);
  expect(alerts()).toContain("ONE_COPY");
  site.silent.add("one");
  await caughtUp("barn");
  expect(alerts()).not.toContain("ONE_COPY");
  expect(site.differences("barn", "attic")).toEqual([]);
});
