/** Reading JSON text (RFC 8259). It does not recurse, so deeply nested input cannot overflow the stack. */
import {
  jsonMistake,
  WANTS_DIGIT,
  WANTS_END,
  WANTS_ESCAPE,
  WANTS_HEX,
  WANTS_TEXT,
  WANTS_VALUE,
} from "./json-mistakes.ts";
import { Level } from "./json-walk.ts";

import { DictionaryObject, keysOf, readEntry, withEntry, writeEntry } from "./object.ts";
import {
  afterDigits,
  afterPlainJson,
  appendText,
  callOn,
  codeUnitAt,
  digitOf,
  isArray,
  isStringAt,
  newString,
  readDecimal,
  readsMessages,
  setCodeUnit,
  substring,
  useJson,
} from "./primitives";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const BRACKET = 0x5b;
const BRACE = 0x7b;
/** Adding this to an opening bracket or brace gives the closing one. */
const CLOSING = 2;
const ESCAPES = '"\\/bfnrt';
const ESCAPED = '"\\/\b\f\n\r\t';

/** An array or an object that is being read, inside those of `outer`. */
class Open {
  /** In an object, this key waits for its value. */
  key = "";

  constructor(
    readonly holder: unknown[] | DictionaryObject,
    readonly closing: number,
    readonly outer: Open | undefined,
  ) {}
}

export function parseJson(text: string): unknown {
  useJson();
  const reader = new Reader(text);
  let open: Open | undefined;
  while (true) {
    if (open?.closing === BRACE + CLOSING) open.key = reader.key();
    const first = reader.skipSpace();
    let value: unknown;
    if (first === BRACKET || first === BRACE) {
      const holder = first === BRACE ? new DictionaryObject() : [];
      reader.at++;
      if (!reader.accept(first + CLOSING)) {
        open = new Open(holder, first + CLOSING, open);
        continue;
      }
      value = holder;
    } else value = reader.primitive(first);
    for (; open !== undefined; open = open.outer) {
      const { holder } = open;
      if (isArray(holder)) holder.push(value);
      else writeEntry(holder, open.key, value);
      if (reader.accept(COMMA)) break;
      reader.expect(open.closing);
      value = holder;
    }
    if (open !== undefined) continue;
    if (reader.skipSpace() >= 0) reader.fail(WANTS_END);
    return value;
  }
}

class Reader {
  at: i32 = 0;

  constructor(private readonly text: string) {}

  /** Returns the next code unit that is no space, or -1 at the end. */
  skipSpace(): number {
    for (; ; this.at++) {
      const unit = this.peek();
      if (unit > 0x20 || (unit !== 0x20 && unit !== 9 && unit !== 10 && unit !== 13)) return unit;
    }
  }

  accept(unit: number): boolean {
    if (this.skipSpace() !== unit) return false;
    this.at++;
    return true;
  }

  expect(unit: number): void {
    if (!this.accept(unit)) this.fail(unit);
  }

  key(): string {
    const key = this.string();
    this.expect(COLON);
    return key;
  }

  primitive(first: number): unknown {
    if (first === QUOTE) return this.string();
    if (first <= 0x39) return this.number();
    const word = first === 0x74 ? "true" : first === 0x66 ? "false" : "null";
    if (!isStringAt(this.text, this.at, word)) this.fail(WANTS_VALUE);
    this.at += word.length;
    return word === "null" ? null : word === "true";
  }

  private number(): number {
    const start = this.at;
    if (this.peek() === 0x2d) this.at++;
    if (this.peek() === 0x30) this.at++;
    else this.digits();
    if (this.peek() === 0x2e) {
      this.at++;
      this.digits();
    }
    if ((this.peek() | 0x20) === 0x65) {
      this.at++;
      if (this.peek() === 0x2b || this.peek() === 0x2d) this.at++;
      this.digits();
    }
    return readDecimal(this.text, start);
  }
  private digits(): void {
    const end = afterDigits(this.text, this.at);
    if (end === this.at) this.fail(WANTS_DIGIT);
    this.at = end;
  }

  private string(): string {
    this.expect(QUOTE);
    for (let before = ""; ; this.at++) {
      const from = this.at;
      this.at = afterPlainJson(this.text, from);
      const plain = substring(this.text, from, this.at);
      const unit = this.peek();
      if (unit === QUOTE) {
        this.at++;
        return before.length === 0 ? plain : appendText(before, plain, true);
      }
      if (unit < 0x20) this.fail(WANTS_TEXT);
      const escaped = unit === BACKSLASH ? this.escape() : unit;
      const part = newString(1);
      setCodeUnit(part, 0, escaped);
      before = appendText(appendText(before, plain, true), part, true);
    }
  }
  /** Reads an escape sequence up to its last character. */
  private escape(): number {
    this.at++;
    for (let index = 0; index < ESCAPES.length; index++)
      if (codeUnitAt(ESCAPES, index) === this.peek()) return codeUnitAt(ESCAPED, index);
    if (this.peek() !== 0x75) this.fail(WANTS_ESCAPE);
    let unit = 0;
    for (let count = 0; count < 4; count++) {
      this.at++;
      if (digitOf(this.peek()) > 15) this.fail(WANTS_HEX);
      unit = (unit << 4) | digitOf(this.peek());
    }
    return unit;
  }

  private peek(): number {
    const { text, at } = this;
    return at < text.length ? codeUnitAt(text, at) : -1;
  }

  fail(wanted: i32): never {
    if (readsMessages("SyntaxError")) throw new SyntaxError(jsonMistake(this.text, this.at, wanted));
    throw new SyntaxError(`The text is not valid JSON at position ${this.at}`);
  }
}

/** Passes each value that was parsed to the reviver of `JSON.parse`, the innermost first. */
export function revive(parsed: unknown, reviver: unknown): unknown {
  const root = withEntry(undefined, "", parsed);
  let level = new Level(root, [""], undefined);
  while (true) {
    if (level.advance()) {
      const value = level.take();
      if (isArray(value) || value instanceof DictionaryObject) {
        level = new Level(value, isArray(value) ? undefined : keysOf(value), level);
        continue;
      }
    } else if (level.outer === undefined) return readEntry(root, "");
    else level = level.outer;
    const { holder } = level;
    const key = `${level.key}`;
    const revived = callOn(reviver, holder, key, level.take());
    if (isArray(holder) || holder instanceof DictionaryObject) {
      if (revived === undefined) delete (holder as never)[key];
      else (holder as never)[key] = revived as never;
    }
  }
}
