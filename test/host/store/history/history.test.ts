import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  History,
  QUERY_SPANS_MAX,
  RAW_READINGS_PER_MINUTE_MAX,
  type Reading,
} from "../../../../host/store/history/history.ts";
import { migrationStep } from "../../../../host/store/history/migration.ts";
import { salvageChunk } from "../../../../host/store/history/salvage.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { StateReader } from "../../../../host/store/state-store.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;
const NOW_MS = Date.UTC(2026, 5, 1, 12);

const reading = (timeMs: number, value: number, metric = "t", device = "d"): Reading => ({
  device,
  metric,
  timeMs,
  value,
});
const ALL = { device: "d", metric: "t", fromMs: 0, toMs: NOW_MS * 2 };

async function stored(...batches: Reading[][]) {
  const store = memoryState();
  const history = new History();
  await store.transaction(migrationStep);
  for (const batch of batches) await store.transaction((t) => void history.appendAll(t, batch));
  return { store, history };
}

/** What a roll-up must be, worked out from all readings at once. */
function expectedRollups(readings: readonly Reading[], bucketMs: number) {
  const buckets = new Map<number, Reading[]>();
  for (const one of readings) {
    const timeMs = Math.floor(one.timeMs / bucketMs) * bucketMs;
    buckets.set(timeMs, [...(buckets.get(timeMs) ?? []), one]);
  }
  return [...buckets]
    .sort(([a], [b]) => a - b)
    .map(([timeMs, list]) => {
      const values = list.map((one) => one.value);
      const newest = Math.max(...list.map((one) => one.timeMs));
      return {
        timeMs,
        count: list.length,
        min: Math.min(...values),
        max: Math.max(...values),
        sum: values.reduce((sum, value) => sum + value, 0),
        last: list.findLast((one) => one.timeMs === newest)?.value,
      };
    });
}

