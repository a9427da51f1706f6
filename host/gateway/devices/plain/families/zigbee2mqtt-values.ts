/** Reads the properties of one Zigbee2MQTT device, and writes the payloads that set them. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import { comparableOf, sentAsOf } from "../../../../model/value-words.ts";
import { isRecord, type Json } from "../payload.ts";
import type { Said } from "../said.ts";
import {
  type Exposed,
  type Exposes,
  metricMeaningOf,
  STANDARD_UNITS,
  stateClassOf,
  USUALLY_SETTABLE,
} from "./zigbee2mqtt-exposes.ts";

type Payload = Readonly<Record<string, Json>>;

const DEPTH_MAX = 4;
const EVENT = /^(?:action(?:_l\d+)?|click)$/;
/** What the bridge adds to a device's values. */
const OF_BRIDGE = new Map([
  ["update", "This is the state of a firmware update, which Zigbee2MQTT manages."],
  ["update_available", "This is the state of a firmware update, which Zigbee2MQTT manages."],
  ["device", "This describes the device and is none of its values."],
]);

export function readValues(said: Said, payload: Payload, exposes: Exposes | undefined): void {
  const take = (path: string, value: Json, depth: number): void => {
    const exposed = exposes?.get(path);
    if (isRecord(value) && depth < DEPTH_MAX && exposed === undefined)
      for (const [key, inner] of Object.entries(value)) take(`${path}.${key}`, inner, depth + 1);
    else readValue(said, { path, name: nameOf(path, payload), value }, exposed, exposes === undefined);
  };
  for (const property of Object.keys(payload)) {
    const value = payload[property] as Json;
    const reason = exposes?.has(property) ? undefined : OF_BRIDGE.get(property);
    if (property === "last_seen") said.time(property, value);
    else if (reason !== undefined) said.ignore(property, reason);
    else take(property, value, 0);
  }
}

function nameOf(path: string, payload: Payload): string {
  if (path === "linkquality") return "link-quality";
  // Zigbee2MQTT 1 sends the raw value as illuminance, and lux beside it. Version 2 sends lux as illuminance.
  if (path === "illuminance" && "illuminance_lux" in payload) return "illuminance-raw";
  return path === "illuminance_lux" ? "illuminance" : path;
}

function readValue(
  said: Said,
  { path, name, value }: { readonly path: string; readonly name: string; readonly value: Json },
  exposed: Exposed | undefined,
  isUndeclared: boolean,
): void {
  const isSettable = exposed?.isSettable ?? USUALLY_SETTABLE.test(path);
  const unit = exposed?.unit ?? STANDARD_UNITS.get(path);
  const labelled = exposed?.label !== undefined && { label: exposed.label };
  const stating = { name, isSettable, isUndeclared, accepts: exposed?.accepts, ...labelled };
  if (EVENT.test(path) && !isSettable) {
    said.event(path, value);
    return said.text(path, value, stating);
  }
  if (typeof value === "object" || exposed?.type === "text")
    return said.text(path, value, { ...stating, kind: "text" });
  const isCode = exposed === undefined && typeof value === "string" && /^0\d/.test(value);
  if (exposed?.type === "enum" || isCode) return said.text(path, value, stating);
  const truth = truthOf(value, exposed);
  if (truth !== undefined) {
    const named = isSettable ? undefined : stateClassOf(path);
    const isInverted = exposed === undefined ? path === "contact" : literalTruth(exposed.on) === false;
    return said.exactly(path, truth, {
      ...stating,
      ...(named && { class: named }),
      ...sentAsOf(exposed?.off, exposed?.on),
      ...(isInverted && { isInverted }),
    });
  }
  const field = path === "illuminance_lux" ? "illuminance" : name === "illuminance-raw" ? name : path;
  const measuring = {
    name,
    path,
    isUndeclared,
    unit: unit ?? "",
    ...labelled,
    ...metricMeaningOf(path),
  };
  if (!isSettable && exposed?.type !== "binary" && said.measure(field, value, measuring)) return;
  // Words such as OPEN stay words. Only a description can say which of two words means true.
  const isWord = typeof value === "string" && !/^\s*[+-]?(?:[\d.]|nan|inf)/i.test(value);
  if (isWord) said.text(path, value, stating);
  else if (isSettable || typeof value !== "string" || Number.isNaN(Number(value)))
    said.state(path, value, { ...stating, ...(unit === undefined ? {} : { unit }) });
}

/**
 * A value that is true or false by itself keeps that meaning, whatever the description calls "on". A closed
 * door says `contact: true`, although its description says that false is on.
 */
function truthOf(value: Value, exposed: Exposed | undefined): boolean | undefined {
  if (exposed?.type !== "binary")
    return typeof value === "boolean" || (typeof value === "string" && /^(?:ON|OFF|true|false)$/.test(value))
      ? literalTruth(value)
      : undefined;
  const literal = literalTruth(value);
  if (literal !== undefined && literalTruth(exposed.on) !== undefined) return literal;
  const word = String(value);
  return word === String(exposed.on) ? true : word === String(exposed.off) ? false : literal;
}

function literalTruth(value: Json | undefined): boolean | undefined {
  const plain = comparableOf(String(value));
  return plain === 0 || plain === 1 ? plain === 1 : undefined;
}

/** Returns the value as the bridge wants it in a `set` message. */
export function settingOf(value: Value, exposed: Exposed | undefined): Json {
  if (typeof value === "string" && exposed?.type === "list") return listIn(value) ?? value;
  if (typeof value !== "boolean") return exposed?.numbers?.find((one) => String(one) === value) ?? value;
  if (exposed?.type !== "binary") return value ? "ON" : "OFF";
  const isInverted = literalTruth(exposed.on) === false;
  return (value !== isInverted ? exposed.on : exposed.off) ?? value;
}

function listIn(text: string): Json | undefined {
  try {
    const list = JSON.parse(text) as Json;
    return Array.isArray(list) ? list : undefined;
  } catch {
    return undefined;
  }
}
