/** Logical clocks, which order the events of several machines. Timestamps and counters are u64. */

import {
  dotCounter,
  dotNode,
  dotsBytes,
  dotsCount,
  dotsInit,
  dotsSync,
  dotsWrite,
} from "../../assembly/clock/dotted";
import {
  HLC_BYTES,
  hlcBoundSet,
  hlcInit,
  hlcLast,
  hlcReceive,
  hlcReserve,
  hlcTick,
} from "../../assembly/clock/hlc";
import {
  LAMPORT_BYTES,
  lamportInit,
  lamportLast,
  lamportReceive,
  lamportTick,
} from "../../assembly/clock/lamport";
import {
  vectorBytes,
  vectorCompare,
  vectorCount,
  vectorGet,
  vectorInit,
  vectorMerge,
  vectorPrune,
  vectorTick,
} from "../../assembly/clock/vector";
import { announced } from "./announce";

export { AFTER, BEFORE, CONCURRENT, EQUAL } from "../../assembly/clock/vector";

/**
 * A counter that stays above every timestamp it has received, so a cause has a smaller one than its effect.
 */
export class LamportClock {
  private readonly at: usize = heap.alloc(LAMPORT_BYTES);

  /** `last` is the timestamp to continue after, such as one that was saved before a restart. */
  constructor(last: u64 = 0) {
    lamportInit(this.at, last);
  }
  tick(): u64 {
    return lamportTick(this.at);
  }
  /** Merges the timestamp of a received message. Returns 0, or -CLOCK_DRIFT if it is over 2^40 ahead. */
  receive(stamp: u64): i32 {
    return lamportReceive(this.at, stamp);
  }
  get last(): u64 {
    return lamportLast(this.at);
  }
}

/**
 * A hybrid logical clock. Its timestamps stay close to wall time and never go backwards. They have 48 bits of
 * milliseconds and a 16-bit counter. Use it on a device whose wall clock is set.
 */
export class HybridClock {
  private readonly at: usize = heap.alloc(HLC_BYTES);

  /**
   * Remote timestamps that are more than `driftMsMax` ahead are rejected. `floor` is the limit that was saved
   * before a restart; all new timestamps are above it.
   */
  constructor(driftMsMax: u32 = 60_000, floor: u64 = 0) {
    hlcInit(this.at, driftMsMax, floor);
  }
  /** Returns a timestamp above all earlier ones, or 0 if the saved limit has been reached (see `reserve`). */
  tick(wallMs: u64): u64 {
    return hlcTick(this.at, wallMs);
  }
  /** Merges a remote timestamp. Returns 0, or -CLOCK_DRIFT without a change if it is too far ahead. */
  receive(wallMs: u64, stamp: u64): i32 {
    return hlcReceive(this.at, wallMs, stamp);
  }
  /**
   * Returns an upper limit for timestamps, `aheadMs` ahead. Save it where it survives a restart, and then
   * call `boundKept`.
   */
  reserve(wallMs: u64, aheadMs: u32): u64 {
    return hlcReserve(this.at, wallMs, aheadMs);
  }
  boundKept(bound: u64): void {
    hlcBoundSet(this.at, bound);
  }
  get last(): u64 {
    return hlcLast(this.at);
  }
}

/** A vector clock, which shows whether an event came before another, after it, or concurrently with it. */
export class VectorClock {
  /** The memory address of this clock, for use by other clocks. Do not write to it. */
  readonly at: usize;
  /** 0, or -ARGUMENT if an option is out of range. */
  readonly status: i32;

  /** `capacity` is the number of nodes that the clock can track (1 to 4,096, at 24 bytes each). */
  constructor(capacity: u32) {
    this.at = heap.alloc(<usize>max<u32>(vectorBytes(capacity), 8));
    this.status = announced(vectorInit(this.at, capacity));
  }
  /** Records an event at `node`, which must not be 0. Returns 0, or -POOL_FULL if the node does not fit. */
  tick(node: u64, nowMs: u64): i32 {
    return this.status == 0 ? vectorTick(this.at, node, nowMs) : this.status;
  }
  /**
   * Merges another clock into this one. Returns 0, or -POOL_FULL without a change if its nodes do not fit.
   */
  merge(other: VectorClock, nowMs: u64): i32 {
    if (this.status != 0) return this.status;
    return other.status == 0 ? vectorMerge(this.at, other.at, nowMs) : other.status;
  }
  /**
   * Returns whether this clock is EQUAL to, BEFORE, AFTER or CONCURRENT with `other`, or a negative error
   * code.
   */
  compare(other: VectorClock): i32 {
    if (this.status != 0) return this.status;
    return other.status == 0 ? vectorCompare(this.at, other.at) : other.status;
  }
  get(node: u64): u64 {
    return this.status == 0 ? vectorGet(this.at, node) : 0;
  }
  get count(): u32 {
    return this.status == 0 ? vectorCount(this.at) : 0;
  }
  /**
   * Removes nodes that have had no event since `beforeMs`, oldest first, but leaves at least `keep`. Returns
   * how many it removed.
   */
  prune(keep: u32, beforeMs: u64): i32 {
    return this.status == 0 ? vectorPrune(this.at, keep, beforeMs) : this.status;
  }
}

/**
 * Tracks the concurrent writes of one value with dotted version vectors. A write replaces the writes that its
 * writer had seen, and is kept as a sibling of the others. The app stores the values itself, by the node and
 * counter of each write.
 */
export class Versions {
  private readonly at: usize;
  /** All writes that this replica has seen. After reading the value, pass this as the context of a write. */
  readonly seen: VectorClock;
  /** 0, or -ARGUMENT if an option is out of range. */
  readonly status: i32;

  /**
   * `siblings` is how many concurrent writes can be kept (1 to 1,024, at 16 bytes each). `nodes` is the
   * capacity of the VectorClock.
   */
  constructor(siblings: u32, nodes: u32) {
    this.at = heap.alloc(<usize>max<u32>(dotsBytes(siblings), 8));
    this.seen = new VectorClock(nodes);
    const status = dotsInit(this.at, siblings);
    this.status = announced(status != 0 ? status : this.seen.status);
  }
  /**
   * Records a write at `node` (not 0) whose writer had seen `context`. The new write is the last in the list.
   * Returns 0, or -POOL_FULL without a change.
   */
  write(context: VectorClock, node: u64, nowMs: u64): i32 {
    if (this.status != 0) return this.status;
    return context.status == 0 ? dotsWrite(this.at, this.seen.at, context.at, node, nowMs) : context.status;
  }
  /** Merges the writes of another replica. Returns 0, or -POOL_FULL without a change. */
  sync(other: Versions, nowMs: u64): i32 {
    if (this.status != 0) return this.status;
    return other.status == 0 ? dotsSync(this.at, this.seen.at, other.at, other.seen.at, nowMs) : other.status;
  }
  /** The number of writes that have not been replaced. */
  get count(): u32 {
    return this.status == 0 ? dotsCount(this.at) : 0;
  }
  /** Returns the node of the write at `index` (0 to count - 1), or 0 if there is no such write. */
  node(index: u32): u64 {
    return index < this.count ? dotNode(this.at, index) : 0;
  }
  counter(index: u32): u64 {
    return index < this.count ? dotCounter(this.at, index) : 0;
  }
}
