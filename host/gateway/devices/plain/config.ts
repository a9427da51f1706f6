/** The section `plain` of tardigrade.yaml, which describes third-party devices. */
import { Type } from "typebox";
import { closed, oneOf, section, text, whole } from "../../../io/yaml/schema-parts.ts";
import { METRIC_KINDS } from "../../../model/device-model.ts";
import { DEFAULT_TOPICS, FAMILIES, type Family } from "../../../model/family-names.ts";

const shortText = (description: string) => text(description, { pattern: "^[^\\u0000-\\u001f]{1,128}$" });
const PLAIN_TOPIC = "^(?!tardi/)(?!\\$)[^#+\\s]{1,128}$";

const sentValue = (description: string) =>
  Type.Optional(Type.Union([Type.Boolean(), Type.Number(), Type.String({ maxLength: 64 })], { description }));

const PlainField = Type.Object(
  {
    path: Type.Optional(
      shortText("Path of the value in a JSON payload, such as ENERGY.Power; * is a wildcard"),
    ),
    metric: Type.Optional(
      shortText("Store the value as a reading of this metric; {1} stands for what the wildcard matched"),
    ),
    unit: Type.Optional(text("Unit of the reading, in UCUM notation", { pattern: "^[!-~]{1,32}$" })),
    scale: Type.Optional(
      Type.Number({ description: "Factor by which the value is multiplied", minimum: -1e12, maximum: 1e12 }),
    ),
    offset: Type.Optional(
      Type.Number({ description: "Number that is added after scale", minimum: -1e12, maximum: 1e12 }),
    ),
    state: Type.Optional(shortText("Store the value as this reported state instead of as a metric")),
    on: sentValue("Value that the device sends when the state is true, such as leak"),
    off: sentValue("Value that the device sends when the state is false, such as normal"),
    event: Type.Optional(
      shortText("Record each value as an event of this name, such as the press of a button"),
    ),
    as: Type.Optional(
      text(
        "Use the value as this name in braces, as in a metric named {sensor}; with device, it names the device",
        {
          pattern: "^[a-z]{1,32}$",
        },
      ),
    ),
    kind: Type.Optional(
      oneOf(METRIC_KINDS, {
        description: "What sort of metric it is (default: measurement, or counter for energy)",
      }),
    ),
    class: Type.Optional(
      text("What the value is about, as a device class of Home Assistant, such as water, smoke or moisture", {
        pattern: "^[a-z0-9_]{1,48}$",
      }),
    ),
    wrapsAt: Type.Optional(
      Type.Number({
        description: "Value at which a counter starts again at 0, after scale",
        exclusiveMinimum: 0,
      }),
    ),
    timeZone: Type.Optional(shortText("Time zone of a time that names none, such as Europe/Berlin or UTC")),
    time: Type.Optional(
      Type.Literal(true, {
        description: "Use the value as the time of measurement: ISO 8601, or seconds or ms since 1970",
      }),
    ),
  },
  closed,
);

const PlainRule = Type.Object(
  {
    family: text("Prefix of the device ids, also shown as the devices' app name", {
      pattern: "^[a-z0-9]{1,16}$",
    }),
    topic: text(
      "MQTT topic to match, with {device} as one level unless a field names the device, such as weather/{device}/state",
      {
        pattern: PLAIN_TOPIC,
      },
    ),
    fields: Type.Array(PlainField, {
      maxItems: 512,
      default: [],
      description: "Values to extract from the payload",
    }),
    silentSeconds: Type.Optional(
      whole(
        "Seconds without a message after which a device of this family is silent (default: learnt, up to 25 hours)",
        { minimum: 60, maximum: 604_800 },
      ),
    ),
    presence: Type.Optional(
      Type.Object(
        {
          online: shortText("Payload that means that the device is online"),
          offline: shortText("Payload that means that the device is offline"),
        },
        { ...closed, description: "Treat the payload as the device's online or offline status" },
      ),
    ),
  },
  closed,
);

const PlainControl = Type.Object(
  {
    family: text("Family of the devices to control, as named in their rule", { pattern: "^[a-z0-9]{1,16}$" }),
    state: shortText("State that this control changes; {1} stands for the part of the name that varies"),
    topic: text("Where to publish, such as weather/{device}/set", { pattern: PLAIN_TOPIC }),
    on: Type.Optional(shortText("Payload to publish for true")),
    off: Type.Optional(shortText("Payload to publish for false")),
    payload: Type.Optional(
      shortText("Payload to publish for other values, in which {value} is replaced by the value"),
    ),
  },
  closed,
);

/** Valid MQTT, and nothing that is below tardi/ or everything. */
const PLUGIN_FILTER = "^(?!tardi(?:/|$))(?!\\$)(?:\\+|[^#+/\\s]+)(?:/(?:\\+|[^#+/\\s]*))*(?:/#)?$";
const filters = (description: string) =>
  Type.Array(Type.String({ pattern: PLUGIN_FILTER, maxLength: 128 }), {
    maxItems: 16,
    default: [],
    description,
  });

