/**
 * Holds what a plugin answered to what the gateway takes. A plugin is somebody else's code, so its answer is
 * as trustworthy as a payload from the network: every name, number, count and size is looked at, and one
 * thing wrong refuses the whole answer with PLUGIN_OUTPUT.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import { topicMatches } from "../../../../protocols/topic-filter.ts";
import { problemOf } from "../../../model/outside-values.ts";
import {
  type Decoded,
  type DecodedReading,
  type DecodedState,
  type Publish,
  prefixedIdOf,
} from "./decoder.ts";

export const DEVICE_CHARS_MAX = 64;
export const TOPIC_CHARS_MAX = 256;
export const PUBLISH_BYTES_MAX = 16_384;

const METRIC = /^[a-z0-9][a-z0-9-]*$/;
const UNIT = /^[!-~]*$/;
const PRINTABLE = /^[^\p{Cc}\p{Cs}]+$/u;

type Fields = Readonly<Record<string, unknown>>;

/** What `decode` answered; undefined when the message is none of the plugin's. Throws PLUGIN_OUTPUT. */
export function decodedOf(answer: unknown, family: string): Decoded | undefined {
  if (answer === undefined || answer === null) return undefined;
  const { device: name, version, readings, states, presence } = fieldsOf(answer, "answer");
  if (!isText(name, DEVICE_CHARS_MAX)) throw wrong("it returned a device without a printable name", name);
  const device = prefixedIdOf(family, name);
  if (device === "") throw wrong("it returned a device name without any letter or digit", name);
  if (
    version !== undefined &&
    !(isText(version, LIMITS.NAME_BYTES_MAX) && bytesOf(version) <= LIMITS.NAME_BYTES_MAX)
  )
    throw wrong("it returned a version that is not a short string", version);
  if (presence !== undefined && typeof presence !== "boolean")
    throw wrong("it returned a presence that is not a boolean", presence);
  return {
    device,
    name,
    board: family,
    app: family,
    readings: timed(listOf(readings, LIMITS.READINGS_MAX, "readings").map(readingOf)),
    states: listOf(states, LIMITS.SHADOW_ENTRIES_MAX, "states").map(stateOf),
    ...(version === undefined ? {} : { version }),
    ...(presence === undefined ? {} : { presence: presence ? "online" : "offline" }),
  };
}

/** What `encode` answered; undefined when the device has no such control. Throws PLUGIN_OUTPUT. */
export function publishOf(answer: unknown, allowed: readonly string[]): Publish | undefined {
  if (answer === undefined || answer === null) return undefined;
  const { topic, payload } = fieldsOf(answer, "answer");
  if (!isText(topic, TOPIC_CHARS_MAX) || /[#+]/.test(topic))
    throw wrong("it tried to publish without a valid topic", topic);
  if (/^(?:tardi$|tardi\/|\$)/.test(topic))
    throw wrong("it tried to publish on a topic that is reserved for the gateway", topic);
  if (!allowed.some((filter) => topicMatches(filter, topic)))
    throw wrong("it tried to publish on a topic that its `publish` setting does not allow", topic);
  if (!(payload instanceof Uint8Array)) throw wrong("it returned a payload that is not bytes", payload);
  if (payload.length > PUBLISH_BYTES_MAX)
    throw wrong(`it tried to publish more than ${PUBLISH_BYTES_MAX} bytes`, payload.length);
  return { topic, payload };
}

/** The metric that tells when those behind it were measured: ms since 1970. */
export const MEASURED_AT = "measured-at";

function timed(readings: readonly DecodedReading[]): readonly DecodedReading[] {
  let timeMs: number | undefined;
  return readings.flatMap((reading) => {
    if (reading.metric !== MEASURED_AT) return timeMs === undefined ? [reading] : [{ ...reading, timeMs }];
    // Milliseconds until the year 5138; before 1973 they are a clock that was never set.
    if (!(reading.value > 1e11 && reading.value < 1e14))
      throw wrong(`${MEASURED_AT} is not a time in ms since 1970`, reading.value);
    timeMs = reading.value;
    return [];
  });
}

function readingOf(item: unknown): DecodedReading {
  const { metric, unit, value } = fieldsOf(item, "reading");
  if (!isText(metric, LIMITS.METRIC_NAME_BYTES_MAX) || !METRIC.test(metric))
    throw wrong("a metric name may contain only lower-case letters, digits and hyphens", metric);
  if (typeof unit !== "string" || unit.length > LIMITS.UNIT_BYTES_MAX || !UNIT.test(unit))
    throw wrong("a unit is not in UCUM notation", unit);
  if (typeof value !== "number" || !Number.isFinite(value))
    throw wrong(`the value of ${metric} is not a number`, value);
  return { metric, unit, value };
}

function stateOf(item: unknown): DecodedState {
  const { key, value } = fieldsOf(item, "state");
  const { val } = fieldsOf(value, "state's value");
  if (
    typeof key !== "string" ||
    (typeof val !== "boolean" && typeof val !== "number" && typeof val !== "string")
  )
    throw wrong("a state is not a pair of key and value", key);
  const problem = problemOf(key, val);
  if (problem !== undefined || (typeof val === "string" && !val.isWellFormed()))
    throw wrong("a state has a key or value that a shadow cannot hold", key);
  return { name: key, value: val, isNamed: true };
}

function listOf(list: unknown, countMax: number, what: string): readonly unknown[] {
  if (!Array.isArray(list)) throw wrong(`its ${what} are not a list`, list);
  if (list.length > countMax) throw wrong(`it returned more than ${countMax} ${what}`, list.length);
  return list;
}

function fieldsOf(value: unknown, what: string): Fields {
  if (typeof value !== "object" || value === null) throw wrong(`its ${what} is not a record`, value);
  return value as Fields;
}

function isText(value: unknown, charsMax: number): value is string {
  return (
    typeof value === "string" && value.length <= charsMax && value.isWellFormed() && PRINTABLE.test(value)
  );
}

function bytesOf(text: string): number {
  return new TextEncoder().encode(text).length;
}

function wrong(what: string, given: unknown): TardigradeError {
  const shown = typeof given === "string" ? JSON.stringify(given.slice(0, 40)) : String(given).slice(0, 40);
  return new TardigradeError("PLUGIN_OUTPUT", `${what} (${shown})`);
}
