/** Reading JSON text (RFC 8259). It does not recurse, so deeply nested input cannot overflow the stack. */
import { Level } from "./json-walk.ts";
import { afterDigits, digitOf, readDecimal } from "./number.ts";
import { DictionaryObject, keysOf, readEntry, withEntry, writeEntry } from "./object.ts";
import {
  callOn,
  codeUnitAt,
  isArray,
  isStringAt,
  newString,
  setCodeUnit,
  substring,
  useJson,
} from "./primitives";
import { joinTexts, unitAt } from "./string.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const ESCAPES = '"\\/bfnrt';
const ESCAPED = '"\\/\b\f\n\r\t';

export function parseJson(text: string): unknown {
  useJson();
  const reader = new Reader(text);
  /** The arrays and objects that are open, each followed by the key that waits for a value. */
  const open: unknown[] = [];
  while (true) {
    let value: unknown;
    if (reader.accept("[")) {
      value = [];
      if (!reader.accept("]")) {
        open.push(value, "");
        continue;
      }
    } else if (reader.accept("{")) {
      value = new DictionaryObject();
      if (!reader.accept("}")) {
        open.push(value, reader.key());
        continue;
      }
    } else value = reader.primitive();
    while (open.length > 0) {
      const parent = open[open.length - 2];
      if (isArray(parent)) parent.push(value);
      else writeEntry(parent as DictionaryObject, open[open.length - 1] as string, value);
      if (reader.accept(",")) {
        if (!isArray(parent)) open[open.length - 1] = reader.key();
        break;
      }
      reader.expect(isArray(parent) ? "]" : "}");
      open.pop();
      value = open.pop();
    }
    if (open.length > 0) continue;
    reader.expectEnd();
    return value;
  }
}

class Reader {
  private at: i32 = 0;

  constructor(private readonly text: string) {}

  accept(token: string): boolean {
    for (
      let unit = this.peek();
      unit === 0x20 || unit === 9 || unit === 10 || unit === 13;
      unit = this.peek()
    )
      this.at++;
    const isFound = isStringAt(this.text, this.at, token);
    if (isFound) this.at += token.length;
    return isFound;
  }
  expect(token: string): void {
    this.require(this.accept(token));
  }
  expectEnd(): void {
    this.require(this.accept("") && this.at === this.text.length);
  }
  key(): string {
    this.expect('"');
    const key = this.restOfString();
    this.expect(":");
    return key;
  }
  primitive(): unknown {
    if (this.accept('"')) return this.restOfString();
    if (this.accept("true")) return true;
    if (this.accept("false")) return false;
    return this.accept("null") ? null : this.number();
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
    return readDecimal(this.text, start & 0xffff);
  }
  private digits(): void {
    const end = afterDigits(this.text, this.at & 0xffff);
    this.require(end > this.at);
    this.at = end;
  }

  private restOfString(): string {
    const from = this.at;
    while (this.peek() >= 0x20 && this.peek() !== QUOTE && this.peek() !== BACKSLASH) this.at++;
    const plain = substring(this.text, from, this.at);
    if (this.peek() !== BACKSLASH) {
      this.require(this.peek() === QUOTE);
      this.at++;
      return plain;
    }
    const parts = [plain];
    while (this.peek() !== QUOTE) {
      this.require(this.peek() >= 0x20);
      const part = newString(1);
      setCodeUnit(part, 0, this.peek() === BACKSLASH ? this.escape() : this.peek());
      parts.push(part);
      this.at++;
    }
    this.at++;
    return joinTexts(parts, "");
  }
  /** Reads an escape sequence up to its last character. */
  private escape(): number {
    this.at++;
    for (let index = 0; index < ESCAPES.length; index++)
      if (codeUnitAt(ESCAPES, index) === this.peek()) return codeUnitAt(ESCAPED, index);
    this.require(this.peek() === 0x75);
    let unit = 0;
    for (let count = 0; count < 4; count++) {
      this.at++;
      this.require(digitOf(this.peek()) < 16);
      unit = (unit << 4) | digitOf(this.peek());
    }
    return unit;
  }

  private peek(): number {
    return unitAt(this.text, this.at & 0xffff);
  }
  private require(isValid: boolean): void {
    if (!isValid) throw new SyntaxError(`The text is not valid JSON at position ${this.at}`);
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
