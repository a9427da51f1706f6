/** Reads the times of a CSV file. What could mean two times is an error, unless other rows decide it. */

import { requestError } from "../../../protocols/error.ts";
import { timesOfLocal, zoneOffsetMs } from "../../core/time-zone.ts";

const DAY_MS = 86_400_000;
const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const DATE =
  /^(\d{1,4}|[a-z]{3,9})([-./ ]) ?(\d{1,2}|[a-z]{3,9})[-./, ] ?(\d{1,4})\.?(?:(?:T|,?\s+)(\S.*))?$/i;
const CLOCK =
  /^(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?\s?([ap]m)?\s?(Z|UTC|GMT)?(?:([+-])(\d\d):?(\d\d)?)?$/i;
/** Seconds or milliseconds since 1970, from 2001 on. */
const EPOCH = /^[12]\d{9}(\d{3}|[.,]\d+)?$/;

export type DateOrder = "dmy" | "mdy";

export interface TimeCell {
  readonly line: number;
  readonly text: string;
}

export const isDate = (text: string): boolean => DATE.test(text) && /\d{4}|^\w+\W\w+\W\d\d\b/.test(text);
export const isEpoch = (text: string): boolean => EPOCH.test(text);
export const isClock = (text: string): boolean => CLOCK.test(text);

/** Returns the times that each cell can mean: two in the hour that repeats when summer time ends. */
export function readTimes(
  cells: readonly TimeCell[],
  zone: string,
  given?: DateOrder,
): (readonly number[])[] {
  const order = given ?? orderOf(cells);
  const offsets = new Map<number, number>();
  const offsetOn = (day: number): number => {
    if (!offsets.has(day)) offsets.set(day, zoneOffsetMs(zone, day * DAY_MS));
    return offsets.get(day) as number;
  };
  return cells.map(({ line, text }) => {
    if (isEpoch(text))
      return [Math.round(Number(text.replace(",", ".")) * (/^\d{13}$/.test(text) ? 1 : 1000))];
    const { localMs, offsetMs } = parse(text, order);
    if (!(localMs >= DAY_MS))
      throw requestError(
        `Line ${line}: "${text.slice(0, 40)}" is not a time since 1970. Write it like 2026-03-01 14:30:05, or remove the line.`,
      );
    const day = Math.floor(localMs / DAY_MS);
    if (offsetMs !== undefined || offsetOn(day - 1) === offsetOn(day + 2))
      return [localMs - (offsetMs ?? offsetOn(day))];
    const times = timesOfLocal(zone, localMs);
    if (times.length > 0) return times;
    throw requestError(
      `Line ${line}: ${text} does not exist in ${zone}, where summer time began then. If the logger ignores summer time, name a fixed zone, such as --time-zone Etc/GMT-1 for UTC+1.`,
    );
  });
}

/** Takes one series in the file's order, and divides a repeated hour where its clock jumps back. */
export function chooseTimes(
  rows: readonly { readonly line: number; readonly times: readonly number[] }[],
): number[] {
  const chosen = rows.map(({ times }) => times[0] as number);
  const direction = (chosen.at(-1) ?? 0) < (chosen[0] ?? 0) ? -1 : 1;
  const doubtful = rows.flatMap(({ line, times: [early = 0, late] }, at) =>
    late === undefined ? [] : { line, at, early, late },
  );
  for (const night of Map.groupBy(doubtful, ({ early }) =>
    new Date(early).toISOString().slice(0, 7),
  ).values()) {
    if (direction < 0) night.reverse();
    const steps = night.map(({ early }, at) => early - (night[at - 1]?.early ?? 0));
    const isJump = steps.some((ms) => ms < 0) ? (ms: number) => ms < 0 : (ms: number) => ms === 0;
    if (steps.filter(isJump).length !== 1)
      throw requestError(
        `Line ${night[0]?.line}: this time occurred twice, because summer time ended, and the order of the rows does not show which is meant. Add an offset such as +02:00 to the times of that hour, or name a zone without summer time with --time-zone.`,
      );
    for (const { at, late } of night.slice(steps.findIndex(isJump))) chosen[at] = late;
  }
  return chosen;
}

function orderOf(cells: readonly TimeCell[]): DateOrder {
  let doubtful: TimeCell | undefined;
  for (const cell of cells) {
    const [, first = "", mark, second] = DATE.exec(cell.text) ?? [];
    if (first.length > 2 || !(Number(second) > 0)) continue;
    if (Number(first) > 12 || mark === ".") return "dmy";
    if (Number(second) > 12) return "mdy";
    if (Number(first) !== Number(second)) doubtful ??= cell;
  }
  if (doubtful === undefined) return "dmy";
  throw requestError(
    `Line ${doubtful.line}: "${doubtful.text}" may begin with the day or with the month. Add --date-order dmy or --date-order mdy.`,
  );
}

/** The local time is NaN if the text is not a time. */
function parse(text: string, order: DateOrder): { readonly localMs: number; readonly offsetMs?: number } {
  const [, a = "", , b = "", c = "", clock = "0:00"] = DATE.exec(text) ?? [];
  const isMonthFirst = /^\D/.test(a) || (order === "mdy" && /^\d/.test(b));
  const [year = "", month = "", day] = /^\d{4}$/.test(a) ? [a, b, c] : isMonthFirst ? [c, a, b] : [c, b, a];
  const monthIndex = /^\d/.test(month) ? Number(month) - 1 : MONTHS.indexOf(month.slice(0, 3).toLowerCase());
  const date = new Date(Date.UTC(Number(year) + (year.length === 2 ? 2000 : 0), monthIndex, Number(day)));
  const [, hours, minutes, seconds = 0, fraction = 0, half, utc, sign, offHours = 0, offMinutes = 0] =
    CLOCK.exec(clock) ?? [];
  const hour = half ? (Number(hours) % 12) + (/p/i.test(half) ? 12 : 0) : Number(hours);
  const ms = Math.round(((hour * 60 + Number(minutes)) * 60 + Number(`${seconds}.${fraction}`)) * 1000);
  const isValid =
    date.getUTCMonth() === monthIndex && ms <= DAY_MS && Number(minutes) < 60 && Number(seconds) < 60;
  const offsetMs = (sign === "-" ? -60_000 : 60_000) * (Number(offHours) * 60 + Number(offMinutes));
  return { localMs: isValid ? date.getTime() + ms : Number.NaN, ...((utc ?? sign) && { offsetMs }) };
}
