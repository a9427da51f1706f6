/**
 * Hedging (Dean, Barroso, "The Tail at Scale", 2013): when an answer is late, the same call is made once
 * more, and the first answer counts. For calls that may be made twice. What is late follows the latencies
 * seen, and hedges draw on a budget, since an other side that is slow for all is not helped by more calls.
 */
import type { CallScope, ExecuteOptions, Work } from "./call.ts";
import { contextOfNow } from "./context.ts";
import { type Observable, Reporter } from "./events.ts";
import { type AnswerOptions, judged } from "./fail-when.ts";
import { Latency, span } from "./latency.ts";
import { COMMON, checkOptions, type Kinds } from "./options.ts";
import {
  argument,
  type CommonOptions,
  closedError,
  exactMs,
  executeBy,
  isThenable,
  type Policy,
  type PolicySeams,
  whole,
} from "./policy.ts";
import { createRetryBudget, type RetryBudget, type RetryBudgetOptions } from "./retry-budget.ts";
import { type PolicyTimers, timersOf } from "./timers.ts";

export interface HedgeOptions extends CommonOptions, AnswerOptions {
  /**
   * Starts another call after this many milliseconds (above 0) without a result. Give either `delayMs` or
   * `adaptive`.
   */
  readonly delayMs?: number;
  /**
   * Sets the delay to a quantile of the observed latency (default 0.95), between minMs (default 1) and maxMs.
   * The delay is maxMs until 16 calls have been seen.
   */
  readonly adaptive?: AdaptiveHedge;
  /** The maximum number of concurrent calls, including the first, from 2 to 10. Default 2. */
  readonly attempts?: number;
  /**
   * Limits the extra calls. The default is { share: 0.1, perSecond: 1 }. When it is used up, the policy only
   * waits for the running calls.
   */
  readonly budget?: RetryBudget | RetryBudgetOptions | false;
}

interface AdaptiveHedge {
  readonly quantile?: number;
  readonly minMs?: number;
  readonly maxMs: number;
}

export interface HedgeEvents {
  /** An extra call has started. */
  readonly hedge: { readonly attempt: number };
  /** Which attempt answered first. */
  readonly success: { readonly attempt: number; readonly tookMs: number };
}

export interface HedgeState {
  /** The delay that a call would get if it began now. */
  readonly delayMs: number;
  readonly budgetLeft: number;
}

export interface Hedge extends Policy, Observable<HedgeEvents> {
  readonly state: HedgeState;
}

export function createHedge(seams: Omit<PolicySeams, "random">, options: HedgeOptions): Hedge {
  checkOptions("hedge", options, OPTIONS);
  if (options.adaptive !== undefined) checkOptions("hedge", options.adaptive, ADAPTIVE, "adaptive");
  return new LateHedge(seams, options);
}

const OPTIONS: Kinds<HedgeOptions> = {
  delayMs: "number",
  adaptive: "object",
  attempts: "number",
  budget: "any",
  failWhen: "function",
  ...COMMON,
};
const ADAPTIVE: Kinds<AdaptiveHedge> = { maxMs: "number", minMs: "number", quantile: "number" };

class LateHedge implements Hedge {
  readonly kind = "hedge";
  readonly #seams: Omit<PolicySeams, "random">;
  readonly #timers: PolicyTimers;
  readonly #reporter: Reporter<HedgeEvents>;
  readonly #attempts: number;
  readonly #fixedMs: number;
  readonly #latency: Latency | undefined;
  readonly #budget: RetryBudget | undefined;
  readonly #ownsBudget: boolean;
  /** Options that say which answers are failures; undefined when none do. */
  readonly #answers: AnswerOptions | undefined;
  #isOpen = true;

  constructor(seams: Omit<PolicySeams, "random">, options: HedgeOptions) {
    const { delayMs, adaptive, budget } = options;
    this.#seams = seams;
    this.#timers = timersOf(seams.core, seams.clock);
    this.#reporter = new Reporter(this.kind, options);
    this.#answers = options.failWhen === undefined ? undefined : options;
    this.#attempts = whole(this.name, "attempts", options.attempts ?? 2, { min: 2, max: 10 });
    if ((delayMs === undefined) === (adaptive === undefined))
      throw argument(
        this.name,
        "A hedge needs exactly one of `delayMs` and `adaptive`, such as hedge({ delayMs: 50 }).",
      );
    this.#fixedMs = delayMs === undefined ? 0 : span(this.name, "delayMs", delayMs);
    this.#latency =
      adaptive === undefined
        ? undefined
        : new Latency(seams.core, this.name, { quantile: 0.95, minMs: 1, ...adaptive, factor: 1 });
    const given = budget !== undefined && budget !== false && "tryRetry" in budget ? budget : undefined;
    this.#ownsBudget = budget !== false && given === undefined;
    this.#budget =
      given ??
      (budget === false ? undefined : createRetryBudget(seams, { share: 0.1, perSecond: 1, ...budget }));
  }

