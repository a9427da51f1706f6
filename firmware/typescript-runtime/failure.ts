/** Failures that stop the app, and the line at which they happen. */
import { APP_EXCEPTION, APP_OUT_OF_MEMORY } from "../../assembly/errors/codes.generated";
import * as tardi from "../sdk/tardi";
import { textAppend, textAppendCount, textAppendInt, textLength, textPtr, textStart } from "../sdk/text";

const SEVERITY_CRITICAL: u32 = 3;
const LEVEL_ERROR: u32 = 4;

/**
 * The app's line that is running: its number, plus the number of lines in the files before its own. It is 0 if no line is known.
 * After a `throw`, the upper half is the site of the call of its function. The front end's sites.ts has the rules.
 */
export let site: u32 = 0;
/** The site of a call of a function with a `throw`, until that function has taken it. */
export let caller: u32 = 0;

export function takeCaller(): u32 {
  const taken = caller;
  caller = 0;
  return taken;
}
export function markThrow(line: u32, calledAt: u32): void {
  site = line | (calledAt << 16);
}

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

/** Stops the app because of an exception that nothing catches. */
export function fail(text: u32): void {
  beginFailure(APP_EXCEPTION, NOTES_CALLERS ? site >> 16 : 0);
  textAppend(changetype<string>(text));
  endFailure();
}

/** Stops the app with a message that ends in the name of a property. */
export function failWithKey(text: string, key: string): void {
  beginFailure(APP_EXCEPTION, NOTES_CALLERS ? site >> 16 : 0);
  textAppend(text);
  textAppend(key);
  if (key.length > 0) textAppend("')");
  endFailure();
}

export function failOutOfMemory(neededBytes: u32, freeBytes: u32): void {
  beginFailure(APP_OUT_OF_MEMORY, neededBytes);
  textAppend("out of memory: needs ");
  appendCount(neededBytes);
  textAppend(" bytes, has ");
  appendCount(freeBytes);
  endFailure();
}

/** Sends an error record that names the app's file and line, and begins a message with them. */
function beginFailure(code: u32, detail: u32): void {
  const own = NOTES_CALLERS ? site & 0xffff : site;
  textStart();
  textAppend(fileNameOf(own));
  textAppend(":");
  appendCount(lineOf(own));
  tardi.error(code, SEVERITY_CRITICAL, textPtr(), textLength(), detail);
  textAppend(": ");
}

function endFailure(): void {
  failure_at = u32(textPtr());
  failure_bytes = textLength();
  if (HAS_LOG) tardi.log(LEVEL_ERROR, textPtr(), textLength());
  unreachable();
}

function appendCount(count: u32): void {
  if (IS_SMALLEST) textAppendCount(count);
  else textAppendInt(count);
}
