/** The methods of strings, and the static members of `String`. */
import { clampedIndex, relativeIndex } from "./indexes.ts";
import {
  checkLength,
  codeUnitAt,
  copyString,
  findString,
  isStringAt,
  newString,
  readsMessages,
  setCodeUnit,
  substring,
  whole,
} from "./primitives";
import { RegExpObject, StringPatterns } from "./regexp.ts";
import { changeCase } from "./string-case.ts";

export class StringObject extends StringPatterns {
  /** @exact */
  static call(...values: unknown[]): string {
    const first = values[0];
    return values.length === 0 ? "" : typeof first === "symbol" ? first.toString() : `${first}`;
  }
  /** @specialize @exact */
  static call1(value: unknown): string {
    return typeof value === "symbol" ? value.toString() : `${value}`;
  }
  /** @loose @exact */
  static fromCharCode(...codes: number[]): string {
    const text = newString(codes.length);
    for (let index = 0; index < codes.length; index++) setCodeUnit(text, index, codes[index] & 0xffff);
    return text;
  }
  /** @exact */
  static fromCharCode1(code: number): string {
    const unit = code & 0xffff;
    const text = newString(1);
    setCodeUnit(text, 0, unit);
    return text;
  }
  /** @loose @exact */
  static fromCodePoint(...points: number[]): string {
    const units: number[] = [];
    for (const given of points) {
      const point = +given;
      if (point !== point >>> 0 || point > 0x10ffff) throw new RangeError(`Invalid code point ${point}`);
      if (point > 0xffff) units.push(0xd7c0 + (point >> 10));
      units.push(point > 0xffff ? 0xdc00 | (point & 0x3ff) : point);
    }
    return String.fromCharCode(...units);
  }

  toString(this: string): string {
    return this;
  }
  at(this: string, index: number): string | undefined {
    const at = whole(index);
    return this[at < 0 ? at + this.length : at];
  }
  charAt(this: string, index: number): string {
    return this[whole(index)] ?? "";
  }
  /** @specialize */
  charCodeAt(this: string, index: number): number {
    const at = whole(index);
    return at >= 0 && at < this.length ? codeUnitAt(this, at) : Number.NaN;
  }
  codePointAt(this: string, index: number): number | undefined {
    const at = whole(index);
    return at >= 0 && at < this.length ? codePointOf(this, at) : undefined;
  }

  /** @exact */
  indexOf(this: string, wanted: unknown, from?: number): number {
    const piece = `${wanted}`;
    return findString(this, clampedIndex(from, this.length, 0), piece);
  }
  /** @exact */
  lastIndexOf(this: string, wanted: unknown, from?: number): number {
    const piece = `${wanted}`;
    for (
      let index = Number.isNaN(+(from as never)) ? this.length : clampedIndex(from, this.length, this.length);
      index >= 0;
      index--
    )
      if (isStringAt(this, index, piece)) return index;
    return -1;
  }
  includes(this: string, wanted: unknown, from?: number): boolean {
    return this.indexOf(searchedText(wanted, "includes"), from) >= 0;
  }
  startsWith(this: string, wanted: unknown, from?: number): boolean {
    const piece = searchedText(wanted, "startsWith");
    return isStringAt(this, clampedIndex(from, this.length, 0), piece);
  }
  endsWith(this: string, wanted: unknown, end?: number): boolean {
    const piece = searchedText(wanted, "endsWith");
    const at = clampedIndex(end, this.length, this.length) - piece.length;
    return at >= 0 && isStringAt(this, at, piece);
  }

  slice(this: string, start?: number, end?: number): string {
    return substring(
      this,
      relativeIndex(start, this.length, 0),
      relativeIndex(end, this.length, this.length),
    );
  }
  substring(this: string, start?: number, end?: number): string {
    const one = clampedIndex(start, this.length, 0);
    const other = clampedIndex(end, this.length, this.length);
    return substring(this, Math.min(one, other), Math.max(one, other));
  }
  substr(this: string, start?: number, length?: number): string {
    const from = relativeIndex(start, this.length, 0);
    return substring(this, from, from + clampedIndex(length, this.length - from, this.length - from));
  }
  trim(this: string): string {
    return substring(this, skipSpace(this, 0), trimmedEnd(this));
  }
  trimStart(this: string): string {
    return substring(this, skipSpace(this, 0), this.length);
  }
  trimEnd(this: string): string {
    return substring(this, 0, trimmedEnd(this));
  }
  /** @exact */
  split(this: string, given?: unknown, limit?: number): string[] {
    if (given instanceof RegExpObject) return given.splitText(this, limit) as string[];
    const separator = given === undefined ? undefined : `${given}`;
    const parts: string[] = [];
    if (separator === undefined) parts.push(this);
    else if (separator === "") for (let index = 0; index < this.length; index++) parts.push(this[index]);
    else {
      let from = 0;
      for (let at = findString(this, 0, separator); at >= 0; at = findString(this, from, separator)) {
        parts.push(substring(this, from, at));
        from = at + separator.length;
      }
      parts.push(substring(this, from, this.length));
    }
    return limit === undefined ? parts : parts.slice(0, limit >>> 0);
  }

