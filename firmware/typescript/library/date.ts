/** `Date` and `performance`. A board's local time zone is UTC. */
import { exactNow, now, wallMs } from "tardigrade/firmware";
import { clipped, DAY_MS, fieldOf, modulo, parseTime, timeOf } from "./calendar.ts";
import { primitiveOf } from "./operators.ts";

const INVALID = "Invalid Date";

export class performanceObject {
  static now(): number {
    return exactNow() / 1000;
  }
}

export class DateObject {
  constructor(private time: number) {}

  static construct0(): DateObject {
    return new DateObject(DateObject.now());
  }

  /** @specialize */
  static construct1(value: unknown): DateObject {
    const own = primitiveOf(value);
    if (typeof own === "string") return new DateObject(parseTime(own));
    return new DateObject(clipped(+(own as never)));
  }

  static construct(...values: unknown[]): DateObject {
    if (values.length > 1) return new DateObject(DateObject.UTC(...values));
    return values.length === 0 ? DateObject.construct0() : DateObject.construct1(values[0]);
  }

  static call(): string {
    return DateObject.construct0().toString();
  }

  /** Until the board has learned the time, its clock counts from 1970. */
  static now(): number {
    const wall = wallMs();
    return Math.floor(wall + (exactNow() - (wall > 0 ? now() : 0)) / 1000);
  }

  /** @exact */
  static parse(text: unknown): number {
    return parseTime(`${text}`);
  }

  static UTC(...values: unknown[]): number {
    const year = Math.trunc(values[0] as never);
    values[0] = year >= 0 && year < 100 ? 1900 + year : year;
    return new DateObject(0).change(0, 7, values);
  }

  getTime(): number {
    return this.time;
  }

  valueOf(): number {
    return this.time;
  }

  setTime(time: number): number {
    return (this.time = clipped(+time));
  }

  getTimezoneOffset(): number {
    return this.time - this.time;
  }

  getDay(): number {
    return modulo(Math.floor(this.time / DAY_MS) + 4, 7);
  }

  getUTCDay(): number {
    return this.getDay();
  }

  getFullYear(): number {
    return fieldOf(this.time, 0);
  }

  getUTCFullYear(): number {
    return fieldOf(this.time, 0);
  }

  setFullYear(...values: unknown[]): number {
    return this.change(0, 3, values);
  }

  setUTCFullYear(...values: unknown[]): number {
    return this.change(0, 3, values);
  }

  getMonth(): number {
    return fieldOf(this.time, 1);
  }

  getUTCMonth(): number {
    return fieldOf(this.time, 1);
  }

  setMonth(...values: unknown[]): number {
    return this.change(1, 3, values);
  }

  setUTCMonth(...values: unknown[]): number {
    return this.change(1, 3, values);
  }

  getDate(): number {
    return fieldOf(this.time, 2);
  }

  getUTCDate(): number {
    return fieldOf(this.time, 2);
  }

  setDate(...values: unknown[]): number {
    return this.change(2, 3, values);
  }

  setUTCDate(...values: unknown[]): number {
    return this.change(2, 3, values);
  }

  getHours(): number {
    return fieldOf(this.time, 3);
  }

  getUTCHours(): number {
    return fieldOf(this.time, 3);
  }

  setHours(...values: unknown[]): number {
    return this.change(3, 7, values);
  }

  setUTCHours(...values: unknown[]): number {
    return this.change(3, 7, values);
  }

  getMinutes(): number {
    return fieldOf(this.time, 4);
  }

  getUTCMinutes(): number {
    return fieldOf(this.time, 4);
  }

  setMinutes(...values: unknown[]): number {
    return this.change(4, 7, values);
  }

  setUTCMinutes(...values: unknown[]): number {
    return this.change(4, 7, values);
  }

  getSeconds(): number {
    return fieldOf(this.time, 5);
  }

  getUTCSeconds(): number {
    return fieldOf(this.time, 5);
  }

  setSeconds(...values: unknown[]): number {
    return this.change(5, 7, values);
  }

  setUTCSeconds(...values: unknown[]): number {
    return this.change(5, 7, values);
  }

  getMilliseconds(): number {
    return fieldOf(this.time, 6);
  }

  getUTCMilliseconds(): number {
    return fieldOf(this.time, 6);
  }

  setMilliseconds(...values: unknown[]): number {
    return this.change(6, 7, values);
  }

  setUTCMilliseconds(...values: unknown[]): number {
    return this.change(6, 7, values);
  }

  toISOString(): string {
    if (Number.isNaN(this.time)) throw new RangeError("Invalid time value");
    const year = this.getFullYear();
    const era = year > 9999 ? `+${padded(year, 6)}` : padded(year, year < 0 ? 6 : 4);
    return `${era}-${padded(this.getMonth() + 1, 2)}-${padded(this.getDate(), 2)}T${this.clock()}.${padded(this.getMilliseconds(), 3)}Z`;
  }

  toJSON(): string | null {
    return Number.isNaN(this.time) ? null : this.toISOString();
  }

  toUTCString(): string {
    if (Number.isNaN(this.time)) return INVALID;
    return `${this.dayName()}, ${padded(this.getDate(), 2)} ${this.monthName()} ${padded(this.getFullYear(), 4)} ${this.clock()} GMT`;
  }

  toDateString(): string {
    if (Number.isNaN(this.time)) return INVALID;
    return `${this.dayName()} ${this.monthName()} ${padded(this.getDate(), 2)} ${padded(this.getFullYear(), 4)}`;
  }

  toTimeString(): string {
    return Number.isNaN(this.time) ? INVALID : `${this.clock()} GMT+0000 (Coordinated Universal Time)`;
  }

  toString(): string {
    return Number.isNaN(this.time) ? INVALID : `${this.toDateString()} ${this.toTimeString()}`;
  }

  /** Sets the fields from `first` up to at most `end`, by their indexes in calendar.ts. */
  private change(first: number, end: number, values: unknown[]): number {
    const time = first === 0 ? this.time || 0 : this.time;
    const fields = new Float64Array(7);
    for (let index = 0; index < 7; index++) {
      const isGiven = index === first || (index > first && index < end && index - first < values.length);
      fields[index] = isGiven ? +(values[index - first] as never) : fieldOf(time, index);
    }
    return this.setTime(timeOf(fields));
  }

  private clock(): string {
    return `${padded(this.getHours(), 2)}:${padded(this.getMinutes(), 2)}:${padded(this.getSeconds(), 2)}`;
  }

  private dayName(): string {
    return "SunMonTueWedThuFriSat".substr(3 * this.getDay(), 3);
  }

  private monthName(): string {
    return "JanFebMarAprMayJunJulAugSepOctNovDec".substr(3 * this.getMonth(), 3);
  }
}

function padded(value: number, digits: number): string {
  return (value < 0 ? "-" : "") + `${Math.abs(value) | 0}`.padStart(digits, "0");
}
