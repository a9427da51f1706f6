// @module-tag slow
/** A reading keeps its identity, name and time, in the history and on the uplink. */

import { describe, expect, test } from "vitest";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { UNSET_WAIT_MS } from "../../../../../host/gateway/services/forwarding/unset-clock-wait.ts";
import { decodePayload } from "../../../../../host/gateway/services/sparkplug/payload.ts";
import { sparkplug } from "../../../../../host/gateway/services/sparkplug/sparkplug.ts";
import { TEXT_FORMATS } from "../../../../../host/observe/history-text.ts";
import type { SimulatedNode } from "../../../../../host/simulation/tools/site/node.ts";
import { BOARD } from "../../../../support/boards/flash-world.ts";
import { EVENTS, happen } from "../../../../support/lives/events.ts";
import { Installation, METER } from "../../../../support/lives/installation.ts";
import { IS_HUNT } from "../../../../support/tier.ts";

const HOUR_MS = 3_600_000;

function problemsOf(site: Installation): string[] {
  const copies = [...site.nodes.map((node) => site.historyAt(node)), site.forwardedReadings];
  return copies.flatMap((stored) => site.ledger.problemsOf(stored));
}

async function restartedIn1970(): Promise<{ site: Installation; offMs: number }> {
  const site = await new Installation(1, 1).open();
  const offMs = -site.world.nowMs;
  site.kill(site.node(0));
  await site.start(site.node(0), offMs);
  await site.pass(20_000);
  return { site, offMs };
}

const ALL_EVENTS = Object.keys(EVENTS) as (keyof typeof EVENTS)[];
/** A second node doubles the cost. The short run has it only where a board moves. */
const WITH_TWO_NODES = ALL_EVENTS.filter((event) => IS_HUNT || /moves/.test(event));

describe.each([1, 2])("with %i nodes and the uplink down, nothing changes when", (nodes) => {
  test.each(nodes === 1 ? ALL_EVENTS : WITH_TWO_NODES)("%s", async (event) => {
    const site = await new Installation(nodes, nodes).open();
    site.uplink.setUp(false);
    await site.pass(5000);
    await happen(site, event);
    // The records are read when the device's row has long forgotten them, and after a restart.
    await happen(site, "the board is erased");
    await happen(site, "the power fails");
    await site.finish();
    expect(problemsOf(site)).toEqual([]);
  });
});

test("a message that comes again from flash, to a restored gateway, has the same id", async () => {
  const site = await new Installation(1, 1).open();
  const node = site.node(0);
  await site.drain();
  const backup = await node.backUp();
  site.isBoardDeaf = true;
  await site.pass(4000);
  site.board.setLink(false);
  await site.pass(5000);
  const { id } = site.messages.findLast(({ readings }) => readings) ?? {};
  await node.restore(backup);
  site.isBoardDeaf = false;
  await site.finish();
  expect(site.messages.filter((message) => message.id === id)).toHaveLength(2);
  expect(problemsOf(site)).toEqual([]);
});

test("two nodes give a message the same time, although the clock ticked while the first hello was stored", async () => {
  const site = new Installation(1, 2);
  const { clock } = site.world;
  const wallMs = clock.wallMs.bind(clock);
  let looks = 0;
  clock.wallMs = () => wallMs() + (looks++ % 97);
  await site.open();
  site.isBoardDeaf = true;
  site.cutOff(site.node(0));
  await site.pass(3000);
  await site.serveAt(site.node(1));
  site.isBoardDeaf = false;
  await site.drain();
  site.heal();
  await site.finish();
  expect(site.historyAt(site.node(0))).toEqual(site.historyAt(site.node(1)));
});

