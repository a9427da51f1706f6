/**
 * `tardigrade/policy` for apps. The core decides, as it does for host/core/policy, whose options and order of
 * steps these files follow. test/firmware/app-api/policies-everywhere.test.ts runs one program on both.
 *
 * Test an option where it is used, and not through a table. The compiler then leaves out the code of the options
 * that an app does not give.
 */
export {
  type AdaptiveConcurrency,
  type Bulkhead,
  type BulkheadEvents,
  type BulkheadOptions,
  type BulkheadState,
  bulkhead,
} from "./bulkhead.ts";
export type { Call, CallSignal, ExecuteOptions, Work } from "./call.ts";
export {
  type BreakerEvents,
  type BreakerState,
  type CircuitBreaker,
  type CircuitBreakerOptions,
  circuitBreaker,
  type Outcome,
} from "./circuit-breaker.ts";
export { type ErrorContext, isTardigradeError, type PolicyErrorCode, TardigradeError } from "./errors.ts";
export {
  type Fallback,
  type FallbackEvents,
  type FallbackOptions,
  type FallbackState,
  type FallbackStep,
  fallback,
  type InsteadBy,
} from "./fallback.ts";
export {
  type AnswerOptions,
  type CommonOptions,
  type InsteadOf,
  type Observable,
  type Policy,
  wrap,
} from "./policy.ts";
export {
  type RateAlgorithm,
  type RateLimit,
  type RateLimitEvents,
  type RateLimitOptions,
  type RateState,
  rateLimit,
} from "./rate-limit.ts";
export { type Retry, type RetryEvents, type RetryOptions, type RetryState, retry } from "./retry.ts";
export { type RetryBudget, type RetryBudgetOptions, retryBudget } from "./retry-budget.ts";
export {
  type AdaptiveTimeout,
  type Timeout,
  type TimeoutEvents,
  type TimeoutOptions,
  type TimeoutState,
  timeout,
} from "./timeout.ts";
