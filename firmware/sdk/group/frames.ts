/**
 * The frames of a group. Every board hears every frame, so one frame has all that its sender has to say. Numbers are
 * little-endian. Boards with later versions must keep this format, because an update reaches one board at a time.
 *
 *   +0 the sender's id u32   +4 its origin u32   +8 its status u8 (peers.ts)   +9 sections   then CRC-32 u32
 *
 *   section   +0 kind u8   +1 length u8   +2 packed bytes (packing.ts)
 *
 * The CRC continues the digest of the group's name and size, so a frame of another group counts as noise. A board skips the
 * sections and the bits of a status that it does not know. Raft's messages travel without their sender, who is in the head.
 */
import { crc32Update } from "../../../assembly/codec/crc32";
import { APPLIED } from "../../../assembly/consensus/raft/layout";
import { logTerm } from "../../../assembly/consensus/raft/log";
import { MEMBER_RETRY_AT } from "../../../assembly/consensus/raft/member-layout";
import { configBytes, memberOf } from "../../../assembly/consensus/raft/members";
import {
  CAMPAIGN,
  HEARTBEAT,
  HEARTBEAT_ANSWER,
  MESSAGE_BODY,
  MESSAGE_FROM,
  MESSAGE_HEADER_BYTES,
  MESSAGE_INDEX,
  MESSAGE_LENGTH,
  MESSAGE_LOG_TERM,
  MESSAGE_TO,
  outboxDrop,
  outboxFirst,
  PROPOSE,
} from "../../../assembly/consensus/raft/message";
import {
  CHUNK_TAKEN,
  snapshotDue,
  snapshotInstalled,
  snapshotSend,
} from "../../../assembly/consensus/raft/snapshot";
import { stepMessage } from "../../../assembly/consensus/raft/step";
import { isRetiring } from "./duty";
import { identity, isBlank, MESSAGE_BYTES_MAX, NODE, nowMs, numberOf, ownId, WORK } from "./node";
import { isNoisy } from "./noise";
import { loadWord, pack, storeWord, unpack } from "./packing";
import { notePeer, peerAt } from "./peers";
import { READING_BYTES, takeReading, writeDueReading } from "./readings";
import { appliedConfig, recordChanged, recordSave } from "./record";
import { CHANGE_BYTES, isLogBusy, STATE, STATE_BYTES } from "./values";

/** The longest section is a snapshot, with about 210 bytes. */
export const FRAME_BYTES_MAX: u32 = 250;

const HEAD_BYTES: u32 = 9;
const CRC_BYTES: u32 = 4;
const SNAPSHOT_REPEAT_MS: u32 = 900;
const RAFT_SECTION: u8 = 1;
const READING_SECTION: u8 = 2;
/** A section is packed here first, to see whether it fits. */
const PACKED: usize = WORK + READING_BYTES;

/**
 * Returns the oldest message for a board that is heard, or 0, and drops those before it. So a dead board costs no time on the
 * line. And a leader that has become deaf or retires falls silent, or its heartbeats would keep the others from electing another.
 */
export function nextMessage(): usize {
  for (let message = outboxFirst(NODE); message != 0; message = outboxFirst(NODE)) {
    const isWanted = !isRetiring() || load<u8>(message) == CAMPAIGN;
    if (isWanted && peerAt(numberOf(load<u32>(message, MESSAGE_TO))).isPresent) return message;
    outboxDrop(NODE);
  }
  return 0;
}

/** Returns whether the message is none, or one that the next heartbeat repeats anyway. */
export function isRoutine(message: usize): bool {
  return message == 0 || load<u8>(message) == HEARTBEAT || load<u8>(message) == HEARTBEAT_ANSWER;
}

/** Writes a frame with as many waiting messages as fit, and returns its length. */
export function writeFrame(frame: usize, status: u32): u32 {
  storeWord(frame, ownId());
  storeWord(frame + 4, identity.origin);
  store<u8>(frame, <u8>status, 8);
  let length = HEAD_BYTES;
  for (let message = nextMessage(); message != 0; message = nextMessage()) {
    // On a noisy line, only heartbeats share a frame.
    if (isNoisy() && length > HEAD_BYTES && !isRoutine(message)) break;
    store<u32>(message, 0, MESSAGE_FROM);
    const added = addSection(frame, length, RAFT_SECTION, message, load<u32>(message, MESSAGE_LENGTH));
    // A message that fits no frame counts as lost, so that it cannot block the others.
    if (added == 0 && length > HEAD_BYTES) break;
    length += added;
    const isLast = isNoisy() && !isRoutine(message);
    outboxDrop(NODE);
    if (isLast) break;
  }
  if (writeDueReading(WORK)) length += addSection(frame, length, READING_SECTION, WORK, READING_BYTES);
  storeWord(frame + length, crc32Update(identity.group, frame, length));
  return length + CRC_BYTES;
}

