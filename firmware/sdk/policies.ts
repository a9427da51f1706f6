/**
 * Policies for calls that may fail, which use the board's clock and random numbers. Create them at the top
 * level or in setup(), and use them in callbacks; they allocate nothing after that. A `status` other than 0
 * is a negative error code, and means that an option is out of range.
 */

import {
  BREAKER_BYTES,
  breakerAcquire,
  breakerForce,
  breakerInit,
  breakerProbes,
  breakerReturn,
  breakerState,
  breakerTripConsecutive,
  breakerTripRates,
  breakerWaitUs,
  breakerWindowByCount,
} from "../../assembly/resilience/breaker";
import {
  bulkheadBytes,
  bulkheadCancel,
  bulkheadEnter,
  bulkheadInFlight,
  bulkheadInit,
  bulkheadLeave,
  bulkheadLimit,
  bulkheadNext,
  bulkheadShed,
  bulkheadTry,
} from "../../assembly/resilience/bulkhead";
import {
  CONCURRENCY_BYTES,
  concurrencyInit,
  concurrencyLimit,
  concurrencySample,
} from "../../assembly/resilience/concurrency";
import {
  LAST_GOOD_BYTES,
  lastGoodCheck,
  lastGoodInit,
  lastGoodStore,
} from "../../assembly/resilience/last-good";
import {
  LATENCY_BYTES,
  latencyInit,
  latencyRecord,
  latencyTimeoutUs,
  latencyUs,
} from "../../assembly/resilience/latency";
import { outcomesBytesByCount } from "../../assembly/resilience/outcomes";
import { RETRY_BYTES, retryInit, retryNext } from "../../assembly/resilience/retry";
import { budgetBytes, budgetCall, budgetInit, budgetRetry } from "../../assembly/resilience/retry-budget";
import {
  throttleAccepted,
  throttleAdmit,
  throttleBytes,
  throttleInit,
  throttleRejected,
} from "../../assembly/resilience/throttle";
import {
  wheelAdd,
  wheelBytes,
  wheelCancel,
  wheelInit,
  wheelNextUs,
  wheelPop,
} from "../../assembly/resilience/timer-wheel";
import { announced } from "./announce";
import { durationUs } from "./duration";
import { announceForgottenPolicy, RETAINS } from "./retained";
import * as tardi from "./tardi";

const WINDOW_SLOTS: u32 = 6;
const HALF_OPEN_MS: u32 = 60_000;

/** The outcomes of a call, for Breaker.report. */
export const SUCCESS: u32 = 0;
export const FAILURE: u32 = 1;
export const CANCELLED: u32 = 2;
export const IGNORED: u32 = 3;
export const TIMEOUT: u32 = 4;

/**
 * A circuit breaker, which stops calls to something that keeps failing. It opens after `failures` failures in
 * a row (0 turns this off), or when the last `windowCalls` calls reach the limits set with `rates`. After
 * `openMs` it lets trial calls through.
 */
export class Breaker {
  private readonly at: usize;
  status: i32;

  constructor(failures: u32, openMs: u32, windowCalls: u32 = 0) {
    this.at = heap.alloc(BREAKER_BYTES + (windowCalls == 0 ? 0 : outcomesBytesByCount(windowCalls)));
    if (RETAINS) announceForgottenPolicy();
    this.status = announced(breakerInit(this.at, openMs, HALF_OPEN_MS));
    this.keep(breakerTripConsecutive(this.at, failures));
    if (windowCalls != 0) this.keep(breakerWindowByCount(this.at, windowCalls));
  }
  /**
   * Opens the breaker when `failureMilli` thousandths of the calls have failed, or `slowMilli` thousandths
   * have taken `slowMs` or longer. 0 turns a check off. The checks begin after `callsMin` calls.
   */
  rates(failureMilli: u32, slowMilli: u32, slowMs: u32, callsMin: u32): void {
    this.keep(breakerTripRates(this.at, failureMilli, slowMilli, durationUs(slowMs), callsMin));
  }
  /** Sets how many trial calls may run at once while half-open, and how many successes close the breaker. */
  probes(permits: u32, successes: u32): void {
    this.keep(breakerProbes(this.at, permits, successes));
  }
  private keep(status: i32): void {
    if (this.status == 0) this.status = announced(status);
  }
  /**
   * Returns a permit, or a negative error code if the call must not be made now. Return every permit with
   * `done` or `report`.
   */
  acquire(): i32 {
    return breakerAcquire(this.at, tardi.now_us());
  }
  done(permit: i32, succeeded: bool): void {
    breakerReturn(this.at, permit, succeeded ? SUCCESS : FAILURE, 0, tardi.now_us());
  }
  report(permit: i32, outcome: u32, tookUs: u32 = 0): void {
    breakerReturn(this.at, permit, outcome, tookUs, tardi.now_us());
  }
  /** The state: 0 is closed, 1 open, 2 half-open, 3 forced open, and 4 disabled. */
  get state(): i32 {
    return breakerState(this.at, tardi.now_us());
  }
  get isClosed(): bool {
    return this.state == 0;
  }
  /** Sets the state manually: 0 is closed, 1 open, 3 forced open, and 4 disabled. */
  force(state: i32): i32 {
    return breakerForce(this.at, state, tardi.now_us());
  }
  /** The microseconds until an open breaker lets a trial call through. */
  get waitUs(): u64 {
    return breakerWaitUs(this.at, tardi.now_us());
  }
}

