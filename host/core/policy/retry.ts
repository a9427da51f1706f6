/**
 * Retry with the core's backoff; assembly/resilience/retry.ts has the kinds of backoff and jitter,
 * retry-budget.ts the budget.
 */
import { messageOf, TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { BACKOFFS, type Backoff, createBackoff, JITTERS } from "./backoff.ts";
import type { CallScope, ExecuteOptions, Work } from "./call.ts";
import { type Observable, Reporter } from "./events.ts";
import { type AnswerOptions, judged } from "./fail-when.ts";
import { COMMON, checkOptions, type Kinds } from "./options.ts";
import {
  argument,
  type CommonOptions,
  closedError,
  executeBy,
  isThenable,
  type Policy,
  type PolicySeams,
} from "./policy.ts";
import { retryAfterOf } from "./retry-after.ts";
import { createRetryBudget, type RetryBudget, type RetryBudgetOptions } from "./retry-budget.ts";
import { type PolicyTimers, pause, timersOf } from "./timers.ts";

const US_PER_MS = 1000;
const DELAY_MS_MAX = 4_294_967;
const EXHAUSTED = -ERRORS.RETRIES_EXHAUSTED.number;
const OVER_BUDGET = -ERRORS.RETRY_BUDGET.number;
/** Attempts that adaptive retries look back on, and that they want to have seen. */
const ADAPTIVE_CALLS = 64;
const ADAPTIVE_CALLS_MIN = 10;

export interface RetryOptions extends CommonOptions, AnswerOptions {
  /** The total number of attempts, including the first. It must be at least 1. Default 5. */
  readonly attempts?: number;
  /**
   * How the delay grows, in multiples of baseMs: 1, 2, 4 (`exponential`, the default), always 1 (`constant`),
   * 1, 2, 3 (`linear`), or as the Fibonacci numbers. With `none`, the next attempt starts at once.
   */
  readonly backoff?: keyof typeof BACKOFFS | "none";
  /** The delay after the first failure. Default 100. */
  readonly baseMs?: number;
  /** The longest delay, at most 4,294,967 ms. Default 30,000. */
  readonly capMs?: number;
  /**
   * How delays are randomised. Default `full`. `decorrelated` replaces the backoff, and picks each delay
   * between baseMs and three times the previous delay.
   */
  readonly jitter?: keyof typeof JITTERS;
  /**
   * Selects the errors that are retried. By default all are, except aborts and the errors of closed policies.
   */
  readonly retryIf?: (error: unknown, attempt: number) => boolean;
  /**
   * Limits retries to a fraction of the calls. The default is { share: 0.2, perSecond: 10 }. Pass a
   * retryBudget() to share one between policies, or false for no limit. When it is used up, the call fails
   * with RETRY_BUDGET, whose cause is the last error.
   */
  readonly budget?: RetryBudget | RetryBudgetOptions | false;
  /**
   * Makes fewer attempts when fewer of the last 64 have succeeded, because retries help only against brief
   * faults. Default false.
   */
  readonly adaptive?: boolean;
  /**
   * Returns the minimum delay that an error asks for, in milliseconds. By default this is a TardigradeError's
   * retryAfterMs, or the Retry-After header of the error or of its `response`.
   */
  readonly retryAfter?: (error: unknown) => number | undefined;
  /** If an error asks for a longer delay than this, the call fails without a retry. Default 60,000. */
  readonly retryAfterMaxMs?: number;
  /**
   * After the last attempt, throws the last error itself, and not RETRIES_EXHAUSTED or RETRY_BUDGET with that
   * error as the cause. Default false.
   */
  readonly rethrow?: boolean;
}

export interface RetryEvents {
  /** An attempt has failed, and the delay before the next one begins. */
  readonly retry: { readonly attempt: number; readonly delayMs: number; readonly error: unknown };
  readonly success: { readonly attempts: number };
  readonly giveUp: { readonly attempts: number; readonly error: unknown };
}

export interface RetryState {
  /** The number of attempts that a call would get now. */
  readonly attempts: number;
  /** Retries that the budget has left; Infinity without one. */
  readonly budgetLeft: number;
}

export interface Retry extends Policy, Observable<RetryEvents> {
  readonly state: RetryState;
  /**
   * Returns the delay before the next attempt in milliseconds, for use in your own loop. `failures` counts
   * the failed attempts from 1, and `lastMs` is the previous delay. A negative result is the error number of
   * RETRIES_EXHAUSTED or RETRY_BUDGET. It never allocates.
   */
  nextDelay(failures: number, lastMs?: number): number;
}

export function createRetry(seams: PolicySeams, options: RetryOptions = {}): Retry {
  checkOptions("retry", options, OPTIONS);
  return new BackoffRetry(seams, options);
}

const OPTIONS: Kinds<RetryOptions> = {
  attempts: "number",
  backoff: [...Object.keys(BACKOFFS), "none"],
  baseMs: "number",
  capMs: "number",
  jitter: Object.keys(JITTERS),
  retryIf: "function",
  budget: "any",
  adaptive: "boolean",
  retryAfter: "function",
  retryAfterMaxMs: "number",
  rethrow: "boolean",
  failWhen: "function",
  ...COMMON,
};

class BackoffRetry implements Retry {
  readonly kind = "retry";
  readonly #seams: PolicySeams;
  readonly #timers: PolicyTimers;
  readonly #reporter: Reporter<RetryEvents>;
  readonly #options: RetryOptions;
  readonly #attempts: number;
  readonly #backoff: Backoff;
  readonly #budget: RetryBudget | undefined;
  readonly #ownsBudget: boolean;
  /** For adaptive retries: how the last attempts ended, in a circle, and the failures among them. */
  readonly #ended: boolean[] = [];
  #endedAt = 0;
  #failures = 0;
  /** Options that say which answers are failures; undefined when none do. */
  readonly #answers: AnswerOptions | undefined;
  #isOpen = true;

  constructor(seams: PolicySeams, options: RetryOptions) {
    const { attempts = 5, baseMs = 100, capMs = 30_000, backoff = "exponential", budget } = options;
    this.#seams = seams;
    this.#timers = timersOf(seams.core, seams.clock);
    this.#reporter = new Reporter(this.kind, options);
    this.#answers = options.failWhen === undefined ? undefined : options;
    this.#options = options;
    const ranged = baseMs * US_PER_MS >= 1 && capMs >= baseMs && capMs <= DELAY_MS_MAX;
    if (!Number.isInteger(attempts) || attempts < 1 || !ranged) {
      throw argument(
        this.name,
        `A retry needs a whole number of attempts from 1, and 0.001 <= baseMs <= capMs <= ${DELAY_MS_MAX}.`,
      );
    }
    this.#attempts = attempts;
    this.#backoff =
      backoff === "none" ? () => 0 : createBackoff(seams, { ...options, backoff, baseMs, capMs });
    this.#ownsBudget = budget !== false && !(budget !== undefined && "tryRetry" in budget);
    this.#budget =
      budget === false
        ? undefined
        : budget !== undefined && "tryRetry" in budget
          ? budget
          : createRetryBudget(seams, budget);
  }

  get name(): string {
    return this.#reporter.name;
  }

  get state(): RetryState {
    return {
      attempts: this.#worthwhile(),
      budgetLeft: this.#budget === undefined ? Number.POSITIVE_INFINITY : this.#budget.left,
    };
  }

  #worthwhile(): number {
    if (this.#options.adaptive !== true) return this.#attempts;
    const { raw } = this.#seams.core;
    return raw.adaptiveAttempts(this.#attempts, this.#ended.length, this.#failures, ADAPTIVE_CALLS_MIN) >>> 0;
  }

  nextDelay(failures: number, lastMs = 0): number {
    if (failures >= this.#worthwhile()) return EXHAUSTED;
    if (this.#budget !== undefined && !this.#budget.tryRetry()) return OVER_BUDGET;
    return this.#backoff(failures, lastMs);
  }

  run<T>(given: Work<T>, call: CallScope): T | Promise<Awaited<T>> {
    const work = this.#answers === undefined ? given : judged(given, this.#answers, this.name);
    if (!this.#isOpen) throw closedError(this.name);
    this.#budget?.call();
    let result: T;
    try {
      result = work(call);
    } catch (error) {
      return this.#again(work, call, error);
    }
    if (!isThenable(result)) {
      this.#succeeded(1);
      return result;
    }
    return result.then(
      (value) => {
        this.#succeeded(1);
        return value;
      },
      (error: unknown) => this.#again(work, call, error),
    ) as Promise<Awaited<T>>;
  }

  /** After the first attempt, which most calls end with. */
  async #again<T>(work: Work<T>, call: CallScope, first: unknown): Promise<Awaited<T>> {
    let error = first;
    let delayMs = 0;
    for (let attempt = 1; ; attempt += 1) {
      this.#ends(true);
      delayMs = this.#delayAfter(error, attempt, delayMs, call);
      if (this.#reporter.isHeard) this.#reporter.tell("retry", { attempt, delayMs, error }, "retry");
      if (delayMs > 0 || this.#options.backoff !== "none") await pause(this.#timers, delayMs, call);
      if (!this.#isOpen) throw closedError(this.name);
      const scope = call.again(attempt + 1);
      try {
        const value = await work(scope);
        this.#succeeded(attempt + 1);
        return value;
      } catch (next) {
        error = next;
      } finally {
        scope.end();
      }
    }
  }

  /** The wait before another attempt; throws when there is none. */
  #delayAfter(error: unknown, attempt: number, lastMs: number, call: CallScope): number {
    const { retryIf, retryAfter = retryAfterOf, retryAfterMaxMs = 60_000 } = this.#options;
    const isClosed = error instanceof TardigradeError && error.code === "POLICY_CLOSED";
    if (call.isAborted || isClosed || retryIf?.(error, attempt) === false)
      throw this.#gaveUp(attempt, error, error);
    const askedMs = retryAfter(error) ?? 0;
    if (askedMs > retryAfterMaxMs) throw this.#gaveUp(attempt, error, error);
    const delayMs = this.nextDelay(attempt, lastMs);
    if (delayMs < 0) {
      const told = delayMs === OVER_BUDGET ? overBudget : exhausted;
      throw this.#gaveUp(attempt, error, this.#options.rethrow ? error : told(this.name, attempt, error));
    }
    return Math.max(delayMs, askedMs);
  }

  #gaveUp(attempts: number, error: unknown, told: unknown): unknown {
    if (this.#reporter.isHeard) this.#reporter.tell("giveUp", { attempts, error }, "gave-up");
    return told;
  }

  #succeeded(attempts: number): void {
    this.#ends(false);
    if (this.#reporter.isHeard) this.#reporter.tell("success", { attempts }, "success");
  }

  #ends(failed: boolean): void {
    if (this.#options.adaptive !== true) return;
    if (this.#ended[this.#endedAt] === true) this.#failures -= 1;
    this.#ended[this.#endedAt] = failed;
    if (failed) this.#failures += 1;
    this.#endedAt = (this.#endedAt + 1) % ADAPTIVE_CALLS;
  }

  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>> {
    return executeBy(this, work, options);
  }

  on<Name extends keyof RetryEvents>(event: Name, listener: (detail: RetryEvents[Name]) => void): Disposable {
    return this.#reporter.on(event, listener);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    if (this.#ownsBudget) this.#budget?.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function exhausted(component: string, attempts: number, cause: unknown): TardigradeError {
  return new TardigradeError(
    "RETRIES_EXHAUSTED",
    `All ${attempts} attempts failed; the last: ${messageOf(cause)}`,
    {
      cause,
      context: { component, attempts },
    },
  );
}

function overBudget(component: string, attempts: number, cause: unknown): TardigradeError {
  return new TardigradeError(
    "RETRY_BUDGET",
    `The retry budget is used up. After ${attempts} attempts, the last error was: ${messageOf(cause)}`,
    { cause, context: { component, attempts } },
  );
}
