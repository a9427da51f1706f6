/**
 * Describes an app's states to the gateway, and undoes a desired value that a state does not accept. The
 * system sends the description with each report. protocols/state-descriptions.ts has its layout.
 */

import { Item, Range } from "../../assembly/codec/descriptions.generated";
import {
  LARGE_DESCRIPTIONS_BYTES_MAX,
  STATE_DESCRIPTIONS_BYTES_MAX,
  TEXT_VALUE_BYTES_MAX,
} from "../../assembly/codec/limits.generated";
import { announce, USES_STATE_BYTES, USES_WRONG_CHOICES, USES_WRONG_RANGE } from "./announce";
import { announceFacts } from "./app-data";
import { HAS_LARGE_TABLES } from "./large-tables";
import { setShadowGuard } from "./shadow";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";
import { Text } from "./text-buffer";

const BYTES_MAX: i32 = HAS_LARGE_TABLES ? LARGE_DESCRIPTIONS_BYTES_MAX : STATE_DESCRIPTIONS_BYTES_MAX;
/** Each switch has two bytes, and so has each settable state that is no setting. */
const SWITCH_BYTES_MAX: i32 = HAS_LARGE_TABLES ? 128 : 32;

/** The system takes the text of this slot as the description. */
const DESCRIPTION_SLOT: u32 = 0xffff_ffff;
/** As in firmware/system/app.ts. */
const FOLLOWS: i32 = 0x100;
/** With large tables, reports have only the text of this slot, and not the whole description. */
const STATUS_SLOT: u32 = 0xffff_fffc;
/** The status of a settable state that is no switch, as in firmware/typescript/app/states.ts. */
const PLAIN_STATE: i32 = 64;
const COMMA: u8 = 0x2c;
/** A longer string may have been cut in the buffer of text.ts. */
const STRING_BYTES_MAX: i32 = 156;

let newest: DescribedState | null = null;
let usedBytes: i32 = 0;
/** An item has room for an index below 16, to which this is added. */
let page: i32 = 0;
/** In an app that never sets one of these, the optimizer removes the code that checks such states. */
let hasTexts = false;
let hasRanges = false;
/** The address of the slots and statuses of the switches. */
let switches: usize = 0;
let switchBytes: i32 = 0;
/** Only the build reads this. A switch without its status cannot be held. */
let hasSwitch = false;

export class DescribedState {
  readonly older: DescribedState | null = newest;
  /** The value that the app has reported or that was accepted last. A string is in `text` instead. */
  number: f64 = 0;
  private text: Text | null = null;
  private isSettable: bool = false;
  /** The addresses of the contents of its first item, and of its range or choices, or 0. */
  private firstAt: usize = 0;
  private acceptedAt: usize = 0;

  constructor(readonly slot: i32) {
    newest = this;
    setShadowGuard(checkStates);
    this.firstAt = addItem(this.slot, Item.READ_ONLY, 0);
  }

  keepTextIn(text: Text): void {
    hasTexts = true;
    this.text = text;
  }

  allowSetting(): void {
    this.isSettable = true;
    if (this.firstAt != 0) store<u8>(this.firstAt - 2, (this.slot << 4) | Item.SETTABLE);
  }

  addString(kind: u32, value: string): usize {
    return addStringItem(this.slot, kind, value);
  }

  addRange(low: f32, high: f32, step: f32): void {
    announce(USES_WRONG_RANGE, low <= high && step >= 0 ? 0 : 1);
    hasRanges = true;
    const at = addItem(this.slot, Item.RANGE, Range.BYTES);
    if (at == 0) return;
    storeUnaligned(at + Range.MIN, low);
    storeUnaligned(at + Range.MAX, high);
    storeUnaligned(at + Range.STEP, step);
    this.acceptedAt = at;
  }

  addChoices(list: string, now: Text): void {
    this.acceptedAt = this.addString(Item.CHOICES, list);
    announce(USES_WRONG_CHOICES, this.isChoice(changetype<usize>(now.bytes), now.length) ? 0 : 1);
  }

  /** Takes the value that the system has just applied, or reports the earlier one again. */
  check(): void {
    const slot = <u32>this.slot;
    const text = this.text;
    if (!hasTexts || text === null) {
      const number = tardi.shadow_value(slot);
      if (this.isSettable && this.isInRange(<f32>number)) this.number = number;
      else tardi.shadow_report(slot, this.number);
      return;
    }
    const wanted = memory.data(TEXT_VALUE_BYTES_MAX);
    if (this.isSettable && this.isChoice(wanted, tardi.shadow_text(slot, wanted))) this.readText(text);
    else tardi.shadow_report_text(slot, changetype<usize>(text.bytes), text.length);
  }

  readText(into: Text): void {
    into.length = max(tardi.shadow_text(<u32>this.slot, changetype<usize>(into.bytes)), 0);
  }

  private isInRange(value: f32): bool {
    const at = this.acceptedAt;
    return (
      !hasRanges ||
      at == 0 ||
      (value >= loadUnaligned(at + Range.MIN) && value <= loadUnaligned(at + Range.MAX))
    );
  }

