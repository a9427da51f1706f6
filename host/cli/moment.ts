/** Points in time as people type them, in the machine's zone. */
import { InvalidArgumentError } from "commander";

const WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** ISO 8601 alone: 01.03. and 03/01 are read differently in different countries. */
export function moment(text: string): number {
  const timeMs = isoMs(text);
  if (Number.isNaN(timeMs)) throw new InvalidArgumentError("must be a time such as 2027-03-01T08:00.");
  return timeMs;
}

/** Also `3d`, `yesterday`, `last tuesday 14:00`. A day without a time means its end. */
export function pastMoment(text: string, nowMs: number = Date.now()): number {
  const words = text
    .trim()
    .toLowerCase()
    .replace(/^last | ago$/, "");
  if (words === "now") return nowMs;
  const [, count, unit = ""] = /^(\d+)([smhd])$/.exec(words) ?? [];
  if (count !== undefined) return nowMs - Number(count) * (UNIT_MS[unit] ?? 0);
  const [, day = "", hours, minutes] = /^([a-z]+)(?: ([01]?\d|2[0-3]):([0-5]\d))?$/.exec(words) ?? [];
  const date = new Date(nowMs);
  const back = WEEKDAYS.includes(day)
    ? ((date.getDay() - WEEKDAYS.indexOf(day) + 6) % 7) + 1
    : ["today", "yesterday"].indexOf(day);
  date.setDate(date.getDate() - back);
  if (back >= 0)
    return hours === undefined
      ? date.setHours(23, 59, 59, 999)
      : date.setHours(Number(hours), Number(minutes), 0, 0);
  const timeMs = isoMs(words.length === 10 ? `${words}T23:59:59.999` : words);
  if (Number.isNaN(timeMs))
    throw new InvalidArgumentError('must be a time such as 2027-03-01T08:00, 3d or "last tuesday 14:00".');
  return timeMs;
}

/** Date.parse() makes March of 30 February. */
function isoMs(text: string): number {
  const [, day = ""] = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d/i.exec(text) ?? [];
  return new Date(day).toJSON()?.startsWith(day)
    ? Date.parse(text.toUpperCase().replace(" ", "T"))
    : Number.NaN;
}
