// @module-tag slow
/**
 * Readings in memory, in batches and in chunks give the same answers as readings that went straight to
 * chunks.
 */

import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { CheckpointedState } from "../../../../host/store/checkpointed-state.ts";
import { readBatches } from "../../../../host/store/history/batches.ts";
import { BlockBuilder, seriesOfBlocks } from "../../../../host/store/history/block.ts";
import { History, TIME_MS_MAX } from "../../../../host/store/history/history.ts";
import { BATCHES_MAX, dueBatch, mergeAll, mergeStep } from "../../../../host/store/history/merge.ts";
import { migrationStep } from "../../../../host/store/history/migration.ts";
import { RecentReadings } from "../../../../host/store/history/recent.ts";
import { salvageBlock } from "../../../../host/store/history/salvage.ts";
import { allSeries } from "../../../../host/store/history/series.ts";
import { DAY_MS, HOUR_MS } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { StateReader } from "../../../../host/store/state-store.ts";
import { seedsByTier } from "../../../support/tier.ts";

const START_MS = Date.UTC(2026, 5, 1, 22);
const METRICS = ["t", "a/b", "Кухня °C"];
const DEVICES = ["pot", "pot-2"];
const ALL = { fromMs: 0, toMs: TIME_MS_MAX, limit: 1e6 };
const history = new History();

function rig(blockBytesMax?: number) {
  const [below, recent] = [memoryState(), new RecentReadings(blockBytesMax)];
  const state = new CheckpointedState(below, {
    get: (key) => recent.get(key),
    setAside: (transaction) => recent.setAside(transaction, START_MS),
  });
  const add = (device: string, readings: { metric: string; timeMs: number; value: number }[], clock = 1) =>
    state.derive((transaction) => recent.add(transaction, [{ device, readings }], clock));
  return { below, recent, state, add };
}

const blocksOf = (state: StateReader) => [...state.range({ from: "recent/block/", to: "recent/block0" })];

test("queries cannot tell at which stage a reading is", async () => {
  for (const seed of seedsByTier({ short: 4, hunt: 500 })) {
    const random = seededRandom(seed);
    const [{ state, add }, direct] = [rig(seed % 3 === 0 ? 100 : undefined), memoryState()];
    // Half of the seeds also compare packed columns with rows.
    if (seed % 2 === 0) await state.transaction(migrationStep);
    let nowMs = START_MS;
    for (let step = 0; step < 400; step += 1) {
      nowMs += 1 + random.below(60_000);
      const [device = "", clock] = [DEVICES[random.below(2)], 1 + random.below(2)];
      const timeMs = nowMs - (random.chance(0.05) ? random.below(3 * DAY_MS) : 0);
      const readings = METRICS.filter(() => random.chance(0.8)).map((metric) => ({
        device,
        metric,
        timeMs,
        value: random.chance(0.02) ? Number.NaN : (random.below(4000) - 2000) / 4,
      }));
      add(device, readings, clock);
      await direct.transaction((t) => history.appendAll(t, readings, clock));
      if (step === 200)
        for (const store of [state, direct])
          await store.transaction((t) => history.correctClock(t, 2, 30 * HOUR_MS));
      if (random.chance(0.05)) await state.checkpoint();
      if (random.chance(0.01)) await state.transaction((t) => mergeStep(t, random.below(4)));
      if (step % 10 !== 9) continue;
      const fromMs = nowMs - random.below(2 * HOUR_MS);
      const range = random.chance(0.5) ? ALL : { fromMs, toMs: fromMs + random.below(HOUR_MS), limit: 7 };
      for (const resolution of ["raw", "minute", "hour"] as const) {
        const query = { device, metric: METRICS[random.below(3)] as string, resolution, ...range };
        for (const how of ["query", "newest"] as const)
          assert.deepEqual(
            history[how](state, query),
            history[how](direct, query),
            `${seed} ${step} ${resolution}`,
          );
      }
    }
    await state.checkpoint();
    assert.deepEqual(allSeries(state), allSeries(direct));
  }
});

