/**
 * What the policies share. A policy is a value with execute(work, { signal }), a synchronous form for those
 * who cannot wait or allocate, its state, events, a meter, and close(). Policies read time, wait and throw
 * dice through what is given to them, which a simulation can drive.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import type { Core } from "../core.ts";
import { hook } from "../telemetry.ts";
import { type CallScope, type ExecuteOptions, FIRST_SYNC, scopeOf, type Work } from "./call.ts";

/** A turn of the event loop, for a clock that is read once in each. */
export interface Turn {
  readonly beganMs: number;
  /** Undefined while it lasts. */
  readonly endedMs: number | undefined;
}

/** The part of the Clock interface that policies use. */
export interface PolicyClock {
  monotonicMs(): number;
  /** Returns the exact time, and renews a monotonicMs() that is cached for each turn of the event loop. */
  exactMs?(): number;
  /** Returns the current turn of such a clock. */
  turn?(): Turn;
  alarm(delayMs: number, call: () => void, options?: { readonly background?: boolean }): () => void;
}

/** For what is measured or waited for from now on: a turn of the event loop may have lasted long by now. */
export function exactMs(clock: PolicyClock): number {
  return clock.exactMs === undefined ? clock.monotonicMs() : clock.exactMs();
}

/** The part of the Random interface that policies use. */
export interface PolicyRandom {
  /** Uniform in [0, 2^32). */
  u32(): number;
}

/** The part of the Meter interface that policies use. */
export interface PolicyMeter {
  count(name: string, labels?: Readonly<Record<string, string>>, by?: number): void;
}

export interface PolicySeams {
  /** May be opened by being asked for. */
  readonly core: Core;
  /** Calls when the core is opened; false when it is, or has to be. late-core.ts has the why. */
  enterLater?(enter: (core: Core) => void): boolean;
  readonly clock: PolicyClock;
  readonly random: PolicyRandom;
}

/** The options that every policy takes. */
export interface CommonOptions {
  /** The policy's name in errors and metrics. The default is its kind. */
  readonly name?: string;
  /** Counts tardigrade_policy_results_total by policy and result. For OpenTelemetry, use instrument(). */
  readonly meter?: PolicyMeter;
}

export interface Policy extends Disposable {
  readonly name: string;
  /**
   * Runs a plain or async function under the policy, and always returns a promise. It rejects with the
   * function's own error, with the reason of an aborted signal, or with a TardigradeError from the policy.
   */
  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T>>;
  /**
   * Works like execute, but inside a call that is already running. Use it to build your own policies. A plain
   * function that need not wait returns or throws synchronously.
   */
  run<T>(work: Work<T>, call: CallScope): T | Promise<Awaited<T>>;
  /**
   * Releases the policy's resources. Waiting and later calls reject with POLICY_CLOSED, and running calls
   * continue.
   */
  close(): void;
}

/** A policy that never waits. */
export interface SyncPolicy extends Policy {
  /**
   * Runs a plain function and returns its value at once, or throws the error with which execute would reject.
   * For an async function it returns the promise.
   */
  executeSync<T>(work: Work<T>, options?: ExecuteOptions): T;
}

/**
 * What a policy may answer in place of the work: a fallback's values. The compiler takes the first signature
 * that fits a call, and any that fits where only a Policy is asked for.
 */
export interface Answers<Instead> {
  /** For the compiler alone: what wrap() takes the combination's type from. */
  readonly instead?: [Instead] extends [never] ? unknown : () => Instead;
  execute<T>(work: Work<T>, options?: ExecuteOptions): Promise<Awaited<T> | Instead>;
}

export interface AnswersSync<Instead> extends Answers<Instead> {
  executeSync<T>(work: Work<T>, options?: ExecuteOptions): T | Instead;
}

/** What `execute` of every policy is. */
export function executeBy<T>(
  policy: Pick<Policy, "run">,
  work: Work<T>,
  options?: ExecuteOptions,
): Promise<Awaited<T>> {
  try {
    if (typeof work !== "function")
      throw argument("policy", "execute() takes a function that makes the call: execute(() => fetch(url)).");
    const call = scopeOf(options);
    call.throwIfAborted();
    const result = runBy(policy, work, call);
    return result instanceof Promise ? (result as Promise<Awaited<T>>) : Promise.resolve(result);
  } catch (error) {
    return Promise.reject(error);
  }
}

/** What `executeSync` of every policy that never waits is. */
export function executeSyncBy<T>(policy: Pick<Policy, "run">, work: Work<T>, options?: ExecuteOptions): T {
  const call = scopeOf(options, FIRST_SYNC);
  call.throwIfAborted();
  return runBy(policy, work, call) as T;
}

/** Runs a policy, in a span if the library is instrumented. */
export function runBy<T>(
  policy: Pick<Policy, "run">,
  work: Work<T>,
  call: CallScope,
): T | Promise<Awaited<T>> {
  return hook.telemetry === undefined
    ? policy.run(work, call)
    : (hook.telemetry.runPolicy(policy, work, call) as T);
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return (
    value instanceof Promise ||
    (typeof value === "object" && value !== null && typeof (value as { then?: unknown }).then === "function")
  );
}

/** The refusal of policies: the work was not done, which says nothing about the other side. */
const REFUSALS: ReadonlySet<string> = new Set<ErrorCode>([
  "BREAKER_OPEN",
  "RATE_LIMITED",
  "BULKHEAD_FULL",
  "LOAD_SHED",
  "THROTTLED",
  "POLICY_CLOSED",
]);

export function isRefusal(error: unknown): boolean {
  return error instanceof TardigradeError && REFUSALS.has(error.code);
}

export function isTimeout(error: unknown): boolean {
  if (error instanceof TardigradeError) return error.code === "TIMED_OUT";
  // What AbortSignal.timeout() aborts with.
  return error instanceof Error && error.name === "TimeoutError";
}

export const CLOSED_STATUS: number = -ERRORS.POLICY_CLOSED.number;

export function closedError(name: string): TardigradeError {
  return new TardigradeError("POLICY_CLOSED", `The policy ${name} was closed; make a new one.`, {
    context: { component: name },
  });
}

export function argument(component: string, message: string): TardigradeError {
  return new TardigradeError("ARGUMENT", message, { context: { component } });
}

/** A whole number within its range, or ARGUMENT. */
export function whole(
  component: string,
  option: string,
  value: number,
  range: { readonly min: number; readonly max: number },
): number {
  if (Number.isInteger(value) && value >= range.min && value <= range.max) return value;
  throw argument(
    component,
    `${option} must be a whole number from ${range.min} to ${range.max}, not ${value}.`,
  );
}

/** A share as thousandths within its range, or ARGUMENT. */
export function milli(
  component: string,
  option: string,
  value: number,
  range: { readonly min: number; readonly max: number },
): number {
  const thousandths = Math.round(value * 1000);
  if (value >= range.min && value <= range.max) return thousandths;
  throw argument(component, `${option} must be between ${range.min} and ${range.max}, not ${value}.`);
}
