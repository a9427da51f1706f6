/**
 * The device's half of its shadow. An app declares keys with a default, and the gateway sends the values that
 * are to change. What fits a declared key by name and type is applied, handed to the app, and reported with
 * the desired version. Other entries are left alone, so the gateway's delta shows them.
 *
 * An entry can have a timer, which sets another value later and needs no link. A report says when the app
 * changed a value itself, so that the gateway can tell which decision is the latest.
 * protocols/shadow-times.ts draws both fields.
 *
 * A boolean is reported as true if its number is above 0. A switch that cannot follow yet holds -1 or 2, so that any
 * desired value differs from its slot, and reaches it.
 */

import { utf8Status } from "../../assembly/codec/cbor";
import { ShadowEntriesKey, ShadowKey } from "../../assembly/codec/keys.generated";
import {
  APP_FACTS_BYTES,
  KIND_SHADOW,
  LARGE_DESCRIPTIONS_BYTES_MAX,
  LARGE_FACTS_BYTES,
  LARGE_SHADOW_ENTRIES_MAX,
  LARGE_SHADOW_TEXTS_MAX,
  LARGE_VALUES_BYTES_MAX,
  NAME_BYTES_MAX,
  TEXT_VALUE_BYTES_MAX,
} from "../../assembly/codec/schema.generated";
import { ARGUMENT, POOL_FULL } from "../../assembly/errors/codes.generated";
import {
  buildAppBytes,
  buildBytes,
  buildElement,
  buildEnd,
  buildJoinedBytes,
  buildList,
  buildSpare,
  buildStart,
  buildText,
  buildUint,
  buildValue,
  built,
  VALUE_BOOL,
  VALUE_NUMBER,
  VALUE_TEXT,
} from "./build";
import { unlessSumming } from "./checksum";
import { clockStamp } from "./clock";
import { hal_app_read, hal_app_write, hal_has_app_data, hal_now_us } from "./hal";
import { hasLargeTables, tablesByte, tablesBytes, tablesChecksum, tablesString } from "./large-tables";
import { linkSend } from "./link";
import { reserve } from "./memory";
import { parseFind, parseLength, parsePointer, parseUint, parseValue, parseValueType } from "./parse";
import {
  DESCRIPTIONS_AT,
  PROGRAM_DESCRIPTION_BYTES,
  PROGRAM_STATES,
  programCount,
  sharedName,
} from "./program";
import {
  CARRIED_BYTES_MAX,
  IS_COMPACT,
  IS_COMPONENT,
  IS_LARGE,
  SHADOW_ENTRIES_MAX,
  SHADOW_TEXTS_MAX,
  STATE_DESCRIPTIONS_BYTES_MAX,
} from "./sizes";
import { NEVER } from "./timers";
import { tokensSpare } from "./tokens";

/**
 * The layout of a slot. Both times are uptimes in milliseconds, and 0 stands for none. The highest bit of the
 * timer's end is YIELDS, which leaves room for 17 years.
 *
 *   +0 value f64, or a text's address u32 and length u32   +8 the timer's value f64
 *   +16 the timer's end u40   +21 the app's last change u40   +26 type u8   +27 name length u8   +28 name
 *
 * The compact build has no backlog, and lacks the last fields, which are for state-changes.ts.
 *
 *   +52 1 after a change, and 0 once the value is in the outbox, u8   +53 the changes that wait u8
 *   +54 the low bits of the first one's tick u16   +56 the tick at which its bucket is empty u32
 */
