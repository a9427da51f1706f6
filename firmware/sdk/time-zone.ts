/**
 * A time zone in the form of POSIX's TZ (Base Definitions 8.3; RFC 8536 3.3.1), in minutes.
 *
 *   CET-1CEST,M3.5.0,M10.5.0/3     name, hours west; summer's name and, unless one less, hours west;
 *                                  its beginning and end: month.week.weekday, and local time unless 2:00
 */
import { Text } from "./text-buffer";

const DAY_MINUTES: i32 = 1440;
const YEAR_DAYS: f64 = 365.2425;

export class TimeZone {
  private standard: i32 = 0;
  private summer: i32 = 0;
  /** Each: minutes << 12 | month << 8 | week << 4 | weekday. */
  private begins: i32 = 0;
  private ends: i32 = 0;

  /** Reads a rule. Returns false and changes nothing if the rule is invalid. */
  parse(text: Text): bool {
    at = 0;
    isWrong = false;
    skipName(text);
    const standard = -readTime(text, 24);
    // Whoever writes UTC+1 means east, and POSIX means west.
    if (standard != 0 && (beginsWith(text, "utc") || beginsWith(text, "gmt"))) return false;
    let summer = standard;
    let begins = 0;
    let ends = 0;
    if (at < text.length) {
      skipName(text);
      summer = text.at(at) == codeOf(",") ? standard + 60 : -readTime(text, 24);
      begins = readChange(text);
      ends = readChange(text);
    }
    if (isWrong || at != text.length) return false;
    this.standard = standard;
    this.summer = summer;
    this.begins = begins;
    this.ends = ends;
    return true;
  }

  /** Returns the offset in minutes east of Greenwich at the time `utc`, which is in minutes since 1970. */
  offsetAt(utc: i32): i32 {
    if (this.summer == this.standard) return this.standard;
    // Off by a day around New Year, when no zone changes its clocks.
    const year = 1970 + <i32>(<f64>(utc / DAY_MINUTES) / YEAR_DAYS);
    const begins = minuteOf(this.begins, year) - this.standard;
    const ends = minuteOf(this.ends, year) - this.summer;
    const isSummer = begins < ends ? utc >= begins && utc < ends : utc >= begins || utc < ends;
    return isSummer ? this.summer : this.standard;
  }
}

/** Week 5 is the month's last. */
function minuteOf(change: i32, year: i32): i32 {
  const month = (change >> 8) & 15;
  const first = firstDayOf(year, month);
  let day = first + (((change & 15) + 7 - ((first + 4) % 7)) % 7) + 7 * (((change >> 4) & 15) - 1);
  if (day >= firstDayOf(year, month + 1)) day -= 7;
  return day * DAY_MINUTES + (change >> 12);
}

/** Days since 1970. Years are counted from March, so that the leap day is their last; month 13 is January. */
function firstDayOf(year: i32, month: i32): i32 {
  const years = month < 3 ? year - 1 : year;
  const months = month < 3 ? month + 9 : month - 3;
  return 365 * years + years / 4 - years / 100 + years / 400 + (153 * months + 2) / 5 - 719_468;
}

let at: i32 = 0;
let isWrong: bool = false;

function codeOf(character: string): i32 {
  return character.charCodeAt(0);
}
function accept(text: Text, character: string): bool {
  if (text.at(at) != codeOf(character)) return false;
  at += 1;
  return true;
}
function expect(text: Text, character: string): void {
  if (!accept(text, character)) isWrong = true;
}

function beginsWith(text: Text, lowerCase: string): bool {
  for (let index = 0; index < lowerCase.length; index += 1)
    if ((text.at(index) | 0x20) != lowerCase.charCodeAt(index)) return false;
  return true;
}

function skipName(text: Text): void {
  const from = at;
  if (accept(text, "<")) while (at < text.length && !accept(text, ">")) at += 1;
  else while (<u32>((text.at(at) | 0x20) - codeOf("a")) < 26) at += 1;
  if (at - from < 3) isWrong = true;
}

function readNumber(text: Text, low: i32, high: i32): i32 {
  const from = at;
  let value = 0;
  for (; <u32>(text.at(at) - codeOf("0")) < 10 && value <= high; at += 1)
    value = 10 * value + text.at(at) - codeOf("0");
  if (at == from || value < low || value > high) isWrong = true;
  return value;
}

function readTime(text: Text, hoursMax: i32): i32 {
  const isNegative = !accept(text, "+") && accept(text, "-");
  let minutes = 60 * readNumber(text, 0, hoursMax);
  if (accept(text, ":")) minutes += readNumber(text, 0, 59);
  if (accept(text, ":")) readNumber(text, 0, 0);
  return isNegative ? -minutes : minutes;
}

function readChange(text: Text): i32 {
  expect(text, ",");
  expect(text, "M");
  const month = readNumber(text, 1, 12);
  expect(text, ".");
  const week = readNumber(text, 1, 5);
  expect(text, ".");
  const weekday = readNumber(text, 0, 6);
  const minutes = accept(text, "/") ? readTime(text, 167) : 120;
  return (minutes << 12) | (month << 8) | (week << 4) | weekday;
}
