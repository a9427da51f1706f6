// @module-tag slow
/** A store that has any part of a series has all of it after it went through another's slices. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { mergeSlice, readSlice } from "../../../host/store/history/exchange.ts";
import { History } from "../../../host/store/history/history.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import type { StateStore } from "../../../host/store/state-store.ts";

const SERIES = { device: "one", metric: "a/b °C" };
const START_MS = Date.UTC(2026, 0, 1);
const RESOLUTIONS = ["hour", "minute", "raw"] as const;
const history = new History();

async function storeOf(points: readonly { timeMs: number; value: number }[], offMs = 0): Promise<StateStore> {
  const store = memoryState();
  await store.transaction((transaction) => {
    const readings = points.map(({ timeMs, value }) => ({ ...SERIES, timeMs: timeMs - offMs, value }));
    history.appendAll(transaction, readings, 1);
    history.correctClock(transaction, 1, offMs);
  });
  return store;
}

async function fill(store: StateStore, from: StateStore): Promise<void> {
  await store.transaction((transaction) => {
    for (const resolution of RESOLUTIONS) {
      let slice = readSlice(from, { ...SERIES, resolution, fromMs: 0 });
      for (; slice !== undefined; slice = readSlice(from, { ...slice, fromMs: slice.toMs }))
        mergeSlice(transaction, slice);
    }
  });
}

const allOf = (store: StateStore) =>
  RESOLUTIONS.map(
    (resolution) => history.query(store, { ...SERIES, resolution, fromMs: 0, toMs: 8e15, limit: 1e6 }).points,
  );

test("whatever it lacks, however often it is filled", async () => {
  const step = fc.record({
    afterMs: fc.constantFrom(1, 900, 20_000, 70_000, 4e6, 9e8),
    value: fc.integer({ min: -50, max: 50 }),
    isHeld: fc.boolean(),
  });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 120, size: "max" }), async (steps) => {
      let timeMs = START_MS;
      const points = steps.map(({ afterMs, ...point }) => {
        timeMs += afterMs;
        return { ...point, timeMs };
      });
      const [whole, part] = [await storeOf(points), await storeOf(points.filter(({ isHeld }) => isHeld))];
      for (let round = 0; round < 2; round += 1) await fill(part, whole);
      expect(allOf(part)).toEqual(allOf(whole));
    }),
    { numRuns: 40 },
  );
});

test.each([
  ["a reading a second", 1_000, 9_000],
  ["two years", 4 * 3_600_000, 4_380],
])(
  "%s, of a clock that was put right, come in several slices at their true times",
  async (_, everyMs, count) => {
    const points = Array.from({ length: count }, (__, at) => ({
      timeMs: START_MS + at * everyMs,
      value: at % 9,
    }));
    const empty = memoryState();
    await fill(empty, await storeOf(points, 7_200_000));
    expect(JSON.stringify(allOf(empty))).toBe(JSON.stringify(allOf(await storeOf(points))));
  },
);

test("what came here after the other's slice was read hides nothing that is missing", async () => {
  const points = [1, 2, 4, 8, 16].map((value) => ({ timeMs: START_MS + value * 1000, value }));
  const own = await storeOf(points.slice(2));
  await fill(own, await storeOf(points.slice(0, 3)));
  expect(allOf(own)).toEqual(allOf(await storeOf(points)));
});

test.each([3, -3])("readings that the other has timed %i ms apart are not doubled", async (apartMs) => {
  const points = [10_000, 20_000].map((ms) => ({ timeMs: START_MS + ms, value: 1 }));
  const own = await storeOf(points);
  await fill(own, await storeOf(points.map((point) => ({ ...point, timeMs: point.timeMs + apartMs }))));
  expect(allOf(own)).toEqual(allOf(await storeOf(points)));
});
