/** What a user can say about a file. Each option decides something that the file may leave open. */
import type { DecimalMark } from "../../tables/numbers.ts";

export type DateOrder = "dmy" | "mdy" | "ymd";
/** The time of an amount is the start of its period, or with `amounts-until` its end. */
export type ValueKind = "readings" | "amounts" | "amounts-until";

export interface ImportOptions {
  readonly timeZone: string;
  /** The file's name, for messages. */
  readonly file?: string;
  /** An order of dates that puts the rows after this time does not fit. The default is the present. */
  readonly nowMs?: number;
  readonly device?: string;
  /** Each is a heading or the name of a series, with or without =METRIC. */
  readonly column?: readonly string[];
  /** The headings of the columns that together have the time. */
  readonly time?: readonly string[];
  /** A pattern such as DDMMYYYY HHmm. */
  readonly timeFormat?: string;
  readonly series?: readonly string[];
  readonly ignore?: readonly string[];
  /** Each is HEADING=TEXT. */
  readonly where?: readonly string[];
  /** Each is a unit, or NAME=UNIT. */
  readonly unit?: readonly string[];
  readonly missing?: readonly string[];
  /** Numbers that are real readings, although they look like a mark of failure. */
  readonly keep?: readonly string[];
  readonly values?: ValueKind;
  /** The headings of a file that has none, with commas between them. */
  readonly header?: string;
  readonly sheet?: string;
  /** Each repetition of the header begins a new part. The first has the number 1. */
  readonly part?: string;
  /** Which value counts where a series has several for one time. */
  readonly duplicates?: "first" | "last" | "largest";
  readonly dateOrder?: DateOrder;
  readonly decimal?: DecimalMark;
  readonly encoding?: string;
}

export function isSameName(one: string, other: string): boolean {
  return one.trim().toLowerCase() === other.trim().toLowerCase();
}

/** Returns an option as it must be typed in a shell. */
export function optionText(option: string, value: string): string {
  return `--${option} ${/^[\p{L}\w.=/-]+$/u.test(value) ? value : JSON.stringify(value)}`;
}

/** Lists some of many names. */
export function listText(names: Iterable<string>, countMax = 12): string {
  const all = [...names].map((name) => name.slice(0, 60));
  return (
    all.slice(0, countMax).join(", ") + (all.length > countMax ? ` and ${all.length - countMax} more` : "")
  );
}
