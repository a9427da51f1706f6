/**
 * Rules: a topic with names in it, and what stands at which place of the payload. The built-in families and
 * the rules of tardigrade.yaml are the same kind of data.
 *
 *   topic  tele/{device}/SENSOR       fields  ENERGY.Power        -> metric power, W
 *   topic  stat/{device}/RESULT               *.Temperature       -> metric {1}-temperature, Cel
 *                                             POWER*              -> state power{1}
 *   control  power{1} -> publish ON or OFF on cmnd/{device}/POWER{1}
 *
 * `{device}` names the device, other names in braces capture a level of the topic, `*` in a path captures
 * within one key or a place in a list, counted from 0. What was captured is put where `{name}` or `{1}`
 * stands, lower case, with what is no letter or digit as a hyphen.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { type Decoded, type Decoder, type Publish, slugOf } from "./decoder.ts";
import type { Json } from "./payload.ts";
import { payloadOf } from "./reading.ts";
import { Said, stateOf } from "./said.ts";
import { type Captured, escaped, filterOf, topicPattern } from "./topic-pattern.ts";

/** Values looked at in one payload, and how deep they may stand. */
export const LEAVES_MAX = 512;
const DEPTH_MAX = 5;

export interface Field {
  /** Path in a JSON payload, keys joined by dots; absent: the payload itself, or what is at no other path. */
  readonly path?: string;
  /** A reading of this name where it is a number; else a state. With both, what is no number is the state. */
  readonly metric?: string;
  readonly unit?: string;
  readonly scale?: number;
  readonly state?: string;
  /** A text that tells the firmware's version. */
  readonly version?: true;
  /** When it was measured: ISO 8601, or seconds or milliseconds since 1970. */
  readonly time?: true;
}

export interface Rule {
  /** First part of the device's id, shown as its app. */
  readonly family: string;
  readonly topic: string;
  /** The device's name must begin so: where topics alone do not tell. */
  readonly startsWith?: string;
  /** Names that are no devices, such as `bridge`. */
  readonly except?: readonly string[];
  readonly fields?: readonly Field[];
  /** The payload, or its `state`, says whether the device is there. */
  readonly presence?: { readonly online: Words; readonly offline: Words };
}

/** One word, or all that mean the same; upper or lower case. */
export type Words = string | readonly string[];

export interface Control {
  readonly family: string;
  /** With `{1}` for what varies, as in a field's state. */
  readonly state: string;
  readonly topic: string;
  /** For true and false; else `payload` with `{value}`. */
  readonly on?: string;
  readonly off?: string;
  readonly payload?: string;
}

export interface RuleSet {
  readonly rules: readonly Rule[];
  readonly controls: readonly Control[];
}

export function ruleDecoder({ rules, controls }: RuleSet): Decoder {
  const compiled = rules.map((rule) => ({ rule, match: topicPattern(rule.topic), fields: fieldsOf(rule) }));
  return {
    filters: [...new Set(rules.map(({ topic }) => filterOf(topic)))],
    decode: (topic, payload) => {
      let found: Decoded | undefined;
      for (const { rule, match, fields } of compiled) {
        const captured = match(topic);
        if (captured === undefined) continue;
        const decoded = apply({ rule, fields, controls }, captured, payload);
        if (decoded !== undefined) found = found === undefined ? decoded : merged(found, decoded);
      }
      return found;
    },
    encode: (name, state, value) => {
      for (const control of controls) {
        const varies = new RegExp(`^${escaped(control.state).replace("\\{1\\}", "(.*)")}$`).exec(state);
        if (varies === null) continue;
        const publish = publishOf(control, { device: name, "1": varies[1] ?? "" }, value);
        if (publish !== undefined) return publish;
      }
      return undefined;
    },
  };
}

function publishOf(control: Control, names: Captured, value: Value): Publish | undefined {
  const topic = filled(control.topic, names, (text) => text);
  if (control.payload !== undefined && typeof value !== "boolean") {
    return { topic, payload: control.payload.replace("{value}", () => JSON.stringify(value)) };
  }
  const word = value === true ? control.on : value === false ? control.off : undefined;
  return word === undefined ? undefined : { topic, payload: word };
}

interface CompiledField extends Field {
  readonly match: RegExp | undefined;
}

