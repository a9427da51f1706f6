/** What the other boards have last said about themselves. No decision that safety rests on uses it. */
import { memberOf } from "../../../assembly/consensus/raft/members";
import { identity, NODE, nowMs, numberOf, SIZE_MAX } from "./node";

/** The bits of a board's status. */
export const BLANK: u32 = 1;
export const WILLING: u32 = 2;
/** The board leads, and a majority answers it. */
export const BACKED: u32 = 4;
export const ON_DUTY: u32 = 8;
/** The board cannot write its record, and so cannot vote. */
export const CANNOT_SAVE: u32 = 16;
/** A person's change of a setting waits at the board. */
export const HAS_DECISION: u32 = 32;
/** The board hears no other, so it is of no use to them, even if they hear it. */
export const ALONE: u32 = 64;

/** A board counts as present for this time after a frame. It sends at least two in that time. */
export const PRESENT_MS: u32 = 3200;
/** A number counts as used twice for this time after the last sign of it. */
const TWIN_MS: u32 = 10_000;

@unmanaged
export class Peer {
  presentUntilMs: u64 = 0;
  id: u32 = 0;
  origin: u32 = 0;
  status: u32 = 0;
  /** The last frame with this number came from another board. */
  hasRival: bool = false;

  get isPresent(): bool {
    return nowMs() < this.presentUntilMs;
  }

  /** Returns whether the board is present, and has one of these bits in its status. */
  says(bits: u32): bool {
    return this.isPresent && (this.status & bits) != 0;
  }
}

const PEER_BYTES: u32 = 24;
const PEERS: usize = memory.data(SIZE_MAX * PEER_BYTES, 8);
let twin: u32 = 0;
let twinUntilMs: u64 = 0;

/** The entry of the board's own number is never present. */
export function peerAt(number: u32): Peer {
  return changetype<Peer>(PEERS + (number - 1) * PEER_BYTES);
}

/**
 * Notes the head of a frame. Of two boards with one number, the table keeps the one that has a vote. They count as twins only
 * if they take turns, because a replacement also brings a new id.
 */
export function notePeer(id: u32, origin: u32, status: u32): void {
  const number = numberOf(id);
  const peer = peerAt(number);
  if (number == identity.number || (peer.id == id && peer.hasRival)) {
    twin = number;
    twinUntilMs = nowMs() + TWIN_MS;
  }
  peer.hasRival = peer.isPresent && peer.id != id && memberOf(NODE, id) == 0;
  if (number == identity.number || peer.hasRival) return;
  peer.presentUntilMs = nowMs() + PRESENT_MS;
  peer.id = id;
  peer.origin = origin;
  peer.status = status;
}

/** Returns whether another board that is present has one of these bits in its status. */
export function anyPeerSays(bits: u32): bool {
  for (let number: u32 = 1; number <= identity.size; number += 1) if (peerAt(number).says(bits)) return true;
  return false;
}

/** Returns a number that two boards have, or 0. */
export function twinNumber(): u32 {
  return nowMs() < twinUntilMs ? twin : 0;
}

export function isAlone(): bool {
  return popcnt(presentBits()) == 1;
}

/** Returns a bit for each board that is present, including this one. The lowest bit is for number 1. */
export function presentBits(): u32 {
  let bits: u32 = 1 << (identity.number - 1);
  for (let number: u32 = 1; number <= identity.size; number += 1)
    if (peerAt(number).isPresent) bits |= 1 << (number - 1);
  return bits;
}