const PlainPlugin = Type.Object(
  {
    file: text("WebAssembly component file, from `tardi plugin build` or another tool"),
    family: text("Name of the plugin, and prefix of its device ids", { pattern: "^[a-z0-9]{1,16}$" }),
    filters: filters("MQTT topic filters of the messages that the plugin decodes, such as lora/+/up"),
    publish: filters(
      "Topic filters that the plugin may publish to, such as lora/+/down; if empty, it cannot publish",
    ),
    publishPerDay: Type.Optional(
      whole("Maximum number of messages to one device per day, such as 10 on The Things Network", {
        minimum: 1,
        maximum: 1_000_000,
      }),
    ),
    timeMs: whole("Time limit for one call of the plugin, in milliseconds", {
      minimum: 1,
      maximum: 10_000,
      default: 50,
    }),
    memoryMb: whole("Memory limit of the plugin, in megabytes", { minimum: 1, maximum: 256, default: 16 }),
  },
  closed,
);

const LEVEL = "[^#+/\\s{}%]+";
const PREFIX = `^(?!tardi(?:/|$))(?!\\$)${LEVEL}(?:/${LEVEL})*/?$`;
const WITH_DEVICE = `^(?!tardi/)(?!\\$)(?:${LEVEL}/)*\\{device\\}(?:/${LEVEL})*/?$`;
const FULL_TOPIC = `^(?!tardi/)(?!\\$)(?=.*%prefix%)(?=.*%topic%)(?:(?:%prefix%|%topic%|${LEVEL})(?:/|$))+$`;

const layouts = (family: Family, description: string, pattern: string) =>
  Type.Optional(
    Type.Array(text(description, { pattern }), {
      minItems: 1,
      maxItems: 16,
      description: `${description} (default: ${DEFAULT_TOPICS[family].map((one) => `\`${one}\``).join(", ")})`,
    }),
  );

const PlainTopics = Type.Object(
  {
    tasmota: layouts(
      "tasmota",
      "Tasmota's FullTopic settings, with %prefix% and %topic% as levels",
      FULL_TOPIC,
    ),
    shelly: layouts(
      "shelly",
      "Topic prefixes of Shelly Gen2 and later, with {device} as one level",
      WITH_DEVICE,
    ),
    esphome: layouts("esphome", "ESPHome's topic prefixes, with {device} as one level", WITH_DEVICE),
    zigbee2mqtt: layouts("zigbee2mqtt", "Base topics of the Zigbee2MQTT bridges", PREFIX),
    homie: layouts("homie", "Homie's base topics", PREFIX),
    rtl433: layouts("rtl433", "Topic filters of rtl_433's events", PLUGIN_FILTER),
    ttn: layouts("ttn", "Topic filters of The Things Stack's uplinks", PLUGIN_FILTER),
    chirpstack: layouts("chirpstack", "Topic filters of ChirpStack's events", PLUGIN_FILTER),
    influx: layouts("influx", "Topic prefixes of InfluxDB points, with {device} as one level", WITH_DEVICE),
    homeassistant: layouts("homeassistant", "Home Assistant's discovery prefixes", PREFIX),
  },
  { ...closed, description: "Topics of the families, where they differ from the defaults" },
);

export const PlainSensor = Type.Object(
  {
    address: text("The sensor's address in quotes, such as the Id of a DS18B20 in Tasmota's messages", {
      pattern: "^[0-9A-Fa-f]{8,12}$",
    }),
    metric: text("Metric of the same device that gets its readings from now on"),
    device: Type.Optional(text("Only while the sensor is connected to this device")),
  },
  closed,
);

export const Plain = section(
  {
    families: Type.Array(
      oneOf(FAMILIES, { description: "A device family, which is recognised by its topics" }),
      {
        maxItems: FAMILIES.length,
        default: [],
        description: "Built-in families of third-party devices to accept",
      },
    ),
    topics: Type.Optional(PlainTopics),
    birthMessage: Type.Optional(
      Type.Boolean({
        description:
          "Publish online on Home Assistant's status topic once after each gap, so that devices repeat their discovery messages and Zigbee2MQTT its cache (default: true)",
      }),
    ),
    sensors: Type.Optional(
      Type.Array(PlainSensor, {
        maxItems: 1000,
        description: "Sensors that take over the series of those that they have replaced",
      }),
    ),
    rules: Type.Array(PlainRule, {
      maxItems: 100,
      default: [],
      description: "Rules that decode the messages of other third-party devices",
    }),
    controls: Type.Array(PlainControl, {
      maxItems: 100,
      default: [],
      description: "MQTT messages that change the states of those devices",
    }),
    plugins: Type.Array(PlainPlugin, {
      maxItems: 16,
      default: [],
      description: "WebAssembly plugins that decode other message formats",
    }),
  },
  "Third-party devices that send JSON or text over MQTT or HTTP",
);
