/**
 * Turns what people type into what the schema asks for, such as `5m` into 300. It changes only values that
 * the schema would refuse.
 */

import { secondsOf } from "../core/durations.ts";
import { wordOfClock } from "../gateway/control/expressions/functions.ts";
import { parseWithNegations } from "../io/yaml/negations.ts";
import type { Path } from "../io/yaml/path.ts";
import { rounded, ucumOf } from "../model/units.ts";
import { isSection } from "./overrides.ts";

interface Schema {
  readonly type?: string;
  readonly pattern?: string;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

const KEY_SECONDS = new Map(
  Object.entries({ Ms: 0.001, Seconds: 1, Minutes: 60, Hours: 3600, Days: 86_400 }),
);
const RULE_SECTIONS: readonly unknown[] = ["alerts", "computed", "automations", "variables"];

/** Returns the seconds of the unit in which a key such as `everyMinutes` counts. */
export function secondsOfKey(key: unknown): number | undefined {
  return KEY_SECONDS.get(/[A-Z][a-z]+$/.exec(String(key))?.[0] ?? "");
}

/** Reads one value in YAML, as it is typed on a command line. */
export function parseValue(text: string): unknown {
  const document = parseWithNegations(text, { logLevel: "error" });
  // The parser would guess the rest of a list or section that is cut off.
  if (/^\s*[[{]/.test(text) && document.errors.length > 0) throw document.errors[0];
  return document.toJS();
}

export function withTypedForms(root: object | undefined, value: unknown, path: Path = []): unknown {
  const schema: Schema = root ?? {};
  const { properties, items } = schema;
  if (typeof value === "string") return typedString(schema, value, path);
  if (items && Array.isArray(value)) return value.map((one, at) => withTypedForms(items, one, [...path, at]));
  if (path[0] === "reports" && path.at(-1) === "metric" && isListOfNames(value)) return value.join(",");
  if (!properties || !isSection(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key, withTypedForms(properties[key], one, [...path, key])]),
  );
}

function isListOfNames(value: unknown): value is string[] {
  return Array.isArray(value) && value.length > 0 && value.every((one) => typeof one === "string");
}

function typedString(schema: Schema, text: string, path: Path): unknown {
  const { type, pattern = "", items } = schema;
  if (type === "number" || type === "integer") {
    const count = rounded(secondsOf(text) / (secondsOfKey(path.at(-1)) ?? Number.NaN));
    return count >= 0 && (type === "number" || Number.isInteger(count)) ? count : text;
  }
  if (path.at(-1) === "unit" && !new RegExp(pattern).test(text))
    return text
      .split("/")
      .map(ucumOf)
      .join("/")
      .normalize("NFKC")
      .replace("μ", "u")
      .replace("Ω", "Ohm")
      .replace("°", "deg");
  if (!RULE_SECTIONS.includes(path[0])) return text;
  if (items?.type === "string") return withTypedForms(schema, items.enum ? text.split(/, */) : [text], path);
  if (type === "boolean" && /^(on|yes|off|no)$/i.test(text)) return /^(on|yes)$/i.test(text);
  const word = schema.enum?.includes("mon") ? wordOfClock("weekday", text) : text.toLowerCase();
  return schema.enum?.includes(word) ? word : text;
}
