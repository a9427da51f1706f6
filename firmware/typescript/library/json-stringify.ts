/** `JSON`, and the writing of JSON text. */

import { parseJson, revive } from "./json-parse.ts";
import { Level } from "./json-walk.ts";
import { keysOf, withEntry } from "./object.ts";
import {
  afterPlainJson,
  appendText,
  callOn,
  codeUnitAt,
  isArray,
  newString,
  refuseImitation,
  setCodeUnit,
  substring,
  whole,
} from "./primitives";
import { isObject } from "./properties.ts";
import { codePointOf } from "./string.ts";

const ESCAPED = '"\\\b\f\n\r\t';
const ESCAPES = '"\\bfnrt';
const HEX_DIGITS = "0123456789abcdef";

export class JSONObject {
  /** @exact */
  static parse(text: unknown, reviver?: unknown): unknown {
    const value = parseJson(`${text}`);
    return typeof reviver === "function" ? revive(value, reviver) : value;
  }
  static stringify(value: unknown, replacer?: unknown, space?: unknown): string | undefined {
    const gap = typeof space === "number" ? " ".repeat(Math.min(Math.max(whole(space), 0), 10)) : space;
    const writer = new Writer(typeof gap === "string" ? gap.slice(0, 10) : "", replacer);
    const holder = typeof replacer === "function" ? withEntry(undefined, "", value) : undefined;
    const json = jsonValueOf(holder, "", value, replacer);
    return json === undefined ? undefined : writer.textOf(json);
  }
}

class Writer {
  private text = "";
  /** The innermost array or object that is being written. */
  private open: Level | undefined = undefined;

  constructor(
    private readonly gap: string,
    private readonly replacer: unknown,
  ) {}

  textOf(json: unknown): string {
    this.write(json);
    for (let level = this.open; level !== undefined; level = this.open) {
      if (level.advance()) this.writeItem(level);
      else {
        this.open = level.outer;
        if (level.hasItem) this.indent();
        this.put(level.keys === undefined ? "]" : "}");
      }
    }
    return this.text;
  }

  private put(piece: string): void {
    this.text = appendText(this.text, piece, true);
  }

  /** Of an array or an object, this writes only the opening bracket. */
  private write(value: unknown): void {
    if (typeof value === "string") this.writeString(value);
    else if (typeof value === "number") this.put(Number.isFinite(value) ? `${value}` : "null");
    else if (typeof value === "boolean") this.put(`${value}`);
    else if (typeof value === "bigint") throw new TypeError("Do not know how to serialize a BigInt");
    else if (typeof value !== "object" || value === null) this.put("null");
    else {
      refuseImitation(value);
      for (let level = this.open; level !== undefined; level = level.outer)
        if (level.holder === value) throw new TypeError("Converting circular structure to JSON");
      const { replacer } = this;
      const keys = isArray(value) ? undefined : isArray(replacer) ? listedKeys(replacer) : keysOf(value);
      this.open = new Level(value, keys, this.open);
      this.put(keys === undefined ? "[" : "{");
    }
  }
  /** @exact */
  private writeItem(level: Level): void {
    const { key } = level;
    // A replacer's list can also name properties that are inherited or not enumerable.
    const given = isArray(this.replacer) ? (level.holder as never)[key] : level.take();
    const value = jsonValueOf(level.holder, key, given, this.replacer);
    if (value === undefined && typeof key === "string") return;
    if (level.hasItem) this.put(",");
    level.hasItem = true;
    this.indent();
    if (typeof key === "string") {
      this.writeString(key);
      this.put(this.gap === "" ? ":" : ": ");
    }
    this.write(value);
  }
  private indent(): void {
    if (this.gap === "") return;
    this.put("\n");
    for (let level = this.open; level !== undefined; level = level.outer) this.put(this.gap);
  }

  private writeString(text: string): void {
    this.put('"');
    for (let from: u16 = 0; from < text.length;) {
      const at = afterPlainJson(text, from);
      const point = at < text.length ? codePointOf(text, at) : -1;
      const isPair = point > 0xffff;
      this.put(substring(text, from, isPair ? at + 2 : at));
      if (point >= 0 && !isPair) this.put(escapeOf(point));
      from = at + (isPair ? 2 : 1);
    }
    this.put('"');
  }
}

/** Applies `toJSON` and a replacer, and turns what JSON leaves out into undefined. @exact */
function jsonValueOf(holder: unknown, key: string | number, given: unknown, replacer: unknown): unknown {
  let value = given;
  if (isObject(given)) {
    const { toJSON } = given as { toJSON?: unknown };
    if (typeof toJSON === "function") value = callOn(toJSON, given, `${key}`, undefined);
  }
  if (typeof replacer === "function") value = callOn(replacer, holder, `${key}`, value);
  return typeof value === "function" || typeof value === "symbol" ? undefined : value;
}

/** Returns the keys that an array as a replacer allows. */
function listedKeys(replacer: unknown[]): string[] {
  const keys: string[] = [];
  for (const key of replacer)
    if ((typeof key === "string" || typeof key === "number") && !keys.includes(`${key}`)) keys.push(`${key}`);
  return keys;
}

function escapeOf(unit: number): string {
  let letter = 0x75;
  for (let index = 0; index < ESCAPED.length; index++)
    if (codeUnitAt(ESCAPED, index) === unit) letter = codeUnitAt(ESCAPES, index);
  const sequence = newString(letter === 0x75 ? 6 : 2);
  setCodeUnit(sequence, 0, 0x5c);
  setCodeUnit(sequence, 1, letter);
  for (let at = 2; at < sequence.length; at++)
    setCodeUnit(sequence, at, codeUnitAt(HEX_DIGITS, (unit >> (20 - 4 * at)) & 15));
  return sequence;
}