export const SLOT_BYTES: usize = IS_COMPACT ? 52 : 60;
const TIMER_VALUE: usize = 8;
const TIMER_END: usize = 16;
const TIMER_END_HIGH: usize = 20;
const CHANGED_AT: usize = 21;
export const TYPE: usize = 26;
const NAME_LENGTH: usize = 27;
const NAME: usize = 28;
export const UNKEPT: usize = 52;
export const WAITING_COUNT: usize = 53;
export const WAITING_SINCE: usize = 54;
export const EMPTY_AT: usize = 56;
const TIME_BYTES: usize = 5;
/** The sizes of an item in the fields `timers` and `changes`. */
const TIMER_BYTES: usize = 13;
const CHANGE_BYTES: usize = 6;
/** This bit of a timer's index says that a change by the app cancels the timer. */
const YIELDS: u8 = 0x80;
/** With this bit in the slot, shadowValue() returns what the slot holds once its timer has ended. */
const FINAL: u32 = 0x100;
const LENGTH_BITS: u32 = IS_LARGE ? 14 : 9;
const LENGTH_MASK: u32 = (1 << LENGTH_BITS) - 1;
const SLOTS_MAX: i32 = IS_LARGE ? LARGE_SHADOW_ENTRIES_MAX : SHADOW_ENTRIES_MAX;
/** The fields of a report are put together at the end of the tokens, at these distances from it. */
const CHANGES_ROOM: usize = <usize>SLOTS_MAX * CHANGE_BYTES;
const FACTS_ROOM: usize = CHANGES_ROOM + LARGE_FACTS_BYTES;
const VALUES_ROOM: usize = FACTS_ROOM + LARGE_VALUES_BYTES_MAX;
const COPIED_BYTES: u32 = 256;

const slots: usize = reserve(<usize>SLOTS_MAX * SLOT_BYTES);
let slotCount: u32 = 0;
const texts: usize = reserve(
  <usize>(IS_LARGE ? LARGE_SHADOW_TEXTS_MAX : SHADOW_TEXTS_MAX) * TEXT_VALUE_BYTES_MAX,
);
let textCount: u32 = 0;
let version: u32 = 0;
let unreported: bool = true;
/**
 * The descriptions of the app's states stay in the app's memory (sdk/state-description.ts). This is their
 * address above LENGTH_BITS of length, because the compact build has no RAM for a second word.
 */
let descriptions: u32 = 0;
/** Large tables send their descriptions only once. This is the part that changes, which each report has. */
let changing: u32 = 0;
/** The address of the facts in the app's memory (protocols/app-data.ts), or 0. */
let facts: usize = 0;
/** The uptime at which the first timer ends. It is 0 after a message, until the next poll finds it. */
let deadlineUs: u64 = NEVER;
/** While a component's app is stopped, only the states of its C program can change. */
let isAppStopped: bool = false;

export function shadowSlots(): usize {
  return slots;
}
export function shadowSlotsEnd(): usize {
  return slots + <usize>slotCount * SLOT_BYTES;
}

/** Forgets all keys, because the app starts again. */
export function shadowClear(): void {
  slotCount = 0;
  textCount = 0;
  descriptions = 0;
  facts = 0;
  if (IS_LARGE) changing = 0;
  shadowStop();
  if (IS_COMPONENT) isAppStopped = false;
}

function firstOfProgram(): u32 {
  return slotCount - programCount(PROGRAM_STATES);
}
/** Returns the address of the first slot whose owner runs. */
export function firstLive(): usize {
  return IS_COMPONENT && isAppStopped ? slots + firstOfProgram() * SLOT_BYTES : slots;
}
export function sharedStateName(): u32 {
  return sharedName(slots + NAME_LENGTH, SLOT_BYTES, NAME - NAME_LENGTH, firstOfProgram(), slotCount);
}
/** Returns the bytes that the app has left for the descriptions of the program's states. */
export function shadowDescriptionRoom(): i32 {
  const bytesMax = hasLargeTables() ? LARGE_DESCRIPTIONS_BYTES_MAX : STATE_DESCRIPTIONS_BYTES_MAX;
  return max(bytesMax - <i32>(descriptions & LENGTH_MASK), 0);
}
export function shadowCancelTimer(slot: u32): void {
  forgetTimes(slots + slot * SLOT_BYTES);
}