/**
 * Reduces calls while the other side rejects them. It limits calls to about `kMilli` thousandths of the
 * number accepted in the last `spanMs`. The usual value is 2,000, which allows twice as many.
 */
export class Throttle {
  private readonly at: usize = heap.alloc(throttleBytes(WINDOW_SLOTS));
  readonly status: i32;

  constructor(kMilli: u32, spanMs: u32) {
    this.status = announced(throttleInit(this.at, kMilli, durationUs(spanMs), WINDOW_SLOTS, tardi.now_us()));
  }
  /** Returns whether to make a call now. */
  admit(): bool {
    return throttleAdmit(this.at, tardi.random(), tardi.now_us()) == 0;
  }
  /** Records that the other side accepted a call. */
  accepted(): void {
    throttleAccepted(this.at, tardi.now_us());
  }
  /**
   * Records that the other side rejected a call or timed out. For other failures, call neither this nor
   * `accepted`.
   */
  rejected(): void {
    throttleRejected(this.at, tardi.now_us());
  }
}

/**
 * Calculates the delays between attempts. `backoff` is 0 for exponential, 1 for constant, 2 for linear or 3
 * for Fibonacci. `jitter` is 0 for none, 1 for full, 2 for equal or 3 for decorrelated.
 */
export class Retry {
  private readonly at: usize = heap.alloc(RETRY_BYTES);
  private failures: u32 = 0;
  readonly status: i32;

  constructor(baseMs: u32, capMs: u32, attempts: u32, jitter: u32 = 1, backoff: u32 = 0) {
    this.status = announced(
      retryInit(this.at, backoff, durationUs(baseMs), durationUs(capMs), attempts, jitter),
    );
  }
  /**
   * Records a failed attempt. Returns the microseconds until the next one, or a negative error code if none
   * is left.
   */
  failed(): i64 {
    return retryNext(this.at, ++this.failures, tardi.random());
  }
  /** Resets the count of attempts. Call it after a success, or when you give up. */
  reset(): void {
    this.failures = 0;
  }
}

/**
 * Limits retries to `shareMilli` thousandths of the calls plus `perSecond` a second. 200 and 10 are usual.
 */
export class RetryBudget {
  private readonly at: usize = heap.alloc(budgetBytes(WINDOW_SLOTS));
  readonly status: i32;

  constructor(shareMilli: u32, perSecond: u32, spanMs: u32 = 10_000) {
    this.status = announced(
      budgetInit(this.at, shareMilli, perSecond, durationUs(spanMs), WINDOW_SLOTS, tardi.now_us()),
    );
  }
  /** Records a call. Do not call it for retries. */
  call(): void {
    budgetCall(this.at, tardi.now_us());
  }
  /** Returns whether the budget allows a retry. */
  retry(): bool {
    return budgetRetry(this.at, tardi.now_us()) == 0;
  }
}

/**
 * An adaptive timeout. It tracks the quantile `qMilli` (in thousandths) of the calls' durations. The timeout
 * is `factorMilli` thousandths of that quantile, kept between `minUs` and `maxUs`.
 */
export class Timeout {
  private readonly at: usize = heap.alloc(LATENCY_BYTES);
  readonly status: i32;

  constructor(
    qMilli: u32,
    private factorMilli: u32,
    private minUs: u32,
    private maxUs: u32,
  ) {
    this.status = announced(latencyInit(this.at, qMilli));
  }
  /** Records how many microseconds a call took. */
  record(tookUs: u32): void {
    latencyRecord(this.at, tookUs);
  }
  /** The current timeout in microseconds. It is `maxUs` until enough calls have been recorded. */
  get timeoutUs(): u32 {
    return latencyTimeoutUs(this.at, this.factorMilli, this.minUs, this.maxUs);
  }
  /** The tracked quantile in microseconds. It starts at 0. */
  get quantileUs(): u32 {
    return latencyUs(this.at);
  }
}

