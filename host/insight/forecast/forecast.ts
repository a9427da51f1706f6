/**
 * A forecast by back-test: every model forecasts the last stretches of the series from what came before each,
 * and the mean of those that erred least goes on. The interval is made of such errors, cross-validated, not
 * of a model's belief in itself.
 */
import { checkOptions } from "../../core/policy/options.ts";
import { argument } from "../../core/policy/policy.ts";
import { mean, quantile } from "../numbers.ts";
import type { Model, ModelName, Models } from "./model.ts";
import { seasonOf } from "./season.ts";

export interface ForecastOptions {
  /** How many steps to forecast, from 1 to 1,000. */
  readonly horizon: number;
  /**
   * The number of steps after which the series repeats, such as 24 for hourly values, or 1 for none. By
   * default it is the cycle that the values show at least twice, if that makes the back-test better.
   */
  readonly season?: number;
  /** The fraction of future values that the interval should contain, from 0.5 to 0.95. The default is 0.8. */
  readonly level?: number;
  /**
   * The lowest possible value, such as 0 for a volume or a count. Neither the forecast nor its interval goes
   * below it. By default there is none.
   */
  readonly floor?: number;
}

export interface Forecast {
  readonly values: readonly number[];
  readonly low: readonly number[];
  readonly high: readonly number[];
  readonly level: number;
  /** The models of which the forecast is the mean. */
  readonly models: readonly ModelName[];
  /**
   * The mean absolute error in the back-test: of the forecast, and of each model that could be fitted, best
   * first.
   */
  readonly error: number;
  readonly errors: readonly { readonly model: ModelName; readonly error: number }[];
  /** How many steps ahead the back-test looked. Beyond that, the interval is extrapolated and untested. */
  readonly tested: number;
  /** The season that was found, if none was given. */
  readonly season?: number;
}

export const VALUES_MIN = 10;
/** Older values are not looked at, unless three seasons need them. */
const VALUES_FITTED = 500;
const SIZE_MAX = 1000;
const FOLDS = 10;
/** A model takes part in the mean when its error is within so many times the least. */
const NEAR_BEST = 1.25;
const CHOSEN_MAX = 3;

interface Trial {
  readonly model: ModelName;
  /** By fold and step. */
  readonly errors: readonly (readonly number[])[];
  readonly error: number;
}

export function forecastBy(models: Models, values: readonly number[], options: ForecastOptions): Forecast {
  const { horizon, season = 1, level = 0.8, floor = Number.NEGATIVE_INFINITY } = options;
  const settings = { horizon, season, level, floor };
  check(values, settings);
  const plain = forecastWith(models, values, settings);
  const found = options.season === undefined ? seasonOf(values, SIZE_MAX) : undefined;
  if (found === undefined) return plain;
  const seasonal = forecastWith(models, values, { ...settings, season: found });
  return seasonal.error < plain.error ? { ...seasonal, season: found } : plain;
}

function forecastWith(
  models: Models,
  values: readonly number[],
  { horizon, season, level, floor }: Required<ForecastOptions>,
): Forecast {
  const tested = Math.min(horizon, Math.floor(values.length / 4));
  const stride = Math.min(tested, Math.ceil(values.length / 2 / FOLDS));
  const origins = Array.from({ length: FOLDS }, (_, fold) => values.length - tested - fold * stride).filter(
    (origin) => origin >= values.length / 3,
  );
  const tell = (model: Model | undefined, origin: number, steps: number): readonly number[] => {
    const past = values.slice(Math.max(0, origin - Math.max(VALUES_FITTED, 3 * season)), origin);
    try {
      return model?.(past, season, steps) ?? [];
    } catch {
      return [];
    }
  };
  const trials = (Object.keys(models) as ModelName[])
    .map((model): Trial => {
      const errors = origins.map((origin) => {
        const told = tell(models[model], origin, tested);
        return values.slice(origin, origin + tested).map((value, at) => value - (told[at] ?? Number.NaN));
      });
      return { model, errors, error: mean(errors.flat().map(Math.abs)) };
    })
    .filter(({ error }) => Number.isFinite(error))
    .sort((a, b) => a.error - b.error);
  const chosen: (Trial & { readonly told: readonly number[] })[] = [];
  for (const trial of trials) {
    if (chosen.length === CHOSEN_MAX || trial.error > NEAR_BEST * (chosen[0] ?? trial).error) break;
    const told = tell(models[trial.model], values.length, horizon);
    if (told.length === horizon && told.every(Number.isFinite)) chosen.push({ ...trial, told });
  }
  if (chosen.length === 0) throw argument("forecast", "These values are too large to compute with.");
  const blend = (of: (one: (typeof chosen)[0]) => number | undefined): number =>
    mean(chosen.map((one) => of(one) as number));
  const errors = origins.map((_, fold) =>
    Array.from({ length: tested }, (_, at) => blend((one) => one.errors[fold]?.[at])),
  );
  const told = Array.from({ length: horizon }, (_, at) => blend((one) => one.told[at]));
  const widthAt = widths(unseenErrors(trials), level, (origins.length * stride) / tested);
  return {
    values: told.map((value) => Math.max(floor, value)),
    level,
    tested,
    models: chosen.map(({ model }) => model),
    low: told.map((value, at) => Math.max(floor, value - widthAt(at))),
    high: told.map((value, at) => Math.max(floor, value + widthAt(at))),
    error: mean(errors.flat().map(Math.abs)),
    errors: trials.map(({ model, error }) => ({ model, error })),
  };
}