/** Drops the timers and the version, because the app that had applied them has stopped. */
export function shadowStop(): void {
  // The next poll finds the timers of the program's states, which go on.
  deadlineUs = IS_COMPONENT ? 0 : NEVER;
  if (IS_COMPONENT) isAppStopped = true;
  version = 0;
  unreported = true;
}

/** Slot of a new key. A text begins empty. */
export function shadowDeclare(name: usize, length: i32, type: u32, value: f64): i32 {
  if (length < 1 || length > NAME_BYTES_MAX || type < VALUE_BOOL || type > VALUE_TEXT) return -ARGUMENT;
  if (slotCount == (hasLargeTables() ? LARGE_SHADOW_ENTRIES_MAX : SHADOW_ENTRIES_MAX)) return -POOL_FULL;
  const at = slots + <usize>slotCount * SLOT_BYTES;
  memory.fill(at, 0, SLOT_BYTES);
  const status = hal_app_read(name, at + NAME, length);
  if (status != 0) return status;
  store<f64>(at, value);
  if (type == VALUE_TEXT) {
    if (textCount == (hasLargeTables() ? LARGE_SHADOW_TEXTS_MAX : SHADOW_TEXTS_MAX)) return -POOL_FULL;
    store<u64>(at, texts + textCount * TEXT_VALUE_BYTES_MAX);
    textCount += 1;
  }
  store<u8>(at, <u8>type, TYPE);
  store<u8>(at, <u8>length, NAME_LENGTH);
  slotCount += 1;
  return <i32>(slotCount - 1);
}

export function shadowValue(slot: u32): f64 {
  const index = slot & ~FINAL;
  if (index >= slotCount) return NaN;
  const at = slots + <usize>index * SLOT_BYTES;
  return load<f64>(slot == index ? at : finalAt(at));
}

/** Returns the address of the timer's value, or of the present value if no timer runs. */
function finalAt(slot: usize): usize {
  return loadBytes(slot + TIMER_END, TIME_BYTES) == 0 ? slot : slot + TIMER_VALUE;
}

/** Takes a value from the app. `decidedUs` is NEVER if the app has not decided the value itself. */
export function shadowReport(slot: u32, value: f64, decidedUs: u64): i32 {
  if (slot >= slotCount || textSlot(slot) != 0) return -ARGUMENT;
  const at = slots + <usize>slot * SLOT_BYTES;
  if (setNumber(at, value)) noteChange(at, decidedUs);
  return 0;
}

function noteChange(slot: usize, decidedUs: u64): void {
  unreported = true;
  if (decidedUs == NEVER) return;
  if (load<u8>(slot, TIMER_END_HIGH) & YIELDS) forgetTimes(slot);
  storeTime(slot + CHANGED_AT, max<u64>(decidedUs / 1000, 1));
}

/** Reads a little-endian number byte by byte, because a Cortex-M0 faults on a word that is not aligned. */
function loadBytes(at: usize, bytes: usize): u64 {
  let value: u64 = 0;
  for (let left = bytes; left > 0; left -= 1) value = (value << 8) | <u64>load<u8>(at + left - 1);
  return value;
}

function storeTime(at: usize, ms: u64): void {
  let rest = ms;
  for (let byte: usize = 0; byte < TIME_BYTES; byte += 1) {
    store<u8>(at + byte, <u8>rest);
    rest >>= 8;
  }
}

/** Returns whether the value has changed. The same NaN again is no change. */
function setNumber(slot: usize, value: f64): bool {
  if (load<f64>(slot) == value || load<u64>(slot) == reinterpret<u64>(value)) return false;
  store<f64>(slot, value);
  if (!IS_COMPACT) store<u8>(slot, 1, UNKEPT);
  return true;
}

function textSlot(slot: u32): usize {
  const at = slots + <usize>slot * SLOT_BYTES;
  return slot < slotCount && load<u8>(at, TYPE) == VALUE_TEXT ? at : 0;
}