describe("appending", () => {
  test("gives back any readings, in the order of time, in any batches and order of arrival", async () => {
    const one = fc.record({
      timeMs: fc.integer({ min: 0, max: 3 * HOUR_MS }).map((ms) => NOW_MS + ms),
      value: fc.integer({ min: -99, max: 99 }),
    });
    await fc.assert(
      fc.asyncProperty(fc.array(fc.array(one, { maxLength: 12 }), { maxLength: 5 }), async (batches) => {
        const lists = batches.map((batch) => batch.map((each) => reading(each.timeMs, each.value)));
        const { store, history } = await stored(...lists);
        const flat = lists.flat();
        const inOrder = flat
          .toSorted((a, b) => a.timeMs - b.timeMs)
          .map(({ timeMs, value }) => ({ timeMs, value }));
        expect(history.raw(store, ALL).points).toEqual(inOrder);
        for (const [resolution, bucketMs] of [
          ["minute", MINUTE_MS],
          ["hour", HOUR_MS],
        ] as const) {
          expect(history.rollup(store, { ...ALL, resolution }).points).toEqual(
            expectedRollups(flat, bucketMs),
          );
        }
      }),
      { numRuns: 200 },
    );
  });

  test("keeps series apart, whatever their names are", async () => {
    const names = ["a", "a/b", "a%2Fb", "é", "a b", "\uD800", "0"];
    const { store, history } = await stored(names.map((metric, index) => reading(NOW_MS, index, metric)));
    await store.transaction((t) => void history.append(t, reading(NOW_MS, 99, "a", "d2")));
    for (const [index, metric] of names.entries()) {
      expect(history.raw(store, { ...ALL, metric }).points).toEqual([{ timeMs: NOW_MS, value: index }]);
    }
    expect(history.raw(store, { ...ALL, metric: "none" }).points).toEqual([]);
  });

  test("not a number and infinities stay raw and leave the roll-ups alone", async () => {
    const values = [Number.NaN, 4, Number.POSITIVE_INFINITY];
    const { store, history } = await stored(values.map((value, index) => reading(NOW_MS + index, value)));
    expect(history.raw(store, ALL).points.map((point) => point.value)).toEqual(values);
    expect(history.rollup(store, { ...ALL, resolution: "hour" }).points).toEqual([
      { timeMs: NOW_MS, count: 1, min: 4, max: 4, sum: 4, last: 4 },
    ]);
    const lone = await stored([reading(NOW_MS, Number.NaN)]);
    expect(lone.history.rollup(lone.store, { ...ALL, resolution: "minute" }).points).toEqual([]);
  });

  test("refuses times that are none, and counts them", async () => {
    const store = memoryState();
    const history = new History();
    await store.transaction((t) => {
      const times = [Number.NaN, -1, Number.POSITIVE_INFINITY, 1e300, NOW_MS + 0.7];
      expect(
        history.appendAll(
          t,
          times.map((timeMs) => reading(timeMs, 1)),
        ),
      ).toEqual({ stored: 1, refused: 4, rawFull: 0 });
    });
    expect(history.raw(store, ALL).points).toEqual([{ timeMs: NOW_MS, value: 1 }]);
  });

  test("a minute holds so many raw readings; further ones count in the roll-ups", async () => {
    const store = memoryState();
    const history = new History();
    const burst = Array.from({ length: RAW_READINGS_PER_MINUTE_MAX + 5 }, (_, index) =>
      reading(NOW_MS + index, index),
    );
    await store.transaction((t) => {
      expect(history.appendAll(t, burst)).toMatchObject({ rawFull: 5 });
      expect(history.append(t, reading(NOW_MS, 1))).toMatchObject({ rawFull: 1 });
    });
    expect(history.raw(store, ALL).points.length).toBe(RAW_READINGS_PER_MINUTE_MAX);
    expect(history.rollup(store, { ...ALL, resolution: "minute" }).points[0]?.count).toBe(
      RAW_READINGS_PER_MINUTE_MAX + 6,
    );
  });

  test("a full minute counts no reading twice, nor one more, however they come", async () => {
    // At the 13th the minute is full with the chunk; a call of one reading never sees more than one.
    for (const [before, atOnce] of [
      [13, 10_000],
      [0, 1],
    ] as const) {
      const { store, history } = await stored(
        Array.from({ length: before }, (_, at) => reading(NOW_MS - MINUTE_MS + at, 1)),
      );
      const count = RAW_READINGS_PER_MINUTE_MAX + 50;
      const burst = Array.from({ length: count }, (_, at) => reading(NOW_MS + at, 1));
      await store.transaction((t) => {
        for (let from = 0; from < count; from += atOnce)
          history.appendAll(t, burst.slice(from, from + atOnce));
      });
      expect(history.raw(store, ALL).points.length).toBe(before + RAW_READINGS_PER_MINUTE_MAX);
      const minutes = history.rollup(store, { ...ALL, resolution: "minute" }).points;
      expect(minutes.reduce((sum, minute) => sum + minute.count, 0)).toBe(before + count);
    }
  });

  test("belongs to its transaction: a rollback takes it back", async () => {
    const { store, history } = await stored([reading(NOW_MS, 1)]);
    const failing = store.transaction((t) => {
      history.append(t, reading(NOW_MS + 1, 2));
      throw new Error("no");
    });
    await expect(failing).rejects.toThrow("no");
    expect(history.raw(store, ALL).points.length).toBe(1);
    expect(history.rollup(store, { ...ALL, resolution: "hour" }).points[0]?.count).toBe(1);
  });
});

