/**
 * The shadow holds the device's settings: the values that you want (desired) and those that the device uses
 * (reported). The system applies and reports declared keys. The app reads them, and may report a different
 * value, such as a clamped or measured one.
 */

import { TEXT_VALUE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { askForLargeTables, HAS_LARGE_TABLES } from "./large-tables";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";
import { Text } from "./text-buffer";

export const TYPE_BOOL: u32 = 1;
export const TYPE_NUMBER: u32 = 2;
export const TYPE_TEXT: u32 = 3;

let newestSlot: i32 = -1;

export function declareEntry(name: string, type: u32, value: f64): i32 {
  if (HAS_LARGE_TABLES) askForLargeTables();
  textStart();
  textAppend(name);
  newestSlot = tardi.shadow_declare(textPtr(), textLength(), type, value);
  return newestSlot;
}

/** Returns the slot of the entry that was declared last, for `tardigrade/app`. */
export function lastSlot(): i32 {
  return newestSlot;
}

export class ShadowNumber {
  constructor(readonly slot: i32) {}
  get value(): f64 {
    return tardi.shadow_value(<u32>this.slot);
  }
  report(value: f64): i32 {
    return tardi.shadow_report(<u32>this.slot, value);
  }
}

export class ShadowBool {
  constructor(readonly slot: i32) {}
  get value(): bool {
    return tardi.shadow_value(<u32>this.slot) != 0;
  }
  report(value: bool): i32 {
    return tardi.shadow_report(<u32>this.slot, value ? 1 : 0);
  }
}

export class ShadowText {
  private readonly text: Text = new Text(TEXT_VALUE_BYTES_MAX);
  constructor(readonly slot: i32) {}
  /** The current value. It is copied into the same buffer at each use. */
  get value(): Text {
    this.text.length = max(tardi.shadow_text(<u32>this.slot, changetype<usize>(this.text.bytes)), 0);
    return this.text;
  }
  /** Reports a value. Returns 0, or -ARGUMENT if it is longer than 48 bytes or is not UTF-8. */
  report(value: Text): i32 {
    return tardi.shadow_report_text(<u32>this.slot, changetype<usize>(value.bytes), value.length);
  }
}

/**
 * Declares a number setting, which has the value `initial` until a desired value arrives. Call this in
 * setup() only. An app can have at most 16 settings, or 64 in the large layout and on Wi-Fi boards.
 */
export function shadowNumber(key: string, initial: f64): ShadowNumber {
  return new ShadowNumber(declareEntry(key, TYPE_NUMBER, initial));
}
/** Declares a boolean setting, in the same way as `shadowNumber()`. */
export function shadowBool(key: string, initial: bool): ShadowBool {
  return new ShadowBool(declareEntry(key, TYPE_BOOL, initial ? 1 : 0));
}
/** Declares a string setting of up to 48 bytes. A quarter of the limit for settings can be strings. */
export function shadowText(key: string, initial: string): ShadowText {
  const text = new ShadowText(declareEntry(key, TYPE_TEXT, 0));
  text.report(text.value.text(initial));
  return text;
}

function nothing(): void {}
let listener: () => void = nothing;
let guard: (() => void) | null = null;
let watcher: (() => void) | null = null;

/** Sets the callback that runs after a desired value has been applied. */
export function onShadow(callback: () => void): void {
  listener = callback;
}
/** Sets what checks the desired values before the app sees them. */
export function setShadowGuard(check: () => void): void {
  guard = check;
}
/** Sets the callback of `tardigrade/app`, so that `onShadow()` stays free for the app itself. */
export function setShadowWatcher(callback: () => void): void {
  watcher = callback;
}
export function callShadow(): void {
  const check = guard;
  if (check !== null) check();
  const watch = watcher;
  if (watch !== null) watch();
  listener();
}
