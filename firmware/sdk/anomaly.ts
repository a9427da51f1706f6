/**
 * Seasonal anomaly detection. Create these objects at the top level or in setup(), and use them in callbacks.
 */

import {
  ANOMALY_ALPHA,
  ANOMALY_WARMUP,
  ANOMALY_Z,
  anomalyBaseline,
  anomalyBytes,
  anomalyInit,
  anomalyUpdate,
} from "../../assembly/stats/anomaly";
import {
  seasonalBytes,
  seasonalDeviation,
  seasonalInit,
  seasonalIsWarm,
  seasonalMean,
  seasonalUpdate,
  seasonalZ,
} from "../../assembly/stats/seasonal";
import { announced } from "./announce";
import { lastingUs, RETAINS, retainStruct, TIMED_FILTER } from "./retained";
import * as tardi from "./tardi";

export { FALLEN, RISEN, SPIKE } from "../../assembly/stats/anomaly";

const DAY_MS: u32 = 86_400_000;

/** A struct's memory; where options are out of range the status says so, and nothing is read of it. */
function room(bytes: u32): usize {
  return heap.alloc(<usize>max<u32>(bytes, 128));
}

/** Time since the first reading: boards take different times to start, and their slots shall begin alike. */
class Since {
  private firstUs: u64 = u64.MAX_VALUE;

  get nowUs(): u64 {
    if (RETAINS) return lastingUs();
    const nowUs = tardi.now_us();
    if (this.firstUs == u64.MAX_VALUE) this.firstUs = nowUs;
    return nowUs - this.firstUs;
  }
}

/**
 * Learns a sensor's daily pattern, and then reports readings that are far from it and lasting shifts of the
 * mean. The only option that it needs is the sensor's resolution.
 */
export class AnomalyMonitor {
  private at: usize;
  private readonly since: Since = new Since();
  /** 0, or a negative error code if an option is out of range. */
  readonly status: i32;

  /**
   * `deviationMin` is the smallest standard deviation to assume, such as the sensor's resolution. `periodMs`
   * is the time after which the pattern repeats, such as a day or a week. `slots` is the number of parts into
   * which the period is divided (1 to 1,024, at 9 bytes each). Nothing is reported during the first three
   * periods.
   */
  constructor(deviationMin: f32 = 0, periodMs: u32 = DAY_MS, slots: u32 = 24) {
    this.at = room(anomalyBytes(slots));
    const periodUs = <u64>periodMs * 1000;
    this.status = announced(
      anomalyInit(
        this.at,
        periodUs,
        slots,
        ANOMALY_ALPHA,
        ANOMALY_Z,
        deviationMin,
        ANOMALY_WARMUP,
        <u64>DAY_MS * 1000,
      ),
    );
    if (RETAINS && this.status == 0) this.at = retainStruct(TIMED_FILTER, this.at, anomalyBytes(slots));
  }
  /**
   * Checks a reading and then learns from it. Returns SPIKE, RISEN or FALLEN when an alarm begins, which
   * happens at most once a day. Otherwise it returns 0, or a negative error code.
   */
  update(reading: f32): i32 {
    return this.status == 0 ? anomalyUpdate(this.at, this.since.nowUs, reading) : this.status;
  }
  /** The usual value for the current part of the period. */
  get expected(): f32 {
    return this.status == 0 ? seasonalMean(anomalyBaseline(this.at)) : 0;
  }
  /** How many standard deviations the last reading was above (positive) or below (negative) `expected`. */
  get z(): f32 {
    return this.status == 0 ? seasonalZ(anomalyBaseline(this.at)) : 0;
  }
  get isWarm(): bool {
    return this.status == 0 && seasonalIsWarm(anomalyBaseline(this.at));
  }
}

/** Learns the usual value for each time of the day or week, and how much readings usually deviate from it. */
export class Seasonal {
  private at: usize;
  private readonly since: Since = new Since();
  readonly status: i32;

  /**
   * `alpha` is the weight of the newest period. A reading is flagged if it is more than `z` standard
   * deviations from the usual value. Nothing is flagged during the first `warmup` periods.
   */
  constructor(periodMs: u32, slots: u32, alpha: f32, z: f32, deviationMin: f32, warmup: u32) {
    this.at = room(seasonalBytes(slots));
    this.status = announced(
      seasonalInit(this.at, <u64>periodMs * 1000, slots, alpha, z, deviationMin, warmup),
    );
    if (RETAINS && this.status == 0) this.at = retainStruct(TIMED_FILTER, this.at, seasonalBytes(slots));
  }
  /**
   * Checks a reading and then learns from it. Returns true if the reading is too far from the usual value.
   */
  update(reading: f32): bool {
    return this.status == 0 && seasonalUpdate(this.at, this.since.nowUs, reading) == 1;
  }
  get expected(): f32 {
    return this.status == 0 ? seasonalMean(this.at) : 0;
  }
  get deviation(): f32 {
    return this.status == 0 ? seasonalDeviation(this.at) : 0;
  }
  get z(): f32 {
    return this.status == 0 ? seasonalZ(this.at) : 0;
  }
}
