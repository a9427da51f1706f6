/**
 * The app's side of the system: import module `tardi`. Everything an app may do passes here, is held against
 * its declared capabilities and its range, and answers with a status; a wrong call costs the app a status,
 * never the system.
 */

import {
  CAPABILITY_ADC,
  CAPABILITY_COMMANDS,
  CAPABILITY_EVENTS,
  CAPABILITY_LOG,
  CAPABILITY_PINS,
  CAPABILITY_SHADOW,
  CAPABILITY_SLEEP,
  CAPABILITY_STORAGE,
  CAPABILITY_TELEMETRY,
} from "../../assembly/codec/schema.generated";
import {
  ARGUMENT,
  CAPABILITY_DENIED,
  NOT_SUPPORTED,
  SETUP_ONLY,
  SEVERITY_ERROR,
} from "../../assembly/errors/codes.generated";
import { appDataRead, appDataSend } from "./app-data";
import { appFigureAdd, appFiguresClear } from "./app-figures";
import { clockWallMs } from "./clock";
import { commandAdd, commandArgument, commandResult, commandsClear, commandText } from "./commands";
import { noteCallback, RUNS_NOTHING } from "./crash-note";
import { failSafeRestart } from "./fail-safe";
import { hasValues } from "./flash-area";
import { hal_capabilities, hal_now_us, hal_power_ms, hal_program_declare, hal_random } from "./hal";
import { hasLargeTables, largeTablesAsked } from "./large-tables";
import { canRetain } from "./memory";
import { adcRead, pinMode, pinOutput, pinRead, pinsHaveOutput, pinWrite } from "./pins";
import { retainedUndeclare, retainPiece } from "./retained";
import {
  shadowClear,
  shadowDeclare,
  shadowFactsAt,
  shadowReport,
  shadowReportText,
  shadowStatusAt,
  shadowText,
  shadowValue,
} from "./shadow";
import { IS_COMPONENT, IS_LARGE } from "./sizes";
import { cycleEnd, plansSleep, sleepBegin, sleepEnd, sleepLasts } from "./sleep";
import { IS_SLEEPER, sleepNotes } from "./sleep-notes";
import { storageClear, storageDeclare, storageRead, storageWrite } from "./storage";
import {
  batchClose,
  errorAdd,
  errorAddOfApp,
  errorOperation,
  eventAdd,
  histogramAdd,
  logAdd,
  metricAdd,
  readingAdd,
  telemetryClear,
} from "./telemetry";
import { NEVER, timerAdd, timerAlarm, timersClear } from "./timers";
import { savesAtStop, unsavedClear, unsavedEntryAt, unsavedNumbersAt } from "./unsaved";
import { bootRecord, takesUpdates } from "./update-record";
import { refuseSavedValues, releaseForChecks } from "./update-wishes";

const PERIOD_MIN_US: u64 = 100;
const PERIOD_MAX_US: u64 = 7 * 24 * 3600 * 1_000_000;
const COMPONENT_APP: usize = memory.data<u8>([0x61, 0x70, 0x70]);
/** These slots select other calls, and apps of 0.7.0 use them. Give a new call an import of its own. */
const DATA_SLOT: u32 = 0xffff_fffe;
const FACTS_SLOT: u32 = 0xffff_fffd;
const STATUS_SLOT: u32 = 0xffff_fffc;
/** With this bit in the slot, a reported value follows from an earlier decision, and is not the app's own. */
const FOLLOWS: u32 = 0x100;
/** These indexes of stored_read() give the times of hal_power_ms(). firmware/sdk/sleep.ts explains them. */
const POWER_SLOTS: u32 = 0xffff_fffc;
const DESPITE_OUTPUTS: u32 = 2;
/**
 * These indexes serve apps that keep values across updates (firmware/sdk/saved-notes.ts). The first reads the running
 * release, and writing it fails the trial. The second reads the floor. The last two take the addresses of unsaved.ts. They are no
 * imports, because an app with totals must also run on the bases that are in the field.
 */
const RELEASE_SLOT: u32 = 0x200;
const FLOOR_SLOT: u32 = 0x201;
const LATEST_SLOT: u32 = 0x202;
const ENTRY_SLOT: u32 = 0x203;

let inSetup: bool = false;
let inShadow: bool = false;
/** Time of the callback that runs: its deadline, so that boards agree. */
let now: u64 = 0;
/** Capabilities whose refusal was told: one record each says it all. */
let denied: u32 = 0;

/** What the app is doing, as an error record names it: length, then the text. */
export const IN_SETUP: usize = memory.data<u8>([0x05, 0x73, 0x65, 0x74, 0x75, 0x70]);
export const IN_TIMER: usize = memory.data<u8>([0x05, 0x74, 0x69, 0x6d, 0x65, 0x72]);
export const IN_COMMAND: usize = memory.data<u8>([0x07, 0x63, 0x6f, 0x6d, 0x6d, 0x61, 0x6e, 0x64]);
export const IN_SHADOW: usize = memory.data<u8>([0x06, 0x73, 0x68, 0x61, 0x64, 0x6f, 0x77]);
export const IN_TOPIC: usize = memory.data<u8>([0x05, 0x74, 0x6f, 0x70, 0x69, 0x63]);