  private isChoice(text: usize, length: i32): bool {
    let from = this.acceptedAt;
    if (from == 0) return true;
    const end = from + load<u8>(from - 1);
    for (let at = from; at <= end; at += 1) {
      if (at < end && load<u8>(at) != COMMA) continue;
      if (<i32>(at - from) == length && memory.compare(from, text, length) == 0) return true;
      from = at + 1;
      while (from < end && load<u8>(from) == 0x20) from += 1;
    }
    return false;
  }
}

/** `label` is the address of a string, because `tardigrade/app` calls these two as primitives. */
export function labelMetric(index: i32, label: usize): void {
  addStringItem(index, Item.METRIC_LABEL, changetype<string>(label));
}
export function labelCommand(index: i32, label: usize): void {
  addStringItem(index, Item.COMMAND_LABEL, changetype<string>(label));
}

/** The build calls this after setup(), with the events that it has found. They are left out if they lack room. */
export function describeEvents(names: usize, bytes: i32): void {
  // The first 2 are for this item's head, and the others for that of the switches.
  if (usedBytes + 2 + bytes + 2 + SWITCH_BYTES_MAX > BYTES_MAX) return;
  memory.copy(appendItem(0, Item.EVENTS, bytes), names, bytes);
}

function addStringItem(index: i32, kind: u32, value: string): usize {
  textStart();
  textAppend(value);
  const at = addItem(index, kind, textLength() > STRING_BYTES_MAX ? BYTES_MAX : textLength());
  if (at != 0) memory.copy(at, textPtr(), textLength());
  return at;
}

/** Appends an item, and returns the address of its contents, or 0 if there is no room. */
function addItem(index: i32, kind: u32, bytes: i32): usize {
  const description = descriptions();
  if (HAS_LARGE_TABLES && (index & 0xf0) != page && usedBytes + 2 <= BYTES_MAX) {
    page = index & 0xf0;
    store<u8>(description + usedBytes, page | Item.PAGE);
    store<u8>(description + usedBytes, 0, 1);
    usedBytes += 2;
  }
  const end = usedBytes + 2 + bytes;
  announce(USES_STATE_BYTES, end);
  return index < 0 || end > BYTES_MAX ? 0 : appendItem(index, kind, bytes);
}

function appendItem(index: i32, kind: u32, bytes: i32): usize {
  const at = descriptions() + <usize>usedBytes;
  store<u8>(at, (index << 4) | kind);
  store<u8>(at, bytes, 1);
  usedBytes += 2 + bytes;
  tardi.shadow_report_text(DESCRIPTION_SLOT, descriptions(), usedBytes);
  if (switchBytes != 0) appendSwitches();
  return at + 2;
}

/** Reports a switch's number, which may not be the app's own decision. Returns a status. */
export function reportLevel(slot: i32, level: f64, isOwn: bool): i32 {
  let state = newest;
  while (state !== null) {
    if (state.slot == slot) state.number = level;
    state = state.older;
  }
  return tardi.shadow_report(isOwn ? slot : slot | FOLLOWS, level);
}

/** Sets the status that each report gives for a switch. Returns false if the descriptions leave no room for it. */
export function reportSwitch(slot: i32, bits: i32): bool {
  switches = memory.data(SWITCH_BYTES_MAX);
  let at = 0;
  while (at < switchBytes && <i32>load<u8>(switches + at) != slot) at += 2;
  if (at == SWITCH_BYTES_MAX) return false;
  switchBytes = max(switchBytes, at + 2);
  if ((bits & PLAIN_STATE) == 0) hasSwitch = true;
  store<u8>(switches + at, slot);
  store<u8>(switches + at, bits, 1);
  announceFacts();
  return appendSwitches();
}

/** This item follows all others and is not counted, so it takes no room from an app's own descriptions. */
function appendSwitches(): bool {
  const end = usedBytes + 2 + switchBytes;
  if (!HAS_LARGE_TABLES && hasSwitch) announce(USES_STATE_BYTES, end);
  if (!HAS_LARGE_TABLES && end > BYTES_MAX) return false;
  const at = descriptions() + <usize>usedBytes;
  store<u8>(at, ((<u32>load<u8>(switches)) << 4) | Item.SWITCHES);
  store<u8>(at, switchBytes, 1);
  memory.copy(at + 2, switches, switchBytes);
  if (HAS_LARGE_TABLES) return tardi.shadow_report_text(STATUS_SLOT, at, end - usedBytes) == 0;
  return tardi.shadow_report_text(DESCRIPTION_SLOT, descriptions(), end) == 0;
}

// This is a function, because a constant would take its memory in apps that never use it.
function descriptions(): usize {
  return memory.data(HAS_LARGE_TABLES ? BYTES_MAX + 2 + SWITCH_BYTES_MAX : BYTES_MAX);
}

function checkStates(): void {
  let state = newest;
  while (state !== null) {
    state.check();
    state = state.older;
  }
}

function storeUnaligned(at: usize, value: f32): void {
  for (let byte: u32 = 0; byte < 4; byte += 1) store<u8>(at + byte, reinterpret<u32>(value) >> (8 * byte));
}

function loadUnaligned(at: usize): f32 {
  let bits: u32 = 0;
  for (let byte: u32 = 0; byte < 4; byte += 1) bits |= (<u32>load<u8>(at + byte)) << (8 * byte);
  return reinterpret<f32>(bits);
}
