/**
 * Timeout: a call that takes too long is given up. assembly/resilience/latency.ts follows what is usual,
 * timer-wheel.ts counts the time.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { CallScope, ExecuteOptions, Work } from "./call.ts";
import { contextOfNow } from "./context.ts";
import { type Observable, Reporter } from "./events.ts";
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
} from "./policy.ts";
import { type PolicyTimers, timersOf } from "./timers.ts";

export interface AdaptiveTimeout {
  /** The latency quantile on which the timeout is based, from 0.001 to 0.999. Default 0.99. */
  readonly quantile?: number;
  /** The timeout is this multiple of that quantile, from 1 to 1,000. Default 2. */
  readonly factor?: number;
  /** The shortest timeout. Default 1. */
  readonly minMs?: number;
  /** The longest timeout, up to 4,294,967 ms. It also applies until 16 calls have been seen. */
  readonly maxMs: number;
}

export interface TimeoutOptions extends CommonOptions {
  /**
   * The timeout, above 0 and up to 4,294,967 ms. Give either `ms` or `adaptive`. It ends when your function
   * returns, and fetch() returns as soon as the headers have arrived. To limit the body too, read it inside
   * the function: `async ({ signal }) => (await fetch(url, { signal })).json()`. A body that you read later
   * has no time limit, but the caller's signal still cancels it.
   */
  readonly ms?: number;
  /** Adapts the timeout to the observed latency. */
  readonly adaptive?: AdaptiveTimeout;
  /**
   * `forced` (the default) aborts the signal and rejects on time, and drops a result that comes later.
   * `cooperative` aborts the signal and waits until the function has ended, so use it only for functions that
   * observe their signal.
   */
  readonly strategy?: "forced" | "cooperative";
}

/**
 * For the compiler: one of the two, no more and no less. Options whose type leaves it open are checked when
 * they are given.
 */
export type OneLimit<Options> = "ms" extends keyof Options
  ? Options extends { readonly ms: number; readonly adaptive: AdaptiveTimeout }
    ? { readonly adaptive: undefined }
    : unknown
  : "adaptive" extends keyof Options
    ? unknown
    : { readonly ms: number };

export interface TimeoutEvents {
  readonly timeout: { readonly timeoutMs: number };
  readonly settled: { readonly tookMs: number };
}

export interface TimeoutState {
  /** The timeout that a call would get if it began now. */
  readonly timeoutMs: number;
  readonly underWay: number;
}

export interface Timeout extends Policy, Observable<TimeoutEvents> {
  readonly state: TimeoutState;
  /**
   * Starts a timer that calls `expire` after timeoutMs, unless you stop it. Returns the timer's id, which is
   * above 0, or a negative error number. It never allocates.
   */
  start(expire: () => void): number;
  /** Stops a timer. Returns false if it is no longer running. */
  stop(timer: number): boolean;
}

export function createTimeout(seams: Omit<PolicySeams, "random">, options: TimeoutOptions): Timeout {
  checkOptions("timeout", options, OPTIONS);
  if (options.adaptive !== undefined) checkOptions("timeout", options.adaptive, ADAPTIVE, "adaptive");
  return new WheelTimeout(seams, options);
}

const OPTIONS: Kinds<TimeoutOptions> = {
  ms: "number",
  adaptive: "object",
  strategy: ["forced", "cooperative"],
  ...COMMON,
};
const ADAPTIVE: Kinds<AdaptiveTimeout> = {
  maxMs: "number",
  minMs: "number",
  quantile: "number",
  factor: "number",
};

class WheelTimeout implements Timeout {
  readonly kind = "timeout";
  readonly #seams: Omit<PolicySeams, "random">;
  readonly #timers: PolicyTimers;
  readonly #reporter: Reporter<TimeoutEvents>;
  readonly #isForced: boolean;
  readonly #fixedMs: number;
  readonly #latency: Latency | undefined;
  #isOpen = true;
  #underWay = 0;

