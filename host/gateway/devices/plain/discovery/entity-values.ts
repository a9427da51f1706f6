/**
 * Turns one entity of Home Assistant into values. A sensor has one value. A light or a thermostat has
 * several, each with topics and templates of its own. The keys and their defaults are those of Home
 * Assistant's MQTT integration.
 */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import { type Accepted, LAST_RESET_PART } from "../../../../model/device-model.ts";
import { sentAsOf, type Worded } from "../../../../model/value-words.ts";
import type { Json } from "../payload.ts";
import type { Measuring } from "../said.ts";
import { type Config, classOf, type EntityConfig, metricMeaningOf, textOf } from "./configs.ts";
import { acceptedBy } from "./entity-ranges.ts";

/** What to publish: the payload itself, or the variables for the command's template. */
export interface Command {
  readonly topic: string;
  readonly payload: string;
  readonly template?: string | undefined;
  readonly variables?: Readonly<Record<string, Json>>;
}

export interface EntityValue {
  readonly worded?: Worded;
  /** It is added to the entity's name, and is empty for the entity's main value. */
  readonly part: string;
  /**
   * - number: a reading, where anything else is an error.
   * - sensor: a reading if it is a number, or else a text.
   * - setting: a number that is a state.
   * - time: a state in milliseconds since 1970.
   */
  readonly sort: "number" | "sensor" | "setting" | "time" | "boolean" | "word" | "text" | "event";
  readonly topic?: string | undefined;
  readonly template?: string | undefined;
  /** The key of the JSON object that holds the value, after any template. */
  readonly key?: string;
  /**
   * What the payloads stand for. A word or an event that is not listed stays as it is, unless `isOnlyListed`.
   */
  readonly words?: ReadonlyMap<string, Value>;
  readonly isOnlyListed?: boolean;
  readonly meaning?: Measuring;
  readonly accepts?: Accepted | undefined;
  readonly command?: ((value: Value) => Command | undefined) | undefined;
}

/** Home Assistant compares payloads as Python's texts, where true is "True". */
export function wordOf(value: Json | undefined): string {
  const text = String(value).trim();
  return text === "true" ? "True" : text === "false" ? "False" : text;
}

/** Returns undefined for a platform that the gateway does not read. */
export function entityValues(entity: EntityConfig): readonly EntityValue[] | undefined {
  return PLATFORMS.get(entity.platform)?.(new Entity(entity.config))
    .filter((one) => one.topic !== undefined || one.command !== undefined)
    .map((one) => (one.command === undefined ? one : { ...one, accepts: acceptedBy(entity, one.part) }));
}

class Entity {
  readonly config: Config;

  constructor(config: Config) {
    this.config = config;
  }

  text(...keys: readonly string[]): string | undefined {
    return keys.map((key) => textOf(this.config, key)).find((text) => text !== undefined);
  }

  /** Returns a payload as Home Assistant publishes it. */
  payload(key: string, usual: string): string {
    const value = this.config[key] ?? usual;
    return typeof value === "boolean" ? wordOf(value) : String(value);
  }

  get meaning(): Measuring {
    const unit = this.text("unit_of_measurement");
    return { ...classOf(this.config), ...(unit && { unit }) };
  }

  /** The topic and template of the entity's main value. */
  get state(): Pick<EntityValue, "part" | "topic" | "template"> {
    return {
      part: "",
      topic: this.text("state_topic"),
      template: this.text("state_value_template", "value_template"),
    };
  }

  /**
   * Returns a command that publishes what `payloadOf` gives, through the command's template if it has one.
   */
  command(
    prefix: string,
    payloadOf: (value: Value) => Value | undefined,
    variablesOf: (value: Value) => Command["variables"] = () => ({}),
  ): EntityValue["command"] {
    const topic = this.text(`${prefix}command_topic`);
    if (topic === undefined) return undefined;
    const template = this.text(`${prefix}command_template`);
    return (wanted) => {
      const value = payloadOf(wanted);
      return value === undefined
        ? undefined
        : { topic, payload: String(value), template, variables: { value, ...variablesOf(value) } };
    };
  }

