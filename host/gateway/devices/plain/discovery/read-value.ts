/** Takes one value of a discovered entity from the text that its template has produced. */

import { HAZARD_CLASSES } from "../../../../model/value-words.ts";
import { fieldsOf, type Json, numberOf, readPayload } from "../payload.ts";
import { payloadTimeOf } from "../payload-time.ts";
import type { Said } from "../said.ts";
import { type EntityValue, wordOf } from "./entity-keys.ts";

/** Templates produce these when they have no value. */
const NOTHING = /^(?:None|none|null|unknown|unavailable|nan)?$/;
const NOTHING_VERBATIM = /^(?:None|nan)?$/;

interface Naming {
  readonly field: string;
  readonly name: string;
  /** The place in the payload, as far as the template shows it. */
  readonly path: string;
}

export function readValue(
  said: Said,
  value: EntityValue,
  rendered: string,
  { field, name, path }: Naming,
): void {
  const { sort, key, words, meaning = {}, command, accepts, pick = String } = value;
  const inner: Json | undefined =
    key === undefined
      ? pick(rendered.trim())
      : fieldsOf(readPayload(new TextEncoder().encode(rendered)))[key];
  if (inner === undefined) return;
  const text = String(inner).trim();
  const listed = words?.get(wordOf(text));
  if (listed === undefined && value.isOnlyListed) return;
  // A thermostat's preset may be "none".
  const isNothing =
    (value.isVerbatim ? NOTHING_VERBATIM : NOTHING).test(text) && !accepts?.choices?.includes(text);
  if (listed === undefined && isNothing && !(sort === "text" && text === ""))
    return said.ignore(path, `The message holds no value for "${name}".`);
  const { class: named, unit } = meaning;
  const naming = { name, path, ...(value.naming === undefined && { label: name }) };
  const about = { ...naming, ...(named && { class: named }) };
  const expiry = value.expiresMs && { expiresMs: value.expiresMs };
  const stating = {
    ...about,
    ...expiry,
    isSettable: command !== undefined,
    accepts,
    isFormer: value.isFormer,
    ...value.worded,
    ...(unit && { unit }),
  };
  const unusable = (wanted: string): void =>
    said.ignore(path, `"${name}" must be ${wanted}, but it is "${text.slice(0, 40)}".`);
  switch (sort) {
    case "event":
      return said.event(field, listed ?? text, about);
    case "number":
    case "sensor":
      // Digits with a leading zero, or too many for a number, are a serial number or a code.
      // ESPHome's stay metrics, as in earlier versions, because rules on an hour such as 09 depend on that.
      if (sort === "sensor" && !value.isVerbatim && /^(?:0\d+|\d{16,})$/.test(text))
        return said.text(field, text, { ...stating, kind: "text" });
      if (said.measure(field, text, { ...meaning, ...naming, ...expiry })) return;
      return sort === "number" ? unusable("a number") : said.text(field, text, { ...stating, kind: "text" });
    case "setting": {
      const number = numberOf(text);
      return number === undefined ? unusable("a number") : said.exactly(field, number, stating);
    }
    case "time": {
      const time = payloadTimeOf(text);
      return time === undefined ? unusable("a time in ISO 8601") : said.exactly(field, time.ms, stating);
    }
    case "boolean":
      // Any other word may be an alarm. Radio codes and JSON are for the topic's other entities.
      if (HAZARD_CLASSES.includes(meaning.class) && words?.has(wordOf("ON")) && !text.startsWith("{"))
        return said.exactly(field, listed ?? text, stating);
      return listed === undefined
        ? unusable([...(words?.keys() ?? [])].join(" or "))
        : said.exactly(field, listed, stating);
    default:
      return said.exactly(field, listed ?? text, { ...stating, kind: sort === "text" ? "text" : "state" });
  }
}

/** Returns the first place in `value_json` that a template names, such as `a.b` for `value_json.a['b']`. */
export function pathOf({ template = "", key = "" }: EntityValue): string {
  const start = /value_json(?=\.\w+\b(?!\()|\[)/.exec(template);
  const steps = start === null ? "" : template.slice(start.index + start[0].length);
  const keys = [...steps.matchAll(/\.(\w+)(?![\w(])|\[\s*(?:'([^']*)'|"([^"]*)"|(\d+))\s*\]/gy)].map(
    ([, ...forms]) => forms.find((form) => form !== undefined),
  );
  return keys.join(".") || key;
}