describe("querying", () => {
  test("includes the start, excludes the end, and pages through without loss", async () => {
    const times = [0, 0, 0, 5, 59_999, 60_000, 60_001, 200_000, 7_200_000].map((ms) => NOW_MS + ms);
    const { store, history } = await stored(times.map((timeMs, index) => reading(timeMs, index)));
    const span = { ...ALL, fromMs: NOW_MS + 5, toMs: NOW_MS + 60_001 };
    expect(history.raw(store, span).points.map((point) => point.value)).toEqual([3, 4, 5]);
    for (const limit of [1, 2, 4, 100]) {
      const values: number[] = [];
      for (let fromMs: number | undefined = 0; fromMs !== undefined;) {
        const page: ReturnType<History["raw"]> = history.raw(store, { ...ALL, fromMs, limit });
        values.push(...page.points.map((point) => point.value));
        fromMs = page.nextMs;
      }
      expect(values).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
    }
    const minutes = history.rollup(store, { ...ALL, resolution: "minute", limit: 2 });
    expect([minutes.points.length, minutes.nextMs]).toEqual([2, NOW_MS + 180_000]);
    // A minute that began before the range is not in it.
    const later = history.rollup(store, { ...ALL, fromMs: NOW_MS + 1, resolution: "minute" });
    expect(later.points[0]?.timeMs).toBe(NOW_MS + 60_000);
  });

  test("one call serves all resolutions", async () => {
    const { store, history } = await stored([reading(NOW_MS + 1, 5), reading(NOW_MS + 2, 7)]);
    expect(history.query(store, { ...ALL, resolution: "raw" }).points).toEqual([
      { timeMs: NOW_MS + 1, count: 1, min: 5, max: 5, sum: 5, last: 5 },
      { timeMs: NOW_MS + 2, count: 1, min: 7, max: 7, sum: 7, last: 7 },
    ]);
    expect(history.query(store, { ...ALL, resolution: "hour" }).points).toEqual([
      { timeMs: NOW_MS, count: 2, min: 5, max: 7, sum: 12, last: 7 },
    ]);
    const empty = memoryState();
    expect(history.query(empty, { ...ALL, resolution: "raw" })).toEqual({ points: [], nextMs: undefined });
  });

  test("bounds the spans it looks at and says where to go on", { tags: "slow" }, async () => {
    const days = Array.from({ length: QUERY_SPANS_MAX + 10 }, (_, day) => day);
    const { store, history } = await stored(days.map((day) => reading(NOW_MS + day * DAY_MS, day)));
    const all = { ...ALL, toMs: NOW_MS * 3 };
    const first = history.raw(store, all);
    expect(first.points.map((point) => point.value)).toEqual(days.slice(0, QUERY_SPANS_MAX));
    expect(first.nextMs).toBeGreaterThan(NOW_MS);
    expect(
      history.raw(store, { ...all, fromMs: first.nextMs as number }).points.map((point) => point.value),
    ).toEqual(days.slice(QUERY_SPANS_MAX));
  });

  test("does not look through the decades behind a node that booted in 1970", async () => {
    const old = [reading(5000, 1, "t", "box"), reading(NOW_MS, 2, "t", "box"), reading(NOW_MS, 3)];
    const { store, history } = await stored(old);
    await store.transaction((t) => {
      for (let clock = 1; clock <= 64; clock += 1) history.correctClock(t, clock, clock * 1100);
    });
    let looks = 0;
    const counted: StateReader = {
      get: (key) => store.get(key),
      range: (options) => {
        looks += 1;
        return store.range(options);
      },
    };
    for (const resolution of ["raw", "minute", "hour"] as const)
      expect(history.newest(counted, { ...ALL, resolution, limit: 10 }).points).toHaveLength(1);
    expect(looks).toBeLessThan(200);
  });

  test("the newest points of a range say what the limit left out", async () => {
    const times = [0, 1, 1, 2, 3 * DAY_MS].map((ms) => NOW_MS + ms);
    const { store, history } = await stored(times.map((timeMs, value) => reading(timeMs, value)));
    const newest = (limit: number, toMs = ALL.toMs) => {
      const { points, olderMs } = history.newest(store, { ...ALL, toMs, resolution: "raw", limit });
      return [points.map(({ last }) => last), olderMs];
    };
    expect(newest(5)).toEqual([[0, 1, 2, 3, 4], undefined]);
    expect(newest(2)).toEqual([[3, 4], NOW_MS + 2]);
    // Two readings of one instant stay together.
    expect(newest(3)).toEqual([[3, 4], NOW_MS + 2]);
    expect(newest(3, NOW_MS + 2)).toEqual([[0, 1, 2], undefined]);
    expect(newest(1, NOW_MS + 2)).toEqual([[2], NOW_MS + 1]);
  });
});

test("a query that ends beyond all times ends too", async () => {
  const { store, history } = await stored([reading(NOW_MS, 1), reading(NOW_MS + DAY_MS, 2)]);
  expect(history.raw(store, { ...ALL, toMs: 1e308 }).points).toHaveLength(2);
});

