/**
 * The learner: it counts votes, takes a leader's word, and fetches what it has missed from whoever is ahead.
 * Slots are decided in any order, and committed in theirs.
 */
import { addValue } from "./acceptor";
import { earlyVoters, keepEarly } from "./early";
import { journalHasRoom, journalMark, journalVote } from "./journal";
import { configBytes, configEpoch, isFastQuorum, isMajority, membersSet, voterBit } from "./members";
import { bodyOf, broadcast, CHOSEN, endOf, HEARTBEAT, LEARN, Message, messageOf, send } from "./message";
import { BASE, CONFIGURATION, DECIDED, payloadOf, RECORD_BYTES, Record, recordBytes, STOP } from "./record";
import { cellPut, configAt, isHeld, slotsCut, slotsRebase, voteAt } from "./slots";
import { FOLLOWER, LEADING, node, standDown } from "./state";

/** A BASE with this as its ballot has ended an epoch. */
export const BASE_STOPS: u64 = 1;

@unmanaged
export class Fetch {
  /** Who was asked last, and when another may be. */
  peer: u32 = 0;
  /** Who waits for a chunk of this node's snapshot; 0 for nobody. */
  wanting: u32 = 0;
  againUs: u64 = 0;
  /** The snapshot that is coming, and how much of it is here. */
  slot: u64 = 0;
  bytes: u64 = 0;
  /** The same of who waits. */
  wantedSlot: u64 = 0;
  wantedOffset: u64 = 0;
}
export const fetch: Fetch = changetype<Fetch>(memory.data(<i32>offsetof<Fetch>(), 8));

/** Counts them. True when another value than this node's has a vote: a collision. */
export function onVoted(message: Message): bool {
  let isCollision = false;
  for (let at = bodyOf(message); at < endOf(message); at += RECORD_BYTES) {
    const vote = changetype<Record>(at);
    if (vote.slot <= node.commit || !isHeld(vote.slot)) continue;
    const cell = voteAt(vote.slot);
    if (cell.ballot < message.ballot && message.other != 0) keepEarly(vote, message);
    if (cell.ballot != message.ballot) continue;
    if (cell.tag != vote.tag) {
      isCollision = true;
      continue;
    }
    cell.voters |= voterBit(message.from) | earlyVoters(vote);
    if (message.other != 0 ? isFastQuorum(cell.voters) : isMajority(cell.voters)) cell.isChosen = 1;
  }
  commitChosen();
  return isCollision;
}

/** A leader has one value a slot in a classic round: a vote of its ballot is for what it has committed. */
export function takeLeadersWord(message: Message): void {
  const until = message.other == 0 ? message.commit : min(message.commit, message.other - 1);
  for (let slot = node.commit + 1; slot <= min(until, node.last); ++slot)
    if (voteAt(slot).ballot == message.ballot) voteAt(slot).isChosen = 1;
  commitChosen();
}

export function commitChosen(): void {
  while (node.commit < node.last && voteAt(node.commit + 1).isChosen != 0) {
    const cell = voteAt(node.commit + 1);
    // Before any vote of the next epoch, or a start would take that for one of this.
    if (cell.kind == CONFIGURATION && !journalMark(STOP, cell.slot, 0, 0, 0, 0)) break;
    node.commit += 1;
    if (cell.kind == CONFIGURATION) endEpoch(cell.payload);
  }
  lookAtDisk();
}

export function lookAtDisk(): void {
  while (node.applicable < node.commit && <i32>(voteAt(node.applicable + 1).count - node.saved) <= 0)
    node.applicable += 1;
}

export function heartbeatOf(): Message {
  const message = messageOf(HEARTBEAT);
  message.other = node.fastFrom;
  return message;
}

/** A leader campaigns again at once: ballots of the new epoch are other ballots. */
function endEpoch(config: usize): void {
  if (node.role == LEADING) broadcast(heartbeatOf());
  const leader = node.leader;
  slotsCut(node.commit);
  membersSet(config);
  standDown();
  if (voterBit(leader) != 0) node.leader = leader;
  else node.quietUntilUs = 0;
}

/** Asks a node that is ahead, unless one was asked a heartbeat ago. */
export function learnFrom(peer: u32): void {
  if (node.nowUs < fetch.againUs) return;
  // Two nodes' snapshots of one slot need not be the same bytes.
  if (peer != fetch.peer) fetch.slot = 0;
  fetch.peer = peer;
  ask();
}

export function ask(): void {
  fetch.againUs = node.nowUs + node.heartbeatUs;
  const message = messageOf(LEARN);
  message.slot = node.commit + 1;
  message.other = fetch.slot;
  message.context = fetch.bytes;
  send(message, fetch.peer);
}

export function onLearn(message: Message): void {
  if (message.slot < node.first) {
    fetch.wanting = message.from;
    fetch.wantedSlot = message.other;
    fetch.wantedOffset = message.context;
    return;
  }
  const answer = messageOf(CHOSEN);
  let slot = message.slot;
  while (slot <= node.commit && addValue(answer, voteAt(slot))) ++slot;
  if (slot > message.slot) send(answer, message.from);
}

export function onChosen(message: Message): void {
  const before = node.commit;
  for (let at = bodyOf(message); at < endOf(message); at += recordBytes(changetype<Record>(at).length)) {
    const value = changetype<Record>(at);
    if (!isHeld(value.slot) || value.slot > node.commit + 1) continue;
    const cell = voteAt(value.slot);
    if (value.slot <= node.commit) {
      if (cell.tag != value.tag) node.violations += 1;
      continue;
    }
    // It may have proposed another value here, which followers would take for decided by its word.
    if (node.role != FOLLOWER) standDown();
    if (!journalHasRoom(value.length) || !cellPut(cell, value, payloadOf(value))) break;
    cell.ballot = DECIDED;
    cell.isChosen = 1;
    node.last = max(node.last, value.slot);
    journalVote(cell);
    commitChosen();
  }
  if (node.commit > before) fetch.againUs = 0;
  if (node.commit < message.commit) learnFrom(message.from);
}

/**
 * The caller's state is durable up to this slot, by its own work or by a peer's snapshot. False, with nothing
 * done, when the journal is full.
 */
export function rebase(slot: u64, tag: u64, config: usize): bool {
  const isAhead = slot > node.commit;
  const stops = isAhead && configEpoch(config) != node.epoch;
  if (!journalMark(BASE, slot, tag, stops ? BASE_STOPS : 0, config, configBytes(config))) return false;
  slotsRebase(slot, tag, config);
  node.applicable = max(node.applicable, slot);
  node.applied = max(node.applied, slot);
  if (!isAhead) return true;
  node.commit = slot;
  if (stops) slotsCut(slot);
  membersSet(configAt(slot));
  if (stops || node.role != FOLLOWER) standDown();
  fetch.slot = 0;
  fetch.againUs = 0;
  commitChosen();
  return true;
}
