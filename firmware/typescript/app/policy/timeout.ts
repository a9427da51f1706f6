/** Timeout. */

import { exactNow } from "tardigrade/firmware";
import { powersDown, retainObject } from "../../library/primitives";
import { POLICY } from "../retained.ts";
import { Scope, Signal, Wait } from "./call.ts";
import { latencyBytes, latencyInit, latencyRecord, latencyTimeoutUs } from "./core";
import { argument, failure } from "./errors.ts";
import { isSpan, isWithin, thousandths, U32_MAX } from "./numbers.ts";
import { BasePolicy, type CommonOptions, type Observable, type Policy, type Step } from "./policy.ts";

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
}

/** Fails calls that take too long, with TIMED_OUT. It cannot stop your function, but aborts the call's signal. */
export function timeout(options: TimeoutOptions): Timeout {
  return new TimerTimeout(options);
}

class TimerTimeout extends BasePolicy<TimeoutEvents> implements Timeout {
  private readonly fixedMs: number;
  private readonly latency: Latency | undefined;
  private readonly isForced: boolean;
  private underWay = 0;

  constructor({ name, ms, adaptive, strategy }: TimeoutOptions) {
    super(name ?? "timeout");
    if (ms === undefined ? adaptive === undefined : adaptive !== undefined)
      throw argument("A timeout needs exactly one of `ms` and `adaptive`, such as timeout({ ms: 2000 }).");
    if (ms !== undefined && !isSpan(ms)) throw argument("ms must be above 0 and at most 4294967.");
    this.fixedMs = ms ?? 0;
    this.latency = adaptive === undefined ? undefined : new Latency(adaptive);
    this.isForced = strategy === undefined || strategy === "forced";
  }

  get state(): TimeoutState {
    return { timeoutMs: this.latency?.ms ?? this.fixedMs, underWay: this.underWay };
  }

  run(work: Step, call: Scope): unknown {
    const timeoutMs = this.latency?.ms ?? this.fixedMs;
    const startedUs = exactNow();
    const outer = call.signal;
    const inner = new Signal();
    const passAbortOn = (): void => inner.abort(outer.reason);
    let late: Error | undefined;
    if (outer.aborted) passAbortOn();
    outer.addEventListener("abort", passAbortOn);
    this.underWay += 1;
    // A cooperative call waits for its work also after an abort, so it listens to a signal that stays quiet.
    const wait = new Wait(this.isForced ? outer : new Signal(), () => {
      outer.removeEventListener("abort", passAbortOn);
      this.underWay -= 1;
      if (late === undefined) this.settled(exactNow() - startedUs);
    });
    wait.limit(timeoutMs, () => {
      late = this.timedOut(timeoutMs);
      inner.abort(late);
      if (this.isForced) wait.fail(late);
    });
    let result: unknown;
    try {
      result = work(new Scope(call.attempt, inner, call.priority));
    } finally {
      if (!(result instanceof Promise)) wait.end();
    }
    if (!(result instanceof Promise)) return result;
    result.then(
      (value) => wait.end(value),
      (error) => wait.fail(late ?? error),
    );
    return wait.promise;
  }

  private settled(tookUs: number): void {
    this.latency?.record(tookUs);
    this.listeners?.tell("settled", { tookMs: tookUs / 1000 });
  }

  private timedOut(timeoutMs: number): Error {
    // The call took at least this long. Without that sample, an adaptive timeout could only shrink.
    this.latency?.record(thousandths(timeoutMs));
    this.listeners?.tell("timeout", { timeoutMs });
    return failure("TIMED_OUT", "The call took longer than its timeout.", this.name);
  }
}

class Latency {
  private struct: Uint8Array = new Uint8Array(latencyBytes());
  private readonly factorMilli: number;
  private readonly minUs: number;
  private readonly maxUs: number;

  constructor({ quantile = 0.99, factor = 2, minMs = 1, maxMs }: AdaptiveTimeout) {
    if (!isSpan(minMs) || !isSpan(maxMs) || minMs > maxMs)
      throw argument("An adaptive timeout needs 0 < minMs <= maxMs <= 4294967.");
    if (!isWithin(factor, 1, 1000)) throw argument("adaptive.factor must be from 1 to 1000.");
    if (!isWithin(quantile, 0.001, 0.999)) throw argument("adaptive.quantile must be from 0.001 to 0.999.");
    this.factorMilli = thousandths(factor);
    this.minUs = thousandths(minMs);
    this.maxUs = thousandths(maxMs);
    latencyInit(this.struct, thousandths(quantile));
    if (powersDown()) this.struct = retainObject(this.struct, POLICY, "");
  }

  get ms(): number {
    return latencyTimeoutUs(this.struct, this.factorMilli, this.minUs, this.maxUs) / 1000;
  }

  record(tookUs: number): void {
    latencyRecord(this.struct, Math.min(tookUs, U32_MAX));
  }
}
