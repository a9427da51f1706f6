/** The history at the edges of its ranges, its retention and its budget, with a few readings each. */
import { expect, test } from "vitest";
import { afterOldestDay, applyBudget, noteKeptSince } from "../../../../host/store/history/budget.ts";
import { History, TIME_MS_MAX } from "../../../../host/store/history/history.ts";
import {
  DAY_MS,
  fullKey,
  HOUR_MS,
  HOURS,
  MINUTE_MS,
  openKey,
  placeOf,
  streamOf,
} from "../../../../host/store/history/streams.ts";
import { type Summary, SummaryReader } from "../../../../host/store/history/summaries.ts";
import { memoryState } from "../../../../host/store/memory-state.ts";
import { Overlay } from "../../../../host/store/overlay.ts";
import { range } from "../../../support/small-fakes.ts";

const START_MS = 1024 * DAY_MS;
const SERIES = { device: "d", metric: "m" };
const ALL = { ...SERIES, fromMs: 0, toMs: TIME_MS_MAX };

/** Times count from START_MS, and each reading's value is its place in its call. */
function open() {
  const [history, state] = [new History(), new Overlay(memoryState())];
  const add = (timesMs: readonly number[], clock = 0) => {
    const readings = timesMs.map((ms, value) => ({ ...SERIES, timeMs: START_MS + ms, value }));
    return state.transact((transaction) => history.appendAll(transaction, readings, clock));
  };
  const times = (resolution: "raw" | "minute" | "hour", fromMs = -START_MS, toMs = 999 * DAY_MS) =>
    history
      .query(state, { ...SERIES, resolution, fromMs: START_MS + fromMs, toMs: START_MS + toMs })
      .points.map(({ timeMs }) => timeMs - START_MS);
  const expire = (ms: number, firstClock = 0) =>
    state.transact((transaction) => history.expire(transaction, START_MS + ms, { firstClock }));
  const correct = (offMs: number) =>
    state.transact((transaction) => history.correctClock(transaction, 1, offMs));
  return { history, state, add, times, expire, correct };
}

test.each([
  [3, 1, 99, "t"],
  [4, 1, 25, "r"],
  [60, 1, 24, "s"],
  [61, 1, 24, "r"],
  [6, 20_000, 999, "s"],
  [7, 15_000, 999, "r"],
])("%i readings, %i ms apart, in %i bytes go to the stream %s", (count, stepMs, bytes, letter) => {
  const readings = range(count).map((at) => ({ timeMs: at * stepMs }));
  expect(streamOf(readings, bytes).letter).toBe(letter);
});

test("a chunk's key names its stream, its span and its series", () => {
  const keys = [
    `${fullKey(HOURS, 0, "d/m")}5`,
    `${openKey(HOURS, "d/m")}00000z`,
    "readings/x/000001/d/m/0",
    "readings/h/-",
  ];
  expect(keys.map(placeOf)).toEqual([
    { stream: HOURS, span: 0, series: "d/m" },
    { stream: HOURS, span: 35, series: "d/m" },
    undefined,
    undefined,
  ]);
});

test("times from 1970 to the last of a Date are stored, and no others", () => {
  const { add } = open();
  expect(add([-1, 0, TIME_MS_MAX, TIME_MS_MAX + 1].map((ms) => ms - START_MS))).toEqual({
    stored: 2,
    refused: 2,
    rawFull: 0,
  });
});

test.each([0, 1, -1, 90_000])(
  "a range includes its start and excludes its end, under a clock that is %i ms off",
  (offMs) => {
    const { add, times, correct } = open();
    const given = [0, DAY_MS - 1, DAY_MS, 2 * DAY_MS - 1, 3 * DAY_MS];
    add(given, 1);
    correct(offMs);
    const all = given.map((ms) => ms + offMs);
    for (const ms of all) {
      expect([times("raw", ms, ms + 1), times("raw", -DAY_MS, ms), times("raw", ms + 1)]).toEqual([
        [ms],
        all.filter((one) => one < ms),
        all.filter((one) => one > ms),
      ]);
      const minuteMs = Math.floor(ms / MINUTE_MS) * MINUTE_MS;
      expect([
        times("minute", minuteMs, minuteMs + 1),
        times("minute", minuteMs + 1, minuteMs + MINUTE_MS),
      ]).toEqual([[minuteMs], []]);
    }
  },
);

test("pages never part the readings of one instant, from the oldest or from the newest", () => {
  const { history, state, add } = open();
  add([1, 2, 2, 3, 3]);
  const oldest = [1, 2, 5]
    .map((limit) => history.raw(state, { ...ALL, limit }))
    .map(({ points, nextMs }) => [points.length, nextMs && nextMs - START_MS]);
  const newest = [1, 3, 4, 5]
    .map((limit) => history.newest(state, { ...ALL, resolution: "raw", limit }))
    .map(({ points, olderMs }) => [points.length, olderMs && olderMs - START_MS]);
  expect([oldest, newest]).toEqual([
    [
      [1, 2],
      [3, 3],
      [5, undefined],
    ],
    [
      [1, 3],
      [2, 3],
      [4, 2],
      [5, undefined],
    ],
  ]);
});

