/** A chart's ranges and lines, without a browser. */
import { expect, test } from "vitest";
import { columnsOf, merged, pointedIn, readParts, seriesNamesOf } from "../../host/ui/series.ts";
import { moved, rangeOf, spanOf } from "../../host/ui/time-range.ts";

const HOUR_MS = 3_600_000;
const raw = (timesMs: readonly number[], value = (timeMs: number) => timeMs) => [
  { resolution: "raw" as const, points: timesMs.map((timeMs) => ({ timeMs, value: value(timeMs) })) },
];

test("a line is open where nothing was measured", () => {
  const [timesMs, means] = columnsOf(raw([0, 1, 2, 3, 10, 11]), 1);
  expect(means).toEqual([0, 1, 2, 3, null, 10, 11]);
  expect(timesMs[4]).toBe(6.5);
  expect(columnsOf(raw([]), 1)).toEqual([[], [], [], []]);
});

test("thinning keeps a spike, and weighs roll-ups by their readings", () => {
  const [, means, , highs] = columnsOf(
    raw([...Array(200).keys()], (ms) => (ms === 7 ? 100 : 0)),
    100,
  );
  expect({ means, highs }).toEqual({ means: [1, 0], highs: [100, 0] });
  expect(
    merged([
      { timeMs: 0, value: 0, count: 3 },
      { timeMs: 1, value: 8 },
    ]).value,
  ).toBe(2);
});

test("where single readings have expired, roll-ups stand before them and do not overlap", async () => {
  const kept = { raw: [HOUR_MS + 90_000], minute: [HOUR_MS, HOUR_MS + 60_000], hour: [0, HOUR_MS] };
  const parts = await readParts({ fromMs: 0, toMs: 2 * HOUR_MS }, async (resolution, { toMs }) => ({
    points: kept[resolution].filter((ms) => ms <= toMs).map((timeMs) => ({ timeMs, value: 1 })),
  }));
  expect(parts.map(({ points }) => points.map(({ timeMs }) => timeMs))).toEqual([[0], [HOUR_MS], kept.raw]);
});

test.each([
  ["from=2h", 8 * HOUR_MS, 10 * HOUR_MS],
  ["from=5&to=9000", 5, 9000],
  ["from=9000&to=5", 9000, 10_000],
  ["from=99y", 0, 10 * HOUR_MS],
  ["from=soon&to=7", 9 * HOUR_MS, 10 * HOUR_MS],
])("the address %s is a span", (query, fromMs, toMs) => {
  expect(spanOf(rangeOf(new URLSearchParams(query), "1h"), 10 * HOUR_MS)).toEqual({ fromMs, toMs });
});

test("zooming out stops at now", () => {
  expect(moved({ fromMs: 80, toMs: 100 }, [-0.5, 0.5], 100)).toEqual({ fromMs: 60, toMs: 100 });
});

test("the address names each line once, and only of devices", () => {
  expect(seriesNamesOf(["a.pm2.5", "a.pm2.5", "../x.y", "b"])).toEqual([{ device: "a", metric: "pm2.5" }]);
});

test("angles on both sides of north are thinned to north", () => {
  const points = [358, 4].map((value, timeMs) => ({ timeMs, value }));
  expect(columnsOf([{ resolution: "raw", points }], 10, true)[1]).toEqual([expect.closeTo(1)]);
});

test("an outage is a gap even among few readings, and where the resolution changes", () => {
  expect(columnsOf(raw([0, 1, 100]), 1)[1]).toEqual([0, 1, null, 100]);
  expect(columnsOf(raw([0, 100]), 1)[1]).toEqual([0, null, 100]);
  const hourly = {
    resolution: "hour" as const,
    points: [0, 1, 2].map((value) => ({ timeMs: value * HOUR_MS, value })),
  };
  const meansWith = (hours: number) => columnsOf([hourly, ...raw([hours * HOUR_MS], () => 9)], 1000)[1];
  expect([meansWith(3.9), meansWith(5.5)]).toEqual([
    [0, 1, 2, 9],
    [0, 1, 2, null, 9],
  ]);
});

test("one missing hour of a frequent reading is a gap, and the pauses between bursts are none", () => {
  const points = [0, 1, 2, 4, 5].map((hour) => ({ timeMs: hour * HOUR_MS, value: hour, count: 60 }));
  expect(columnsOf([{ resolution: "hour", points }], HOUR_MS / 4)[1]).toEqual([0, 1, 2, null, 4, 5]);
  const bursts = [0, 100, 200, 300].flatMap((ms) => [ms, ms + 1, ms + 2]);
  expect(columnsOf(raw(bursts), 10)[1]).not.toContain(null);
});

test("the pointer finds no value for a time within a gap", () => {
  const columns = columnsOf(raw([0, 10, 20, 30, 230, 240]), 1);
  expect([14, 32, 40, 130, 220, 228].map((ms) => pointedIn(columns, ms, 3))).toEqual([
    { value: 10 },
    { value: 30, ownMs: 30 },
    {},
    {},
    {},
    { value: 230, ownMs: 230 },
  ]);
});

test("a roll-up at a fixed end is cut, unless its finer points have expired", async () => {
  const span = { fromMs: 0, toMs: 200.5 * HOUR_MS, hasFixedEnd: true };
  const hoursWith = async (minute: number[]) => {
    const kept = { raw: [], minute, hour: [199, 200] };
    const parts = await readParts(span, async (resolution) => ({
      points: kept[resolution].map((hours) => ({ timeMs: hours * HOUR_MS, value: 1 })),
    }));
    return parts.flatMap(({ points }) => points.map(({ timeMs }) => timeMs / HOUR_MS));
  };
  expect(await hoursWith([200.25, 200.75])).toEqual([199, 200.25]);
  expect(await hoursWith([200.75])).toEqual([199]);
  expect(await hoursWith([])).toEqual([199, 200]);
});
