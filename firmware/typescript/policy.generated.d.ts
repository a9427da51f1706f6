// Generated from firmware/typescript/app/policy by `npm run generate`. Do not edit.

declare module "tardigrade/policy" {
  export interface AdaptiveConcurrency {
    /** `gradient` (the default) and `vegas` follow the latency. `aimd` reacts to dropped calls and to `slowMs`. */
    readonly algorithm?: "aimd" | "vegas" | "gradient";
    /** The lowest and the highest limit. The defaults are 1 and 1,000. */
    readonly min?: number;
    readonly max?: number;
    /** The time between two changes of the limit. Default 1,000. */
    readonly windowMs?: number;
    /** How often the best latency is measured again, at the limit `min`. Default 60,000; 0 means never. */
    readonly measureEveryMs?: number;
    /** For `gradient`: the multiple of the best latency that is not yet congestion, from 1 to 10. Default 1.5. */
    readonly tolerance?: number;
    /** For `aimd`: a mean latency above this lowers the limit. */
    readonly slowMs?: number;
    /** Selects the errors that mean overload. By default these are timeouts and refusals by inner policies. */
    readonly isDropped?: (error: unknown) => boolean;
  }

  export interface BulkheadOptions extends CommonOptions {
    /** How many calls may run at once. For an adaptive bulkhead this is the initial limit. Default 10. */
    readonly limit?: number;
    /** How many calls may wait, from 0 to 256. Default 0. */
    readonly queue?: number;
    /** The longest wait in the queue before a call fails with TIMED_OUT. By default there is no limit. */
    readonly queueMs?: number;
    /** For each priority from 0 to 3, the fraction of the limit up to which its calls are admitted. Default 1. */
    readonly shares?: readonly [number, number, number, number];
    /** Adapts the limit to the calls' latency or errors. */
    readonly adaptive?: AdaptiveConcurrency;
  }

  export interface BulkheadEvents {
    readonly refused: {
      readonly priority: number;
    };
    /** A waiting call was dropped in favour of one with a higher priority. */
    readonly shed: {
      readonly priority: number;
    };
    readonly limitChange: {
      readonly from: number;
      readonly to: number;
    };
  }

  export interface BulkheadState {
    readonly limit: number;
    readonly inFlight: number;
    readonly queued: number;
  }

  export interface Bulkhead extends Policy, Observable<BulkheadEvents> {
    readonly state: BulkheadState;
  }

  /** Limits the number of concurrent calls, queues further calls by priority, and refuses the rest with BULKHEAD_FULL. */
  export function bulkhead(options?: BulkheadOptions): Bulkhead;
  /** What your function receives for each call. */
  export interface Call {
    /** The number of this attempt, starting at 1. */
    readonly attempt: number;
    /** Aborts when a surrounding policy gives up. Look at it after an `await`, so that your work ends early. */
    readonly signal: CallSignal;
  }

  /** The part of an AbortSignal that a board has. */
  export interface CallSignal {
    readonly aborted: boolean;
    readonly reason: unknown;
    throwIfAborted(): void;
    addEventListener(type: "abort", listener: () => void, options?: {
      readonly once?: boolean;
    }): void;
    removeEventListener(type: "abort", listener: () => void): void;
  }

  export type Work<T> = (call: Call) => T;

  export interface ExecuteOptions {
    /** The signal of a surrounding call. When it aborts, this call rejects with its reason. */
    readonly signal?: CallSignal | undefined;
    /** The priority in a bulkhead, from 0 (served first) to 3. Default 0. */
    readonly priority?: number;
  }
  export type BreakerState = "closed" | "open" | "half-open" | "forced-open" | "disabled";

  /** Cancelled and ignored calls are not counted. A timeout counts as a failure. */
  export type Outcome = "success" | "failure" | "cancelled" | "ignored" | "timeout";