  /** @exact */
  concat(this: string, ...others: unknown[]): string {
    return (
      this +
      joinTexts(
        others.map((other) => `${other}`),
        "",
      )
    );
  }
  repeat(this: string, count: number): string {
    if (count <= -1 || count >= Infinity) throw new RangeError(`Invalid count value: ${count}`);
    return cycle(this, Math.min(this.length * whole(count), 0x100_0000), 0);
  }
  padStart(this: string, length: number, padding: unknown = " "): string {
    const missing = whole(length) - this.length;
    return missing > 0 ? cycle(`${padding}`, missing, this.length) + this : this;
  }
  padEnd(this: string, length: number, padding: unknown = " "): string {
    const missing = whole(length) - this.length;
    return missing > 0 ? this + cycle(`${padding}`, missing, this.length) : this;
  }
  toUpperCase(this: string): string {
    return changeCase(this, true);
  }
  toLowerCase(this: string): string {
    return changeCase(this, false);
  }
  /** @exact */
  replace(this: string, wanted: unknown, replacement: unknown): string {
    if (wanted instanceof RegExpObject) return wanted.replaceIn(this, replacement, false);
    return replaced(this, `${wanted}`, replacement, false);
  }
  /** @exact */
  replaceAll(this: string, wanted: unknown, replacement: unknown): string {
    if (wanted instanceof RegExpObject) return wanted.replaceIn(this, replacement, true);
    return replaced(this, `${wanted}`, replacement, true);
  }
}

/** Joins strings with one allocation. Joining them one by one would copy the first ones again and again. */
export function joinTexts(texts: readonly string[], separator: string): string {
  let length = 0;
  for (let index = 0; index < texts.length; index++)
    length = Math.min(length + texts[index].length + (index > 0 ? separator.length : 0), 0x100_0000);
  const joined = newString(length);
  let at = 0;
  for (let index = 0; index < texts.length; index++)
    at = copyString(joined, index > 0 ? copyString(joined, at, separator) : at, texts[index]);
  return joined;
}

export function codePointOf(text: string, index: number): number {
  const unit = codeUnitAt(text, index);
  const next = unitAt(text, index + 1);
  const isPair = (unit & 0xfc00) === 0xd800 && (next & 0xfc00) === 0xdc00;
  return isPair ? 0x10000 + ((unit & 0x3ff) << 10) + (next & 0x3ff) : unit;
}

/** Returns 0 beyond the end. */
export function unitAt(text: string, index: number): number {
  return index < text.length ? codeUnitAt(text, index) : 0;
}

export function skipSpace(text: string, from: number): number {
  let at = from;
  while (at < text.length && isSpace(codeUnitAt(text, at))) at++;
  return at;
}

/** @specialize @exact */
function searchedText(wanted: unknown, method: string): string {
  if (wanted instanceof RegExpObject)
    throw new TypeError(
      readsMessages("TypeError")
        ? `First argument to String.prototype.${method} must not be a regular expression`
        : "The argument must not be a regular expression",
    );
  return `${wanted}`;
}

function trimmedEnd(text: string): number {
  let end = text.length;
  while (end > 0 && isSpace(codeUnitAt(text, end - 1))) end--;
  return end;
}

/** These are ECMAScript's WhiteSpace and LineTerminator. */
function isSpace(unit: number): boolean {
  if (unit < 0x1680) return (unit >= 9 && unit <= 13) || unit === 0x20 || unit === 0xa0;
  if (unit >= 0x2000 && unit <= 0x200a) return true;
  return (
    unit === 0x1680 ||
    (unit & ~1) === 0x2028 ||
    unit === 0x202f ||
    unit === 0x205f ||
    unit === 0x3000 ||
    unit === 0xfeff
  );
}

/** Repeats a string until the result has this length. The caller joins it to `keptLength` more characters. */
function cycle(piece: string, length: number, keptLength: number): string {
  const count = piece.length;
  if (length <= 0 || count < 1) return "";
  checkLength(piece, keptLength + length);
  const text = newString(length);
  for (let index = 0; index < length; index++) setCodeUnit(text, index, codeUnitAt(piece, index % count));
  return text;
}

/** @exact */
function replaced(text: string, wanted: string, replacement: unknown, isAll: boolean): string {
  const parts: string[] = [];
  let from = 0;
  for (let at = text.indexOf(wanted); at >= 0;) {
    parts.push(substring(text, from, at));
    from = at + wanted.length;
    if (typeof replacement === "function") parts.push(`${replacement(wanted, at, text)}`);
    else addExpanded(parts, `${replacement}`, text, at, from);
    const next = at + Math.max(wanted.length, 1);
    at = isAll && next <= text.length ? text.indexOf(wanted, next) : -1;
  }
  parts.push(substring(text, from, text.length));
  return joinTexts(parts, "");
}

/** A replacement can contain $$, and $&, $` and $' for the match and what is before and after it. */
function addExpanded(parts: string[], template: string, text: string, start: number, end: number): void {
  let from = 0;
  for (let at = 0; at < template.length; at++) {
    const code = codeUnitAt(template, at) === 0x24 ? unitAt(template, at + 1) : 0;
    if (code !== 0x24 && code !== 0x26 && code !== 0x27 && code !== 0x60) continue;
    parts.push(substring(template, from, at));
    if (code === 0x24) parts.push("$");
    else
      parts.push(
        code === 0x26
          ? substring(text, start, end)
          : code === 0x60
            ? substring(text, 0, start)
            : substring(text, end, text.length),
      );
    from = at + 2;
    at = Math.min(at + 1, template.length);
  }
  parts.push(substring(template, from, template.length));
}
