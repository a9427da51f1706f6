/** Anomaly flags by the core's exponentially weighted mean and variance; see assembly/stats/ewma.ts. */
import { type Core, checkHandle } from "./core.ts";
import { heldFor } from "./forgotten.ts";

export interface AnomalyDetectorOptions {
  /** Weight of a new reading, above 0 and at most 1. Default 0.1. */
  readonly alpha?: number;
  /** How many standard deviations from the mean make a reading an anomaly. Default 4. */
  readonly z?: number;
  /** The smallest deviation to assume, such as the sensor's resolution. Default 0. */
  readonly deviationMin?: number;
  /** How many readings are learnt before any is flagged. Default 20. */
  readonly warmup?: number;
}

export interface AnomalyDetector extends Disposable {
  /** Checks and learns a reading. Returns true for an anomaly. A reading that is not finite is ignored. */
  update(reading: number): boolean;
  mean(): number;
  variance(): number;
  /** Returns how many standard deviations the last reading was from the mean. */
  z(): number;
}

export function createAnomalyDetector(core: Core, options: AnomalyDetectorOptions = {}): AnomalyDetector {
  const { raw } = core;
  const { alpha = 0.1, z = 4, deviationMin = 0, warmup = 20 } = options;
  const handle = checkHandle(
    raw.ewmaCreate(alpha, z, deviationMin, warmup),
    "An anomaly detector needs 0 < alpha <= 1, z above 0 and deviationMin of at least 0.",
  );
  const own = { handle };
  return {
    update: (reading) => raw.ewmaUpdate(own.handle, reading) === 1,
    mean: () => raw.ewmaMean(own.handle),
    variance: () => raw.ewmaVariance(own.handle),
    z: () => raw.ewmaZ(own.handle),
    [Symbol.dispose]: heldFor(own, core, { handles: { ewmaFree: handle } }),
  };
}
