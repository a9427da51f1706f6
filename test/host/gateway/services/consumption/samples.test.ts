/** The readings that stand in for a meter's roll-ups, and which roll-ups are opened. */
import { expect, test, vi } from "vitest";
import { finish } from "../../../../../host/core/steps.ts";
import { firstMsOf, MeterHistory } from "../../../../../host/gateway/services/consumption/meter-history.ts";
import { samplesOf } from "../../../../../host/gateway/services/consumption/samples.ts";
import type { Correction } from "../../../../../host/model/service/consumption.ts";
import { type Summary, summaryOfReading } from "../../../../../host/store/history/summaries.ts";
import { fake, range } from "../../../../support/small-fakes.ts";

const [MINUTE, HOUR] = [60_000, 3_600_000];
const raw = (minute: number, value: number) => summaryOfReading({ timeMs: minute * MINUTE, value });
/** An hour's six readings are ten minutes apart, and the first is on the hour. */
const hour = (
  at: number,
  [min = 0, max = 0, last = max]: number[],
  more: Partial<Summary> = {},
): Summary => ({
  resolution: "hour",
  fromMs: at * HOUR,
  toMs: (at + 1) * HOUR,
  lastMs: at * HOUR + 50 * MINUTE,
  count: 6,
  min,
  max,
  last,
  sum: 77,
  ...more,
});
const fix = (kind: Correction["kind"], minute: number, more: Partial<Correction> = {}) =>
  fake<Correction>({
    kind,
    timeMs: minute * MINUTE,
    fromMs: minute * MINUTE,
    toMs: minute * MINUTE,
    ...more,
  });
type Facts = Partial<Parameters<typeof samplesOf>[1]>;

/** Writes "minute=value" for each reading. A restart adds "+amount", and "?" if more may have been counted. */
function shown(parts: Summary[], facts: Facts = {}): string {
  const all = {
    isCounter: true,
    resetsMs: [],
    corrections: [],
    wrapsAt: undefined,
    dayStartOf: () => 0,
    ...facts,
  };
  return finish(samplesOf(parts, all))
    .map(({ timeMs, value, restart, isEntered }) => {
      const time = timeMs % MINUTE === MINUTE - 1 ? `<${(timeMs + 1) / MINUTE}` : timeMs / MINUTE;
      return `${time}=${value}${isEntered ? "!" : ""}${restart ? `+${restart.amount}${restart.isUnknown ? "?" : ""}` : ""}`;
    })
    .join(" ");
}
const TOTAL = { isCounter: false };
const midnight = (minute: number) => ({ dayStartOf: () => minute * MINUTE });

test.each<[number[], Facts, string]>([
  [[101, 106], {}, "60=101 110=106"],
  [[90, 106], {}, "60=90 110=106"],
  [[100, 106], TOTAL, "60=100 110=106"],
  [[99, 106], TOTAL, "110=106"],
  [[90, 100, 90], TOTAL, "60=100 110=90"],
  [[90, 101, 90], TOTAL, "110=90"],
  [[90, 99, 95], TOTAL, "110=95"],
  [[101, 111, 106], {}, "60=101 85=111 110=106"],
  [[101, 112, 106], {}, "85=101 85=112 110=106"],
  [[99, 101, 100], {}, "60=99 85=101 110=100"],
  [[2, 103, 4], {}, "<85=103 85=2 110=4"],
  [[2, 103, 4], midnight(90), "<90=103 90=2 110=4"],
  [[3, 103, 5], midnight(90), "<85=103 85=3 110=5"],
  [[2, 101, 4], midnight(60), "<60=101 60=2 110=4"],
  [[2, 102, 5], midnight(60), "<85=102 85=2 110=5"],
  [[2, 103, 4], { ...midnight(90), wrapsAt: 105 }, "<85=103 85=2 110=4"],
  [[2, 103, 4], { ...midnight(90), wrapsAt: 106 }, "<90=103 90=2 110=4"],
  [[-1, 106], {}, "110=106"],
  [[0, 106], {}, "60=0 110=106"],
])(
  "after 100, an hour with the lowest, highest and last values %j and the facts %j has %s",
  (values, facts, wanted) => {
    expect(shown([raw(50, 100), hour(1, values)], facts)).toBe(`50=100 ${wanted}`);
  },
);