  /** Returns a boolean. `keys` name the payloads that switch it, and `reported` those that it reports. */
  switched(
    keys: Pair,
    usual: Pair,
    reported: Pair = [this.payload(keys[0], usual[0]), this.payload(keys[1], usual[1])],
  ): EntityValue {
    const [on, off] = [this.payload(keys[0], usual[0]), this.payload(keys[1], usual[1])];
    return {
      ...this.state,
      sort: "boolean",
      words: new Map([
        [wordOf(reported[1]), false],
        [wordOf(reported[0]), true],
      ]),
      worded: sentAsOf(reported[1], reported[0]),
      meaning: classOf(this.config),
      command: this.command("", (value) => (typeof value === "boolean" ? (value ? on : off) : undefined)),
    };
  }

  /** Returns a value whose keys start with `prefix`, such as `brightness_state_topic`. */
  part(part: string, prefix: string, sort: "setting" | "word", meaning: Measuring = {}): EntityValue {
    const topic = this.text(`${prefix}_state_topic`);
    const template = this.text(`${prefix}_state_template`, `${prefix}_value_template`, "value_template");
    return {
      part,
      sort,
      topic,
      template,
      meaning,
      command: this.command(`${prefix}_`, sort === "word" ? asText : asNumber),
    };
  }

  /** Returns a value that cannot be set, whose keys are `<prefix>_topic` and `<prefix>_template`. */
  shown(part: string, prefix: string, sort: EntityValue["sort"], meaning: Measuring = {}): EntityValue {
    return {
      part,
      sort,
      meaning,
      topic: this.text(`${prefix}_topic`),
      template: this.text(`${prefix}_template`, "value_template"),
    };
  }
}

type Pair = readonly [on: string, off: string];

const ON_OFF_KEYS: Pair = ["payload_on", "payload_off"];
const ON_OFF: Pair = ["ON", "OFF"];
const asNumber = (value: Value): Value | undefined => (typeof value === "number" ? value : undefined);
const asText = (value: Value): Value | undefined => (typeof value === "boolean" ? undefined : String(value));

function sensor(entity: Entity): EntityValue[] {
  const meaning = { ...entity.meaning, ...metricMeaningOf(entity.config) };
  if (/^(?:enum|date|timestamp)$/.test(meaning.class ?? ""))
    return [{ ...entity.state, sort: meaning.class === "enum" ? "word" : "text", meaning }];
  const value: EntityValue = {
    ...entity.state,
    sort: Object.keys(meaning).length > 0 ? "number" : "sensor",
    meaning,
  };
  const template = entity.text("last_reset_value_template");
  if (template === undefined || meaning.kind !== "total") return [value];
  return [
    value,
    { ...entity.state, part: LAST_RESET_PART, sort: "time", template, meaning: { class: "timestamp" } },
  ];
}

function binarySensor(entity: Entity): EntityValue[] {
  const value = { ...entity.switched(ON_OFF_KEYS, ON_OFF), command: undefined };
  // An alarm stays a state, so that it raises its alert.
  const isAlarm = /^(?:moisture|smoke|gas|carbon_monoxide)$/.test(value.meaning?.class ?? "");
  if (entity.config.off_delay === undefined || isAlarm) return [value];
  const words = new Map([[wordOf(entity.payload("payload_on", "ON")), true]]);
  return [{ ...value, sort: "event", words, isOnlyListed: true }];
}

function toggle(entity: Entity): EntityValue[] {
  const reported = (key: string, at: 0 | 1): string =>
    entity.payload(key, entity.payload(ON_OFF_KEYS[at], ON_OFF[at]));
  return [entity.switched(ON_OFF_KEYS, ON_OFF, [reported("state_on", 0), reported("state_off", 1)])];
}