  export interface CircuitBreakerOptions extends CommonOptions, AnswerOptions {
    /** How long the breaker stays open before it allows probes. Default 10,000. */
    readonly openMs?: number;
    /** How long the breaker stays half-open without a result before it opens again. Default 60,000. */
    readonly halfOpenMs?: number;
    /** The breaker opens after this many failures in a row. The default is 5 if you give no rate, and otherwise off. */
    readonly consecutiveFailures?: number;
    /** The breaker opens when this fraction (0.001 to 1) of the calls in the window has failed. */
    readonly failureRate?: number;
    /** The breaker opens when this fraction (0.001 to 1) of the calls in the window took slowCallMs or longer. */
    readonly slowCallRate?: number;
    readonly slowCallMs?: number;
    /** Measures rates over this many recent calls, from 1 to 256. The default is 100 unless you give windowMs. */
    readonly windowCalls?: number;
    /** Measures rates over this time, up to 4,294,967 ms. */
    readonly windowMs?: number;
    /** The window must hold this many calls before a rate can open the breaker. Default 10, at most windowCalls. */
    readonly callsMin?: number;
    /** How many calls may run at once while the breaker is half-open. Default 1. */
    readonly probes?: number;
    /** How many successful probes close the breaker. Default 1. */
    readonly successesToClose?: number;
    /** Whether up to 32 other calls wait for the result of a running probe, instead of being refused. Default false. */
    readonly waitForProbe?: boolean;
    /** Refuses calls at random once there are `k` (default 2) times as many as successes in `windowMs` (default 120,000). */
    readonly throttle?: {
      readonly k?: number;
      readonly windowMs?: number;
    };
    /** Selects the errors that count as failures. By default all count, except refusals by inner policies. */
    readonly isFailure?: (error: unknown) => boolean;
    /** Returns the outcome for an error, in place of isFailure. */
    readonly classify?: (error: unknown) => Outcome;
  }

  export interface BreakerEvents {
    readonly stateChange: {
      readonly from: BreakerState;
      readonly to: BreakerState;
    };
    readonly refused: {
      readonly code: "BREAKER_OPEN" | "THROTTLED";
      readonly retryAfterMs: number;
    };
    readonly success: {
      readonly tookMs: number;
    };
    readonly failure: {
      readonly outcome: "failure" | "timeout";
      readonly tookMs: number;
      readonly error: unknown;
    };
  }

  export interface CircuitBreaker extends Policy, Observable<BreakerEvents> {
    readonly state: BreakerState;
    /** The milliseconds until an open breaker lets a probe through, or Infinity if it was forced open. */
    readonly waitMs: number;
    /** Refuses all calls until you call reset(), disable() or open(). */
    forceOpen(): void;
    /** Allows all calls, and only counts them. */
    disable(): void;
    /** Opens the breaker for openMs. */
    open(): void;
    /** Closes the breaker and clears its history. */
    reset(): void;
  }

  /** Stops calls to something that keeps failing, with BREAKER_OPEN, and uses trial calls to detect its recovery. */
  export function circuitBreaker(options?: CircuitBreakerOptions): CircuitBreaker;
  /** Errors. */
  export type PolicyErrorCode = "ANSWER_FAILED" | "ARGUMENT" | "BREAKER_OPEN" | "BULKHEAD_FULL" | "LOAD_SHED" | "NO_FALLBACK" | "RATE_LIMITED" | "RETRIES_EXHAUSTED" | "RETRY_BUDGET" | "THROTTLED" | "TIMED_OUT";

  export interface ErrorContext {
    /** The name of the policy. */
    readonly component?: string;
    /** The time after which a refused call may succeed. A retry waits at least this long. */
    readonly retryAfterMs?: number;
  }

  /** A policy has refused a call or given it up. The last underlying error is its `cause`. */
  export class TardigradeError extends Error {
    name: string;
    readonly code: PolicyErrorCode;
    readonly context: ErrorContext;
    constructor(code: PolicyErrorCode, message: string, options?: {
      readonly cause?: unknown;
      readonly context?: ErrorContext;
    });
  }

  export function isTardigradeError(value: unknown): value is TardigradeError;
  /** One fallback: a value, a plain or async function that receives the error, or a recent good result. */
  export type FallbackStep = {
    readonly value: unknown;
  } | {
    readonly call: (error: unknown, call: Call) => unknown;
  } | {
    readonly lastGoodMs: number;
  };

  /** The steps of a `chain` are tried in order until one has a value. A function that throws has none. */
  export type FallbackOptions = CommonOptions & AnswerOptions & {
    /** Selects the errors for which the fallback is used. By default it is used for all, unless the call was aborted. */
    readonly fallbackIf?: (error: unknown) => boolean;
    /** If no fallback has a value, throws the last error itself, and not NO_FALLBACK. Default false. */
    readonly rethrow?: boolean;
  } & (FallbackStep | {
    readonly chain: readonly FallbackStep[];
  });

  export interface FallbackEvents {
    readonly fallback: {
      readonly step: "value" | "call" | "lastGood";
      readonly error: unknown;
    };
    readonly exhausted: {
      readonly error: unknown;
    };
  }

