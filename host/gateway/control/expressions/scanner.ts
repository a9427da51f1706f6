/** Reads the words, strings and numbers of an expression. The parser says which of them it expects. */
import { secondsOf } from "../../../core/durations.ts";
import { hoursOf, TIME_OF_DAY, typedUnitOf } from "./quantities.ts";

export interface Amount {
  readonly value: number;
  readonly unit?: string;
}

const NUMBER = /0x[\da-f]+|(?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?/iy;
const TIME = /(\d\d?)(?::(\d\d)(?::(\d\d))?(?![\d.])(?: ?([ap])m\b)?| ?([ap])m\b)/iy;
const DURATION = /[\d.]+ ?[a-zA-Z]+(?: ?\d+ ?(?:h|m|s)[a-z]*)*(?![\w³²]|\/[sh]\b)/y;
const UNIT = / ?((?:° ?(?=[CF]\b))?[\p{L}°℃℉][\p{L}\d³²]*)(\/[\p{L}\d³²]+)?/uy;
/** The start of a value. `and`, `or` and `is` are names unless a value follows them. */
const OPERAND = /\s*(?!in\b|(?:and|or|is)\b\s*(?!in\b)(?:[\w("']|!(?!=)))(?:[\w("'“„‘]|\.\d|!(?!=))/iy;
const QUOTED = /(r?)("""|'''|"|')((?:\\.|[^\\])*?)\2/isy;
const ESCAPE = /\\(u[\da-fA-F]{4}|U00(?:0[\da-fA-F]|10)[\da-fA-F]{4}|[xX][\da-fA-F]{2}|[0-3][0-7]{2}|.)/gs;
const ESCAPED = new Map([..."abfnrtv\\?\"'`"].map((char, at) => [char, "\x07\b\f\n\r\t\v"[at] ?? char]));

export class Scanner {
  readonly text: string;
  /** The texts behind `//`, by their positions. */
  readonly comments = new Map<number, string>();
  /** The end of what has been read. */
  at = 0;

  constructor(text: string) {
    this.text = text;
  }

  /** The position of the next character that is neither a space nor in a comment. */
  get next(): number {
    for (let at = this.at; ;) {
      const [skipped, comment] = this.match(/\s+|\/\/([^\n]*)/y, at) ?? [];
      if (skipped === undefined) return at;
      if (comment !== undefined) this.comments.set(at, comment.trim());
      at += skipped.length;
    }
  }

  /** Tries a sticky pattern, and reads nothing. */
  match(pattern: RegExp, at = this.next): RegExpExecArray | null {
    pattern.lastIndex = at;
    return pattern.exec(this.text);
  }

  take(pattern: RegExp, at = this.next): RegExpExecArray | null {
    const found = this.match(pattern, at);
    if (found) this.at = at + found[0].length;
    return found;
  }

  hasOperandAt(at: number): boolean {
    return this.match(OPERAND, at) !== null;
  }

  fail(message: string, at = this.next): never {
    throw new Error(at < this.text.length ? `${message} (at character ${at + 1})` : message);
  }

  string(): string | undefined {
    const [, isRaw, , body] = this.take(QUOTED) ?? [];
    if (body === undefined) return this.take(/[“„‘]([^“”‘’]*)[“”’]/y)?.[1];
    return isRaw ? body : body.replace(ESCAPE, (_, code: string) => this.#unescape(code));
  }

  time(): Amount | undefined {
    const found = this.take(TIME);
    if (found === null) return undefined;
    const [text, hours, minutes = 0, seconds = 0] = found;
    const half = (found[4] ?? found[5])?.toLowerCase();
    const hour = half ? (Number(hours) % 12) + (half === "p" ? 12 : 0) : Number(hours);
    const value = hoursOf(hour * 3600 + Number(minutes) * 60 + Number(seconds));
    if (value > 24 || Number(minutes) > 59 || Number(seconds) > 59 || (half && Number(hours) > 12))
      this.fail(`${text} is not a time of day; write one from 00:00 to 24:00`, found.index);
    return { value, unit: TIME_OF_DAY };
  }

  /** Reads a number with its unit. In a list, a comma separates two numbers. */
  amount(isInList: boolean): Amount | undefined {
    const [duration = ""] = this.match(DURATION) ?? [];
    // Siemens and mega have the capitals of seconds and minutes.
    const seconds = /\d ?(mS|M)$/.test(duration) ? Number.NaN : secondsOf(duration);
    if (seconds >= 0 && this.take(DURATION)) return { value: seconds, unit: "s" };
    const found = (isInList ? null : this.take(/\d+,\d+/y)) ?? this.take(NUMBER);
    if (found === null) return undefined;
    const [text] = found;
    const decimal = text.replace(",", ".");
    if (/^[1-9]\d{0,2},\d{3}$/.test(text))
      this.fail(`${text} is ambiguous; write ${text.replace(",", "")} or ${decimal}`, found.index);
    const value = Number(decimal);
    if (!Number.isFinite(value)) this.fail(`${text} is too large; write a smaller number`, found.index);
    const unit = this.#unit();
    const span = secondsOf(`${value}${unit}`);
    return span >= 0 ? { value: span, unit: "s" } : { value, ...(unit && { unit }) };
  }

  #unit(): string | undefined {
    const [percent] = this.match(/ ?%(?!\s*(?:-|\/\/.*\n\s*[\w(-]))/y, this.at) ?? [];
    if (percent && !this.hasOperandAt(this.at + percent.length)) return this.take(/%/y)?.[0];
    const [all = "", first = "", second = ""] = this.match(UNIT, this.at) ?? [];
    for (const rest of [second, ""]) {
      const unit = typedUnitOf(first.replace(" ", "") + rest);
      if (unit === undefined) continue;
      this.at += all.length - second.length + rest.length;
      return unit;
    }
    return undefined;
  }

  #unescape(code: string): string {
    if (code.length === 1)
      return (
        ESCAPED.get(code) ?? this.fail(`\\${code} means nothing in a string; write \\\\ for a backslash`)
      );
    const isOctal = /^\d/.test(code);
    return String.fromCodePoint(isOctal ? Number.parseInt(code, 8) : Number.parseInt(code.slice(1), 16));
  }
}
