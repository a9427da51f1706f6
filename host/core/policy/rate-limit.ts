/**
 * Rate limiters over the core's; assembly/resilience/limiter.ts says what sets the algorithms apart, and
 * where each comes from.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { checkHandle } from "../core.ts";
import { heldFor } from "../forgotten.ts";
import { takeRegion } from "../regions.ts";
import type { CallScope, ExecuteOptions, Work } from "./call.ts";
import { CallLog, GROUPS_MAX } from "./call-log.ts";
import { type BucketOptions, DoubleBucket, isExact } from "./double-bucket.ts";
import { type Observable, Reporter } from "./events.ts";
import { COMMON, checkOptions, type Kinds } from "./options.ts";
import {
  argument,
  CLOSED_STATUS,
  type CommonOptions,
  closedError,
  exactMs,
  executeBy,
  executeSyncBy,
  type PolicySeams,
  type SyncPolicy,
} from "./policy.ts";
import { pause, timersOf } from "./timers.ts";

const PERIOD_MS_MAX = 0xffff_ffff;
const WAIT_MS_MAX = 4_294_967;
/** A longer period is counted in whole milliseconds, as assembly/resilience/limiter.ts explains. */
const PERIOD_US_MAX = 0xffff_ffff;
const IN_MILLISECONDS = 0x1_0000;
const US_PER_MS = 1000;
/** Most calls of a sliding log, which keeps 8 bytes for each. */
export const LOG_LIMIT_MAX = 65_536;

const KINDS = {
  "token-bucket": 0,
  gcra: 1,
  "leaky-bucket": 1,
  "fixed-window": 2,
  "sliding-counter": 3,
  "sliding-log": 4,
} as const;
export type RateAlgorithm = keyof typeof KINDS;
/** The core's kind for a limit with neither `algorithm` nor `burst`. */
const GROUPED_LOG = 5;

export interface RateLimitOptions extends CommonOptions {
  /** The number of calls allowed in each period, from 1 to 2^32 - 1. `sliding-log` allows at most 65,536. */
  readonly limit: number;
  /** The length of a period, from 0.001 to 2^32 - 1 ms (49 days). Default 1,000. */
  readonly periodMs?: number;
  /**
   * How many calls may be made at once after an idle time. It applies to the token bucket, GCRA and the leaky
   * bucket, where a period can have `limit` plus `burst` calls. Default `limit`. Without `algorithm`, it selects
   * the token bucket.
   */
  readonly burst?: number;
  /**
   * Without `algorithm` and `burst`, no period has more than `limit` calls. The policy is then a sliding log of
   * 32 entries, which may refuse up to 1/32 of a larger limit too early. `sliding-log` is exact. `token-bucket`
   * refills steadily. `gcra` and `leaky-bucket` make the same decisions as it, and also support reserve().
   * `fixed-window` can allow twice the limit around the boundary of two windows. `sliding-counter` estimates
   * the count in any period.
   */
  readonly algorithm?: RateAlgorithm;
  /**
   * For `gcra` and `leaky-bucket`: execute() waits up to this long for its turn instead of failing, and calls
   * start at even intervals. Only this time limits the queue. Such a policy has no executeSync().
   */
  readonly maxWaitMs?: number;
}

/** The options of a rate limit whose calls wait for their turn. */
export interface QueuedRateLimitOptions extends RateLimitOptions {
  readonly maxWaitMs: number;
}

/**
 * For the compiler: who is to wait needs an algorithm with a queue. Options whose type leaves it open are
 * checked when they are given.
 */
export type WithQueue<Options> = Options extends { readonly maxWaitMs: number }
  ? [Extract<Options["algorithm" & keyof Options], QueueAlgorithm>] extends [never]
    ? { readonly algorithm: QueueAlgorithm }
    : unknown
  : unknown;
type QueueAlgorithm = "gcra" | "leaky-bucket";

