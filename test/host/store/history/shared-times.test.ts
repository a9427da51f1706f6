/** A file stores the times of a device's metrics once. */
import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { HistoryFiles } from "../../../../host/store/files/history-files.ts";
import {
  borrowingChunk,
  borrowsTimes,
  encodeChunk,
  headerOf,
  rawEntries,
  splitReadings,
} from "../../../../host/store/history/chunk.ts";
import { isDamage } from "../../../../host/store/history/damage.ts";
import { readSlice } from "../../../../host/store/history/exchange.ts";
import { fileOf, keysOf, nameOf, sizeOf } from "../../../../host/store/history/periods.ts";
import { entriesUnder } from "../../../../host/store/history/series.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { StateReader } from "../../../../host/store/state-store.ts";
import {
  answersOf,
  inMessages,
  maintain,
  readingsOf,
  rightAnswers,
  START_MS,
  storeReadings,
} from "../../../support/filed-history.ts";
import { seedsByTier } from "../../../support/tier.ts";

const period = "s/000001";
const PREFIX = keysOf(period).from;
const random = seededRandom(1);
const TIMES = Array.from({ length: 1440 }, (_, minute) => minute * 60_000 + random.below(50));

type Chunks = ReadonlyMap<string, Uint8Array>;

/** Cuts a series into chunks of `size` readings. */
function chunksOf(series: string, times: readonly number[], size: number): [string, Uint8Array][] {
  return Array.from({ length: Math.ceil(times.length / size) }, (_, number) => {
    const entries = times
      .slice(number * size, (number + 1) * size)
      .map((at) => ({ at, value: (at + size) % 7 }));
    const key = `${PREFIX}${series}/${entries[0]?.at.toString(36)}${".".repeat(number % 2)}`;
    return [key, encodeChunk(entries, { clock: size, burst: 3 })];
  });
}

/** No two of a device's ten metrics are cut at the same places. */
const deviceOf = (device: string, times = TIMES): [string, Uint8Array][] =>
  Array.from({ length: 10 }, (_, metric) =>
    chunksOf(`${device}/m${metric}`, times, 500 + 37 * metric),
  ).flat();

async function filed(chunks: Chunks) {
  const disk = new SimulatedDisk({ random });
  const database = memoryState();
  const start = () => new HistoryFiles(database, disk.mount());
  await database.transaction((transaction) => {
    for (const [key, chunk] of chunks) transaction.put(key, chunk);
  });
  await start().write(period, 0);
  return { disk, start, file: fileOf(database, period) ?? expect.unreachable() };
}

const meaningOf = (chunk: Uint8Array) => [headerOf(chunk), rawEntries(chunk)];
const borrowersIn = (store: StateReader): string[] =>
  [...entriesUnder(store, "readings/")].flatMap(([key, chunk]) => (borrowsTimes(chunk) ? key : []));

function assertHolds(store: StateReader, chunks: Chunks): void {
  const found = new Map(entriesUnder(store, PREFIX));
  assert.deepEqual([...found.keys()].sort(), [...chunks.keys()].sort());
  for (const [key, chunk] of chunks)
    assert.deepEqual(meaningOf(found.get(key) as Uint8Array), meaningOf(chunk));
}

test("ten metrics with the same irregular times take less than half the room, however they are cut", async () => {
  const chunks = new Map([...deviceOf("a"), ...deviceOf("é😀")]);
  const shared = await filed(chunks);
  const apartBytes = [...chunks.values()].reduce((sum, { length }) => sum + length, 0);
  expect(sizeOf(shared.file)).toBeLessThan(0.5 * apartBytes);
  assertHolds(shared.start().store, chunks);
});

test("regular times are not borrowed, because that would save nothing", async () => {
  const regular = TIMES.map((_, minute) => minute * 60_000);
  expect(borrowersIn((await filed(new Map(deviceOf("a", regular)))).start().store)).toEqual([]);
});

