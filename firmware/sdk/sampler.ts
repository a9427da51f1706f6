/**
 * Trace samplers that make the same decisions on every machine. Pass the last 64 bits of a trace's id, in two
 * halves.
 */

import {
  ADAPTIVE_BYTES,
  RATE_BYTES,
  RATIO_BYTES,
  samplerAdaptive,
  samplerAdaptiveInit,
  samplerRate,
  samplerRateInit,
  samplerRatio,
  samplerRatioInit,
} from "../../assembly/trace/sampler";
import { announced } from "./announce";
import { durationUs } from "./duration";
import * as tardi from "./tardi";

/** Keeps a fixed share of all traces. Any sampler with a larger share keeps the same traces too. */
export class RatioSampler {
  private readonly at: usize = heap.alloc(RATIO_BYTES);
  /** 0, or a negative error code if an option is out of range. In that case no trace is kept. */
  readonly status: i32;

  /** `ratio` is the share to keep, from 0 to 1. */
  constructor(ratio: f64) {
    this.status = announced(samplerRatioInit(this.at, ratio));
  }
  sample(high: u32, low: u32): bool {
    return this.status == 0 && samplerRatio(this.at, high, low) == 1;
  }
}

/**
 * Keeps a share of the traces, but at most `limit` every `periodMs`. Use it for traces that start on this
 * device.
 */
export class RateSampler {
  private readonly at: usize = heap.alloc(RATE_BYTES);
  readonly status: i32;

  /** `periodMs` can be up to 4,294,967. `burst` is how many traces can be kept at once after a quiet time. */
  constructor(ratio: f64, limit: u32, periodMs: u32, burst: u32) {
    this.status = announced(samplerRateInit(this.at, ratio, limit, durationUs(periodMs), burst));
  }
  sample(high: u32, low: u32): bool {
    return this.status == 0 && samplerRate(this.at, high, low, tardi.now_us()) == 1;
  }
}

/**
 * Keeps about `target` traces every `periodMs`, whatever the traffic. It adjusts its share once a period, by
 * at most a factor of two.
 */
export class AdaptiveSampler {
  private readonly at: usize = heap.alloc(ADAPTIVE_BYTES);
  readonly status: i32;

  constructor(target: u32, periodMs: u32) {
    this.status = announced(samplerAdaptiveInit(this.at, target, <u64>periodMs * 1000, 1));
  }
  sample(high: u32, low: u32): bool {
    return this.status == 0 && samplerAdaptive(this.at, high, low, tardi.now_us()) == 1;
  }
}
