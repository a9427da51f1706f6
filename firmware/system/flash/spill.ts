/**
 * Moves the outbox from RAM to the backlog in flash. A message leaves RAM only after its record has been
 * read back. If the ring of sectors is full, the oldest sector is dropped, and a drop record reports the
 * count and the period of its readings.
 *
 * A weak battery fails when the radio starts, so a duty cycle first writes a *copy* of its messages. They stay in RAM and are
 * sent as current ones. Only a later boot takes the copy for a part of the backlog, unless spill() makes it one.
 */
import { CommonKey, DropKey } from "../../../assembly/codec/keys.generated";
import { decodedKind } from "../../../assembly/codec/message";
import { KIND_DROP, MESSAGE_WINDOW_MAX } from "../../../assembly/codec/schema.generated";
import { bootNumber } from "../boot";
import { buildUint, built } from "../build";
import { clockWallMs } from "../clock";
import {
  AREA_BACKLOG,
  flashMemory,
  messageMemory,
  PAYLOAD_BYTES_MAX,
  WORDS,
  WRITTEN,
  WRITTEN_BOOT,
} from "../flash-area";
import { hal_now_us } from "../hal";
import {
  outboxAcknowledge,
  outboxCount,
  outboxNextBoot,
  outboxNextIsDrop,
  outboxNextLength,
  outboxNextPtr,
  outboxNextSequence,
  outboxOldestBoot,
  outboxOldestSequence,
  outboxRewind,
  outboxSent,
  outboxUnsent,
} from "../outbox";
import { parse, parseStamp, parseUint } from "../parse";
import { buildNextDrop } from "../session";
import { plansSleep } from "../sleep";
import { metricNames, sequencedEnd, sequencedStart } from "../telemetry";
import { NEVER } from "../timers";
import { BootDescription, RECORD_BOOT, RECORD_MESSAGES } from "./boots";
import { FlashLog, logOf, NO_RECORD, recordBytes, SECTOR_BYTES } from "./log";
import {
  latestUptimeUs,
  pack,
  packedBytes,
  packStart,
  readingsStoodFor,
  unpack,
  unpackStart,
} from "./packing";

const ATTEMPTS_MAX: u32 = 3;

/** Whether the head sector has the description that newestBoot() returns. */
let isDescribed: bool = false;
/** The latest uptime in the messages of that boot. */
let lengthUs: u64 = 0;
let lastSequence: u32 = 0;
/** The copy's record, and the boot of its messages. They end with `lastSequence`. */
let copy: u32 = NO_RECORD;
let copiedBoot: u32 = 0;
let droppedReadings: u32 = 0;
/** The period of the dropped messages, in microseconds since 1970. It begins NEVER while there are none. */
let firstDroppedUs: u64 = NEVER;
let lastDroppedUs: u64 = 0;

export function backlogLog(): FlashLog {
  return logOf(AREA_BACKLOG);
}
export function newestBoot(): BootDescription {
  return changetype<BootDescription>(flashMemory(WRITTEN_BOOT));
}
export function isUndelivered(record: u32): bool {
  const log = backlogLog();
  if (plansSleep() && record == copy) return false;
  return log.kindOf(record) == RECORD_MESSAGES && !log.isRetired(record) && log.hasCheck(record);
}
export function isCopyInTail(): bool {
  return plansSleep() && backlogLog().isInTail(copy);
}

/** Finds out where the earlier boots have stopped. */
export function spillOpen(): void {
  const log = backlogLog();
  const newest = newestBoot();
  log.open(AREA_BACKLOG);
  spillForget();
  if (log.used == 0) return;
  // A power cut may have left the head sector empty.
  const sector = log.used == 1 ? log.head : (log.head == 0 ? log.bytes : log.head) - SECTOR_BYTES;
  let last = NO_RECORD;
  for (let record = log.firstIn(sector); record != NO_RECORD; record = log.next(record)) {
    if (!log.isIntact(record)) continue;
    const before = newest.boot;
    if (log.kindOf(record) == RECORD_MESSAGES) last = record;
    else log.read(record, changetype<usize>(newest), PAYLOAD_BYTES_MAX);
    if (newest.boot != before) last = NO_RECORD;
  }
  // The boot counter was erased, so new messages will have the numbers of these.
  if (newest.boot >= bootNumber()) while (log.used > 0) log.release();
  else if (last != NO_RECORD) {
    unpackStart(log, last);
    for (let length = unpack(newest.boot); length > 0; length = unpack(newest.boot))
      noteParsed(parse(messageMemory(), length));
    // A reset may have come between writing the record and forgetting its messages.
    outboxAcknowledge(newest.boot, lastSequence);
  }
}

/** The backlog is empty. The board may run for months from now on, so later boots cannot count from here. */
export function spillForget(): void {
  memory.fill(flashMemory(WRITTEN_BOOT), 0, offsetof<BootDescription>());
  lengthUs = 0;
}

