// @module-tag slow
/** Replacing a range of a series, compared with a plain list of its readings. */

import { expect, test } from "vitest";
import type { RecordBody } from "../../../../host/gateway/data/ingest/record.ts";
import { derivedState } from "../../../../host/server/data/log-replay.ts";
import { SimulatedDisk } from "../../../../host/simulation/machine/disk.ts";
import { seededRandom } from "../../../../host/simulation/machine/random.ts";
import { HistoryFiles } from "../../../../host/store/files/history-files.ts";
import { duePeriods } from "../../../../host/store/files/schedule.ts";
import { correctClock } from "../../../../host/store/history/clocks.ts";
import { eraseRange } from "../../../../host/store/history/erase.ts";
import { mergeSlice, readSlice } from "../../../../host/store/history/exchange.ts";
import { History } from "../../../../host/store/history/history.ts";
import { mergeAll } from "../../../../host/store/history/merge.ts";
import { isIn, saveReplaced } from "../../../../host/store/history/replaced.ts";
import { salvageChunk } from "../../../../host/store/history/salvage.ts";
import { entriesUnder } from "../../../../host/store/history/series.ts";
import { DAY_MS, HOUR_MS, RESOLUTIONS } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import type { StateReader } from "../../../../host/store/state-store.ts";
import { answersOf, readingsOf, START_MS, storeReadings } from "../../../support/filed-history.ts";
import { seedOr } from "../../../support/tier.ts";

const ALL = { device: "a", metric: "t", fromMs: 0, toMs: 8e15, limit: 1e6 };
const contentsOf = (state: StateReader) =>
  RESOLUTIONS.map((resolution) => JSON.stringify(new History().query(state, { ...ALL, resolution })));

async function filled(readings = readingsOf("a", 0.25, 5000), offMs = 0) {
  const state = memoryState();
  await state.transaction((transaction) => correctClock(transaction, 1, offMs));
  for (let at = 0; at < readings.length; at += 700)
    await storeReadings(state, readings.slice(at, at + 700), 1);
  return state;
}

test.each([
  [0.25, 4000, 0],
  [3, 60_000, 0],
  [9, 1_800_000, 0],
  [0.25, 4000, 5 * HOUR_MS],
])(
  "erasing from %d days of a reading every %d ms, by a clock that is %d ms off, leaves exact roll-ups",
  async (days, everyMs, offMs) => {
    const random = seededRandom(everyMs);
    let readings = readingsOf("a", days, everyMs);
    const files = new HistoryFiles(
      await filled(readings, offMs),
      new SimulatedDisk({ random: seededRandom(1) }).mount(),
    );
    const state = files.store;
    for (let round = 0; round < 12; round += 1) {
      // Most rounds erase from files.
      if (round % 3 === 1)
        for (const period of duePeriods(files.database, 2 * START_MS)) await files.write(period, 0);
      const fromMs = START_MS + random.below(days * DAY_MS);
      const range = { fromMs, toMs: fromMs + 1 + random.below((days * DAY_MS) >> (2 + round)) };
      await state.transaction((transaction) => eraseRange(transaction, "a/t", range));
      readings = readings.filter(({ timeMs }) => !isIn(range, timeMs));
    }
    expect(contentsOf(state)).toEqual(contentsOf(await filled(readings)));
  },
);

test("neither an older copy nor an outdated node brings an erased range back", async () => {
  const old = await filled();
  const state = await filled();
  const range = { fromMs: START_MS + 100_000, toMs: START_MS + 9_000_000, version: 1 };
  await state.transaction((transaction) => {
    eraseRange(transaction, "a/t", range);
    saveReplaced(transaction, "a/t", [range]);
    const erased = contentsOf(transaction);
    for (const [key, chunk] of entriesUnder(old, "readings/"))
      salvageChunk(transaction, { key, chunk, offMs: 0 });
    for (const slice of RESOLUTIONS.flatMap((resolution) => readSlice(old, { ...ALL, resolution }) ?? []))
      mergeSlice(transaction, slice, [range]);
    expect(contentsOf(transaction)).toEqual(erased);
  });
});

const edit = (wallMs: number, fromMs: number, toMs: number, replaces = true) => ({
  wallMs,
  body: {
    type: "history",
    edit: {
      metric: "t",
      unit: "",
      version: wallMs * 1000,
      fromMs,
      toMs,
      replaces,
      entries: [[toMs - 1, wallMs]],
    },
  } satisfies RecordBody,
});

/** Applies the records as copies from another node. */
function applied(
  records: readonly { readonly wallMs: number; readonly body: RecordBody }[],
  state = memoryState(),
) {
  const derived = derivedState(state);
  const context = { life: 0, clock: 0, originUs: 0, names: [{ name: "t", unit: "" }] };
  const run = { wallMs: 0, body: { type: "run", run: 1, gateway: "other" } } as const;
  derived.apply(
    [run, ...records].map((one, offset) => ({
      ...one,
      device: "a",
      stamp: 0n,
      offset,
      context,
      origin: { run: 1, place: offset },
    })),
  );
  return derived;
}

test("readings, imports and replacements give the same history in any order", () => {
  const readings = [5, 15, 25].map((ms) => ({ metric: 0, offsetUs: ms * 1000, value: 1 }));
  const body = {
    type: "message",
    message: { kind: "telemetry", boot: 1, seq: 1, uptimeUs: 0, readings },
  } as const;
  const random = seededRandom(seedOr(1));
  for (let round = 0; round < 40; round += 1) {
    const records = [{ wallMs: 100, body }, edit(200, 12, 13, false), edit(300, 10, 30), edit(400, 20, 40)];
    const { state, rows } = applied([4, 3, 2, 1].flatMap((left) => records.splice(random.below(left), 1)));
    expect(answersOf(state, "a")).toEqual({ raw: "5 1,39 400", hours: "0 2 401" });
    expect(rows.get("a")?.values.t?.value).toBe(400);
  }
});

test("a node asks the others again if a replacement arrives after a later import", () => {
  const records = [edit(100, 0, 50), edit(200, 5, 6, false)];
  expect(applied(records).holes.progress).toBeUndefined();
  expect(applied(records.toReversed()).holes.progress).toBeDefined();
});

test("an edit that meets damage does not stop the log", async () => {
  const state = await filled();
  await state.transaction((transaction) => {
    for (const [key, chunk] of entriesUnder(transaction, "readings/r/"))
      transaction.put(key, chunk.subarray(1));
  });
  expect(applied([edit(1, 0, START_MS + DAY_MS)], state).applied).toBe(1);
});

test("a merge between an edit and a crash loses no recent readings", async () => {
  const state = memoryState();
  const derived = derivedState(state);
  derived.state.derive((transaction) =>
    derived.recent.add(transaction, [{ device: "a", readings: [{ metric: "t", timeMs: 5, value: 1 }] }], 0),
  );
  await derived.state.checkpoint();
  derived.apply([{ ...edit(100, 10, 20), device: "a", stamp: 0n, offset: 0 }]);
  await mergeAll(derived.state);
  expect(answersOf(state, "a", 0, 10).raw).toBe("5 1");
});