describe("a clock that is not set", () => {
  test("holds the uplink back until it is set, and both raise an alert", async () => {
    const { site, offMs } = await restartedIn1970();
    await site.publish();
    expect(site.alerts()).toMatch(/clock is not set/);
    site.stepClocks(-offMs);
    await site.finish();
    expect(problemsOf(site)).toEqual([]);
    expect(site.alerts()).toMatch(/CLOCK_SET: The clock was set 20454 days ahead/);
    await site.pass(1.5 * HOUR_MS);
    expect(site.alerts()).not.toMatch(/CLOCK_SET/);
  });

  test("holds Sparkplug back too", async () => {
    const { site, offMs } = await restartedIn1970();
    const timesMs: number[] = [];
    const publish = async ({ topic, payload }: { topic: string; payload: Uint8Array }): Promise<void> => {
      if (!topic.includes("/DDATA/")) return;
      for (const { timestamp } of decodePayload(payload).metrics) timesMs.push(Number(timestamp));
    };
    const connect = async () => ({ isOpen: true, publish, subscribe: async () => {}, end: async () => {} });
    await sparkplug(
      { servers: [connect], group: "g", node: "n" },
      undefined,
    )(site.node(0).host as GatewayHost);
    await site.pass(20_000);
    expect(timesMs).toEqual([]);
    site.stepClocks(-offMs);
    await site.finish();
    expect(timesMs.length).toBeGreaterThanOrEqual(20);
    expect(Math.min(...timesMs)).toBeGreaterThan(-offMs);
  });

  test("holds it back only for a limited time", async () => {
    const { site } = await restartedIn1970();
    const { length } = site.ledger.entries;
    site.board.pauseApp();
    await site.pass(UNSET_WAIT_MS);
    expect(site.forwardedReadings).toHaveLength(length);
  });

  test("does not spoil the backlog of a board that has run for longer", async () => {
    const { site, offMs } = await restartedIn1970();
    site.board.setLink(false);
    await site.pass(5000);
    site.stepClocks(-offMs);
    await site.finish();
    expect(problemsOf(site)).toEqual([]);
  });
});

test("a step is forwarded, so that the fleet server need not wait for a comparison", async () => {
  const site = await new Installation(1, 1).open();
  site.stepClocks(HOUR_MS);
  await site.finish();
  expect(site.messages.filter(({ type }) => type === "clock")).toMatchObject([
    { stepMs: expect.closeTo(HOUR_MS, -1) },
  ]);
});

test("a former board's late messages count, although its successor has used the same numbers", async () => {
  const site = await new Installation(1, 2).open();
  const forwarder = site.forwarder as SimulatedNode;
  const other = site.nodes.find((node) => node !== forwarder) as SimulatedNode;
  await site.serveAt(other);
  site.cutOff(other);
  await site.pass(12_000);
  await site.drain();
  site.board.powerCut();
  await site.serveAt(forwarder);
  site.install(site.app, "new board");
  await site.pass(20_000);
  site.heal();
  await site.finish();
  expect(problemsOf(site)).toEqual([]);
});

test("a step that drift explains moves nothing", async () => {
  const site = await new Installation(1, 1).open();
  await site.finish();
  const before = site.historyAt(site.node(0));
  await site.pass(2 * HOUR_MS);
  site.stepClocks(1200);
  await site.pass(11_000);
  expect(site.historyAt(site.node(0))).toEqual(before);
});

test("a step moves neither the newest value nor the history of a device that gives its own times", async () => {
  const site = await new Installation(1, 1).open();
  await site.pass(20_000);
  const at = site.world.nowMs - 10_000;
  site.broker.connect({ clientId: "a" }).publish("meter/a", Buffer.from(JSON.stringify({ n: 1, at })));
  await site.pass(2000);
  site.stepClocks(HOUR_MS);
  await site.pass(11_000);
  expect(site.node(0).gateway.device(METER)?.metrics).toMatchObject([{ timeMs: at }]);
  expect(site.historyAt(site.node(0)).filter(({ device }) => device === METER)).toMatchObject([
    { timeMs: at },
  ]);
});

test.each([9, 45])(
  "the %i readings of a boot without a hello are in order, and marked as estimates",
  async (count) => {
    const site = await Object.assign(new Installation(1, 1), {
      app: { metric: "n", keepsOffline: false },
    }).open();
    site.board.setLink(false);
    const first = site.ledger.entries.length + 1;
    for (const seconds of [count, 5]) {
      site.board.reset("watchdog");
      await site.pass(seconds * 1000 + 100);
    }
    await site.finish();
    expect(problemsOf(site)).toEqual([]);
    site.stepClocks(HOUR_MS);
    await site.pass(11_000);
    const { gateway, host } = site.node(0);
    const query = {
      device: BOARD,
      metric: "n",
      fromMs: 0,
      toMs: 8e15,
      limit: 100,
      resolution: "raw",
    } as const;
    const expected = site.ledger.entries.map(({ value }) => [value, value >= first && value < first + count]);
    expect(
      gateway.history(query).map(({ value, isTimeEstimated = false }) => [value, isTimeEstimated]),
    ).toEqual(expected);
    expect(site.messages.filter((one) => one.readings && "isTimeEstimated" in one)).toHaveLength(count);
    const points = host?.history.query(host.state, query).points ?? [];
    const lines = TEXT_FORMATS.csv.lines({ ...query, estimated: host?.row(BOARD)?.estimated }, "raw", points);
    expect(lines.map((line) => line.trim().split(",n,")[1])).toEqual(expected.map(String));
  },
);

