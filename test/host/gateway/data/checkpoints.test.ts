/** A gateway writes rarely under a steady trickle, and a crash at any of those writes loses nothing. */

import { expect, test } from "vitest";
import { APPLIED_KEY, appliedEnd, encodeJson } from "../../../../host/gateway/data/state/checkpoint.ts";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import { unsavedRecordsMax } from "../../../../host/gateway/data/state/projection.ts";
import { SavedRows } from "../../../../host/gateway/data/state/saved-rows.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { readBatches } from "../../../../host/store/history/batches.ts";
import { History, TIME_MS_MAX } from "../../../../host/store/history/history.ts";
import { allSeries } from "../../../../host/store/history/series.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { StateStore } from "../../../../host/store/state-store.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { seedOr } from "../../../support/tier.ts";
import { fleet } from "./checkpoint-fleet.ts";

const EVERYTHING = { from: "a", to: "z" };

const metricsOf = (count: number) =>
  Array.from({ length: count }, (_, at) => ({ name: `m${at}`, unit: "W" }));

/** Keeps a copy of the store after each transaction that changed it. A crash can leave any of them. */
function recorded(store: StateStore, copies: StateStore[]): StateStore {
  let last = "";
  return {
    get: (key) => store.get(key),
    range: (range) => store.range(range),
    flush: () => store.flush(),
    close: () => store.close(),
    transaction: async (work) => {
      await store.transaction(work);
      const [entries, copy] = [[...store.range(EVERYTHING)], memoryState()];
      if (String(entries) === last) return;
      last = String(entries);
      await copy.transaction((transaction) => entries.map(([key, value]) => transaction.put(key, value)));
      copies.push(copy);
    },
  };
}

test("a start from any state that a crash can leave has each reading once", async () => {
  const world = new GatewayWorld();
  const copies: StateStore[] = [];
  const gateway = await world.open({ state: recorded(world.state, copies) });
  const devices = await fleet(world, 3);
  const values = Array.from({ length: 200 }, (_, at) => at);
  for (const value of values) {
    for (const device of devices) device.telemetry([value]);
    await world.clock.advance(10_000);
  }
  const { metrics, counts, seq } = gateway.device("d1") ?? {};
  await world.settle(gateway.close());
  // In 33 minutes there were a few checkpoints, and merges between them.
  expect(copies.length).toBeLessThan(25);
  expect(copies.map((copy) => readBatches(copy).length).join("")).toMatch(/1+2+3*0+1/);
  for (const state of copies) {
    const again = await world.open({ state });
    expect(again.device("d1")).toMatchObject({ metrics, counts, seq });
    await world.settle(again.close());
    const stored = allSeries(state).map((series) =>
      new History().raw(state, { ...series, fromMs: 0, toMs: TIME_MS_MAX }).points.map(({ value }) => value),
    );
    expect(stored).toEqual([values, values, values]);
  }
});

test("a smaller fleet has a shorter replay, and yet saves no more rows in a day than a large one", () => {
  // Each device sends every ten seconds, and a checkpoint comes every five minutes at the latest.
  const rowsInADay = (devices: number) =>
    devices * Math.max(288, (8640 * devices) / unsavedRecordsMax(devices));
  expect([2000, 4900].map(unsavedRecordsMax)).toEqual([30_000, 150_000]);
  expect(rowsInADay(4900)).toBe(288 * 4900);
  for (let devices = 100; devices < 4900; devices += 100)
    expect(rowsInADay(devices)).toBeLessThan(rowsInADay(4900));
});

test("updates are ignored if version 0.2.0 has run on the folder since", async () => {
  const world = new GatewayWorld();
  const copies: StateStore[] = [];
  const gateway = await world.open({ state: recorded(world.state, copies), limits: { checkpointMs: 1000 } });
  const [device] = await fleet(world, 1);
  for (const value of [1, 2, 3]) {
    device?.telemetry([value]);
    await world.clock.advance(3000);
  }
  const crashed = copies.at(-1) as StateStore;
  const seqOf = (state: StateStore) => new SavedRows().load(state).get("d0")?.seq;
  expect(seqOf(crashed)).toBe(3);
  await crashed.transaction((transaction) => transaction.put(APPLIED_KEY, encodeJson(appliedEnd(crashed))));
  expect(seqOf(crashed)).toBe(1);
  await world.settle(gateway.close());
  expect(seqOf(world.state)).toBe(3);
});

test("a trickle shares its syncs and is acknowledged in time, but a board that waits is not delayed", async () => {
  const world = new GatewayWorld();
  await world.open({ limits: { syncDelayMs: 750 } });
  const devices = await fleet(world, 8);
  const trickle = async (messages: number) => {
    const before = world.disk.operations;
    for (let at = 0; at < messages; at += 1) {
      devices[at % 8]?.telemetry([at]);
      await world.clock.advance(125);
      // This one sent 875 ms ago.
      expect(devices[(at + 2) % 8]?.held).toBe(0);
    }
    return world.disk.operations - before;
  };
  // A quiet gateway has saved syncs up. Each is a write and a sync.
  expect(await trickle(96)).toBeGreaterThanOrEqual(2 * 96);
  await trickle(96);
  expect(await trickle(96)).toBeLessThan(48);
  const waiting = await world.device("waiting");
  waiting.connect();
  for (let at = 0; at < 50; at += 1) {
    await world.clock.advance(20);
    expect(waiting.held).toBe(0);
    waiting.telemetry([at]);
  }
});