const OPTIONS: Kinds<RateLimitOptions> = {
  limit: "number",
  periodMs: "number",
  burst: "number",
  algorithm: Object.keys(KINDS),
  maxWaitMs: "number",
  ...COMMON,
};

/** The values for the headers RateLimit-Limit, RateLimit-Remaining, RateLimit-Reset and Retry-After. */
export interface RateState {
  readonly limit: number;
  /** The number of calls that could be made right now. */
  readonly remaining: number;
  /** Milliseconds until the full limit is available again. */
  readonly resetMs: number;
  /** Milliseconds until the next call is allowed, or 0 if it is allowed now. */
  readonly retryAfterMs: number;
}

export interface RateLimitEvents {
  readonly refused: { readonly retryAfterMs: number };
}

export interface RateLimit extends SyncPolicy, Observable<RateLimitEvents> {
  readonly algorithm: RateAlgorithm;
  readonly state: RateState;
  /**
   * Takes `tokens` (default 1). Returns 0 on success, and otherwise a negative error number. It never
   * allocates or throws.
   */
  tryAcquire(tokens?: number): number;
  /**
   * Reserves a place in the queue, and returns how many milliseconds to wait for it. Returns a negative error
   * number if the queue is full, or that of ARGUMENT unless the algorithm is `gcra` or `leaky-bucket`. The
   * queue is as long as `maxWaitMs`, and without that option it has `burst` places.
   */
  reserve(tokens?: number): number;
  /**
   * Returns the milliseconds until `tokens` are available if nobody else takes any. Returns Infinity if that
   * many are never available at once.
   */
  waitMs(tokens?: number): number;
}

/** A rate limit with a queue, whose execute() may wait. */
export type QueuedRateLimit = Omit<RateLimit, "executeSync">;

const OF_QUEUES = KINDS.gcra;
const ARGUMENT = -ERRORS.ARGUMENT.number;
const LIMITED = -ERRORS.RATE_LIMITED.number;

