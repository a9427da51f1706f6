/** Quotes, line breaks and columns in the text that inspect.ts writes. The numbers are Node's. */

import { codeUnitAt, digitOf, substring } from "./primitives";
import { codePointOf, joinTexts, unitAt } from "./string.ts";

const LINE_WIDTH = 80;
const COLUMNS_MAX = 12;

/** Puts the items on one line if they fit, and on a line each otherwise. With a `spareWidth` of -1 they never fit. */
export function enclosed(
  opening: string,
  items: string[],
  closing: string,
  indent: number,
  spareWidth: number,
): string {
  const line = joinTexts(items, ", ");
  const joined = `${opening} ${line} ${closing}`;
  if (spareWidth >= 0 && indent + joined.length + 9 <= LINE_WIDTH + spareWidth && !joined.includes("\n"))
    return joined;
  const margin = "\n".padEnd(indent + 1);
  return `${opening}${margin}  ${joinTexts(items, `,${margin}  `)}${margin}${closing}`;
}

/** Returns the rows of a roughly square table for many short items, or else the items themselves. */
export function inColumns(items: string[], indent: number, hasNote: boolean, alignsRight: boolean): string[] {
  if (items.length <= 6) return items;
  const count = items.length - (hasNote ? 1 : 0);
  const widest = widthOf(items, 0, 1, count) + 2;
  let total: i32 = 0;
  for (let index = 0; index < count; index++) total += items[index].length + 2;
  if (3 * widest + indent >= LINE_WIDTH || (total <= 5 * widest && widest > 8)) return items;
  const typical = Math.max(widest - 3 - Math.sqrt(widest - total / items.length), 1);
  const columns: i32 = Math.min(
    Math.round(Math.sqrt(2.5 * typical * count) / typical),
    (LINE_WIDTH - indent) / widest,
    COLUMNS_MAX,
  );
  if (columns <= 1) return items;
  const rows: string[] = [];
  for (let first: i32 = 0; first < count; first += columns) {
    let row = "";
    for (let index: i32 = first; index < count && index < first + columns; index++) {
      const width = widthOf(items, index - first, columns, count);
      const item = alignsRight ? items[index].padStart(width) : items[index];
      row += index + 1 < Math.min(count, first + columns) ? `${item},`.padEnd(width + 2) : item;
    }
    rows.push(row);
  }
  if (hasNote) rows.push(items[count]);
  return rows;
}

/** A long string is broken after each of its lines. */
export function quotedLines(text: string, indent: number): string {
  const lines: string[] = [];
  let from = 0;
  if (text.length > LINE_WIDTH - indent - 4)
    for (let at = 1; at < text.length; at++) {
      if (codeUnitAt(text, at - 1) !== 10) continue;
      lines.push(quoted(substring(text, from, at)));
      from = at;
    }
  lines.push(quoted(substring(text, from, text.length)));
  return joinTexts(lines, " +\n".padEnd(indent + 5));
}

export function keyText(key: string): string {
  for (let at = 0; at < Math.max(key.length, 1); at++) {
    const digit = digitOf(unitAt(key, at));
    if (digit === 36 ? unitAt(key, at) !== 0x5f : digit < 10 && at === 0) return quoted(key);
  }
  return key === "__proto__" ? "['__proto__']" : key;
}

function quoted(text: string): string {
  const quote = !text.includes("'")
    ? "'"
    : !text.includes('"')
      ? '"'
      : text.includes("`") || text.includes("${")
        ? "'"
        : "`";
  let result: string = quote;
  let from = 0;
  for (let at: i32 = 0; at < text.length; at++) {
    const point = codePointOf(text, at);
    if (point > 0xffff) at++;
    else if (
      point < 0x20 ||
      (point >= 0x7f && point < 0xa0) ||
      point >> 11 === 0x1b ||
      point === 0x5c ||
      point === codeUnitAt(quote, 0)
    ) {
      result += `${substring(text, from, at)}\\${escapeOf(point)}`;
      from = (at + 1) | 0;
    }
  }
  return `${result}${substring(text, from, text.length)}${quote}`;
}

function escapeOf(unit: number): string {
  for (let index = 0; index < 7; index++)
    if (codeUnitAt("\b\t\n\f\r\\'", index) === unit) return substring("btnfr\\'", index, index + 1);
  const digits = unit > 0xff ? "0123456789abcdef" : "0123456789ABCDEF";
  return `${unit > 0xff ? `ud${digits[(unit >> 8) & 15]}` : "x"}${digits[(unit >> 4) & 15]}${digits[unit & 15]}`;
}

function widthOf(items: string[], first: i32, step: number, count: number): number {
  let width = 0;
  for (let index: i32 = first; index < count; index += step) width = Math.max(width, items[index].length);
  return width;
}
