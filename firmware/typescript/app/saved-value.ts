/**
 * Keeps settings in the board's key-value storage. Later versions must read these entries:
 *
 *   key    "setting:" and the name
 *   value  "b" and a byte 0 or 1, or "n" and a little-endian double, or "s" and UTF-8
 *
 * A daily amount has several fields in one entry. So have the groups of settings that apps of 0.7.0 and before have
 * saved. Such a value is "g", and then the name and the value of each field. The name has the form of a string value,
 * and a byte with the length precedes each of the two.
 */
import * as sdk from "tardigrade/firmware";
import {
  addUnsaved,
  beginUnsaved,
  bitsOfFloat,
  floatFromBits,
  readPrevious,
  readStored,
  sendUnsaved,
  writePrevious,
} from "../library/primitives";
import { digestOf } from "./app-data.ts";
import { FlashWriter, type Source } from "./flash-writer.ts";
import type { Plain } from "./shadow-entry.ts";
import { needsCopy, noteCopy } from "./versions.ts";

const BOOLEAN = 0x62;
export const GROUP = 0x67;
const NUMBER = 0x6e;
const STRING = 0x73;
/** These are the letters v and k of a refusal. */
const REFUSED_ITEM = 0x76;
const KEPT_ITEM = 0x6b;

const storage = new sdk.Storage();
const key = new sdk.Text(32);
const item = new sdk.Text(49);
const group = new sdk.Text(512);
let isFound = false;
let hasFoundAny = false;

/** Converts a value that the app has declared, and hears when it is in flash. */
export interface Meaning {
  toFlash(value: Plain): Plain;
  written(): void;
}

/** Call it at every start, because the system gives the place of an undeclared number to another. */
export function storedFor(wasStoredAs: string | false | undefined): number {
  return typeof wasStoredAs === "string" ? readStored(wasStoredAs) : NaN;
}

/** Looks for a setting's entry, or for its copy from before a later release. foundValue() then has its value. */
export function findSetting(name: string, isCopy: boolean): boolean {
  read(name, isCopy, item);
  return item.length > 0 && item.at(0) !== GROUP;
}

function findField(name: string, field: string): boolean {
  read(name, false, group);
  if (group.at(0) !== GROUP) return false;
  for (let at = 1; at < group.length;) {
    at = takeItem(at);
    const isWanted = decode("") === field;
    at = takeItem(at);
    if (isWanted) return true;
  }
  return false;
}

/** Returns all fields that are saved in the entry of a group. */
export function fieldsOf(name: string): Record<string, unknown> {
  const fields: Record<string, unknown> = {};
  read(name, false, group);
  for (let at = 1; group.at(0) === GROUP && at < group.length;) {
    at = takeItem(at);
    const field = decode("") as string;
    at = takeItem(at);
    fields[field] = foundValue(0, true);
  }
  return fields;
}

/**
 * Looks for the name that users have seen, such as "dayFrom". That was the field of a group, or a setting. A list, a
 * record and a whole group are found too, but have no foundValue(), so that they are refused.
 */
export function findAnywhere(name: string, mayBeSetting: boolean): boolean {
  for (let at = 1; at < name.length; at += 1) {
    const letter = name.charCodeAt(at);
    if (letter >= 0x61 && letter <= 0x7a) continue;
    const first = String.fromCharCode(letter >= 0x41 && letter <= 0x5a ? letter + 0x20 : letter);
    if (findField(name.slice(0, at), first + name.slice(at + 1))) return true;
  }
  read(name, false, group);
  if (group.at(0) !== GROUP) return mayBeSetting && findSetting(name, false);
  item.clear().text("g");
  return true;
}

/** Looks for a number of `stored()`. foundValue() then has its value. */
export function findTotal(name: string): boolean {
  const total = readStored(name);
  encode(total);
  return !Number.isNaN(total);
}

/** Returns the value that was found last. One of another type than `model` is undefined, unless `takesAnyType`. */
export function foundValue(model: Plain, takesAnyType: boolean): Plain | undefined {
  const type = item.at(0);
  const value = decode(!takesAnyType ? model : type === BOOLEAN ? false : type === STRING ? "" : 0);
  return isFound ? value : undefined;
}

/** Returns the digest of the value that was found last, which is never 0. */
export function digestOfPlain(): number {
  return digestOf(item.bytes, item.length) + 1;
}

/** Returns what is saved under this name, if it has the type of `fallback`, or else `fallback`. */
export function loadValue(name: string, fallback: Plain): Plain {
  read(name, false, item);
  return decode(fallback);
}

/** Returns whether any entry that the app has looked for was in flash. */
export function wasAnyFound(): boolean {
  return hasFoundAny;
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
    private readonly meaning?: Meaning,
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

  /** Returns a status. If that is negative, the earlier value stands. */
  attempt(value: Plain): number {
    const before = this.value;
    if (value === before) return 0;
    this.value = value;
    const status = this.writer.attempt();
    if (status < 0) this.value = before;
    return status;
  }

  write(): void {
    this.writer.write();
  }

  store(name: string): number {
    const { meaning } = this;
    if (meaning === undefined) return storeText(name, encode(this.value));
    copyOnce(name);
    const status = storeText(name, encode(meaning.toFlash(this.value)));
    if (status < 0) return status;
    noteCopy(name);
    meaning.written();
    return status;
  }
}

/** Tells the gateway that a setting keeps its value, because saving the new one has failed with this status. */
export function refuseUnsaved(name: string, status: number, refused: Plain, kept: Plain): void {
  beginUnsaved(name, -status | 0);
  addUnsaved(REFUSED_ITEM, item.bytes, encode(refused).length);
  addUnsaved(KEPT_ITEM, item.bytes, encode(kept).length);
  sendUnsaved();
}

/** Returns a field of a saved group, if it has the type of `fallback`, or else `fallback`. */
export function loadField(name: string, field: string, fallback: Plain): Plain {
  return findField(name, field) ? decode(fallback) : fallback;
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
    const { fields, values } = this;
    group.clear().text("g");
    for (let at = 0; at < fields.length; at += 1) {
      appendItem(fields[at]);
      appendItem(values[at]);
    }
    return storeText(name, group);
  }
}

function areSame(values: readonly Plain[], others: readonly Plain[]): boolean {
  for (let at = 0; at < values.length; at += 1) if (values[at] !== others[at]) return false;
  return true;
}

function read(name: string, isCopy: boolean, into: sdk.Text): void {
  if (isCopy) into.length = readPrevious(name, into.bytes, into.bytes.length);
  else storage.getText(keyOf(name), into);
  if (into.length > 0) hasFoundAny = true;
}

function copyOnce(name: string): void {
  if (!needsCopy(name)) return;
  read(name, false, item);
  if (writePrevious(name, item.bytes, item.length) === 0) noteCopy(name);
}

function storeText(name: string, value: sdk.Text): number {
  const status = storage.setText(keyOf(name), value);
  return status < 0 ? status : value.length;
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
