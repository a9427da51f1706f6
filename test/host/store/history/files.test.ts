// @module-tag slow
/** Closed periods of the history in files, on a simulated disk. */
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { SimulatedState } from "../../../../host/simulation/machine/state.ts";
import { HistoryFiles } from "../../../../host/store/files/history-files.ts";
import { borrowsTimes, encodeChunk } from "../../../../host/store/history/chunk.ts";
import { correctClock, correctionOf } from "../../../../host/store/history/clocks.ts";
import { History } from "../../../../host/store/history/history.ts";
import { allFiles, nameOf, sizeOf, spanOf } from "../../../../host/store/history/periods.ts";
import { entriesUnder } from "../../../../host/store/history/series.ts";
import { DAY_MS } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { StateStore } from "../../../../host/store/state-store.ts";
import {
  answersOf,
  inMessages,
  KEEP_A_YEAR,
  maintain,
  readingsOf,
  rightAnswers,
  START_MS,
  storeReadings,
} from "../../../support/filed-history.ts";
import { byTier, seedOr, seedsByTier } from "../../../support/tier.ts";

function machine(seed = 1) {
  const random = seededRandom(seed);
  const disk = new SimulatedDisk({ random });
  const database = new SimulatedState({ random, clock: new SimulatedClock() });
  const start = () => {
    const mounted = database.mount();
    // Each commit and each sync of the database is an operation of the disk, at which it can crash.
    const step = () => disk.mount().syncFolder(".");
    const counted: StateStore = {
      get: (key) => mounted.get(key),
      range: (options) => mounted.range(options),
      transaction: (work) => step().then(() => mounted.transaction(work)),
      flush: () => step().then(() => mounted.flush()),
      close: () => mounted.close(),
    };
    const historyFiles = new HistoryFiles(counted, disk.mount());
    return { historyFiles, state: historyFiles.store };
  };
  return { disk, database, start };
}

const dayFiles = (state: StateStore) =>
  allFiles(state).filter(({ period }) => spanOf(period).stream.unitMs === 1);
const keepDays = (days: number) =>
  new History({ retentionMs: { raw: days * DAY_MS, minute: days * DAY_MS } });

test("the store answers like one without files, whatever changes while they are written", async () => {
  for (const seed of seedsByTier({ short: 1, hunt: 50 })) {
    const random = seededRandom(seed);
    const { historyFiles, state } = machine(seed).start();
    const model = memoryState();
    const period = () => `${"hrt"[random.below(3)]}/00000${random.below(2)}`;
    const key = () =>
      `readings/${random.chance(0.1) ? "open" : period()}/${["d", "é", "😀", "😁"][random.below(4)]}/${random.below(150)}`;
    const bound = () => [...key()].slice(0, random.below(30)).join("");
    const change = async () => {
      const changes = Array.from({ length: random.below(500) }, () => [key(), random.below(900)] as const);
      for (const store of [state, model])
        await store.transaction((transaction) => {
          for (const [one, value] of changes)
            if (value < 300) transaction.delete(one);
            else transaction.put(one, encodeChunk([{ at: 0, value }], { clock: 0, burst: 0 }));
        });
    };
    for (let round = 0; round < 20; round += 1) {
      await change();
      await historyFiles.write(period(), 0, change);
      const [from = "", to = ""] = [bound(), bound()].map((one) => (one < "r" ? "r" : one)).sort();
      const some = { from, to, limit: random.below(300), reverse: random.chance(0.3) };
      for (const range of [some, { from: "r", to: "s" }])
        expect([...state.range(range)].join(), `seed ${seed}`).toBe([...model.range(range)].join());
      const one = key();
      expect(state.get(one)).toEqual(model.get(one));
    }
  }
});