describe("expiring", () => {
  test("takes each resolution at its own time, in bounded steps, and leaves what is younger", {
    tags: "slow",
  }, async () => {
    const store = memoryState();
    const history = new History({ retentionMs: { raw: DAY_MS, minute: 20 * DAY_MS, hour: 300 * DAY_MS } });
    // Forty days, with so much in each minute that it gets a roll-up.
    const readings = Array.from({ length: 40 * 5760 }, (_, at) =>
      reading(NOW_MS + at * 15_000, Math.sin(at)),
    );
    for (let from = 0; from < readings.length; from += 1000)
      await store.transaction((t) => void history.appendAll(t, readings.slice(from, from + 1000)));
    const newestMs = (readings.at(-1) as Reading).timeMs;
    let steps = 0;
    for (let isDone = false; !isDone; steps += 1) {
      await store.transaction((t) => {
        isDone = history.expire(t, newestMs, { keysMax: 50 });
      });
    }
    expect(steps).toBeGreaterThan(10);
    const young = (retentionMs: number) => readings.filter(({ timeMs }) => timeMs > newestMs - retentionMs);
    const raw = history.raw(store, { ...ALL, limit: 1e6 }).points;
    expect(raw.slice(-young(DAY_MS).length)).toEqual(
      young(DAY_MS).map(({ timeMs, value }) => ({ timeMs, value })),
    );
    // A chunk goes when its newest entry is too old, so that a span of it may stay.
    expect(raw[0]?.timeMs).toBeGreaterThan(newestMs - 2 * DAY_MS - 1);
    const minutes = history.rollup(store, { ...ALL, resolution: "minute", limit: 1e6 }).points;
    expect(minutes.length).toBeGreaterThanOrEqual(young(20 * DAY_MS).length / 4);
    expect(minutes[0]?.timeMs).toBeGreaterThan(newestMs - 30 * DAY_MS);
    expect(history.rollup(store, { ...ALL, resolution: "hour" }).points.length).toBe(40 * 24);
    // The first round rolls up what still grew, the second takes that too.
    for (let round = 0; round < 2; round += 1)
      await store.transaction((t) => {
        expect(history.expire(t, newestMs + 500 * DAY_MS)).toBe(true);
      });
    expect([...store.range({ from: "a", to: "z" })]).toEqual([]);
  });

  test("looks at what may be old alone, also while the run's clock was put right", async () => {
    const devices = Array.from({ length: 500 }, (_, at) => `d${at}`);
    const { store, history } = await stored(
      devices.map((device) => reading(NOW_MS, 1, "t", device)),
      devices.map((device) => reading(NOW_MS + DAY_MS, 2, "t", device)),
    );
    await store.transaction((t) => {
      history.correctClock(t, 5, -HOUR_MS);
      // The chunks that grow, and few others.
      expect(history.expire(t, NOW_MS + DAY_MS, { keysMax: 600, firstClock: 5 })).toBe(true);
    });
  });

  test("reads few chunks behind one that is about to expire", async () => {
    const days = Array.from({ length: 300 }, (_, day) => reading(NOW_MS + day * DAY_MS + 1, day));
    const { store, history } = await stored(days);
    let read = 0;
    await store.transaction((t) => {
      const range: StateReader["range"] = (options) => [...t.range(options)].filter(() => ++read);
      history.expire({ ...t, range }, NOW_MS + history.retentionMs.hour);
    });
    expect(read).toBeLessThan(20);
  });

  test("a clock in 1970 costs nothing that is young, once it is put right", async () => {
    const store = memoryState();
    const history = new History({ retentionMs: { raw: HOUR_MS } });
    await store.transaction((t) => {
      history.append(t, reading(5000, 1), 3);
      history.correctClock(t, 3, NOW_MS);
    });
    await store.transaction((t) => void history.expire(t, NOW_MS + 10_000));
    expect(history.raw(store, ALL).points).toEqual([{ timeMs: NOW_MS + 5000, value: 1 }]);
  });
});

