/** Converts between milliseconds since 1970, the fields of the Gregorian calendar, and ISO 8601. */

import { afterDigits, isStringAt, unsupported } from "./primitives";
import { unitAt } from "./string.ts";

export const DAY_MS = 86_400_000;
const TIME_MAX = 8.64e15;

/** Returns NaN for a time that a Date cannot hold. */
export function clipped(time: number): number {
  return Math.abs(time) <= TIME_MAX ? Math.trunc(time) + 0 : Number.NaN;
}

/** The fields are the year, the month from 0, the day, the hours, minutes, seconds and milliseconds. */
export function timeOf(fields: Float64Array): number {
  for (let index = 0; index < 7; index++) fields[index] = Math.trunc(fields[index]);
  const days = daysBefore(12 * fields[0] + fields[1]) + fields[2] - 1;
  return days * DAY_MS + (fields[3] * 3_600_000 + fields[4] * 60_000 + fields[5] * 1000 + fields[6]);
}

/** Returns the field with this index in the list of `timeOf`. */
export function fieldOf(time: number, index: number): number {
  const ms = modulo(time, DAY_MS);
  if (index >= 3)
    return index === 6
      ? ms % 1000
      : Math.floor(ms / (index === 3 ? 3_600_000 : index === 4 ? 60_000 : 1000)) % 60;
  const days = (time - ms) / DAY_MS;
  // The estimate from the mean length of a month is never too low.
  let months = Math.floor(days / 30.436875) + 12 * 1970 + 1;
  while (daysBefore(months) > days) months--;
  return index === 0
    ? Math.floor(months / 12)
    : index === 1
      ? modulo(months, 12)
      : days - daysBefore(months) + 1;
}

export function modulo(value: number, divisor: number): number {
  return ((value % divisor) + divisor) % divisor;
}

/** Returns the days from 1970 to a month that is counted from the year 0. */
function daysBefore(months: number): number {
  // A year that begins in March has its leap day at its end.
  const year = Math.floor((months - 2) / 12);
  const leapDays = Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400);
  return 365 * year + leapDays + Math.floor((153 * (months - 2 - 12 * year) + 2) / 5) - 719_468;
}

/** Node guesses at other formats. A board throws for those, unless the text has no digit at all. */
export function parseTime(text: string): number {
  let hasDigit = false;
  for (let at = 0; at < text.length; at++) hasDigit ||= afterDigits(text, at) > at;
  return hasDigit ? clipped(new IsoReader(text).read()) : Number.NaN;
}

class IsoReader {
  private at: u16 = 0;
  private isInRange = true;

  constructor(private readonly text: string) {}

  read(): number {
    const fields = new Float64Array(7);
    const era = this.sign();
    fields[0] = era === 0 ? this.digits(4, 9999) : era * this.digits(6, 999_999);
    if (era < 0 && fields[0] === 0) this.isInRange = false;
    fields[1] = this.accept("-") ? this.digits(2, 12) - 1 : 0;
    fields[2] = this.accept("-") ? this.digits(2, 31) : 1;
    let offset = 0;
    if (this.accept("T") || this.accept(" ")) {
      fields[3] = this.digits(2, 24);
      this.require(this.accept(":"));
      fields[4] = this.digits(2, 59);
      if (this.accept(":")) {
        fields[5] = this.digits(2, 59);
        if (this.accept(".")) fields[6] = this.milliseconds();
      }
      if (!this.accept("Z")) offset = this.offsetMinutes();
    }
    this.require(this.at === this.text.length);
    const isLate = fields[3] === 24 && fields[4] + fields[5] + fields[6] > 0;
    return this.isInRange && !isLate && fields[1] >= 0 && fields[2] > 0
      ? timeOf(fields) - offset * 60_000
      : Number.NaN;
  }

  private milliseconds(): number {
    const end = afterDigits(this.text, this.at);
    let value = 100 * this.digits(1, 9);
    if (this.at < end) value += 10 * this.digits(1, 9);
    if (this.at < end) value += this.digits(1, 9);
    this.at = end;
    return value;
  }

  private offsetMinutes(): number {
    const sign = this.sign();
    if (sign === 0) return 0;
    const hours = this.digits(2, 23);
    this.accept(":");
    return sign * (60 * hours + this.digits(2, 59));
  }

  private sign(): number {
    return this.accept("+") ? 1 : this.accept("-") ? -1 : 0;
  }

  private digits(count: number, highest: number): number {
    this.require(afterDigits(this.text, this.at) >= this.at + count);
    let value: i32 = 0;
    for (let left = count; left > 0; left--) value = 10 * value + (unitAt(this.text, this.at++) & 15);
    this.isInRange &&= value <= highest;
    return value;
  }

  private accept(token: string): boolean {
    const isFound = isStringAt(this.text, this.at, token);
    if (isFound) this.at++;
    return isFound;
  }

  private require(isValid: boolean): void {
    if (!isValid) unsupported("A date must be written as in ISO 8601, such as 2030-01-31T12:00:00Z");
  }
}
