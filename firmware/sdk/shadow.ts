/**
 * The shadow: what the fleet's owner wants (desired) and what the device says it is (reported). Declared keys
 * are applied and reported by the system; the app reads them, and may report another value (clamped, or
 * measured).
 */

import { TEXT_VALUE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";
import { Text } from "./text-buffer";

const TYPE_BOOL: u32 = 1;
const TYPE_NUMBER: u32 = 2;
const TYPE_TEXT: u32 = 3;

function declare_(name: string, type: u32, value: f64): i32 {
  textStart();
  textAppend(name);
  return tardi.shadow_declare(textPtr(), textLength(), type, value);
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
  /** A copy, made anew at each use. */
  get value(): Text {
    this.text.length = max(tardi.shadow_text(<u32>this.slot, changetype<usize>(this.text.bytes)), 0);
    return this.text;
  }
  /** 0, or -ARGUMENT for more than 48 bytes, or what is not UTF-8. */
  report(value: Text): i32 {
    return tardi.shadow_report_text(<u32>this.slot, changetype<usize>(value.bytes), value.length);
  }
}

/** Declares a key with the value it has until the fleet wants another. In setup() only; at most 16 keys. */
export function shadowNumber(key: string, initial: f64): ShadowNumber {
  return new ShadowNumber(declare_(key, TYPE_NUMBER, initial));
}
export function shadowBool(key: string, initial: bool): ShadowBool {
  return new ShadowBool(declare_(key, TYPE_BOOL, initial ? 1 : 0));
}
/** A text of up to 48 bytes; four of the keys at most. */
export function shadowText(key: string, initial: string): ShadowText {
  const text = new ShadowText(declare_(key, TYPE_TEXT, 0));
  text.report(text.value.text(initial));
  return text;
}

function nothing(): void {}
let listener: () => void = nothing;

/** Calls after a desired value was applied. */
export function onShadow(callback: () => void): void {
  listener = callback;
}
export function callShadow(): void {
  listener();
}