test.each<[number[], number[], string]>([
  [[60], [1, 6], "60=1+1 110=6"],
  [[55], [1, 6], "60=1+1 110=6"],
  [[64], [1, 6], "64=1+1 110=6"],
  [[65], [1, 6], "65=1+1? 110=6"],
  [[60], [1, 6, 4], "110=4+4"],
  [[90], [0, 103, 3], "<90=103 90=0+0 110=3"],
  [[90], [-1, 103, 3], "<90=103 90=-1+-1? 110=3"],
  [[80, 90], [1, 103, 3], "<80=103 80=1+1? 110=3"],
  [[110.02], [1, 103, 1], "<110=103 110=1+1 110=1"],
  [[60, 70, 80, 90, 100, 110], [1, 6], "110=6+77"],
  [[55, 60, 70, 80, 90, 100, 110], [1, 6], "110=6+77?"],
])("a total that was reset at the minutes %j and had the values %j has %s", (minutes, values, wanted) => {
  const resetsMs = minutes.map((minute) => minute * MINUTE);
  expect(shown([raw(50, 100), hour(1, values)], { ...TOTAL, resetsMs })).toBe(`50=100 ${wanted}`);
});

test("a reset belongs to the reading that came up to two seconds before it, or to the nearer of two", () => {
  expect(shown([raw(0, 5), raw(1, 1)], { resetsMs: [2000] })).toBe("0=5+5 1=1");
  expect(shown([raw(0, 5), raw(1, 1)], { resetsMs: [2001] })).toBe("0=5 1=1+1");
  expect(shown([raw(0, 5), raw(0.05, 1)], { resetsMs: [1501] })).toBe("0=5 0.05=1+1");
});

test.each([
  [10, 35, ""],
  [10, 36, "?"],
  [20, 60, ""],
  [20, 61, "?"],
])("with readings every %i minutes, a reset at minute %i has the doubt %j", (usual, minute, doubt) => {
  expect(shown([raw(0, 5), raw(usual, 6), raw(minute, 1)], { resetsMs: [minute * MINUTE] })).toBe(
    `0=5 ${usual}=6 ${minute}=1+1${doubt}`,
  );
});

test("the first reading of an hour with an outage has no known time", () => {
  const full = (at: number, values: number[]) => hour(at, values, { count: 5 });
  expect(shown([full(0, [1, 5]), hour(1, [5, 9], { count: 3 })])).toBe("2=1 50=5 110=9");
  expect(shown([full(0, [1, 5]), hour(1, [5, 9], { count: 4 })])).toBe("2=1 50=5 65=5 110=9");
  expect(shown([raw(50, 5), hour(1, [6, 9], { count: 3 }), full(2, [10, 12])])).toBe(
    "50=5 110=9 122=10 170=12",
  );
  expect(firstMsOf(hour(1, [1, 2], { lastMs: 70 * MINUTE }))).toBe(HOUR);
});

test.each<[Correction[], string]>([
  [[fix("exclude", 10)], "0=1 20=3"],
  [[fix("exclude", 0, { toMs: 10 * MINUTE })], "20=3"],
  [[fix("value", 10, { value: 2 })], "0=1 10=2! 20=3"],
  [[fix("value", 10, { value: 2 }), fix("exclude", 10)], "0=1 20=3"],
  [[fix("value", 10, { value: 2 }), fix("value", 10, { value: 4 }), fix("exclude", 20)], "0=1 10=4!"],
  [[fix("replaced", 20)], "0=1 10=90+0? 20=3"],
  [[fix("replaced", 70)], "0=1 10=90+0? 20=3"],
  [[fix("replaced", 71)], "0=1 10=90 20=3+0?"],
  [[fix("replaced", 81)], "0=1 10=90 20=3"],
])("the corrections of row %# change the readings", (corrections, wanted) => {
  expect(shown([raw(0, 1), raw(10, 90), raw(20, 3)], { corrections })).toBe(wanted);
});

