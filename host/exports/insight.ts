/**
 * `tardigrade/insight`: forecasts, outlier detection and tuning by trials, for your own data. The guide is
 * docs/library/insight.md.
 */
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import { type Forecast, type ForecastOptions, forecastBy } from "../insight/forecast/forecast.ts";
import { modelsOf } from "../insight/forecast/models.ts";
import { loadForecastLibraries } from "../io/models/forecast-libraries.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export { evenSteps, type Timed } from "../insight/even-steps.ts";
export {
  type Crossing,
  crossing,
  type Forecast,
  type ForecastOptions,
} from "../insight/forecast/forecast.ts";
export { forestSource } from "../insight/outliers/forest-source.ts";
export {
  type ForestOptions,
  type IsolationForest,
  isolationForest,
} from "../insight/outliers/isolation-forest.ts";
export { oneClassSvm, type SvmOptions } from "../insight/outliers/one-class-svm.ts";
export type { OutlierModel, Point } from "../insight/outliers/points.ts";
export {
  type ChoiceKnob,
  type Knob,
  type KnobValue,
  type RangeKnob,
  type Trial,
  type Tuner,
  type TunerOptions,
  tuner,
} from "../insight/tuner.ts";

const FORECAST: Kinds<ForecastOptions> = {
  horizon: "number",
  season: "number",
  level: "number",
  floor: "number",
};

/**
 * Forecasts a series of at least 10 evenly spaced values. It computes on the calling thread for a few
 * seconds. Rejects with ARGUMENT.
 */
export async function forecast(values: readonly number[], options: ForecastOptions): Promise<Forecast> {
  checkOptions("forecast", options, FORECAST);
  return forecastBy(modelsOf(await loadForecastLibraries()), values, options);
}
