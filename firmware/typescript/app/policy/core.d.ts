/**
 * The core's policies, as primitives (../../library/primitives.d.ts). Each keeps its state in a `struct` on the app's
 * heap, so a policy can be created at any time, and is collected like any object.
 */

/** @sdk policy-core */
export declare function backoffUs(
  backoff: u32,
  baseUs: u32,
  capUs: u32,
  failures: u32,
  jitter: u32,
  random: u32,
  lastUs: u32,
): u32;
/** @sdk policy-core */
export declare function adaptiveAttempts(attemptsMax: u32, calls: u32, failures: u32, callsMin: u32): u32;
/** @sdk policy-core */
export declare function budgetBytes(): u16;
/** @sdk policy-core */
export declare function initBudget(struct: object, shareMilli: u32, perSecond: u32, spanUs: u32): void;
/** @sdk policy-core */
export declare function countCall(struct: object): void;
/** @sdk policy-core */
export declare function countRetry(struct: object): boolean;
/** @sdk policy-core */
export declare function retriesLeft(struct: object): u32;

/** @sdk policy-core */
export declare function breakerBytes(hasWindow: boolean): u16;
/** @sdk policy-core */
export declare function initBreaker(
  struct: object,
  openMs: u32,
  halfOpenMs: u32,
  failures: u32,
  probes: u32,
  successes: u32,
): void;
/** @sdk policy-core */
export declare function breakerWindowByCount(struct: object, calls: u32): i32;
/** @sdk policy-core */
export declare function initTimeWindow(struct: object, spanUs: u32): void;
/** @sdk policy-core */
export declare function breakerTripRates(
  struct: object,
  failureMilli: u32,
  slowMilli: u32,
  slowUs: u32,
  callsMin: u32,
): i32;
/** @sdk policy-core */
export declare function acquirePermit(struct: object): i32;
/** @sdk policy-core */
export declare function returnPermit(struct: object, permit: i32, outcome: u32, tookUs: u32): i32;
/** @sdk policy-core */
export declare function forceBreaker(struct: object, state: i32): void;
/** @sdk policy-core */
export declare function readBreakerState(struct: object): i32;
/** @sdk policy-core */
export declare function readBreakerWaitUs(struct: object): u64;
/** @sdk policy-core */
export declare function throttleBytes(): u16;
/** @sdk policy-core */
export declare function initThrottle(struct: object, kMilli: u32, spanUs: u32): void;
/** @sdk policy-core */
export declare function admitByThrottle(struct: object): boolean;
/** @sdk policy-core */
export declare function tellThrottle(struct: object, hasFailed: boolean): void;

/** @sdk policy-core */
export declare function latencyBytes(): u16;
/** @sdk policy-core */
export declare function latencyInit(struct: object, quantileMilli: u32): i32;
/** @sdk policy-core */
export declare function latencyRecord(struct: object, tookUs: u32): void;
/** @sdk policy-core */
export declare function latencyTimeoutUs(struct: object, factorMilli: u32, minUs: u32, maxUs: u32): u32;

/** @sdk policy-core */
export declare function limiterBytes(kind: u32, limit: u32): u16;
/** @sdk policy-core */
export declare function initLimiter(struct: object, kind: u32, limit: u32, period: u32, burst: u32): i32;
/** @sdk policy-core */
export declare function takeTokens(struct: object, tokens: u32): i32;
/** @sdk policy-core */
export declare function reserveTurnUs(struct: object): i64;
/** @sdk policy-core */
export declare function tokensLeft(struct: object): u32;
/** @sdk policy-core */
export declare function readLimiterResetUs(struct: object): u64;
/** @sdk policy-core */
export declare function readLimiterWaitUs(struct: object, tokens: u32): u64;

/** @sdk policy-core */
export declare function lastGoodBytes(): u16;
/** @sdk policy-core */
export declare function initLastGood(struct: object, ageMaxMs: f64): void;
/** @sdk policy-core */
export declare function renewLastGood(struct: object): void;
/** @sdk policy-core */
export declare function isLastGoodFresh(struct: object): boolean;

/** @sdk policy-core */
export declare function bulkheadBytes(queueMax: u32): u16;
/** @sdk policy-core */
export declare function bulkheadInit(struct: object, limit: u32, queueMax: u32): i32;
/** @sdk policy-core */
export declare function bulkheadShare(struct: object, priority: u32, shareMilli: u32): i32;
/** @sdk policy-core */
export declare function bulkheadLimit(struct: object, limit: u32): i32;
/** @sdk policy-core */
export declare function bulkheadEnter(struct: object, priority: u32, ticket: u32): i32;
/** @sdk policy-core */
export declare function bulkheadLeave(struct: object): i32;
/** @sdk policy-core */
export declare function bulkheadNext(struct: object): u32;
/** @sdk policy-core */
export declare function bulkheadCancel(struct: object, place: u32): i32;
/** @sdk policy-core */
export declare function bulkheadShed(struct: object): u32;
/** @sdk policy-core */
export declare function bulkheadInFlight(struct: object): u32;
/** @sdk policy-core */
export declare function bulkheadQueued(struct: object): u32;
/** @sdk policy-core */
export declare function concurrencyBytes(): u16;
/** @sdk policy-core */
export declare function initConcurrency(
  struct: object,
  kind: u32,
  limit: u32,
  min: u32,
  max: u32,
  windowUs: u32,
  slowUs: u32,
  measureEveryUs: u32,
  toleranceMilli: u32,
): i32;
/** @sdk policy-core */
export declare function sampleConcurrency(
  struct: object,
  startedUs: f64,
  inFlight: u32,
  isDropped: boolean,
): u32;
