/**
 * ESPHome's MQTT client. Its payloads are bare values on topics that name their kind. This file reads them by those
 * topics alone, until an announcement explains them (esphome-nodes.ts).
 */
import type { Templates } from "../../../../io/seams.ts";
import { type Control, type DecodeResult, type Decoder, listOf } from "../decoder.ts";
import { fieldsOf, isRecord, type Json } from "../payload.ts";
import { familyDecoder, payloadOf, type TopicNames } from "../reading.ts";
import { asJson, Said, switched, written } from "../said.ts";
import { AnnouncedNodes, FAMILY, STATE_TOPIC, TOPICS_MAX } from "./esphome-nodes.ts";

/** The first levels of others' topics that look like a node's. */
const NO_NODE = new Set([
  "homeassistant",
  "tardi",
  "zigbee2mqtt",
  "shellies",
  "tele",
  "stat",
  "cmnd",
  "homie",
]);
/** The payloads that switch a component on and off. */
const SWITCHES: ReadonlyMap<string, readonly [string, string]> = new Map([
  ["switch", ["ON", "OFF"]],
  ["fan", ["ON", "OFF"]],
  ["lock", ["LOCK", "UNLOCK"]],
]);
const SETTABLE_NUMBER = /^(?:position|tilt|speed_level|target_temperature(?:_low|_high)?|target_humidity)$/;

/** `layouts` are topic prefixes, such as `home/{device}`. `templates` are given if the family homeassistant is on. */
export function esphome(
  layouts: readonly string[],
  discoveryPrefixes: readonly string[],
  templates?: Templates,
): Decoder & Pick<AnnouncedNodes, "takes"> {
  /** The prefix of each node that has spoken. */
  const bases = new Map<string, string>();
  const read = (said: Said, payload: Json, names: TopicNames): void => {
    const { base, kind, item = "", part } = names;
    if (bases.size < TOPICS_MAX) bases.set(names.device, base);
    if (kind === undefined) return said.presence(payload, { online: "online", offline: "offline" });
    const topic = `${base}/${kind}/${item}`;
    if (part === undefined) readComponent(said, payload, { kind, item, topic });
    else readPart(said, payload, { kind, item, topic, part });
  };
  const topics = ["status", "{kind}/{item}/state", "{kind}/{item}/{part}/state"].map(
    (one) => [one, read] as const,
  );
  const laidOut = familyDecoder(FAMILY, { layouts, topics }, (name) => !NO_NODE.has(name));
  const laidOutName = (base: string): string | undefined =>
    listOf(laidOut.decode(`${base}/status`, new Uint8Array(0)) as DecodeResult)[0]?.name;
  const nodes = new AnnouncedNodes({ discoveryPrefixes, templates, laidOutName });
  const { prefixes, foreign } = nodes;
  const learned = (topic: string): TopicNames | undefined => {
    const [, base = topic.replace(/\/status$/, ""), kind, item, part] = STATE_TOPIC.exec(topic) ?? [];
    if (!prefixes.has(base)) return undefined;
    return { device: base, base, ...(kind && item && { kind, item }), ...(part && { part }) };
  };
  const isDiscovery = (topic: string): boolean =>
    discoveryPrefixes.some((prefix) => topic.startsWith(`${prefix}/`));
  return {
    filters: [...laidOut.filters, ...discoveryPrefixes.map((prefix) => `${prefix}/+/+/+/config`)],
    open: (context) => nodes.open(context),
    takes: (topic) => nodes.takes(topic),
    recall: (topic, text) => nodes.recall(topic, text),
    announcementsOf: ({ name }) => nodes.announcementsOf(name),
    reads: (topic) =>
      learned(topic) !== undefined ||
      (!foreign.has(topic) &&
        laidOut.reads(topic) &&
        (STATE_TOPIC.test(topic) || bases.has(topic.split("/").at(-2) ?? ""))),
    learn: (topic, payload) => {
      if (!isDiscovery(topic) || !topic.endsWith("/config")) return false;
      nodes.learn(topic, payload);
      return true;
    },
    decode: (topic, payload, options) => {
      if (foreign.has(topic)) return undefined;
      const announced = nodes.decode(topic, payload, options);
      if (announced !== undefined) return announced;
      const names = learned(topic);
      if (names === undefined) return isDiscovery(topic) ? [] : laidOut.decode(topic, payload);
      const said = new Said(FAMILY, names.device);
      read(said, payloadOf(payload), names);
      return said.decoded();
    },
    // After a restart of the gateway, a switch may be set before it has spoken again.
    encode: (target, value) => {
      const { name, state, field = `switch/${state.replaceAll("-", "_")}` } = target;
      const usual = switched(`${bases.get(name) ?? name}/${field}/command`, "ON", "OFF");
      return nodes.encode(target, value) ?? (field.startsWith("switch/") ? usual(value) : undefined);
    },
  };
}

