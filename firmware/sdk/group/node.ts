/**
 * The board's Raft node and its identity. The core has no unit of time of its own, and gets milliseconds here, because they
 * take fewer bytes on the line.
 *
 * People give a board its *number*. Raft knows it by its *id*, which is that number below 29 random bits, and is drawn
 * whenever the board starts without a record. A replacement, or a second board with the same number, is therefore another
 * node, and no promise of one board is ever taken for that of another. The *origin* is the id of the board that founded the
 * group. It keeps a board that has served elsewhere from mixing its log with ours.
 */
import {
  CONFIG_BYTES_MAX,
  ID,
  LAST,
  LEADING,
  NOW,
  READ_BYTES,
  READY_BYTES,
  ROLE,
  TERM_ENTRY_BYTES,
  TERMS_START,
} from "../../../assembly/consensus/raft/layout";
import { raftBegin, raftConfigure, raftInit, raftNow } from "../../../assembly/consensus/raft/node";
import { exactNow } from "../timer";

export const SIZE_MAX: u32 = 5;
/** A board keeps the duty for this time after it has sent a heartbeat that a majority has answered. */
export const LEASE_MS: u32 = 2000;
/** A board votes for nobody for this time after a heartbeat, and after its start. duty.ts explains the difference. */
export const QUIET_MS: u32 = 8000;
export const MESSAGE_BYTES_MAX: u32 = 256;

const NUMBER_BITS: u32 = 3;
const ENTRIES: u32 = 16;
const PAYLOAD_BYTES: u32 = 1024;
const READS: u32 = 2;
const OUTBOX_BYTES: u32 = 768;
const IN_FLIGHT_ENTRIES: u32 = 4;
/** This is what raftBytes() returns, as a constant. */
const NODE_BYTES: usize =
  TERMS_START +
  ENTRIES * TERM_ENTRY_BYTES +
  PAYLOAD_BYTES +
  READS * (READ_BYTES + READY_BYTES) +
  OUTBOX_BYTES +
  CONFIG_BYTES_MAX;

export const NODE: usize = memory.data(<i32>NODE_BYTES, 8);
export const WORK_BYTES: u32 = 512;
/** Holds one message, record or configuration, and keeps nothing from one use to the next. */
export const WORK: usize = memory.data(WORK_BYTES, 8);

@unmanaged
export class Identity {
  /** The digest of the group's name and size. */
  group: u32 = 0;
  size: u32 = 0;
  number: u32 = 0;
  /** It is 0 until a group has taken the board in. */
  origin: u32 = 0;
}

export const identity: Identity = changetype<Identity>(memory.data(16, 4));

/** Starts a node without a log. */
export function nodeOpen(id: u32): void {
  raftInit(NODE, id, ENTRIES, PAYLOAD_BYTES, READS, OUTBOX_BYTES, MESSAGE_BYTES_MAX);
  // A round of five boards takes nearly twice as much of the line.
  const heartbeatMs: u32 = identity.size == SIZE_MAX ? 450 : 400;
  raftConfigure(NODE, QUIET_MS, heartbeatMs, LEASE_MS, IN_FLIGHT_ENTRIES, MESSAGE_BYTES_MAX);
  readClock();
  raftBegin(NODE, nowMs(), 0);
}

/** Gives the node the actual time. The time at which a callback was due would be too early after a long callback. */
export function readClock(): void {
  raftNow(NODE, exactNow() / 1000);
}

/** Returns the time of the last readClock(). */
export function nowMs(): u64 {
  return load<u64>(NODE, NOW);
}

export function idOf(number: u32, randomBits: u32): u32 {
  return (randomBits << NUMBER_BITS) | number;
}

export function numberOf(id: u32): u32 {
  return id & ((1 << NUMBER_BITS) - 1);
}

export function ownId(): u32 {
  return load<u32>(NODE, ID);
}

export function isLeader(): bool {
  return load<u8>(NODE, ROLE) == LEADING;
}

/** Returns whether the board has never held an entry of a group. */
export function isBlank(): bool {
  return load<u64>(NODE, LAST) == 0;
}
