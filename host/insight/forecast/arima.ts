/**
 * Two ARIMA models of Box and Jenkins: the "airline" model (0,1,1)(0,1,1) for a series with a season, and
 * (1,1,1) with a drift for the others. Each has two coefficients, which minimise the sum of the squared
 * one-step errors (conditional least squares).
 */
import { mean } from "../numbers.ts";
import type { Model } from "./model.ts";

/** Coefficients of 1 or more would let errors grow without a limit. */
const COEFFICIENT_MAX = 0.98;
const GRID = [-0.9, -0.6, -0.3, 0, 0.3, 0.6, 0.9];
const STEP_MIN = 0.001;
const DIRECTIONS = [-1, 0, 1].flatMap((first) => [-1, 0, 1].map((second) => [first, second] as const));

type Pair = readonly [number, number];
/** Predicts the differenced series at an index, from its earlier values and errors. */
type Predictor = (
  coefficients: Pair,
  changes: readonly number[],
  errors: readonly number[],
  at: number,
) => number;

export const arima: Model = (values, season, horizon) => {
  const steps = differences(values, 1);
  if (season > 1 && values.length > 4 * season) {
    const airline: Predictor = ([near, far], _, errors, at) =>
      near * before(errors, at - 1) +
      far * before(errors, at - season) +
      near * far * before(errors, at - season - 1);
    return continued(
      values,
      1,
      continued(steps, season, predict(differences(steps, season), airline, horizon)),
    );
  }
  const drift = mean(steps);
  const mixed: Predictor = ([carried, smoothed], changes, errors, at) =>
    carried * before(changes, at - 1) + smoothed * before(errors, at - 1);
  const changes = predict(
    steps.map((step) => step - drift),
    mixed,
    horizon,
  );
  return continued(
    values,
    1,
    changes.map((change) => change + drift),
  );
};

function predict(known: readonly number[], predictor: Predictor, horizon: number): number[] {
  const errorsOf = (coefficients: Pair): number[] => {
    const errors: number[] = [];
    for (let at = 0; at < known.length; at += 1)
      errors.push((known[at] as number) - predictor(coefficients, known, errors, at));
    return errors;
  };
  const best = minimum((coefficients) =>
    errorsOf(coefficients).reduce((sum, error) => sum + error * error, 0),
  );
  const [changes, errors] = [[...known], errorsOf(best)];
  for (let count = 0; count < horizon; count += 1)
    changes.push(predictor(best, changes, errors, changes.length));
  return changes.slice(known.length);
}

/** Searches a grid, and then ever closer around the best point, because there can be several valleys. */
function minimum(costOf: (coefficients: Pair) => number): Pair {
  let best: Pair = [0, 0];
  let least = costOf(best);
  const improves = (candidate: Pair): boolean => {
    const cost = candidate.every((one) => Math.abs(one) <= COEFFICIENT_MAX) ? costOf(candidate) : least;
    if (!(cost < least)) return false;
    [best, least] = [candidate, cost];
    return true;
  };
  for (const first of GRID) for (const second of GRID) improves([first, second]);
  for (let step = 0.15; step >= STEP_MIN;)
    if (!DIRECTIONS.some(([first, second]) => improves([best[0] + first * step, best[1] + second * step])))
      step /= 2;
  return best;
}

/** Values before the start of a series and errors of the future are taken as 0. */
function before(series: readonly number[], at: number): number {
  return at >= 0 && at < series.length ? (series[at] as number) : 0;
}

function differences(values: readonly number[], lag: number): number[] {
  return values.slice(lag).map((value, at) => value - (values[at] as number));
}

/** Undoes `differences` for changes that follow the known values. */
function continued(known: readonly number[], lag: number, changes: readonly number[]): number[] {
  const all = [...known];
  for (const change of changes) all.push((all.at(-lag) as number) + change);
  return all.slice(known.length);
}
