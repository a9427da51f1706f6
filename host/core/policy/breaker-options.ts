/** A circuit breaker's options: what they mean to the core, and what of them is refused. */
import { type Core, checkHandle } from "../core.ts";
import type { BreakerNumbers } from "../core-exports.ts";
import type { AnswerOptions } from "./fail-when.ts";
import { COMMON, checkOptions, type Kinds } from "./options.ts";
import { argument, type CommonOptions, milli, type PolicySeams, whole } from "./policy.ts";

export const OUTCOMES = { success: 0, failure: 1, cancelled: 2, ignored: 3, timeout: 4 } as const;
/**
 * How a call ended. Cancelled and ignored calls return their permit and are not counted. A timeout counts as
 * a failure.
 */
export type Outcome = keyof typeof OUTCOMES;

export interface CircuitBreakerOptions extends CommonOptions, AnswerOptions {
  /** How long the breaker stays open before it allows probes, from 0 to 2^32 - 1 ms. Default 10,000. */
  readonly openMs?: number;
  /**
   * How long the breaker stays half-open without a result before it opens again, so that a hung probe cannot
   * block it. From 1 to 2^32 - 1 ms, default 60,000.
   */
  readonly halfOpenMs?: number;
  /**
   * The breaker opens after this many failures in a row, at most 65,535. The default is 5 if you give no
   * rate, and otherwise off.
   */
  readonly consecutiveFailures?: number;
  /** The breaker opens when this fraction (0.001 to 1) of the calls in the window has failed. */
  readonly failureRate?: number;
  /**
   * The breaker opens when this fraction (0.001 to 1) of the calls in the window took slowCallMs or longer.
   */
  readonly slowCallRate?: number;
  /** The duration from which a call counts as slow, above 0 and up to 4,294,967 ms. */
  readonly slowCallMs?: number;
  /**
   * Measures rates over this many recent calls, from 1 to 256. The default is 100 unless you give windowMs.
   */
  readonly windowCalls?: number;
  /** Measures rates over this time, up to 4,294,967 ms. The window moves in steps of a tenth. */
  readonly windowMs?: number;
  /**
   * The window must hold this many calls before a rate can open the breaker. Default 10, at most windowCalls.
   */
  readonly callsMin?: number;
  /** How many calls may run at once while the breaker is half-open, at most 65,535. Default 1. */
  readonly probes?: number;
  /** How many successful probes close the breaker, at most 65,535. Default 1. */
  readonly successesToClose?: number;
  /**
   * Whether up to 10,000 other calls of execute() wait for the result of a running probe, instead of being
   * refused at once. Default false. executeSync() never waits.
   */
  readonly waitForProbe?: boolean;
  /**
   * Refuses calls at random, more often as fewer calls succeed (the client-side throttling of "Site
   * Reliability Engineering", ch. 21). Throttling begins when there are `k` times as many calls as successes;
   * `k` is from 1 to 100, default 2. Calls are counted when they end, over `windowMs`, default 120,000.
   */
  readonly throttle?: { readonly k?: number; readonly windowMs?: number };
  /**
   * Selects the errors that count as failures, and the others are ignored. By default all count, except
   * refusals by inner policies, which made no call.
   */
  readonly isFailure?: (error: unknown) => boolean;
  /**
   * Returns the outcome for an error, in place of isFailure. For example, an error that the caller caused can
   * count as a success, because the service did respond.
   */
  readonly classify?: (error: unknown) => Outcome;
}

const SPAN_MS_MAX = 4_294_967_295;
const U16_MAX = 65_535;
export const HALF_OPEN_MS = 60_000;

const OPTIONS: Kinds<CircuitBreakerOptions> = {
  openMs: "number",
  halfOpenMs: "number",
  consecutiveFailures: "number",
  failureRate: "number",
  slowCallRate: "number",
  slowCallMs: "number",
  windowCalls: "number",
  windowMs: "number",
  callsMin: "number",
  probes: "number",
  successesToClose: "number",
  waitForProbe: "boolean",
  throttle: "object",
  isFailure: "function",
  classify: "function",
  failWhen: "function",
  ...COMMON,
};
const THROTTLE: Kinds<NonNullable<CircuitBreakerOptions["throttle"]>> = { k: "number", windowMs: "number" };

