/**
 * Circuit breaker over the core's; assembly/resilience/breaker.ts has the state machine, throttle.ts the
 * adaptive threshold.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import type { Core } from "../core.ts";
import type { CoreExports } from "../core-exports.ts";
import { heldFor } from "../forgotten.ts";
import { hook } from "../telemetry.ts";
import {
  type CircuitBreakerOptions,
  checkBreakerOptions,
  createHandle,
  createThrottle,
  HALF_OPEN_MS,
  OUTCOMES,
  type Outcome,
  settingsOf,
} from "./breaker-options.ts";
import { type CallScope, type ExecuteOptions, plainScope, type Work } from "./call.ts";
import { ClosedBreaker } from "./closed-breaker.ts";
import { type Observable, Reporter } from "./events.ts";
import { type AnswerOptions, judged } from "./fail-when.ts";
import {
  CLOSED_STATUS,
  closedError,
  exactMs,
  executeBy,
  executeSyncBy,
  isRefusal,
  isThenable,
  isTimeout,
  type PolicyClock,
  type PolicySeams,
  type SyncPolicy,
} from "./policy.ts";
import { ProbeWaiters } from "./probe-waiters.ts";
import { timersOf } from "./timers.ts";

export const BREAKER_STATES = ["closed", "open", "half-open", "forced-open", "disabled"] as const;
export type BreakerState = (typeof BREAKER_STATES)[number];

const THROTTLED = -ERRORS.THROTTLED.number;

export interface BreakerEvents {
  readonly stateChange: { readonly from: BreakerState; readonly to: BreakerState };
  readonly refused: { readonly code: "BREAKER_OPEN" | "THROTTLED"; readonly retryAfterMs: number };
  readonly success: { readonly tookMs: number };
  readonly failure: {
    readonly outcome: "failure" | "timeout";
    readonly tookMs: number;
    readonly error: unknown;
  };
}

export interface CircuitBreaker extends SyncPolicy, Observable<BreakerEvents> {
  /**
   * Returns a permit above 0, which you must pass to `report` once, or a negative error number. It never
   * allocates or throws.
   */
  tryAcquire(): number;
  /**
   * Returns a permit and records the call's outcome. `tookMs` is the call's duration, for detecting slow
   * calls. The result is 0, or a negative error number for an unknown permit.
   */
  report(permit: number, outcome: Outcome, tookMs?: number): number;
  readonly state: BreakerState;
  /** Milliseconds until an open breaker lets a probe through; Infinity when it was forced open. */
  readonly waitMs: number;
  /** Refuses all calls until you call reset(), disable() or open(). */
  forceOpen(): void;
  /** Allows all calls, and only counts them. */
  disable(): void;
  /** Opens the breaker for openMs. */
  open(): void;
  /** Closes the breaker and clears its history. */
  reset(): void;
  /** The handle of the breaker's state in the WebAssembly core. */
  readonly handle: number;
}

export function createCircuitBreaker(
  seams: Omit<PolicySeams, "random"> & Partial<Pick<PolicySeams, "random">>,
  options: CircuitBreakerOptions = {},
): CircuitBreaker {
  checkBreakerOptions(options);
  return new Breaker(seams, options);
}

interface Settlers {
  readonly permit: number;
  readonly succeeded: (value: unknown) => unknown;
  readonly failed: (error: unknown) => never;
}

class Breaker implements CircuitBreaker {
  readonly kind = "circuit-breaker";
  readonly #seams: Pick<PolicySeams, "core">;
  /** Undefined until the core is open. */
  #entered: CoreExports | undefined;
  #handle = 0;
  readonly #clock: PolicyClock;
  readonly #random: PolicySeams["random"] | undefined;
  readonly #classify: (error: unknown) => Outcome;
  readonly #reporter: Reporter<BreakerEvents>;
  readonly #measures: boolean;
  #throttle = 0;
  readonly #closed = new ClosedBreaker();
  #free: (() => void) | undefined;
  readonly #waiters: ProbeWaiters | undefined;
  readonly #halfOpenMs: number;
  /** Options that say which answers are failures; undefined when none do. */
  readonly #answers: AnswerOptions | undefined;
  #isOpen = true;
  #lastState: BreakerState = "closed";
  #plain: Settlers | undefined;

  constructor(
    seams: Omit<PolicySeams, "random"> & Partial<Pick<PolicySeams, "random">>,
    options: CircuitBreakerOptions,
  ) {
    this.#seams = seams;
    this.#clock = seams.clock;
    this.#random = seams.random;
    const isFailure = options.isFailure ?? isOutside;
    this.#classify =
      options.classify ??
      ((error) => (!isFailure(error) ? "ignored" : isTimeout(error) ? "timeout" : "failure"));
    this.#reporter = new Reporter(this.kind, options);
    this.#answers = options.failWhen === undefined ? undefined : options;
    this.#measures = options.slowCallRate !== undefined;
    this.#halfOpenMs = options.halfOpenMs ?? HALF_OPEN_MS;
    this.#waiters = options.waitForProbe ? new ProbeWaiters(timersOf(seams.core, seams.clock)) : undefined;
    const settings = settingsOf(options, this.name);
    const enter = (core: Core): void => {
      this.#handle = createHandle(core, settings, this.#clock.monotonicMs());
      this.#throttle = createThrottle({ ...seams, core }, options, this.name);
      this.#free = heldFor(this, core, {
        handles: { breakerFree: this.#handle, throttleFree: this.#throttle },
      });
      this.#closed.enter(core, this.#handle);
      this.#entered = core.raw;
      if (!this.#isOpen) this.#free();
    };
    // The core has nothing to refuse of these.
    const canWait = !settings.hasWindow && (options.throttle ?? options.slowCallMs) === undefined;
    if (canWait && seams.enterLater?.(enter)) this.#closed.beginAlone();
    else enter(seams.core);
  }

