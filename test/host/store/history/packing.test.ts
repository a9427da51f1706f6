// @module-tag slow
/** Packed history is exact and small, old chunks become packed, and a disk budget holds. */
import assert from "node:assert/strict";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Maintenance } from "../../../../host/gateway/services/upkeep/maintenance.ts";
import { systemClock } from "../../../../host/io/clock.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { BlockBuilder, seriesOfBlocks } from "../../../../host/store/history/block.ts";
import { isInRows, rawEntries } from "../../../../host/store/history/chunk.ts";
import { packColumn, readColumn } from "../../../../host/store/history/columns.ts";
import { History, TIME_MS_MAX } from "../../../../host/store/history/history.ts";
import { isMigrated, migrationStep } from "../../../../host/store/history/migration.ts";
import { entriesUnder } from "../../../../host/store/history/series.ts";
import { DAY_MS, HOUR_MS } from "../../../../host/store/history/streams.ts";
import { ValueReader } from "../../../../host/store/history/values.ts";
import { openLmdbState } from "../../../../host/store/lmdb-state.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { StateStore } from "../../../../host/store/state-store.ts";
import { scratchFolder } from "../../../support/command-line.ts";
import { unpackHistory } from "../../../support/row-chunks.ts";
import { byTier } from "../../../support/tier.ts";

const START_MS = Date.UTC(2026, 0, 1);
const ALL = { device: "d", fromMs: 0, toMs: TIME_MS_MAX, limit: 1e7 };
const folder = scratchFolder();

function walk(length: number, seed = 1): number[] {
  const random = seededRandom(seed);
  let level = 200;
  return Array.from({ length }, () => (level += random.below(7) - 3));
}

/** Stores a random walk in tenths, in pieces of 130 readings or of a day. */
async function fill(
  store: StateStore,
  metric: string,
  everyMs: number,
  count: number,
  { clock = 0, piece = DAY_MS / everyMs } = {},
): Promise<void> {
  const readings = walk(count).map((level, at) => ({
    device: "d",
    metric,
    timeMs: START_MS + at * everyMs,
    value: level / 10,
  }));
  await store.transaction((t) => {
    for (let from = 0; from < count; from += piece)
      new History().appendAll(t, readings.slice(from, from + piece), clock);
  });
}

test("every column comes back exactly", () => {
  const decimal = fc
    .tuple(fc.oneof(fc.integer(), fc.nat(99), fc.maxSafeInteger()), fc.constantFrom(1, 10, 16, 1e6))
    .map(([n, power]) => n / power);
  const kinds = [
    fc.double(),
    fc.float(),
    fc.integer(),
    fc.constantFrom(0, -(2 ** 31)),
    decimal,
    decimal.map(Math.fround),
    fc.nat(999).map((n) => n * 0.1),
  ];
  const columns = kinds
    .flatMap((arbitrary) => [arbitrary, fc.oneof({ arbitrary, weight: 60 }, fc.double())])
    .map((one) => fc.array(one, { minLength: 1, maxLength: 150, size: "max" }));
  fc.assert(
    fc.property(fc.oneof(...columns), (numbers) => {
      const reader = new ValueReader(packColumn(numbers).slice(), 0);
      assert.deepEqual(readColumn(reader, numbers.length), numbers);
      assert.equal(reader.at, reader.bytes.length);
    }),
    { numRuns: byTier({ short: 3000, hunt: 100_000 }) },
  );
});

test.each<[string, (level: number, at: number) => number, number]>([
  ["steady times", (_, at) => START_MS + at * 60_000, 0.2],
  ["a constant", () => 21.5, 0.1],
  ["tenths", (level) => level / 10, 4],
  ["tenths as 32-bit floats", (level) => Math.fround(level / 10), 4],
  ["the sixteenths of a DS18B20", (level) => level / 16, 4],
  ["tenths with rounding errors", (level) => level * 0.1, 7],
  ["tenths with a few NaN", (level, at) => (at % 300 === 9 ? Number.NaN : level / 10), 7],
  ["a large counter", (level, at) => (123_456_789_000 + 50 * at + level) / 1000, 5],
])("%s take few bits", (_, numberOf, bits) => {
  expect((8 * packColumn(walk(1000).map(numberOf)).length) / 1000).toBeLessThan(bits);
});

test("any damaged byte of a packed chunk or block is noticed", async () => {
  const [store, block] = [memoryState(), new BlockBuilder()];
  await store.transaction(migrationStep);
  await fill(store, "t", 60_000, 100);
  for (const [at, level] of walk(100).entries())
    for (const metric of at % 9 ? "ab" : "abc") block.add(metric, 1, at, level);
  expect(seriesOfBlocks([block.packed()])).toEqual(seriesOfBlocks([block.block()]));
  expect(block.packed().length).toBeLessThan(block.block().length / 3);
  const [[, chunk]] = [...entriesUnder(store, "readings/")] as [[string, Uint8Array]];
  expect(rawEntries(chunk)).toHaveLength(100);
  for (const [at, byte] of chunk.entries()) expect(rawEntries(chunk.with(at, byte ^ 4))).toEqual([]);
  for (const [at, byte] of block.packed().entries())
    expect(seriesOfBlocks([block.packed().with(at, byte ^ 4)])).toEqual([]);
});

