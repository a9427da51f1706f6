/** Anomaly detectors. Create them at the top level or in setup(), and use them in callbacks. */

import { CUSUM_BYTES, cusumInit, cusumReset, cusumUpdate } from "../../assembly/stats/cusum";
import { EWMA_BYTES, ewmaInit, ewmaMean, ewmaUpdate, ewmaZ } from "../../assembly/stats/ewma";
import { madBytes, madDeviation, madInit, madMedian, madUpdate } from "../../assembly/stats/mad";
import { announced } from "./announce";
import { FILTER, RETAINS, retainStruct } from "./retained";

/** Flags readings that are too many standard deviations from an exponentially weighted mean. */
export class Detector {
  private at: usize = heap.alloc(EWMA_BYTES);
  /** 0, or a negative error code if an option is out of range. */
  readonly status: i32;

  /**
   * `alpha` is the weight of a new reading (above 0, at most 1). A reading is flagged if it is more than `z`
   * standard deviations from the mean. `deviationMin` is the smallest standard deviation to assume, such as
   * the sensor's resolution. The first `warmup` readings are never flagged.
   */
  constructor(alpha: f32, z: f32, deviationMin: f32, warmup: u32) {
    this.status = announced(ewmaInit(this.at, alpha, z, deviationMin, warmup));
    if (RETAINS) this.at = retainStruct(FILTER, this.at, EWMA_BYTES);
  }
  /** Checks a reading and then learns from it. Returns true for an anomaly. */
  update(reading: f32): bool {
    return ewmaUpdate(this.at, reading) == 1;
  }
  get mean(): f32 {
    return ewmaMean(this.at);
  }
  /** How many standard deviations the last reading was from the mean of the readings before it. */
  get z(): f32 {
    return ewmaZ(this.at);
  }
}

/** Detects a lasting shift of the mean, even a small one (two-sided CUSUM). */
export class Cusum {
  private at: usize = heap.alloc(CUSUM_BYTES);
  readonly status: i32;

  /**
   * `target` is the expected mean. Set `slack` to half of the shift that you want to detect, and `threshold`
   * to about four or five standard deviations.
   */
  constructor(target: f32, slack: f32, threshold: f32) {
    this.status = announced(cusumInit(this.at, target, slack, threshold));
    if (RETAINS) this.at = retainStruct(FILTER, this.at, CUSUM_BYTES);
  }
  /**
   * Adds a reading. Returns 1 if the mean has risen, -1 if it has fallen, and otherwise 0. The detector
   * resets after each alarm.
   */
  update(reading: f32): i32 {
    return cusumUpdate(this.at, reading);
  }
  reset(): void {
    cusumReset(this.at);
  }
}

/**
 * Detects outliers by their distance from the median (Hampel identifier). It tolerates bad values in up to
 * half of the readings.
 */
export class Hampel {
  private at: usize;
  readonly status: i32;

  /**
   * `window` is the number of recent readings to use (3 to 255, at 8 bytes each). A reading is flagged if it
   * is more than `z` deviations from the median; 3.5 is usual. `deviationMin` is the smallest deviation to
   * assume.
   */
  constructor(window: u32, z: f32, deviationMin: f32) {
    this.at = heap.alloc(max<u32>(madBytes(window), 32));
    this.status = announced(madInit(this.at, window, z, deviationMin));
    if (RETAINS && this.status == 0) this.at = retainStruct(FILTER, this.at, madBytes(window));
  }
  /**
   * Checks a reading and then adds it to the window. Returns true for an outlier, but never before the window
   * is full.
   */
  update(reading: f32): bool {
    return this.status == 0 && madUpdate(this.at, reading) == 1;
  }
  get median(): f32 {
    return madMedian(this.at);
  }
  /** Median absolute deviation. */
  get deviation(): f32 {
    return madDeviation(this.at);
  }
}