/** Returns false for noise, for a frame of another group, and for the echo of one's own. */
export function takeFrame(frame: usize, length: u32): bool {
  if (length < HEAD_BYTES + CRC_BYTES) return false;
  const end = frame + length - CRC_BYTES;
  if (loadWord(end) != crc32Update(identity.group, frame, length - CRC_BYTES)) return false;
  const id = loadWord(frame);
  const number = numberOf(id);
  if (id == ownId() || number - 1 >= identity.size) return false;
  const origin = loadWord(frame + 4);
  notePeer(id, origin, load<u8>(frame, 8));
  for (let at = frame + HEAD_BYTES; at + 2 + load<u8>(at, 1) <= end; at += 2 + <usize>load<u8>(at, 1)) {
    const bytes = unpack(at + 2, load<u8>(at, 1), WORK, MESSAGE_BYTES_MAX);
    const kind = load<u8>(at);
    if (kind == RAFT_SECTION && bytes >= MESSAGE_HEADER_BYTES) takeMessage(id, origin, bytes);
    else if (kind == READING_SECTION && bytes >= READING_BYTES && number != identity.number)
      takeReading(number, WORK);
  }
  return true;
}

/** Queues the whole state, as one message, for a board that lacks entries which the log no longer has. */
export function sendDueSnapshot(): void {
  const to = snapshotDue(NODE);
  if (to == 0) return;
  const index = load<u64>(NODE, APPLIED);
  snapshotSend(NODE, to, index, logTerm(NODE, index), appliedConfig(), STATE_BYTES, STATE, STATE_BYTES);
  // The core would wait for a whole election time before it repeats the snapshot, or hands over to this board.
  store<u64>(memberOf(NODE, to), nowMs() + SNAPSHOT_REPEAT_MS, MEMBER_RETRY_AT);
}

function takeMessage(from: u32, origin: u32, bytes: u32): void {
  if (load<u32>(WORK, MESSAGE_TO) != ownId()) return;
  if (isBlank()) identity.origin = origin;
  if (origin != identity.origin) return;
  store<u32>(WORK, from, MESSAGE_FROM);
  if (load<u8>(WORK) == PROPOSE) takeProposal(bytes);
  else if (stepMessage(NODE, WORK, bytes) == CHUNK_TAKEN) installSnapshot(bytes);
}

/** Makes an entry of each change. */
function takeProposal(bytes: u32): void {
  if (isLogBusy()) return;
  const oneBytes = MESSAGE_HEADER_BYTES + CHANGE_BYTES;
  store<u32>(WORK, oneBytes, MESSAGE_LENGTH);
  for (let at = MESSAGE_HEADER_BYTES; at + CHANGE_BYTES <= bytes; at += CHANGE_BYTES) {
    memory.copy(WORK + MESSAGE_BODY, WORK + at, CHANGE_BYTES);
    stepMessage(NODE, WORK, oneBytes);
  }
}

function installSnapshot(bytes: u32): void {
  const config = WORK + MESSAGE_BODY;
  const head = configBytes(load<u32>(config));
  if (bytes != MESSAGE_HEADER_BYTES + head + STATE_BYTES) return;
  const index = load<u64>(WORK, MESSAGE_INDEX);
  if (snapshotInstalled(NODE, index, load<u64>(WORK, MESSAGE_LOG_TERM), config, head) != 0) return;
  memory.copy(STATE, config + head, STATE_BYTES);
  recordChanged();
  recordSave();
}

/** Returns the section's length, or 0 if it does not fit. */
function addSection(frame: usize, offset: u32, kind: u8, from: usize, bytes: u32): u32 {
  const length = pack(from, bytes, PACKED);
  if (offset + 2 + length + CRC_BYTES > FRAME_BYTES_MAX) return 0;
  store<u8>(frame + offset, kind);
  store<u8>(frame + offset, <u8>length, 1);
  memory.copy(frame + offset + 2, PACKED, length);
  return 2 + length;
}
