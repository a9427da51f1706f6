/**
 * A saved value outlives the app that saved it, and the number 250 alone does not say whether it is in cm or in mm. Its
 * entry cannot say more, because an older app must still read it after a rollback. So further entries of the key-value
 * storage lie beside it. Only `tardigrade/app` calls these functions, as primitives. Later versions must read this:
 *
 *   key   "setting:", the FNV-1a of the value's name as eight letters from "a", and one of these signs
 *   =     the unit in which the flash has the value, as a UnitNote. It stays, and each version converts from and to it.
 *   ~     the value's entry as it was before the release `^` first changed it. It is empty if there was none.
 *   ^ < ! an f64 each. typescript/app/versions.ts says what they mean.
 *   -     an f64 that says whether the value is a difference of temperatures (typescript/app/scale.ts)
 *
 * No update rewrites a value, so a power cut in the middle of one finds nothing half done.
 */
/// <reference path="../typescript-runtime/settings.d.ts" />
import { SAVED_VALUE_UNFIT, SEVERITY_ERROR } from "../../assembly/errors/codes.generated";
import { announce } from "./announce";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";

/** As in firmware/system/app.ts. */
const RELEASE_SLOT: u32 = 0x200;
const FLOOR_SLOT: u32 = 0x201;
const KEY_BYTES: u32 = 17;
const UNIT: u32 = 0x3d;
const PREVIOUS: u32 = 0x7e;

const EMPTY_DIGEST: u32 = 0x811c9dc5;

@unmanaged
class UnitNote {
  /** A value in this unit is `(value + offset) * factor` in the base unit of its quantity. */
  factor: f64 = 0;
  offset: f64 = 0;
  /** What the numbers 0 and 1 stand for. A calibration has its references here, and any other value 0 and 1. */
  low: f64 = 0;
  high: f64 = 0;
  /** The digests of the unit's text, and of its base unit. The second is 0 for a unit that the build did not know. */
  unit: u32 = 0;
  quantity: u32 = 0;
  /** The release that wrote the note during its trial, or 0. If that trial has failed, the note may be wrong. */
  trial: u32 = 0;
  /** The app that ran last shows the value in another unit. */
  isConverted: u32 = 0;
}
const NOTE_BYTES: u32 = 48;
const ROW_BYTES: usize = 32;

let shift: f64 = 0;

/** Returns the sequence number of the running release, or 0 for flashed firmware. It is negative during the trial. */
export function runningRelease(): f64 {
  return tardi.stored_read(RELEASE_SLOT, 0);
}

/** Tells the gateway that a saved value does not fit. A board on trial then returns to its previous firmware. */
export function reportUnfit(name: usize): void {
  encode(name);
  tardi.error(SAVED_VALUE_UNFIT, SEVERITY_ERROR, textPtr(), textLength(), 0);
  tardi.stored_write(RELEASE_SLOT, 0);
}

/** Says in which unit a value without a note is. Call it before factorFromFlash(). */
export function assumeUnit(unit: usize, low: f64, high: f64): void {
  const note = flashNote();
  describe(note, unit);
  note.low = low;
  note.high = high;
  note.trial = <u32>max(-runningRelease(), 0);
}

/**
 * Returns the factor from the flash's unit to `unit`, or NaN if they do not convert. lastShift() is added after it. If
 * the value is the app's own, it has a note from then on.
 */
export function factorFromFlash(name: usize, unit: usize, low: f64, high: f64, isOwn: bool): f64 {
  const note = flashNote();
  const other = spareNote();
  if (readNote(name, other) && (other.trial == note.trial || <f64>other.trial <= confirmedRelease()))
    memory.copy(changetype<usize>(note), changetype<usize>(other), NOTE_BYTES);
  if (note.unit == EMPTY_DIGEST) describe(note, unit);
  describe(other, unit);
  const isSame = note.unit == other.unit || other.unit == EMPTY_DIGEST;
  if (!isSame && (note.quantity == 0 || note.quantity != other.quantity)) return NaN;
  const ratio = isSame ? 1 : note.factor / other.factor;
  const zero = isSame ? note.low : (note.low + note.offset) * ratio - other.offset;
  const factor = (ratio * (note.high - note.low)) / (high - low);
  shift = (zero - low) / (high - low);
  note.isConverted = u32(factor != 1 || shift != 0);
  // The system writes nothing if the entry has these bytes already.
  if (isOwn) tardi.value_write(keyOf(name, UNIT), KEY_BYTES, changetype<usize>(note), NOTE_BYTES);
  return factor;
}
export function lastShift(): f64 {
  return shift;
}