  export interface FallbackState {
    /** Whether a last good result exists that is recent enough to be used. */
    readonly hasLastGood: boolean;
  }

  /** The type that a fallback with these options can give in place of the call's own result. */
  export type InsteadBy<Options> = Options extends {
    readonly chain: readonly (infer One)[];
  } ? InsteadBy<One> : Options extends {
    readonly value: infer Value;
  } ? Value : Options extends {
    readonly call: (...given: never) => infer Answer;
  } ? Awaited<Answer> : never;

  export interface Fallback<Instead = never> extends Policy<Instead>, Observable<FallbackEvents> {
    readonly state: FallbackState;
  }

  /** Gives a substitute when a call fails. */
  export function fallback<Options extends FallbackOptions>(options: Options): Fallback<InsteadBy<Options>>;
  export interface CommonOptions {
    /** The policy's name in errors. The default is its kind. */
    readonly name?: string;
  }

  export interface AnswerOptions {
    /** Selects the results that count as failures. Such a call fails with ANSWER_FAILED, whose `cause` is the result. */
    failWhen?(answer: unknown): boolean;
  }

  /** `Instead` is what a fallback can give in place of the work's own result. */
  export interface Policy<Instead = never> {
    readonly name: string;
    /** Only the type checker sees this. wrap() takes the type of a combination from it. */
    readonly instead?: () => Instead;
    /**
     * Runs a plain or async function under the policy. It rejects with the function's own error, or with a
     * TardigradeError. A rejection that nothing catches stops the app.
     */
    execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T> | Instead>;
  }

  export type InsteadOf<One> = One extends {
    readonly instead?: () => infer Instead;
  } ? Instead : never;

  export interface Observable<Events> {
    /** Adds a listener for good. An exception in a listener stops the app. */
    on<Name extends keyof Events>(event: Name, listener: (detail: Events[Name]) => void): void;
  }

  /**
   * Combines policies, with the first as the outermost.
   * @example const call = wrap(retry({ attempts: 3 }), circuitBreaker(), timeout({ ms: 500 }));
   */
  export function wrap<Policies extends readonly Policy<unknown>[]>(...policies: Policies): Policy<InsteadOf<Policies[number]>>;
  export type RateAlgorithm = "token-bucket" | "gcra" | "leaky-bucket" | "fixed-window" | "sliding-counter" | "sliding-log";

  export interface RateLimitOptions extends CommonOptions {
    /** The number of calls allowed in each period. A sliding log allows at most 2,048, and takes 8 bytes for each. */
    readonly limit: number;
    /** The length of a period, from 0.001 to 2^32 - 1 ms (49 days). Default 1,000. A restart forgets the calls, but a power-down does not. */
    readonly periodMs?: number;
    /** How many calls a bucket or GCRA allows at once after an idle time. Default `limit`. Without `algorithm`, it selects the token bucket. */
    readonly burst?: number;
    /** Without `algorithm` and `burst`, no period has more than `limit` calls, as in Node.js. That takes 8 bytes for each call, and 256 at most. */
    readonly algorithm?: RateAlgorithm;
    /** For `gcra` and `leaky-bucket`: execute() waits up to this long for its turn instead of failing. Only this time limits the queue. */
    readonly maxWaitMs?: number;
  }

  export interface RateState {
    readonly limit: number;
    /** The number of calls that could be made right now. */
    readonly remaining: number;
    /** The milliseconds until the full limit is available again. */
    readonly resetMs: number;
    /** The milliseconds until the next call is allowed, or 0 if it is allowed now. */
    readonly retryAfterMs: number;
  }

  export interface RateLimitEvents {
    readonly refused: {
      readonly retryAfterMs: number;
    };
  }

  export interface RateLimit extends Policy, Observable<RateLimitEvents> {
    readonly state: RateState;
    /** Takes `tokens` (default 1) without a call. Returns 0 on success, and otherwise a negative error number. */
    tryAcquire(tokens?: number): number;
    /** Returns the milliseconds until `tokens` are available, or Infinity if that many never are at once. */
    waitMs(tokens?: number): number;
  }

