/** The functions that an expression can call. docs/reference/expressions.md describes them. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { comparableOf } from "../../../model/value-words.ts";
import { hoursIn, TIME_OF_DAY } from "./quantities.ts";

/** The id of the virtual device whose values `site.NAME` reads. */
export const SITE_DEVICE = "computed";
export const WINDOW_DAYS_MAX = 31;
/** This leaves half of a notice for the words around the labels. */
const LABELS_CHARS_MAX = 200;

export const OPERATORS = new Map<string, (a: number, b: number) => number | boolean>([
  ["+", (a, b) => a + b],
  ["-", (a, b) => a - b],
  ["*", (a, b) => a * b],
  ["/", (a, b) => a / b],
  ["//", (a, b) => Math.floor(a / b)],
  ["%", (a, b) => a % b],
  ["<", (a, b) => a < b],
  ["<=", (a, b) => a <= b],
  [">", (a, b) => a > b],
  [">=", (a, b) => a >= b],
]);

export const MATH: ReadonlyMap<string, (...numbers: number[]) => number> = new Map(
  Object.entries({
    abs: Math.abs,
    ceil: Math.ceil,
    clamp: (value: number, low: number, high: number) => Math.min(Math.max(value, low), high),
    dewPoint,
    exp: Math.exp,
    floor: Math.floor,
    ln: Math.log,
    max: Math.max,
    min: Math.min,
    pow: Math.pow,
    round: (value: number, digits = 0) => Math.round(value * 10 ** digits) / 10 ** digits,
    sqrt: Math.sqrt,
  }),
);

export const AGGREGATES = ["sum", "mean", "min", "max", "any", "all", "count", "labels"] as const;
/** These aggregates take a condition, which they apply to each member. */
export const TESTING_AGGREGATES: readonly Aggregate[] = ["any", "all", "count", "labels"];
export type Aggregate = (typeof AGGREGATES)[number];
export const WINDOWS = ["movingMean", "movingMin", "movingMax", "change"] as const;
export type WindowKind = (typeof WINDOWS)[number];
/** The units of the functions that read the host and no device. */
export const CLOCK_UNITS = {
  hour: TIME_OF_DAY,
  time: TIME_OF_DAY,
  weekday: "",
  day: "",
  month: "",
  date: "",
  now: "s",
  sunrise: TIME_OF_DAY,
  sunset: TIME_OF_DAY,
  sunElevation: "deg",
  second: "",
  random: "",
};
export type ClockKind = keyof typeof CLOCK_UNITS;
export const CLOCKS = Object.keys(CLOCK_UNITS) as readonly ClockKind[];
export const STRING_TESTS = new Map<string, (text: string, part: string) => boolean>([
  ["contains", (text, part) => text.includes(part)],
  ["startsWith", (text, part) => text.startsWith(part)],
  ["endsWith", (text, part) => text.endsWith(part)],
]);
export const FUNCTIONS = [
  ...new Set([...MATH.keys(), ...AGGREGATES, ...WINDOWS, ...CLOCKS]),
  ..."since online label known value state device tag inside around".split(" "),
];
/** What to write for the functions that people know from other languages. */
export const FOREIGN_FUNCTIONS = new Map(
  Object.entries({
    "avg average": 'write mean(tag("room").temperature) or movingMean(temperature, 10m)',
    "states state_attr": 'write device("ID").NAME',
    is_state: 'write device("ID").NAME == "on"',
    "float double Number": "leave it out, because a string that spells a number counts as one",
    int: "write floor(x) or round(x)",
    "if IF iif": "write test ? a : b",
    "log log10": "write ln(x), or ln(x) / ln(10)",
    "has has_value defined": "write known(x)",
    minute: "write hour() >= 07:30",
  }).flatMap(([names, remedy]) => names.split(" ").map((name) => [name, remedy] as const)),
);

const DAYS = "sunday monday tuesday wednesday thursday friday saturday".split(" ");
const MONTHS = "january february march april may june july august september october november december".split(
  " ",
);

/** Returns what weekday() or month() gives for a word such as "Saturday" or "dec". */
export function wordOfClock(clock: ClockKind, typed: unknown): Value | undefined {
  if (typeof typed !== "string" || typed.length < 3) return undefined;
  const matches = (name: string): boolean => name.startsWith(typed.toLowerCase());
  if (clock === "weekday") return DAYS.find(matches)?.slice(0, 3);
  return (clock === "month" && MONTHS.findIndex(matches) + 1) || undefined;
}

/** Returns NaN for what is unknown or no number. True is 1, false is 0, and "06:30" is 6.5. */
export function numberOf(value: Value | null | undefined): number {
  if (typeof value !== "string") return Number(value ?? Number.NaN);
  const number = comparableOf(value);
  return typeof number === "number" ? number : hoursIn(number);
}

/** NaN stands for an unknown value, both in `numbers` and in the result. */
export function aggregate(kind: Exclude<Aggregate, "labels">, numbers: readonly number[]): number | boolean {
  if (kind === "any" && numbers.some(Boolean)) return true;
  if (kind === "all" && numbers.includes(0)) return false;
  if (numbers.length === 0 || numbers.includes(Number.NaN)) return Number.NaN;
  if (kind === "any" || kind === "all") return kind === "all";
  if (kind === "count") return numbers.filter(Boolean).length;
  if (kind === "min" || kind === "max") return numbers.reduce((a, b) => Math[kind](a, b));
  return numbers.reduce((a, b) => a + b) / (kind === "mean" ? numbers.length : 1);
}

/** Sorts and joins labels, and counts those that do not fit. */
export function joinLabels(labels: readonly string[]): string {
  const [first = "", ...others] = labels.toSorted();
  let text = first;
  for (const [at, label] of others.entries()) {
    const longer = `${text}, ${label}`;
    if (longer.length > LABELS_CHARS_MAX) return `${text} and ${others.length - at} more`;
    text = longer;
  }
  return text;
}

/** `draw` is from 0 to below 1. Whole limits give a whole number, which can be either of them. */
export function randomBetween(one: number, other: number, draw: number): number {
  const span = Math.abs(other - one);
  const isWhole = Number.isInteger(one) && Number.isInteger(other);
  return Math.min(one, other) + (isWhole ? Math.floor(draw * (span + 1)) : draw * span);
}

/** The Magnus formula over water. */
function dewPoint(celsius: number, humidityPercent: number): number {
  const gamma = Math.log(humidityPercent / 100) + (17.62 * celsius) / (243.12 + celsius);
  return (243.12 * gamma) / (17.62 - gamma);
}