test("readings that stand for their minutes stay as long as either is wanted", async () => {
  for (const retentionMs of [
    { raw: 9 * DAY_MS, minute: DAY_MS },
    { raw: DAY_MS, minute: 9 * DAY_MS },
  ]) {
    const [store, history] = [memoryState(), new History({ retentionMs })];
    await store.transaction(migrationStep);
    await fill(store, "t", 10_000, 8640);
    await store.transaction((t) => history.expire(t, START_MS + 8 * DAY_MS));
    expect([...entriesUnder(store, "readings/m/")]).toEqual([]);
    expect(history.raw(store, { ...ALL, metric: "t" }).points).toHaveLength(8640);
  }
});

test("a migration gives the same answers after each step, and needs no more space", async () => {
  const path = join(folder, "migration");
  let store = await openLmdbState({ path });
  const everyMs = { fast: 2000, slow: 60_000, rare: HOUR_MS };
  for (const [metric, ms] of Object.entries(everyMs))
    for (const clock of [0, 1])
      await fill(store, metric, ms, ms === HOUR_MS ? 100 : 15_000, { clock, piece: 130 });
  await unpackHistory(store);
  await store.transaction((t) => new History().correctClock(t, 1, 5500));
  const answers = () =>
    Object.keys(everyMs).flatMap((metric) =>
      (["raw", "minute", "hour"] as const).map((resolution) =>
        // Sums may be added in another order.
        JSON.stringify(
          new History()
            .query(store, { ...ALL, metric, resolution })
            .points.map((one) => ({ ...one, sum: Math.round(one.sum * 1e6) })),
        ),
      ),
    );
  const [expected, sizes] = [answers(), [store.usedBytes?.() ?? 0]];
  while (!isMigrated(store)) {
    await store.transaction(migrationStep);
    // After a power cut, LMDB has some whole transaction, and nothing else is left of the process.
    await store.close();
    store = await openLmdbState({ path });
    assert.ok(String(answers()) === String(expected), `step ${sizes.push(store.usedBytes?.() ?? 0)}`);
  }
  expect(sizes.length).toBeGreaterThan(4);
  expect(Math.max(...sizes)).toBe(sizes[0]);
  expect(sizes.at(-1)).toBeLessThan((sizes[0] ?? 0) / 3);
  expect(
    [...entriesUnder(store, "readings/")].filter(
      ([key, chunk]) => /^readings\/.\//.test(key) && isInRows(chunk),
    ),
  ).toEqual([]);
  await store.close();
});

test("a budget takes the oldest days' readings, and leaves their hours and the newest days", async () => {
  const state = await openLmdbState({ path: join(folder, "budget") });
  await state.transaction(migrationStep);
  await fill(state, "t", 10_000, 40 * 8640);
  const reports: boolean[] = [];
  /** Each call is a new start of the gateway. */
  const keptDays = async (historyBytesMax: number): Promise<number> => {
    const history = new History({ retentionMs: { raw: 365 * DAY_MS, minute: 365 * DAY_MS } });
    const maintenance = new Maintenance({
      state,
      history,
      historyBytesMax,
      clock: { ...systemClock(), wallMs: () => START_MS + 40 * DAY_MS },
      log: { start: 0, startOfNewest: () => 0 } as never,
      logBytesMax: 1,
      applied: () => -1,
      saveThrough: async () => undefined,
      firstClock: () => 0,
      clockIsKnown: () => true,
      onBudget: (isMet) => reports.push(isMet),
      onError: (error) => assert.ifError(error),
    });
    await maintenance.run();
    await maintenance.close();
    const days = history.retentionMs.raw / DAY_MS;
    const fromMs = Math.max(START_MS, START_MS + (40 - days) * DAY_MS);
    expect(history.raw(state, { ...ALL, fromMs, metric: "t" }).points.length).toBe(Math.min(days, 40) * 8640);
    expect(
      history.rollup(state, { ...ALL, metric: "t", resolution: "hour" }).points.map(({ count }) => count),
    ).toEqual(Array(960).fill(360));
    return days;
  };
  const whole = state.usedBytes?.() ?? 0;
  expect(whole / (40 * 8640)).toBeLessThan(1);
  expect(await keptDays(2 * whole)).toBe(365);
  const days = await keptDays(whole / 2);
  expect(days).toBeGreaterThan(12);
  expect(state.usedBytes?.()).toBeLessThanOrEqual(whole / 2);
  expect(await keptDays(2 * whole)).toBe(days);
  expect(await keptDays(1)).toBe(2);
  expect(reports).toEqual([true, false]);
  await state.close();
});
