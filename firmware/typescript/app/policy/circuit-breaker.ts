/** Circuit breaker. */
import { exactNow } from "tardigrade/firmware";
import { powersDown, retainObject } from "../../library/primitives";
import { TIMED_POLICY } from "../retained.ts";
import { type Scope, Wait } from "./call.ts";
import {
  acquirePermit,
  admitByThrottle,
  breakerBytes,
  breakerTripRates,
  breakerWindowByCount,
  forceBreaker,
  initBreaker,
  initThrottle,
  initTimeWindow,
  readBreakerState,
  readBreakerWaitUs,
  returnPermit,
  tellThrottle,
  throttleBytes,
} from "./core";
import { argument, failure, isRefusal, isTimeout } from "./errors.ts";
import { isSpan, isWhole, isWithin, SPAN_MS_MAX, thousandths, U16_MAX, U32_MAX } from "./numbers.ts";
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

/** These numbers are those of assembly/resilience/breaker.ts. */
const CLOSED = 0;
const OPEN = 1;
const HALF_OPEN = 2;
const FORCED_OPEN = 3;
const DISABLED = 4;
const STATE_AT = 24;
const SUCCESS = 0;
const FAILURE = 1;
const IGNORED = 3;
const HALF_OPEN_MS = 60_000;
/** Each waiting call holds some hundred bytes of the heap. Further calls are refused. */
const PROBE_WAITERS_MAX = 32;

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
  readonly throttle?: { readonly k?: number; readonly windowMs?: number };
  /** Selects the errors that count as failures. By default all count, except refusals by inner policies. */
  readonly isFailure?: (error: unknown) => boolean;
  /** Returns the outcome for an error, in place of isFailure. */
  readonly classify?: (error: unknown) => Outcome;
}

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
export function circuitBreaker(options: CircuitBreakerOptions = {}): CircuitBreaker {
  return new Breaker(options);
}

class Breaker extends BasePolicy<BreakerEvents> implements CircuitBreaker {
  private readonly struct: Uint8Array;
  private readonly throttle: Uint8Array | undefined;
  private readonly waiters: Wait[] | undefined;
  /** The state of which the listeners know. */
  private told = CLOSED;

  constructor(private readonly options: CircuitBreakerOptions) {
    super(options.name ?? "circuit-breaker");
    this.struct = retainObject(createBreaker(options), TIMED_POLICY, "");
    if (powersDown()) this.told = this.struct[STATE_AT];
    const { throttle } = options;
    this.throttle = throttle === undefined ? undefined : createThrottle(throttle.k, throttle.windowMs);
    this.waiters = options.waitForProbe ? [] : undefined;
  }

  get state(): BreakerState {
    return nameOf(readBreakerState(this.struct));
  }
  get waitMs(): number {
    return readBreakerWaitUs(this.struct) / 1000;
  }
  forceOpen(): void {
    this.force(FORCED_OPEN);
  }
  disable(): void {
    this.force(DISABLED);
  }
  open(): void {
    this.force(OPEN);
  }
  reset(): void {
    this.force(CLOSED);
  }

  run(work: Step, call: Scope): unknown {
    const { throttle, listeners } = this;
    if (throttle !== undefined && !admitByThrottle(throttle)) {
      listeners?.tell("refused", { code: "THROTTLED", retryAfterMs: 0 });
      const error = failure("THROTTLED", "Most recent calls have failed; try again later.", this.name);
      return this.waitOrThrow(error, work, call);
    }
    const permit = acquirePermit(this.struct);
    if (listeners !== undefined) this.noteState(readBreakerState(this.struct));
    if (permit < 0) {
      const { waitMs } = this;
      listeners?.tell("refused", { code: "BREAKER_OPEN", retryAfterMs: waitMs });
      const message = "The circuit breaker is open; try again later.";
      const retryAfterMs = waitMs < Infinity ? waitMs : undefined;
      return this.waitOrThrow(
        failure("BREAKER_OPEN", message, this.name, undefined, retryAfterMs),
        work,
        call,
      );
    }
    const startedUs = exactNow();
    return follow(
      judged(work, this.options.failWhen, this.name),
      call,
      (value) => {
        this.report(permit, "success", startedUs, undefined);
        return value;
      },
      (error) => {
        const isCancelled = call.signal.aborted && !isTimeout(call.signal.reason);
        this.report(permit, isCancelled ? "cancelled" : this.classify(error), startedUs, error);
        throw error;
      },
    );
  }

  private waitOrThrow(refusal: Error, work: Step, call: Scope): unknown {
    const { waiters } = this;
    if (waiters === undefined || waiters.length === PROBE_WAITERS_MAX || this.state !== "half-open")
      throw refusal;
    const wait: Wait = new Wait(call.signal, () => waiters.splice(waiters.indexOf(wait), 1));
    waiters.push(wait);
    wait.limit(this.options.halfOpenMs ?? HALF_OPEN_MS, () => wait.end());
    return wait.promise.then(() => this.run(work, call));
  }

  private classify(error: unknown): Outcome {
    const { classify, isFailure } = this.options;
    if (classify !== undefined) return classify(error);
    if (isFailure === undefined ? isRefusal(error) : !isFailure(error)) return "ignored";
    return isTimeout(error) ? "timeout" : "failure";
  }

