/**
 * Crash log of the boot before, reported after a reset: the error monitor lies in RAM that survives a warm
 * reset, and becomes the crash log of the next boot. One record, RESTARTED, carries the reason, how many
 * boots in a row ended in a crash, and the errors before; it goes into the outbox, so another crash does not
 * lose it. A power cut leaves no monitor behind, which is no error: hello says power-on.
 */
import { ErrorBeforeKey, ErrorKey } from "../../assembly/codec/keys.generated";
import { CRASH_LOG_MAX, KIND_ERROR } from "../../assembly/codec/schema.generated";
import {
  CRASH_LOG_DAMAGED,
  RESTARTED,
  SEVERITY_CRITICAL,
  SEVERITY_INFO,
  SEVERITY_WARNING,
} from "../../assembly/errors/codes.generated";
import {
  MONITOR_LAST,
  MONITOR_ROWS,
  monitorCode,
  monitorCrashes,
  monitorCrashesSet,
  monitorEntry,
  monitorEntryDetail,
  monitorEntryRow,
  monitorEntryUptime,
  monitorInit,
  monitorRecover,
  monitorRow,
  monitorRowCount,
  monitorRowName,
  monitorRowNameLength,
  monitorTotal,
  NO_ROW,
} from "../../assembly/resilience/error-monitor";
import { bootNumber, REASON_POWER_ON } from "./boot";
import { buildElement, buildInt, buildList, buildText, buildUint } from "./build";
import { crashNoteOpen, hasNotes, hasProgram, noteRestart, REASON_PROGRAM } from "./crash-note";
import { hal_crash_place, hal_power_ms, hal_reset_reason } from "./hal";
import { MONITOR } from "./outbox";
import { buildOperation, errorAdd, sequencedEnd, sequencedStart } from "./telemetry";
import { activeImage } from "./update-record";

/** The component's name of what the base itself reports. */
export const SYSTEM: usize = memory.data<u8>([0x73, 0x79, 0x73, 0x74, 0x65, 0x6d]);
export const SYSTEM_BYTES: i32 = 6;

/** These are indexes into RESET_REASONS. The watchdog and the reasons after it are crashes. */
const REASON_SOFTWARE: u32 = 1;
const REASON_WATCHDOG: u32 = 2;
/** A boot that ran for so long did not crash at its start. */
const HEALTHY_US: u64 = 60_000_000;

/** In a C program, the monitor's number has a byte for each of three counts of crashes in a row. These are their shifts. */
const OF_ALL: u32 = 0;
const OF_APP: u32 = 8;
const IN_SYSTEM: u32 = 16;
const COUNT_MAX: u32 = 255;
const PLACE_SYSTEM: u32 = 2;

/** Slots of the monitor that were damaged, or -1: there is no monitor of the boot before. */
let damaged: i32 = -1;

/** Before the boot is counted. */
export function crashLogOpen(): void {
  damaged = monitorRecover(MONITOR, bootNumber());
}

/** After it, before anything else is recorded. `kept`: the outbox survived, so the monitor should have. */
export function crashLogReport(kept: bool): void {
  const reason = hal_reset_reason();
  const found = damaged >= 0;
  let crashes: u32 = 0;
  if (reason >= REASON_WATCHDOG) crashes = found ? monitorCrashes(MONITOR) + 1 : 1;
  if (hasProgram() && crashes > 0) crashes = countedByCause(crashes - 1, reason != REASON_PROGRAM);
  // RAM that has outlasted a "power-on" shows that the cause was the reset pin.
  const isByPin = hasNotes() && reason == REASON_POWER_ON;
  // The end of a power-down is no restart to anybody, and the errors before it have records of their own.
  const isNews = crashes > 0 || (found && hal_power_ms(1) == 0 && (isByPin || monitorTotal(MONITOR) > 0));
  if (isNews) report(reason, countIn(crashes, OF_ALL), found);
  crashNoteOpen();
  monitorInit(MONITOR, bootNumber());
  monitorCrashesSet(MONITOR, crashes);
  if (damaged == 0 || (!found && !kept)) return;
  const lost = found ? damaged : <i32>(MONITOR_ROWS + MONITOR_LAST);
  errorAdd(CRASH_LOG_DAMAGED, SEVERITY_WARNING, SYSTEM, SYSTEM_BYTES, lost, 0);
}