  /** Limits the number of calls in each period, and refuses further calls with RATE_LIMITED. */
  export function rateLimit(options: RateLimitOptions): RateLimit;
  export interface RetryOptions extends CommonOptions, AnswerOptions {
    /** The total number of attempts, including the first. Default 5. */
    readonly attempts?: number;
    /** How the delay grows. The default is `exponential`. With `none`, the next attempt starts at once. */
    readonly backoff?: "exponential" | "constant" | "linear" | "fibonacci" | "none";
    /** The delay after the first failure. Default 100. */
    readonly baseMs?: number;
    /** The longest delay, at most 4,294,967 ms. Default 30,000. */
    readonly capMs?: number;
    /** How delays are randomised. Default `full`. */
    readonly jitter?: "none" | "full" | "equal" | "decorrelated";
    /** Selects the errors that are retried. By default all are, unless the call was aborted. */
    readonly retryIf?: (error: unknown, attempt: number) => boolean;
    /** Limits retries to a fraction of the calls. The default is { share: 0.2, perSecond: 10 }, and false is no limit. */
    readonly budget?: RetryBudget | RetryBudgetOptions | false;
    /** Makes fewer attempts when fewer of the last 64 have succeeded. Default false. */
    readonly adaptive?: boolean;
    /** Returns the shortest delay that an error asks for. By default this is a TardigradeError's retryAfterMs. */
    readonly retryAfter?: (error: unknown) => number | undefined;
    /** If an error asks for a longer delay than this, the call fails without a retry. Default 60,000. */
    readonly retryAfterMaxMs?: number;
    /** Throws the last error itself, and not RETRIES_EXHAUSTED or RETRY_BUDGET. Default false. */
    readonly rethrow?: boolean;
  }

  export interface RetryEvents {
    /** An attempt has failed, and the delay before the next one begins. */
    readonly retry: {
      readonly attempt: number;
      readonly delayMs: number;
      readonly error: unknown;
    };
    readonly success: {
      readonly attempts: number;
    };
    readonly giveUp: {
      readonly attempts: number;
      readonly error: unknown;
    };
  }

  export interface RetryState {
    /** The number of attempts that a call would get now. */
    readonly attempts: number;
    /** The retries that the budget has left, or Infinity without a budget. */
    readonly budgetLeft: number;
  }

  export interface Retry extends Policy, Observable<RetryEvents> {
    readonly state: RetryState;
  }

  /** Retries failed calls after growing, randomised delays, within a retry budget. */
  export function retry(options?: RetryOptions): Retry;

  export interface RetryBudgetOptions {
    /** The number of retries allowed for each call, from 0 to 10. Default 0.2. */
    readonly share?: number;
    /** Additional retries allowed each second, from 0 to 1,000,000. Default 10. */
    readonly perSecond?: number;
    /** The time over which calls and retries are counted, up to 4,294,967 ms. Default 10,000. */
    readonly spanMs?: number;
  }

  export interface RetryBudget {
    /** Counts a call. Do not call this for retries. */
    call(): void;
    /** Returns whether a retry is allowed now, and counts it if so. */
    tryRetry(): boolean;
    /** The number of retries that are allowed right now. */
    readonly left: number;
  }

  /** Creates a budget that several retry policies can share. */
  export function retryBudget(options?: RetryBudgetOptions): RetryBudget;
  export interface AdaptiveTimeout {
    /** The quantile of the calls' durations on which the timeout is based, from 0.001 to 0.999. Default 0.99. */
    readonly quantile?: number;
    /** The timeout is this multiple of that quantile, from 1 to 1,000. Default 2. */
    readonly factor?: number;
    /** The shortest timeout. Default 1. */
    readonly minMs?: number;
    /** The longest timeout, up to 4,294,967 ms. It also applies until 16 calls have been seen. */
    readonly maxMs: number;
  }

  export interface TimeoutOptions extends CommonOptions {
    /** The timeout, above 0 and up to 4,294,967 ms. Give either `ms` or `adaptive`. */
    readonly ms?: number;
    /** Adapts the timeout to the durations of the calls. */
    readonly adaptive?: AdaptiveTimeout;
    /**
     * `forced` (the default) aborts the signal and rejects on time, and drops a result that comes later.
     * `cooperative` aborts the signal and waits until the function has ended.
     */
    readonly strategy?: "forced" | "cooperative";
  }

  export interface TimeoutEvents {
    readonly timeout: {
      readonly timeoutMs: number;
    };
    readonly settled: {
      readonly tookMs: number;
    };
  }

  export interface TimeoutState {
    /** The timeout that a call would get if it began now. */
    readonly timeoutMs: number;
    readonly underWay: number;
  }

  export interface Timeout extends Policy, Observable<TimeoutEvents> {
    readonly state: TimeoutState;
  }

  /** Fails calls that take too long, with TIMED_OUT. It cannot stop your function, but aborts the call's signal. */
  export function timeout(options: TimeoutOptions): Timeout;
}