test("by default, dense readings stay for two days, their minutes for 30 and their hours for 730", () => {
  const { add, times, expire } = open();
  add(range(100, DAY_MS - 100));
  const counts = (ms: number) => {
    for (const _ of range(3)) expire(ms);
    return (["raw", "minute", "hour"] as const).map((resolution) => times(resolution).length).join();
  };
  expect([3, 31, 731].flatMap((days) => [counts(days * DAY_MS - 1), counts(days * DAY_MS)])).toEqual([
    "100,1,1",
    "0,1,1",
    "0,1,1",
    "0,0,1",
    "0,0,1",
    "0,0,0",
  ]);
});

test("the chunks of a clock whose run is over are written anew at their true times", () => {
  const { history, state, add, times, expire, correct } = open();
  add([...range(200).map((at) => DAY_MS - 200 + at), DAY_MS + 5], 1);
  correct(100);
  const before = [
    times("raw"),
    history.rollup(state, { ...ALL, resolution: "hour" }).points.reduce((sum, { sum: own }) => sum + own, 0),
  ];
  for (const _ of range(4)) expire(DAY_MS, 2);
  correct(0);
  const after = [
    times("raw"),
    history.rollup(state, { ...ALL, resolution: "hour" }).points.reduce((sum, { sum: own }) => sum + own, 0),
  ];
  expect([before, after]).toEqual(range(2).map(() => [[...range(200, DAY_MS - 100), DAY_MS + 105], 20_100]));
  expect([times("minute"), times("hour")]).toEqual([[DAY_MS], [DAY_MS]]);
});

test("a budget gives up the oldest day, but never the last two, and retention follows", () => {
  const { history, state, add } = open();
  add([...range(200), 5 * DAY_MS]);
  const next = (nowDays: number, givenUpMs = 0) =>
    afterOldestDay(state, START_MS + nowDays * DAY_MS, givenUpMs);
  expect([next(3), next(2.999), next(9, START_MS + DAY_MS)]).toEqual([
    START_MS + DAY_MS,
    undefined,
    START_MS + 2 * DAY_MS,
  ]);
  const keptDays = (nowDays: number) => {
    applyBudget(history, state, START_MS + nowDays * DAY_MS);
    return Object.values(history.retentionMs).map((ms) => ms / DAY_MS);
  };
  expect(keptDays(9)).toEqual([2, 30, 730]);
  for (const days of [4, 3])
    state.transact((transaction) => noteKeptSince(transaction, START_MS + days * DAY_MS));
  expect([keptDays(9), keptDays(5), keptDays(99), next(9)]).toEqual([
    [2, 5, 730],
    [2, 2, 730],
    [2, 30, 730],
    START_MS + 5 * DAY_MS,
  ]);
});

test("an hour opens into minutes and a minute into readings, while those are complete and kept", () => {
  const { history, state, add } = open();
  add([0, 10, MINUTE_MS, HOUR_MS]);
  const readerAt = (ms: number) => new SummaryReader(history, state, { ...SERIES, nowMs: START_MS + ms });
  const reader = readerAt(HOUR_MS);
  const [hour, next] = [...reader.hoursFrom(0)] as [Summary, Summary];
  const [minute] = reader.partsOf(hour) as [Summary];
  const sums = { count: 3, min: 0, max: 2, sum: 3, last: 2, lastMs: START_MS + MINUTE_MS };
  expect(hour).toEqual({ resolution: "hour", fromMs: START_MS, toMs: START_MS + HOUR_MS, ...sums });
  const forwards = reader.forwards();
  const parts = [
    reader.partsOf(hour),
    reader.partsOf(minute),
    reader.partsOf({ ...minute, count: 1 }),
    reader.partsOf({ ...minute, count: 3 }),
    reader.partsOf({ ...minute, resolution: "raw" }),
    readerAt(2 * DAY_MS + MINUTE_MS).partsOf(minute),
    readerAt(2 * DAY_MS + MINUTE_MS + 1).partsOf(minute),
    forwards.partsOf(next),
    forwards.partsOf(hour),
    forwards.partsOf(minute),
    readerAt(3 * DAY_MS)
      .forwards()
      .partsOf(hour),
  ] as (Summary[] | undefined)[];
  expect(parts.map((some) => some?.map(({ resolution, sum }) => `${resolution[0]}${sum}`).join())).toEqual([
    "m1,m2",
    "r0,r1",
    "r0,r1",
    undefined,
    undefined,
    "r0,r1",
    undefined,
    "r3",
    "r0,r1,r2",
    "r0,r1",
    "m1,m2",
  ]);
});