/**
 * Who is chosen for its errors errs more afterwards. So each fold gets the errors of the models that the
 * other folds choose (cross-validation).
 */
function unseenErrors(trials: readonly Trial[]): number[][] {
  return (trials[0]?.errors ?? []).map((steps, fold) => {
    const ranked = trials
      .map(({ errors }) => ({
        own: errors[fold],
        error: mean(errors.toSpliced(fold, 1).flat().map(Math.abs)),
      }))
      .sort((a, b) => a.error - b.error);
    const least = ranked[0]?.error ?? 0;
    const chosen = ranked.slice(0, CHOSEN_MAX).filter(({ error }) => error <= NEAR_BEST * least);
    return steps.map((_, at) => mean(chosen.map(({ own }) => own?.[at] as number)));
  });
}

/**
 * Errors grow as a power of the step, between not at all and in proportion; that is fitted, so that all steps
 * inform one quantile. Errors of one fold go together, so the quantile is corrected for the count of
 * independent folds, as conformal prediction does for its sample.
 */
function widths(
  errors: readonly (readonly number[])[],
  level: number,
  folds: number,
): (at: number) => number {
  const sizes = errors.map((fold) => fold.map(Math.abs));
  const steps = sizes[0]?.length ?? 1;
  const half = Math.floor(steps / 2);
  const size = (from: number, to: number): number => mean(sizes.flatMap((fold) => fold.slice(from, to)));
  const slope = Math.log(size(half, steps) / size(0, half)) / Math.log((half + 1 + steps) / (half + 1));
  const power = Math.min(1, Math.max(0, slope || 0));
  const scores = sizes.flatMap((fold) => fold.map((error, at) => error / (at + 1) ** power));
  const width = quantile(scores, Math.min(level * (1 + 0.5 / folds), (1 + level) / 2));
  // Beyond what was tested a wrong trend is what errs, and that in proportion.
  return (at) => width * Math.min(at + 1, steps) ** power * Math.max(1, (at + 1) / steps);
}

function check(
  values: readonly number[],
  { horizon, season, level, floor }: Required<ForecastOptions>,
): void {
  const fail = (text: string): never => {
    throw argument("forecast", text);
  };
  if (!Array.isArray(values) || values.length < VALUES_MIN)
    fail(`A forecast needs an array of at least ${VALUES_MIN} values.`);
  const hole = values.findIndex((value) => !Number.isFinite(value));
  if (hole >= 0)
    fail(`Value ${hole} is not a finite number; fill gaps first, since the values must be evenly spaced.`);
  const below = values.findIndex((value) => !(value >= floor));
  if (below >= 0) fail(`Value ${below} is ${values[below]}, which is not at or above the floor of ${floor}.`);
  for (const [name, size] of Object.entries({ horizon, season }))
    if (!Number.isInteger(size) || size < 1 || size > SIZE_MAX)
      fail(`${name} must be a whole number from 1 to ${SIZE_MAX}, not ${size}.`);
  if (!(level >= 0.5 && level <= 0.95)) fail(`level must be from 0.5 to 0.95, not ${level}.`);
}

export interface Crossing {
  /** The steps until the forecast reaches the limit. It is absent if that is beyond the horizon. */
  readonly steps?: number;
  /** The steps until each edge of the interval reaches the limit. */
  readonly earliest?: number;
  readonly latest?: number;
}

/** Returns when a forecast rises to `above` or falls to `below`. */
export function crossing(
  forecast: Forecast,
  limit: { readonly above?: number; readonly below?: number },
): Crossing {
  checkOptions("forecast", limit, { above: "number", below: "number" });
  const { above = Number.POSITIVE_INFINITY, below = Number.NEGATIVE_INFINITY } = limit;
  const first = (rising: readonly number[], falling: readonly number[]): number =>
    rising.findIndex((value, at) => value >= above || (falling[at] as number) <= below) + 1;
  const { values, low, high } = forecast;
  const [steps, earliest, latest] = [first(values, values), first(high, low), first(low, high)];
  return { ...(steps > 0 && { steps }), ...(earliest > 0 && { earliest }), ...(latest > 0 && { latest }) };
}