/** Copies a text to the app; its length. */
export function shadowText(slot: u32, app: usize): i32 {
  const at = textSlot(slot);
  const status = at == 0 ? -ARGUMENT : hal_app_write(app, load<u32>(at), load<u32>(at, 4));
  return status < 0 ? status : load<i32>(at, 4);
}

/** The slot -1 takes the descriptions. */
export function shadowReportText(slot: u32, app: usize, length: u32, decidedUs: u64): i32 {
  const bytesMax = hasLargeTables() ? LARGE_DESCRIPTIONS_BYTES_MAX : STATE_DESCRIPTIONS_BYTES_MAX;
  if (slot == u32.MAX_VALUE && length <= <u32>bytesMax) {
    descriptions = ((<u32>app) << LENGTH_BITS) | length;
    return 0;
  }
  const at = textSlot(slot);
  if (at == 0 || length > <u32>TEXT_VALUE_BYTES_MAX) return -ARGUMENT;
  const status = hal_app_read(app, buildSpare(), length);
  if (status != 0) return status;
  // It would keep the whole shadow from being encoded.
  if (utf8Status(buildSpare(), length) != 0) return -ARGUMENT;
  if (setText(at, buildSpare(), length)) noteChange(at, decidedUs);
  return 0;
}

export function shadowStatusAt(app: usize, length: u32): i32 {
  if (length > <u32>STATE_DESCRIPTIONS_BYTES_MAX) return -ARGUMENT;
  changing = ((<u32>app) << LENGTH_BITS) | length;
  return 0;
}

/** The app says where its facts are, each time that it has changed them. */
export function shadowFactsAt(app: usize): i32 {
  facts = app;
  unreported = true;
  return 0;
}

/** True when it changed. */
function setText(slot: usize, text: usize, length: u32): bool {
  if (load<u32>(slot, 4) == length && memory.compare(load<u32>(slot), text, length) == 0) return false;
  memory.copy(load<u32>(slot), text, length);
  store<u32>(slot, length, 4);
  if (!IS_COMPACT) store<u8>(slot, 1, UNKEPT);
  return true;
}

/** Returns whether the parsed desired state has a number. */
export function shadowHasNumber(): bool {
  const list = parseFind(ShadowKey.entries);
  for (let entry = 0; list >= 0 && entry < <i32>parseLength(list); entry += 1)
    if (parseValueType(list + entry * 3 + 3) == VALUE_NUMBER) return true;
  return false;
}

/** Applies a parsed desired state. Returns whether the present or the final value of a slot has changed. */
export function shadowApply(): bool {
  const list = parseFind(ShadowKey.entries);
  if (list < 0) return false;
  let changed = false;
  const entries = <i32>parseLength(list);
  const before = version;
  version = <u32>parseUint(ShadowKey.version);
  for (let entry = 0; entry < entries; entry += 1) {
    const name = list + entry * 3 + 2;
    const slot = find(parsePointer(name), parseLength(name));
    if (slot == 0 || load<u8>(slot, TYPE) != parseValueType(name + 1)) continue;
    if (IS_COMPONENT && slot < firstLive()) continue;
    // A message that is repeated or late must not undo what the app has done since.
    const changedMs = loadBytes(slot + CHANGED_AT, TIME_BYTES);
    if (version == before && changedMs != 0) continue;
    const decided = findItem(ShadowKey.changes, CHANGE_BYTES, entry);
    if (decided != 0 && changedMs > loadBytes(decided + 1, TIME_BYTES)) continue;
    const finalBits = load<u64>(finalAt(slot));
    forgetTimes(slot);
    if (load<u8>(slot, TYPE) == VALUE_TEXT) {
      if (setText(slot, parsePointer(name + 1), parseLength(name + 1))) changed = true;
    } else {
      if (setNumber(slot, parseValue(name + 1))) changed = true;
      startTimer(slot, entry);
      if (load<u64>(finalAt(slot)) != finalBits) changed = true;
    }
  }
  deadlineUs = 0;
  unreported = true;
  return changed;
}

