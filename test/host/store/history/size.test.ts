// @module-tag slow
/**
 * What a reading costs in LMDB, all three resolutions and their keys together; and that what version 0.1
 * wrote is read.
 */
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, describe, expect, test } from "vitest";
import { History, type Reading } from "../../../../host/store/history/history.ts";
import { ValueReader, writeValue } from "../../../../host/store/history/values.ts";
import { openLmdbState } from "../../../../host/store/lmdb-state.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { commitTo } from "../../../../host/store/state-store.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-history-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const NOW_MS = Date.UTC(2026, 5, 1, 12);

describe("a reading takes at most 60 bytes", () => {
  test.each([
    ["one a second", 1000, 10, 2000],
    ["one a minute", MINUTE_MS, 40, 1440],
    ["one in ten minutes", 10 * MINUTE_MS, 100, 432],
    ["one an hour", HOUR_MS, 200, 168],
  ])("%s", async (name, everyMs, seriesCount, count) => {
    const path = join(folder, name);
    const store = await openLmdbState({ path });
    const history = new History();
    const sizeOf = () => statSync(join(path, "data.mdb")).size;
    // Twenty-four readings of every series a transaction, as a store written behind has them.
    for (let from = 0; from < count; from += 24) {
      const readings: Reading[] = [];
      for (let at = from; at < Math.min(count, from + 24); at += 1)
        for (let series = 0; series < seriesCount; series += 1) {
          const value = 20 + Math.sin(at / 50 + series) * 5;
          const timeMs = NOW_MS + at * everyMs + series * 7;
          readings.push({ device: `greenhouse-${series}`, metric: "temperature", timeMs, value });
        }
      await store.transaction((t) => void history.appendAll(t, readings));
    }
    await store.flush();
    await store.close();
    expect(sizeOf() / (seriesCount * count)).toBeLessThan(60);
  });
});

test("a large commit pauses, and new keys before an old one fill over two thirds of their pages", async () => {
  let pauses = 0;
  const store = await openLmdbState({ path: join(folder, "pages"), pause: async () => void pauses++ });
  await commitTo(store, [["z", Uint8Array.of(1)]]);
  const keys = Array.from({ length: 3000 }, (_, at) => `key/${1000 + at}`);
  await commitTo(
    store,
    keys.map((key) => [key, new Uint8Array(82)]),
  );
  // With its key and LMDB's own bytes, an entry takes 100.
  expect([pauses, (100 * keys.length) / (store.usedBytes?.() ?? 0) > 2 / 3]).toEqual([1, true]);
  await store.close();
});

test("every number comes back as it was", () => {
  const bytes = new Uint8Array(16);
  const decimal = fc.tuple(fc.integer(), fc.constantFrom(1, 10, 100, 1000)).map(([n, power]) => n / power);
  fc.assert(
    fc.property(fc.oneof(fc.double(), fc.float(), decimal), (value) => {
      const end = writeValue(bytes, 0, value);
      const reader = new ValueReader(bytes, 0);
      expect(Object.is(reader.value(), value)).toBe(true);
      expect(reader.at).toBe(end);
    }),
    { numRuns: 20_000 },
  );
});

test("what version 0.1 kept is answered together with what came since, and expires", async () => {
  const store = memoryState();
  const history = new History();
  const minute = NOW_MS / MINUTE_MS;
  const digits = (bucket: number) => String(bucket).padStart(10, "0");
  const raw = new DataView(new ArrayBuffer(10));
  raw.setUint16(0, 1500, true);
  raw.setFloat64(2, 7, true);
  const rollup = new DataView(new ArrayBuffer(40));
  rollup.setUint32(0, 1, true);
  rollup.setUint32(4, 1500, true);
  for (const at of [8, 16, 24, 32]) rollup.setFloat64(at, 7, true);
  await store.transaction((t) => {
    t.put(`history/raw/${digits(minute)}/d/t`, new Uint8Array(raw.buffer));
    t.put(`history/minute/${digits(minute)}/d/t`, new Uint8Array(rollup.buffer));
    t.put(`history/hour/${digits(minute / 60)}/d/t`, new Uint8Array(rollup.buffer));
    history.append(t, { device: "d", metric: "t", timeMs: NOW_MS + 2000, value: 9 });
  });
  const all = { device: "d", metric: "t", fromMs: 0, toMs: NOW_MS * 2 };
  expect(history.raw(store, all).points).toEqual([
    { timeMs: NOW_MS + 1500, value: 7 },
    { timeMs: NOW_MS + 2000, value: 9 },
  ]);
  for (const resolution of ["minute", "hour"] as const)
    expect(history.rollup(store, { ...all, resolution }).points).toEqual([
      { timeMs: NOW_MS, count: 2, min: 7, max: 9, sum: 16, last: 9 },
    ]);
  await store.transaction((t) => void history.expire(t, NOW_MS * 2));
  expect([...store.range({ from: "a", to: "z" })]).toEqual([]);
});