/** `callback` is one of the kinds in crash-note.ts, with its argument. */
export function appEnter(at: u64, operation: usize, callback: u32, argument: u32 = 0): void {
  noteCallback(callback, argument);
  now = at;
  inSetup = operation == IN_SETUP;
  inShadow = operation == IN_SHADOW;
  errorOperation(operation);
  if (!inSetup) return;
  // What an app recorded before it trapped was taken with status 0, so it is sent.
  batchClose();
  if (IS_COMPONENT) hal_program_declare(-1);
  telemetryClear();
  timersClear();
  appFiguresClear();
  shadowClear();
  commandsClear();
  storageClear();
  unsavedClear();
  if (canRetain()) retainedUndeclare();
  failSafeRestart();
}
/** Gives the present time to what a C program changes between the app's callbacks. */
export function appAdvanceTime(): void {
  now = hal_now_us();
}
export function appLeave(): void {
  inSetup = false;
  errorOperation(0);
  noteCallback(RUNS_NOTHING);
}

/** Returns whether the app is taking values from the gateway. */
export function isInShadow(): bool {
  return inShadow;
}

export function allowed(capability: u32): bool {
  if ((hal_capabilities() & capability) != 0) return true;
  if ((denied & capability) == 0) {
    denied |= capability;
    // This is the deepest call that an app can make, and a micro:bit's stack has no room for a further frame.
    inline.always(errorAdd(CAPABILITY_DENIED, SEVERITY_ERROR, COMPONENT_APP, 3, <i64>ctz(capability), now));
  }
  return false;
}

export function setupStatus(capability: u32): i32 {
  if (!inSetup) return -SETUP_ONLY;
  return allowed(capability) ? 0 : -CAPABILITY_DENIED;
}

/** Id of a new timer. Period 100 µs to 7 days; in setup only. */
export function every(periodUs: u64): i32 {
  if (!inSetup) return -SETUP_ONLY;
  if (periodUs < PERIOD_MIN_US || periodUs > PERIOD_MAX_US) return -ARGUMENT;
  return timerAdd(periodUs, now);
}
/** Time of the running callback in microseconds since boot: its deadline. */
export function now_us(): u64 {
  return now;
}
/** Exact time, for measuring how long something took. */
export function exact_us(): u64 {
  return hal_now_us();
}
export function alarm(atUs: u64): void {
  timerAlarm(atUs, hal_now_us());
}
export function wall_ms(): f64 {
  return <f64>clockWallMs(now);
}
/** With 0 the app wakes, or says that it is one which sleeps. With 1 it sleeps for a time that it does not state. */
export function sleep(ms: u32): i32 {
  if (!allowed(CAPABILITY_SLEEP)) return -CAPABILITY_DENIED;
  if (plansSleep()) sleepNotes().set(IS_SLEEPER, true);
  if (ms == 0) sleepEnd(now);
  else {
    if (plansSleep()) sleepNotes().failures = 0;
    cycleEnd();
    batchClose();
    sleepBegin(now);
    if (ms > 1) sleepLasts(ms);
  }
  return 0;
}
export function retain(piece: usize, number: u32): i32 {
  return canRetain() ? retainPiece(piece, number, inSetup) : -NOT_SUPPORTED;
}
export function random(): u32 {
  return hal_random();
}

/** Raises the limits for the app's metrics, commands and states. The app calls it before it declares any. */
export function large_tables(): i32 {
  if (!IS_LARGE) return -NOT_SUPPORTED;
  if (inSetup) largeTablesAsked();
  return 0;
}

export function metric(name: usize, nameLength: i32, unit: usize, unitLength: i32): i32 {
  const status = setupStatus(CAPABILITY_TELEMETRY);
  return status < 0 ? status : metricAdd(name, nameLength, unit, unitLength);
}
export function reading(index: u32, value: f64): i32 {
  return allowed(CAPABILITY_TELEMETRY) ? readingAdd(index, value, now) : -CAPABILITY_DENIED;
}
/** Closes the batch: messages dropped to make room, or the negative of a code. */
export function send_batch(): i32 {
  return allowed(CAPABILITY_TELEMETRY) ? batchClose() : -CAPABILITY_DENIED;
}
/**
 * Bytes of a histogram, as host/core/histogram-bytes.ts draws them: messages dropped to make room, or the
 * negative of a code.
 */
export function histogram(metric: u32, ptr: usize, length: i32): i32 {
  return allowed(CAPABILITY_TELEMETRY) ? histogramAdd(metric, ptr, length, now) : -CAPABILITY_DENIED;
}
export function event(name: usize, length: i32, severity: u32, type: u32, value: f64): i32 {
  return allowed(CAPABILITY_EVENTS) ? eventAdd(name, length, severity, type, value, now) : -CAPABILITY_DENIED;
}
export function log(level: u32, ptr: usize, length: i32): i32 {
  return allowed(CAPABILITY_LOG) ? logAdd(level, ptr, length, now) : -CAPABILITY_DENIED;
}
/**
 * Adds an error record. It needs no capability, so that a failing app can always say so. A call without a
 * code and a name is refused, but adds to figure number `severity` of app-figures.ts. That is not an import
 * of its own, so that an app which reports figures also runs on the bases that are in the field.
 */
