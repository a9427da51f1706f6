/** Retry. */

import { random } from "tardigrade/firmware";
import { announceForgotten, RECENT_ATTEMPTS } from "../retained.ts";
import { pause, Scope } from "./call.ts";
import { adaptiveAttempts, backoffUs } from "./core";
import { argument, failureAfter, TardigradeError } from "./errors.ts";
import { isWhole, isWithin, SPAN_MS_MAX, thousandths, U32_MAX } from "./numbers.ts";
import {
  type AnswerOptions,
  BasePolicy,
  type CommonOptions,
  follow,
  judged,
  type Observable,
  type Policy,
  type Step,
} from "./policy.ts";
import { Budget, type RetryBudget, type RetryBudgetOptions } from "./retry-budget.ts";

/** An adaptive retry looks back on this many attempts, and wants to have seen that many. */
const ADAPTIVE_CALLS = 64;
const ADAPTIVE_CALLS_MIN = 10;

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
  readonly retry: { readonly attempt: number; readonly delayMs: number; readonly error: unknown };
  readonly success: { readonly attempts: number };
  readonly giveUp: { readonly attempts: number; readonly error: unknown };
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
export function retry(options: RetryOptions = {}): Retry {
  return new BackoffRetry(options);
}

class BackoffRetry extends BasePolicy<RetryEvents> implements Retry {
  private readonly attempts: number;
  private readonly baseUs: number;
  private readonly capUs: number;
  private readonly budget: RetryBudget | undefined;
  private readonly recent: RecentAttempts | undefined;

  constructor(private readonly options: RetryOptions) {
    super(options.name ?? "retry");
    const { attempts = 5, baseMs = 100, capMs = 30_000, budget } = options;
    if (!isWhole(attempts, 1, U32_MAX)) throw argument("attempts must be a whole number from 1.");
    if (!isWithin(baseMs, 0.001, capMs) || capMs > SPAN_MS_MAX)
      throw argument("A retry needs 0.001 <= baseMs <= capMs <= 4294967.");
    this.attempts = attempts;
    this.baseUs = thousandths(baseMs);
    this.capUs = thousandths(capMs);
    if (budget === false) this.budget = undefined;
    else this.budget = budget instanceof Budget ? budget : new Budget(budget as RetryBudgetOptions);
    this.recent = options.adaptive ? new RecentAttempts() : undefined;
  }

  get state(): RetryState {
    return { attempts: this.worthwhile(), budgetLeft: this.budget?.left ?? Infinity };
  }

  run(given: Step, call: Scope): unknown {
    const work = judged(given, this.options.failWhen, this.name);
    this.budget?.call();
    return follow(
      work,
      call,
      (value) => this.succeeded(value, 1),
      (error) => this.again(work, call, error),
    );
  }

  private async again(work: Step, call: Scope, first: unknown): Promise<unknown> {
    let error = first;
    let delayMs = 0;
    for (let attempt = 1; ; attempt += 1) {
      this.recent?.add(1);
      try {
        delayMs = this.delayAfter(error, attempt, delayMs, call);
      } catch (last) {
        this.listeners?.tell("giveUp", { attempts: attempt, error });
        throw last;
      }
      this.listeners?.tell("retry", { attempt, delayMs, error });
      if (delayMs > 0 || this.options.backoff !== "none") await pause(delayMs, call);
      try {
        return this.succeeded(await work(new Scope(attempt + 1, call.signal, call.priority)), attempt + 1);
      } catch (next) {
        error = next;
      }
    }
  }

  /** Throws if there is to be no further attempt. */
  private delayAfter(error: unknown, attempt: number, lastMs: number, call: Scope): number {
    const { retryIf, retryAfter = retryAfterOf, retryAfterMaxMs = 60_000, rethrow } = this.options;
    if (call.signal.aborted || retryIf?.(error, attempt) === false) throw error;
    const askedMs = retryAfter(error) ?? 0;
    if (askedMs > retryAfterMaxMs) throw error;
    if (attempt >= this.worthwhile())
      throw rethrow ? error : failureAfter("RETRIES_EXHAUSTED", "All attempts failed.", this.name, error);
    if (this.budget?.tryRetry() === false)
      throw rethrow ? error : failureAfter("RETRY_BUDGET", "The retry budget is used up.", this.name, error);
    return Math.max(this.backoffMs(attempt, lastMs), askedMs);
  }

  /** assembly/resilience/retry.ts numbers the kinds of backoff and jitter. */
  private backoffMs(failures: number, lastMs: number): number {
    const { backoff, jitter } = this.options;
    if (backoff === "none") return 0;
    const growth = backoff === "constant" ? 1 : backoff === "linear" ? 2 : backoff === "fibonacci" ? 3 : 0;
    const shape = jitter === "none" ? 0 : jitter === "equal" ? 2 : jitter === "decorrelated" ? 3 : 1;
    const lastUs = lastMs === 0 ? this.baseUs : Math.min(lastMs * 1000, this.capUs);
    return backoffUs(growth, this.baseUs, this.capUs, failures, shape, random(), lastUs) / 1000;
  }

  private worthwhile(): number {
    const { attempts, recent } = this;
    if (recent === undefined) return attempts;
    return adaptiveAttempts(attempts, recent.count, recent.failures, ADAPTIVE_CALLS_MIN);
  }

  private succeeded(value: unknown, attempts: number): unknown {
    this.recent?.add(0);
    this.listeners?.tell("success", { attempts });
    return value;
  }
}

function retryAfterOf(error: unknown): number | undefined {
  return error instanceof TardigradeError ? error.context.retryAfterMs : undefined;
}

/** The last attempts, in a circle. */
class RecentAttempts {
  count = 0;
  failures = 0;
  private readonly failed: Uint8Array = new Uint8Array(ADAPTIVE_CALLS);
  private next = 0;

  constructor() {
    announceForgotten(RECENT_ATTEMPTS);
  }

  add(failed: 0 | 1): void {
    this.failures += failed - this.failed[this.next];
    this.failed[this.next] = failed;
    this.next = (this.next + 1) % ADAPTIVE_CALLS;
    if (this.count < ADAPTIVE_CALLS) this.count += 1;
  }
}
