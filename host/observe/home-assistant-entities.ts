/**
 * A device's metrics, states and events as Home Assistant's entities. Templates are Jinja: names come from
 * devices, so they stand in them as string literals only, and what is not there yet is `none`, which every
 * platform takes for "unknown".
 */
import type { Value } from "../../protocols/messages.generated.ts";
import type { Accepted, EventModel, MetricKind, StateModel } from "../model/device-model.ts";
import type { MetricSummary } from "../model/service/devices.ts";
import { DETECTED_CLASSES, EVENT_CLASSES, METRIC_CLASSES, STATE_CLASSES } from "../model/value-classes.ts";

export type Component = { readonly platform: string } & Readonly<Record<string, unknown>>;

/** The UCUM codes that Home Assistant writes in a way that spellingOf() cannot derive. */
const SPELLINGS = new Map(
  Object.entries({
    "1": "",
    Cel: "°C",
    "[degF]": "°F",
    deg: "°",
    "[gal_us]": "gal",
    "[gal_us]/min": "gal/min",
    "mm[Hg]": "mmHg",
    "[in_i'Hg]": "inHg",
    "[mi_i]/h": "mph",
    "[cft_i]": "ft³",
    "[lb_av]": "lb",
    "[oz_av]": "oz",
    l: "L",
  }),
);

/** A metric without a class gets the first of these that takes its unit and its kind. */
const CLASSES_BY_UNIT = [
  ..."temperature,power,voltage,current,energy,apparent_power,reactive_power,reactive_energy".split(","),
  ..."frequency,pressure,illuminance,irradiance,duration,distance,weight,volume,volume_flow_rate".split(","),
  ..."speed,conductivity,data_size,data_rate".split(","),
];

/** Home Assistant needs both ends of a range, and takes no finer step than this. */
const UNLIMITED = 1e15;
const STEP_MIN = 0.001;

const STATE_CLASS: Readonly<Record<MetricKind, string>> = {
  measurement: "measurement",
  counter: "total_increasing",
  total: "total",
  angle: "measurement_angle",
};

export function sensorOf(metric: MetricSummary, unique: string): Component {
  const { name, kind = "measurement" } = metric;
  // Home Assistant wants no unit for pH, and refuses an angle in any other unit than degrees.
  const unit = kind === "angle" ? "°" : metric.class === "ph" ? "" : spellingOf(metric.unit);
  const named = classOf(metric, unit);
  return {
    platform: "sensor",
    name: metric.label ?? name,
    unique_id: unique,
    value_template: `{{ ((value_json.metrics | default({}, true))[${literal(name)}] | default({}, true)).value | default(none) }}`,
    // A sum of money can only be a total.
    state_class: named === "monetary" ? "total" : STATE_CLASS[kind],
    ...(unit === "" ? {} : { unit_of_measurement: unit }),
    ...(named === undefined ? {} : { device_class: named }),
  };
}

/** Returns a class that takes the unit and the kind. Home Assistant refuses an entity with any other. */
function classOf(
  { name, kind = "measurement", class: declared }: MetricSummary,
  unit: string,
): string | undefined {
  if (declared === "monetary") return kind === "counter" || kind === "total" ? declared : undefined;
  const byName = ["humidity", "battery"].filter((one) => name.endsWith(one));
  const candidates = [declared ?? "", ...byName, ...(unit === "dBm" ? ["signal_strength"] : CLASSES_BY_UNIT)];
  return candidates.find((one) => {
    const { units = [], kinds = [] } = METRIC_CLASSES.get(one) ?? {};
    return units.includes(unit) && kinds.includes(kind);
  });
}

function spellingOf(ucum: string): string {
  return (
    SPELLINGS.get(ucum) ??
    ucum
      .replace(/\[(\w+?)(_i)?]/g, "$1")
      .replace(/(?<=[a-z])\.(?=[a-z])/gi, "")
      .replace(/(?<=m|ft)[23](?!\d)/g, (power) => (power === "2" ? "²" : "³"))
      .replace(/^[uμ](?=[gSV]\b)/, "µ")
      .replace(/By\b/, "B")
  );
}

