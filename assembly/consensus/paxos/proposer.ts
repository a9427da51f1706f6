/**
 * Phase 2a: values are voted for here at once, and go to the others together when the caller flushes. A
 * leader proposes; in a fast round every voter does, each at the first slot that it takes for free.
 */
import {
  ARGUMENT,
  RAFT_CHANGE_PENDING,
  RAFT_LOG_FULL,
  RAFT_NOT_LEADER,
  RAFT_NOT_READY,
} from "../../errors/codes.generated";
import { addValue, addVote, sendVotes, vote } from "./acceptor";
import { configIsSound, voterBit } from "./members";
import { ACCEPT, broadcast, HEADER_BYTES, messageOf, VOTED } from "./message";
import { COMMAND, CONFIGURATION, NO_OP, NO_OP_TAG, RECORD_BYTES, Record, recordBytes } from "./record";
import { hasRoom, isHeld, voteAt, window } from "./slots";
import { LEADING, node } from "./state";

const value: Record = changetype<Record>(memory.data(<i32>RECORD_BYTES, 8));
let lastTag: u64 = 0;
/** Slots that wait to be sent, and in which ballot and epoch they were voted for. */
let unsentFrom: u64 = 0;
let unsentTo: u64 = 0;
let unsentBallot: u64 = 0;
let unsentEpoch: u32 = 0;
/** Where this node has proposed a change of the members. */
let changeSlot: u64 = 0;

/** Tags go on from 52 random bits, so that no two nodes and no two lives of one meet. */
export function proposerBegin(high: u32, low: u32): void {
  lastTag = ((<u64>((high ^ node.id) & 0xfffff)) << 32) + low + NO_OP_TAG;
}

export function takesProposals(): bool {
  return node.leader == node.id || (node.fastFrom != 0 && voterBit(node.id) != 0);
}

/** 0 when it stands at `last`; -RAFT_NOT_LEADER, -RAFT_NOT_READY, -RAFT_LOG_FULL, -ARGUMENT (too long). */
export function proposeCommand(payload: usize, length: u32): i32 {
  if (HEADER_BYTES + recordBytes(length) > node.messageBytes) return -ARGUMENT;
  if (!takesProposals()) return -RAFT_NOT_LEADER;
  // A fast round may begin beyond what this node has heard of.
  const isReady = node.role == LEADING || (node.fastFrom != 0 && node.last + 1 >= node.fastFrom);
  if (!isReady || isChanging()) return -RAFT_NOT_READY;
  return propose(COMMAND, payload, length);
}

/** The same; -RAFT_CHANGE_PENDING, and -ARGUMENT for what is no configuration. It gets its epoch here. */
export function proposeMembers(config: usize, bytes: u32): i32 {
  if (!configIsSound(config, bytes) || load<u32>(config) == 0) return -ARGUMENT;
  if (node.role != LEADING) return node.leader == node.id ? -RAFT_NOT_READY : -RAFT_NOT_LEADER;
  if (isChanging()) return -RAFT_CHANGE_PENDING;
  store<u32>(config, node.epoch + 1, 4);
  const status = propose(CONFIGURATION, config, bytes);
  if (status == 0) changeSlot = node.last;
  return status;
}

/** What came behind it would be void. */
function isChanging(): bool {
  return changeSlot > node.commit && isHeld(changeSlot) && voteAt(changeSlot).kind == CONFIGURATION;
}

function propose(kind: u32, payload: usize, length: u32): i32 {
  const slot = node.last + 1;
  if (slot > node.commit + window() || !hasRoom(length, 4)) return -RAFT_LOG_FULL;
  lastTag += 1;
  return proposeAt(slot, lastTag, kind, payload, length) ? 0 : -RAFT_LOG_FULL;
}

/** For a slot in which nothing can have been chosen. False when there is no room. */
export function proposeNoOp(slot: u64): bool {
  return proposeAt(slot, NO_OP_TAG, NO_OP, 0, 0);
}

function proposeAt(slot: u64, tag: u64, kind: u32, payload: usize, length: u32): bool {
  value.slot = slot;
  value.tag = tag;
  value.kind = kind;
  value.length = length;
  vote(value, payload);
  if (!isHeld(slot) || voteAt(slot).ballot != node.ballot) return false;
  sendLater(slot);
  return true;
}

/** This node has voted in that slot, and nobody has heard of it. */
export function sendLater(slot: u64): void {
  if (!hasUnsent()) unsentFrom = slot;
  unsentTo = slot;
  unsentBallot = node.ballot;
  unsentEpoch = node.epoch;
}

function hasUnsent(): bool {
  return unsentTo != 0 && unsentBallot == node.ballot && unsentEpoch == node.epoch;
}

/** True when something was sent. */
export function sendUnsent(): bool {
  const isDue = hasUnsent() && (node.role == LEADING || node.fastFrom != 0);
  const to = unsentTo;
  unsentTo = 0;
  if (isDue) sendSlots(unsentFrom, to);
  return isDue;
}

/** Sends this node's votes of its ballot as proposals, and counts them as votes when they are durable. */
export function sendSlots(from: u64, to: u64): void {
  for (let slot = max(from, node.commit + 1); slot <= to;) {
    const first = slot;
    const accept = messageOf(ACCEPT);
    accept.other = node.fastFrom;
    for (; slot <= to; ++slot)
      if (voteAt(slot).ballot == node.ballot && !addValue(accept, voteAt(slot))) break;
    broadcast(accept);
    const own = messageOf(VOTED);
    own.other = node.fastFrom;
    for (let one = first; one < slot; ++one) addVote(own, one);
    sendVotes(own, node.id);
  }
}
