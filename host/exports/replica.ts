/**
 * tardigrade/replica: CRDTs. Each node changes its own replica without coordination, and replicas agree once
 * they have merged each other's bytes. A change takes time in proportion to the size of the state, so use
 * them for small data such as settings.
 *
 *     const settings = replicatedMap<number>({ node: "attic" });
 *     settings.set("fanOnC", 28);
 *     settings.merge(bytesFromBarn);
 */
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import {
  createCounter,
  createMap,
  createRegister,
  createSet,
  type ReplicaOptions,
  type ReplicatedCounter,
  type ReplicatedMap,
  type ReplicatedRegister,
  type ReplicatedSet,
} from "../core/replica/replicas.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type {
  Replica,
  ReplicaOptions,
  ReplicatedCounter,
  ReplicatedMap,
  ReplicatedRegister,
  ReplicatedSet,
  Sibling,
} from "../core/replica/replicas.ts";

const OPTIONS: Kinds<ReplicaOptions> = { node: "string", now: "function" };

/** Creates a register that holds one value. The last writer wins, and concurrent writes stay visible. */
export function replicatedRegister<Value>(options: ReplicaOptions): ReplicatedRegister<Value> {
  return createRegister(checked("replicatedRegister", options));
}

/** Creates a map that has a replicated register for each key. */
export function replicatedMap<Value>(options: ReplicaOptions): ReplicatedMap<Value> {
  return createMap(checked("replicatedMap", options));
}

/** Creates a counter that can go up and down (a PN-counter). */
export function replicatedCounter(options: ReplicaOptions): ReplicatedCounter {
  return createCounter(checked("replicatedCounter", options).node);
}

/** Creates a set of strings (an observed-remove set). */
export function replicatedSet(options: ReplicaOptions): ReplicatedSet {
  return createSet(checked("replicatedSet", options).node);
}

function checked(name: string, options: ReplicaOptions): Required<ReplicaOptions> {
  checkOptions(name, options, OPTIONS);
  return { node: options.node, now: options.now ?? Date.now };
}