  get #raw(): CoreExports {
    this.#closed.flush();
    // To ask for the core opens it, and whoever waited for that has entered then.
    return this.#entered ?? this.#seams.core.raw;
  }

  get handle(): number {
    void this.#raw;
    return this.#handle;
  }

  get name(): string {
    return this.#reporter.name;
  }

  get state(): BreakerState {
    return BREAKER_STATES[this.#raw.breakerState(this.#handle, this.#clock.monotonicMs())] ?? "closed";
  }

  get waitMs(): number {
    return Math.max(0, this.#raw.breakerWaitMs(this.#handle, this.#clock.monotonicMs()));
  }

  tryAcquire(): number {
    if (!this.#isOpen) return CLOSED_STATUS;
    if (this.#throttle === 0 && !this.#reporter.isHeard) {
      const permit = this.#closed.acquire();
      if (permit > 0) return permit;
    }
    return this.#acquireInCore();
  }

  #acquireInCore(): number {
    const nowMs = exactMs(this.#clock);
    if (this.#throttle !== 0) {
      const status = this.#raw.throttleAdmit(this.#throttle, this.#random?.u32() ?? 0, nowMs);
      if (status < 0) {
        if (this.#reporter.isHeard)
          this.#reporter.tell("refused", { code: "THROTTLED", retryAfterMs: 0 }, "refused");
        return status;
      }
    }
    const permit = this.#raw.breakerAcquire(this.#handle, nowMs);
    if (this.#reporter.isHeard) this.#notice(permit);
    return permit;
  }

  report(permit: number, outcome: Outcome, tookMs = 0): number {
    return this.#report(permit, outcome, tookMs, undefined);
  }

  #report(permit: number, outcome: Outcome, tookMs: number, error: unknown): number {
    if (outcome === "success" && this.#tookSuccess(permit)) return 0;
    return this.#reportToCore(permit, outcome, tookMs, error);
  }

  #tookSuccess(permit: number): boolean {
    return this.#throttle === 0 && !this.#reporter.isHeard && this.#closed.succeeded(permit, this.#clock);
  }

  #reportToCore(permit: number, outcome: Outcome, tookMs: number, error: unknown): number {
    const nowMs = this.#clock.monotonicMs();
    const status = this.#raw.breakerReturn(this.#handle, permit, OUTCOMES[outcome], tookMs, nowMs);
    if (this.#throttle !== 0 && status >= 0) this.#tellThrottle(outcome, nowMs);
    this.#waiters?.wake();
    if (this.#reporter.isHeard && status >= 0) {
      if (outcome === "success") this.#reporter.tell("success", { tookMs }, outcome);
      else if (outcome === "failure" || outcome === "timeout")
        this.#reporter.tell("failure", { outcome, tookMs, error }, outcome);
      this.#change(BREAKER_STATES[status] ?? "closed");
    }
    return Math.min(status, 0);
  }

  #tellThrottle(outcome: Outcome, nowMs: number): void {
    if (outcome === "success") this.#raw.throttleAccepted(this.#throttle, nowMs);
    else if (outcome === "failure" || outcome === "timeout")
      this.#raw.throttleRejected(this.#throttle, nowMs);
  }

  #notice(permit: number): void {
    const state = this.state;
    // What was let through while it was open is the first probe.
    this.#change(permit > 0 && state === "open" ? "half-open" : state);
    if (permit < 0)
      this.#reporter.tell("refused", { code: "BREAKER_OPEN", retryAfterMs: this.waitMs }, "refused");
  }

  #change(to: BreakerState): void {
    const from = this.#lastState;
    if (from === to) return;
    this.#lastState = to;
    this.#reporter.tell("stateChange", { from, to }, to);
  }

  /**
   * What is rare has methods of its own: V8 inlines by size, and a function with a closure in any branch
   * allocates that closure's scope at every call.
   */
  run<T>(given: Work<T>, call: CallScope): T | Promise<Awaited<T>> {
    const work = this.#answers === undefined ? given : judged(given, this.#answers, this.name);
    const permit = this.tryAcquire();
    if (permit <= 0) return this.#waitOrRefuse(permit, given, call);
    const measures = this.#measures || this.#reporter.isHeard;
    // Never 0 when it is measured, which stands for a call that is not.
    const startedMs = measures ? exactMs(this.#clock) || Number.MIN_VALUE : 0;
    let result: T;
    try {
      result = work(call);
    } catch (error) {
      this.#fail(permit, error, call, startedMs);
      throw error;
    }
    if (!isThenable(result)) {
      this.#report(permit, "success", this.#tookMs(startedMs), undefined);
      return result;
    }
    const { succeeded, failed } = this.#settlers(permit, call, startedMs);
    return result.then(succeeded, failed) as Promise<Awaited<T>>;
  }

  #waitOrRefuse<T>(status: number, work: Work<T>, call: CallScope): Promise<Awaited<T>> {
    if (!this.#waiters?.hasRoom || call.isSync || this.state !== "half-open") throw this.#refusal(status);
    return this.#waiters.wait(this.#halfOpenMs, call).then(() => this.run(work, call)) as Promise<Awaited<T>>;
  }

  /**
   * What an async call ends with. Of calls that nobody measures or can abort it depends on the permit alone,
   * which few calls change.
   */
  #settlers(permit: number, call: CallScope, startedMs: number): Settlers {
    if (startedMs !== 0 || call.canAbort) return this.#newSettlers(permit, call, startedMs);
    if (this.#plain?.permit !== permit) this.#plain = this.#newSettlers(permit, call, 0);
    return this.#plain;
  }

  #newSettlers(permit: number, call: CallScope, startedMs: number): Settlers {
    return {
      permit,
      succeeded: (value) => {
        this.#report(permit, "success", this.#tookMs(startedMs), undefined);
        return value;
      },
      failed: (error) => {
        this.#fail(permit, error, call, startedMs);
        throw error;
      },
    };
  }

  #tookMs(startedMs: number): number {
    return startedMs === 0 ? 0 : Math.max(0, exactMs(this.#clock) - startedMs);
  }

  #fail(permit: number, error: unknown, call: CallScope, startedMs: number): void {
    const outcome = call.isAborted && !isTimeout(call.reason) ? "cancelled" : this.#classify(error);
    this.#report(permit, outcome, this.#tookMs(startedMs), error);
  }

  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>> {
    const plain = this.#plain;
    const isUsual = options === undefined && typeof work === "function" && this.#answers === undefined;
    if (isUsual && plain !== undefined && this.#acquireAgain(plain.permit)) return executePlain(work, plain);
    return executeBy(this, work, options);
  }

  /** A breaker with a throttle has no runs, and one that measures has no plain settlers. */
  #acquireAgain(permit: number): boolean {
    return (
      this.#isOpen &&
      !this.#reporter.isHeard &&
      hook.telemetry === undefined &&
      this.#closed.acquireAgain(permit)
    );
  }

  executeSync<T>(work: Work<T>, options?: ExecuteOptions): T {
    return executeSyncBy(this, work, options);
  }

  on<Name extends keyof BreakerEvents>(
    event: Name,
    listener: (detail: BreakerEvents[Name]) => void,
  ): Disposable {
    return this.#reporter.on(event, listener);
  }

  forceOpen(): void {
    this.#force(3);
  }
  disable(): void {
    this.#force(4);
  }
  open(): void {
    this.#force(1);
  }
  reset(): void {
    this.#force(0);
  }

  #force(state: number): void {
    if (!this.#isOpen) throw closedError(this.name);
    this.#raw.breakerForce(this.#handle, state, this.#clock.monotonicMs());
    this.#waiters?.wake();
    if (this.#reporter.isHeard) this.#change(BREAKER_STATES[state] ?? "closed");
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#closed.flush();
    this.#free?.();
    this.#waiters?.wake();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #refusal(status: number): TardigradeError {
    if (status === CLOSED_STATUS) return closedError(this.name);
    if (status === THROTTLED) {
      return new TardigradeError(
        "THROTTLED",
        "The call was throttled because most recent calls were rejected; try again later.",
        { context: { component: this.name } },
      );
    }
    const { waitMs } = this;
    const when =
      waitMs === Number.POSITIVE_INFINITY
        ? "once reset() was called"
        : waitMs > 0
          ? `in ${Math.ceil(waitMs)} ms`
          : "when a probe has answered";
    const retryAfterMs = Number.isFinite(waitMs) ? { retryAfterMs: waitMs } : {};
    return new TardigradeError("BREAKER_OPEN", `The circuit breaker is open; try again ${when}.`, {
      context: { component: this.name, ...retryAfterMs },
    });
  }
}

/** What run() comes to for nearly every call, small enough to be compiled into the caller. */
function executePlain<T>(work: Work<T>, { succeeded, failed }: Settlers): Promise<Awaited<T>> {
  try {
    let result: T;
    try {
      result = work(plainScope());
    } catch (error) {
      return failed(error);
    }
    if (result instanceof Promise) return result.then(succeeded, failed) as Promise<Awaited<T>>;
    const answer = isThenable(result) ? result.then(succeeded, failed) : succeeded(result);
    return Promise.resolve(answer) as Promise<Awaited<T>>;
  } catch (error) {
    return Promise.reject(error);
  }
}

function isOutside(error: unknown): boolean {
  return !isRefusal(error);
}
