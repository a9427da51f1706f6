/**
 * The system as a component has it: all of index.ts, and the calls of the C program (program.ts). Those need no
 * capability, and work while the app is stopped. A name or a text is at TEXT_AT, and a status is returned.
 */
import { DropKey } from "../../assembly/codec/keys.generated";
import { KIND_DROP } from "../../assembly/codec/schema.generated";
import { SEVERITY_ERROR } from "../../assembly/errors/codes.generated";
import { appAdvanceTime } from "./app";
import { buildUint } from "./build";
import { commandAdd, commandArgument } from "./commands";
import { hal_now_us } from "./hal";
import { outboxNextSequence } from "./outbox";
import { TEXT_AT, UNIT_AT } from "./program";
import { shadowCancelTimer, shadowDeclare, shadowReport } from "./shadow";
import { errorAddOfApp, eventAdd, logAdd, metricAdd, sequencedEnd, sequencedStart } from "./telemetry";
import { NEVER } from "./timers";

export * from "./index";
export { batchClose as program_send, readingAdd as program_reading } from "./telemetry";

export function program_metric(nameBytes: i32, unitBytes: i32): i32 {
  return metricAdd(TEXT_AT, nameBytes, UNIT_AT, unitBytes);
}
export function program_event(nameBytes: i32, severity: u32, type: u32, value: f64, atUs: u64): i32 {
  return eventAdd(TEXT_AT, nameBytes, severity, type, value, atUs);
}
export function program_log(level: u32, textBytes: i32, atUs: u64): i32 {
  return logAdd(level, TEXT_AT, textBytes, atUs);
}
export function program_error(code: u32, nameBytes: i32, detail: u32): i32 {
  return errorAddOfApp(code, SEVERITY_ERROR, TEXT_AT, nameBytes, detail, hal_now_us());
}

/** Tells the gateway of the calls that have found the program's queue full. `readings` of them were readings. */
export function program_refused(calls: u32, readings: u32): i32 {
  sequencedStart(KIND_DROP, hal_now_us());
  buildUint(DropKey.from, outboxNextSequence());
  buildUint(DropKey.readings, readings);
  buildUint(DropKey.refusedCalls, calls);
  return sequencedEnd(readings);
}

export function program_state(nameBytes: i32, type: u32, value: f64): i32 {
  return shadowDeclare(TEXT_AT, nameBytes, type, value);
}
/** Takes a value that the program has decided itself. It ends a value for a time. */
export function program_report(slot: u32, value: f64): i32 {
  appAdvanceTime();
  shadowCancelTimer(slot);
  return shadowReport(slot, value, hal_now_us());
}
/** Puts the earlier value back, because the program has not taken the gateway's. */
export function program_keep(slot: u32, value: f64): i32 {
  shadowCancelTimer(slot);
  return shadowReport(slot, value, NEVER);
}

export function program_command(nameBytes: i32): i32 {
  return commandAdd(TEXT_AT, nameBytes, 0);
}
export function program_argument(address: usize): i32 {
  return commandArgument(address, false);
}
