/** Numbers, units, ages and sizes as people read them. */

import { typedValue } from "../../protocols/typed-value.ts";
import { unitText } from "../../protocols/unit-text.ts";
import { spacedName } from "../model/wording/labels.ts";
import { fieldText, numberIn } from "./typed-number.ts";

export { unitText };

/** A count, in the reader's number format. */
export function countText(count: number): string {
  return count.toLocaleString();
}

/** `1 device`, `2,000 devices`. */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${countText(count)} ${count === 1 ? one : many}`;
}

/** Turns start-batch and startBatch into "Start batch". */
export function wordsOf(name: string): string {
  const words = spacedName(name);
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** By digits after the point; to make one takes far longer than to use it. */
const NUMBER_FORMATS: Intl.NumberFormat[] = [];

/** Four significant digits at most, as the reader writes numbers: 21.53, 1,013, 0.0042. */
export function numberText(value: number): string {
  if (!Number.isFinite(value)) return "–";
  const size = Math.abs(value);
  const digits = size >= 1000 ? 0 : size >= 100 ? 1 : size >= 10 ? 2 : 3;
  const maximumFractionDigits = size !== 0 && size < 0.1 ? 5 : digits;
  NUMBER_FORMATS[maximumFractionDigits] ??= new Intl.NumberFormat(undefined, { maximumFractionDigits });
  return NUMBER_FORMATS[maximumFractionDigits].format(value);
}

const THOUSANDTHS = new Intl.NumberFormat(undefined, { minimumFractionDigits: 3 });
/** A hydrometer gives a fourth decimal. */
const GRAVITY = new Intl.NumberFormat(undefined, { minimumFractionDigits: 3, maximumFractionDigits: 4 });

/** A ratio near 1, such as a specific gravity, is read in thousandths: 1.050. A bare 1 may be a count. */
function isRatio(value: number, unit: string): boolean {
  return value > 0.9 && value < 1.2 && (unit === "" ? value !== 1 : /^\{?sg\}?$/i.test(unit));
}

export function valueText(value: number | undefined, unit: string): string {
  if (value === undefined) return "–";
  const shown = unitText(unit);
  const ratio = shown === "" ? THOUSANDTHS : GRAVITY;
  const number = isRatio(value, shown) ? ratio.format(value) : numberText(value);
  return shown === "" ? number : `${number} ${shown}`;
}

/** `now`, `12 s`, `4 min`, `3 h`, `9 d`. */
export function ageText(ageMs: number): string {
  if (!Number.isFinite(ageMs)) return "never";
  const seconds = Math.floor(Math.max(0, ageMs) / 1000);
  if (seconds < 2) return "now";
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86_400)} d`;
}

export function agoText(ageMs: number): string {
  const age = ageText(ageMs);
  return age === "now" || age === "never" ? age : `${age} ago`;
}

/** `2026-03-01 14:02:09`, in the reader's time zone. */
export function dateTimeText(ms: number): string {
  return new Date(ms).toLocaleString("sv-SE");
}

/** `14:02`, and with the day where that is not today; in the reader's time zone. */
export function timeText(ms: number, nowMs: number): string {
  const [day, time = ""] = dateTimeText(ms).split(" ");
  const today = new Date(nowMs).toLocaleDateString("sv-SE");
  return day === today ? time.slice(0, 5) : `${day} ${time.slice(0, 5)}`;
}

export function bytesText(bytes: number): string {
  if (!(bytes >= 1000)) return `${Math.round(bytes)} B`;
  if (bytes < 1e6) return `${numberText(bytes / 1e3)} kB`;
  return bytes < 1e9 ? `${numberText(bytes / 1e6)} MB` : `${numberText(bytes / 1e9)} GB`;
}

/** `true`, `27.5`, `auto`: what is typed becomes the value it looks like. Empty is none. */
export function parseValue(text: string): boolean | number | string | undefined {
  const trimmed = text.trim();
  const number = numberIn(trimmed);
  // Where the page prints 22,5, that is a number and no text.
  if (typeof number === "number" && fieldText(number) === trimmed) return number;
  return trimmed === "" ? undefined : typedValue(trimmed);
}

/** The same for a key of a shadow: where the device reports a text, `007` stays one. */
export function parseDesired(text: string, reported: unknown): boolean | number | string | undefined {
  const number = numberIn(text);
  const value = typeof reported === "number" && typeof number === "number" ? number : parseValue(text);
  return typeof reported !== "string" || typeof value === "string" ? value : text.trim() || undefined;
}

/** `seconds=5 zone="north bed"`; a part without `=` is wrong and given back. */
export function parseArguments(
  text: string,
): { readonly args: Record<string, boolean | number | string> } | { readonly wrong: string } {
  const args: Record<string, boolean | number | string> = {};
  for (const part of text.match(/[^\s=]+="(?:[^"\\]|\\.)*"(?!\S)|\S+/g) ?? []) {
    const at = part.indexOf("=");
    // In quotes, a backslash escapes only a quote and itself.
    const quoted = /^"(.*)"$/.exec(part.slice(at + 1))?.[1]?.replace(/\\(["\\])/g, "$1");
    const value = at > 0 ? (quoted ?? parseValue(part.slice(at + 1))) : undefined;
    if (value === undefined) return { wrong: part };
    args[part.slice(0, at)] = value;
  }
  return { args };
}
