/**
 * ESPHome's MQTT client. Its payloads are bare values. Their units and classes are in the discovery messages
 * that the node sends to Home Assistant, and so are its topic prefix and its MAC address.
 */
import type { Control, Decoder, DecoderContext } from "../decoder.ts";
import { classOf, entityConfigs, metricMeaningOf } from "../discovery/configs.ts";
import { fieldsOf, isRecord, type Json } from "../payload.ts";
import { familyDecoder, payloadOf, type TopicNames } from "../reading.ts";
import { asJson, type Measuring, Said, switched, written } from "../said.ts";

const FAMILY = "esphome";
const TOPICS_MAX = 250_000;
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
const KINDS =
  "sensor|binary_sensor|text_sensor|switch|fan|lock|number|light|cover|valve|select|text|alarm_control_panel|climate|event";
/** The prefix, the kind of component, its name, and the part of it that has a topic of its own. */
const STATE_TOPIC = new RegExp(`^(.+?)/(${KINDS})/([^/]+)(?:/([^/]+))?/state$`);
/** The payloads that switch a component on and off. */
const SWITCHES: ReadonlyMap<string, readonly [string, string]> = new Map([
  ["switch", ["ON", "OFF"]],
  ["fan", ["ON", "OFF"]],
  ["lock", ["LOCK", "UNLOCK"]],
]);
const SETTABLE_NUMBER = /^(?:position|tilt|speed_level|target_temperature(?:_low|_high)?|target_humidity)$/;

/** `layouts` are topic prefixes, such as `home/{device}`. */
export function esphome(layouts: readonly string[], discoveryPrefixes: readonly string[]): Decoder {
  /** By the topic of the state. */
  const declared = new Map<string, Measuring>();
  /** The nodes whose prefix only their discovery messages have shown. They are named by the whole prefix. */
  const prefixes = new Set<string>();
  /** The prefix of each node that has spoken. */
  const bases = new Map<string, string>();
  /** The topics of other firmwares that look like a node's. ESPHome's own values need no template. */
  const foreign = new Set<string>();
  let context: DecoderContext | undefined;
  const read = (said: Said, payload: Json, names: TopicNames): void => {
    const { base, kind, item = "", part } = names;
    if (bases.size < TOPICS_MAX) bases.set(names.device, base);
    if (kind === undefined) return said.presence(payload, { online: "online", offline: "offline" });
    const topic = `${base}/${kind}/${item}`;
    if (part === undefined)
      readComponent(said, payload, { kind, item, topic, declared: declared.get(`${topic}/state`) });
    else readPart(said, payload, { kind, item, topic, part });
  };
  const topics = ["status", "{kind}/{item}/state", "{kind}/{item}/{part}/state"].map(
    (one) => [one, read] as const,
  );
  const laidOut = familyDecoder(FAMILY, { layouts, topics }, (name) => !NO_NODE.has(name));
  const learned = (topic: string): TopicNames | undefined => {
    const [, base = topic.replace(/\/status$/, ""), kind, item, part] = STATE_TOPIC.exec(topic) ?? [];
    if (!prefixes.has(base)) return undefined;
    return { device: base, base, ...(kind && item && { kind, item }), ...(part && { part }) };
  };
  const learnEntity = (config: Readonly<Record<string, Json>>): void => {
    const own = Object.entries(config).flatMap(([key, topic]) =>
      key.endsWith("_topic") && typeof topic === "string" && STATE_TOPIC.test(topic) && !/[#+]/.test(topic)
        ? [topic]
        : [],
    );
    const base = STATE_TOPIC.exec(own[0] ?? "")?.[1];
    if (base === undefined || declared.size >= TOPICS_MAX) return;
    if (config.value_template !== undefined) {
      if (foreign.size < TOPICS_MAX) for (const one of own) foreign.add(one);
      return;
    }
    const [known] = [laidOut.decode(`${base}/status`, new Uint8Array(0))].flat() as (
      | { name: string }
      | undefined
    )[];
    const { sw_version: version, identifiers } = fieldsOf(config.device);
    if (
      known === undefined &&
      config.availability_topic !== `${base}/status` &&
      !/esphome/i.test(String(version))
    )
      return;
    const name = known?.name ?? base;
    const { unit_of_measurement: unit, state_topic: topic } = config;
    const meaning = {
      ...classOf(config),
      ...metricMeaningOf(config),
      ...(typeof unit === "string" && { unit }),
    };
    if (typeof topic === "string") declared.set(topic, meaning);
    if (typeof identifiers === "string" && /^[0-9a-f]{12}$/.test(identifiers))
      context?.identify(FAMILY, [{ name, address: identifiers }], { isCertain: false });
    if (known === undefined) {
      prefixes.add(base);
      for (const one of [`${base}/status`, ...own]) context?.subscribe(one);
    }
    context?.redeclared(FAMILY, { name });
  };
  const isDiscovery = (topic: string): boolean =>
    discoveryPrefixes.some((prefix) => topic.startsWith(`${prefix}/`));
  return {
    filters: [...laidOut.filters, ...discoveryPrefixes.map((prefix) => `${prefix}/+/+/+/config`)],
    open: (given) => {
      context = given;
    },
    reads: (topic) =>
      learned(topic) !== undefined ||
      (!foreign.has(topic) &&
        laidOut.reads(topic) &&
        (STATE_TOPIC.test(topic) || bases.has(topic.split("/").at(-2) ?? ""))),
    learn: (topic, payload) => {
      if (!isDiscovery(topic)) return false;
      if (topic.endsWith("/config") && payload.length > 0)
        for (const { config } of entityConfigs("sensor", payloadOf(payload)) ?? []) learnEntity(config);
      return topic.endsWith("/config");
    },
    decode: (topic, payload) => {
      if (foreign.has(topic)) return undefined;
      const names = learned(topic);
      if (names === undefined) return isDiscovery(topic) ? [] : laidOut.decode(topic, payload);
      const said = new Said(FAMILY, names.device);
      read(said, payloadOf(payload), names);
      return said.decoded();
    },
    // After a restart of the gateway, a switch may be set before it has spoken again.
    encode: ({ name, state, field = `switch/${state.replaceAll("-", "_")}` }, value) =>
      field.startsWith("switch/")
        ? switched(`${bases.get(name) ?? name}/${field}/command`, "ON", "OFF")(value)
        : undefined,
  };
}

interface Component {
  readonly kind: string;
  readonly item: string;
  /** The topic below which it has its state and takes commands. */
  readonly topic: string;
}

function readComponent(
  said: Said,
  payload: Json,
  { kind, item: name, topic, declared }: Component & { readonly declared: Measuring | undefined },
): void {
  const [field, command] = [`${kind}/${name}`, `${topic}/command`];
  const isUndeclared = declared === undefined;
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
        said.measure(field, payload, { name, isUndeclared, ...declared }) ||
        /^(?:nan|None)?$/.test(String(payload))
      )
        return;
      return said.text(field, payload, { name, kind: "text", isSettable: false });
    case "binary_sensor":
      return said.state(field, payload, {
        name,
        isUndeclared,
        isSettable: false,
        ...(declared?.class && { class: declared.class }),
      });
    case "number":
      return said.state(field, payload, {
        name,
        control: written(command),
        ...(declared?.unit && { unit: declared.unit }),
      });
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
      return said.event(field, fieldsOf(payload).event_type, {
        name,
        path: "event_type",
        ...(declared?.class && { class: declared.class }),
      });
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