function lock(entity: Entity): EntityValue[] {
  const reported: Pair = [
    entity.payload("state_locked", "LOCKED"),
    entity.payload("state_unlocked", "UNLOCKED"),
  ];
  const value = entity.switched(["payload_lock", "payload_unlock"], ["LOCK", "UNLOCK"], reported);
  // The gateway has no code to give, which is None to Home Assistant too.
  const withCode = (wanted: Value): Command | undefined => {
    const command = value.command?.(wanted);
    return command && { ...command, variables: { ...command.variables, code: null } };
  };
  // A lock that is moving or jammed keeps that word.
  return [{ ...value, sort: "word", command: value.command && withCode }];
}

function light(entity: Entity): EntityValue[] {
  const [schema, topic, command] = [
    entity.text("schema"),
    entity.text("state_topic"),
    entity.text("command_topic"),
  ];
  const send = (payload: string, more: Partial<Command> = {}): Command | undefined =>
    command === undefined ? undefined : { topic: command, payload, ...more };
  const words = new Map([
    ["ON", true],
    ["OFF", false],
    ["on", true],
    ["off", false],
  ]);
  if (schema === "template") {
    const on = (variables: Readonly<Record<string, Json>>): Command | undefined =>
      send("", { template: entity.text("command_on_template"), variables: { state: "on", ...variables } });
    const off = send("", { template: entity.text("command_off_template"), variables: { state: "off" } });
    const template = entity.text("brightness_template");
    const level: EntityValue = {
      part: "brightness",
      sort: "setting",
      topic,
      template,
      command: (value) => (typeof value === "number" ? on({ brightness: value }) : undefined),
    };
    return [
      {
        part: "",
        sort: "boolean",
        topic,
        template: entity.text("state_template"),
        words,
        command: (value) => (value === true ? on({}) : value === false ? off : undefined),
      },
      ...(template === undefined ? [] : [level]),
    ];
  }
  if (schema !== "json")
    return [
      entity.switched(ON_OFF_KEYS, ON_OFF),
      entity.part("brightness", "brightness", "setting"),
      entity.part("color-temp", "color_temp", "setting"),
      { ...entity.part("color", "rgb", "word"), command: entity.command("rgb_", asText, channelsOf) },
    ];
  const number = (key: string): EntityValue => ({
    ...{ part: key, sort: "setting", topic, key },
    command: (value) =>
      typeof value === "number" ? send(JSON.stringify({ state: "ON", [key]: value })) : undefined,
  });
  const power = (value: Value): Command | undefined =>
    typeof value === "boolean" ? send(JSON.stringify({ state: value ? "ON" : "OFF" })) : undefined;
  return [
    { part: "", sort: "boolean", topic, key: "state", words, command: power },
    number("brightness"),
    number("color_temp"),
  ];
}

/** Returns the variables of a color such as 255,0,9. */
function channelsOf(color: Value): Command["variables"] {
  const [red = 0, green = 0, blue] = /^\d+, *\d+, *\d+$/.test(String(color))
    ? String(color).split(",").map(Number)
    : [];
  return blue === undefined ? {} : { red, green, blue };
}

function cover(entity: Entity): EntityValue[] {
  const states = ["open", "opening", "closed", "closing", "stopped"];
  const words = new Map(states.map((state) => [wordOf(entity.payload(`state_${state}`, state)), state]));
  const payloads = new Map([
    ["open", entity.payload("payload_open", "OPEN")],
    ["closed", entity.payload("payload_close", "CLOSE")],
    ["stopped", entity.payload("payload_stop", "STOP")],
  ]);
  const topic = entity.text("set_position_topic");
  const template = entity.text("set_position_template");
  const ends = { position_open: 100, position_closed: 0, tilt_min: 0, tilt_max: 100 };
  const range = Object.fromEntries(
    Object.entries(ends).map(([key, usual]) => [key, Number(entity.config[key] ?? usual)]),
  );
  const moveTo = (position: Value): Command | undefined =>
    topic === undefined || typeof position !== "number"
      ? undefined
      : { topic, payload: String(position), template, variables: { value: position, position, ...range } };
  return [
    {
      ...entity.state,
      sort: "word",
      words,
      meaning: classOf(entity.config),
      command: entity.command("", (value) => payloads.get(String(value))),
    },
    {
      ...entity.shown("position", "position", "setting"),
      template: entity.text("position_template"),
      command: topic === undefined ? undefined : moveTo,
    },
    {
      ...entity.shown("tilt", "tilt_status", "setting"),
      template: entity.text("tilt_status_template"),
      command: entity.command("tilt_", asNumber, (value) => ({ tilt_position: value, ...range })),
    },
  ];
}

