/** Reads the times of a file. What could mean two times is an error, unless other rows decide it. */

import { requestError } from "../../../protocols/error.ts";
import { timesOfLocal, zoneOffsetMs } from "../../core/time-zone.ts";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "../../store/history/streams.ts";
import type { DateOrder } from "./options.ts";

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const DATE =
  /^(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?(\d{1,4}|[a-z]{3,9})([-./ ]) ?(\d{1,2}|[a-z]{3,9})[-./, ] ?(\d{1,4})\.?(?:(?:[T_]|,?\s+(?:- |at )?)(\S.*))?$/i;
const MONTH = /^((?:19|20)\d\d)[-/](0[1-9]|1[0-2])$/;
/** A date and a time without separators, as in 20260301, 2026030114 or 20260301T143000Z. */
const COMPACT =
  /^(199\d|20\d\d)(0[1-9]|1[0-2])([0-2]\d|3[01])(?:[T :_]?([01]\d|2[0-4]):?([0-5]\d)?:?([0-5]\d)?(Z)?)?$/;
const CLOCK =
  /^(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?\s?([ap]\.?m\.?)?\s?(Z|[A-Z]{3,4})?\s?(?:([+-])(\d\d?):?(\d\d)?(?: [A-Z]{3,4})?)?$/i;
/** Seconds, milliseconds, microseconds or nanoseconds since 1970, from 2001 on. */
const EPOCH = /^([12]\d{9})(?:(\d{3}|\d{6}|\d{9})(?:\.0+)?|[.,](\d+))?$/;
const RANGE = /^(.*?\d(?: ?[ap]m)?)(?: [-–] | ?– ?| to | bis |(?<=:\d\d)-(?=\d\d?:\d\d$))(\d.*)$/i;
/** The hours that a zone is ahead of UTC. Abbreviations that mean several zones are missing. */
const ZONES = new Map(
  Object.entries({
    Z: 0,
    UTC: 0,
    GMT: 0,
    WET: 0,
    WEST: 1,
    CET: 1,
    MEZ: 1,
    CEST: 2,
    MESZ: 2,
    EET: 2,
    EEST: 3,
  }).concat(
    Object.entries({ EDT: -4, EST: -5, CDT: -5, MDT: -6, MST: -7, PDT: -7, PST: -8, AEST: 10, AEDT: 11 }),
  ),
);
const FIELDS = /YYYY|YY|MM|DD|HH|mm|ss/g;

export function isDate(text: string): boolean {
  if (MONTH.test(text) || (COMPACT.test(text) && /\D/.test(text))) return true;
  const [, first = "", , second = "", third] = DATE.exec(text) ?? [];
  const hasMonth = [first, second].every((part) => /^\d/.test(part) || monthOf(part) >= 0);
  return hasMonth && (first.length === 4 || third?.length === 4 || third?.length === 2);
}

/** Such a time could also be the reading of a meter. */
export const isNumericTime = (text: string): boolean => EPOCH.test(text) || COMPACT.test(text);
export const isClock = (text: string): boolean => CLOCK.test(text);

/** Divides "from - to". Returns undefined for any other text. */
export function rangeOf(text: string): readonly [from: string, to: string] | undefined {
  const [, from = "", to = ""] = RANGE.exec(text) ?? [];
  if (!(isClock(to) ? from.includes(":") : isDate(from) && isDate(to))) return undefined;
  // 10:00-03:30 is a time with its offset, but 10:00-10:15 is a period.
  const lengthMs = (clockMsOf(to) - clockMsOf(from.split(" ").at(-1) ?? "") + DAY_MS) % DAY_MS;
  return text === `${from}-${to}` && !(lengthMs > 0 && lengthMs <= HOUR_MS) ? undefined : [from, to];
}

/** Returns the milliseconds since midnight, or NaN. */
export function clockMsOf(text: string): number {
  return parseClock(text).ms;
}

/** Returns what a date says about the order of day and month. */
export function orderOf(text: string): DateOrder | "either" | undefined {
  const [, first = "", mark, second] = DATE.exec(text) ?? [];
  if (first.length > 2 || !(Number(second) > 0)) return undefined;
  if (Number(first) > 12 || mark === ".") return "dmy";
  if (Number(second) > 12) return "mdy";
  return Number(first) === Number(second) ? undefined : "either";
}

/** Returns the date of a time if it has only numbers and does not begin with a whole year. */
export function openDateOf(text: string): string | undefined {
  const [, first = "", , second = "", third] = DATE.exec(text) ?? [];
  return /^\d\d?$/.test(first) && /^\d/.test(second) ? `${first}/${second}/${third}` : undefined;
}

/** Returns NaN if the date does not exist in that order. */
export function dayMsOf(date: string, order: DateOrder): number {
  return order === "ymd" && !/^\d\d\/\d+\/\d\d$/.test(date) ? Number.NaN : parse(date, order).localMs;
}

/** Returns what rewrites a time of this pattern as 2026-03-01 14:30:05, or as nothing if it does not fit. */
export function formatReader(format: string): (text: string) => string {
  const names = format.match(FIELDS) ?? [];
  if (!format.includes("YY") || !format.includes("MM") || new Set(names).size < names.length)
    throw requestError(`"${format}" is not a format of times. Write it with YYYY, MM, DD, HH, mm and ss.`);
  const escaped = format.replace(/[^\p{L}\d]/gu, (sign) => `\\u{${sign.codePointAt(0)?.toString(16)}}`);
  const pattern = new RegExp(
    `^${escaped.replace(FIELDS, (name) => `(?<${name}>\\d{${name === "YYYY" ? 4 : "1,2"}})`)}$`,
    "u",
  );
  return (text) => {
    const groups = pattern.exec(text)?.groups;
    const { YY, YYYY = `20${YY}`, MM, DD = "1", HH = "0", mm = "0", ss = "0" } = groups ?? {};
    return groups ? `${YYYY}-${MM}-${DD} ${HH}:${mm.padStart(2, "0")}:${ss.padStart(2, "0")}` : "";
  };
}

export class TimeReader {
  readonly #zone: string;
  readonly #order: DateOrder;
  readonly #offsets = new Map<number, number>();

  constructor(zone: string, order: DateOrder) {
    this.#zone = zone;
    this.#order = order;
  }

  /** Returns the times that a text can mean: two in the hour that repeats, and none in the one that is skipped. */
  timesOf(text: string, line: number): readonly number[] {
    const { localMs, offsetMs } = this.#parse(text, line);
    const day = Math.floor(localMs / DAY_MS);
    if (offsetMs !== undefined || this.#offsetOn(day - 1) === this.#offsetOn(day + 2))
      return [localMs - (offsetMs ?? this.#offsetOn(day))];
    return timesOfLocal(this.#zone, localMs);
  }

  /** Takes a time that summer time skips. Returns when the clocks were changed, if it is the first such time. */
  endOfWinter(text: string, line: number): number | undefined {
    const [timeMs] = timesOfLocal(this.#zone, this.#parse(text, line).localMs - 1);
    return timeMs && timeMs + 1;
  }

  /** Returns how far the clock moves from one time to another. The second may lack its date. */
  lengthMs(from: string, to: string, line: number): number {
    const start = this.#parse(from, line);
    if (isClock(to)) {
      const ms = clockMsOf(to) - (start.localMs % DAY_MS);
      // It falls back by an hour when summer time ends, and by more at midnight.
      return ms < -2 * HOUR_MS ? ms + DAY_MS : ms;
    }
    const end = this.#parse(to, line);
    return end.localMs - (end.offsetMs ?? 0) - start.localMs + (start.offsetMs ?? 0);
  }

  skipped(text: string, line: number): Error {
    return requestError(
      `Line ${line}: ${text} does not exist in ${this.#zone}, where summer time began then. If the logger ignores summer time, name a fixed zone, such as --time-zone Etc/GMT-1 for UTC+1.`,
    );
  }

  #parse(text: string, line: number): Parsed {
    const parsed = parse(text, this.#order);
    if (parsed.localMs >= DAY_MS) return parsed;
    throw requestError(
      `Line ${line}: "${text.slice(0, 40)}" is not a time since 1970. Write it like 2026-03-01 14:30:05, remove the line, or describe the file's times with --time-format.`,
    );
  }

  #offsetOn(day: number): number {
    if (!this.#offsets.has(day)) this.#offsets.set(day, zoneOffsetMs(this.#zone, day * DAY_MS));
    return this.#offsets.get(day) as number;
  }
}

/** A row in the hour that repeats. `at` is its place among the rows of its series. */
export interface TwoTimes {
  readonly line: number;
  readonly at: number;
  readonly early: number;
  readonly late: number;
}

/**
 * Takes the earlier times of one series in the file's order, and divides a repeated hour where its clock jumps
 * back. A table of periods may have that hour only once, with the amount of both.
 */
export function chooseTimes(times: Float64Array, doubtful: readonly TwoTimes[], hasPeriods: boolean): void {
  const isBackwards = (times.at(-1) ?? 0) < (times[0] ?? 0);
  for (const night of Map.groupBy(doubtful, ({ early }) =>
    new Date(early).toISOString().slice(0, 7),
  ).values()) {
    if (isBackwards) night.reverse();
    const steps = night.map(({ early }, at) => early - (night[at - 1]?.early ?? 0));
    const isJump = steps.some((ms) => ms < 0) ? (ms: number) => ms < 0 : (ms: number) => ms === 0;
    const jumps = steps.filter(isJump).length;
    if (jumps === 1) for (const { at, late } of night.slice(steps.findIndex(isJump))) times[at] = late;
    // A table that is sorted by its local times has each of them twice in a row.
    else if (night.length % 2 === 0 && steps.every((ms, at) => (ms === 0) === (at % 2 === 1)))
      for (const { at, late } of night.filter((_, index) => index % 2 === 1)) times[at] = late;
    else if (!hasPeriods)
      throw requestError(
        `Line ${night[0]?.line}: this time occurred twice, because summer time ended, and the order of the rows does not show which is meant. Add an offset such as +02:00 to the times of that hour, or name a zone without summer time with --time-zone.`,
      );
  }
}

interface Parsed {
  /** It is NaN if the text is not a time. */
  readonly localMs: number;
  readonly offsetMs?: number | undefined;
}

function parse(text: string, order: DateOrder): Parsed {
  const found = DATE.exec(text);
  if (found === null) return parseOther(text, order);
  const [, a = "", , b = "", c = "", clock = "0:00"] = found;
  const isMonthFirst = /^\D/.test(a) || (order === "mdy" && /^\d/.test(b));
  const isYearFirst = /^\d{4}$/.test(a) || (order === "ymd" && /^\d\d$/.test(a));
  const [year = "", month = "", day] = isYearFirst ? [a, b, c] : isMonthFirst ? [c, a, b] : [c, b, a];
  const monthIndex = /^\d/.test(month) ? Number(month) - 1 : monthOf(month);
  const date = new Date(Date.UTC(Number(year) + (year.length === 2 ? 2000 : 0), monthIndex, Number(day)));
  const { ms, offsetMs } = parseClock(clock);
  return { localMs: date.getUTCMonth() === monthIndex ? date.getTime() + ms : Number.NaN, offsetMs };
}

function parseOther(text: string, order: DateOrder): Parsed {
  const [, year, month, day = 1, hours = 0, minutes = "00", seconds = "00", zone = ""] =
    COMPACT.exec(text) ?? MONTH.exec(text) ?? [];
  if (year !== undefined)
    return parse(`${year}-${month}-${day} ${hours}:${minutes}:${seconds}${zone}`, order);
  const [, whole, finer, fraction = finer ?? 0] = EPOCH.exec(text) ?? [];
  return { localMs: Number(whole) * 1000 + Math.round(Number(`0.${fraction}`) * 1000), offsetMs: 0 };
}

function parseClock(text: string): { readonly ms: number; readonly offsetMs: number | undefined } {
  const [, hours, minutes, seconds = 0, fraction = 0, half, zone, sign, offHours = 0, offMinutes = 0] =
    CLOCK.exec(text) ?? [];
  const hour = half ? (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0) : Number(hours);
  const ms = Math.round(((hour * 60 + Number(minutes)) * 60 + Number(`${seconds}.${fraction}`)) * 1000);
  const zoneMs = zone === undefined ? 0 : (ZONES.get(zone.toUpperCase()) ?? Number.NaN) * HOUR_MS;
  const isValid = ms <= DAY_MS && Number(minutes) < 60 && Number(seconds) < 60 && !Number.isNaN(zoneMs);
  const offsetMs =
    zoneMs + (sign === "-" ? -MINUTE_MS : MINUTE_MS) * (Number(offHours) * 60 + Number(offMinutes));
  return { ms: isValid ? ms : Number.NaN, offsetMs: (zone ?? sign) ? offsetMs : undefined };
}

function monthOf(word: string): number {
  return MONTHS.indexOf(word.slice(0, 3).toLowerCase());
}
