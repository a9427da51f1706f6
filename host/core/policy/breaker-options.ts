/** A circuit breaker's options: what they mean to the core, and what of them is refused. */
import { type Core, checkHandle } from "../core.ts";
import type { AnswerOptions } from "./fail-when.ts";
import { COMMON, checkOptions, type Kinds } from "./options.ts";
import { argument, type CommonOptions, milli, type PolicySeams, whole } from "./policy.ts";

export const OUTCOMES = { success: 0, failure: 1, cancelled: 2, ignored: 3, timeout: 4 } as const;
/** Cancelled and ignored calls give their permit back and count as nothing; a timeout is a failure. */
export type Outcome = keyof typeof OUTCOMES;

export interface CircuitBreakerOptions extends CommonOptions, AnswerOptions {
  /** How long it stays open before it lets probes through, 0 to 2^32 - 1. Default 10,000. */
  readonly openMs?: number;
  /**
   * Half-open for so long without a verdict, it opens again: probes that never answer do not block it. 1 to
   * 2^32 - 1, default 60,000.
   */
  readonly halfOpenMs?: number;
  /** Opens after so many failures in a row, at most 65,535. Default 5 when no rate is given, else off. */
  readonly consecutiveFailures?: number;
  /** Opens when this share (0.001 to 1) of the window failed. */
  readonly failureRate?: number;
  /** Opens when this share (0.001 to 1) of the window took slowCallMs or longer. */
  readonly slowCallRate?: number;
  /** What is slow, above 0, up to 4,294,967. */
  readonly slowCallMs?: number;
  /** The window of rates: the last calls, 1 to 256. Default 100 when windowMs is not given. */
  readonly windowCalls?: number;
  /** The window of rates: a span of time, in tenths of which it is forgotten; up to 4,294,967. */
  readonly windowMs?: number;
  /** Rates are judged from so many calls in the window on. Default 10, at most windowCalls. */
  readonly callsMin?: number;
  /** Calls let through at once while half-open, at most 65,535. Default 1. */
  readonly probes?: number;
  /** Successful probes that close it, at most 65,535. Default 1. */
  readonly successesToClose?: number;
  /**
   * While a probe is out, other calls of execute() wait for what becomes of it instead of being refused,
   * 10,000 at most; they then go on or are refused. Default false. executeSync() never waits.
   */
  readonly waitForProbe?: boolean;
  /**
   * Adaptive threshold: refuses calls at random, the more the fewer are accepted (client-side throttling of
   * "Site Reliability Engineering", ch. 21). A call counts when it has ended: a success as accepted, a
   * failure or timeout as not. k: how many times what is accepted may be asked, 1 to 100, default 2;
   * windowMs: default 120,000.
   */
  readonly throttle?: { readonly k?: number; readonly windowMs?: number };
  /**
   * Which errors count as failures; the others are ignored. Default all but refusals of policies inside, for
   * which no call was made.
   */
  readonly isFailure?: (error: unknown) => boolean;
  /**
   * What an error counts as, in place of isFailure: an error of the caller's making may show that the other
   * side is well.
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
  /** What breakerCreate takes, but for the time. */
  readonly numbers: readonly [
    openMs: number,
    halfOpenMs: number,
    consecutive: number,
    windowCalls: number,
    windowMs: number,
    failureMilli: number,
    slowMilli: number,
    slowMs: number,
    callsMin: number,
    permits: number,
    successesMin: number,
  ];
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
