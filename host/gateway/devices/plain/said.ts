/** Collects what one message says about one device, for the families' decoders. */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import {
  type MetricMeaning,
  MODEL_UNIT_BYTES_MAX,
  STATE_TEXT_BYTES_MAX,
} from "../../../model/device-model.ts";
import { rounded, ucumOf } from "../../../model/units.ts";
import { truthOfWord } from "../../../model/value-words.ts";
import {
  type Control,
  type Decoded,
  type DecodedEvent,
  type DecodedReading,
  type DecodedState,
  deviceIdOf,
  type FieldNote,
  type Publish,
  prefixedIdOf,
  type StateMeaning,
} from "./decoder.ts";
import { isRecord, type Json, numberOf } from "./payload.ts";
import { type PayloadTime, payloadTimeOf } from "./payload-time.ts";

const NO_VALUE = "The device sent no value.";
const encoder = new TextEncoder();

interface Naming {
  /** The name to store the value under. The default is its field. */
  readonly name?: string;
  readonly path?: string;
  readonly label?: string;
}

export interface Measuring extends Naming, MetricMeaning {
  /** The unit as the device or its source code writes it. Without it the reading has no unit. */
  readonly unit?: string;
  readonly scale?: number;
  readonly offset?: number;
  readonly timeMs?: number;
  readonly isUndeclared?: boolean;
  readonly isUnitAssumed?: boolean;
  readonly sensor?: string | undefined;
  readonly expiresMs?: number;
}

export interface Stating extends Naming, StateMeaning {
  /** The state is one of Decoded.formerStates. */
  readonly isFormer?: boolean | undefined;
}

type Writable<Fields> = { -readonly [Key in keyof Fields]: Fields[Key] };
export type About = Pick<
  Decoded,
  "address" | "via" | "isDiscovered" | "isNameShared" | "frame" | "mayBeResent" | "cached" | "possibleEvents"
>;

export class Said {
  readonly #family: string;
  readonly #name: string;
  readonly #about: About;
  readonly #readings: DecodedReading[] = [];
  readonly #states: DecodedState[] = [];
  readonly #formerStates: DecodedState[] = [];
  readonly #events: DecodedEvent[] = [];
  readonly #notes: FieldNote[] = [];
  readonly #children: Said[] = [];
  /** These three are passed on as the fields of Decoded. */
  isLiteral = false;
  untimed = 0;
  readonly failedFields: string[] = [];
  #version: string | undefined;
  #uptimeMs: number | undefined;
  #time: PayloadTime | undefined;
  #presence: "online" | "offline" | undefined;

  constructor(family: string, name: string, about: About = {}) {
    this.#family = family;
    this.#name = name;
    this.#about = about;
  }

  /** Adds a reading if the value is a number or spells one, and returns whether it did. */
  measure(field: string, value: Json | undefined, measuring: Measuring = {}): boolean {
    const number = numberOf(value);
    if (number === undefined) {
      if (value === null || isNoNumber(value)) this.ignore(measuring.path ?? field, NO_VALUE);
      return false;
    }
    const {
      name = field,
      unit = "",
      scale = 1,
      offset = 0,
      path,
      kind,
      class: named,
      wrapsAt,
      timeMs,
      isUndeclared,
    } = measuring;
    const scaled = scale === 1 && offset === 0 ? number : rounded(number * scale + offset);
    const code = shortText(ucumOf(unit), MODEL_UNIT_BYTES_MAX);
    // Every value of every message passes here, and spreading the options would cost more than all the rest.
    const reading: Writable<DecodedReading> = { field, metric: name, unit: code, value: scaled };
    if (path !== undefined) reading.path = path;
    if (measuring.label !== undefined) reading.label = measuring.label;
    if (isUndeclared !== undefined) reading.isUndeclared = isUndeclared;
    if (measuring.isUnitAssumed) reading.isUnitAssumed = true;
    if (measuring.sensor !== undefined) reading.sensor = measuring.sensor;
    if (measuring.expiresMs !== undefined) reading.expiresMs = measuring.expiresMs;
    if (kind !== undefined) reading.kind = kind;
    if (named !== undefined) reading.class = named;
    if (wrapsAt !== undefined) reading.wrapsAt = wrapsAt;
    if (timeMs !== undefined) reading.timeMs = timeMs;
    this.#readings.push(reading);
    return true;
  }

  /** Adds a state. Words for on and off become booleans, and a number stays one whatever its value. */
  state(field: string, value: Json | undefined, stating: Stating = {}): void {
    if (typeof value === "object" || value === undefined || isNoNumber(value)) {
      if (value === null || isNoNumber(value)) this.ignore(stating.path ?? field, NO_VALUE);
    } else this.exactly(field, stateOf(value), stating);
  }

  /** Adds a word that stays one. The `open` of a blind that also says `opening` is no boolean. */
  text(field: string, value: Json | undefined, stating: Stating = {}): void {
    if (value === null) this.ignore(stating.path ?? field, NO_VALUE);
    else if (value !== undefined)
      this.exactly(field, typeof value === "object" ? JSON.stringify(value) : String(value), stating);
  }

  /** Adds a state with exactly this value. */
  exactly(field: string, value: Value, { name = field, unit, isFormer, ...meaning }: Stating = {}): void {
    const kept =
      typeof value === "string" ? this.#cut(meaning.path ?? field, value, STATE_TEXT_BYTES_MAX) : value;
    const states = isFormer ? this.#formerStates : this.#states;
    states.push({ field, name, value: kept, ...meaning, ...(unit ? { unit: ucumOf(unit) } : {}) });
  }