/** Cancels the slot's timer, and forgets that the app has changed its value. */
function forgetTimes(slot: usize): void {
  memory.fill(slot + TIMER_END, 0, 2 * TIME_BYTES);
}

/** Returns the address of an entry's item in the parsed field `timers` or `changes`, or 0. */
function findItem(key: u8, itemBytes: usize, entry: i32): usize {
  const field = parseFind(key);
  if (field < 0) return 0;
  const end = parsePointer(field) + parseLength(field);
  for (let item = parsePointer(field); item + itemBytes <= end; item += itemBytes)
    if (<i32>(load<u8>(item) & ~YIELDS) == entry) return item;
  return 0;
}

/** Starts the timer that the parsed message has for an entry, if it has one. */
function startTimer(slot: usize, entry: i32): void {
  const item = findItem(ShadowKey.timers, TIMER_BYTES, entry);
  if (item == 0) return;
  store<u64>(slot, loadBytes(item + 5, 8), TIMER_VALUE);
  // The end is rounded up, so it is never early and never 0.
  storeTime(slot + TIMER_END, hal_now_us() / 1000 + 1 + loadBytes(item + 1, 4));
  store<u8>(slot, load<u8>(slot, TIMER_END_HIGH) | (load<u8>(item) & YIELDS), TIMER_END_HIGH);
}

/** Returns the uptime in microseconds at which shadowExpire() is due, or NEVER. */
export function shadowDeadline(): u64 {
  return deadlineUs;
}

/** Applies the values of the timers that have ended. Returns whether a slot has changed. */
export function shadowExpire(now: u64): bool {
  let changed = false;
  deadlineUs = NEVER;
  for (
    let at = IS_COMPONENT ? firstLive() : slots;
    at < slots + <usize>slotCount * SLOT_BYTES;
    at += SLOT_BYTES
  ) {
    const endUs = (loadBytes(at + TIMER_END, TIME_BYTES) & 0x7f_ffff_ffff) * 1000;
    if (endUs > now) deadlineUs = min(deadlineUs, endUs);
    else if (endUs != 0) {
      forgetTimes(at);
      unreported = true;
      if (setNumber(at, load<f64>(at, TIMER_VALUE))) changed = true;
    }
  }
  return changed;
}

function find(name: usize, length: u32): usize {
  for (let index: u32 = 0; index < slotCount; index += 1) {
    const at = slots + <usize>index * SLOT_BYTES;
    if (load<u8>(at, NAME_LENGTH) == length && memory.compare(at + NAME, name, length) == 0) return at;
  }
  return 0;
}

export function shadowAnnounce(): void {
  unreported = true;
}

/** Sends the reported state when it is due and the link takes it. */
export function shadowSend(): void {
  if (!unreported) return;
  let length = buildReport(true);
  if (length < 0 || length > CARRIED_BYTES_MAX) length = buildReport(false);
  if (length < 0 || linkSend(built(), length) == 0) unreported = false;
}

/** Returns the report's length, or the negative of a code. */
function buildReport(hasChanges: bool): i32 {
  buildStart(KIND_SHADOW);
  buildUint(ShadowKey.role, 1);
  buildUint(ShadowKey.version, unlessSumming(version));
  const listed: u32 = hasLargeTables() ? 0 : slotCount;
  buildList(ShadowKey.entries, listed);
  for (let index: u32 = 0; index < listed; index += 1) {
    buildElement();
    buildEntry(ShadowEntriesKey.key, slots + <usize>index * SLOT_BYTES);
  }
  const described = hasLargeTables() ? changing : descriptions;
  const ofProgram = hasLargeTables() ? 0 : programCount(PROGRAM_DESCRIPTION_BYTES);
  if (IS_COMPONENT && ofProgram != 0)
    buildJoinedBytes(
      ShadowKey.descriptions,
      described >> LENGTH_BITS,
      described & LENGTH_MASK,
      DESCRIPTIONS_AT,
      ofProgram,
    );
  else if (described != 0)
    buildAppBytes(ShadowKey.descriptions, described >> LENGTH_BITS, described & LENGTH_MASK);
  if (hasChanges) buildChanges();
  if (hal_has_app_data() != 0 && facts != 0 && (hasChanges || hasLargeTables())) buildFacts();
  clockStamp();
  if (hasLargeTables()) buildValues();
  return buildEnd();
}