function climate(entity: Entity): EntityValue[] {
  const unit = entity.text("temperature_unit");
  const degrees = unit === undefined ? {} : { unit };
  return [
    entity.shown("current-temperature", "current_temperature", "number", {
      ...degrees,
      class: "temperature",
    }),
    entity.shown("current-humidity", "current_humidity", "number", { unit: "%", class: "humidity" }),
    entity.shown("action", "action", "word"),
    entity.part("target-temperature", "temperature", "setting", degrees),
    entity.part("target-low", "temperature_low", "setting", degrees),
    entity.part("target-high", "temperature_high", "setting", degrees),
    entity.part("target-humidity", "target_humidity", "setting", { unit: "%" }),
    entity.part("mode", "mode", "word"),
    entity.part("fan-mode", "fan_mode", "word"),
    entity.part("swing-mode", "swing_mode", "word"),
    entity.part("preset", "preset_mode", "word"),
  ];
}

function trigger(entity: Entity): EntityValue[] {
  const { payload } = entity.config;
  const happened = [entity.text("type"), entity.text("subtype")]
    .filter((word) => word !== undefined)
    .join(" ");
  const only =
    payload === undefined ? {} : { words: new Map([[wordOf(payload), happened]]), isOnlyListed: true };
  return [
    {
      part: "",
      sort: "event",
      topic: entity.text("topic"),
      template: entity.text("value_template"),
      ...only,
    },
  ];
}

const settable =
  (sort: "setting" | "word" | "text") =>
  (entity: Entity): EntityValue[] => [
    {
      ...entity.state,
      sort,
      meaning: entity.meaning,
      command: entity.command("", sort === "setting" ? asNumber : asText),
    },
  ];

const pressed =
  (key: string, usual: string) =>
  (entity: Entity): EntityValue[] => [
    {
      part: "",
      sort: "boolean",
      command: entity.command("", (value) => (value === true ? entity.payload(key, usual) : undefined)),
    },
  ];

const PLATFORMS = new Map<string, (entity: Entity) => EntityValue[]>([
  ["sensor", sensor],
  ["binary_sensor", binarySensor],
  ["switch", toggle],
  ["lock", lock],
  ["light", light],
  [
    "fan",
    (entity) => [
      entity.switched(ON_OFF_KEYS, ON_OFF),
      entity.part("speed", "percentage", "setting"),
      entity.part("preset", "preset_mode", "word"),
    ],
  ],
  ["humidifier", (entity) => [entity.switched(ON_OFF_KEYS, ON_OFF), ...climate(entity)]],
  ["cover", cover],
  ["valve", cover],
  ["climate", climate],
  ["water_heater", climate],
  ["number", settable("setting")],
  ["select", settable("word")],
  ["alarm_control_panel", (entity) => [{ ...entity.state, sort: "word" }]],
  ["device_tracker", (entity) => [{ ...entity.state, sort: "word" }]],
  ["text", settable("text")],
  ["button", pressed("payload_press", "PRESS")],
  ["scene", pressed("payload_on", "ON")],
  [
    "event",
    (entity) => [{ ...entity.state, sort: "event", key: "event_type", meaning: classOf(entity.config) }],
  ],
  ["device_automation", trigger],
]);
