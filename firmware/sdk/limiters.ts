/** Rate limiters. Create them at the top level or in setup(), and use them in callbacks. */

import { ARGUMENT } from "../../assembly/errors/codes.generated";
import { GCRA_BYTES, gcraInit, gcraReserve, gcraTake, gcraWaitUs } from "../../assembly/resilience/gcra";
import { LOG_BYTES, LOG_LIMIT_MAX, logInit, logTake, logWaitUs } from "../../assembly/resilience/sliding-log";
import { BUCKET_BYTES, bucketInit, bucketTake, bucketWaitUs } from "../../assembly/resilience/token-bucket";
import {
  fixedTake,
  fixedWaitUs,
  slidingTake,
  slidingWaitUs,
  WINDOW_BYTES,
  windowInit,
} from "../../assembly/resilience/window";
import { announced } from "./announce";
import { durationUs } from "./duration";
import * as tardi from "./tardi";

/**
 * A rate limiter that grants `limit` tokens every `periodMs`. Up to `burst` unused tokens are saved for
 * later.
 */
export class TokenBucket {
  private readonly at: usize = heap.alloc(BUCKET_BYTES);
  readonly status: i32;

  constructor(limit: u32, periodMs: u32, burst: u32) {
    this.status = announced(bucketInit(this.at, limit, durationUs(periodMs), burst, tardi.now_us()));
  }
  take(tokens: u32 = 1): bool {
    return bucketTake(this.at, tokens, tardi.now_us()) == 0;
  }
  /** Returns the microseconds until `tokens` tokens can be taken. */
  waitUs(tokens: u32 = 1): u64 {
    return bucketWaitUs(this.at, tokens, tardi.now_us());
  }
}

/**
 * A rate limiter that decides like a TokenBucket, and can also queue calls: `reserveUs` returns how long a
 * call must wait for its turn.
 */
export class Gcra {
  private readonly at: usize = heap.alloc(GCRA_BYTES);
  readonly status: i32;

  constructor(limit: u32, periodMs: u32, burst: u32) {
    this.status = announced(gcraInit(this.at, limit, durationUs(periodMs), burst));
  }
  take(tokens: u32 = 1): bool {
    return gcraTake(this.at, tokens, tardi.now_us()) == 0;
  }
  /**
   * Reserves a turn. Returns the microseconds to wait for it, or a negative error code if the queue is full.
   */
  reserveUs(tokens: u32 = 1): i64 {
    return gcraReserve(this.at, tokens, tardi.now_us());
  }
  /** Returns the microseconds until `tokens` tokens can be taken. */
  waitUs(tokens: u32 = 1): u64 {
    return gcraWaitUs(this.at, tokens, tardi.now_us());
  }
}

/**
 * A cheap rate limiter that grants `limit` tokens in each fixed period. Up to twice as many can pass around
 * the boundary between two periods.
 */
export class FixedWindow {
  private readonly at: usize = heap.alloc(WINDOW_BYTES);
  readonly status: i32;

  constructor(limit: u32, periodMs: u32) {
    this.status = announced(windowInit(this.at, limit, durationUs(periodMs), tardi.now_us()));
  }
  take(tokens: u32 = 1): bool {
    return fixedTake(this.at, tokens, tardi.now_us()) == 0;
  }
  /** Returns the microseconds until `tokens` tokens can be taken. */
  waitUs(tokens: u32 = 1): u64 {
    return fixedWaitUs(this.at, tokens, tardi.now_us());
  }
}

/**
 * A rate limiter that grants about `limit` tokens in any period. It estimates the count from the current
 * window and the previous one.
 */
export class SlidingCounter {
  private readonly at: usize = heap.alloc(WINDOW_BYTES);
  readonly status: i32;

  constructor(limit: u32, periodMs: u32) {
    this.status = announced(windowInit(this.at, limit, durationUs(periodMs), tardi.now_us()));
  }
  take(tokens: u32 = 1): bool {
    return slidingTake(this.at, tokens, tardi.now_us()) == 0;
  }
  /** Returns the microseconds until `tokens` tokens can be taken. */
  waitUs(tokens: u32 = 1): u64 {
    return slidingWaitUs(this.at, tokens, tardi.now_us());
  }
}

/** An exact rate limiter that grants at most `limit` tokens in any period. It uses 8 bytes for each token. */
export class SlidingLog {
  private readonly at: usize = heap.alloc(LOG_BYTES);
  readonly status: i32;

  constructor(limit: u32, periodMs: u32) {
    this.status = announced(
      limit > LOG_LIMIT_MAX
        ? -ARGUMENT
        : logInit(this.at, limit, durationUs(periodMs), heap.alloc(<usize>limit * 8)),
    );
  }
  take(tokens: u32 = 1): bool {
    return logTake(this.at, tokens, tardi.now_us()) == 0;
  }
  /** Returns the microseconds until `tokens` tokens can be taken. */
  waitUs(tokens: u32 = 1): u64 {
    return logWaitUs(this.at, tokens, tardi.now_us());
  }
}
