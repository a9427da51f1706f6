/**
 * Lamport and vector clocks over the core's: assembly/clock/lamport.ts and vector.ts. Stamps, counters and
 * node numbers are u64, BigInts here.
 */

import { TardigradeError } from "../../protocols/error.ts";
import { checkOptions } from "../../protocols/options.ts";
import { type Core, codeOfStatus } from "./core.ts";
import { argument, Struct } from "./struct.ts";

const LAMPORT_BYTES = 8;
const U64_MAX = 2n ** 64n - 1n;
export const VECTOR_NODES_MAX = 4096;
const NODES_DEFAULT = 64;

export interface LamportClock extends Disposable {
  /** Returns the timestamp for a local event. Throws CLOCK_DRIFT after 2^64 timestamps. */
  tick(): bigint;
  /**
   * Merges the timestamp of a received message, so that the next tick is higher. Throws CLOCK_DRIFT if it is
   * more than 2^40 ahead.
   */
  receive(stamp: bigint): void;
  /** Returns the latest timestamp. Save it to continue after a restart. */
  last(): bigint;
}

/** last: the stamp to begin after, as it was kept. Throws ARGUMENT. */
export function createLamportClock(core: Core, { last = 0n }: { readonly last?: bigint } = {}): LamportClock {
  const { raw } = core;
  if (!isU64(last)) throw argument("lamport-clock", "A timestamp must be from 0 to 2^64 - 1.");
  const struct = new Struct(core, LAMPORT_BYTES, "lamport-clock");
  raw.lamportInit(struct.at, last);
  return {
    tick: () => {
      const stamp = u64(raw.lamportTick(struct.at));
      if (stamp !== 0n) return stamp;
      throw drift("The Lamport clock has reached its highest timestamp, 2^64 - 1, and cannot advance.");
    },
    receive: (stamp) => {
      if (!isU64(stamp)) throw argument("lamport-clock", "A timestamp must be from 0 to 2^64 - 1.");
      if (raw.lamportReceive(struct.at, stamp) === 0) return;
      throw drift(
        "A received timestamp is more than 2^40 ahead of this clock, so it was rejected as a mistake or an attack.",
      );
    },
    last: () => u64(raw.lamportLast(struct.at)),
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
}

/** The causal order of one vector clock relative to another. */
export type Order = "equal" | "before" | "after" | "concurrent";
const ORDERS: readonly Order[] = ["equal", "before", "after", "concurrent"];

/** A node and its counter, both above 0. A vector clock is sent as a list of these. */
export type VectorEntry = readonly [node: bigint, counter: bigint];

export interface VectorClockOptions {
  /** The maximum number of nodes, from 1 to 4,096. Each takes 24 bytes. Default 64. */
  readonly capacity?: number;
  /** The entries with which the clock starts. */
  readonly entries?: readonly VectorEntry[];
}

export interface VectorClock extends Disposable {
  /**
   * Counts an event at a node. `nowMs` is its time, which prune uses. Throws POOL_FULL if the clock has no
   * space for another node.
   */
  tick(node: bigint, nowMs?: number): void;
  /** Returns a node's counter, or 0n if the clock has none for it. */
  get(node: bigint): bigint;
  /** Merges another clock into this one. If it throws POOL_FULL, nothing has changed. */
  merge(other: VectorClock, nowMs?: number): void;
  /** Returns whether this clock is equal to, before, after or concurrent with the other. */
  compare(other: VectorClock): Order;
  /** Returns the entries in ascending order of node. */
  entries(): readonly VectorEntry[];
  /**
   * Removes nodes whose counter last rose before `beforeMs`, oldest first, until `keep` nodes are left.
   * Returns how many were removed.
   */
  prune(options: { readonly keep: number; readonly beforeMs: number }): number;
}

const vectors = new WeakMap<VectorClock, Struct>();

/** Throws ARGUMENT, and POOL_FULL for more entries than its capacity. */
export function createVectorClock(core: Core, options: VectorClockOptions = {}): VectorClock {
  const { capacity = NODES_DEFAULT, entries = [] } = options;
  const { raw } = core;
  const struct = vectorStruct(core, capacity);
  const theirs = (other: VectorClock): number => {
    const found = vectors.get(other);
    if (found?.core !== core)
      throw argument(
        "vector-clock",
        "The two clocks do not come from the same import of vectorClock(). Create a new clock from the other clock's entries(), and use that.",
      );
    return found.at;
  };
  const vector: VectorClock = {
    tick: (node, nowMs = 0) => checkVector(raw.vectorTick(struct.at, checkNode(node), milliseconds(nowMs))),
    get: (node) => u64(raw.vectorGet(struct.at, checkNode(node))),
    merge: (other, nowMs = 0) => checkVector(raw.vectorMerge(struct.at, theirs(other), milliseconds(nowMs))),
    compare: (other) => ORDERS[raw.vectorCompare(struct.at, theirs(other))] as Order,
    entries: () => vectorEntries(core, struct.at),
    prune: (limits) => {
      checkOptions("vector-clock", limits, { keep: "any", beforeMs: "any" });
      const { keep, beforeMs } = limits;
      if (!Number.isInteger(keep) || keep < 0)
        throw argument(
          "vector-clock",
          "keep, the number of nodes to keep, must be a whole number of 0 or more.",
        );
      return raw.vectorPrune(struct.at, keep, milliseconds(beforeMs));
    },
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
  vectors.set(vector, struct);
  fillVector(core, struct, entries);
  return vector;
}

/** Throws ARGUMENT. */
export function vectorStruct(core: Core, capacity: number): Struct {
  if (!Number.isInteger(capacity) || capacity < 1 || capacity > VECTOR_NODES_MAX) {
    throw argument("vector-clock", `A vector clock's capacity must be 1 to ${VECTOR_NODES_MAX} nodes.`);
  }
  const struct = new Struct(core, core.raw.vectorBytes(capacity), "vector-clock");
  core.raw.vectorInit(struct.at, capacity);
  return struct;
}

/** Gives the struct back when it throws ARGUMENT or POOL_FULL. */
export function fillVector(core: Core, struct: Struct, entries: readonly VectorEntry[]): void {
  try {
    for (const [node, counter] of entries) {
      if (!isU64(counter)) throw argument("vector-clock", "A counter must be from 0 to 2^64 - 1.");
      checkVector(core.raw.vectorRaise(struct.at, checkNode(node), counter, 0n));
    }
  } catch (error) {
    struct[Symbol.dispose]();
    throw error;
  }
}

export function vectorEntries({ raw }: Core, at: number): readonly VectorEntry[] {
  return Array.from({ length: raw.vectorCount(at) }, (_, index) => {
    const node = u64(raw.vectorNode(at, index));
    return [node, u64(raw.vectorGet(at, node))] as const;
  });
}

/** Throws ARGUMENT. */
export function checkNode(node: bigint): bigint {
  if (node > 0n && node <= U64_MAX) return node;
  throw argument(
    "vector-clock",
    "A node's number must be from 1 to 2^64 - 1; nodeId() derives one from a name.",
  );
}

export function checkVector(status: number): void {
  if (status === 0) return;
  throw new TardigradeError(
    codeOfStatus(status),
    "The vector clock or versioned value is full. Create it with a larger capacity, or remove old nodes with prune().",
    { context: { component: "vector-clock" } },
  );
}

/** Throws ARGUMENT. */
export function milliseconds(ms: number): bigint {
  if (ms >= 0 && ms <= Number.MAX_SAFE_INTEGER) return BigInt(Math.floor(ms));
  throw argument("vector-clock", "A time must be 0 or more milliseconds.");
}

export function u64(value: bigint): bigint {
  return BigInt.asUintN(64, value);
}

function isU64(value: bigint): boolean {
  return value >= 0n && value <= U64_MAX;
}

function drift(message: string): TardigradeError {
  return new TardigradeError("CLOCK_DRIFT", message, { context: { component: "lamport-clock" } });
}

const NAME_BYTES_MAX = 1024;

/**
 * A node's number out of its name: its XXH64. Two of a thousand names are the same once in 10^13 times.
 * Throws ARGUMENT.
 */
export function nodeIdOf(core: Core, name: string): bigint {
  const bytes = new TextEncoder().encode(name);
  if (bytes.length === 0 || bytes.length > NAME_BYTES_MAX) {
    throw argument("vector-clock", `A node's name must have 1 to ${NAME_BYTES_MAX} bytes.`);
  }
  using struct = new Struct(core, bytes.length, "name");
  core.bytes().set(bytes, struct.at);
  const hash = u64(core.raw.xxh64(struct.at, bytes.length, 0n));
  return hash === 0n ? 1n : hash;
}
