/** Decides which columns have the time of a row, and whether a row is about a period. */
import { requestError } from "../../../protocols/error.ts";
import { isTimeZone } from "../../core/time-zone.ts";
import { dateOrderOf } from "./date-order.ts";
import { HEADINGS } from "./headings.ts";
import { type ImportOptions, optionText } from "./options.ts";
import { type Column, verdictOf } from "./survey.ts";
import { formatReader, isClock, isDate, isNumericTime, rangeOf, TimeReader } from "./times.ts";

type TextOf = (cells: readonly string[]) => string;

export interface TimeColumns {
  /** All columns with times, also those that are not used. None of them has readings. */
  readonly columns: readonly Column[];
  readonly used: readonly Column[];
  /** It names the columns and the zone, for a person. */
  readonly text: string;
  readonly reader: TimeReader;
  readonly startOf: TextOf;
  /** It is present if each row is about a period. */
  readonly endOf: TextOf | undefined;
  /** The heading says that the time is the end of a period. */
  readonly isEnd: boolean;
  /** The table has periods, or the heading speaks of a start or an end. */
  readonly hasPeriods: boolean;
}

/** A date with its time of day, in one column or several. */
type Moment = readonly [Column, ...Column[]];

/** `chosen` are the columns of --time, and `times` is the survey's count. Throws REQUEST_INVALID if several times fit. */
export function timeColumnsOf(
  all: readonly Column[],
  chosen: readonly Column[],
  times: number,
  options: ImportOptions,
): TimeColumns {
  const read = options.timeFormat === undefined ? undefined : formatReader(options.timeFormat);
  const moments = read ? all.filter(({ first }) => read(first)).map((one): Moment => [one]) : momentsIn(all);
  const [first, ...rest] = chosen;
  const named = moments.filter((moment) => chosen.every((one) => moment.includes(one)));
  const [start, end] =
    first && (read || named.length === 0) ? [[first, ...rest] satisfies Moment] : pick(named);
  const zoneColumn = all.find(({ heading, filled }) => HEADINGS.zone(heading) && filled > 0);
  const headings = start.map(({ heading }) => heading).join(" + ");
  const { zone, offsetOf } = zoneOf(headings, zoneColumn, options.timeZone);
  const last = start.at(-1) as Column;
  const isRange = rangeOf(last.first) !== undefined && rangeOf(last.last) !== undefined;
  const textOf =
    (moment: Moment, side: 0 | 1): TextOf =>
    (cells) => {
      const parts = moment.map(({ at }) => cells[at] ?? "");
      if (read) return read(parts.join(" ")) || parts.join(" ");
      const range = isRange ? rangeOf(parts.at(-1) ?? "") : undefined;
      if (range) parts[parts.length - 1] = range[side];
      // The end may be on the next day, which the reader works out.
      if (side === 1 && (range || moment[0] === start[0])) return parts.at(-1) ?? "";
      return parts.length === 1 ? (parts[0] ?? "") : [dateOf(parts[0] ?? ""), ...parts.slice(1)].join(" ");
    };
  const withOffset = (text: TextOf): TextOf =>
    offsetOf ? (cells) => placed(text(cells), offsetOf(cells)) : text;
  const order =
    options.dateOrder ??
    dateOrderOf(headings, read ? [] : [start[0], ...(end ?? [])], times, options.nowMs ?? Date.now());
  const until = end ? `, until ${end.map(({ heading }) => heading).join(" + ")}` : "";
  const hasOwnZone = offsetOf !== undefined || hasZone(last.first);
  return {
    columns: [...start, ...moments.flat(), ...(zoneColumn ? [zoneColumn] : [])],
    used: [...start, ...(end ?? []), ...(zoneColumn ? [zoneColumn] : [])],
    text: `${headings || "the column without a heading"}${until}, ${hasOwnZone ? "with its own offset from UTC" : `in ${zone}`}`,
    reader: new TimeReader(zone, order),
    startOf: withOffset(textOf(start, 0)),
    endOf: end || isRange ? withOffset(textOf(end ?? start, 1)) : undefined,
    hasPeriods: end !== undefined || isRange || HEADINGS.start(last.heading) || HEADINGS.end(last.heading),
    isEnd: !end && !isRange && HEADINGS.end(last.heading),
  };
}

function momentsIn(all: readonly Column[]): Moment[] {
  const clocks = all.filter(({ first }) => isClock(rangeOf(first)?.[0] ?? first));
  const dates = all.filter(({ first }) => isDate(first));
  // The reading of a meter can look like seconds since 1970, so a heading counts for more.
  const numbers = all.filter(
    ({ first, last }) => !isDate(first) && isNumericTime(first) && isNumericTime(last),
  );
  const headed = numbers.filter(
    ({ heading }) => HEADINGS.time(heading) || HEADINGS.start(heading) || HEADINGS.end(heading),
  );
  const days = [
    ...dates,
    ...(dates.length + headed.length > 0
      ? headed
      : numbers.filter(({ heading }) => !HEADINGS.id(heading)).slice(0, 1)),
  ];
  days.sort((a, b) => a.at - b.at);
  return days.flatMap((day, index): Moment[] => {
    const isWhole = isDate(day.first)
      ? day.hasClock && [...day.texts].some((text) => dateOf(text).includes(":") || !text.includes(":"))
      : day.first.length > 8;
    const following = clocks.filter(
      ({ at }) => at > day.at && at < (days[index + 1]?.at ?? Number.POSITIVE_INFINITY),
    );
    const own = isWhole ? [] : days.length === 1 ? clocks : following;
    return own.length === 0 ? [[day]] : own.map((clock) => [day, clock]);
  });
}

