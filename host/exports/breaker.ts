/** tardigrade/breaker: only the circuit breaker of tardigrade/policy, so that it loads faster. */
import type { CircuitBreakerOptions } from "../core/policy/breaker-options.ts";
import { type CircuitBreaker, createCircuitBreaker } from "../core/policy/circuit-breaker.ts";
import { type SeamOptions, seamsOf } from "../io/policy-seams.ts";

export { isTardigradeError } from "../../protocols/error.ts";
export type { CircuitBreakerOptions } from "../core/policy/breaker-options.ts";
export type { CircuitBreaker } from "../core/policy/circuit-breaker.ts";

/**
 * Creates a circuit breaker, which stops calls to something that keeps failing, and uses trial calls to
 * detect its recovery. Throws ARGUMENT for invalid options.
 */
export function circuitBreaker(options: CircuitBreakerOptions & SeamOptions = {}): CircuitBreaker {
  return createCircuitBreaker(seamsOf(options), options);
}
