/**
 * Notes what the board knows of a crash, in the layout that protocols/crash-note.ts draws. The record of the crash
 * carries the note.
 *
 * A hang leaves no time to note anything. So the running callback and the uptime are always kept in RAM that survives a
 * reset, and the next boot reads them.
 */
import { ErrorKey } from "../../assembly/codec/keys.generated";
import { CRASH_NOTE_BYTES, STORED_MAX } from "../../assembly/codec/schema.generated";
import { APP_TRAP, RESTARTED } from "../../assembly/errors/codes.generated";
import { MONITOR_BYTES } from "../../assembly/resilience/error-monitor";
import { bootNumber } from "./boot";
import { buildBytes, built } from "./build";
import {
  hal_app_callers,
  hal_crash_place,
  hal_fault_take,
  hal_has_app_data,
  hal_journal_read,
  hal_note_callback,
  hal_now_us,
  hal_reset_reason,
} from "./hal";
import { reserve } from "./memory";
import { MONITOR, outboxNextSequence } from "./outbox";
import { IS_COMPACT, SENT_BYTES_MAX } from "./sizes";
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

/** This is an index into RESET_REASONS. It and the reason after it are faults of a C program. */
export const REASON_PROGRAM: u32 = 4;

const HEAD_BYTES: i32 = 36;
const TEXT_AT: i32 = 96;
/** These lie behind the error monitor, and count only where it has survived. The uptime is in units of 65 ms. */
const KEPT_CALLBACK: usize = MONITOR + MONITOR_BYTES;
const KEPT_UPTIME: usize = KEPT_CALLBACK + 4;
const OPERATION: usize = memory.data(4, 4);
const UPTIME_BITS: u64 = 16;
/** The note's keys in the journal follow those of the stored numbers. The first is written last, and cleared first. */
export const FIRST_KEY: u32 = 8 + 2 * STORED_MAX;
const UNSENT_US: u64 = 3_000_000;

/** These are no globals, because each global makes the code of the small base a little larger. */
@unmanaged
export class State {
  /** The record that is being built gets so many bytes of the note. */
  dueBytes: i32 = 0;
  /** The error that the app has announced for its next trap, or 0. */
  announced: u32 = 0;
  /** When the note is saved if its record is still waiting, or 0. */
  saveAt: u64 = 0;
  restsUntil: u64 = 0;
  /** The number of the record that carries the note. */
  carrier: u32 = 0;
  isSaved: bool = false;
  isSentAgain: bool = false;
}
/** The compact base uses only the first two fields. */
const STATE_BYTES: usize = IS_COMPACT ? 8 : 32;
const reserved: usize = reserve(STATE_BYTES + (IS_COMPACT ? 0 : CRASH_NOTE_BYTES));
/** The compact base has no RAM to keep a note. It writes one behind the record that is being built, and sends it at once. */
export function noteAt(): usize {
  return IS_COMPACT ? (built() + SENT_BYTES_MAX - HEAD_BYTES) & ~7 : reserved + STATE_BYTES;
}

export function state(): State {
  return changetype<State>(reserved);
}

/** The small base has no room for notes, and the compiler leaves them out of it. */
export function hasNotes(): bool {
  return hal_has_app_data() != 0;
}
/** The compact base notes only the head. */
export function isWhole(): bool {
  return !IS_COMPACT && hasNotes();
}

export function noteCallback(kind: u32, argument: u32 = 0): void {
  if (hasNotes()) store<u32>(KEPT_CALLBACK, kind | (argument << 3));
  hal_note_callback(u32(kind != RUNS_NOTHING));
}

/** Returns whether the system is part of a C program. The compiler drops what depends on that from each base. */
export function hasProgram(): bool {
  return !IS_COMPACT && hal_crash_place() != 0;
}
/** Returns whether a fault of that program has ended the boot before. */
export function hasProgramFault(): bool {
  return hasProgram() && hal_reset_reason() >= REASON_PROGRAM;
}

/**
 * Returns where the address of the operation's name is. The small base keeps that in place of the callback. It takes no updates, so
 * the name stays where it is.
 */
export function operationAt(): usize {
  return hasNotes() ? OPERATION : KEPT_CALLBACK;
}

export function noteUptime(now: u64): void {
  if (hasNotes()) store<u32>(KEPT_UPTIME, <u32>(now >> UPTIME_BITS));
}

/** Until the first poll, this is the last uptime of the boot before. */
export function notedUptimeUs(): u64 {
  return (<u64>load<u32>(KEPT_UPTIME)) << UPTIME_BITS;
}

/** Returns the uptime in the note of the latest trap. */
export function notedTrapUs(): u64 {
  return load<u64>(noteAt(), 8);
}

/** An app in TypeScript reports the line of its failure, and then logs the message. */
export function noteAnnouncement(code: u32, text: usize, length: i32): void {
  if (!isWhole()) return;
  state().announced = code;
  noteMessage(text, length);
}
export function noteMessage(text: usize, length: i32): void {
  if (!isWhole() || state().announced == 0) return;
  const note = noteAt();
  const kept = min(length, CRASH_NOTE_BYTES - TEXT_AT);
  memory.copy(note + TEXT_AT, text, kept);
  store<u8>(note, <u8>kept, 3);
}

/** Adds the note to the record of a trap, which is being built. */
export function noteTrap(detail: i64, now: u64): void {
  write(state().announced != 0 ? state().announced : APP_TRAP, bootNumber(), now, detail, true);
}

/** Adds the note to the record of a restart. Without `isKept`, the RAM of the boot before is lost. */
export function noteRestart(reason: u32, isKept: bool, isCrash: bool): void {
  if (!isKept) store<u64>(KEPT_CALLBACK, 0);
  write(RESTARTED, bootNumber() - 1, notedUptimeUs(), reason, isCrash);
  if (hasProgramFault()) state().dueBytes = HEAD_BYTES + hal_fault_take(noteAt() + HEAD_BYTES);
}

function write(code: u32, boot: u32, uptimeUs: u64, detail: i64, isCrash: bool): void {
  const note = noteAt();
  const callers = isWhole() ? hal_app_callers(note + HEAD_BYTES) : 0;
  store<u16>(note, <u16>code);
  store<u8>(note, <u8>callers, 2);
  if (state().announced == 0) store<u8>(note, 0, 3);
  state().announced = 0;
  store<u32>(note, boot, 4);
  store<u64>(note, uptimeUs, 8);
  store<i64>(note, detail, 16);
  store<u32>(note, takesUpdates() ? activeImage().sequence : 0, 24);
  store<u32>(note, load<u32>(KEPT_CALLBACK), 28);
  store<u32>(note, takesUpdates() ? activeImage().appCrc : 0, 32);
  state().dueBytes = HEAD_BYTES + callers;
  if (!isWhole() || !isCrash) return;
  state().carrier = outboxNextSequence();
  state().saveAt = max(hal_now_us() + UNSENT_US, state().restsUntil);
}

/** The note is the last field of its record. */
export function buildDueNote(): void {
  if (!hasNotes() || state().dueBytes == 0) return;
  buildBytes(ErrorKey.crash, noteAt(), state().dueBytes);
  state().dueBytes = 0;
}

/** Call it at boot, after the crash of the boot before has been reported. */
export function crashNoteOpen(): void {
  store<u32>(KEPT_CALLBACK, 0);
  if (isWhole()) state().isSaved = hal_journal_read(FIRST_KEY) != 0;
}
