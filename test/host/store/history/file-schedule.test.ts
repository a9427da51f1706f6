/** When a period's file is due, and when it expires. Only the keys and the files' descriptions matter here. */
import { expect, test } from "vitest";
import { duePeriods, expiredFiles } from "../../../../host/store/files/schedule.ts";
import { writeBatches } from "../../../../host/store/history/batches.ts";
import { correctClock } from "../../../../host/store/history/clocks.ts";
import { FILE_PREFIX, keysOf, type PeriodFile } from "../../../../host/store/history/periods.ts";
import { DAY_MS, HOUR_MS } from "../../../../host/store/history/streams.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";

/** The readings of the second day of 1970, and the minutes of the days 8 to 16. */
const DAY = "r/000001";
const MINUTES = "m/000001";
const CLOSED_MS = 2 * DAY_MS + HOUR_MS;

async function stateWith(period: string, file?: Partial<PeriodFile>) {
  const state = memoryState();
  await state.transaction((transaction) => {
    transaction.put(`${keysOf(period).from}a/t/0`, new Uint8Array(1));
    if (file)
      transaction.put(FILE_PREFIX + period, new TextEncoder().encode(JSON.stringify({ period, ...file })));
  });
  /** Expects the period to become due at exactly this time. */
  const expectDueAt = (timeMs: number) =>
    expect([timeMs - 1, timeMs].map((nowMs) => [...duePeriods(state, nowMs)])).toEqual([[], [period]]);
  return { state, expectDueAt };
}

test("a day is due an hour after its end, unless earlier readings still wait in a batch", async () => {
  const { state, expectDueAt } = await stateWith(DAY);
  expectDueAt(CLOSED_MS);
  const batch = { number: 0, savedMs: CLOSED_MS - 1, series: 1, bytes: 1, parts: [] };
  await state.transaction((transaction) => writeBatches(transaction, [batch]));
  expect([...duePeriods(state, 9 * DAY_MS)]).toEqual([]);
});

test("a long period is written after each quarter of its span", async () => {
  (await stateWith(MINUTES)).expectDueAt(10 * DAY_MS);
  (await stateWith(MINUTES, { writtenMs: 11 * DAY_MS })).expectDueAt(13 * DAY_MS);
});

test.each([
  [1e6, 600_000],
  [1e9, 12 * HOUR_MS],
])(
  "late readings for a file of %i bytes wait %i ms, also after the clock was set back",
  async (bytes, pauseMs) => {
    const writtenMs = 9 * DAY_MS;
    const { state, expectDueAt } = await stateWith(DAY, { root: [bytes, 0, 0], writtenMs });
    expectDueAt(writtenMs + pauseMs);
    expect([...duePeriods(state, writtenMs - pauseMs)]).toEqual([DAY]);
  },
);

test("a file expires only when its end is too old by each of its clocks", async () => {
  const { state } = await stateWith(DAY, { clocks: [0, 7] });
  await state.transaction((transaction) => correctClock(transaction, 7, 100 * DAY_MS));
  const retentionMs = { raw: 3 * DAY_MS, minute: 30 * DAY_MS, hour: 300 * DAY_MS };
  const times = [5 * DAY_MS, 105 * DAY_MS - 1, 105 * DAY_MS];
  expect(times.map((nowMs) => expiredFiles(state, nowMs, retentionMs).length)).toEqual([0, 0, 1]);
});
