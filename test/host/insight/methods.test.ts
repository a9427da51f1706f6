// @module-tag slow
// @module-tag release
/** The methods of tardigrade/insight, on numbers whose truth is known. bench/insight/insight.ts has public series. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, test } from "vitest";
import {
  crossing,
  evenSteps,
  forecast,
  isolationForest,
  type Knob,
  oneClassSvm,
  tuner,
} from "../../../host/exports/insight.ts";
import { arima } from "../../../host/insight/forecast/arima.ts";
import { forecastBy } from "../../../host/insight/forecast/forecast.ts";
import { lstm } from "../../../host/insight/forecast/lstm.ts";
import { MODEL_NAMES } from "../../../host/insight/forecast/model.ts";
import { seasonalNaive } from "../../../host/insight/forecast/models.ts";
import { leadOf } from "../../../host/insight/lagged.ts";
import { dice, mean } from "../../../host/insight/numbers.ts";
import { IS_HUNT } from "../../support/tier.ts";

const unit = dice(5);
const normal = (): number => Math.sqrt(-2 * Math.log(1 - unit())) * Math.cos(2 * Math.PI * unit());
const series = (length: number, value: (at: number) => number) =>
  Array.from({ length }, (_, at) => value(at));

describe("forecasts", () => {
  test("every model is fitted, and those that follow trend and season beat repeating the past", async () => {
    const truth = (at: number) => 1e9 * (50 + 0.5 * at + 10 * Math.sin((at * Math.PI) / 3));
    const told = await forecast(
      series(60, (at) => truth(at) + 1e9 * normal()),
      { horizon: 6, season: 6 },
    );
    expect(told.errors.map(({ model }) => model).sort()).toEqual([...MODEL_NAMES].sort());
    expect(told.models).not.toContain("seasonal naive");
    expect(mean(told.values.map((value, at) => Math.abs(value - truth(60 + at))))).toBeLessThan(1.2e9);
  });

  test("ARIMA follows a trend with a season, and the decay of a walk's last step", () => {
    const truth = (at: number) => at + 10 * ([0, 3, 1, -2, 0] as const)[(at % 5) as 0];
    const noise = dice(9);
    const told = arima(
      series(100, (at) => truth(at) + noise() - 0.5),
      5,
      10,
    );
    expect(Math.max(...told.map((value, at) => Math.abs(value - truth(100 + at))))).toBeLessThan(0.6);
    let [step, walk] = [0, 0];
    const values = series(2000, (at) => {
      step = 0.7 * step + noise() - 0.5 + (at === 1999 ? 5 : 0);
      walk += step;
      return walk;
    });
    expect(((arima(values, 1, 1)[0] ?? 0) - walk) / step).toBeCloseTo(0.7, 1);
  });

  test("neither a forecast nor its interval goes below the floor", () => {
    const falling = series(40, (at) => 41 - at + (at % 3));
    const models = { ARIMA: arima };
    expect(Math.min(...forecastBy(models, falling, { horizon: 10 }).high)).toBeLessThan(0);
    const told = forecastBy(models, falling, { horizon: 10, floor: 0 });
    expect([told.low, told.values, told.high].map((edge) => Math.min(...edge))).toEqual([0, 0, 0]);
    expect(crossing(told, { below: 0 }).steps).toBeLessThan(6);
    expect(() => forecastBy(models, falling, { horizon: 1, floor: 10 })).toThrow("the floor of 10");
  });

  test("the LSTM learns a course that is no line in its inputs", () => {
    const pattern = [0, 1, 0, 3, 0, 1, 5];
    const told = lstm(
      series(210, (at) => pattern[at % 7] as number),
      1,
      4,
    );
    expect(mean(told.map((value, at) => Math.abs(value - (pattern[at] as number))))).toBeLessThan(0.3);
  });

  test.each([0.5, 0.8, 0.9])("intervals of %d hold about that, of noise and of a walk", (level) => {
    const held = series(400, (count) => {
      let walk = 0;
      const values = series(210, () => {
        walk = (count % 2) * walk + normal();
        return walk;
      });
      const { low, high } = forecastBy({ "seasonal naive": seasonalNaive }, values.slice(0, 200), {
        horizon: 10,
        level,
      });
      return mean(
        values
          .slice(200)
          .map((value, at) => +(value >= (low[at] as number) && value <= (high[at] as number))),
      );
    });
    expect(mean(held) - level).toSatisfy((off: number) => Math.abs(off) < 0.06);
  });

  test("luck in the back-test does not narrow the interval", () => {
    const guess = () => [3 * normal()];
    const models = Object.fromEntries(series(40, (at) => at).map((name) => [name, guess]));
    const held = series(400, () => {
      const { low, high } = forecastBy(models, series(40, normal), { horizon: 1 });
      const value = normal();
      return +(value >= (low[0] as number) && value <= (high[0] as number));
    });
    expect(mean(held)).toBeCloseTo(0.8, 1);
  });

  test("a model that throws or tells no number is left out", () => {
    const models = {
      ETS: () => [Number.NaN],
      ARIMA: (): number[] => JSON.parse(""),
      "seasonal naive": seasonalNaive,
    };
    expect(
      forecastBy(
        models,
        series(20, () => 3),
        { horizon: 1 },
      ),
    ).toMatchObject({ values: [3], low: [3], models: ["seasonal naive"] });
  });

  test("a limit is reached first by one edge, and last by the other", () => {
    const falling = { values: [9, 6, 3, 0], low: [8, 4, 0, -4], high: [10, 8, 6, 4] } as never;
    expect([crossing(falling, { below: 4 }), crossing(falling, { below: -1 })]).toEqual([
      { earliest: 2, steps: 3, latest: 4 },
      { earliest: 4 },
    ]);
  });

  test.each([
    [series(5, unit), { horizon: 1 }, "at least 10"],
    [[...series(20, unit), Number.NaN], { horizon: 1 }, "Value 20"],
    [series(20, unit), { horizon: 1e9 }, "horizon"],
    [series(20, unit), { horizon: 1, level: 80 }, "0.5 to 0.95"],
    [series(20, unit), { horizon: 1, seasons: 2 }, "did you mean season"],
  ])("what cannot be forecast is refused: %#", async (values, options, words) => {
    await expect(forecast(values, options)).rejects.toThrow(words);
  });

  test("gaps are bridged, and steps averaged", () => {
    const points = [
      [0, 1],
      [5, 3],
      [30, 8],
    ].map(([timeMs = 0, value = 0]) => ({ timeMs, value }));
    expect(evenSteps(points, 10)).toEqual([2, 4, 6, 8]);
    expect(() => evenSteps(points.toReversed(), 10)).toThrow("oldest first");
    expect(() => evenSteps(points, 1e-9)).toThrow("stepMs");
  });
});

describe.each([
  ["forest", isolationForest],
  ["support vectors", oneClassSvm],
] as const)("outliers by %s", (_, learn) => {
  const cloud = (count: number) =>
    Array.from({ length: count }, (_, at) => [normal() + 10 * (at % 2), 1000 * normal(), 7]);

  test("about the share of usual points is odd, and whatever lies apart", () => {
    const model = learn(cloud(1000), { share: 0.05 });
    expect(mean(cloud(2000).map((point) => +model.isOdd(point)))).toSatisfy(
      (share: number) => share > 0.025 && share < 0.08,
    );
    expect(
      [
        [0, 0, 7],
        [10, 0, 7],
        [25, 5000, 7],
        [-9, -6000, 7],
      ].map(model.isOdd),
    ).toEqual([false, false, true, true]);
    expect(model.score([25, 5000, 7])).toBeGreaterThan(model.score([1, 500, 7]));
  });

  test("with eight features, about 1 % of new points is odd, and so is one value that is far out", () => {
    const noise = dice(11);
    const points = (count: number) =>
      Array.from({ length: count }, () => series(8, () => noise() + noise() + noise()));
    const model = learn(points(1000));
    expect(mean(points(2000).map((point) => +model.isOdd(point)))).toSatisfy(
      (share: number) => share > 0.002 && share < 0.025,
    );
    expect(points(80).filter((point, at) => !model.isOdd(point.with(at % 8, at < 40 ? 500 : -500)))).toEqual(
      [],
    );
  });

  test("a feature that has never moved makes a point odd when it does", () => {
    const model = learn(Array.from({ length: 100 }, (_, at) => [at % 10, 0]));
    expect([model.isOdd([5, 0]), model.isOdd([5, 1e6])]).toEqual([false, true]);
    expect(learn(Array.from({ length: 20 }, () => [3])).isOdd([3])).toBe(false);
  });

  test("what are no points is refused", () => {
    expect(() => learn(cloud(3))).toThrow("at least 16");
    expect(() => learn([...cloud(20), [1, 2]])).toThrow("3 finite numbers");
    expect(() => learn(cloud(20)).isOdd([1, Number.NaN, 2])).toThrow("3 finite numbers");
  });
});

test("a lead is found in changes; two series that only rise have none", () => {
  const first = series(60, normal);
  expect(leadOf(first, [0, 0, 0, ...first.slice(0, -3).map((value) => -2 * value)], 8)).toMatchObject({
    steps: 3,
    correlation: expect.closeTo(-1, 1),
  });
  expect(
    Math.abs(
      leadOf(
        series(60, (at) => at + normal()),
        series(60, (at) => at + normal()),
        8,
      ).correlation,
    ),
  ).toBeLessThan(0.5);
});

describe("a tuner", () => {
  const knobs = [
    { name: "a", value: 50, min: 0, max: 100, isWhole: true },
    { name: "b", value: 1, min: 0, max: 1 },
  ];
  const run = (figure: (values: Readonly<Record<string, number>>, count: number) => number) => {
    const tuning = tuner({ knobs, better: "more" });
    for (let count = 0; !tuning.isDone; count += 1) {
      expect(
        Object.keys(tuning.kept).filter((name) => tuning.kept[name] !== tuning.values[name]).length,
      ).toBeLessThan(2);
      tuning.measure(figure(tuning.values, count));
    }
    return tuning.kept;
  };

  test("finds the best of two knobs, by one change at a time", () => {
    expect(
      run(({ a = 0, b = 0 }) => 100 - Math.abs(a - 88) - 60 * Math.abs(b - 0.25) + normal() / 2),
    ).toEqual({ a: expect.closeTo(88, -0.5), b: 0.25 });
  });

  test("finds the best strategy first, and then the number that is best for it", () => {
    const tuning = tuner({
      knobs: [knobs[0] as Knob, { name: "way", value: "slow", choices: ["bad", "slow", "best", "fair"] }],
      better: "more",
    });
    const trials: string[] = [];
    while (!tuning.isDone) {
      const { a, way } = tuning.values;
      const merit = ["bad", "slow", "fair", "best"].indexOf(`${way}`);
      const trial = tuning.measure(
        50 * merit - Math.abs(Number(a) - (way === "best" ? 25 : 75)) + normal() / 2,
      );
      if (trial?.knob === "way") trials.push(`${trial.from} ${trial.to} ${trial.isKept}`);
    }
    expect(trials).toEqual(["slow bad false", "slow best true", "best fair false"]);
    expect(tuning.kept).toEqual({ a: 25, way: "best" });
    expect(() =>
      tuner({ knobs: [{ name: "way", value: "x", choices: ["y", "z"] }], better: "more" }),
    ).toThrow("way is x, which is not one of its choices: y, z.");
  });

  test("takes neither noise nor a drift for merit", () => {
    expect([run(() => 100 + 5 * normal()), run((_, count) => 100 + count)]).toEqual([
      { a: 50, b: 1 },
      { a: 50, b: 1 },
    ]);
  });
});

test.runIf(IS_HUNT)("the example of the reference runs", async () => {
  const file = join(import.meta.dirname, "../../../docs/examples/insight/tank.ts");
  const { stdout } = await promisify(execFile)(process.execPath, ["--conditions=tardigrade-source", file]);
  expect(stdout).toBe("Refill in 3 days.\nfalse true\n");
});