test("a search in a large file reads only a few blocks", async () => {
  const { disk } = machine();
  let bytes = 0;
  const readNow = (path: string, offset: number, length: number) => {
    bytes += length;
    return disk.mount().readNow?.(path, offset, length) as Uint8Array;
  };
  const files = new HistoryFiles(memoryState(), { ...disk.mount(), readNow });
  const keyOf = (value: number) => `readings/r/000001/${value}/${"x".repeat(200)}`;
  const chunkOf = (value: number) => encodeChunk([{ at: 0, value }], { clock: 0, burst: 0 });
  await files.store.transaction((transaction) => {
    for (let value = 0; value < 20_000; value += 1) transaction.put(keyOf(value), chunkOf(value));
  });
  await files.write("r/000001", 0);
  expect(files.store.get(keyOf(12_345))).toEqual(chunkOf(12_345));
  expect(bytes).toBeLessThan(disk.usedBytes / 100);
  expect([...entriesUnder(files.store, "readings/")]).toHaveLength(20_000);
});

test("closed days leave the database, and their expiry frees the disk", async () => {
  const { disk, start } = machine();
  const node = start();
  const readings = readingsOf("a", 10, 60_000);
  await storeReadings(node.state, readings);
  await maintain(9.9, node);
  expect(dayFiles(node.state)).toHaveLength(9);
  expect(
    new Set([...entriesUnder(node.historyFiles.database, "readings/s/")].map(([key]) => key.slice(0, 17)))
      .size,
  ).toBe(1);
  expect(answersOf(start().state, "a")).toEqual(rightAnswers(readings));
  const before = disk.usedBytes;
  await maintain(9.9, { ...node, history: keepDays(3) });
  expect(disk.usedBytes).toBeLessThan(before / 2);
  expect(answersOf(node.state, "a")).toEqual({
    ...rightAnswers(readings),
    raw: rightAnswers(readings.slice(6 * 1440)).raw,
  });
});

test.each(["power", "kill"] as const)(
  "a crash (%s) at any disk operation loses and repeats nothing",
  async (kind) => {
    const early = inMessages(readingsOf("a", 4, 600_000));
    const late = readingsOf("a", 3, 900_000, START_MS + 1001);
    const all = [...early.t, ...late];
    const keptMs = START_MS + DAY_MS;
    const right = {
      hours: rightAnswers(all).hours,
      raw: rightAnswers(all.filter(({ timeMs }) => timeMs >= keptMs)).raw,
    };
    const found = (state: StateStore) => ({
      hours: answersOf(state, "a").hours,
      raw: answersOf(state, "a", keptMs).raw,
    });
    const seeds = byTier({ short: 1, hunt: 15 });
    let crashes = 0;
    for (; ; crashes += 1) {
      const { disk, database, start } = machine(seedOr(0) + crashes);
      const node = start();
      await storeReadings(node.state, early.all);
      for (const day of [0, 1])
        await node.historyFiles.write(`s/${(START_MS / DAY_MS + day).toString(36).padStart(6, "0")}`, 0);
      await storeReadings(node.state, late);
      disk.onCrash = () => database.crash(kind === "kill");
      disk.crashAfter(1 + Math.floor(crashes / seeds), kind);
      // This replaces two files, writes a new one, and deletes one.
      await maintain(4.5, { ...node, history: keepDays(3) }).catch(() => undefined);
      if (disk.crashArmed) break;
      const again = start();
      expect(found(again.state), `crash ${crashes}`).toEqual(right);
      await maintain(4.52, { ...again, history: keepDays(3) });
      expect(found(start().state), `crash ${crashes}`).toEqual(right);
      expect(await disk.list("history")).toEqual(allFiles(again.state).map(nameOf).sort());
      expect([...entriesUnder(again.state, "readings/")].some(([, chunk]) => borrowsTimes(chunk))).toBe(true);
    }
    expect(crashes / seeds).toBeGreaterThan(40);
  },
);

