/**
 * The rules of tardigrade.yaml. A rule has a topic with names in it, and says what each place in the payload
 * holds.
 *
 *   topic  tele/{device}/SENSOR       fields  ENERGY.Power        -> metric power, W
 *   topic  stat/{device}/RESULT               *.Temperature       -> metric {1}-temperature, Cel
 *                                             POWER*              -> state power{1}
 *   control  power{1} -> publish ON or OFF on cmnd/{device}/POWER{1}
 *
 * `{device}` names the device, and other names in braces capture a level of the topic. `*` in a path captures
 * within one key, or a place in a list, counted from 0. What was captured replaces `{name}`, or `{1}` to
 * `{9}`. A field with `as` captures a value of the payload under a name, which may be `device`.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { timeOfLocal } from "../../../core/time-zone.ts";
import type { MetricMeaning } from "../../../model/device-model.ts";
import { isSameValue, sentAsOf, usualSentAs } from "../../../model/value-words.ts";
import { type Decoder, type Publish, slugOf } from "./decoder.ts";
import { type Json, leavesOf, readPayload } from "./payload.ts";
import { type PayloadTime, payloadTimeOf } from "./payload-time.ts";
import { distinctFilters, payloadOf } from "./reading.ts";
import { Said, stateOf } from "./said.ts";
import { type Captured, escaped, filterOf, topicPattern } from "./topic-pattern.ts";

/** A name from a payload has at most this many characters. */
const NAME_CHARS_MAX = 64;

export interface Field extends MetricMeaning {
  /** The path in a JSON payload, in which dots join the keys. Without it, the field is the whole payload. */
  readonly path?: string;
  /** A number becomes a reading of this name. With `state` too, anything else becomes that state. */
  readonly metric?: string;
  readonly unit?: string;
  readonly scale?: number;
  readonly offset?: number;
  readonly state?: string;
  /** What the device sends for a state's true and false. */
  readonly on?: Value;
  readonly off?: Value;
  readonly event?: string;
  /** The value replaces this name in braces. With `device`, it names the device. */
  readonly as?: string;
  /** The value says when the others were measured: ISO 8601, or seconds or milliseconds since 1970. */
  readonly time?: true;
  /** The zone of a time that names none. */
  readonly timeZone?: string;
}

export interface Rule {
  /** The first part of the device's id, which is also shown as its app. */
  readonly family: string;
  readonly topic: string;
  readonly fields?: readonly Field[];
  /** It applies to the whole family. Of several rules, the first that has it counts. */
  readonly silentSeconds?: number;
  /** The payload, or its `state`, says whether the device is online. Case does not matter. */
  readonly presence?: { readonly online: string; readonly offline: string };
}

export interface Control {
  readonly family: string;
  /** `{1}` stands for the part that varies, as in a field's state. */
  readonly state: string;
  readonly topic: string;
  /** The payloads for true and false. Other values replace `{value}` in `payload`. */
  readonly on?: string;
  readonly off?: string;
  readonly payload?: string;
}

export interface RuleSet {
  readonly rules: readonly Rule[];
  readonly controls: readonly Control[];
}

interface CompiledField extends Field {
  readonly match: RegExp;
}

interface CompiledControl extends Control {
  readonly match: RegExp;
}

/** A value of the payload that a field matches. */
interface Found {
  readonly path: string;
  readonly value: Value;
  readonly field: CompiledField;
  readonly captures: readonly string[];
}

interface Named extends Found {
  /** What the topic and the payload have captured for this value. */
  readonly names: Captured;
}

export function ruleDecoder({ rules, controls }: RuleSet): Decoder {
  const compiled = rules.map(compile);
  const setters = controls.map((control) => ({
    ...control,
    match: new RegExp(`^${escaped(control.state).replace("\\{1\\}", "(.*)")}$`),
  }));
  return {
    filters: distinctFilters(rules.map(({ topic }) => filterOf(topic))),
    silentSecondsOf: (family) =>
      rules.find((one) => one.family === family && one.silentSeconds)?.silentSeconds,
    decode: (topic, bytes, { isRetained = false } = {}) => {
      const byDevice = new Map<string, Said>();
      let payload: Json | undefined;
      for (const { rule, match, fields } of compiled) {
        const captured = match(topic);
        if (captured === undefined || (!rule.topic.includes("{") && !takesDevice(rule))) continue;
        // The message may be older than the rule, and then nobody has checked which device it names.
        if (isRetained && takesDevice(rule)) continue;
        payload ??= payloadOf(bytes);
        for (const [device, found] of groupByDevice(rule, matches(fields, payload), captured)) {
          const key = `${rule.family} ${device}`;
          const said = byDevice.get(key) ?? new Said(rule.family, device);
          byDevice.set(key, said);
          if (rule.presence !== undefined) said.presence(payload, rule.presence);
          else apply(said, found, setters);
        }
      }
      return byDevice.size === 0 ? undefined : [...byDevice.values()].flatMap((said) => said.decoded());
    },
    encode: ({ name, state, family }, value) => {
      // Another family's control counts too, but only after the device's own.
      for (const control of setters.toSorted(
        (a, b) => Number(b.family === family) - Number(a.family === family),
      )) {
        const varies = control.match.exec(state);
        const publish =
          varies === null ? undefined : publishOf(control, { device: name, "1": varies[1] ?? "" }, value);
        if (publish !== undefined) return publish;
      }
      return undefined;
    },
  };
}