test("a wrong step ahead leaves no trace if a restart puts the clock right", async () => {
  const site = await new Installation(1, 1).open();
  site.uplink.setUp(false);
  site.stepClocks(24 * HOUR_MS);
  await site.pass(15_000);
  await happen(site, "the power fails");
  await site.finish();
  expect(problemsOf(site)).toEqual([]);
});

test.each([
  ["has a slow clock chip", () => -24 * HOUR_MS],
  ["starts from the same saved time", (site: Installation) => Date.UTC(2025, 11) - site.world.nowMs],
])("a machine that %s keeps its corrections across restarts", async (_how, offMsOf) => {
  const site = await new Installation(1, 1).open();
  site.uplink.setUp(false);
  for (const _start of [1, 2]) {
    await site.drain();
    site.kill(site.node(0));
    const offMs = offMsOf(site);
    await site.start(site.node(0), offMs);
    await site.pass(5000);
    site.stepClocks(-offMs);
    await site.pass(30_000);
  }
  await site.finish();
  expect(problemsOf(site)).toEqual([]);
});

test.each([0, 6000])(
  "the times that a board has estimated are marked, after %i ms of true ones",
  async (ms) => {
    const site = await new Installation(1, 1).open();
    const { board, ledger } = site;
    await site.drain();
    board.setLink(false);
    const ends: number[] = [];
    for (const runMs of [ms, 6500, 6500]) {
      await site.pass(runMs);
      ends.push(ledger.entries.length);
      board.powerCut();
      await site.pass(5000);
      board.powerOn();
    }
    await site.pass(4000);
    await site.finish();
    const query = {
      device: BOARD,
      metric: "count",
      fromMs: 0,
      toMs: 8e15,
      limit: 100,
      resolution: "raw",
    } as const;
    const points = site.node(0).gateway.history(query);
    const between = points.filter(({ value }) => value > Math.min(...ends) && value <= Math.max(...ends));
    expect(between.length).toBeGreaterThan(5);
    expect(points.filter(({ isTimeEstimated }) => isTimeEstimated)).toEqual(between);
  },
);

test("a reading in reserve is not stored again if its owner's clock is set just before the owner dies", async () => {
  const site = await new Installation(1, 2).open();
  const owner = site.node(1);
  await site.serveAt(owner);
  const published = site.publish();
  await site.pass(100);
  owner.stepClock(HOUR_MS);
  await site.world.until(
    () => owner.host?.time.isSettled() === true && site.node(0).host?.time.lastMove !== undefined,
  );
  site.kill(owner);
  await published;
  await site.serveAt(site.node(0));
  await site.pass(5000);
  expect(site.historyAt(site.node(0)).filter(({ device }) => device === METER)).toHaveLength(2);
});

test("a node gets raw readings back that its roll-ups still count, and counts them once", async () => {
  const longer: Installation["options"] = { retentionMs: { raw: 240 * HOUR_MS } };
  const site = await Object.assign(new Installation(1, 2), { options: longer }).open();
  const node = site.node(1);
  const logger = site.broker.connect({ clientId: "logger" });
  // Fewer readings would be kept in the place of their roll-ups, and so would not expire.
  for (let count = 0; count < 80; count += 1) {
    const at = Date.UTC(2025, 11, 26) + count;
    logger.publish("meter/a", JSON.stringify({ n: site.ledger.note(METER, "n", at), at }), { qos: 1 });
  }
  await site.finish();
  for (const [options, lost] of [
    [{}, 80],
    [longer, 0],
  ] as const) {
    await site.world.clock.finish(node.stop());
    site.options = options;
    await site.start(node);
    await site.pass(700_000);
    expect(site.ledger.problemsOf(site.historyAt(node))).toHaveLength(lost);
    expect(site.rolledUpAt(node)).toBe(site.ledger.entries.length);
  }
});