test("damage anywhere in a file is an error, spares other days, and costs at most one block", async () => {
  const readings = readingsOf("a", 2, 15_000);
  const secondDay = rightAnswers(readings.slice(5760));
  for (const share of [0, 0.0002, 0.2, 0.5, 0.9, 0.9999]) {
    const { disk, start } = machine();
    await storeReadings(start().state, readings);
    await maintain(3, start());
    const { state, historyFiles } = start();
    const file = dayFiles(state)[0] as ReturnType<typeof dayFiles>[number];
    disk.corrupt(`history/${nameOf(file)}`, Math.floor(share * sizeOf(file)), 4);
    expect(() => answersOf(state, "a")).toThrow("readings on 2026-01-01, fails its checksum");
    expect(answersOf(state, "a", START_MS + DAY_MS)).toEqual(secondDay);
    await storeReadings(state, readingsOf("b", 2, 600_000));
    expect(await historyFiles.suspects()).toMatchObject([{ period: file.period }]);
    expect(await historyFiles.repair(file)).toBe(false);
    const lost = readings.length - answersOf(state, "a").raw.split(",").length;
    // The last place is in the index.
    expect(lost).toBeLessThanOrEqual(share > 0.99 ? 0 : 2100);
  }
});

test("a missing file, and a damaged chunk in the database, are errors too", async () => {
  const { disk, start } = machine();
  const node = start();
  await storeReadings(node.state, readingsOf("a", 2, 60_000));
  await maintain(1.9, node);
  for (const file of dayFiles(node.state)) await disk.remove(`history/${nameOf(file)}`);
  expect(() => answersOf(node.state, "a")).toThrow("is missing");
  await node.historyFiles.database.transaction((transaction) => {
    for (const [key, chunk] of entriesUnder(transaction, "readings/s/")) transaction.put(key, chunk.slice(1));
  });
  expect(() => answersOf(node.state, "a", START_MS + DAY_MS)).toThrow(
    "readings of a/t on 2026-01-02 fail their checksum",
  );
});

test("readings in files follow a correction of their clock, and keep it when it is final", async () => {
  const node = machine().start();
  const readings = readingsOf("a", 3, 60_000);
  await storeReadings(node.state, readings, 7);
  await maintain(104, node);
  await node.state.transaction((transaction) => correctClock(transaction, 7, 100 * DAY_MS));
  const right = rightAnswers(readings.map((one) => ({ ...one, timeMs: one.timeMs + 100 * DAY_MS })));
  for (const firstClock of [7, 8, 8, 8]) {
    await maintain(104 + firstClock / 1000, { ...node, history: keepDays(7), firstClock: () => firstClock });
    expect(answersOf(node.state, "a")).toEqual(right);
  }
  expect(correctionOf(node.state, 7)).toBe(0);
  expect(dayFiles(node.state).map(({ clocks }) => clocks)).toEqual([[0], [0], [0]]);
});

test.each([
  { who: "the history", factor: 1, least: 10, most: 15 },
  { who: "another program", factor: 5, least: 6, most: 10 },
  { who: "a far larger program", factor: 20, least: 20, most: 20 },
])(
  "when $who fills the disk, $least to $most of 20 days stay, and all hours",
  async ({ factor, least, most }) => {
    const { disk, start } = machine();
    const node = start();
    const readings = readingsOf("a", 20, 60_000);
    await storeReadings(node.state, readings);
    await maintain(20.5, node);
    disk.capacityBytes = disk.usedBytes;
    const told: string[] = [];
    const history = new History(KEEP_A_YEAR);
    const measure = async () => ({
      totalBytes: factor * disk.capacityBytes,
      freeBytes: disk.capacityBytes - disk.usedBytes,
      reusableBytes: 0,
    });
    await maintain(
      20.5,
      {
        ...node,
        history,
        space: { measure, keepStartReserve: async () => undefined },
        onShort: (parts) => told.push(...parts),
      },
      { againAfterMs: 3_600_000 },
    );
    const days = dayFiles(node.state).length;
    expect(days).toBeGreaterThanOrEqual(least);
    expect(days).toBeLessThanOrEqual(most);
    expect([...new Set(told)]).toEqual(days < 20 ? ["history"] : []);
    expect(history.retentionMs.raw / DAY_MS).toBe(days < 20 ? days + 0.5 : 365);
    expect(answersOf(node.state, "a")).toEqual({
      ...rightAnswers(readings),
      raw: rightAnswers(readings.slice(-days * 1440)).raw,
    });
  },
);