export function createRateLimit(
  seams: Omit<PolicySeams, "random">,
  options: QueuedRateLimitOptions,
): QueuedRateLimit;
export function createRateLimit(seams: Omit<PolicySeams, "random">, options: RateLimitOptions): RateLimit;
export function createRateLimit(
  { core, clock }: Omit<PolicySeams, "random">,
  options: RateLimitOptions,
): QueuedRateLimit {
  checkOptions("rate-limit", options, OPTIONS);
  const { limit, periodMs = 1000, burst = limit, maxWaitMs } = options;
  const isGrouped = options.algorithm === undefined && options.burst === undefined;
  const { algorithm = isGrouped ? "sliding-log" : "token-bucket" } = options;
  const reporter = new Reporter<RateLimitEvents>("rate-limit", options);
  const { name } = reporter;
  check(name, options);
  const periodUs = Math.round(periodMs * US_PER_MS);
  const kind = isGrouped ? GROUPED_LOG : KINDS[algorithm];
  const meter = meterOf({ core, clock }, { limit, periodUs, burst, kind });
  const { take } = meter;
  let isOpen = true;
  const waitMs = (tokens = 1): number => (isOpen ? meter.waitMs(tokens, clock.monotonicMs()) : 0);
  const refused = (status: number): number => {
    if (status < 0 && reporter.isHeard) reporter.tell("refused", { retryAfterMs: waitMs() }, "refused");
    return status;
  };
  const tryAcquire = (tokens = 1): number => {
    if (!isOpen) return CLOSED_STATUS;
    const status = take(tokens);
    return status < 0 ? takeByExactTime(tokens, status) : status;
  };
  const takeByExactTime = (tokens: number, status: number): number =>
    refused(clock.exactMs?.() === undefined ? status : take(tokens));
  const reserve = (tokens = 1): number => {
    if (!isOpen) return CLOSED_STATUS;
    if (kind !== OF_QUEUES) return ARGUMENT;
    const nowMs = exactMs(clock);
    return refused(
      maxWaitMs === undefined ? meter.reserve(tokens, nowMs) : reserveWithin(meter, maxWaitMs, tokens, nowMs),
    );
  };
  const refusal = (retryAfterMs: number): TardigradeError =>
    new TardigradeError(
      "RATE_LIMITED",
      `The rate limit of ${limit} each ${periodMs} ms is used up; retry after ${Math.ceil(retryAfterMs)} ms.`,
      { context: { component: name, retryAfterMs } },
    );
  const runNow = <T>(work: Work<T>, call: CallScope): T => {
    const status = tryAcquire();
    if (status === CLOSED_STATUS) throw closedError(name);
    if (status < 0) throw refusal(waitMs());
    return work(call);
  };
  /** A place that was taken cannot be given back: who gives up while waiting has used it. */
  const runInTurn = <T>(work: Work<T>, call: CallScope): T | Promise<Awaited<T>> => {
    const delayMs = reserve();
    if (delayMs === CLOSED_STATUS) throw closedError(name);
    if (delayMs < 0) throw refusal(Math.max(0, meter.resetMs(clock.monotonicMs()) - (maxWaitMs ?? 0)));
    if (delayMs === 0) return work(call);
    return pause(timersOf(core, clock), delayMs, call).then(() => work(call)) as Promise<Awaited<T>>;
  };
  const run = maxWaitMs === undefined ? runNow : runInTurn;
  const close = (): void => {
    if (!isOpen) return;
    isOpen = false;
    meter.free();
  };
  const state = (): RateState => {
    const nowMs = clock.monotonicMs();
    return {
      limit,
      remaining: isOpen ? meter.remaining(nowMs) : 0,
      resetMs: isOpen ? meter.resetMs(nowMs) : 0,
      retryAfterMs: isOpen ? meter.waitMs(1, nowMs) : 0,
    };
  };
  const queued = withState(state, {
    name,
    algorithm,
    tryAcquire,
    reserve,
    waitMs,
    run,
    execute: <T>(work: Work<T>, executeOptions?: ExecuteOptions) => executeBy(queued, work, executeOptions),
    on: (event, listener) => reporter.on(event, listener),
    close,
    [Symbol.dispose]: close,
  });
  if (maxWaitMs !== undefined) return queued;
  const executeSync = <T>(work: Work<T>, executeOptions?: ExecuteOptions): T =>
    executeSyncBy(queued, work, executeOptions);
  return Object.defineProperty(queued, "executeSync", { value: executeSync });
}

const READ_STATE = Symbol("state");
const STATE: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: { [READ_STATE](): RateState }) {
    return this[READ_STATE]();
  },
};

/**
 * One getter for all limits: V8 keeps an object with a getter of its own as a hash table, and to look
 * tryAcquire up there costs as much as the decision.
 */
function withState(read: () => RateState, limit: Omit<QueuedRateLimit, "state">): QueuedRateLimit {
  return Object.defineProperties(limit, {
    kind: { value: "rate-limit" },
    state: STATE,
    [READ_STATE]: { value: read },
  }) as QueuedRateLimit;
}

/** What keeps count, in the core or beside it. */
interface LimitMeter {
  take(tokens: number): number;
  reserve(tokens: number, nowMs: number): number;
  remaining(nowMs: number): number;
  resetMs(nowMs: number): number;
  waitMs(tokens: number, nowMs: number): number;
  free(): void;
}

/** Reserves the next turn if it comes within `maxWaitMs`, however many calls wait already. */
function reserveWithin(meter: LimitMeter, maxWaitMs: number, tokens: number, exactNowMs: number): number {
  // The core rounds to microseconds, and both times below must round alike.
  const nowMs = Math.round(exactNowMs * US_PER_MS) / US_PER_MS;
  // The next turn comes when all calls before it have left.
  const turnMs = meter.resetMs(nowMs);
  if (turnMs > maxWaitMs) return LIMITED;
  // The core lets only `burst` tokens wait, so it is asked as of the time at which these have room.
  const status = meter.reserve(tokens, nowMs + meter.waitMs(tokens, nowMs));
  return status < 0 ? status : turnMs;
}

