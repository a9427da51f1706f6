/** `JSON`, and the writing of JSON text. */

import { parseJson, revive } from "./json-parse.ts";
import { Level } from "./json-walk.ts";
import { keysOf, withEntry } from "./object.ts";
import { callOn, codeUnitAt, isArray, substring, whole } from "./primitives";
import { codePointOf, joinTexts } from "./string.ts";

const ESCAPED = '"\\\b\f\n\r\t';
const ESCAPES = '"\\bfnrt';
const HEX_DIGITS = "0123456789abcdef";

export class JSONObject {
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
  private readonly parts: string[] = [];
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
        this.parts.push(level.keys === undefined ? "]" : "}");
      }
    }
    return joinTexts(this.parts, "");
  }

  /** Of an array or an object, this writes only the opening bracket. */
  private write(value: unknown): void {
    if (typeof value === "string") this.writeString(value);
    else if (typeof value === "number") this.parts.push(Number.isFinite(value) ? `${value}` : "null");
    else if (typeof value === "boolean") this.parts.push(`${value}`);
    else if (typeof value === "bigint") throw new TypeError("Do not know how to serialize a BigInt");
    else if (typeof value !== "object" || value === null) this.parts.push("null");
    else {
      for (let level = this.open; level !== undefined; level = level.outer)
        if (level.holder === value) throw new TypeError("Converting circular structure to JSON");
      const { replacer } = this;
      const keys = isArray(value) ? undefined : isArray(replacer) ? listedKeys(replacer) : keysOf(value);
      this.open = new Level(value, keys, this.open);
      this.parts.push(keys === undefined ? "[" : "{");
    }
  }
  private writeItem(level: Level): void {
    const { key } = level;
    // A replacer's list can also name properties that are inherited or not enumerable.
    const given = isArray(this.replacer) ? (level.holder as never)[key] : level.take();
    const value = jsonValueOf(level.holder, key, given, this.replacer);
    if (value === undefined && typeof key === "string") return;
    if (level.hasItem) this.parts.push(",");
    level.hasItem = true;
    this.indent();
    if (typeof key === "string") {
      this.writeString(key);
      this.parts.push(this.gap === "" ? ":" : ": ");
    }
    this.write(value);
  }
  private indent(): void {
    if (this.gap === "") return;
    this.parts.push("\n");
    for (let level = this.open; level !== undefined; level = level.outer) this.parts.push(this.gap);
  }

  private writeString(text: string): void {
    let from = 0;
    this.parts.push('"');
    for (let at = 0; at < text.length; at++) {
      const point = codePointOf(text, at);
      if (point > 0xffff) at = Math.min(at + 1, text.length);
      else if (point < 0x20 || point === 0x22 || point === 0x5c || (point & 0xf800) === 0xd800) {
        this.parts.push(substring(text, from, at));
        this.parts.push(escapeOf(point));
        from = at + 1;
      }
    }
    this.parts.push(substring(text, from, text.length));
    this.parts.push('"');
  }
}

/** Applies `toJSON` and a replacer, and turns what JSON leaves out into undefined. */
function jsonValueOf(holder: unknown, key: string | number, given: unknown, replacer: unknown): unknown {
  let value = given;
  if (typeof given === "object" && given !== null) {
    const { toJSON } = given as { toJSON?: unknown };
    if (typeof toJSON === "function") value = callOn(toJSON, given, `${key}`, undefined);
  }
  if (typeof replacer === "function") value = callOn(replacer, holder, `${key}`, value);
  return typeof value === "function" ? undefined : value;
}

/** Returns the keys that an array as a replacer allows. */
function listedKeys(replacer: unknown[]): string[] {
  const keys: string[] = [];
  for (const key of replacer)
    if ((typeof key === "string" || typeof key === "number") && !keys.includes(`${key}`)) keys.push(`${key}`);
  return keys;
}

function escapeOf(unit: number): string {
  for (let index = 0; index < ESCAPED.length; index++)
    if (codeUnitAt(ESCAPED, index) === unit) return `\\${ESCAPES[index]}`;
  return `\\u${HEX_DIGITS[unit >> 12]}${HEX_DIGITS[(unit >> 8) & 15]}${HEX_DIGITS[(unit >> 4) & 15]}${HEX_DIGITS[unit & 15]}`;
}
