/**
 * Notes what the board knows of a crash, in the layout that protocols/crash-note.ts draws. The record of the crash
 * carries the note.
 *
 * A hang leaves no time to note anything. So the running callback and the uptime are always kept in RAM that survives a
 * reset, and the next boot reads them.
 *
 * The record waits in the outbox, where a power cut or a long outage would lose it. If no gateway has taken it within a few
 * seconds, the note also goes into the journal, and is sent again as EARLIER_CRASH. The journal has room for one note, so a
 * crash loop writes only its first, and does not wear the flash.
 */
import { CRASH_NOTE_BYTES, KIND_ERROR, STORED_MAX } from "../../assembly/codec/schema.generated";
import { APP_TRAP, EARLIER_CRASH, RESTARTED, SEVERITY_INFO } from "../../assembly/errors/codes.generated";
import { MONITOR_BYTES } from "../../assembly/resilience/error-monitor";
import { bootNumber } from "./boot";
import { buildBytes, buildText, buildUint } from "./build";
import { SYSTEM, SYSTEM_BYTES } from "./crash-log";
import { hal_app_callers, hal_has_app_data, hal_journal_read, hal_journal_write, hal_now_us } from "./hal";
import { reserve } from "./memory";
import { MONITOR, outboxCount, outboxNextSequence, outboxOldestSequence } from "./outbox";
import { sessionIsOpen } from "./session";
import { IS_COMPACT } from "./sizes";
import { sequencedPush, sequencedStart } from "./telemetry";
import { NEVER } from "./timers";
import { activeImage, takesUpdates } from "./update-record";

/** The kinds of callbacks. The argument of one is added above these three bits. */
export const RUNS_NOTHING: u32 = 0;
export const RUNS_SETUP: u32 = 1;
export const RUNS_TIMER: u32 = 2;
export const RUNS_ALARM: u32 = 3;
export const RUNS_EDGE: u32 = 4;
export const RUNS_COMMAND: u32 = 5;
export const RUNS_SETTINGS: u32 = 6;
export const RUNS_TOPIC: u32 = 7;

const HEAD_BYTES: i32 = 32;
const TEXT_AT: i32 = 92;
/** These lie behind the error monitor, and count only where it has survived. The uptime is in units of 65 ms. */
const KEPT_CALLBACK: usize = MONITOR + MONITOR_BYTES;
const KEPT_UPTIME: usize = KEPT_CALLBACK + 4;
const UPTIME_BITS: u64 = 16;
/** The note's keys in the journal follow those of the stored numbers. The first is written last, and cleared first. */
const FIRST_KEY: u32 = 8 + 2 * STORED_MAX;
const KEYS: u32 = CRASH_NOTE_BYTES / 8;
const UNSENT_US: u64 = 3_000_000;

const note: usize = reserve(IS_COMPACT ? HEAD_BYTES : CRASH_NOTE_BYTES);
/** The error that the app has announced for its next trap, or 0. */
let announced: u32 = 0;
/** The number of the record that carries the note, and the time at which the note is saved if that is still waiting. */
let carrier: u32 = 0;
let saveAt: u64 = NEVER;
let isSaved: bool = false;
let isSentAgain: bool = false;

/** The compact and the small base note only the head, and the compiler leaves the rest out of them. */
function isWhole(): bool {
  return !IS_COMPACT && hal_has_app_data() != 0;
}

export function noteCallback(kind: u32, argument: u32 = 0): void {
  store<u32>(KEPT_CALLBACK, kind | (argument << 3));
}

export function noteUptime(now: u64): void {
  store<u32>(KEPT_UPTIME, <u32>(now >> UPTIME_BITS));
}

/** An app in TypeScript reports the line of its failure, and then logs the message. */
export function noteAnnouncement(code: u32, text: usize, length: i32): void {
  if (!isWhole()) return;
  announced = code;
  noteMessage(text, length);
}
export function noteMessage(text: usize, length: i32): void {
  if (!isWhole() || announced == 0) return;
  const kept = min(length, CRASH_NOTE_BYTES - TEXT_AT);
  memory.copy(note + TEXT_AT, text, kept);
  store<u8>(note, <u8>kept, 3);
}

/** Adds the note to the record of a trap, which is being built. */
export function buildTrapNote(detail: i64, now: u64): void {
  build(announced != 0 ? announced : APP_TRAP, bootNumber(), now, detail, true);
}

/** Adds the note to the record of a restart. Without `isKept`, the RAM of the boot before is lost. */
export function buildRestartNote(reason: u32, isKept: bool, isCrash: bool): void {
  if (!isKept) store<u64>(KEPT_CALLBACK, 0);
  build(RESTARTED, bootNumber() - 1, (<u64>load<u32>(KEPT_UPTIME)) << UPTIME_BITS, reason, isCrash);
}

function build(code: u32, boot: u32, uptimeUs: u64, detail: i64, isCrash: bool): void {
  const callers = isWhole() ? hal_app_callers(note + HEAD_BYTES) : 0;
  store<u16>(note, <u16>code);
  store<u8>(note, <u8>callers, 2);
  if (announced == 0) store<u8>(note, 0, 3);
  announced = 0;
  store<u32>(note, boot, 4);
  store<u64>(note, uptimeUs, 8);
  store<i64>(note, detail, 16);
  store<u32>(note, takesUpdates() ? activeImage().sequence : 0, 24);
  store<u32>(note, load<u32>(KEPT_CALLBACK), 28);
  buildBytes(14, note, HEAD_BYTES + callers);
  if (!isWhole() || !isCrash) return;
  carrier = outboxNextSequence();
  saveAt = min(saveAt, hal_now_us() + UNSENT_US);
}

/** Call it at boot, after the crash of the boot before has been reported. */
export function crashNoteOpen(): void {
  store<u64>(KEPT_CALLBACK, 0);
  if (isWhole()) isSaved = hal_journal_read(FIRST_KEY) != 0;
}

/** Returns when to call again. */
export function crashNotePoll(now: u64): u64 {
  if (!isWhole()) return NEVER;
  if (now >= saveAt) {
    saveAt = NEVER;
    const isTaken = sessionIsOpen() && (outboxCount() == 0 || outboxOldestSequence() > carrier);
    if (!isTaken && !isSaved) save();
  }
  if (!isSaved || !sessionIsOpen() || outboxCount() != 0) return saveAt;
  if (isSentAgain) forget();
  else sendAgain(now);
  return saveAt;
}

function save(): void {
  isSaved = true;
  for (let index = <i32>KEYS - 1; index >= 0 && isSaved; index -= 1)
    isSaved = hal_journal_write(FIRST_KEY + index, load<u64>(note + 8 * index)) == 0;
}

/** The outbox is empty, so the note in RAM is no longer needed. */
function sendAgain(now: u64): void {
  saveAt = NEVER;
  isSentAgain = true;
  for (let index: u32 = 0; index < KEYS; index += 1)
    store<u64>(note + 8 * index, hal_journal_read(FIRST_KEY + index));
  sequencedStart(KIND_ERROR, now);
  buildUint(4, EARLIER_CRASH);
  buildUint(5, SEVERITY_INFO);
  buildText(6, SYSTEM, SYSTEM_BYTES);
  buildUint(9, 1);
  buildBytes(14, note, CRASH_NOTE_BYTES);
  sequencedPush(0);
}

/** The journal copies each key that is not 0 whenever it moves to a new sector. */
function forget(): void {
  isSaved = false;
  isSentAgain = false;
  for (let index: u32 = 0; index < KEYS; index += 1) hal_journal_write(FIRST_KEY + index, 0);
}