/** Moves all messages. Returns false if the flash has failed, and the rest then stays in RAM. */
export function spill(): bool {
  if (plansSleep() && copy != NO_RECORD) {
    outboxAcknowledge(copiedBoot, lastSequence);
    copy = NO_RECORD;
  }
  while (outboxCount() > 0) {
    const boot = outboxOldestBoot();
    describe(boot);
    packOldest(boot);
    const isWritten = append(packedBytes());
    outboxRewind();
    if (isWritten) outboxAcknowledge(boot, lastSequence);
    reportDropped();
    if (!isWritten) return false;
  }
  return true;
}

/** Copies the oldest messages, as many as one record holds. */
export function spillCopy(): void {
  spillRetireCopy();
  copiedBoot = outboxOldestBoot();
  describe(copiedBoot);
  packOldest(copiedBoot);
  if (append(packedBytes())) copy = backlogLog().end - recordBytes(packedBytes());
  outboxRewind();
  reportDropped();
}

export function spillRetireCopy(): void {
  if (!plansSleep() || copy == NO_RECORD) return;
  backlogLog().retire(copy);
  copy = NO_RECORD;
}

/** Saves the time that a gateway has just told, if messages in flash depend on it. */
export function spillClock(): void {
  if (newestBoot().originMs != 0) return;
  describe(bootNumber());
  append(0);
  reportDropped();
}

function describe(boot: u32): void {
  const newest = newestBoot();
  if (newest.boot != boot) {
    newest.advance(boot, <i64>(lengthUs / 1000));
    lengthUs = 0;
    isDescribed = false;
  }
  if (boot != bootNumber()) return;
  const originMs = <i64>clockWallMs(0);
  const nameBytes = metricNames(newest.names);
  if (originMs != newest.originMs || nameBytes != newest.nameBytes) isDescribed = false;
  newest.originMs = originMs;
  newest.nameBytes = nameBytes;
}

function packOldest(boot: u32): void {
  outboxRewind();
  packStart(outboxOldestSequence());
  if (outboxNextIsDrop()) {
    pack(built(), buildNextDrop(0));
    return noteParsed(KIND_DROP);
  }
  for (let count = 0; count < MESSAGE_WINDOW_MAX && outboxUnsent() > 0; count += 1) {
    const message = outboxNextPtr();
    if (outboxNextBoot() != boot || !pack(message, outboxNextLength())) return;
    noteParsed(decodedKind());
    // Only a boot that a gateway has welcomed gives timestamps.
    if (parseStamp() != 0 && newestBoot().originMs == 0) newestBoot().isKnownToGateway = 1;
    outboxSent();
  }
}

function noteParsed(kind: i32): void {
  lastSequence = <u32>parseUint(CommonKey.seq);
  lengthUs = max(lengthUs, latestUptimeUs(kind));
}

/** Writes the packed messages, if there are any, behind the description of their boot. */
function append(length: u32): bool {
  const log = backlogLog();
  const newest = newestBoot();
  for (let attempt: u32 = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    if (!log.fits(length + (isDescribed ? 0 : recordBytes(newest.bytes)))) {
      if (log.freeSectors == 0) dropTail();
      log.grow();
      isDescribed = false;
      if (!log.fits(length)) continue;
    }
    if (!isDescribed) isDescribed = log.append(RECORD_BOOT, changetype<usize>(newest), newest.bytes);
    if (isDescribed && (length == 0 || log.append(RECORD_MESSAGES, flashMemory(WRITTEN), length)))
      return true;
  }
  return false;
}

function dropTail(): void {
  const log = backlogLog();
  let originUs: u64 = 0;
  for (let record = log.first(); log.isInTail(record); record = log.next(record)) {
    if (!log.isIntact(record)) continue;
    if (log.kindOf(record) == RECORD_BOOT) {
      log.read(record, flashMemory(WORDS), sizeof<i64>());
      originUs = changetype<BootDescription>(flashMemory(WORDS)).originMs * 1000;
    }
    if (!isUndelivered(record)) continue;
    unpackStart(log, record);
    for (let length = unpack(0); length > 0; length = unpack(0))
      noteDropped(parse(messageMemory(), length), originUs);
  }
  log.release();
}

/** Takes the parsed message. A drop record passes its own count and period on. */
function noteDropped(kind: i32, originUs: u64): void {
  droppedReadings += readingsStoodFor(kind);
  const firstUs = kind == KIND_DROP ? parseUint(DropKey.firstUs) : originUs + parseUint(CommonKey.uptimeUs);
  firstDroppedUs = min(firstDroppedUs, firstUs);
  lastDroppedUs = max(lastDroppedUs, originUs + latestUptimeUs(kind));
}

function reportDropped(): void {
  if (firstDroppedUs == NEVER) return;
  dropAdd(droppedReadings, DropKey.firstUs, firstDroppedUs, lastDroppedUs);
  droppedReadings = 0;
  firstDroppedUs = NEVER;
  lastDroppedUs = 0;
}

/**
 * Adds a drop record that has two further fields, under `key` and the next key. What was dropped may be of many
 * boots, so the record takes a new number of its own.
 */
export function dropAdd(readings: u32, key: u8, first: u64, second: u64): void {
  sequencedStart(KIND_DROP, hal_now_us());
  buildUint(DropKey.from, outboxNextSequence());
  buildUint(DropKey.readings, readings);
  buildUint(key, first);
  buildUint(key + 1, second);
  sequencedEnd(0);
}