interface Component {
  readonly kind: string;
  readonly item: string;
  /** The topic below which it has its state and takes commands. */
  readonly topic: string;
}

function readComponent(said: Said, payload: Json, { kind, item: name, topic }: Component): void {
  const [field, command] = [`${kind}/${name}`, `${topic}/command`];
  const words = SWITCHES.get(kind);
  if (words !== undefined) {
    const value = kind === "lock" && /^(?:UN)?LOCKED$/.test(String(payload)) ? payload === "LOCKED" : payload;
    return said.state(field, value, { name, control: switched(command, ...words) });
  }
  switch (kind) {
    case "sensor":
      said.isLiteral = true;
      // A text sensor publishes below sensor too.
      if (
        said.measure(field, payload, { name, isUndeclared: true }) ||
        /^(?:nan|None)?$/.test(String(payload))
      )
        return;
      return said.text(field, payload, { name, kind: "text", isSettable: false });
    case "binary_sensor":
      return said.state(field, payload, { name, isUndeclared: true, isSettable: false });
    case "number":
      return said.state(field, payload, { name, control: written(command) });
    case "light":
      return readLight(said, payload, { field, name, command });
    case "cover":
    case "valve":
      // It reports `closed`, but takes only CLOSE.
      return said.text(field, payload, {
        name,
        control: (word) => written(command)(word === "closed" ? "CLOSE" : word),
      });
    case "select":
    case "text":
    case "alarm_control_panel":
      return said.text(field, payload, { name, control: written(command) });
    case "text_sensor":
      return said.text(field, payload, { name, kind: "text", isSettable: false });
    case "event":
      return said.event(field, fieldsOf(payload).event_type, { name, path: "event_type" });
    default:
  }
}

function readLight(
  said: Said,
  payload: Json,
  { field, name, command }: Readonly<Record<"field" | "name" | "command", string>>,
): void {
  if (!isRecord(payload)) return;
  const power: Control = (value) =>
    typeof value === "boolean" ? asJson(command, { state: value ? "ON" : "OFF" }) : undefined;
  const level: Control = (value) =>
    typeof value === "number" ? asJson(command, { state: "ON", brightness: value }) : undefined;
  said.state(`${field}.state`, payload.state, { name, control: power });
  said.state(`${field}.brightness`, payload.brightness, { name: `${name}-level`, control: level });
}

/** Reads a topic such as `cover/blind/position/state` or `climate/hall/current_temperature/state`. */
function readPart(
  said: Said,
  payload: Json,
  { kind, item, topic, part }: Component & { readonly part: string },
): void {
  if (!/^(?:cover|valve|fan|climate)$/.test(kind)) return;
  const [field, name] = [`${kind}/${item}/${part}`, `${item}-${part}`];
  const control = written(`${topic}/${part}/command`);
  // ESPHome's climate component always works in degrees Celsius.
  if (part.startsWith("current_"))
    said.measure(field, payload, { name, unit: part === "current_humidity" ? "%" : "C" });
  else if (SETTABLE_NUMBER.test(part)) said.state(field, payload, { name, control });
  else said.text(field, payload, { name, ...(part === "action" ? { isSettable: false } : { control }) });
}
