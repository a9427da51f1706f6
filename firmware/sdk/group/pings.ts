/**
 * Keeps the lease on a noisy pair. With 2 % of the characters garbled, only one heartbeat in seven is answered, because both frames
 * are long. So a leader whose answers are overdue also sends *pings* of nine bytes, several times a second. A follower answers with the
 * same time, and promises what it promises for a heartbeat.
 *
 *   +0 the sender's number, and five bits of its status above it u8   +1 the low bits of the leader's time u32   +5 CRC-32 u32
 *
 * The CRC also covers what the frame leaves out: the group, its origin, the term, the leader's id and the sender's id. A board
 * that does not follow this leader in this term therefore takes a ping for noise, and so does a board with an earlier app.
 * Nothing keeps a frame on a pair for the 49 days after which its time would mean another.
 */
import { crc32Update } from "../../../assembly/codec/crc32";
import { LEADER, TERM } from "../../../assembly/consensus/raft/layout";
import { MEMBER_HEARD } from "../../../assembly/consensus/raft/member-layout";
import { memberOf } from "../../../assembly/consensus/raft/members";
import { hearLeader, resetElection } from "../../../assembly/consensus/raft/role";
import { isRetiring, unansweredMs } from "./duty";
import { identity, isLeader, LEASE_MS, NODE, nowMs, numberOf, ownId } from "./node";
import { isNoisy } from "./noise";
import { loadWord, storeWord } from "./packing";
import { HAS_DECISION, isAlone, PRESENT_MS, peerAt } from "./peers";

export const PING_BYTES: u32 = 9;

const CRC_AT: u32 = 5;
const STATUS_SHIFT: u32 = 3;
/** On a clean line, a heartbeat is answered before this. */
const OVERDUE_MS: u32 = 900;
const NOISY_OVERDUE_MS: u32 = 300;
/** The next ping waits this long for each board. */
const ANSWER_MS: u32 = 20;
const CONTEXT_BYTES: u32 = 20;
const CONTEXT: usize = memory.data(CONTEXT_BYTES, 8);

let pingAtMs: u64 = 0;
/** The time that this board is about to send back, and the seed of that frame's CRC. */
let answerTime: u32 = 0;
let answerSeed: u32 = 0;
let isAnswerDue: bool = false;

export function hasPing(): bool {
  if (!isLeader()) return isAnswerDue;
  const isOverdue = unansweredMs() >= (isNoisy() ? NOISY_OVERDUE_MS : OVERDUE_MS);
  // A leader that has become deaf must fall silent.
  return isOverdue && nowMs() >= pingAtMs && !isRetiring() && !isAlone();
}

/** Writes the frame that hasPing() has announced, and returns its length. */
export function writePing(frame: usize, status: u32): u32 {
  store<u8>(frame, <u8>((status << STATUS_SHIFT) | identity.number));
  storeWord(frame + 1, isLeader() ? <u32>nowMs() : answerTime);
  storeWord(frame + CRC_AT, crc32Update(isLeader() ? seedOf(ownId()) : answerSeed, frame, CRC_AT));
  isAnswerDue = false;
  pingAtMs = nowMs() + ANSWER_MS * identity.size;
  return PING_BYTES;
}

/** Returns false for noise, for a ping of another group or term, and for the echo of one's own. */
export function takePing(frame: usize): bool {
  const number = numberOf(load<u8>(frame));
  if (number - 1 >= identity.size || number == identity.number) return false;
  const peer = peerAt(number);
  if (loadWord(frame + CRC_AT) != crc32Update(seedOf(peer.id), frame, CRC_AT)) return false;
  peer.presentUntilMs = nowMs() + PRESENT_MS;
  peer.status = (peer.status & HAS_DECISION) | (load<u8>(frame) >> STATUS_SHIFT);
  const time = loadWord(frame + 1);
  if (isLeader()) takeAnswer(memberOf(NODE, peer.id), <u32>nowMs() - time);
  else if (peer.id == load<u32>(NODE, LEADER)) {
    hearLeader(NODE);
    resetElection(NODE);
    answerTime = time;
    answerSeed = seedOf(ownId());
    isAnswerDue = true;
  }
  return true;
}

function takeAnswer(member: usize, ageMs: u32): void {
  if (member == 0 || ageMs >= LEASE_MS) return;
  store<u64>(member, max<u64>(load<u64>(member, MEMBER_HEARD), nowMs() - ageMs), MEMBER_HEARD);
}

function seedOf(sender: u32): u32 {
  store<u64>(CONTEXT, load<u64>(NODE, TERM));
  store<u32>(CONTEXT, identity.origin, 8);
  store<u32>(CONTEXT, load<u32>(NODE, LEADER), 12);
  store<u32>(CONTEXT, sender, 16);
  return crc32Update(identity.group, CONTEXT, CONTEXT_BYTES);
}
