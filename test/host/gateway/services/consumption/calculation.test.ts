/** How a meter's increases are divided among periods, and what is said about each. */
import { expect, test } from "vitest";
import { finish } from "../../../../../host/core/steps.ts";
import { consumptionIn } from "../../../../../host/gateway/services/consumption/calculation.ts";
import type { MeterFacts } from "../../../../../host/gateway/services/consumption/meter-history.ts";
import {
  type Summaries,
  type Summary,
  summaryOfReading,
} from "../../../../../host/store/history/summaries.ts";
import { fake, range } from "../../../../support/small-fakes.ts";

const [MINUTE, HOUR] = [60_000, 3_600_000];
const START = Date.UTC(2026, 2, 1, 5);
const raw = ([minute = 0, value = 0]: number[]) =>
  summaryOfReading({ timeMs: START + minute * MINUTE, value });

/** Returns the consumption, with the last three of its 24 hours. */
function consumption(
  parts: Summary[],
  facts: Partial<MeterFacts> = {},
  partsOf: Summaries["partsOf"] = () => undefined,
) {
  const source = {
    reader: { hoursFrom: () => parts, partsOf },
    timeZone: "UTC",
    nowMs: START + 3 * HOUR - 1,
  };
  const query = { device: "d", metric: "m", by: "hour" } as const;
  const { periods, ...rest } = finish(
    consumptionIn(source, query, { name: "m", unit: "L", kind: "counter" }, facts),
  );
  return { ...rest, periods: periods.slice(-3).map(({ fromMs, toMs, name, ...period }) => period) };
}
/** The meter is read every ten minutes, and counts 1 each time. */
const steady = (valueAt = (at: number) => 1000 + at) => range(19).map((at) => raw([10 * at, valueAt(at)]));

test("a steady meter has plain periods", () => {
  expect(consumption(steady())).toEqual({
    device: "d",
    metric: "m",
    unit: "L",
    by: "hour",
    timeZone: "UTC",
    total: 18,
    periods: [{ amount: 6 }, { amount: 6 }, { amount: 6 }],
  });
});

test.each([
  [
    [
      [60, 1],
      [120, 2],
    ],
    [{}, { amount: 1 }, {}],
  ],
  [
    [
      [70, 1],
      [80, 2],
      [130, 7],
    ],
    [
      {},
      { amount: 5, isIncomplete: true, isEstimated: true },
      { amount: 1, isIncomplete: true, isEstimated: true },
    ],
  ],
  [
    [
      [0, 1],
      [50, 6],
      [70, 8],
      [180, 19],
    ],
    [{ amount: 6 }, { amount: 6, isEstimated: true }, { amount: 6, isEstimated: true }],
  ],
  [
    [
      [0, 1],
      [30, 101],
      [90, 102],
      [120, 152],
      [180, 352],
    ],
    [{ amount: 100.5 }, { amount: 50.5, isEstimated: true }, { amount: 200 }],
  ],
  [
    [
      [0, 0.1],
      [60, 0.3],
    ],
    [{ amount: 0.2 }, {}, {}],
  ],
])("the readings %j are divided by time", (readings, periods) => {
  expect(consumption(readings.map(raw)).periods).toEqual(periods);
});

test.each([
  [(at: number) => (at === 6 ? 0 : 1000 + at), { amount: 6, glitches: 1 }, [60, 0, "left out"]],
  [
    (at: number) => (at < 8 ? 1000 + at : 500 + at),
    { amount: 5, resets: 1, isIncomplete: true },
    [80, 508, "restart"],
  ],
  [
    (at: number) => (at < 8 ? 1000 : 1100) + at,
    { amount: 106, isUncertain: true },
    [80, 1108, "jump counted"],
  ],
  [(at: number) => (at < 8 ? 1000 + at : at - 7), { amount: 6, resets: 1 }, undefined],
] as const)("the fault of row %# is shown in its period only", (valueAt, period, doubt) => {
  const { periods, doubts } = consumption(steady(valueAt));
  expect(periods).toEqual([{ amount: 6 }, period, { amount: 6 }]);
  expect(doubts).toEqual(
    doubt && [{ timeMs: START + doubt[0] * MINUTE, value: doubt[1], verdict: doubt[2] }],
  );
});

test("a period with a correction says so, and a declared replacement is no doubt", () => {
  const at = { timeMs: START + HOUR, fromMs: START + HOUR, toMs: START + HOUR };
  const { periods, doubts } = consumption(
    steady((step) => (step < 6 ? 1000 : 500) + step),
    { corrections: [fake({ kind: "replaced", ...at })] },
  );
  expect(periods).toEqual([
    { amount: 5, isIncomplete: true },
    { amount: 6, resets: 1, isCorrected: true },
    { amount: 6 },
  ]);
  expect(doubts).toBeUndefined();
});

test("the finer history decides on which side of an edge an amount lies", () => {
  const [first, second] = [raw([65, 1012]), raw([115, 1013])];
  const hour: Summary = {
    ...second,
    resolution: "hour",
    fromMs: START + HOUR,
    toMs: START + 2 * HOUR,
    count: 2,
    min: 1012,
  };
  const { periods } = consumption(
    [raw([0, 1000]), raw([55, 1010]), hour, raw([120, 1014]), raw([180, 1020])],
    {},
    () => [first, second],
  );
  expect(periods).toEqual([{ amount: 11 }, { amount: 3 }, { amount: 6 }]);
});