/** Returns whether the app's source names a unit of temperature. Other apps take no code for differences. */
export function namesTemperature(): bool {
  return NAMES_TEMPERATURE;
}

export function forgetUnit(name: usize): void {
  tardi.value_remove(keyOf(name, UNIT), KEY_BYTES);
}

/** Returns whether the app that ran last has shown this value in another unit than the flash's. */
export function wasConverted(name: usize): bool {
  return readNote(name, spareNote()) && spareNote().isConverted != 0;
}

/** Returns 0 if there is no such note. */
export function notedNumber(name: usize, sign: u32): f64 {
  const number = memory.data(8, 8);
  return tardi.value_read(keyOf(name, sign), KEY_BYTES, number, 8) == 8 ? load<f64>(number) : 0;
}
export function noteNumber(name: usize, sign: u32, value: f64): void {
  const number = memory.data(8, 8);
  store<f64>(number, value);
  tardi.value_write(keyOf(name, sign), KEY_BYTES, number, 8);
}

/** Returns a status. */
export function writePrevious(name: usize, bytes: usize, length: u32): i32 {
  return tardi.value_write(keyOf(name, PREVIOUS), KEY_BYTES, bytes, length);
}
/** Returns the length, or 0. */
export function readPrevious(name: usize, into: usize, capacity: u32): i32 {
  return max(tardi.value_read(keyOf(name, PREVIOUS), KEY_BYTES, into, capacity), 0);
}

/** These tell the build what a saved value is like (rehearsal/needs.ts). They take no code on a board. */
export function announceObject(what: u32, address: usize): void {
  announce(what, <u32>address);
}
export function announceNumber(what: u32, value: f64): void {
  announce(what, <u32>reinterpret<u64>(value));
  announce(what, <u32>(reinterpret<u64>(value) >> 32));
}

/** Returns the highest sequence number that has passed its trial on this board. */
function confirmedRelease(): f64 {
  return tardi.stored_read(FLOOR_SLOT, Infinity);
}

function readNote(name: usize, into: UnitNote): bool {
  return tardi.value_read(keyOf(name, UNIT), KEY_BYTES, changetype<usize>(into), NOTE_BYTES) > 0;
}

// These are functions, because a constant would take its memory in apps that never use it.
function flashNote(): UnitNote {
  return changetype<UnitNote>(memory.data(NOTE_BYTES, 8));
}
function spareNote(): UnitNote {
  return changetype<UnitNote>(memory.data(NOTE_BYTES, 8));
}

/** The build makes a table of the units that the app's source names. A row has the digests, the factor and the offset. */
function describe(note: UnitNote, unit: usize): void {
  note.unit = digestOf(unit);
  note.quantity = 0;
  note.factor = 1;
  note.offset = 0;
  for (let row = unitScales(); load<f64>(row, 16) != 0; row += ROW_BYTES) {
    if (load<f64>(row) != <f64>note.unit) continue;
    note.quantity = <u32>load<f64>(row, 8);
    note.factor = load<f64>(row, 16);
    note.offset = load<f64>(row, 24);
  }
}

function keyOf(name: usize, sign: u32): usize {
  const key = memory.data<u8>([0x73, 0x65, 0x74, 0x74, 0x69, 0x6e, 0x67, 0x3a, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
  const digest = digestOf(name);
  for (let at: u32 = 0; at < 8; at += 1) store<u8>(key + at, 0x61 + ((digest >> (4 * at)) & 15), 8);
  store<u8>(key, sign, 16);
  return key;
}

function digestOf(text: usize): u32 {
  encode(text);
  let digest = EMPTY_DIGEST;
  for (let at = 0; at < textLength(); at += 1) digest = (digest ^ load<u8>(textPtr() + at)) * 0x0100_0193;
  return digest;
}

function encode(text: usize): void {
  textStart();
  textAppend(changetype<string>(text));
}
