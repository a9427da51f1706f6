/**
 * The Homie convention 3, 4 and 5 (homieiot.github.io). A device describes its properties: version 5 in one
 * document, and the earlier ones in a retained topic for each attribute.
 */
import type { Accepted } from "../../../../model/device-model.ts";
import { choicesOf, rangeOf } from "../accepted.ts";
import type { Control, DecodeResult, Decoder, DecoderContext } from "../decoder.ts";
import { fieldsOf, isRecord, type Json, textOfPayload } from "../payload.ts";
import { payloadOf } from "../reading.ts";
import { type Measuring, Said } from "../said.ts";

const FAMILY = "homie";
/** The properties that are remembered, of all devices together. */
const PROPERTIES_MAX = 250_000;
const HERE = new Set(["ready", "alert", "init"]);
const AWAY = new Set(["disconnected", "lost", "sleeping"]);

/** The statistics of version 3, which version 4 has as an extension. */
const STATS: ReadonlyMap<string, Measuring> = new Map(
  Object.entries({
    uptime: { unit: "s" },
    signal: { unit: "%" },
    cputemp: { unit: "°C" },
    cpuload: { unit: "%" },
    battery: { unit: "%", class: "battery" },
    freeheap: { unit: "By" },
    supply: { unit: "V" },
  }),
);

interface Property {
  label?: string;
  unit?: string;
  datatype?: string;
  format?: string;
  settable?: boolean;
  /** A property that is not retained is an event. */
  retained?: boolean;
}

export function homie(root: string): Decoder {
  /** By the property's topic. */
  const properties = new Map<string, Property>();
  let context: DecoderContext | undefined;
  const property = (topic: string): Property => {
    const known = properties.get(topic) ?? {};
    if (properties.size < PROPERTIES_MAX) properties.set(topic, known);
    return known;
  };
  return {
    filters: [`${root}/#`],
    open: (given) => {
      context = given;
    },
    decode: (topic, payload): DecodeResult => {
      const levels = topic.slice(root.length + 1).split("/");
      const base = levels[0] === "5" ? [root, levels.shift()].join("/") : root;
      const [device = "", node = "", name = "", attribute] = levels;
      if (device === "" || device.startsWith("$")) return [];
      if (payload.length === 0) {
        if (node === "$state") context?.remove(FAMILY, { name: device });
        return [];
      }
      const said = new Said(FAMILY, device);
      const at = `${base}/${device}/${node}/${name}`;
      if (node === "$state") {
        const word = String(payloadOf(payload)).toLowerCase();
        if (HERE.has(word) || AWAY.has(word))
          said.presence(HERE.has(word) ? "online" : "offline", { online: "online", offline: "offline" });
        return said.decoded();
      }
      if (node === "$stats" && STATS.has(name)) {
        said.measure(`$stats/${name}`, payloadOf(payload), { name, ...STATS.get(name) });
        return said.decoded();
      }
      if (node === "$alert") {
        said.event(`$alert/${name}`, textOfPayload(payload), { name: `alert-${name}` });
        return said.decoded();
      }
      if (node === "$mac")
        context?.identify(FAMILY, [{ name: device, address: String(payloadOf(payload)) }], {
          isCertain: false,
        });
      else if (node === "$description") describe(`${base}/${device}`, payloadOf(payload), property);
      else if (node === "" || name === "" || node.startsWith("$") || name.startsWith("$")) return [];
      else if (attribute === undefined) {
        readValue(said, payload, {
          field: `${node}/${name}`,
          // In version 3, the nodes of an array, such as lights_0, share the description of lights.
          property:
            properties.get(at) ?? properties.get(`${base}/${device}/${node.replace(/_\d+$/, "")}/${name}`),
          set: `${at}/set`,
        });
        return said.decoded();
      } else if (!setAttribute(property(at), attribute, payload)) return [];
      context?.redeclared(FAMILY, { name: device });
      return [];
    },
  };
}

/** Returns whether it is an attribute that bears on the value's meaning. */
function setAttribute(property: Property, attribute: string, payload: Uint8Array): boolean {
  if (attribute === "$unit") property.unit = String(payloadOf(payload));
  else if (attribute === "$datatype") property.datatype = String(payloadOf(payload));
  else if (attribute === "$name") property.label = textOfPayload(payload);
  else if (attribute === "$format") property.format = textOfPayload(payload);
  else if (attribute === "$settable") property.settable = payloadOf(payload) === "true";
  else if (attribute === "$retained") property.retained = payloadOf(payload) !== "false";
  else return false;
  return true;
}

function describe(device: string, payload: Json, property: (topic: string) => Property): void {
  for (const [node, { properties }] of entriesOf(fieldsOf(payload).nodes)) {
    for (const [name, { name: label, unit, datatype, format, settable, retained }] of entriesOf(properties)) {
      const known = property(`${device}/${node}/${name}`);
      if (typeof unit === "string") known.unit = unit;
      else delete known.unit;
      if (typeof label === "string") known.label = label;
      if (typeof datatype === "string") known.datatype = datatype;
      known.format = typeof format === "string" ? format : "";
      known.settable = settable === true;
      known.retained = retained !== false;
    }
  }
}

/** Nodes and properties are listed by their ids, or in a list in which each has its `id`. */
function entriesOf(value: Json | undefined): (readonly [string, Readonly<Record<string, Json>>])[] {
  const entries = Array.isArray(value)
    ? value.map((one: Json) => [String(fieldsOf(one).id), one] as const)
    : Object.entries(fieldsOf(value));
  return entries.filter((entry): entry is [string, Readonly<Record<string, Json>>] => isRecord(entry[1]));
}

/** The format of an enumeration lists its words, and that of a number is `min:max` or `min:max:step`. */
function acceptedBy({ datatype, format }: Property = {}): Accepted | undefined {
  if (!format) return undefined;
  if (datatype === "enum") return choicesOf(format.split(","));
  const [min, max, step] = format.split(":");
  if (datatype === "integer") return rangeOf(min, max, step ?? 1);
  return datatype === "float" ? rangeOf(min, max, step) : undefined;
}

function readValue(
  said: Said,
  bytes: Uint8Array,
  {
    field,
    property,
    set,
  }: { readonly field: string; readonly property: Property | undefined; readonly set: string },
): void {
  const { label, unit, datatype, settable, retained } = property ?? {};
  const control: Control = (wanted) => ({ topic: set, payload: String(wanted) });
  const isUndeclared = property === undefined;
  const about = { isUndeclared, ...(unit && { unit }), ...(label && { label }) };
  const stating = {
    ...about,
    ...(settable ? { control, accepts: acceptedBy(property) } : { isSettable: false }),
  };
  const isText = datatype !== undefined && !["integer", "float", "boolean"].includes(datatype);
  // A text may look like broken JSON. Homie 5 sends an empty text as one zero byte.
  const payload = isText ? textOfPayload(bytes) : payloadOf(bytes);
  if (retained === false && datatype !== "integer" && datatype !== "float") said.event(field, payload);
  if (isText) said.text(field, payload, { ...stating, kind: datatype === "enum" ? "state" : "text" });
  else if (datatype === "boolean" || settable) said.state(field, payload, stating);
  else if (said.measure(field, payload, about)) return;
  // Only Homie's own words for a boolean are one. `open` may belong to an enumeration.
  else if (payload === "true" || payload === "false") said.state(field, payload, stating);
  else if (!/^nan$/i.test(String(payload))) said.text(field, payload, stating);
}
