// @module-tag slow
/** The history of states equals what devices reported, at every node, after restarts and after months. */
import { expect, test } from "vitest";
import type { Gateway } from "../../../../host/gateway/assembly/gateway.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { STATE_WORDS_MAX } from "../../../../host/gateway/data/state/state-codes.ts";
import { changesBefore, stateChanges } from "../../../../host/gateway/data/state/state-history.ts";
import { recordStates } from "../../../../host/gateway/data/state/state-recording.ts";
import { History } from "../../../../host/store/history/history.ts";
import type { DeviceReadings } from "../../../../host/store/history/recent.ts";
import { allSeries } from "../../../../host/store/history/series.ts";
import { DAY_MS, HOUR_MS } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { Shadow, Value } from "../../../../protocols/messages.generated.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { NODES, TalkingSite } from "../../../support/gateway/talking-site.ts";
import { seedsByTier } from "../../../support/tier.ts";

type States = Record<string, Value>;

function reportOf(states: States): Shadow {
  const entries = Object.entries(states).map(([key, value]) => ({ key, value }));
  return { kind: "shadow", role: 1, version: 0, entries };
}

const ALL = { device: "one", fromMs: 0, toMs: Number.MAX_SAFE_INTEGER, limit: 10_000 };
const changesOf = (gateway: Gateway, state: string) => gateway.stateHistory({ ...ALL, state }).changes;
const valuesOf = (gateway: Gateway, state: string) => changesOf(gateway, state).map(({ value }) => value);

async function oneGateway() {
  const world = new GatewayWorld();
  await world.open();
  const device = await world.device("one");
  device.connect();
  const report = async (states: States): Promise<void> => {
    await world.clock.advance(500);
    device.raw(reportOf(states));
    await world.clock.advance(500);
  };
  return { world, report };
}

test("values of every type keep their times through a power cut, and are not listed as metrics", async () => {
  const { world, report } = await oneGateway();
  const values = [true, 1, "1", false, 0, "", "Tür", -(2 ** 52), -18.5];
  for (const value of values) await report({ constructor: value, steady: "on" });
  await report({ steady: "on" });
  const before = changesOf(world.gateway, "constructor");
  expect(before.map(({ value }) => value)).toEqual([...values, null]);
  await world.crash("power");
  await report({ steady: "on" });
  expect(changesOf(world.gateway, "constructor")).toEqual(before);
  expect(changesOf(world.gateway, "steady")).toEqual([{ timeMs: before[0]?.timeMs, value: "on" }]);
  expect(() => changesOf(world.gateway, "stedy")).toThrow(
    'one has no state "stedy". Its states are: steady.',
  );
  const query = { ...ALL, state: "constructor", fromMs: (before[2]?.timeMs ?? 0) + 1, limit: 5 };
  const { changes, olderMs = 0 } = world.gateway.stateHistory(query);
  expect(changes).toEqual(before.slice(5));
  expect(world.gateway.stateHistory({ ...query, toMs: olderMs })).toEqual({ changes: before.slice(2, 5) });
  await world.settle(world.gateway.close());
  expect(allSeries(world.state)).toEqual([]);
});

test("changes move with a clock that is corrected, and so do their strings", async () => {
  const { world, report } = await oneGateway();
  const texts = Array.from({ length: STATE_WORDS_MAX + 1 }, (_, at) => `song ${at}`);
  for (const title of texts) await report({ title });
  expect(valuesOf(world.gateway, "title")).toEqual(texts);
  const times = () => changesOf(world.gateway, "title").map(({ timeMs }) => timeMs);
  const before = times();
  world.clock.setWallMs(world.clock.wallMs() + HOUR_MS);
  await world.clock.advance(15_000);
  expect(times()).toEqual(before.map((timeMs) => timeMs + HOUR_MS));
  expect(valuesOf(world.gateway, "title")).toEqual(texts);
  await world.settle(world.gateway.close());
});

