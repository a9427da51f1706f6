/**
 * Statistics of measurements. Create these objects at the top level or in setup(), and use them in callbacks.
 */

import { HISTOGRAM_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { MESSAGE_OVERSIZE } from "../../assembly/errors/codes.generated";
import {
  histogramBytes,
  histogramHighest,
  histogramInit,
  histogramLowest,
  histogramMean,
  histogramMerge,
  histogramQuantile,
  histogramRecord,
  histogramReset,
  histogramTotal,
} from "../../assembly/stats/histogram";
import { histogramForget, histogramWholeBytes, histogramWrite } from "../../assembly/stats/histogram-bytes";
import { P2_BYTES, p2Count, p2Init, p2Update, p2Value } from "../../assembly/stats/p2";
import {
  WELFORD_BYTES,
  welfordCount,
  welfordInit,
  welfordMean,
  welfordMerge,
  welfordUpdate,
  welfordVariance,
} from "../../assembly/stats/welford";
import { announced } from "./announce";
import * as tardi from "./tardi";

/**
 * The largest report: four messages, minus the bytes that each may leave unused at its end. A larger report
 * could push readings out of the outbox.
 */
const REPORT_BYTES_MAX: u32 = 4 * (HISTOGRAM_BYTES_MAX - 26);

/** A histogram of integers in fixed memory. Its quantiles are accurate to one part in 2^bits. */
export class Histogram {
  private readonly at: usize;
  readonly status: i32;

  /**
   * `bits` (1 to 10) sets the size and the error: 3 gives 992 bytes and 12.5 %, 5 gives 3,616 bytes and 3.1
   * %, and 7 gives 13,344 bytes and 0.8 %.
   */
  constructor(bits: u32) {
    // Where bits are out of range the status says so, and nothing is read of it.
    this.at = heap.alloc(<usize>max<u32>(histogramBytes(bits), 8));
    this.status = announced(histogramInit(this.at, bits));
  }
  record(value: u32, times: u32 = 1): void {
    if (this.status == 0) histogramRecord(this.at, value, times);
  }
  /** Adds the counts of another histogram. Returns 0, or -ARGUMENT if its `bits` differ. */
  merge(other: Histogram): i32 {
    if (this.status != 0) return this.status;
    return other.status == 0 ? histogramMerge(this.at, other.at) : other.status;
  }
  /** Returns a quantile that is given in thousandths: 500 is the median, and 990 is the 99th percentile. */
  quantile(thousandths: u32): u32 {
    return this.status == 0 ? histogramQuantile(this.at, thousandths) : 0;
  }
  get total(): u64 {
    return this.status == 0 ? histogramTotal(this.at) : 0;
  }
  get mean(): f64 {
    return this.status == 0 ? histogramMean(this.at) : 0;
  }
  /** The lowest recorded value, or 4,294,967,295 if nothing was recorded. */
  get lowest(): u32 {
    return this.status == 0 ? histogramLowest(this.at) : u32.MAX_VALUE;
  }
  get highest(): u32 {
    return this.status == 0 ? histogramHighest(this.at) : 0;
  }
  reset(): void {
    if (this.status == 0) histogramReset(this.at);
  }
  /**
   * Queues the histogram for `metric` in up to four messages, and empties it. Prefer Metric.report(), which
   * calls this. Returns how many older messages were dropped to make room, or a negative error code. If four
   * messages are not enough, it returns -MESSAGE_OVERSIZE and changes nothing.
   */
  send(metric: u32): i32 {
    if (this.status != 0) return this.status;
    if (histogramWholeBytes(this.at) > REPORT_BYTES_MAX) return -MESSAGE_OVERSIZE;
    const piece = memory.data(HISTOGRAM_BYTES_MAX);
    let dropped = 0;
    let length = histogramWrite(this.at, piece, HISTOGRAM_BYTES_MAX);
    while (length > 0) {
      const status = tardi.histogram(metric, piece, length);
      if (status < 0) return status;
      dropped += status;
      histogramForget(this.at);
      length = histogramWrite(this.at, piece, HISTOGRAM_BYTES_MAX);
    }
    return dropped;
  }
}

/**
 * Estimates one quantile in 96 bytes, with no guaranteed accuracy. It computes with doubles, so each value
 * costs a few thousand cycles on a chip without a floating-point unit.
 */
export class Quantile {
  private readonly at: usize = heap.alloc(P2_BYTES);
  readonly status: i32;

  /** `quantile` is between 0 and 1, such as 0.5 for the median. */
  constructor(quantile: f64) {
    this.status = announced(p2Init(this.at, quantile));
  }
  update(value: f64): void {
    if (this.status == 0) p2Update(this.at, value);
  }
  /** The estimate, or NaN before the first value. */
  get value(): f64 {
    return this.status == 0 ? p2Value(this.at) : NaN;
  }
  get count(): u64 {
    return this.status == 0 ? p2Count(this.at) : 0;
  }
}

/** Computes the mean and variance of all values so far, with doubles. */
export class Summary {
  private readonly at: usize = heap.alloc(WELFORD_BYTES);

  constructor() {
    welfordInit(this.at);
  }
  update(value: f64): void {
    welfordUpdate(this.at, value);
  }
  merge(other: Summary): void {
    welfordMerge(this.at, other.at);
  }
  reset(): void {
    welfordInit(this.at);
  }
  get count(): u64 {
    return welfordCount(this.at);
  }
  get mean(): f64 {
    return welfordMean(this.at);
  }
  /** The sample variance, or 0 if there are fewer than two values. */
  get variance(): f64 {
    return welfordVariance(this.at);
  }
}
