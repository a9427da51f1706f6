/**
 * Practical Byzantine Fault Tolerance (Castro and Liskov, OSDI 1999; numbers of sections are that paper's):
 * one replica a module, of 3f + 1 with the ids 1 to n, of which f may do anything. A machine without IO, like
 * ../paxos: index.ts says how it is called. host/library/pbft/replica.ts says what an attacker can still do.
 *
 *   request ─► PRE-PREPARE ─► PREPARE ─► 2f + 1: prepared ─► COMMIT ─► 2f + 1: decided ─► applied
 *              on the disk               on the disk
 *
 * The host proves who sent a message. What is shown to a third replica is signed as well: prepares,
 * checkpoints, view changes and new views. Where this differs from the paper:
 *   - A slot holds a batch of requests, and the primary's pre-prepare is its prepare.
 *   - A replica that suspects the primary says so first, and leaves the view only when f + 1 do. One that was
 *     merely cut off is thus not lost to the view.
 *   - A NEW-VIEW has the view changes only: each backup works out for itself what must be proposed again.
 *   - What was lost is sent again in answer to a STATUS, and f + 1 replicas that say DECIDED are believed.
 *   - Votes are on the disk before they are sent, so a replica that restarts is not one of the f.
 */

export const REPLICAS_MAX: u32 = 7;
/** Hosts have numbers as f64. */
export const NUMBER_MAX: u64 = 0x1f_ffff_ffff_ffff;

/** host/core/pbft.ts reads the fields up to `isActive` where they lie. */
@unmanaged
export class State {
  view: u64 = 0;
  /** Slots up to here are decided. */
  commit: u64 = 0;
  /** The low water mark: a stable checkpoint that this replica has on its own disk. */
  low: u64 = 0;
  /** The newest checkpoint that is known to be stable. */
  stable: u64 = 0;
  /** The highest slot in the journal. */
  last: u64 = 0;
  /** Counts what was given to the journal, and how much of it is durable. */
  written: u32 = 0;
  saved: u32 = 0;
  dropped: u32 = 0;
  /** Messages that no honest replica sends. */
  malformed: u32 = 0;
  /** Things that cannot happen while at most f are faulty. */
  violations: u32 = 0;
  /** It has the view's NEW-VIEW. */
  isActive: u32 = 0;

  id: u32 = 0;
  replicas: u32 = 0;
  faulty: u32 = 0;
  quorum: u32 = 0;
  /** Slots from one checkpoint to the next; twice as many are held. */
  period: u32 = 0;
  batchBytes: u32 = 0;
  /** Views that were left lately. Each calm time takes one off (status.ts). */
  failedViews: u32 = 0;
  /** The view's NEW-VIEW leaves the slots up to `floor` alone, and fixes those up to `ceiling`. */
  floor: u64 = 0;
  ceiling: u64 = 0;
  /** The last slot that this replica has proposed as the view's primary. */
  proposed: u64 = 0;
  nowUs: u64 = 0;
  timeoutUs: u64 = 0;
  heartbeatUs: u64 = 0;
  /** When the view was entered, or began to work. */
  viewSinceUs: u64 = 0;
}

export const node: State = changetype<State>(memory.data(<i32>offsetof<State>(), 8));

export function primaryOf(view: u64): u32 {
  return <u32>(view % node.replicas) + 1;
}

export function isReplica(id: u32): bool {
  return id >= 1 && id <= node.replicas;
}

export function windowSlots(): u32 {
  return 2 * node.period;
}

/** Between the water marks (4.3). */
export function isInWindow(sequence: u64): bool {
  return sequence > node.low && sequence <= node.low + windowSlots();
}

export function zeroed(bytes: usize): usize {
  const at = heap.alloc(bytes);
  memory.fill(at, 0, bytes);
  return at;
}
