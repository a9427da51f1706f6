/**
 * tardigrade/replica: CRDTs. Each node changes its own replica without asking anybody; replicas that have
 * merged each other's bytes agree. A change takes time in proportion to the state: they are for settings.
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

/** One value: the last writer wins, and concurrent writes stay visible. */
export function replicatedRegister<Value>(options: ReplicaOptions): ReplicatedRegister<Value> {
  return createRegister(checked("replicatedRegister", options));
}

/** A register for each key. */
export function replicatedMap<Value>(options: ReplicaOptions): ReplicatedMap<Value> {
  return createMap(checked("replicatedMap", options));
}

/** Counts up and down (PN-counter). */
export function replicatedCounter(options: ReplicaOptions): ReplicatedCounter {
  return createCounter(checked("replicatedCounter", options).node);
}

/** A set of texts (observed-remove set). */
export function replicatedSet(options: ReplicaOptions): ReplicatedSet {
  return createSet(checked("replicatedSet", options).node);
}

function checked(name: string, options: ReplicaOptions): Required<ReplicaOptions> {
  checkOptions(name, options, OPTIONS);
  return { node: options.node, now: options.now ?? Date.now };
}