/** Adds a slot's name under `key`, and its value under the next key. */
export function buildEntry(key: u8, slot: usize): void {
  buildText(key, slot + NAME, <i32>load<u8>(slot, NAME_LENGTH));
  if (load<u8>(slot, TYPE) == VALUE_TEXT) buildText(key + 1, load<u32>(slot), load<i32>(slot, 4));
  else buildValue(key + 1, load<u8>(slot, TYPE), load<f64>(slot));
}

/** The gateway has the names and types of large tables already, so the values alone fit into one message. */
function buildValues(): void {
  const field = tokensSpare(VALUES_ROOM);
  store<u32>(field, tablesChecksum());
  let end = field + 4;
  for (let at = slots; at < slots + <usize>slotCount * SLOT_BYTES; at += SLOT_BYTES) {
    if (load<u8>(at, TYPE) == VALUE_TEXT) {
      store<u8>(end, load<u32>(at, 4));
      memory.copy(end + 1, load<u32>(at), load<u32>(at, 4));
      end += 1 + load<u32>(at, 4);
    } else if (load<u8>(at, TYPE) == VALUE_BOOL) {
      store<u8>(end, u8(load<f64>(at) > 0));
      end += 1;
    } else {
      // The optimizer would turn a copy of eight bytes into a store that is not aligned.
      for (let byte: usize = 0; byte < 8; byte += 1) store<u8>(end + byte, load<u8>(at + byte));
      end += 8;
    }
  }
  buildBytes(ShadowKey.values, field, <i32>(end - field));
}

export function shadowTable(): void {
  tablesByte(slotCount);
  for (let at = slots; at < slots + <usize>slotCount * SLOT_BYTES; at += SLOT_BYTES) {
    tablesByte(load<u8>(at, TYPE));
    tablesString(at + NAME, load<u8>(at, NAME_LENGTH));
  }
  for (let done: u32 = 0; done < (descriptions & LENGTH_MASK); done += COPIED_BYTES) {
    const length = min((descriptions & LENGTH_MASK) - done, COPIED_BYTES);
    if (hal_app_read((descriptions >> LENGTH_BITS) + done, buildSpare(), length) == 0)
      tablesBytes(buildSpare(), length);
  }
  const ofProgram = programCount(PROGRAM_DESCRIPTION_BYTES);
  if (IS_COMPONENT && hal_app_read(DESCRIPTIONS_AT, buildSpare(), ofProgram) == 0)
    tablesBytes(buildSpare(), ofProgram);
}

function buildChanges(): void {
  // A report needs less than half of the tokens.
  const items = tokensSpare(CHANGES_ROOM);
  let end = items;
  for (let index: u32 = 0; index < slotCount; index += 1) {
    const ms = loadBytes(slots + <usize>index * SLOT_BYTES + CHANGED_AT, TIME_BYTES);
    if (ms == 0) continue;
    store<u8>(end, <u8>index);
    storeTime(end + 1, ms);
    end += CHANGE_BYTES;
  }
  if (end != items) buildBytes(ShadowKey.changes, items, <i32>(end - items));
}

function buildFacts(): void {
  const copy = tokensSpare(FACTS_ROOM);
  const length = hasLargeTables() ? LARGE_FACTS_BYTES : APP_FACTS_BYTES;
  if (hal_app_read(facts, copy, length) == 0) buildBytes(ShadowKey.facts, copy, length);
}
