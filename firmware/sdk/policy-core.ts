/**
 * The core's policies with the board's clock and random numbers, for `tardigrade/policy`, which calls these functions
 * as primitives and has checked their options. Each `at` is an array that the collector can move between two calls.
 * Decisions use the time at which the running callback was due, so they are the same on every board.
 */

import { spanMicroseconds } from "../../assembly/exports/time";
import {
  BREAKER_BYTES,
  BREAKER_BYTES_MAX,
  breakerAcquire,
  breakerForce,
  breakerInit,
  breakerProbes,
  breakerReturn,
  breakerState,
  breakerTripConsecutive,
  breakerWaitUs,
  breakerWindowByTime,
} from "../../assembly/resilience/breaker";
import {
  CONCURRENCY_BYTES,
  concurrencyAimd,
  concurrencyBaseline,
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
import { LATENCY_BYTES } from "../../assembly/resilience/latency";
import {
  GROUPED_LOG,
  LIMITER_BYTES,
  limiterInit,
  limiterMoveEntries,
  limiterRemaining,
  limiterReserve,
  limiterResetUs,
  limiterTake,
  limiterWaitUs,
  SLIDING_LOG,
} from "../../assembly/resilience/limiter";
import {
  budgetCall,
  budgetInit,
  budgetLeft,
  budgetRetry,
  budgetBytes as bytesOfBudget,
} from "../../assembly/resilience/retry-budget";
import { GROUPS_MAX } from "../../assembly/resilience/sliding-log";
import {
  throttleBytes as bytesOfThrottle,
  throttleAccepted,
  throttleAdmit,
  throttleInit,
  throttleRejected,
} from "../../assembly/resilience/throttle";
import { lastingUs, RETAINS } from "./retained";
import * as tardi from "./tardi";

export { breakerTripRates, breakerWindowByCount } from "../../assembly/resilience/breaker";
export {
  bulkheadBytes,
  bulkheadCancel,
  bulkheadEnter,
  bulkheadInFlight,
  bulkheadInit,
  bulkheadLeave,
  bulkheadLimit,
  bulkheadNext,
  bulkheadQueued,
  bulkheadShare,
  bulkheadShed,
} from "../../assembly/resilience/bulkhead";
export { latencyInit, latencyRecord, latencyTimeoutUs } from "../../assembly/resilience/latency";
export { adaptiveAttempts, backoffUs } from "../../assembly/resilience/retry";

/** These numbers are those of Node.js (assembly/exports and host/core/policy). */
const WINDOW_SLOTS: u32 = 10;
const THROTTLE_SLOTS: u32 = 12;
const DECREASE_MILLI: u32 = 900;

/**
 * A struct gets its state back after a power-down only if it begins with the same bytes. So in an app that powers down, those have
 * neither the present time nor an address.
 */
function startUs(): u64 {
  return RETAINS ? 0 : tardi.now_us();
}

export function budgetBytes(): usize {
  return bytesOfBudget(WINDOW_SLOTS);
}
export function initBudget(at: usize, shareMilli: u32, perSecond: u32, spanUs: u32): void {
  budgetInit(at, shareMilli, perSecond, spanUs, WINDOW_SLOTS, startUs());
}
export function countCall(at: usize): void {
  budgetCall(at, lastingUs());
}
export function countRetry(at: usize): bool {
  return budgetRetry(at, lastingUs()) == 0;
}
export function retriesLeft(at: usize): u32 {
  return budgetLeft(at, lastingUs());
}

export function breakerBytes(hasWindow: bool): usize {
  return hasWindow ? BREAKER_BYTES_MAX : BREAKER_BYTES;
}
export function initBreaker(
  at: usize,
  openMs: u32,
  halfOpenMs: u32,
  failures: u32,
  probes: u32,
  successes: u32,
): void {
  breakerInit(at, openMs, halfOpenMs);
  breakerTripConsecutive(at, failures);
  breakerProbes(at, probes, successes);
}
export function initTimeWindow(at: usize, spanUs: u32): void {
  breakerWindowByTime(at, spanUs, WINDOW_SLOTS, startUs());
}
export function acquirePermit(at: usize): i32 {
  return breakerAcquire(at, lastingUs());
}
export function returnPermit(at: usize, permit: i32, outcome: u32, tookUs: u32): i32 {
  return breakerReturn(at, permit, outcome, tookUs, lastingUs());
}
export function forceBreaker(at: usize, state: i32): void {
  breakerForce(at, state, lastingUs());
}
export function readBreakerState(at: usize): i32 {
  return breakerState(at, lastingUs());
}
export function readBreakerWaitUs(at: usize): u64 {
  return breakerWaitUs(at, lastingUs());
}

export function throttleBytes(): usize {
  return bytesOfThrottle(THROTTLE_SLOTS);
}
export function initThrottle(at: usize, kMilli: u32, spanUs: u32): void {
  throttleInit(at, kMilli, spanUs, THROTTLE_SLOTS, startUs());
}
export function admitByThrottle(at: usize): bool {
  return throttleAdmit(at, tardi.random(), lastingUs()) == 0;
}
export function tellThrottle(at: usize, hasFailed: bool): void {
  if (hasFailed) throttleRejected(at, lastingUs());
  else throttleAccepted(at, lastingUs());
}

export function latencyBytes(): usize {
  return LATENCY_BYTES;
}

/** The entries of a sliding log follow the limiter in the same array. */
export function limiterBytes(kind: u32, limit: u32): usize {
  if (kind == GROUPED_LOG) return LIMITER_BYTES + <usize>min(limit, GROUPS_MAX) * 8;
  return LIMITER_BYTES + (kind == SLIDING_LOG ? <usize>limit * 8 : 0);
}
function located(at: usize): usize {
  limiterMoveEntries(at, at + LIMITER_BYTES);
  return at;
}
export function initLimiter(at: usize, kind: u32, limit: u32, period: u32, burst: u32): i32 {
  return limiterInit(at, kind, limit, period, burst, RETAINS ? 1 : at + LIMITER_BYTES, startUs());
}
export function takeTokens(at: usize, tokens: u32): i32 {
  return limiterTake(located(at), tokens, lastingUs());
}
/** Reserves the next turn as of the time at which the burst has room for it, so the burst bounds no queue. */
export function reserveTurnUs(at: usize): i64 {
  const nowUs = lastingUs();
  const roomUs = limiterWaitUs(at, 1, nowUs);
  return <i64>roomUs + limiterReserve(at, 1, nowUs + roomUs);
}
export function tokensLeft(at: usize): u32 {
  return limiterRemaining(located(at), lastingUs());
}
export function readLimiterResetUs(at: usize): u64 {
  return limiterResetUs(located(at), lastingUs());
}
export function readLimiterWaitUs(at: usize, tokens: u32): u64 {
  return limiterWaitUs(located(at), tokens, lastingUs());
}

export function lastGoodBytes(): usize {
  return LAST_GOOD_BYTES;
}
export function initLastGood(at: usize, ageMaxMs: f64): void {
  lastGoodInit(at, spanMicroseconds(ageMaxMs));
}
export function renewLastGood(at: usize): void {
  lastGoodStore(at, lastingUs());
}
export function isLastGoodFresh(at: usize): bool {
  return lastGoodCheck(at, lastingUs()) == 0;
}

export function concurrencyBytes(): usize {
  return CONCURRENCY_BYTES;
}
export function initConcurrency(
  at: usize,
  kind: u32,
  limit: u32,
  min: u32,
  max: u32,
  windowUs: u32,
  slowUs: u32,
  measureEveryUs: u32,
  toleranceMilli: u32,
): i32 {
  const nowUs = tardi.exact_us();
  let status = concurrencyInit(at, kind, limit, min, max, windowUs, nowUs);
  if (status == 0) status = concurrencyAimd(at, DECREASE_MILLI, slowUs);
  return status == 0 ? concurrencyBaseline(at, measureEveryUs, toleranceMilli, nowUs) : status;
}
/** Records a call that has ended, and returns the limit after it. */
export function sampleConcurrency(at: usize, startedUs: f64, inFlight: u32, isDropped: bool): u32 {
  concurrencySample(at, <u64>startedUs, inFlight, isDropped, tardi.exact_us());
  return concurrencyLimit(at);
}
