/** `JSON`, and the writing of JSON text. */
import { parseJson } from "./json-parse.ts";
import { entryOf, keysOf } from "./object.ts";
import { codeUnitAt, isArray, isTypedArray, stop, substring, whole } from "./primitives";
import { codePointOf, joinTexts } from "./string.ts";

const ESCAPED = '"\\\b\f\n\r\t';
const ESCAPES = '"\\bfnrt';
const HEX_DIGITS = "0123456789abcdef";

export class JSONObject {
  static parse(text: string, reviver?: unknown): unknown {
    if (reviver !== undefined) stop("JSON.parse does not support a reviver. Convert the values afterwards");
    return parseJson(`${text}`);
  }
  static stringify(value: unknown, replacer?: unknown, space?: number | string): string | undefined {
    if (replacer !== undefined && replacer !== null)
      stop("JSON.stringify does not support a replacer. Convert the values first");
    const gap =
      typeof space === "number"
        ? " ".repeat(Math.min(Math.max(whole(space), 0), 10))
        : (space?.slice(0, 10) ?? "");
    const writer = new Writer(gap);
    const json = jsonValueOf(value, "");
    if (json === undefined) return undefined;
    writer.write(json);
    return joinTexts(writer.parts, "");
  }
}

class Writer {
  readonly parts: string[] = [];
  /** The objects that are being written, outermost first. */
  private readonly open: unknown[] = [];

  constructor(private readonly gap: string) {}

  write(value: unknown): void {
    if (typeof value === "string") this.writeString(value);
    else if (typeof value === "number") this.parts.push(Number.isFinite(value) ? `${value}` : "null");
    else if (typeof value === "boolean") this.parts.push(`${value}`);
    else if (typeof value === "bigint") throw new TypeError("Do not know how to serialize a BigInt");
    else if (typeof value !== "object" || value === null) this.parts.push("null");
    else {
      if (this.open.includes(value)) throw new TypeError("Converting circular structure to JSON");
      this.open.push(value);
      if (isArray(value)) this.writeArray(value);
      else this.writeObject(value);
    }
  }

  private writeArray(array: unknown[]): void {
    this.parts.push("[");
    for (let index = 0; index < array.length; index++) {
      this.beginItem(index > 0);
      this.write(jsonValueOf(array[index], index));
    }
    this.close("]", array.length > 0);
  }
  private writeObject(object: object): void {
    if (isTypedArray(object)) stop("JSON.stringify does not support typed arrays. Pass Array.from(array)");
    let hasItem = false;
    this.parts.push("{");
    for (const key of keysOf(object)) {
      const value = jsonValueOf(entryOf(object, key), key);
      if (value === undefined) continue;
      this.beginItem(hasItem);
      hasItem = true;
      this.writeString(key);
      this.parts.push(this.gap === "" ? ":" : ": ");
      this.write(value);
    }
    this.close("}", hasItem);
  }
  private beginItem(isLater: boolean): void {
    if (isLater) this.parts.push(",");
    if (this.gap === "") return;
    this.parts.push("\n");
    for (let depth = 0; depth < this.open.length; depth++) this.parts.push(this.gap);
  }
  private close(bracket: string, hasItem: boolean): void {
    this.open.pop();
    if (hasItem) this.beginItem(false);
    this.parts.push(bracket);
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

/** Applies `toJSON`, and turns what JSON leaves out into undefined. */
function jsonValueOf(value: unknown, key: string | number): unknown {
  if (typeof value !== "object" || value === null) return typeof value === "function" ? undefined : value;
  const convertible = value as { toJSON?: (key: string) => unknown };
  const converted = typeof convertible.toJSON === "function" ? convertible.toJSON(`${key}`) : value;
  return typeof converted === "function" ? undefined : converted;
}

function escapeOf(unit: number): string {
  for (let index = 0; index < ESCAPED.length; index++)
    if (codeUnitAt(ESCAPED, index) === unit) return `\\${ESCAPES[index]}`;
  return `\\u${HEX_DIGITS[unit >> 12]}${HEX_DIGITS[(unit >> 8) & 15]}${HEX_DIGITS[(unit >> 4) & 15]}${HEX_DIGITS[unit & 15]}`;
}