/** Returns a function that lists the devices which a payload names, other than the one in its topic. */
export function devicesInPayload(
  rules: readonly Rule[],
): (topic: string, bytes: Uint8Array) => { readonly family: string; readonly name: string }[] {
  const compiled = rules.filter(takesDevice).map(compile);
  return (topic, bytes) =>
    compiled.flatMap(({ rule: { family }, match, fields }) => {
      const captured = match(topic);
      if (captured === undefined) return [];
      return matches(fields, readPayload(bytes) ?? null)
        .filter(({ field, value }) => field.as === "device" && String(value) !== captured.device)
        .map(({ value }) => ({ family, name: String(value).slice(0, NAME_CHARS_MAX) }));
    });
}

function takesDevice({ fields = [] }: Rule): boolean {
  return fields.some((field) => field.as === "device");
}

/** The fields with `as` come first, so that a wildcard does not take their values. */
function compile(rule: Rule) {
  const fields = (rule.fields ?? []).toSorted((a, b) => Number("as" in b) - Number("as" in a));
  return {
    rule,
    match: topicPattern(rule.topic),
    fields: fields.map((field) => ({
      ...field,
      match: new RegExp(`^${(field.path ?? "").split("*").map(escaped).join("([^.]*)")}$`),
    })),
  };
}

/**
 * Gives each value its names. A name with wildcards in its path, such as `sensors.*.id`, belongs to
 * the values whose first wildcards matched the same. Throws PAYLOAD_UNREADABLE.
 */
function groupByDevice(rule: Rule, found: readonly Found[], captured: Captured): Map<string, Named[]> {
  const scopes = new Map<string, Captured>();
  for (const one of found) {
    if (one.field.as === undefined) continue;
    const scope = one.captures.join(".");
    scopes.set(scope, { ...scopes.get(scope), [one.field.as]: nameIn(one) });
  }
  const named = found.map((one): Named => {
    let names = captured;
    for (let depth = 0; scopes.size > 0 && depth <= one.captures.length; depth += 1)
      names = { ...names, ...scopes.get(one.captures.slice(0, depth).join(".")) };
    return { path: one.path, value: one.value, field: one.field, captures: one.captures, names };
  });
  if (!takesDevice(rule) || named.length === 0) return new Map([[captured.device ?? "", named]]);
  const stray = named.find(({ names, field }) => names.device === undefined && !field.time && !field.as);
  if (stray !== undefined)
    throw new TardigradeError("PAYLOAD_UNREADABLE", `names no device for its value "${stray.path}"`);
  const groups = Map.groupBy(named, ({ names }) => names.device ?? "");
  const time = named.find(({ field, captures }) => field.time && captures.length === 0);
  for (const group of groups.values()) if (time !== undefined && !group.includes(time)) group.push(time);
  return groups;
}

