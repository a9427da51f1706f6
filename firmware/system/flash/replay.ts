/**
 * Sends the backlog to the gateway, oldest first, beside the current messages. It sends the messages of one
 * record, waits until the gateway has them on disk, and then retires the record. The messages keep their
 * numbers, by which the gateway recognises those that it already has.
 */

import { crc32 } from "../../../assembly/codec/crc32";
import { BacklogKey } from "../../../assembly/codec/keys.generated";
import { KIND_BACKLOG, KIND_TELEMETRY } from "../../../assembly/codec/schema.generated";
import { BACKLOG_DAMAGED, SEVERITY_WARNING, TIME_ESTIMATED } from "../../../assembly/errors/codes.generated";
import { buildBytes, buildEnd, buildStart, buildUint, built } from "../build";
import { SYSTEM, SYSTEM_BYTES } from "../crash-log";
import { flashMemory, messageMemory, PAYLOAD_BYTES_MAX, SENT_BOOT } from "../flash-area";
import { hal_now_us } from "../hal";
import { linkIsHalfFree, linkSend } from "../link";
import { parseUint } from "../parse";
import { sessionHelloRequested, sessionNumber } from "../session";
import { errorAdd } from "../telemetry";
import { NEVER } from "../timers";
import { BootDescription, RECORD_BOOT, resolveOrigin, UNBOUNDED } from "./boots";
import { divide } from "./divide";
import { NO_RECORD } from "./log";
import { unpack, unpackStart } from "./packing";
import { backlogLog, isCopyInTail, isUndelivered, newestBoot } from "./spill";

const RESEND_US: u64 = 3_000_000;
const RESENDS_MAX: u32 = 3;

let record: u32 = NO_RECORD;
/** How many messages of this session came before the record, and how many are sent. */
let delivered: u32 = 0;
let sent: u32 = 0;
/** The length of the unpacked message that waits for the link, or 0 if the whole record is sent. */
let waitingBytes: u32 = 0;
/** The checksum of the metrics' names that the gateway has, or 0. A board that powers down has the same in each of many boots. */
let sentNames: u32 = 0;
let resendAt: u64 = 0;
let resends: u32 = 0;

/** Starts with the oldest record, in a new session. */
export function replayStart(): void {
  sent = sentNames = 0;
  moveTo(backlogLog().first());
}
export function replayIsDone(): bool {
  return record == NO_RECORD;
}

/** Takes the parsed acknowledgement. */
export function replayAcknowledged(): void {
  if (replayIsDone() || waitingBytes != 0) return;
  if (<u32>parseUint(BacklogKey.session) != sessionNumber() || <u32>parseUint(BacklogKey.index) != sent)
    return;
  backlogLog().retire(record);
  moveTo(backlogLog().next(record));
}

/** Sends what the link has room for. Returns when to call again. */
export function replaySend(now: u64): u64 {
  if (replayIsDone()) return NEVER;
  if (now >= resendAt) {
    resends += 1;
    if (resends > RESENDS_MAX) {
      sessionHelloRequested();
      return NEVER;
    }
    sentNames = 0;
    rewind();
  }
  while (waitingBytes != 0 && linkIsHalfFree() && sendWaiting()) {
    sent += 1;
    waitingBytes = unpack(sentBoot().boot);
    resendAt = now + RESEND_US;
  }
  return resendAt;
}

function sentBoot(): BootDescription {
  return changetype<BootDescription>(flashMemory(SENT_BOOT));
}

/** Goes on to the next record that must be sent, and frees the sectors before it. */
function moveTo(first: u32): void {
  const log = backlogLog();
  for (record = first; record != NO_RECORD; record = log.next(record)) {
    if (log.kindOf(record) == RECORD_BOOT) readBoot();
    if (!isUndelivered(record)) continue;
    if (sentBoot().boot != 0 && log.isIntact(record)) break;
    log.retire(record);
    warn(BACKLOG_DAMAGED, record);
  }
  while (log.used > 1 && !log.isInTail(record) && !isCopyInTail()) log.release();
  delivered = sent;
  resends = 0;
  if (!replayIsDone()) rewind();
}

function readBoot(): void {
  const log = backlogLog();
  sentBoot().boot = 0;
  if (!log.isIntact(record)) return;
  log.read(record, flashMemory(SENT_BOOT), PAYLOAD_BYTES_MAX);
}

function rewind(): void {
  const errorMs = resolveOrigin(backlogLog(), record, sentBoot(), newestBoot());
  if (errorMs != 0) warn(TIME_ESTIMATED, errorMs == UNBOUNDED ? 0 : divide(errorMs, 1000) + 1);
  sent = delivered;
  unpackStart(backlogLog(), record);
  waitingBytes = unpack(sentBoot().boot);
  resendAt = hal_now_us() + RESEND_US;
}

function sendWaiting(): bool {
  const boot = sentBoot();
  buildStart(KIND_BACKLOG);
  buildUint(BacklogKey.session, sessionNumber());
  buildUint(BacklogKey.index, sent + 1);
  buildBytes(BacklogKey.message, messageMemory(), waitingBytes);
  if (sent == delivered) buildUint(BacklogKey.originMs, max<i64>(boot.originMs, 0));
  // The kind is a message's third byte. A crash log would leave no room for the names.
  const names = crc32(boot.names, boot.nameBytes) | 1;
  const needsNames = names != sentNames && load<u8>(messageMemory(), 2) == KIND_TELEMETRY;
  if (needsNames) buildBytes(BacklogKey.metricNames, boot.names, boot.nameBytes);
  const length = buildEnd();
  if (length < 0 || linkSend(built(), length) != 0) return false;
  if (needsNames) sentNames = names;
  return true;
}

function warn(code: u32, detail: i64): void {
  errorAdd(code, SEVERITY_WARNING, SYSTEM, SYSTEM_BYTES, detail, hal_now_us());
}
