/**
 * tardigrade/stats: mergeable histograms, streaming statistics, and the same anomaly detectors that devices
 * run.
 *
 *     using latencies = histogram({ bits: 7 });
 *     latencies.record(1830);
 *     latencies.quantile(0.99);
 */
import {
  type AnomalyDetector,
  type AnomalyDetectorOptions,
  createAnomalyDetector,
} from "../core/anomaly-detector.ts";
import { type Core, openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import {
  type AnomalyMonitor,
  type AnomalyMonitorOptions,
  type Cusum,
  type CusumOptions,
  createAnomalyMonitor,
  createCusum,
  createHampel,
  createSeasonalBaseline,
  type Hampel,
  type HampelOptions,
  type SeasonalBaseline,
  type SeasonalOptions,
} from "../core/detectors.ts";
import {
  createQuantileEstimator,
  createSummary,
  type QuantileEstimator,
  type Summary,
} from "../core/estimators.ts";
import { createHistogram, type Histogram, type HistogramOptions, loadHistogram } from "../core/histogram.ts";

import { checkOptions, type Kinds } from "../core/policy/options.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { AnomalyDetector, AnomalyDetectorOptions } from "../core/anomaly-detector.ts";
export type {
  Alarm,
  AnomalyMonitor,
  AnomalyMonitorOptions,
  Cusum,
  CusumOptions,
  Hampel,
  HampelOptions,
  SeasonalBaseline,
  SeasonalOptions,
  Shift,
} from "../core/detectors.ts";
export type { QuantileEstimator, Summary } from "../core/estimators.ts";
export { HISTOGRAM_VALUE_MAX, type Histogram, type HistogramOptions } from "../core/histogram.ts";

let shared: Core | undefined;
/** One core for all of this entry point, so that its objects can be merged. */
function core(): Core {
  shared ??= openCore(readCoreBytes());
  return shared;
}

const HISTOGRAM: Kinds<HistogramOptions> = { bits: "number" };
const DETECTOR: Kinds<AnomalyDetectorOptions> = {
  alpha: "number",
  z: "number",
  deviationMin: "number",
  warmup: "number",
};
const CUSUM: Kinds<CusumOptions> = { target: "number", slack: "number", threshold: "number" };
const HAMPEL: Kinds<HampelOptions> = { window: "number", z: "number", deviationMin: "number" };
const SEASONAL: Kinds<SeasonalOptions> = {
  periodMs: "number",
  slots: "number",
  alpha: "number",
  z: "number",
  deviationMin: "number",
  warmupPeriods: "number",
};
const MONITOR: Kinds<AnomalyMonitorOptions> = { ...SEASONAL, holdMs: "number" };

/** Creates a histogram whose quantiles have a bounded error. Dispose of it (`using`) to free its memory. */
export function histogram(options?: HistogramOptions): Histogram {
  if (options !== undefined) checkOptions("histogram", options, HISTOGRAM);
  return createHistogram(core(), options);
}
/** Restores a histogram from the result of toBytes(). Throws ARGUMENT if the bytes are not a histogram. */
export function histogramFromBytes(bytes: Uint8Array): Histogram {
  return loadHistogram(core(), bytes);
}
/** Creates an estimator of one quantile that uses 96 bytes (the P² algorithm). Throws ARGUMENT. */
export function quantileEstimator(options: { readonly quantile: number }): QuantileEstimator {
  checkOptions("quantile", options, { quantile: "number" });
  return createQuantileEstimator(core(), options);
}
/** Creates a running mean and variance (Welford's algorithm). */
export function summary(): Summary {
  return createSummary(core());
}
/**
 * Creates a detector of readings that are many standard deviations from an exponentially weighted mean.
 * Throws ARGUMENT.
 */
export function anomalyDetector(options?: AnomalyDetectorOptions): AnomalyDetector {
  if (options !== undefined) checkOptions("anomaly-detector", options, DETECTOR);
  return createAnomalyDetector(core(), options);
}
/** Creates a detector of lasting shifts of the mean (CUSUM). Throws ARGUMENT. */
export function cusum(options: CusumOptions): Cusum {
  checkOptions("cusum", options, CUSUM);
  return createCusum(core(), options);
}
/** Creates a detector of readings that are far from the median of recent readings. Throws ARGUMENT. */
export function hampel(options?: HampelOptions): Hampel {
  if (options !== undefined) checkOptions("hampel", options, HAMPEL);
  return createHampel(core(), options);
}
/**
 * Creates a baseline that learns the usual value for each time of day, and flags readings far from it. Throws
 * ARGUMENT.
 */
export function seasonalBaseline(options?: SeasonalOptions): SeasonalBaseline {
  if (options !== undefined) checkOptions("seasonal-baseline", options, SEASONAL);
  return createSeasonalBaseline(core(), options);
}
/**
 * Creates a monitor of spikes and shifts in a sensor's readings. Its defaults suit most sensors. Throws
 * ARGUMENT.
 */
export function anomalyMonitor(options?: AnomalyMonitorOptions): AnomalyMonitor {
  if (options !== undefined) checkOptions("anomaly-monitor", options, MONITOR);
  return createAnomalyMonitor(core(), options);
}