test("metrics that miss messages, or have several readings at one time, keep their own readings", async () => {
  for (const seed of seedsByTier({ short: 3, hunt: 300 })) {
    const dice = seededRandom(seed);
    const all = TIMES.slice(0, 400).flatMap((at) => (dice.chance(0.05) ? [at, at] : at));
    const chunks = new Map(
      Array.from({ length: 12 }, (_, metric) => {
        const share = [0, 0.005, 0.3][dice.below(3)] ?? 0;
        const times = all.filter(() => !dice.chance(share));
        return chunksOf(`a/m${metric}`, times, 30 + dice.below(400));
      }).flat(),
    );
    assertHolds((await filed(chunks)).start().store, chunks);
  }
});

test("a scan finds the lenders of a device that has very many chunks", async () => {
  const chunks = new Map(
    ["a/m0", "a/m1"].flatMap((series) =>
      Array.from({ length: 300 }, (_, number) => {
        const times = TIMES.slice(0, 60).map((at) => at + 100 * number);
        return chunksOf(series, times, 60);
      }).flat(),
    ),
  );
  const { disk, start, file } = await filed(chunks);
  disk.corrupt(`history/${nameOf(file)}`, file.root[0] + 1);
  expect(await start().repair(file)).toBe(false);
  assertHolds(start().store, chunks);
  expect(borrowersIn(start().store)).toHaveLength(256);
});

test("deleting the metric that lends its times leaves the others, also in the next file", async () => {
  const chunks = new Map(deviceOf("a"));
  const files = (await filed(chunks)).start();
  await files.store.transaction((transaction) => {
    for (const key of chunks.keys()) if (key.includes("/m0/") && chunks.delete(key)) transaction.delete(key);
  });
  assertHolds(files.store, chunks);
  await files.write(period, 0);
  assertHolds(files.store, chunks);
  expect(borrowersIn(files.store).sort()).toEqual(
    [...chunks.keys()].filter((key) => !key.includes("/m1/")).sort(),
  );
});

test("damage fails the reading of a chunk or spares it, and a repair keeps exactly those that it spares", async () => {
  const chunks = new Map([...deviceOf("a"), ...deviceOf("b")]);
  const losses = new Set<number>();
  for (const share of [0.01, 0.3, 0.6, 0.9]) {
    const { disk, start, file } = await filed(chunks);
    disk.corrupt(`history/${nameOf(file)}`, Math.floor(share * file.root[0]));
    const files = start();
    const readable = [...chunks].filter(([key]) => {
      try {
        return [...files.store.range({ from: key, to: `${key}\0` })].length === 1 || expect.unreachable();
      } catch (error) {
        return !isDamage(error) && expect.unreachable(String(error));
      }
    });
    expect(await files.repair(file)).toBe(false);
    assertHolds(files.store, new Map(readable));
    losses.add(chunks.size - readable.length);
  }
  expect(Math.min(...losses)).toBeGreaterThan(0);
  expect(Math.max(...losses)).toBeGreaterThanOrEqual(chunks.size / 2);
});

test("a chunk whose parts have too few times is an error", () => {
  const chunk = chunksOf("a/m0", TIMES, 100)[0]?.[1] as Uint8Array;
  const { timeBytes } = splitReadings(chunk);
  for (const part of [
    { skip: 0, count: 99 },
    { skip: 2 ** 40, count: 100 },
  ])
    expect(() =>
      rawEntries(borrowingChunk(chunk, [{ ...part, column: chunk.slice(20) }], timeBytes)),
    ).toThrow("lacks some of its times");
});

test("a node shares times in its files, but never sends such a chunk", async () => {
  const historyFiles = new HistoryFiles(memoryState(), new SimulatedDisk({ random }).mount());
  const node = { historyFiles, state: historyFiles.store };
  const { t, all } = inMessages(readingsOf("a", 3, 300_000));
  await storeReadings(node.state, all);
  await maintain(2.5, node);
  expect(borrowersIn(node.state).length).toBeGreaterThan(0);
  expect(answersOf(node.state, "a")).toEqual(rightAnswers(t));
  const series = { device: "a", metric: "t", resolution: "raw" } as const;
  const sent = readSlice(node.state, { ...series, fromMs: START_MS + 86_400_000 })?.chunk;
  expect(sent?.[0]).toBe(2);
});
