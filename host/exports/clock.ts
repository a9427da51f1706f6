/**
 * tardigrade/clock: clocks that order the events of several machines.
 *
 *     using clock = hybridClock();
 *     const stamp = clock.tick();        // travels with the message
 *     clock.receive(stampOfAMessage);    // what comes later is above it
 */
import { type Core, openCore } from "../core/core.ts";
import { readCoreBytes } from "../core/core-bytes.ts";
import { createHybridClock, type HybridClock, type HybridClockOptions } from "../core/hybrid-clock.ts";
import {
  createLamportClock,
  createVectorClock,
  type LamportClock,
  nodeIdOf,
  type VectorClock,
  type VectorClockOptions,
} from "../core/logical-clocks.ts";
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import { createVersioned, type Versioned, type VersionedOptions } from "../core/versioned.ts";
import { portableClock } from "../io/portable.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export { type HybridClock, type HybridClockOptions, stampMs } from "../core/hybrid-clock.ts";
export {
  type LamportClock,
  type Order,
  VECTOR_NODES_MAX,
  type VectorClock,
  type VectorClockOptions,
  type VectorEntry,
} from "../core/logical-clocks.ts";
export { SIBLINGS_MAX, type Versioned, type VersionedOptions, type Write } from "../core/versioned.ts";

let shared: Core | undefined;
/** One core for all of this entry point, so that its objects can be merged. */
function core(): Core {
  shared ??= openCore(readCoreBytes());
  return shared;
}

const VECTOR: Kinds<VectorClockOptions> = { capacity: "number", entries: "object" };

/**
 * Creates a hybrid logical clock, whose timestamps stay close to wall time and never go backwards. It uses
 * the machine's clock by default.
 */
export function hybridClock(
  options: HybridClockOptions & { readonly clock?: { wallMs(): number } } = {},
): HybridClock {
  checkOptions("hybrid-clock", options, { driftMsMax: "number", floor: "any", clock: "object" });
  return createHybridClock(core(), options.clock ?? portableClock(), options);
}
/** Creates a Lamport clock, a counter that stays above every timestamp it has received. Throws ARGUMENT. */
export function lamportClock(options?: { readonly last?: bigint }): LamportClock {
  if (options !== undefined) checkOptions("lamport-clock", options, { last: "any" });
  return createLamportClock(core(), options);
}
/**
 * Creates a vector clock, which shows whether an event came before another, after it, or concurrently with
 * it. Throws ARGUMENT or POOL_FULL.
 */
export function vectorClock(options?: VectorClockOptions): VectorClock {
  if (options !== undefined) checkOptions("vector-clock", options, VECTOR);
  return createVectorClock(core(), options);
}
/** Creates a value that several nodes can write. Concurrent writes are kept as siblings. Throws ARGUMENT. */
export function versioned<T>(options?: VersionedOptions): Versioned<T> {
  if (options !== undefined) checkOptions("versioned", options, { siblings: "number", nodes: "number" });
  return createVersioned<T>(core(), options);
}
/**
 * Returns a node's number, which is derived from its name and is the same on every machine. Throws ARGUMENT.
 */
export function nodeId(name: string): bigint {
  return nodeIdOf(core(), name);
}