export function checkBreakerOptions(options: CircuitBreakerOptions): void {
  checkOptions("circuit-breaker", options, OPTIONS);
  if (options.throttle !== undefined) checkOptions("circuit-breaker", options.throttle, THROTTLE, "throttle");
}

export interface Settings {
  readonly hasWindow: boolean;
  readonly numbers: Readonly<BreakerNumbers>;
}

export function settingsOf(options: CircuitBreakerOptions, name: string): Settings {
  const { failureRate, slowCallRate, slowCallMs, windowMs } = options;
  const hasRate = failureRate !== undefined || slowCallRate !== undefined;
  if (!hasRate && (options.windowCalls ?? windowMs ?? options.callsMin) !== undefined) {
    throw argument(
      name,
      "A circuit breaker with windowCalls or windowMs also needs a failureRate or a slowCallRate.",
    );
  }
  if (windowMs !== undefined && options.windowCalls !== undefined) {
    throw argument(name, "Give either windowCalls or windowMs, not both.");
  }
  if (slowCallRate !== undefined && !(slowCallMs !== undefined && slowCallMs > 0)) {
    throw argument(name, "A slowCallRate needs a slowCallMs above 0.");
  }
  if (windowMs !== undefined && !(windowMs >= 0.01)) throw argument(name, "windowMs must be 0.01 at least.");
  const calls = !hasRate || windowMs !== undefined ? 0 : (options.windowCalls ?? 100);
  if (calls !== 0) whole(name, "windowCalls", calls, { min: 1, max: 256 });
  const callsMin = options.callsMin ?? (calls === 0 ? 10 : Math.min(10, calls));
  const rate = { min: 0.001, max: 1 };
  return {
    hasWindow: hasRate,
    numbers: [
      whole(name, "openMs", Math.ceil(options.openMs ?? 10_000), { min: 0, max: SPAN_MS_MAX }),
      whole(name, "halfOpenMs", Math.ceil(options.halfOpenMs ?? HALF_OPEN_MS), { min: 1, max: SPAN_MS_MAX }),
      whole(name, "consecutiveFailures", options.consecutiveFailures ?? (hasRate ? 0 : 5), {
        min: hasRate ? 0 : 1,
        max: U16_MAX,
      }),
      calls,
      hasRate ? (windowMs ?? 0) : 0,
      failureRate === undefined ? 0 : milli(name, "failureRate", failureRate, rate),
      slowCallRate === undefined ? 0 : milli(name, "slowCallRate", slowCallRate, rate),
      slowCallMs ?? 0,
      whole(name, "callsMin", callsMin, { min: 1, max: calls === 0 ? U16_MAX : calls }),
      whole(name, "probes", options.probes ?? 1, { min: 1, max: U16_MAX }),
      whole(name, "successesToClose", options.successesToClose ?? 1, { min: 1, max: U16_MAX }),
    ],
  };
}

export function createHandle(core: Core, { numbers }: Settings, nowMs: number): number {
  return checkHandle(core.raw.breakerCreate(...numbers, nowMs), "The circuit breaker could not be created.");
}

/** 0 for none. */
export function createThrottle(
  { core, clock, random }: Pick<PolicySeams, "core" | "clock"> & Partial<Pick<PolicySeams, "random">>,
  { throttle }: CircuitBreakerOptions,
  name: string,
): number {
  if (throttle === undefined) return 0;
  if (random === undefined)
    throw argument(
      name,
      "The option throttle needs a random number generator; pass one as the option `random`.",
    );
  const k = milli(name, "throttle.k", throttle.k ?? 2, { min: 1, max: 100 });
  return checkHandle(
    core.raw.throttleCreate(k, throttle.windowMs ?? 120_000, clock.monotonicMs()),
    "The windowMs of a throttle must be above 0 and at most 4,294,967.",
  );
}