/** A device's name must be fit for a level of a topic, because controls put it there. */
function nameIn({ path, value, field }: Found): string {
  const name = String(value);
  const isUnfit = field.as === "device" && /^$|^\$|[/+#\p{Cc}\p{Cs}]/u.test(name);
  if (name.length <= NAME_CHARS_MAX && !isUnfit) return name;
  throw new TardigradeError(
    "PAYLOAD_UNREADABLE",
    `needs a name of 1 to ${NAME_CHARS_MAX} characters in "${path}", and for a device one without /, +, # or $`,
  );
}

function publishOf(control: Control, names: Captured, value: Value): Publish | undefined {
  const topic = filled(control.topic, names);
  if (control.payload !== undefined && typeof value !== "boolean")
    return { topic, payload: control.payload.replace("{value}", () => JSON.stringify(value)) };
  const word = value === true ? control.on : value === false ? control.off : undefined;
  return word === undefined ? undefined : { topic, payload: word };
}

/** Each value goes to the first field that matches it. */
function matches(fields: readonly CompiledField[], payload: Json): Found[] {
  const found: Found[] = [];
  for (const [path, value] of leavesOf(payload))
    for (const field of fields) {
      const match = field.match.exec(path);
      if (match === null) continue;
      found.push({ path, value, field, captures: match.slice(1) });
      break;
    }
  return found;
}

function apply(said: Said, found: readonly Named[], setters: readonly CompiledControl[]): void {
  const ownTimes = readTimes(said, found);
  const taken = new Set<string>();
  for (const { path, value, field, captures, names: captured } of found) {
    const { metric, state, event, unit, scale, offset, kind, class: named, wrapsAt } = field;
    if (field.as !== undefined) said.use(path, `This stands for {${field.as}} in the rule.`);
    if (field.time) continue;
    const names = { ...captured, ...Object.fromEntries(captures.map((text, at) => [at + 1, text])) };
    const sample = ownTimes.has(captures[0] ?? "") ? (captures[0] ?? "") : undefined;
    const timeMs = sample === undefined ? undefined : ownTimes.get(sample);
    /** A second value of the same name in the same sample is another field, and gets its path as a suffix. */
    const nameOf = (template: string, sort: string): string => {
      const name = filled(template, names);
      const key = `${sort} ${sample} ${name}`;
      return taken.size === taken.add(key).size ? `${name}-${captures.join("-") || path}` : name;
    };
    const about = { path, ...(named && { class: named }), ...(timeMs && { timeMs }) };
    if (event !== undefined) said.event(filled(event, names), value, about);
    const meaning = { ...(kind && { kind }), ...(wrapsAt && { wrapsAt }), ...(unit && { unit }) };
    const measuring = {
      ...about,
      ...meaning,
      ...(scale === undefined ? {} : { scale }),
      ...(offset === undefined ? {} : { offset }),
    };
    if (metric !== undefined && said.measure(nameOf(metric, "metric"), value, measuring)) continue;
    if (state !== undefined) {
      const name = nameOf(state, "state");
      const control = setters.find(({ match }) => match.test(slugOf(name)));
      const word = String(value);
      // The word that a control publishes for on means on, even if it is a number.
      const truth = word === control?.on ? true : word === control?.off ? false : stateOf(value);
      said.state(name, declaredTruthOf(field, value) ?? truth, {
        ...about,
        ...usualSentAs(word),
        ...sentAsOf(control?.off, control?.on),
        ...sentAsOf(field.off, field.on),
        ...(unit && { unit }),
      });
    } else if (metric !== undefined && event === undefined)
      said.ignore(path, "The rule wants a number here.");
  }
}

function declaredTruthOf({ on, off }: Field, value: Value): boolean | undefined {
  if (on !== undefined && isSameValue(value, on)) return true;
  return off !== undefined && isSameValue(value, off) ? false : undefined;
}

/**
 * Sets the message's time. A time with a wildcard, such as `samples.*.time`, belongs to the values whose
 * first wildcard matched the same. Those times are returned.
 */
function readTimes(said: Said, found: readonly Found[]): ReadonlyMap<string, number | undefined> {
  const own = new Map<string, number | undefined>();
  const times = found.filter(({ field }) => field.time);
  const keys = new Set(found.filter(({ field }) => !field.time).map(({ captures }) => captures[0]));
  for (const {
    path,
    value,
    field,
    captures: [key],
  } of times) {
    const read = (given: Value): PayloadTime | undefined => {
      const time = payloadTimeOf(given);
      if (time?.hasZone !== false) return time;
      if (field.timeZone === undefined) return { ...time, remedy: "Give the rule's time field a timeZone." };
      return { ms: timeOfLocal(field.timeZone, time.ms), hasZone: true };
    };
    const time = read(value);
    if (key !== undefined && keys.has(key)) own.set(key, undefined);
    if (key === undefined || !keys.has(key) || time?.hasZone !== true) said.time(path, value, read);
    else {
      own.set(key, time.ms);
      said.use(path, "This is the time of the values beside it.");
    }
  }
  return own;
}

function filled(template: string, names: Captured): string {
  return template.replace(/\{([a-z]+|[1-9])\}/g, (_, name: string) => names[name] ?? "");
}
