/**
 * The device's half of its shadow. An app declares desired keys with a default; the gateway sends the whole
 * desired state; what fits a declared key by name and type is applied, handed to the app, and reported with
 * the desired version. Keys the app does not declare and values of another type are left alone, so the
 * gateway's delta shows them.
 */

import { utf8Status } from "../../assembly/codec/cbor";
import { KIND_SHADOW, NAME_BYTES_MAX, TEXT_VALUE_BYTES_MAX } from "../../assembly/codec/schema.generated";
import { ARGUMENT, POOL_FULL } from "../../assembly/errors/codes.generated";
import {
  buildAppBytes,
  buildElement,
  buildEnd,
  buildList,
  buildSpare,
  buildStart,
  buildText,
  buildUint,
  buildValue,
  built,
  VALUE_BOOL,
  VALUE_TEXT,
} from "./build";
import { clockStamp } from "./clock";
import { hal_app_read, hal_app_write } from "./hal";
import { linkSend } from "./link";
import { reserve } from "./memory";
import { parseFind, parseLength, parsePointer, parseUint, parseValue, parseValueType } from "./parse";
import { SHADOW_ENTRIES_MAX, SHADOW_TEXTS_MAX, STATE_DESCRIPTIONS_BYTES_MAX } from "./sizes";

/**
 * Each slot: +0 value f64, or a text's address u32 and length u32, +8 type u32, +12 name length u32,
 * +16 name.
 */
const SLOT_BYTES: usize = 40;
const slots: usize = reserve(<usize>SHADOW_ENTRIES_MAX * SLOT_BYTES);
let slotCount: u32 = 0;
const texts: usize = reserve(<usize>SHADOW_TEXTS_MAX * TEXT_VALUE_BYTES_MAX);
let textCount: u32 = 0;
let version: u32 = 0;
let unreported: bool = true;
/**
 * The descriptions of the app's states stay in the app's memory (sdk/state-description.ts). This is their
 * address x 512 + their length, because the compact build has no RAM for a second word.
 */
let descriptions: u32 = 0;

export function shadowClear(): void {
  slotCount = 0;
  textCount = 0;
  descriptions = 0;
  unreported = true;
}

/** Slot of a new key. A text begins empty. */
export function shadowDeclare(name: usize, length: i32, type: u32, value: f64): i32 {
  if (length < 1 || length > NAME_BYTES_MAX || type < VALUE_BOOL || type > VALUE_TEXT) return -ARGUMENT;
  if (slotCount == SHADOW_ENTRIES_MAX) return -POOL_FULL;
  const at = slots + <usize>slotCount * SLOT_BYTES;
  const status = hal_app_read(name, at + 16, length);
  if (status != 0) return status;
  store<f64>(at, value);
  if (type == VALUE_TEXT) {
    if (textCount == SHADOW_TEXTS_MAX) return -POOL_FULL;
    store<u64>(at, texts + textCount * TEXT_VALUE_BYTES_MAX);
    textCount += 1;
  }
  store<u32>(at, type, 8);
  store<u32>(at, <u32>length, 12);
  slotCount += 1;
  return <i32>(slotCount - 1);
}

export function shadowValue(slot: u32): f64 {
  return slot < slotCount ? load<f64>(slots + <usize>slot * SLOT_BYTES) : NaN;
}

export function shadowReport(slot: u32, value: f64): i32 {
  if (slot >= slotCount || textSlot(slot) != 0) return -ARGUMENT;
  if (setNumber(slots + <usize>slot * SLOT_BYTES, value)) unreported = true;
  return 0;
}

/** Returns whether the value has changed. */
function setNumber(slot: usize, value: f64): bool {
  if (load<f64>(slot) == value) return false;
  store<f64>(slot, value);
  return true;
}

function textSlot(slot: u32): usize {
  const at = slots + <usize>slot * SLOT_BYTES;
  return slot < slotCount && load<u32>(at, 8) == VALUE_TEXT ? at : 0;
}

/** Copies a text to the app; its length. */
export function shadowText(slot: u32, app: usize): i32 {
  const at = textSlot(slot);
  const status = at == 0 ? -ARGUMENT : hal_app_write(app, load<u32>(at), load<u32>(at, 4));
  return status < 0 ? status : load<i32>(at, 4);
}

/** The slot -1 takes the descriptions. With an import of its own, an app would not run on older bases. */
export function shadowReportText(slot: u32, app: usize, length: u32): i32 {
  if (slot == u32.MAX_VALUE && length <= <u32>STATE_DESCRIPTIONS_BYTES_MAX) {
    descriptions = ((<u32>app) << 9) | length;
    return 0;
  }
  const at = textSlot(slot);
  if (at == 0 || length > <u32>TEXT_VALUE_BYTES_MAX) return -ARGUMENT;
  const status = hal_app_read(app, buildSpare(), length);
  if (status != 0) return status;
  // It would keep the whole shadow from being encoded.
  if (utf8Status(buildSpare(), length) != 0) return -ARGUMENT;
  if (setText(at, buildSpare(), length)) unreported = true;
  return 0;
}

/** True when it changed. */
function setText(slot: usize, text: usize, length: u32): bool {
  if (load<u32>(slot, 4) == length && memory.compare(load<u32>(slot), text, length) == 0) return false;
  memory.copy(load<u32>(slot), text, length);
  store<u32>(slot, length, 4);
  return true;
}

/** Applies a parsed desired state. True when a slot changed. */
export function shadowApply(): bool {
  const list = parseFind(3);
  if (list < 0) return false;
  let changed = false;
  const entries = <i32>parseLength(list);
  for (let entry = 0; entry < entries; entry += 1) {
    const name = list + entry * 3 + 2;
    const slot = find(parsePointer(name), parseLength(name));
    if (slot == 0 || load<u32>(slot, 8) != parseValueType(name + 1)) continue;
    if (load<u32>(slot, 8) == VALUE_TEXT) {
      if (setText(slot, parsePointer(name + 1), parseLength(name + 1))) changed = true;
    } else if (setNumber(slot, parseValue(name + 1))) changed = true;
  }
  version = <u32>parseUint(2);
  unreported = true;
  return changed;
}

function find(name: usize, length: u32): usize {
  for (let index: u32 = 0; index < slotCount; index += 1) {
    const at = slots + <usize>index * SLOT_BYTES;
    if (load<u32>(at, 12) == length && memory.compare(at + 16, name, length) == 0) return at;
  }
  return 0;
}

export function shadowAnnounce(): void {
  unreported = true;
}

/** Sends the reported state when it is due and the link takes it. */
export function shadowSend(): void {
  if (!unreported) return;
  buildStart(KIND_SHADOW);
  buildUint(1, 1);
  buildUint(2, version);
  buildList(3, slotCount);
  for (let index: u32 = 0; index < slotCount; index += 1) {
    const at = slots + <usize>index * SLOT_BYTES;
    buildElement();
    buildText(0, at + 16, <i32>load<u32>(at, 12));
    if (load<u32>(at, 8) == VALUE_TEXT) buildText(1, load<u32>(at), load<i32>(at, 4));
    else buildValue(1, load<u32>(at, 8), load<f64>(at));
  }
  if (descriptions != 0) buildAppBytes(4, descriptions >> 9, descriptions & 511);
  clockStamp();
  const length = buildEnd();
  if (length < 0 || linkSend(built(), length) == 0) unreported = false;
}
