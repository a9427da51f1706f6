/**
 * tardigrade/policy: circuit breaker, retry, timeout, bulkhead, rate limit, fallback and hedge for any
 * program, on the same core as the devices.
 *
 *     const call = wrap(retry({ attempts: 3 }), circuitBreaker({ openMs: 5000 }), timeout({ ms: 2000 }));
 *     const answer = await call.execute(({ signal }) => fetch(url, { signal }));
 */

import { type Bulkhead, type BulkheadOptions, createBulkhead } from "../core/policy/bulkhead.ts";
import {
  createFallback,
  type Fallback,
  type FallbackOptions,
  type InsteadBy,
} from "../core/policy/fallback.ts";
import { createHedge, type Hedge, type HedgeOptions } from "../core/policy/hedge.ts";
import { Keyed, type KeyedOptions } from "../core/policy/keyed.ts";
import { checkOptions } from "../core/policy/options.ts";
import {
  createRateLimit,
  type QueuedRateLimit,
  type QueuedRateLimitOptions,
  type RateLimit,
  type RateLimitOptions,
  type WithQueue,
} from "../core/policy/rate-limit.ts";
import { createRetry, type Retry, type RetryOptions } from "../core/policy/retry.ts";
import { createRetryBudget, type RetryBudget, type RetryBudgetOptions } from "../core/policy/retry-budget.ts";
import { createTimeout, type OneLimit, type Timeout, type TimeoutOptions } from "../core/policy/timeout.ts";
import { type SeamOptions, seamsOf } from "../io/policy-seams.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export { codeOfStatus } from "../core/core.ts";
export type { CircuitBreakerOptions, Outcome } from "../core/policy/breaker-options.ts";
export type {
  AdaptiveConcurrency,
  Bulkhead,
  BulkheadEvents,
  BulkheadOptions,
  BulkheadState,
} from "../core/policy/bulkhead.ts";
export type { Call, ExecuteOptions, Work } from "../core/policy/call.ts";
export type { BreakerEvents, BreakerState, CircuitBreaker } from "../core/policy/circuit-breaker.ts";
export type { Observable } from "../core/policy/events.ts";
export type { AnswerOptions } from "../core/policy/fail-when.ts";
export type {
  Fallback,
  FallbackEvents,
  FallbackOptions,
  FallbackState,
  FallbackStep,
  InsteadBy,
} from "../core/policy/fallback.ts";
export type { Hedge, HedgeEvents, HedgeOptions, HedgeState } from "../core/policy/hedge.ts";
export type { Keyed, KeyedOptions } from "../core/policy/keyed.ts";
export type {
  CommonOptions,
  Policy,
  PolicyClock,
  PolicyMeter,
  PolicyRandom,
  SyncPolicy,
} from "../core/policy/policy.ts";
export type {
  QueuedRateLimit,
  QueuedRateLimitOptions,
  RateAlgorithm,
  RateLimit,
  RateLimitEvents,
  RateLimitOptions,
  RateState,
} from "../core/policy/rate-limit.ts";
export type { Retry, RetryEvents, RetryOptions, RetryState } from "../core/policy/retry.ts";
export type { RetryBudget, RetryBudgetOptions } from "../core/policy/retry-budget.ts";
export type {
  AdaptiveTimeout,
  Timeout,
  TimeoutEvents,
  TimeoutOptions,
  TimeoutState,
} from "../core/policy/timeout.ts";
export { wrap } from "../core/policy/wrap.ts";
export {
  type LadderOptions,
  RECOVERY_LADDER,
  type RecoveryHandlers,
  RecoveryLadder,
  type RecoveryOverrides,
  recover,
  recoveryOf,
} from "../core/recovery.ts";
export type { SeamOptions } from "../io/policy-seams.ts";
export { circuitBreaker } from "./breaker.ts";

/**
 * Refuses options that there are not, which the compiler passes over where it takes a type from what is
 * given.
 */
type Known<Options, All> = { readonly [Name in Exclude<keyof Options, keyof (All & SeamOptions)>]: never };

/** Retries failed calls after growing, randomised delays, within a retry budget. */
export function retry(options: RetryOptions & SeamOptions = {}): Retry {
  return createRetry(seamsOf(options), options);
}

/** Creates a budget that several retry and hedge policies can share. */
export function retryBudget(options: RetryBudgetOptions & SeamOptions = {}): RetryBudget {
  return createRetryBudget(seamsOf(options), options);
}

/** Fails calls that take too long. */
export function timeout<Options extends TimeoutOptions & SeamOptions>(
  options: Options & OneLimit<Options> & Known<Options, TimeoutOptions>,
): Timeout {
  return createTimeout(seamsOf(options), options);
}

/** Limits the number of concurrent calls, and queues further calls by priority. */
export function bulkhead(options: BulkheadOptions & SeamOptions = {}): Bulkhead {
  return createBulkhead(seamsOf(options), options);
}

/** Limits the number of calls in each period. */
export function rateLimit<Options extends QueuedRateLimitOptions & SeamOptions>(
  options: Options & WithQueue<Options> & Known<Options, RateLimitOptions>,
): QueuedRateLimit;
export function rateLimit<Options extends RateLimitOptions & SeamOptions>(
  options: Options & WithQueue<Options> & Known<Options, RateLimitOptions>,
): RateLimit;
export function rateLimit(options: RateLimitOptions & SeamOptions): QueuedRateLimit {
  return createRateLimit(seamsOf(options), options);
}

/** Returns a substitute value when a call fails. */
export function fallback<Options extends FallbackOptions & SeamOptions>(
  options: Options,
): Fallback<InsteadBy<Options>> {
  return createFallback(seamsOf(options), options);
}

/** Starts another attempt when a call is slow, and returns the first response. */
export function hedge(options: HedgeOptions & SeamOptions): Hedge {
  return createHedge(seamsOf(options), options);
}

/**
 * Keeps a separate policy for each key, such as a breaker for each host: `breakers.of(host).execute(work)`.
 */
export function keyed<P>(make: (key: string) => P, options: KeyedOptions = {}): Keyed<P> {
  checkOptions("keyed", options, { keysMax: "number" });
  return new Keyed(make, options);
}
