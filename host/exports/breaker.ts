/** tardigrade/breaker: the circuit breaker of tardigrade/policy alone, which loads sooner. */
import type { CircuitBreakerOptions } from "../core/policy/breaker-options.ts";
import { type CircuitBreaker, createCircuitBreaker } from "../core/policy/circuit-breaker.ts";
import { type SeamOptions, seamsOf } from "../io/policy-seams.ts";

export { isTardigradeError } from "../../protocols/error.ts";
export type { CircuitBreakerOptions } from "../core/policy/breaker-options.ts";
export type { CircuitBreaker } from "../core/policy/circuit-breaker.ts";

/**
 * Stops calling what keeps failing, and finds out cheaply when it is well again. Throws ARGUMENT, as every
 * policy does.
 */
export function circuitBreaker(options: CircuitBreakerOptions & SeamOptions = {}): CircuitBreaker {
  return createCircuitBreaker(seamsOf(options), options);
}