describe("a clock that is put right", () => {
  test("any readings under any clocks stand at their true time, in order, and so do their roll-ups", async () => {
    const clock = fc.record({
      offMs: fc.integer({ min: -400 * DAY_MS, max: 400 * DAY_MS }),
      times: fc.array(fc.integer({ min: 0, max: 3 * DAY_MS }), { maxLength: 10 }),
    });
    await fc.assert(
      fc.asyncProperty(fc.array(clock, { minLength: 1, maxLength: 4 }), async (clocks) => {
        const store = memoryState();
        const history = new History();
        const all: Reading[] = [];
        for (const [number, { offMs, times }] of clocks.entries())
          await store.transaction((t) => {
            // The true time is `timeMs`, the clock was behind by `offMs`.
            const own = times.map((ms, at) => reading(NOW_MS + ms, number * 100 + at));
            const told = own.map((one) => ({ ...one, timeMs: one.timeMs - offMs }));
            history.appendAll(t, told, number + 1);
            history.correctClock(t, number + 1, offMs);
            all.push(...own);
          });
        const values = history.raw(store, ALL).points;
        expect(values.map(({ timeMs }) => timeMs)).toEqual(
          all.map(({ timeMs }) => timeMs).toSorted((a, b) => a - b),
        );
        expect(new Set(values.map(({ value }) => value)).size).toBe(all.length);
        for (const resolution of ["minute", "hour"] as const) {
          const { points } = history.rollup(store, { ...ALL, resolution });
          expect(points.reduce((sum, { count }) => sum + count, 0)).toBe(all.length);
        }
      }),
      { numRuns: 50 },
    );
  });

  test("is settled when its run is over: its chunks have true times then, and no correction is left", async () => {
    const store = memoryState();
    const history = new History();
    const offMs = 90 * MINUTE_MS + 7000;
    const own = Array.from({ length: 2000 }, (_, at) => reading(NOW_MS + at * 20_000, at));
    for (let from = 0; from < own.length; from += 100)
      await store.transaction((t) => {
        const told = own.slice(from, from + 100).map((one) => ({ ...one, timeMs: one.timeMs - offMs }));
        history.appendAll(t, told, 1);
      });
    await store.transaction((t) => history.correctClock(t, 1, offMs));
    const all = () =>
      (["raw", "minute", "hour"] as const).map(
        (resolution) => history.query(store, { ...ALL, resolution }).points,
      );
    const before = all();
    for (let round = 0; round < 3; round += 1)
      for (let isDone = false; !isDone;)
        await store.transaction((t) => {
          isDone = history.expire(t, NOW_MS + DAY_MS, { keysMax: 7, firstClock: 2 });
        });
    expect([...store.range({ from: "readings/clock/", to: "readings/clock0" })]).toEqual([]);
    const [raw, ...rollups] = all();
    expect(raw).toEqual(before[0]);
    // Minutes and hours stand where their last reading belongs.
    const sumOf = (points: (typeof rollups)[number]) =>
      points.reduce(({ count, sum }, one) => ({ count: count + one.count, sum: sum + one.sum }), {
        count: 0,
        sum: 0,
      });
    expect(rollups.map(sumOf)).toEqual(before.slice(1).map(sumOf));
  });

  test("that was never set leaves nothing from before 1970 when its state is salvaged", async () => {
    const { store } = await stored([reading(5000, 1), reading(5000 + DAY_MS, 2)]);
    const fresh = memoryState();
    await fresh.transaction((t) => {
      for (const [key, chunk] of store.range({ from: "readings/", to: "readings0" }))
        salvageChunk(t, { key, chunk, offMs: -HOUR_MS });
    });
    expect(new History().raw(fresh, ALL).points).toEqual([{ timeMs: 5000 + DAY_MS - HOUR_MS, value: 2 }]);
    expect([...fresh.range({ from: "readings/", to: "readings0" })]).toHaveLength(1);
  });

  test("is not forgotten when its run ends while the expiry is half-way through", async () => {
    const store = memoryState();
    const history = new History();
    await store.transaction((t) => {
      // A full chunk, and one that grows.
      history.append(t, reading(NOW_MS - DAY_MS, 0));
      history.append(t, reading(NOW_MS - HOUR_MS, 1), 1);
      history.correctClock(t, 1, HOUR_MS);
      expect(history.expire(t, NOW_MS, { keysMax: 1, firstClock: 1 })).toBe(false);
    });
    for (let round = 0; round < 3; round += 1)
      await store.transaction((t) => void history.expire(t, NOW_MS, { firstClock: 2 }));
    expect(history.raw(store, ALL).points.at(-1)).toEqual({ timeMs: NOW_MS, value: 1 });
  });

  test("an hour that two clocks share has what both told, also where they are whole hours apart", async () => {
    const store = memoryState();
    const history = new History();
    const own = Array.from({ length: 60 }, (_, minute) => reading(NOW_MS + minute * MINUTE_MS, minute));
    const more = [reading(NOW_MS + DAY_MS, 0), reading(NOW_MS + DAY_MS + 1, 0)];
    await store.transaction((t) => {
      const told = own.slice(0, 30).map((one) => ({ ...one, timeMs: one.timeMs - 6 * HOUR_MS }));
      history.appendAll(t, told, 1);
      history.correctClock(t, 1, 6 * HOUR_MS);
      // Twice a minute, so that they are rolled up.
      history.appendAll(t, [...own.slice(30), ...own.slice(30), ...more], 2);
    });
    const { points } = history.rollup(store, { ...ALL, resolution: "hour" });
    expect(points[0]?.count).toBe(90);
  });

  test("hours are right to the minute", async () => {
    const store = memoryState();
    const history = new History();
    const offMs = 90 * MINUTE_MS + 7000;
    const own = Array.from({ length: 300 }, (_, minute) => reading(NOW_MS + minute * MINUTE_MS, minute));
    await store.transaction((t) => {
      const told = own.map((one) => ({ ...one, timeMs: one.timeMs - offMs }));
      history.appendAll(t, told, 1);
      history.correctClock(t, 1, offMs);
    });
    for (const [resolution, bucketMs] of [
      ["minute", MINUTE_MS],
      ["hour", HOUR_MS],
    ] as const)
      expect(history.rollup(store, { ...ALL, resolution }).points).toEqual(expectedRollups(own, bucketMs));
  });
});