  event(field: string, value: Json | undefined, more: Omit<Partial<DecodedEvent>, "value"> = {}): void {
    if (value === undefined || value === null || value === "") return;
    const scalar = typeof value === "object" ? JSON.stringify(value) : value;
    const bytesMax = LIMITS.TEXT_VALUE_BYTES_MAX;
    const kept = typeof scalar === "string" ? this.#cut(more.path ?? field, scalar, bytesMax) : scalar;
    this.#events.push({ field, name: field, value: kept, ...more });
  }

  /** `reason` is a whole sentence. It covers everything below the path too. */
  ignore(path: string, reason: string): void {
    this.#notes.push({ path, isIgnored: true, note: reason });
  }

  /** Notes that a field served a purpose other than being stored. */
  use(path: string, note: string): void {
    this.#notes.push({ path, isIgnored: false, note });
  }

  version(path: string, value: Json | undefined): void {
    if (typeof value !== "string") return;
    this.#version = shortVersion(value);
    this.use(path, "This is the version of the device's firmware.");
  }

  /** Notes how long ago the device started. */
  uptime(seconds: Json | undefined): void {
    if (typeof seconds === "number" && seconds >= 0 && seconds < 2 ** 32) this.#uptimeMs = seconds * 1000;
  }

  time(path: string, value: Json | undefined, read = payloadTimeOf): void {
    if (typeof value !== "string" && typeof value !== "number") return;
    this.#time = read(value);
    if (this.#time === undefined) this.ignore(path, "This is no valid time, so the time of arrival counts.");
    else this.use(path, "This is the time of the message.");
  }

  /** The payload or its `state` says whether the device is online. Other words say nothing. */
  presence(value: Json | undefined, words: { readonly online: string; readonly offline: string }): void {
    const word = String(isRecord(value) ? value.state : value).toLowerCase();
    if (word === words.online.toLowerCase()) this.#presence = "online";
    else if (word === words.offline.toLowerCase()) this.#presence = "offline";
    else return;
    this.use(isRecord(value) ? "state" : "", `This says that the device is ${this.#presence}.`);
  }

  /** Returns the collector for a device that is connected through this one. */
  child(name: string, address: string): Said {
    const child = new Said(this.#family, name, { address, via: this.#name });
    this.#children.push(child);
    return child;
  }

  /** Returns what was said about this device, and then about its children. */
  decoded(): readonly Decoded[] {
    const own: Writable<Decoded> = {
      device: (this.#about.isDiscovered ? prefixedIdOf : deviceIdOf)(this.#family, this.#name),
      name: this.#name,
      board: this.#family,
      app: this.#family,
      readings: this.#readings,
      states: this.#states,
      events: this.#events,
      notes: this.#notes,
      ...this.#about,
    };
    if (this.#formerStates.length > 0) own.formerStates = this.#formerStates;
    if (this.isLiteral) own.isLiteral = true;
    if (this.untimed > 0) own.untimed = this.untimed;
    if (this.failedFields.length > 0) own.failedFields = this.failedFields;
    if (this.#version !== undefined) own.version = this.#version;
    if (this.#uptimeMs !== undefined) own.uptimeMs = this.#uptimeMs;
    if (this.#time !== undefined) own.time = this.#time;
    if (this.#presence !== undefined) own.presence = this.#presence;
    return [own, ...this.#children.flatMap((child) => child.decoded())];
  }

  #cut(path: string, text: string, bytesMax: number): string {
    const short = shortText(text, bytesMax);
    if (short.length === text.length) return short;
    this.use(path, `The text is longer than ${bytesMax} bytes, so only its beginning is stored.`);
    return short;
  }
}

export function stateOf(value: Value): Value {
  if (typeof value !== "string") return value;
  const truth = truthOfWord(value);
  if (truth !== undefined) return truth;
  const number = numberOf(value);
  // Digits beyond 2^53 stay what they are.
  if (number !== undefined && (Number.isSafeInteger(number) || !Number.isInteger(number))) return number;
  return value;
}

/** Returns whether a sensor says that it has no value, or gives a number beyond all measure. */
export function isNoNumber(value: Json | undefined): boolean {
  if (typeof value === "number") return !Number.isFinite(value);
  return typeof value === "string" && /^[+-]?(?:nan|inf(?:inity)?|\d+(?:\.\d+)?e\d{3,})$/i.test(value.trim());
}

export function shortVersion(version: string): string {
  return shortText(version, LIMITS.NAME_BYTES_MAX);
}

/** Cuts between two characters. */
function shortText(text: string, bytesMax: number): string {
  const whole = text.toWellFormed();
  if (whole.length * 3 <= bytesMax) return whole;
  return whole.slice(0, encoder.encodeInto(whole, new Uint8Array(bytesMax)).read);
}

/** Publishes one word for true and another for false. */
export function switched(topic: string, on: string, off: string): Control {
  return (value) => (typeof value === "boolean" ? { topic, payload: value ? on : off } : undefined);
}

/** Publishes the number or text itself. */
export function written(topic: string): Control {
  return (value) => (typeof value === "boolean" ? undefined : { topic, payload: String(value) });
}

/** Publishes `{"key": value}`. */
export function asJson(topic: string, value: Readonly<Record<string, unknown>>): Publish {
  return { topic, payload: JSON.stringify(value) };
}