  constructor(seams: Omit<PolicySeams, "random">, options: TimeoutOptions) {
    this.#seams = seams;
    this.#timers = timersOf(seams.core, seams.clock);
    this.#reporter = new Reporter(this.kind, options);
    this.#isForced = (options.strategy ?? "forced") === "forced";
    const { ms, adaptive } = options;
    if ((ms === undefined) === (adaptive === undefined))
      throw argument(
        this.name,
        "A timeout needs exactly one of `ms` and `adaptive`, such as timeout({ ms: 2000 }).",
      );
    this.#fixedMs = ms === undefined ? 0 : span(this.name, "ms", ms);
    this.#latency =
      adaptive === undefined
        ? undefined
        : new Latency(seams.core, this.name, { quantile: 0.99, factor: 2, minMs: 1, ...adaptive });
  }

  get name(): string {
    return this.#reporter.name;
  }

  get state(): TimeoutState {
    return { timeoutMs: this.#timeoutMs(), underWay: this.#underWay };
  }

  #timeoutMs(): number {
    return this.#latency === undefined ? this.#fixedMs : this.#latency.ms;
  }

  start(expire: () => void): number {
    return this.#timers.start(this.#timeoutMs(), expire, contextOfNow());
  }

  stop(timer: number): boolean {
    return this.#timers.stop(timer);
  }

  run<T>(work: Work<T>, call: CallScope): T | Promise<Awaited<T>> {
    if (!this.#isOpen) throw closedError(this.name);
    const timeoutMs = this.#timeoutMs();
    const scope = call.within();
    const measures = this.#latency !== undefined || this.#reporter.isHeard;
    const startedMs = measures ? exactMs(this.#seams.clock) : 0;
    let giveUp: ((error: unknown) => void) | undefined;
    let late: TardigradeError | undefined;
    // A signal has the context of whoever asked for it: only listeners of ours need one.
    const context = this.#reporter.isHeard ? contextOfNow() : undefined;
    const expire = (): void => {
      late = this.#timedOut(timeoutMs);
      scope.abort(late);
      giveUp?.(late);
    };
    const timer = this.#timers.start(timeoutMs, expire, context);
    this.#underWay += 1;
    const settle = (answer?: unknown): void => {
      this.#timers.stop(timer);
      this.#underWay -= 1;
      scope.end(answer);
      if (measures && late === undefined) this.#settled(exactMs(this.#seams.clock) - startedMs);
    };
    let result: T;
    try {
      result = work(scope);
    } catch (error) {
      settle();
      throw error;
    }
    if (!isThenable(result)) {
      settle();
      return result;
    }
    const pending = result as PromiseLike<Awaited<T>>;
    if (!this.#isForced) {
      return pending.then(
        (value) => {
          settle(value);
          return value;
        },
        (error: unknown) => {
          settle();
          // Work that heeds its signal rejects with the reason of it, or with something about that.
          throw late ?? error;
        },
      ) as Promise<Awaited<T>>;
    }
    return new Promise((resolve, reject) => {
      let isOver = false;
      const over = (answer?: unknown): boolean => {
        if (isOver) return true;
        isOver = true;
        settle(answer);
        forget?.();
        return false;
      };
      giveUp = (error) => {
        if (!over()) reject(error);
      };
      const forget = call.canAbort
        ? call.onAbort((reason) => {
            scope.abort(reason);
            giveUp?.(reason);
          })
        : undefined;
      pending.then(
        (value) => {
          if (!over(value)) resolve(value);
        },
        (error: unknown) => giveUp?.(error),
      );
    });
  }

  #settled(tookMs: number): void {
    this.#latency?.record(tookMs);
    if (this.#reporter.isHeard) this.#reporter.tell("settled", { tookMs });
  }

  #timedOut(timeoutMs: number): TardigradeError {
    // What did not end in time took that long at least: without it the timeout would only ever shrink.
    this.#latency?.record(timeoutMs);
    if (this.#reporter.isHeard) this.#reporter.tell("timeout", { timeoutMs }, "timeout");
    return new TardigradeError(
      "TIMED_OUT",
      `The call took longer than ${Number(timeoutMs.toPrecision(4))} ms.`,
      {
        context: { component: this.name, timeoutMs },
      },
    );
  }

  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>> {
    return executeBy(this, work, options);
  }

  on<Name extends keyof TimeoutEvents>(
    event: Name,
    listener: (detail: TimeoutEvents[Name]) => void,
  ): Disposable {
    return this.#reporter.on(event, listener);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#latency?.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