export function error(code: u32, severity: u32, name: usize, length: i32, detail: i64): i32 {
  if ((code | length) == 0) appFigureAdd(severity, <u32>detail);
  return errorAddOfApp(code, severity, name, length, detail, now);
}

export function shadow_declare(name: usize, length: i32, type: u32, value: f64): i32 {
  const status = setupStatus(CAPABILITY_SHADOW);
  return status < 0 ? status : shadowDeclare(name, length, type, value);
}
export function shadow_value(slot: u32): f64 {
  return shadowValue(slot);
}
export function shadow_report(slot: u32, value: f64): i32 {
  if (!allowed(CAPABILITY_SHADOW)) return -CAPABILITY_DENIED;
  return shadowReport(<u8>slot, value, decidedAt(slot >= FOLLOWS));
}
export function shadow_text(slot: u32, ptr: usize): i32 {
  return slot == DATA_SLOT ? appDataRead(ptr) : shadowText(slot, ptr);
}
export function shadow_report_text(slot: u32, ptr: usize, length: u32): i32 {
  if (slot == DATA_SLOT) return appDataSend(ptr, length);
  if (slot == FACTS_SLOT) return shadowFactsAt(ptr);
  if (hasLargeTables() && slot == STATUS_SLOT) return shadowStatusAt(ptr, length);
  return shadowReportText(slot, ptr, length, decidedAt(false));
}
/** Returns the time of the app's own change. A default and an answer to the gateway have none. */
function decidedAt(follows: bool): u64 {
  return inSetup || inShadow || follows ? NEVER : now;
}

/** The toolchain adds up the writes a day, and the SDK keeps to them. */
export function stored_declare(name: usize, length: i32, writesADay: u32): i32 {
  const status = setupStatus(CAPABILITY_STORAGE);
  return status < 0 ? status : storageDeclare(name, length, hasLargeTables() && writesADay == 0);
}
export function stored_read(index: u32, initial: f64): f64 {
  if (takesUpdates() && index == RELEASE_SLOT) return releaseForChecks();
  if (takesUpdates() && index == FLOOR_SLOT) return <f64>bootRecord().floor;
  const ms = index < POWER_SLOTS ? 0 : hal_power_ms(index & 1);
  return ms != 0 && ((index & DESPITE_OUTPUTS) != 0 || !pinsHaveOutput()) ? ms : storageRead(index, initial);
}
export function stored_write(index: u32, value: f64): i32 {
  if (takesUpdates() && index == RELEASE_SLOT) return refuseSavedValues();
  if (savesAtStop() && index == LATEST_SLOT) return unsavedNumbersAt(<u32>value);
  if (hasValues() && index == ENTRY_SLOT) return unsavedEntryAt(<u32>value);
  return storageWrite(index, value, !inSetup);
}

export function command(name: usize, length: i32, inbox: usize): i32 {
  const status = setupStatus(CAPABILITY_COMMANDS);
  return status < 0 ? status : commandAdd(name, length, inbox);
}
export function command_argument(declared: usize): i32 {
  return inSetup ? commandArgument(declared, false) : -SETUP_ONLY;
}
export function command_text_argument(declared: usize): i32 {
  return inSetup ? commandArgument(declared, true) : -SETUP_ONLY;
}
export function command_text(index: u32, ptr: usize): i32 {
  return commandText(index, ptr);
}
export function command_result(type: u32, value: f64): void {
  commandResult(type, value);
}

export function pin_mode(pin: u32, mode: u32): i32 {
  return allowed(CAPABILITY_PINS) ? pinMode(pin, mode) : -CAPABILITY_DENIED;
}
/**
 * Sets the mode of an output that is off at the level `off`, 0 or 1; 2 for low, and floating without its app.
 */
export function pin_output(pin: u32, mode: u32, off: u32, maxOnMs: u32): i32 {
  return allowed(CAPABILITY_PINS) ? pinOutput(pin, mode, off, maxOnMs) : -CAPABILITY_DENIED;
}
export function pin_write(pin: u32, value: u32): i32 {
  return allowed(CAPABILITY_PINS) ? pinWrite(pin, value) : -CAPABILITY_DENIED;
}
export function pin_read(pin: u32): i32 {
  return allowed(CAPABILITY_PINS) ? pinRead(pin) : -CAPABILITY_DENIED;
}
export function adc_read(channel: u32): i32 {
  return allowed(CAPABILITY_ADC) ? adcRead(channel) : -CAPABILITY_DENIED;
}

/**
 * The app's imports for calls from and to C. A component (firmware/component) replaces them with its own;
 * other boards have no C program.
 */
export function host_call(_call: usize): i32 {
  return -NOT_SUPPORTED;
}
export function host_listen(_call: usize): i32 {
  return -NOT_SUPPORTED;
}
