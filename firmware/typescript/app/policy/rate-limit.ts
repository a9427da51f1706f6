/** Rate limit. */
import { powersDown, retainObject } from "../../library/primitives";
import { TIMED_POLICY } from "../retained.ts";
import { pause, type Scope } from "./call.ts";
import {
  initLimiter,
  limiterBytes,
  readLimiterResetUs,
  readLimiterWaitUs,
  reserveTurnUs,
  takeTokens,
  tokensLeft,
} from "./core";
import { argument, failure } from "./errors.ts";
import { isSpan, isWhole, isWithin, SPAN_MS_MAX, thousandths, U32_MAX } from "./numbers.ts";
import { BasePolicy, type CommonOptions, type Observable, type Policy, type Step } from "./policy.ts";

/** These numbers are those of assembly/resilience/limiter.ts. */
const TOKEN_BUCKET = 0;
const GCRA = 1;
const FIXED_WINDOW = 2;
const SLIDING_COUNTER = 3;
const SLIDING_LOG = 4;
const GROUPED_LOG = 5;
const IN_MILLISECONDS = 0x1_0000;
/** A log takes 8 bytes of the heap for each call. */
const LOG_LIMIT_MAX = 2048;

export type RateAlgorithm =
  "token-bucket" | "gcra" | "leaky-bucket" | "fixed-window" | "sliding-counter" | "sliding-log";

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
  readonly refused: { readonly retryAfterMs: number };
}

export interface RateLimit extends Policy, Observable<RateLimitEvents> {
  readonly state: RateState;
  /** Takes `tokens` (default 1) without a call. Returns 0 on success, and otherwise a negative error number. */
  tryAcquire(tokens?: number): number;
  /** Returns the milliseconds until `tokens` are available, or Infinity if that many never are at once. */
  waitMs(tokens?: number): number;
}

/** Limits the number of calls in each period, and refuses further calls with RATE_LIMITED. */
export function rateLimit(options: RateLimitOptions): RateLimit {
  return new Limiter(options);
}

class Limiter extends BasePolicy<RateLimitEvents> implements RateLimit {
  private struct: Uint8Array;
  private readonly limit: number;
  private readonly maxWaitMs: number | undefined;

  constructor({ name, limit, periodMs = 1000, burst, algorithm, maxWaitMs }: RateLimitOptions) {
    super(name ?? "rate-limit");
    const kind = algorithm === undefined && burst === undefined ? GROUPED_LOG : kindOf(algorithm);
    const most = burst ?? limit;
    if (!isWhole(limit, 1, U32_MAX) || !isWhole(most, 1, U32_MAX))
      throw argument("limit and burst must be whole numbers from 1 to 4294967295.");
    if (!isWithin(periodMs, 0.001, U32_MAX)) throw argument("periodMs must be from 0.001 to 4294967295.");
    if (kind === SLIDING_LOG && limit > LOG_LIMIT_MAX)
      throw argument("A sliding log remembers each call, so its limit on a board can be at most 2048.");
    if (maxWaitMs !== undefined && (kind !== GCRA || !isSpan(maxWaitMs)))
      throw argument("maxWaitMs needs gcra or leaky-bucket, and must be above 0 and at most 4294967.");
    this.limit = limit;
    this.maxWaitMs = maxWaitMs;
    this.struct = new Uint8Array(limiterBytes(kind, limit));
    const isLong = periodMs > SPAN_MS_MAX;
    const period = isLong ? Math.round(periodMs) : thousandths(periodMs);
    if (initLimiter(this.struct, kind + (isLong ? IN_MILLISECONDS : 0), limit, period, most) < 0)
      throw argument("This burst would take too long to refill. Give a smaller one.");
    if (powersDown()) this.struct = retainObject(this.struct, TIMED_POLICY, "");
  }

  get state(): RateState {
    const { limit, struct } = this;
    const resetMs = readLimiterResetUs(struct) / 1000;
    return { limit, remaining: tokensLeft(struct), resetMs, retryAfterMs: this.waitMs() };
  }

  tryAcquire(tokens = 1): number {
    const status = takeTokens(this.struct, tokens);
    if (status < 0) this.listeners?.tell("refused", { retryAfterMs: this.waitMs() });
    return status;
  }

  waitMs(tokens = 1): number {
    return readLimiterWaitUs(this.struct, tokens) / 1000;
  }

  run(work: Step, call: Scope): unknown {
    const { maxWaitMs, struct } = this;
    if (maxWaitMs === undefined) {
      if (takeTokens(struct, 1) < 0) throw this.refusal(this.waitMs());
      return work(call);
    }
    // The next place in the queue is free when all calls before it have left.
    const turnMs = readLimiterResetUs(struct) / 1000;
    if (turnMs > maxWaitMs) throw this.refusal(turnMs - maxWaitMs);
    const delayUs = reserveTurnUs(struct);
    return delayUs === 0 ? work(call) : pause(delayUs / 1000, call).then(() => work(call));
  }

  private refusal(retryAfterMs: number): Error {
    this.listeners?.tell("refused", { retryAfterMs: this.waitMs() });
    const message = "The rate limit is used up; try again later.";
    return failure("RATE_LIMITED", message, this.name, undefined, retryAfterMs);
  }
}

/** @specialize */
function kindOf(algorithm: RateAlgorithm | undefined): number {
  if (algorithm === "gcra" || algorithm === "leaky-bucket") return GCRA;
  if (algorithm === "fixed-window") return FIXED_WINDOW;
  if (algorithm === "sliding-counter") return SLIDING_COUNTER;
  return algorithm === "sliding-log" ? SLIDING_LOG : TOKEN_BUCKET;
}
