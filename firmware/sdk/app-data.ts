/**
 * The app's side of the message `appData`, and of the facts in its reports. protocols/app-data.ts draws both. Only
 * `tardigrade/app` calls these functions, as primitives.
 */

import { APP_FACTS_BYTES, LARGE_FACTS_BYTES } from "../../assembly/codec/limits.generated";
import { HAS_LARGE_TABLES } from "./large-tables";
import * as tardi from "./tardi";

/** As in firmware/system/app.ts. */
const DATA_SLOT: u32 = 0xffff_fffe;
const FACTS_SLOT: u32 = 0xffff_fffd;
const FACTS_BYTES: i32 = HAS_LARGE_TABLES ? LARGE_FACTS_BYTES : APP_FACTS_BYTES;
/** As in `tardigrade/app`. A shift counts modulo 32, so this is bit 16 in an app with the usual tables. */
const WAITING: u32 = 80;

let listener: (() => void) | null = null;
/** It gets each message's length first, and returns whether that was its own. */
let totalsListener: ((length: i32) => bool) | null = null;

export function sendAppData(bytes: usize, length: u32): i32 {
  return tardi.shadow_report_text(DATA_SLOT, bytes, length);
}

export function setAppDataListener(callback: () => void): void {
  listener = callback;
}

export function setTotalsListener(callback: (length: i32) => bool): void {
  totalsListener = callback;
}

/** Calls the listener if the system has called the app for such a message. Returns whether it did. */
export function callAppData(isAppData: i32): bool {
  const first = totalsListener;
  if (first !== null && isAppData != 0 && first(isAppData)) return true;
  const callback = listener;
  if (callback === null || isAppData == 0) return false;
  callback();
  return true;
}

/** Copies the received bytes into an array of 1,026 bytes, and returns their count. */
export function readAppData(into: usize): i32 {
  return tardi.shadow_text(DATA_SLOT, into);
}

/** Sets the digest at this word of the facts. */
export function setFactWord(word: u32, value: u32): void {
  store<u32>(facts() + 4 * word, value);
  tardi.shadow_report_text(FACTS_SLOT, facts(), FACTS_BYTES);
}

/** Sets the bit of an entry, which is its slot, or WAITING plus its slot. A change is reported. */
export function setFactBit(bit: u32, isSet: bool): void {
  if (HAS_LARGE_TABLES) {
    const page = ((bit % WAITING) >> 4) & 3;
    const word = page == 0 ? 0 : page + 2;
    const mask: u32 = 1 << ((bit & 15) + (bit < WAITING ? 0 : 16));
    const before = load<u32>(facts() + 4 * word);
    if (((before & mask) != 0) != isSet) setFactWord(word, before ^ mask);
  } else {
    const before = load<u32>(facts());
    if (((before >> bit) & 1) != u32(isSet)) setFactWord(0, before ^ (1 << bit));
  }
}

/** Makes the system send a report, even though no value has changed. */
export function announceFacts(): void {
  setFactWord(0, load<u32>(facts()));
}

// This is a function, because a constant would take its memory in apps that never use it.
function facts(): usize {
  return memory.data(FACTS_BYTES, 4);
}