function countedByCause(counts: u32, isOfApp: bool): u32 {
  const isInSystem = isOfApp || hal_crash_place() == PLACE_SYSTEM;
  return (
    counts + step(counts, OF_ALL, true) + step(counts, OF_APP, isOfApp) + step(counts, IN_SYSTEM, isInSystem)
  );
}
function step(counts: u32, which: u32, applies: bool): u32 {
  return u32(applies && countIn(counts, which) < COUNT_MAX) << which;
}
function countIn(counts: u32, which: u32): u32 {
  return hasProgram() ? (counts >> which) & COUNT_MAX : counts;
}

/** Returns whether the watchdog has ended the boot before, and its RAM has lasted. */
export function hasHung(): bool {
  return damaged >= 0 && hal_reset_reason() == REASON_WATCHDOG;
}

/** Boots in a row that ended in a crash before they were healthy. Those of a C program around the app do not count. */
export function crashesInARow(): u32 {
  return countIn(monitorCrashes(MONITOR), OF_APP);
}
/** This also counts the crashes inside the system. */
export function systemCrashesInARow(): u32 {
  return countIn(monitorCrashes(MONITOR), IN_SYSTEM);
}
/** This counts those of the C program too, if the running release has brought that program. */
export function releaseCrashesInARow(): u32 {
  return countIn(monitorCrashes(MONITOR), hasProgram() && activeImage().baseBytes == 0 ? OF_APP : OF_ALL);
}
export function crashesForget(): void {
  if (monitorCrashes(MONITOR) != 0) monitorCrashesSet(MONITOR, 0);
}
export function crashLogHealthy(now: u64): void {
  if (now >= HEALTHY_US) crashesForget();
}

function report(reason: u32, crashes: u32, found: bool): void {
  sequencedStart(KIND_ERROR, 0);
  buildUint(ErrorKey.code, RESTARTED);
  buildUint(ErrorKey.severity, crashes > 0 ? SEVERITY_CRITICAL : SEVERITY_INFO);
  buildText(ErrorKey.component, SYSTEM, SYSTEM_BYTES);
  if (found) buildOperation();
  buildInt(ErrorKey.detail, reason);
  buildUint(ErrorKey.count, crashes);
  if (found) before();
  // After an update, the boot before may have had a base that kept no notes.
  if (hasNotes() && reason != REASON_SOFTWARE) noteRestart(reason, found, crashes > 0);
  sequencedEnd(0);
}

/** The last errors, then the pairs of code and component that are not among them. */
function before(): void {
  let reported: u32 = 0;
  let count: u32 = 0;
  for (let age: u32 = 0; age < MONITOR_LAST; age += 1) {
    const entry = monitorEntry(MONITOR, age);
    if (monitorCode(entry) == 0) continue;
    count += 1;
    if (monitorEntryRow(entry) != NO_ROW) reported |= 1 << monitorEntryRow(entry);
  }
  for (let index: u32 = 0; index < MONITOR_ROWS; index += 1) {
    if (monitorCode(monitorRow(MONITOR, index)) != 0 && ((reported >> index) & 1) == 0) count += 1;
  }
  buildList(ErrorKey.before, count < <u32>CRASH_LOG_MAX ? count : CRASH_LOG_MAX);
  for (let age: u32 = 0; age < MONITOR_LAST; age += 1) {
    const entry = monitorEntry(MONITOR, age);
    if (monitorCode(entry) == 0) continue;
    pair(monitorCode(entry), monitorEntryRow(entry));
    buildUint(ErrorBeforeKey.uptimeUs, monitorEntryUptime(entry));
    buildInt(ErrorBeforeKey.detail, monitorEntryDetail(entry));
  }
  for (let index: u32 = 0; index < MONITOR_ROWS; index += 1) {
    const code = monitorCode(monitorRow(MONITOR, index));
    if (code == 0 || ((reported >> index) & 1) != 0) continue;
    pair(code, index);
    buildUint(ErrorBeforeKey.uptimeUs, 0);
    buildInt(ErrorBeforeKey.detail, 0);
  }
}

/** An element's code, component and count; an entry whose row is gone stands for itself. */
function pair(code: u32, index: u32): void {
  const known = index < MONITOR_ROWS;
  const row = monitorRow(MONITOR, known ? index : 0);
  buildElement();
  buildUint(ErrorBeforeKey.code, code);
  buildText(ErrorBeforeKey.component, monitorRowName(row), known ? monitorRowNameLength(row) : 0);
  buildUint(ErrorBeforeKey.count, known ? monitorRowCount(row) : 1);
}
