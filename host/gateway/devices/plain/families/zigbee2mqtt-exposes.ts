/**
 * What the properties of a Zigbee2MQTT device mean. The bridge declares their types, units and access as
 * "exposes". It declares no classes, so those come from the names that all its converters share.
 */
import type { Accepted, MetricMeaning } from "../../../../model/device-model.ts";
import { choicesOf, rangeOf } from "../accepted.ts";
import { isRecord, type Json, PATH_CHARS_MAX } from "../payload.ts";

/** The bits of `access` that say that a property can be asked for, and set. */
const GET = 4;
const SET = 2;

export interface Exposed {
  readonly type: string;
  readonly label?: string;
  readonly unit?: string;
  readonly isSettable: boolean;
  readonly isGettable?: boolean;
  readonly accepts?: Accepted;
  /** The choices that are numbers. They are stored as words, and must be sent as numbers. */
  readonly numbers?: readonly Json[];
  /** The two values of a binary property. */
  readonly on?: Json;
  readonly off?: Json;
}

/** By the property's path in the payload. */
export type Exposes = ReadonlyMap<string, Exposed>;

/**
 * The units of the properties that have the same one in every converter. They count without a description.
 */
export const STANDARD_UNITS: ReadonlyMap<string, string> = new Map([
  ["temperature", "°C"],
  ["local_temperature", "°C"],
  ["device_temperature", "°C"],
  ["occupied_heating_setpoint", "°C"],
  ["current_heating_setpoint", "°C"],
  ["humidity", "%"],
  ["battery", "%"],
  ["power", "W"],
  ["energy", "kWh"],
  ["co2", "ppm"],
  ["illuminance_lux", "lx"],
  ["linkquality", "lqi"],
]);

/** Without a description, these are taken to be settable. */
export const USUALLY_SETTABLE =
  /^(?:(?:state|brightness|position)(?:_\w+)?|color_temp|tilt|(?:occupied|current)_heating_setpoint)$/;

const STATE_CLASSES: readonly (readonly [RegExp, string])[] = [
  [/^(?:active_)?water_leak(?:_(?:alarm|zone|wire)_\d|_both_zones)?$|_leak_detect/, "moisture"],
  [/^smoke(?:_alarm_\d)?$/, "smoke"],
  [/^gas(?:_alarm_\d)?$/, "gas"],
  [/^carbon_monoxide(?:_alarm_\d)?$/, "carbon_monoxide"],
  [/(?:^|_)battery_low(?:_\d+)?$/, "battery"],
  [/^contact$/, "door"],
  [/^(?:occupancy|presence)$/, "occupancy"],
  [/^tamper$/, "tamper"],
  [/^vibration$/, "vibration"],
];

const METRIC_MEANINGS: readonly (readonly [RegExp, MetricMeaning])[] = [
  [/^battery(?:_l?\d+)?$/, { class: "battery" }],
  [/^(?:reverse_)?water_(?:consumed|total)$/, { kind: "counter", class: "water" }],
  [/^wind_direction$/, { kind: "angle" }],
  [/^humidity$/, { class: "humidity" }],
  [/^soil_moisture$/, { class: "moisture" }],
  [/^co2$/, { class: "carbon_dioxide" }],
  [/^pm25$/, { class: "pm25" }],
  [/^pm10$/, { class: "pm10" }],
  [/^power_outage_count$/, { kind: "counter" }],
];

export const stateClassOf = remembered((path) => STATE_CLASSES.find(([names]) => names.test(path))?.[1]);
export const metricMeaningOf = remembered((path) => METRIC_MEANINGS.find(([names]) => names.test(path))?.[1]);

const REMEMBERED_MAX = 20_000;

function remembered<T>(find: (path: string) => T): (path: string) => T {
  const known = new Map<string, T>();
  return (path) => {
    if (known.has(path)) return known.get(path) as T;
    const found = find(path);
    if (known.size < REMEMBERED_MAX) known.set(path, found);
    return found;
  };
}

export function exposesOf(list: Json | undefined): Exposes {
  const exposes = new Map<string, Exposed>();
  gather(list, "", exposes);
  return exposes;
}

function gather(list: Json | undefined, prefix: string, into: Map<string, Exposed>): void {
  for (const one of Array.isArray(list) ? list : []) {
    // No payload has a longer path.
    if (!isRecord(one) || prefix.length > PATH_CHARS_MAX) continue;
    const { type, property, features, access, unit, label, endpoint } = one;
    if (Array.isArray(features)) {
      // A composite's values are in an object of their own. A light's or a lock's are beside the others.
      gather(features, type === "composite" ? `${prefix}${String(property)}.` : prefix, into);
      continue;
    }
    if (typeof property !== "string") continue;
    const isSettable = prefix === "" && typeof access === "number" && (access & SET) !== 0;
    const accepts =
      isSettable && (choicesOf(one.values) ?? rangeOf(one.value_min, one.value_max, one.value_step));
    const numbers = [one.values].flat().filter((choice) => typeof choice === "number");
    into.set(`${prefix}${property}`, {
      type: String(type),
      isSettable,
      ...(prefix === "" && typeof access === "number" && (access & GET) !== 0 && { isGettable: true }),
      ...(typeof label === "string" && prefix === "" && { label: endpoint ? `${label} ${endpoint}` : label }),
      ...(accepts && { accepts }),
      ...(numbers.length > 0 && { numbers }),
      ...(typeof unit === "string" ? { unit } : {}),
      ...(type === "binary" ? { on: one.value_on ?? true, off: one.value_off ?? false } : {}),
    });
  }
}