/** Keeps many deadlines. Poll `pop` from an every() callback to find those that are due. */
export class TimerWheel {
  private readonly at: usize;
  readonly status: i32;

  /** `capacity` is the number of timers. The wheel uses 688 bytes, plus 24 for each timer. */
  constructor(capacity: u32) {
    this.at = heap.alloc(wheelBytes(capacity));
    this.status = announced(wheelInit(this.at, capacity, tardi.now_us()));
  }
  /** Starts a timer. Returns its handle, or a negative error code if the wheel is full. */
  add(delayUs: u64, tag: u32): i32 {
    return wheelAdd(this.at, tardi.now_us() + delayUs, tag);
  }
  /** Cancels a timer. Returns false if the timer is not running. */
  cancel(timer: i32): bool {
    return wheelCancel(this.at, timer) == 0;
  }
  /** Removes a timer that is due and returns its tag. Returns -1 if none is due. */
  pop(): i64 {
    return wheelPop(this.at, tardi.now_us());
  }
  /**
   * The time, on the clock of now(), at which to call `pop` next. It is u64.MAX_VALUE if no timer is running.
   */
  get nextUs(): u64 {
    return wheelNextUs(this.at);
  }
}

/**
 * Allows at most `limit` calls at once, and queues up to `queueMax` more by priority, from 0 (highest) to 3.
 */
export class Bulkhead {
  private readonly at: usize;
  readonly status: i32;

  constructor(limit: u32, queueMax: u32) {
    this.at = heap.alloc(bulkheadBytes(queueMax));
    this.status = announced(bulkheadInit(this.at, limit, queueMax));
  }
  /** Takes a slot without queueing, and returns whether one was free. Release the slot with `leave`. */
  tryEnter(priority: u32 = 0): bool {
    return bulkheadTry(this.at, priority) == 0;
  }
  /**
   * Takes a slot or joins the queue. Returns 0 if the call may proceed, or a negative error code. A result
   * above 0 means that the call is queued, and `next` will return its `ticket` (1 or more).
   */
  enter(priority: u32, ticket: u32): i32 {
    return bulkheadEnter(this.at, priority, ticket);
  }
  leave(): void {
    bulkheadLeave(this.at);
  }
  /** Returns the ticket of a queued call that may now proceed, or 0. */
  next(): u32 {
    return bulkheadNext(this.at);
  }
  /** Returns the ticket of a call that was dropped from the queue for one of higher priority, or 0. */
  shed(): u32 {
    return bulkheadShed(this.at);
  }
  cancel(place: i32): bool {
    return bulkheadCancel(this.at, place) == 0;
  }
  set limit(limit: u32) {
    bulkheadLimit(this.at, limit);
  }
  get inFlight(): u32 {
    return bulkheadInFlight(this.at);
  }
}

/**
 * Finds how many concurrent calls the other side can handle. `kind` is 0 for AIMD, 1 for Vegas or 2 for
 * gradient.
 */
export class AdaptiveLimit {
  private readonly at: usize = heap.alloc(CONCURRENCY_BYTES);
  readonly status: i32;

  constructor(kind: u32, limit: u32, limitMin: u32, limitMax: u32, windowMs: u32) {
    this.status = announced(
      concurrencyInit(this.at, kind, limit, limitMin, limitMax, durationUs(windowMs), tardi.now_us()),
    );
  }
  /**
   * Records a finished call: when it started, how many calls were running then, and whether it timed out or
   * was rejected.
   */
  sample(startedUs: u64, inFlight: u32, dropped: bool): void {
    concurrencySample(this.at, startedUs, inFlight, dropped, tardi.now_us());
  }
  get limit(): u32 {
    return concurrencyLimit(this.at);
  }
}

/** Keeps the last good reading as a fallback, for up to `ageMaxMs`. */
export class LastGood {
  private readonly at: usize = heap.alloc(LAST_GOOD_BYTES);
  private kept: f64 = NaN;

  constructor(ageMaxMs: u32) {
    lastGoodInit(this.at, <u64>ageMaxMs * 1000);
  }
  set value(value: f64) {
    this.kept = value;
    lastGoodStore(this.at, tardi.now_us());
  }
  /** The kept reading, or NaN if there is none or it is too old. */
  get value(): f64 {
    return lastGoodCheck(this.at, tardi.now_us()) == 0 ? this.kept : NaN;
  }
}
