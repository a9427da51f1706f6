/** Node's messages for a text that is not JSON. Only an app that reads the message of a `SyntaxError` has them. */
import { codeUnitAt, substring } from "./primitives";

/** What the reader wanted, unless that was one certain character. */
export const WANTS_VALUE = 0;
export const WANTS_END = 1;
export const WANTS_DIGIT = 2;
export const WANTS_TEXT = 3;
export const WANTS_ESCAPE = 4;
export const WANTS_HEX = 5;

/** Node quotes so many characters on each side of a mistake. */
const CONTEXT = 10;

export function jsonMistake(text: string, position: i32, wanted: i32): string {
  let at: i32 = position;
  if (wanted === WANTS_VALUE) {
    const first = unitAt(text, at);
    const word = first === 0x74 ? "true" : first === 0x66 ? "false" : "null";
    while (unitAt(text, at) === codeUnitAt(word, (at - position) | 0)) at++;
  }
  const reason = reasonOf(text, at, wanted);
  if (reason === undefined) return unexpectedToken(text, at);
  let line: i32 = 1;
  let column: i32 = 1;
  for (let index: i32 = 0; index < at; index++, column++) {
    const unit = unitAt(text, index);
    if (unit !== 10 && unit !== 13) continue;
    if (unit === 13 || unitAt(text, index - 1) !== 13) line++;
    column = 0;
  }
  const place = wanted === WANTS_END && !isAfterZero(text, at) ? "after" : "in";
  return `${reason} ${place} JSON at position ${at} (line ${line} column ${column})`;
}

function reasonOf(text: string, at: i32, wanted: i32): string | undefined {
  const unit = unitAt(text, at);
  const before = unitAt(text, at - 1);
  if (wanted === WANTS_TEXT)
    return unit < 0 ? "Unterminated string" : "Bad control character in string literal";
  if (wanted === WANTS_ESCAPE) return unit < 0 || unit > 0xff ? undefined : "Bad escaped character";
  if (wanted === WANTS_HEX) return "Bad Unicode escape";
  if (wanted === WANTS_DIGIT) {
    const hasSign = before === 0x2d || before === 0x2b;
    if ((unitAt(text, at - (hasSign ? 2 : 1)) | 0x20) === 0x65) return "Exponent part is missing a number";
    return hasSign
      ? "No number after minus sign"
      : before === 0x2e
        ? "Unterminated fractional number"
        : undefined;
  }
  if (wanted === WANTS_VALUE ? unit === 0x2d || isDigit(unit) : isAfterZero(text, at))
    return "Unexpected number";
  if (wanted === WANTS_VALUE) return unit === 0x22 ? "Unexpected string" : undefined;
  if (wanted === WANTS_END) return "Unexpected non-whitespace character";
  if (wanted === 0x3a) return "Expected ':' after property name";
  if (wanted === 0x5d) return "Expected ',' or ']' after array element";
  if (wanted === 0x7d) return "Expected ',' or '}' after property value";
  let last: i32 = at - 1;
  while (unitAt(text, last) <= 0x20) last--;
  return unitAt(text, last) === 0x2c
    ? "Expected double-quoted property name"
    : "Expected property name or '}'";
}

function unexpectedToken(text: string, at: i32): string {
  const { length } = text;
  if (at >= length) return "Unexpected end of JSON input";
  const isLong = length > 2 * CONTEXT;
  const cutsStart = isLong && at >= CONTEXT;
  const cutsEnd = isLong && at < length - CONTEXT;
  const part = substring(text, cutsStart ? at - CONTEXT : 0, cutsEnd ? at + CONTEXT : length);
  const verdict = `${cutsStart ? "..." : ""}"${part}"${cutsEnd ? "..." : ""} is not valid JSON`;
  if (text === "undefined" || text === "NaN" || text === "Infinity" || text === "[object Object]")
    return verdict;
  return `Unexpected token '${substring(text, at, at + 1)}', ${verdict}`;
}

/** A number ends before a digit only if it is a leading zero. */
function isAfterZero(text: string, at: i32): boolean {
  return unitAt(text, at - 1) === 0x30 && isDigit(unitAt(text, at));
}

function isDigit(unit: i32): boolean {
  return unit >= 0x30 && unit <= 0x39;
}

function unitAt(text: string, at: i32): i32 {
  return at >= 0 && at < text.length ? codeUnitAt(text, at) : -1;
}