test.for([[0], [0, 1], [0, 500, 1000], [1000, 0]])(
  "a query of one millisecond finds the readings at the edges of a batch (%#)",
  async (offsetsMs) => {
    const { state, add } = rig();
    const points = offsetsMs.map((value) => ({ timeMs: START_MS + value, value }));
    for (const point of points) add("pot", [{ metric: "t", ...point }]);
    const found = () =>
      points
        .flatMap(
          ({ timeMs }) =>
            history.query(state, {
              device: "pot",
              metric: "t",
              resolution: "raw",
              fromMs: timeMs,
              toMs: timeMs + 1,
              limit: 9,
            }).points,
        )
        .map(({ timeMs, min }) => ({ timeMs, value: min }));
    expect(found(), "in memory").toEqual(points);
    await state.checkpoint();
    expect(blocksOf(state)).toHaveLength(1);
    expect(found(), "in a batch").toEqual(points);
  },
);

test("a block keeps every number and time, and any damaged byte is noticed", () => {
  const points = [0, -0, 21.3, 1e300, 2 ** 53, Math.fround(0.1), Number.NaN, -Infinity].map((value, at) => ({
    timeMs: at === 7 ? TIME_MS_MAX : at,
    value,
  }));
  const builder = new BlockBuilder();
  for (const { timeMs, value } of points.toReversed()) builder.add("t", 300, timeMs, value);
  const block = builder.block();
  expect(seriesOfBlocks([block])).toEqual([{ metric: "t", clock: 300, points }]);
  for (const [at, byte] of block.entries())
    assert.deepEqual(seriesOfBlocks([block.with(at, byte ^ 4), block.subarray(0, at)]), []);
});

test("a large merge takes many steps, and each leaves every reading there once", async () => {
  const { state, below, add } = rig();
  for (let at = 0; at < 120_000; at += 1) {
    add("pot", [{ metric: "t", timeMs: START_MS + at * 1000, value: Math.sin(at) }]);
    if (at % 1000 === 999) await state.checkpoint();
  }
  const left: number[] = [];
  while (readBatches(below).length > 0) {
    await state.transaction((t) => mergeStep(t, 120));
    left.push(blocksOf(below).length);
    const { points } = history.raw(below, { device: "pot", metric: "t", ...ALL });
    expect(points.length === 120_000 && points.every(({ value }, at) => value === Math.sin(at))).toBe(true);
  }
  expect([left.length > 3, left.at(-1)]).toEqual([true, 0]);
});

test("a merge is due later the more series there are, and when there are too many batches", async () => {
  const { state, add, recent } = rig();
  const one = [{ metric: "t", timeMs: START_MS, value: 1 }];
  for (let device = 0; device < 360; device += 1) add(`d${device}`, one, 5);
  await state.checkpoint();
  const dueAfter = (ms: number) => dueBatch(state, START_MS + ms);
  expect([HOUR_MS - 1, HOUR_MS, -DAY_MS].map(dueAfter)).toEqual([undefined, 1, 1]);
  for (let batch = 2; batch <= BATCHES_MAX; batch += 1) {
    add("pot", one, 6);
    await state.checkpoint();
  }
  expect([dueAfter(0), recent.firstClock(state)]).toEqual([BATCHES_MAX, 5]);
  await mergeAll(state);
  expect(recent.firstClock(state)).toBe(Infinity);
});

test("a block is salvaged at its corrected times, and only once", async () => {
  const { state, add } = rig();
  add("pot", [{ metric: "a/b", timeMs: START_MS, value: 7 }]);
  await state.checkpoint();
  const rebuilt = memoryState();
  for (const [key, block] of [...blocksOf(state), ...blocksOf(state)])
    await rebuilt.transaction((t) => salvageBlock(t, { key, block, offMs: new Map([[1, 500]]) }));
  expect(history.raw(rebuilt, { device: "pot", metric: "a/b", ...ALL }).points).toEqual([
    { timeMs: START_MS + 500, value: 7 },
  ]);
});
