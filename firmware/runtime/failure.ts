/** Exceptions that are on their way to a `catch`, and failures that stop the app. */
import { APP_EXCEPTION, APP_OUT_OF_MEMORY } from "../../assembly/errors/codes.generated";
import * as tardi from "../sdk/tardi";
import { textAppend, textAppendInt, textLength, textPtr, textStart } from "../sdk/text";

const SEVERITY_CRITICAL: u32 = 3;
const LEVEL_ERROR: u32 = 4;

/** The app's line that ran last: the line's number times FILE_COUNT, plus the index of its file. */
export let site: u32 = 0;
/** Whether an exception is pending. Each call that may throw is followed by a test of this. */
export let isThrown: bool = false;

/** A rejected promise keeps the line of its exception through these two. */
export function currentSite(): u32 {
  return site;
}
export function restoreSite(saved: u32): void {
  site = saved;
}

/** A virtual board reads the message of a failure through these two exports. */
export let failure_at: u32 = 0;
export let failure_bytes: u32 = 0;

/** Stops the app because of an exception that nothing catches, or an operation that is not supported. */
export function fail(text: u32): void {
  beginFailure(APP_EXCEPTION, 0);
  textAppend(changetype<string>(text));
  endFailure();
}

export function failOutOfMemory(neededBytes: u32, freeBytes: u32): void {
  beginFailure(APP_OUT_OF_MEMORY, neededBytes);
  textAppend("out of memory: needs ");
  textAppendInt(neededBytes);
  textAppend(" bytes, has ");
  textAppendInt(freeBytes);
  endFailure();
}

/** Sends an error record that names the app's file and line, and begins a message with them. */
function beginFailure(code: u32, detail: u32): void {
  textStart();
  textAppend(fileName(site % FILE_COUNT));
  textAppend(":");
  textAppendInt(site / FILE_COUNT);
  tardi.error(code, SEVERITY_CRITICAL, textPtr(), textLength(), detail);
  textAppend(": ");
}

function endFailure(): void {
  failure_at = u32(textPtr());
  failure_bytes = textLength();
  if (HAS_LOG) tardi.log(LEVEL_ERROR, textPtr(), textLength());
  unreachable();
}