test("the log keeps every record that the saved state lacks", async () => {
  const world = new GatewayWorld();
  await world.open({ log: { segmentBytes: 4096 }, limits: { logBytesMax: 8192 } });
  const [device] = await fleet(world, 1);
  for (let value = 0; value < 300; value += 1) {
    device?.telemetry([value]);
    await world.clock.advance(100);
  }
  const [oldest = ""] = await world.disk.list("log");
  expect(Number.parseInt(oldest, 10)).toBeGreaterThan(0);
  expect(Number.parseInt(oldest, 10)).toBeLessThan(appliedEnd(world.state));
});

test("readings in batches keep their corrected times after a restart", async () => {
  const world = new GatewayWorld();
  await world.open();
  const [device] = await fleet(world, 1);
  device?.telemetry([1]);
  await world.clock.advance(1000);
  world.clock.setWallMs(world.clock.wallMs() + 1_800_000);
  await world.clock.advance(20_000);
  const { name: metric = "", timeMs } = world.gateway.device("d0")?.metrics[0] ?? {};
  await world.crash("kill");
  // The start serves before it saves anything, and the next ordinary checkpoint follows without a new record.
  expect(readBatches(world.state)).toEqual([]);
  await world.clock.advance(310_000);
  const { points } = new History().raw(world.state, { device: "d0", metric, fromMs: 0, toMs: TIME_MS_MAX });
  expect([readBatches(world.state).length, points]).toEqual([1, [{ timeMs, value: 1 }]]);
});

test("a damaged block is reported when it is merged", async () => {
  const world = new GatewayWorld();
  const gateway = await world.open();
  (await fleet(world, 1))[0]?.telemetry([1]);
  await world.clock.advance(310_000);
  await world.state.transaction((transaction) => {
    for (const [key, block] of transaction.range({ from: "recent/block/", to: "recent/block0" }))
      transaction.put(key, block.fill(1, 2, 4));
  });
  await world.clock.advance(620_000);
  expect(JSON.stringify(gateway.errors())).toContain("history of d0 are damaged");
});

test("a checkpoint saves only what has changed in a row, and the row comes back whole", async () => {
  const state = memoryState();
  const random = seededRandom(seedOr(1));
  let rows = new SavedRows();
  let row = newRow("d");
  const restart = () => {
    rows = new SavedRows();
    row = rows.load(state).get("d") ?? row;
  };
  const measure = (metric: number, unit = "°C") => {
    row.values[`metric${metric}`] = { value: random.below(300) / 10, timeMs: row.lastSeenMs, unit };
    row.counts.readings += 1;
  };
  const measureAll = () => Array.from({ length: 10 }, (_, metric) => measure(metric));
  const save = async (change: () => unknown) => {
    row.lastSeenMs += 10_000;
    change();
    await state.transaction((transaction) => {
      for (const step of rows.setAside(transaction, new Set([row]))) step(transaction);
    });
    expect(new SavedRows().load(state).get("d")).toEqual(row);
  };
  await save(measureAll);
  await save(measureAll);
  expect(state.get("gateway/device-update/d")?.length).toBeLessThan(100);
  restart();
  await save(measureAll);
  expect(state.get("gateway/device-update/d")?.length).toBeLessThan(100);
  const changes = [
    measureAll,
    () => measure(random.below(12), random.chance(0.1) ? "K" : "°C"),
    () => row.recentSessions.splice(0, 1, random.below(2)),
    () => Object.assign(row, { heardBy: ["a", "b", undefined][random.below(3)] }),
    () => delete row.heardBy,
    () => row.boots.splice(0, 1, { boot: random.below(2), originMs: 0, metrics: metricsOf(random.below(3)) }),
    restart,
  ];
  for (let step = 0; step < 500; step += 1) await save(changes[random.below(changes.length)] ?? measureAll);
});

test("rows share their lists of metrics, and a list goes with the last row that names it", async () => {
  const state = memoryState();
  const saved = new SavedRows();
  const [a, b] = [newRow("a"), newRow("b")] as const;
  const save = async (...counts: [typeof a, number][]) => {
    for (const [row, count] of counts) {
      row.boots.splice(0, 1, { boot: 1, originMs: 0, metrics: metricsOf(count) });
      row.model = { metrics: metricsOf(count) };
    }
    await state.transaction((transaction) => {
      for (const step of saved.setAside(transaction, new Set(counts.map(([row]) => row)))) step(transaction);
    });
    expect([...new SavedRows().load(state).values()]).toEqual([a, b]);
    const texts = [...state.range(EVERYTHING)].map(([, value]) => new TextDecoder().decode(value));
    return texts.join().split('"m0"').length - 1;
  };
  expect([await save([a, 2], [b, 2]), await save([a, 3]), await save([b, 3])]).toEqual([1, 2, 1]);
});