  get name(): string {
    return this.#reporter.name;
  }

  get state(): HedgeState {
    return { delayMs: this.#delayMs(), budgetLeft: this.#budget?.left ?? Number.POSITIVE_INFINITY };
  }

  #delayMs(): number {
    return this.#latency === undefined ? this.#fixedMs : this.#latency.ms;
  }

  run<T>(given: Work<T>, call: CallScope): T | Promise<Awaited<T>> {
    const work = this.#answers === undefined ? given : judged(given, this.#answers, this.name);
    if (!this.#isOpen) throw closedError(this.name);
    this.#budget?.call();
    const startedMs = exactMs(this.#seams.clock);
    const first = call.within(1);
    let result: T;
    try {
      result = work(first);
    } catch (error) {
      result = Promise.reject(error) as T;
    }
    if (!isThenable(result)) return result;
    return this.#race(work, call, first, result as PromiseLike<Awaited<T>>, startedMs);
  }

  #race<T>(
    work: Work<T>,
    call: CallScope,
    first: CallScope,
    result: PromiseLike<Awaited<T>>,
    startedMs: number,
  ): Promise<Awaited<T>> {
    return new Promise((resolve, reject) => {
      const scopes = [first];
      let failed = 0;
      let isOver = false;
      let timer = 0;
      const finish = (winner: CallScope | undefined, answer?: unknown): void => {
        isOver = true;
        this.#timers.stop(timer);
        forget();
        const reason = call.isAborted
          ? call.reason
          : new DOMException(
              "This attempt was cancelled, because another attempt of the hedged call answered first.",
              "AbortError",
            );
        for (const scope of scopes) {
          if (scope !== winner) scope.abort(reason);
          scope.end(scope === winner ? answer : undefined);
        }
      };
      const follow = (scope: CallScope, attempt: PromiseLike<Awaited<T>>): void => {
        attempt.then(
          (value) => {
            if (isOver) return;
            finish(scope, value);
            this.#answered(scope.attempt, startedMs);
            resolve(value);
          },
          (error: unknown) => {
            if (isOver) return;
            failed += 1;
            // A failure is an early answer: the next attempt need not wait.
            if (!another() && failed === scopes.length) {
              finish(undefined);
              reject(error);
            }
          },
        );
      };
      const another = (): boolean => {
        const mayHedge = scopes.length < this.#attempts && !call.isAborted && this.#isOpen;
        if (!mayHedge || this.#budget?.tryRetry() === false) return false;
        const scope = call.within(scopes.length + 1);
        scopes.push(scope);
        if (this.#reporter.isHeard) this.#reporter.tell("hedge", { attempt: scope.attempt }, "hedge");
        wait();
        try {
          follow(scope, Promise.resolve(work(scope)));
        } catch (error) {
          follow(scope, Promise.reject(error));
        }
        return true;
      };
      const wait = (): void => {
        this.#timers.stop(timer);
        if (scopes.length < this.#attempts)
          timer = this.#timers.start(this.#delayMs(), another, contextOfNow());
      };
      const forget = call.onAbort((reason) => {
        if (isOver) return;
        finish(undefined);
        reject(reason);
      });
      wait();
      follow(first, result);
    });
  }

  #answered(attempt: number, startedMs: number): void {
    const tookMs = Math.max(0, exactMs(this.#seams.clock) - startedMs);
    this.#latency?.record(tookMs);
    if (this.#reporter.isHeard)
      this.#reporter.tell("success", { attempt, tookMs }, attempt === 1 ? "first" : "hedged");
  }

  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>> {
    return executeBy(this, work, options);
  }

  on<Name extends keyof HedgeEvents>(event: Name, listener: (detail: HedgeEvents[Name]) => void): Disposable {
    return this.#reporter.on(event, listener);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#latency?.close();
    if (this.#ownsBudget) this.#budget?.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