test("a replacement is the largest step up to an hour later", () => {
  const corrections = [fix("replaced", 0)];
  expect(shown([raw(0, 1), raw(60, 2), raw(61, 7), raw(62, 99)], { corrections })).toBe(
    "0=1 60=2 61=7+0? 62=99",
  );
});

test("an exclusion within a roll-up takes its value, or all but the last if that is unknown", () => {
  const parts = [raw(50, 100), hour(1, [101, 999, 106])];
  expect(shown(parts, { corrections: [fix("exclude", 70, { original: 999 })] })).toBe(
    "50=100 85=101 110=106",
  );
  expect(shown(parts, { corrections: [fix("exclude", 70)] })).toBe("50=100 110=106");
});

test.each([
  [5, "0=9 10=2!+2 20=3"],
  [10, "0=9 10=2!+2 20=3"],
  [15, "0=9 10=2! 20=3+3"],
])("an entered reading takes over a reset at minute %i only if that came before it", (minute, wanted) => {
  expect(
    shown([raw(0, 9), raw(20, 3)], {
      resetsMs: [minute * MINUTE + 2000],
      corrections: [fix("value", 10, { value: 2 })],
    }),
  ).toBe(wanted);
});

/** Returns whether the last hour is opened. Those before it each rise by 6 from `from`. */
function isOpened(last: number[], facts: Facts = {}, from = 100): boolean {
  const hours = [...range(3).map((at) => hour(at, [from + 6 * at + 1, from + 6 * at + 6])), hour(3, last)];
  const partsOf = vi.fn((_: Summary) => undefined);
  const meter = new MeterHistory(
    { hoursFrom: () => hours, partsOf },
    { isCounter: true, resetsMs: [], corrections: [], ...facts },
  );
  finish(meter.read());
  expect([meter.parts, partsOf.mock.lastCall]).toEqual([hours, [hours[0]]]);
  return partsOf.mock.calls[0]?.[0] === hours[3];
}

test.each<[number[], Facts, boolean]>([
  [[118, 124], {}, false],
  [[117, 124], {}, true],
  [[117, 124], TOTAL, false],
  [[119, 125, 124], {}, true],
  [[119, 418], {}, false],
  [[119, 419], {}, true],
  [[0, 124], TOTAL, true],
  [[0, 0], TOTAL, false],
  [[119, 124], { resetsMs: [3 * HOUR - 2000] }, true],
  [[119, 124], { resetsMs: [3 * HOUR - 2001] }, false],
  [[119, 124], { resetsMs: [230 * MINUTE + 2000] }, true],
  [[119, 124], { resetsMs: [230 * MINUTE + 2001] }, false],
  [[119, 124], { corrections: [fix("exclude", 180)] }, true],
  [[119, 124], { corrections: [fix("exclude", 230)] }, true],
  [[119, 124], { corrections: [fix("exclude", 179), fix("exclude", 231)] }, false],
])("after 118, an hour with %j and the facts %j is opened: %s", (values, facts, wanted) => {
  expect(isOpened(values, facts)).toBe(wanted);
});

test("an hour in which a counter more than quadruples is opened", () => {
  expect([isOpened([20, 80], {}, 1), isOpened([20, 81], {}, 1), isOpened([20, 81], TOTAL, 1)]).toEqual([
    false,
    true,
    false,
  ]);
});

test("the readings around a time come from the finer history of a smooth hour", () => {
  const hours = [hour(0, [101, 106]), hour(1, [107, 112]), hour(2, [113, 118])];
  const partsOf = (whole: Summary) =>
    whole === hours[1] ? range(6).map((at) => raw(60 + 10 * at, 107 + at)) : undefined;
  const meter = new MeterHistory(
    { hoursFrom: () => hours, partsOf },
    { isCounter: true, resetsMs: [], corrections: [] },
  );
  finish(meter.read());
  const around = (minute: number) =>
    Object.values(finish(meter.readingsAround(minute * MINUTE)) ?? {}).map(({ value }) => value);
  expect([30, 55, 75, 80, 110, 150, 200].map(around)).toEqual([
    [],
    [106, 106, 107, 112],
    [106, 108, 109, 112],
    [106, 108, 109, 112],
    [106, 111, 112, 112],
    [],
    [],
  ]);
});
