/**
 * Keeps settings in the board's key-value storage. Later versions must read these entries:
 *
 *   key    "setting:" and the name
 *   value  "b" and a byte 0 or 1, or "n" and a little-endian double, or "s" and UTF-8
 *
 * The value of a group is "g", and then the name and the value of each field. The name has the form of a
 * string value, and a byte with the length precedes each of the two.
 */
import * as sdk from "tardigrade/firmware";
import { bitsOfFloat, floatFromBits, isSmallestForm, readStored } from "../library/primitives";
import { FlashWriter, type Source } from "./flash-writer.ts";
import type { Plain, ShadowEntry } from "./shadow-entry.ts";

const BOOLEAN = 0x62;
const GROUP = 0x67;
const NUMBER = 0x6e;
const STRING = 0x73;

const storage = new sdk.Storage();
const key = new sdk.Text(32);
const item = new sdk.Text(49);
const group = new sdk.Text(512);
let isFound = false;

/** Returns what this or an earlier version has saved, if it has the type of `initial`, or else `initial`. */
export function loadSetting({ name, options }: ShadowEntry, initial: Plain): Plain {
  const storedName = options?.wasStoredAs ?? name;
  // This is read at every start, because the system gives the place of an undeclared number to another.
  const stored = storedName === false || typeof initial === "string" ? NaN : readStored(storedName);
  if (storage.getText(keyOf(name), item) >= 0 || Number.isNaN(stored)) return decode(initial);
  if (!isSmallestForm()) isFound = false;
  return typeof initial === "boolean" ? stored !== 0 : stored;
}

/** Returns what is saved under this name, if it has the type of `fallback`, or else `fallback`. */
export function loadValue(name: string, fallback: Plain): Plain {
  storage.getText(keyOf(name), item);
  return decode(fallback);
}

/** Returns whether the value that was loaded last came from an entry of this file. */
export function wasFound(): boolean {
  return isFound;
}

export class SavedValue implements Source {
  private readonly writer: FlashWriter;

  /** `value` is what the next start gives if nothing is saved until then. */
  constructor(
    name: string,
    private value: Plain,
  ) {
    this.writer = new FlashWriter(name, this);
  }

  get isInFlash(): boolean {
    return !this.writer.hasFailed;
  }

  save(value: Plain): void {
    if (value === this.value) return;
    this.value = value;
    this.writer.write();
  }

  store(name: string): number {
    return storeText(name, encode(this.value));
  }
}

/** Returns a field of a saved group, if it has the type of `fallback`, or else `fallback`. */
export function loadField(name: string, field: string, fallback: Plain): Plain {
  const wasFoundAlone = isFound;
  storage.getText(keyOf(name), group);
  if (group.at(0) !== GROUP) return fallback;
  for (let at = 1; at < group.length; ) {
    at = takeItem(at);
    const isWanted = decode("") === field;
    at = takeItem(at);
    if (isWanted) return decode(fallback);
  }
  if (!isSmallestForm()) isFound = wasFoundAlone;
  return fallback;
}

/** All fields are in one entry, so a power cut leaves either all old values or all new ones. */
export class SavedGroup implements Source {
  private readonly writer: FlashWriter;

  constructor(
    name: string,
    private readonly fields: readonly string[],
    private values: readonly Plain[],
  ) {
    this.writer = new FlashWriter(name, this);
    let bytesMax = 1;
    for (let at = 0; at < fields.length; at += 1)
      bytesMax += 2 + encode(fields[at]).length + (typeof values[at] === "string" ? item.bytes.length : 9);
    if (bytesMax > group.bytes.length)
      throw new RangeError("The group is too large to be saved. Shorten its fields' names, or split it.");
  }

  save(values: readonly Plain[]): void {
    if (areSame(values, this.values)) return;
    this.values = values;
    this.writer.write();
  }

  /** Returns whether the values are in flash. If they are not, the earlier ones stand. */
  saveNow(values: readonly Plain[]): boolean {
    const before = this.values;
    this.values = values;
    this.writer.write();
    if (this.writer.hasFailed) this.values = before;
    return !this.writer.hasFailed;
  }

  store(name: string): number {
    group.clear().text("g");
    for (let at = 0; at < this.fields.length; at += 1) {
      appendItem(this.fields[at]);
      appendItem(this.values[at]);
    }
    return storeText(name, group);
  }
}

export function areSame(values: readonly Plain[], others: readonly Plain[]): boolean {
  for (let at = 0; at < values.length; at += 1) if (values[at] !== others[at]) return false;
  return true;
}

function storeText(name: string, value: sdk.Text): number {
  const status = storage.setText(keyOf(name), value);
  return isSmallestForm() || status < 0 ? status : value.length;
}

export function keyOf(name: string): sdk.Text {
  return key.clear().text("setting:").text(name);
}

function encode(value: Plain): sdk.Text {
  item.clear();
  if (typeof value === "boolean") return item.text(value ? "b\x01" : "b\x00");
  if (typeof value === "string") return item.text("s").text(value);
  item.text("n").length = 9;
  for (let at = 0; at < 8; at += 1) item.bytes[1 + at] = bitsOfFloat(value, 8, at >= 4) >>> (8 * (at & 3));
  return item;
}

/** Returns the value in `item`, or `fallback` if an update has changed the type. */
function decode(fallback: Plain): Plain {
  const type = item.at(0);
  if (!isSmallestForm())
    isFound =
      type === (typeof fallback === "boolean" ? BOOLEAN : typeof fallback === "string" ? STRING : NUMBER);
  if (typeof fallback === "boolean") return type === BOOLEAN ? item.at(1) === 1 : fallback;
  if (typeof fallback === "string") return type === STRING ? item.toString().slice(1) : fallback;
  return type === NUMBER && item.length === 9 ? floatFromBits(wordAt(5), wordAt(1), 8) : fallback;
}

function wordAt(start: number): number {
  let word = 0;
  for (let at = 0; at < 4; at += 1) word |= item.at(start + at) << (8 * at);
  return word;
}

function appendItem(value: Plain): void {
  const { length } = encode(value);
  const start = group.length;
  group.bytes[start] = length;
  for (let at = 0; at < length; at += 1) group.bytes[start + 1 + at] = item.at(at);
  group.length = start + 1 + length;
}

/** Copies the group's item that begins at `start` into `item`, and returns where the next one begins. */
function takeItem(start: number): number {
  const length = group.at(start);
  const end = start + 1 + Math.max(length, 0);
  item.length = end <= group.length && length <= item.bytes.length ? length : 0;
  for (let at = 0; at < item.length; at += 1) item.bytes[at] = group.at(start + 1 + at);
  return end;
}
