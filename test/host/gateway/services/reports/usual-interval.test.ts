/** How often a series usually reports, and the figures of a period whose readings have expired. */
import { expect, test } from "vitest";
import {
  type FigureOptions,
  figuresOf,
  rounded,
} from "../../../../../host/gateway/services/reports/figures.ts";
import {
  gapMinutesOf,
  usualIntervalMs,
} from "../../../../../host/gateway/services/reports/usual-interval.ts";
import { type Summary, summaryOfReading } from "../../../../../host/store/history/summaries.ts";
import { range } from "../../../../support/small-fakes.ts";

const [MINUTE, HOUR] = [60_000, 3_600_000];
/** Its seven readings are from the hour's start to its 54th minute. */
const hour = (at: number, more: Partial<Summary> = {}): Summary => ({
  resolution: "hour",
  fromMs: at * HOUR,
  toMs: (at + 1) * HOUR,
  firstMs: at * HOUR,
  lastMs: at * HOUR + 54 * MINUTE,
  count: 7,
  min: 0,
  max: 40,
  sum: 70,
  last: 10,
  ...more,
});
const raw = (minute: number, value: number) => summaryOfReading({ timeMs: minute * MINUTE, value });

test("each of the last 31 days' hours has one vote on the usual interval", () => {
  const hours = [
    hour(0),
    hour(1, { count: 2 }),
    hour(2, { count: 3 }),
    hour(3, { count: 600 }),
    hour(4, { count: 1 }),
  ];
  const minutesAt = (at: number) => usualIntervalMs(hours, at * HOUR) / MINUTE;
  expect([0, 1, 3, 5, 31 * 24 + 1, 31 * 24 + 4].map(minutesAt)).toEqual([0, 9, 20, 20, 20, 0]);
  expect([0, 5, 10].map((minutes) => gapMinutesOf(minutes * MINUTE))).toEqual([15, 15, 30]);
});

function figures(summaries: Summary[], options: Partial<FigureOptions> = {}) {
  const periods = range(2).map((at) => ({ name: `${at}`, fromMs: at * HOUR, toMs: (at + 1) * HOUR }));
  return figuresOf(
    { hoursFrom: () => summaries, partsOf: () => undefined },
    { periods, nowMs: 2 * HOUR, gapMinutes: 15, ...options },
  ).figures.map((one) => ({
    ...one,
    covered: one.coveredMs / MINUTE,
    beyond: rounded(one.beyondMs / MINUTE),
    mean: one.area / one.coveredMs,
  }));
}

test("a reading holds until the next, unless the pause is a gap, which counts in each period that it touches", () => {
  expect(
    figures([raw(0, 5), raw(15, 9), raw(15, 1), raw(20, 2), raw(110, 1)], { above: 5, below: 2 }),
  ).toMatchObject([
    {
      count: 4,
      sum: 17,
      min: 1,
      max: 9,
      covered: 20,
      mean: 6,
      beyond: 5,
      gaps: 1,
      gapMs: 40 * MINUTE,
      gapMinutes: 15,
      isEstimated: false,
    },
    { count: 1, covered: 10, beyond: 10, gaps: 1, gapMs: 50 * MINUTE },
  ]);
  const days = range(4).map((at) => ({ fromMs: (at * HOUR) / 2, toMs: ((at + 1) * HOUR) / 2 }));
  expect(figures([raw(0, 5), raw(100, 5)], { days, nowMs: 70 * MINUTE })).toMatchObject([
    { gaps: 1, gapMs: HOUR },
    { gaps: 1, gapMs: 10 * MINUTE, count: 1 },
  ]);
});

test.each<[Partial<FigureOptions>, Partial<Summary>, number, boolean]>([
  [{}, {}, 0, false],
  [{ above: 40 }, {}, 0, false],
  [{ below: 0 }, {}, 0, false],
  [{ above: -1 }, {}, 54, false],
  [{ below: 41 }, {}, 54, false],
  [{ above: 25 }, {}, 6.75, true],
  [{ above: 5 }, {}, 33.75, true],
  [{ below: 5 }, {}, 20.25, true],
  [{ above: 0 }, {}, 54, true],
  [{ below: 40 }, {}, 54, true],
  [{}, { pauseMs: 15 * MINUTE + 1 }, 0, true],
])(
  "with the limits %j, the roll-up %j is beyond them for %d minutes, estimated: %s",
  (limits, more, beyond, isEstimated) => {
    expect(
      figures([hour(0, { pauseMs: 15 * MINUTE, ...more })], { ...limits, nowMs: 54 * MINUTE })[0],
    ).toMatchObject({ covered: 54, mean: 10, beyond, isEstimated });
  },
);

test("a roll-up's own area gives its mean, and figures are rounded to their precision", () => {
  expect(figures([hour(1, { area: 3 * 54 * MINUTE })], { nowMs: 114 * MINUTE })[1]?.mean).toBe(3);
  expect([Math.fround(0.1), 1.2345678, 123_456.7894].map(rounded)).toEqual([0.1, 1.234568, 123_456.789]);
});
