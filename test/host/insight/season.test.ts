/** The season that a forecast finds by itself. Only the cheapest model takes part. */
import { expect, test } from "vitest";
import { crossing, forecastBy } from "../../../host/insight/forecast/forecast.ts";
import { seasonalNaive } from "../../../host/insight/forecast/models.ts";
import { seasonOf } from "../../../host/insight/forecast/season.ts";
import { dice } from "../../../host/insight/numbers.ts";

const noise = dice(1);
const series = (length: number, value: (at: number) => number) =>
  Array.from({ length }, (_, at) => value(at));
const models = { "seasonal naive": seasonalNaive };

test("a tank that is refilled each week is forecast to fall again, without a given season", () => {
  const litres = series(3 * 168 + 80, (hour) => 1000 - 5.4 * (hour % 168) + noise());
  const ahead = forecastBy(models, litres, { horizon: 200 });
  expect([ahead.season, crossing(ahead, { below: 200 }).steps]).toEqual([168, 70]);
  expect(crossing(forecastBy(models, litres, { horizon: 200, season: 1 }), { below: 200 }).steps).toBe(
    undefined,
  );
});

test("a cycle is found under a trend, and none in noise, in a line or in a constant", () => {
  const wave = series(200, (at) => 3 * at + 10 * Math.sin((at * Math.PI) / 12) + noise());
  const others = [series(200, noise), series(200, (at) => 2 * at), series(200, () => 5)];
  expect([wave, ...others].map((values) => seasonOf(values, 1000))).toEqual([
    24,
    undefined,
    undefined,
    undefined,
  ]);
  expect(seasonOf(wave, 20)).toBeUndefined();
});

test("a cycle that makes the back-test worse is not used", () => {
  const saw = series(60, (at) => at % 10);
  const misled = (_: unknown, season: number, steps: number) => series(steps, () => 5 * season);
  expect(seasonOf(saw, 1000)).toBe(10);
  expect(forecastBy({ drift: misled }, saw, { horizon: 1 })).toMatchObject({ values: [5] });
});
