/**
 * Turns one entity of Home Assistant into values. A sensor has one value. A light or a thermostat has
 * several, each with topics and templates of its own. The keys and their defaults are those of Home
 * Assistant's MQTT integration.
 */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import { LAST_RESET_PART } from "../../../../model/device-model.ts";
import type { Json } from "../payload.ts";
import { classOf, type EntityConfig, metricMeaningOf } from "./configs.ts";
import {
  asNumber,
  asText,
  type Command,
  Entity,
  type EntityValue,
  type Pair,
  wordOf,
} from "./entity-keys.ts";
import { acceptedBy } from "./entity-ranges.ts";
import { cover, valve } from "./openings.ts";

/** Returns undefined for a platform that the gateway does not read. */
export function entityValues(entity: EntityConfig): readonly EntityValue[] | undefined {
  return PLATFORMS.get(entity.platform)?.(new Entity(entity.config))
    .filter((one) => one.topic !== undefined || one.command !== undefined)
    .map((one) => (one.command === undefined ? one : { ...one, accepts: acceptedBy(entity, one.part) }));
}

const ON_OFF_KEYS: Pair = ["payload_on", "payload_off"];
const ON_OFF: Pair = ["ON", "OFF"];

function expiring({ config }: Entity, values: EntityValue[]): EntityValue[] {
  const expiresMs = 1000 * Number(config.expire_after);
  return expiresMs > 0 && Number.isFinite(expiresMs) ? values.map((one) => ({ ...one, expiresMs })) : values;
}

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
  // Up to version 0.6.0, the abbreviation off_dly gave a state.
  return [
    { ...value, sort: "event", words, isOnlyListed: true },
    { ...value, isFormer: true },
  ];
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
  // A lock that is moving or jammed keeps its own word for that.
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
    const onTemplate = entity.text("command_on_template");
    const on = (variables: Readonly<Record<string, Json>>): Command | undefined =>
      send("", { template: onTemplate, variables: { state: "on", ...variables } });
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

/** A thermostat never reports its power, so only the command `set` can switch it. */
function thermostat(entity: Entity): EntityValue[] {
  if (entity.text("power_command_topic") === undefined) return climate(entity);
  const [on, off] = [entity.payload("payload_on", "ON"), entity.payload("payload_off", "OFF")];
  const command = entity.command("power_", (value) =>
    value === true ? on : value === false ? off : undefined,
  );
  return [...climate(entity), { part: "power", sort: "boolean", command }];
}

function alarmPanel(entity: Entity): EntityValue[] {
  const value: EntityValue = { ...entity.state, sort: "word" };
  // Only Home Assistant checks a code that the message spells out, so the gateway would bypass it.
  const { code = null } = entity.config;
  if (code !== null && !/^REMOTE_CODE/.test(String(code))) return [value];
  const modes = ["home", "away", "night", "vacation", "custom_bypass"].map(
    (mode) => [`armed_${mode}`, [`payload_arm_${mode}`, `ARM_${mode.toUpperCase()}`]] as const,
  );
  const command = entity.worded(
    {
      ...Object.fromEntries(modes),
      disarmed: ["payload_disarm", "DISARM"],
      triggered: ["payload_trigger", "TRIGGER"],
    },
    (action) => ({ action, code: null }),
  );
  return [{ ...value, command }];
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
  (entity: Entity): EntityValue[] => {
    const payload = entity.payload(key, usual);
    return [
      {
        part: "",
        sort: "boolean",
        command: entity.command("", (value) => (value === true ? payload : undefined)),
      },
    ];
  };

const PLATFORMS = new Map<string, (entity: Entity) => EntityValue[]>([
  ["sensor", (entity) => expiring(entity, sensor(entity))],
  ["binary_sensor", (entity) => expiring(entity, binarySensor(entity))],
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
  ["valve", valve],
  ["climate", thermostat],
  ["water_heater", thermostat],
  ["number", settable("setting")],
  ["select", settable("word")],
  ["alarm_control_panel", alarmPanel],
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