function meterOf(
  { core, clock }: Omit<PolicySeams, "random">,
  options: BucketOptions & { readonly kind: number },
): LimitMeter {
  const { raw } = core;
  const { limit, periodUs, burst, kind } = options;
  const isLong = periodUs > PERIOD_US_MAX;
  if (kind === GROUPED_LOG && !isLong) {
    const log = new CallLog(clock, options);
    return besideCore(log, (tokens) => log.take(tokens));
  }
  if (kind === KINDS["token-bucket"] && !isLong && isExact(options)) {
    const bucket = new DoubleBucket(clock, options);
    return besideCore(bucket, (tokens) => bucket.take(tokens));
  }
  const times = kind === GROUPED_LOG ? Math.min(limit, GROUPS_MAX) : limit;
  const entries = kind >= KINDS["sliding-log"] ? takeRegion(core, times * 8) : undefined;
  const unit = isLong ? IN_MILLISECONDS : 0;
  const period = isLong ? Math.round(periodUs / US_PER_MS) : periodUs;
  const handle = checkHandle(
    raw.limiterCreate(kind + unit, limit, period, burst, entries?.at ?? 0, clock.monotonicMs()),
    "The rate limit could not be created.",
  );
  // Every function below refers to it, so that it is collected with the last of them.
  const own = { handle };
  const free = heldFor(own, core, {
    handles: { limiterFree: handle },
    regions: entries === undefined ? [] : [entries],
  });
  return {
    take: (tokens) => raw.limiterTake(own.handle, tokens, clock.monotonicMs()),
    reserve: (tokens, atMs) => raw.limiterReserve(own.handle, tokens, atMs),
    remaining: (atMs) => raw.limiterRemaining(own.handle, atMs) >>> 0,
    resetMs: (atMs) => Math.max(0, raw.limiterResetMs(own.handle, atMs)),
    waitMs: (tokens, atMs) => Math.max(0, raw.limiterWaitMs(own.handle, tokens, atMs)),
    free,
  };
}

/** Each class brings its own `take`, so that V8 sees only one class at that call. */
function besideCore(counter: CallLog | DoubleBucket, take: LimitMeter["take"]): LimitMeter {
  return {
    take,
    reserve: () => ARGUMENT,
    remaining: (atMs) => counter.remaining(atMs),
    resetMs: (atMs) => counter.resetMs(atMs),
    waitMs: (tokens, atMs) => counter.waitMs(tokens, atMs),
    free: () => undefined,
  };
}

function check(name: string, options: RateLimitOptions): void {
  const { limit, periodMs = 1000, burst = limit, algorithm, maxWaitMs } = options;
  const isWhole = (value: number): boolean => Number.isInteger(value) && value > 0 && value <= 0xffff_ffff;
  if (!isWhole(limit) || !isWhole(burst) || !(periodMs * US_PER_MS >= 1 && periodMs <= PERIOD_MS_MAX)) {
    throw argument(
      name,
      `A rate limit needs whole numbers of 1 to 4,294,967,295 as limit and burst, and a periodMs of 0.001 to ` +
        `${PERIOD_MS_MAX}; for slower rates give a smaller limit.`,
    );
  }
  if (algorithm === "sliding-log" && limit > LOG_LIMIT_MAX) {
    throw argument(name, `A sliding log remembers each call, so its limit can be at most ${LOG_LIMIT_MAX}.`);
  }
  if (maxWaitMs === undefined) return;
  if (algorithm === undefined || KINDS[algorithm] !== OF_QUEUES)
    throw argument(
      name,
      "Only gcra and leaky-bucket can queue calls, so maxWaitMs needs one of them as algorithm.",
    );
  if (!(maxWaitMs > 0 && maxWaitMs <= WAIT_MS_MAX))
    throw argument(name, `maxWaitMs must be above 0 and at most ${WAIT_MS_MAX}.`);
}
