// @module-tag slow
/**
 * The device's detector on two industrial temperature series with labelled failures (Numenta Anomaly
 * Benchmark, MIT), streamed row by row as a sensor would be read: every row, from the first on, nothing
 * trimmed, with the defaults of apps and host. An alarm outside of the labelled windows is false, also where
 * a window ended an hour ago, also during warm-up.
 */
import { beforeEach, describe, expect, test } from "vitest";
import { judge, type LabelledSeries, labelledSeries, standardScore } from "../../bench/insight/nab.ts";
import { type AnomalyMonitorOptions, anomalyMonitor } from "../../host/exports/stats.ts";
import { dice } from "../../host/insight/numbers.ts";
import { publicData } from "../support/public-data.ts";

const data = publicData("nab");
const HOUR_MS = 3_600_000;

function alarmsOf(
  { timesMs, values }: Pick<LabelledSeries, "timesMs" | "values">,
  options: AnomalyMonitorOptions = {},
  shiftMs = 0,
): number[] {
  using monitor = anomalyMonitor(options);
  return [...values.keys()].filter(
    (row) => monitor.update(values[row] as number, (timesMs[row] as number) + shiftMs) !== undefined,
  );
}

describe("two series of the Numenta Anomaly Benchmark", () => {
  beforeEach(({ skip }) => skip(!data.isThere, data.advice));
  const verdicts = (options?: AnomalyMonitorOptions, shiftMs?: number) =>
    labelledSeries(data.path).map((series) => judge(series, alarmsOf(series, options, shiftMs)));

  test("with one set of parameters every window is found, and no seven days have more than one false alarm", () => {
    // 7,267 hourly rows of 47 weeks, and 22,695 rows at 5 minutes of 11 weeks.
    expect(verdicts()).toMatchObject([
      { windows: 2, found: 2, worstWeek: 1 },
      { windows: 4, found: 4, worstWeek: 0 },
    ]);
  });

  test("nearly so wherever the day's slots begin, and a step to either side of the options", () => {
    const others = [
      ...[7, 13, 20, 30, 45, 59].map((minutes) => verdicts({}, minutes * 60_000)),
      ...[{ alpha: 0.1 }, { alpha: 0.15 }, { z: 3 }, { z: 6 }, { holdMs: 48 * HOUR_MS }].map((one) =>
        verdicts(one),
      ),
    ];
    expect(others.flat().filter(({ found, windows, worstWeek }) => found < windows || worstWeek > 2)).toEqual(
      [],
    );
  });
});

describe("only news is an alarm", () => {
  const hourly = (days: number, value: (hour: number, noise: number) => number) => {
    const unit = dice(1);
    const hours = Array.from({ length: 24 * days }, (_, hour) => hour);
    return { timesMs: hours.map((hour) => hour * HOUR_MS), values: hours.map((hour) => value(hour, unit())) };
  };

  test("among daily spikes, only the first and a larger one are reported", () => {
    const spikes: Record<number, number> = { 130: 3, 155: 3, 180: 3, 205: 3, 230: 3, 255: 7 };
    expect(alarmsOf(hourly(14, (hour, noise) => spikes[hour] ?? noise))).toEqual([130, 255]);
  });

  test.each([
    { everyHours: 37, size: 4 },
    { everyHours: 74, size: 4 },
    { everyHours: 170, size: 4 },
    { everyHours: 25, size: 60 },
  ])("a fault that repeats is reported each time: %j", ({ everyHours, size }) => {
    const faults = Array.from({ length: 12 }, (_, count) => 336 + count * everyHours);
    const series = hourly(100, (hour, noise) => noise + (faults.includes(hour) ? size : 0));
    expect(alarmsOf(series)).toEqual(faults);
  });

  test("a sensor that was cut off does not deafen it", () => {
    const series = hourly(30, (hour, noise) =>
      hour === 130 || hour === 131 ? -127 : hour === 700 ? 60 : noise,
    );
    expect(alarmsOf(series)).toEqual([130, 700]);
  });

  test("a step is a spike, and then a shift that is told once", () => {
    const alarms = alarmsOf(hourly(30, (hour, noise) => noise + (hour >= 240 ? 5 : 0)));
    expect(alarms.map((hour) => Math.floor(hour / 24))).toEqual([10, 11]);
  });
});

test("the scorer gives what the benchmark's profile says", () => {
  const rows = Array.from({ length: 1000 }, (_, row) => row);
  const series = { name: "", timesMs: rows, values: rows, windows: [[400, 499]] as const };
  const scores = [[], [400], [400, 450], [499], [200, 400], [100, 400], [400, 501]].map((alarms) =>
    Number(standardScore([judge(series, alarms)]).toFixed(1)),
  );
  expect(scores).toEqual([0, 100, 100, 51.3, 94.5, 100, 99.7]);
});