function fieldsOf(rule: Rule): readonly CompiledField[] {
  return (rule.fields ?? []).map((field) => ({
    ...field,
    match:
      field.path === undefined
        ? undefined
        : new RegExp(`^${field.path.split("*").map(escaped).join("([^.]*)")}$`),
  }));
}

function apply(
  {
    rule,
    fields,
    controls,
  }: {
    readonly rule: Rule;
    readonly fields: readonly CompiledField[];
    readonly controls: readonly Control[];
  },
  captured: Captured,
  payload: Uint8Array,
): Decoded | undefined {
  const { device: name = "" } = captured;
  if (rule.except?.includes(name) === true) return undefined;
  if (rule.startsWith !== undefined && !name.startsWith(rule.startsWith)) return undefined;
  const value = payloadOf(payload);
  const said = new Said(rule.family, name);
  if (rule.presence !== undefined) {
    const leaf = leavesOf(value).leaves;
    const word = String(leaf.get("") ?? leaf.get("state") ?? "").toLowerCase();
    const says = (words: Words): boolean => [words].flat().some((it) => it.toLowerCase() === word);
    const isOnline = says(rule.presence.online);
    if (!isOnline && !says(rule.presence.offline)) return undefined;
    said.presence(isOnline ? "online" : "offline", { online: "online", offline: "offline" });
    return said.decoded();
  }
  const { leaves, unread } = leavesOf(value);
  for (const [path, leaf] of leaves) {
    const found = fieldFor(fields, path);
    if (found === undefined) continue;
    const { field } = found;
    const names = { ...captured, "1": found.captured };
    if (field.time) said.time(leaf);
    else if (field.version) said.version(String(leaf));
    else if (
      field.metric === undefined ||
      !said.measure(filled(field.metric, names, slugOf), leaf, field.unit, field.scale)
    ) {
      if (field.state !== undefined) stated(said, filled(field.state, names, slugOf), { leaf, controls });
    }
  }
  const { controls: _, ...decoded } = said.decoded() ?? { controls: {} };
  return "device" in decoded ? { ...decoded, ...(unread > 0 ? { unread } : {}) } : undefined;
}

/** A word that a control of the state publishes for on is on, `1` too; another number stays one. */
function stated(
  said: Said,
  name: string,
  { leaf, controls }: { readonly leaf: Value; readonly controls: readonly Control[] },
): void {
  const control = controls.find(({ state }) =>
    new RegExp(`^${escaped(state).replace("\\{1\\}", ".*")}$`).test(name),
  );
  const word = String(leaf);
  said.state(name, word === control?.on ? true : word === control?.off ? false : stateOf(leaf));
}

function fieldFor(
  fields: readonly CompiledField[],
  path: string,
): { readonly field: CompiledField; readonly captured: string } | undefined {
  for (const field of fields) {
    if (field.match === undefined) {
      if (path === "") return { field, captured: "" };
      continue;
    }
    const match = field.match.exec(path);
    if (match !== null) return { field, captured: match[1] ?? "" };
  }
  return undefined;
}

/** Scalars by their path; the path of a payload that is one is empty. */
function leavesOf(payload: Json): Leaves {
  const found = { leaves: new Map<string, Value>(), unread: 0 };
  collect(payload, "", DEPTH_MAX, found);
  return found;
}

interface Leaves {
  readonly leaves: Map<string, Value>;
  /** How many were beyond LEAVES_MAX. */
  unread: number;
}

function collect(value: Json, path: string, depth: number, into: Leaves): void {
  if (value === null) return;
  if (typeof value !== "object") {
    if (into.leaves.size < LEAVES_MAX) into.leaves.set(path, value);
    else into.unread += 1;
  } else if (depth > 0) {
    for (const [key, inner] of Object.entries(value) as [string, Json][])
      collect(inner, path === "" ? key : `${path}.${key}`, depth - 1, into);
  }
}

function merged(a: Decoded, b: Decoded): Decoded {
  return { ...a, ...b, readings: [...a.readings, ...b.readings], states: { ...a.states, ...b.states } };
}

function filled(template: string, names: Captured, put: (text: string) => string): string {
  return template.replace(/\{([a-z]+|1)\}/g, (_, name: string) => put(names[name] ?? ""));
}