test("changes outlive raw readings, and a state that never changes outlives the retention", async () => {
  const source = { history: new History({ retentionMs: { hour: 100 * DAY_MS } }), state: memoryState() };
  const row = newRow("one");
  for (let day = 1; day <= 200; day += 1)
    await source.state.transaction((transaction) => {
      const points: DeviceReadings[] = [];
      for (const door of [true, false]) {
        const body = { type: "message", message: reportOf({ door, mode: "eco" }) } as const;
        const wallMs = day * DAY_MS + (door ? 0 : 5_000);
        recordStates(transaction, row, { device: "one", stamp: 0n, offset: 0, wallMs, body }, points);
      }
      for (const { device, readings } of points)
        for (const reading of readings) source.history.append(transaction, { device, ...reading });
      source.history.expire(transaction, day * DAY_MS);
    });
  expect(stateChanges(source, row, { state: "door", fromMs: 110 * DAY_MS, toMs: 111 * DAY_MS })).toEqual({
    initial: false,
    changes: [
      { timeMs: 110 * DAY_MS, value: true },
      { timeMs: 110 * DAY_MS + 5_000, value: false },
    ],
  });
  expect(changesBefore(source, row, "door", 90 * DAY_MS).next().value).toBeUndefined();
  expect(changesBefore(source, row, "mode", 200 * DAY_MS).next().value).toEqual({
    timeMs: 121 * DAY_MS,
    value: "eco",
  });
  expect(stateChanges(source, row, { state: "mode", fromMs: 130 * DAY_MS, toMs: 200 * DAY_MS })).toEqual({
    initial: "eco",
    changes: [],
  });
});

test.each(seedsByTier({ short: 1, hunt: 100 }))(
  "every node has the device's changes after partitions, handovers and restarts (seed %i)",
  async (seed) => {
    const site = new TalkingSite({ seed, logBytesMax: 1e9, everyMs: 2_000 });
    for (const name of NODES) await site.open(name);
    const device = await site.add("one", "attic");
    const random = site.world.random.fork("states");
    const ledger: States[] = [];
    for (let step = 0; step < 24; step += 1) {
      const name = NODES[random.below(3)] as string;
      if (step % 12 === 1)
        for (const from of [1, 2, 3]) for (const to of [1, 2, 3]) site.network.cut(from, to);
      if (step % 12 === 10) site.network.heal();
      if (step % 12 === 11) await site.stop(name).then(() => site.open(name));
      await site.give(["one"], name);
      await site.pass(15_000);
      ledger.push({ door: random.below(2) === 0, mode: random.below(3) === 0 ? "defrost" : "cool" });
      device.raw(reportOf(ledger.at(-1) as States));
      await site.pass(1_000);
    }
    await site.quiet();
    for (const state of ["door", "mode"]) {
      const values = ledger.map((states) => states[state]).filter((value, at, all) => value !== all[at - 1]);
      expect(valuesOf(site.gateway("attic"), state)).toEqual(values);
      for (const name of NODES)
        expect(changesOf(site.gateway(name), state)).toEqual(changesOf(site.gateway("attic"), state));
    }
    await site.close();
  },
);

test("a new node gets the changes that no log has any more", async () => {
  const site = new TalkingSite({ logBytesMax: 32 * 1024, everyMs: 500 });
  site.segmentBytes = 16 * 1024;
  await site.open("attic", { isAlone: true });
  const device = await site.add("one", "attic");
  const modes = [
    "cool",
    "defrost",
    "cool",
    ...Array.from({ length: 2 * STATE_WORDS_MAX }, (_, at) => `mode ${at}`),
  ];
  for (const mode of modes) {
    await site.pass(1_000);
    device.raw(reportOf({ mode }));
  }
  await site.pass(300_000);
  await site.quiet();
  expect(site.gateway("attic").info().log.startOffset).toBeGreaterThan(0);
  await site.stop("attic");
  site.world.clock.setWallMs(site.world.clock.wallMs() + 10 * DAY_MS);
  for (const name of ["attic", "barn"]) await site.open(name);
  await site.pass(120_000);
  expect(valuesOf(site.gateway("barn"), "mode")).toEqual(modes);
  await site.close();
});