export interface ControlOptions {
  readonly unique: string;
  /** The topic that changes the device's desired state. */
  readonly set: string;
  readonly isSettable: boolean;
}

export function controlOf(state: StateModel, value: Value, options: ControlOptions): Component {
  const { name, class: named = "", isInverted = false } = state;
  const isFlag = typeof value === "boolean";
  const isSettable = options.isSettable && !state.isReadOnly && !(isFlag && DETECTED_CLASSES.includes(named));
  const place = `(value_json.reported | default({}, true))[${literal(name)}] | default(none)`;
  const common = {
    name: state.label ?? name,
    unique_id: options.unique,
    ...(isSettable ? { command_topic: options.set } : {}),
  };
  if (isFlag && !isSettable) {
    // ON means that the class applies. Without a class, the entity shows the value as it is.
    const hasClass = STATE_CLASSES.includes(named);
    const words = hasClass && isInverted ? "{true: 'OFF', false: 'ON'}" : "{true: 'ON', false: 'OFF'}";
    return {
      platform: "binary_sensor",
      ...common,
      value_template: `{{ ${words}[${place}] | default(none) }}`,
      ...(hasClass && { device_class: named }),
    };
  }
  if (isFlag)
    return {
      platform: "switch",
      ...common,
      value_template: `{{ {true: 'ON', false: 'OFF'}[${place}] | default(none) }}`,
      state_on: "ON",
      state_off: "OFF",
      payload_on: JSON.stringify({ [name]: true }),
      payload_off: JSON.stringify({ [name]: false }),
    };
  const isNumber = typeof value === "number";
  const unit = isNumber ? spellingOf(state.unit ?? "") : "";
  const measured = unit === "" ? {} : { unit_of_measurement: unit };
  if (!isSettable) return { platform: "sensor", ...common, value_template: `{{ ${place} }}`, ...measured };
  const settable = { ...common, command_template: `{{ {${literal(name)}: value} | tojson }}` };
  const { accepts = {} } = state;
  if (isNumber)
    return {
      platform: "number",
      ...settable,
      value_template: `{{ ${place} }}`,
      ...rangeOf(accepts, value),
      mode: "box",
      ...measured,
    };
  return {
    platform: "text",
    ...settable,
    value_template: `{{ ${place.replace("default(none)", "default('')")} }}`,
    // Only a new entity is hidden behind its list. People's automations keep one that they have.
    ...(accepts.choices && { enabled_by_default: false }),
  };
}

/** Returns the list that stands beside a text with choices, or undefined for any other state. */
export function selectOf(state: StateModel, value: Value, options: ControlOptions): Component | undefined {
  const { enabled_by_default: _hidden, ...text } = controlOf(state, value, options);
  const choices = state.accepts?.choices;
  if (text.platform !== "text" || choices === undefined) return undefined;
  // Home Assistant shows no value that is not an option, such as the "opening" of a cover.
  return { ...text, platform: "select", options: [...new Set([...choices, value])] };
}

/** Home Assistant shows no number outside the range, so the range includes the present value. */
function rangeOf(
  { min = -UNLIMITED, max = UNLIMITED, step = 0 }: Accepted,
  value: number,
): Required<Omit<Accepted, "choices">> {
  const low = Math.min(min, value);
  const by = Math.max(step, STEP_MIN);
  // It also refuses a range without a width.
  const high = Math.max(max, value);
  return { min: low, max: high > low ? high : low + by, step: by };
}

/**
 * Home Assistant drops an event whose type was not announced, and the values of an event are not known in
 * advance. The type is therefore the event's name, and the value is an attribute. All events of a device
 * share `topic`, and an entity ignores a message that its template leaves empty.
 */
export function eventOf(
  { name, label = name, class: named = "" }: EventModel,
  unique: string,
  topic: string,
): Component {
  return {
    platform: "event",
    name: label,
    unique_id: unique,
    state_topic: topic,
    event_types: [name],
    value_template: `{{ value if value_json.event_type == ${literal(name)} else '' }}`,
    ...(EVENT_CLASSES.includes(named) && { device_class: named }),
  };
}

/** A string of Jinja, whose escapes are Python's: those of JSON are among them. */
function literal(text: string): string {
  return `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
}