/** Returns the time of a row, and the end of its period if it has one. */
function pick(moments: readonly Moment[]): readonly [start: Moment, end?: Moment | undefined] {
  const lastOf = (moment: Moment): Column => moment.at(-1) as Column;
  const narrowed = (some: readonly Moment[], test: (moment: Moment) => boolean): readonly Moment[] =>
    some.some(test) ? some.filter(test) : some;
  // InfluxDB repeats the range of its query in each row.
  let left = narrowed(moments, ([{ heading }]) => heading === "_time");
  left = narrowed(left, (moment) => moment.some(({ isVarying }) => isVarying));
  left = narrowed(
    left,
    (moment) => moment.length > 1 || moment[0].hasClock || /^\d{10}/.test(moment[0].first),
  );
  const starts = left.filter((moment) => !moment.some(({ heading }) => HEADINGS.end(heading)));
  const ends = left.filter((moment) => !starts.includes(moment));
  const isPeriod = ends.length > 0 && starts.length === ends.length;
  // A local time beside the same one in UTC says nothing new, and may be ambiguous.
  const isZoned = (moment: Moment): boolean =>
    hasZone(lastOf(moment).first) || /UTC|GMT/i.test(lastOf(moment).heading);
  const [start, ...others] = narrowed(isPeriod ? starts : left, isZoned);
  if (start === undefined)
    throw requestError("No column has times. Name it with --time, and describe its form with --time-format.");
  const rivals = (isPeriod ? starts : left).filter(
    (one) => one !== start && !isSameTime(lastOf(one), lastOf(start)),
  );
  if (rivals.length === 0) return [start, isPeriod ? narrowed(ends, isZoned)[0] : undefined];
  throw requestError(
    `Several columns have times. Choose one: ${[...new Set([start, ...others, ...rivals])].map((one) => optionText("time", lastOf(one).heading)).join(", or ")}.`,
  );
}

/** Returns whether two columns have the same times in their first and last rows, apart from a zone's offset. */
function isSameTime(one: Column, other: Column): boolean {
  const reader = new TimeReader("UTC", verdictOf([one.order, other.order])?.answer === "mdy" ? "mdy" : "dmy");
  const isZoned = [one, other].some(({ first, heading }) => hasZone(first) || /UTC|GMT/i.test(heading));
  return (["first", "last"] as const).every((row) => {
    if (one[row] === other[row]) return true;
    try {
      const apartMs = Math.abs(reader.lengthMs(one[row], other[row], 0)) + 1000;
      return isZoned && apartMs <= 14.1 * 3_600_000 && apartMs % 1_800_000 < 2000;
    } catch {
      return false;
    }
  });
}

function hasZone(text: string): boolean {
  return /^[12]\d{9}/.test(text) && !/^(199|20\d)/.test(text)
    ? true
    : /:\d\d.*?(Z|[A-Z]{2,3}T|UTC|[+-]\d\d:?(\d\d)?)$/.test(text) && !rangeOf(text);
}

/** Leaves out the midnight that some programs add to a date. */
function dateOf(text: string): string {
  return text.replace(/[ T](00?:00(:00)?|12:00(:00)? AM)$/, "").replace(/^(\d{4})(\d\d)(\d\d)$/, "$1-$2-$3");
}

function placed(text: string, offset: string): string {
  if (hasZone(text) || isClock(text) || !isDate(text)) return text;
  return `${text}${text.includes(":") ? "" : " 0:00"}${offset}`;
}

/** A heading may name the zone, as in "Time, GMT+01:00", and so may a column. */
function zoneOf(
  headings: string,
  column: Column | undefined,
  given: string,
): { zone: string; offsetOf?: TextOf } {
  const offsetIn = (text: string): string | undefined => {
    const [, sign = "+", hours, minutes, fraction = 0] =
      /^(?:UTC|GMT)? ?([+-])?(\d\d?)(?::?(\d\d)|(\.\d+))?$/i.exec(text) ?? [];
    return (
      hours && `${sign}${hours.padStart(2, "0")}:${minutes ?? String(60 * Number(fraction)).padStart(2, "0")}`
    );
  };
  if (column !== undefined && offsetIn(column.first))
    return { zone: "UTC", offsetOf: (cells) => offsetIn(cells[column.at] ?? "") ?? "?" };
  if (column !== undefined && !column.isVarying && isTimeZone(column.first)) return { zone: column.first };
  const [named] = /(?:UTC|GMT)(?: ?[+-]\d\d?:?(?:\d\d)?)?/i.exec(headings) ?? [];
  const offset = named && offsetIn(named);
  if (offset) return { zone: "UTC", offsetOf: () => offset };
  const [place = ""] = /[A-Z][a-z]+\/[A-Z]\w+/.exec(headings) ?? [];
  if (isTimeZone(place)) return { zone: place };
  return { zone: named ? "UTC" : /\bCET\/CEST\b/.test(headings) ? "Europe/Berlin" : given };
}