  private report(permit: number, outcome: Outcome, startedUs: number, error: unknown): void {
    const tookUs = Math.min(exactNow() - startedUs, U32_MAX);
    const hasFailed = outcome === "failure" || outcome === "timeout";
    const counted = hasFailed ? FAILURE : outcome === "success" ? SUCCESS : IGNORED;
    const state = returnPermit(this.struct, permit, counted, tookUs);
    if (this.throttle !== undefined && counted !== IGNORED) tellThrottle(this.throttle, hasFailed);
    if (hasFailed) this.listeners?.tell("failure", { outcome, tookMs: tookUs / 1000, error });
    else if (counted === SUCCESS) this.listeners?.tell("success", { tookMs: tookUs / 1000 });
    this.changed(state);
  }

  private force(state: number): void {
    forceBreaker(this.struct, state);
    this.changed(state);
  }

  private changed(state: number): void {
    const { waiters } = this;
    while (waiters !== undefined && waiters.length > 0) waiters[0].end();
    this.noteState(state);
  }

  private noteState(state: number): void {
    const { listeners, told } = this;
    if (listeners === undefined || state === told) return;
    this.told = state;
    listeners.tell("stateChange", { from: nameOf(told), to: nameOf(state) });
  }
}

function nameOf(state: number): BreakerState {
  if (state === CLOSED) return "closed";
  if (state === OPEN) return "open";
  if (state === HALF_OPEN) return "half-open";
  return state === FORCED_OPEN ? "forced-open" : "disabled";
}

/** @specialize */
function createBreaker(options: CircuitBreakerOptions): Uint8Array {
  const { openMs = 10_000, halfOpenMs = HALF_OPEN_MS, probes = 1, successesToClose = 1 } = options;
  const hasRate = options.failureRate !== undefined || options.slowCallRate !== undefined;
  const failures = options.consecutiveFailures ?? (hasRate ? 0 : 5);
  if (!isWithin(openMs, 0, U32_MAX) || !(halfOpenMs > 0 && halfOpenMs <= U32_MAX))
    throw argument("openMs must be from 0, and halfOpenMs from 1, to 4294967295.");
  if (!isWhole(failures, hasRate ? 0 : 1, U16_MAX))
    throw argument("consecutiveFailures must be a whole number from 1 to 65535, or 0 beside a rate.");
  if (!isWhole(probes, 1, U16_MAX) || !isWhole(successesToClose, 1, U16_MAX))
    throw argument("probes and successesToClose must be whole numbers from 1 to 65535.");
  const struct = new Uint8Array(breakerBytes(hasRate));
  initBreaker(struct, Math.ceil(openMs), Math.ceil(halfOpenMs), failures, probes, successesToClose);
  if (hasRate) addWindow(struct, options);
  else if ((options.windowCalls ?? options.windowMs ?? options.callsMin) !== undefined)
    throw argument("A circuit breaker with a window also needs a failureRate or a slowCallRate.");
  return struct;
}

/** @specialize */
function addWindow(struct: Uint8Array, options: CircuitBreakerOptions): void {
  const { failureRate, slowCallRate, slowCallMs = 0, windowMs, windowCalls = 100 } = options;
  if (!isWithin(failureRate ?? 1, 0.001, 1) || !isWithin(slowCallRate ?? 1, 0.001, 1))
    throw argument("failureRate and slowCallRate must be from 0.001 to 1.");
  if (slowCallRate !== undefined && !isSpan(slowCallMs))
    throw argument("A slowCallRate needs a slowCallMs above 0 and at most 4294967.");
  if (windowMs === undefined) {
    if (!isWhole(windowCalls, 1, 256)) throw argument("windowCalls must be a whole number from 1 to 256.");
    breakerWindowByCount(struct, windowCalls);
  } else {
    if (options.windowCalls !== undefined) throw argument("Give either windowCalls or windowMs, not both.");
    if (!isWithin(windowMs, 0.01, SPAN_MS_MAX)) throw argument("windowMs must be from 0.01 to 4294967.");
    initTimeWindow(struct, thousandths(windowMs));
  }
  const callsMin = options.callsMin ?? Math.min(10, windowCalls);
  if (!isWhole(callsMin, 1, windowMs === undefined ? windowCalls : U16_MAX))
    throw argument("callsMin must be a whole number from 1 to windowCalls, or to 65535 with windowMs.");
  const slowUs = Math.ceil(slowCallMs * 1000);
  breakerTripRates(struct, thousandths(failureRate ?? 0), thousandths(slowCallRate ?? 0), slowUs, callsMin);
}

function createThrottle(k = 2, windowMs = 120_000): Uint8Array {
  if (!isWithin(k, 1, 100) || !isWithin(windowMs, 0.012, SPAN_MS_MAX))
    throw argument("A throttle needs a k from 1 to 100, and a windowMs from 0.012 to 4294967.");
  const struct = new Uint8Array(throttleBytes());
  initThrottle(struct, thousandths(k), thousandths(windowMs));
  return retainObject(struct, TIMED_POLICY, "");
}
