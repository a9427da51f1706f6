/**
 * A device's metrics and states as Home Assistant's entities. Templates are Jinja: names come from devices,
 * so they stand in them as string literals only, and what is not there yet is `none`, which every platform
 * takes for "unknown".
 */
import type { Value } from "../../protocols/messages.generated.ts";
import type { MetricSummary } from "../gateway/features/devices/types.ts";

export type Component = { readonly platform: string } & Readonly<Record<string, unknown>>;

/** UCUM to what Home Assistant writes, and the device class that takes the unit. */
const UNITS: Readonly<Record<string, readonly [shown: string, deviceClass?: string]>> = {
  Cel: ["°C", "temperature"],
  K: ["K", "temperature"],
  W: ["W", "power"],
  kW: ["kW", "power"],
  V: ["V", "voltage"],
  mV: ["mV", "voltage"],
  A: ["A", "current"],
  mA: ["mA", "current"],
  "W.h": ["Wh", "energy"],
  "kW.h": ["kWh", "energy"],
  "MW.h": ["MWh", "energy"],
  "V.A": ["VA", "apparent_power"],
  var: ["var", "reactive_power"],
  "kvar.h": ["kvarh"],
  Hz: ["Hz", "frequency"],
  hPa: ["hPa", "pressure"],
  kPa: ["kPa", "pressure"],
  Pa: ["Pa", "pressure"],
  bar: ["bar", "pressure"],
  "[psi]": ["psi", "pressure"],
  lx: ["lx", "illuminance"],
  dBm: ["dBm", "signal_strength"],
  s: ["s", "duration"],
  min: ["min", "duration"],
  h: ["h", "duration"],
  d: ["d", "duration"],
  mm: ["mm", "distance"],
  cm: ["cm", "distance"],
  m: ["m", "distance"],
  g: ["g", "weight"],
  kg: ["kg", "weight"],
  "ug/m3": ["µg/m³"],
  "mg/m3": ["mg/m³"],
  "[ppm]": ["ppm"],
  "[ppb]": ["ppb"],
  m3: ["m³"],
  "m3/h": ["m³/h", "volume_flow_rate"],
  "L/min": ["L/min", "volume_flow_rate"],
  "km/h": ["km/h", "speed"],
  "m/s": ["m/s", "speed"],
  deg: ["°"],
  "[pH]": ["pH"],
  "uS/cm": ["µS/cm", "conductivity"],
};

export function sensorOf({ name, unit }: MetricSummary, unique: string): Component {
  const [shown, kind] = UNITS[unit] ?? [unit];
  const percent = unit !== "%" ? kind : ["humidity", "battery"].find((it) => name.endsWith(it));
  return {
    platform: "sensor",
    name,
    unique_id: unique,
    value_template: `{{ ((value_json.metrics | default({}, true))[${literal(name)}] | default({}, true)).value | default(none) }}`,
    state_class: kind === "energy" ? "total_increasing" : "measurement",
    ...(shown === "" || shown === "1" ? {} : { unit_of_measurement: shown }),
    ...(percent === undefined ? {} : { device_class: percent }),
  };
}

export function controlOf(
  name: string,
  value: Value,
  {
    unique,
    set,
    isSettable,
  }: { readonly unique: string; readonly set: string; readonly isSettable: boolean },
): Component {
  const place = `(value_json.reported | default({}, true))[${literal(name)}] | default(none)`;
  const common = { name, unique_id: unique, ...(isSettable ? { command_topic: set } : {}) };
  if (typeof value === "boolean") {
    return {
      platform: isSettable ? "switch" : "binary_sensor",
      ...common,
      value_template: `{{ {true: 'ON', false: 'OFF'}[${place}] | default(none) }}`,
      ...(isSettable
        ? {
            state_on: "ON",
            state_off: "OFF",
            payload_on: JSON.stringify({ [name]: true }),
            payload_off: JSON.stringify({ [name]: false }),
          }
        : {}),
    };
  }
  const isNumber = typeof value === "number";
  if (!isSettable) return { platform: "sensor", ...common, value_template: `{{ ${place} }}` };
  return {
    platform: isNumber ? "number" : "text",
    ...common,
    value_template: `{{ ${isNumber ? place : place.replace("default(none)", "default('')")} }}`,
    command_template: `{{ {${literal(name)}: value} | tojson }}`,
    ...(isNumber ? { min: -1_000_000, max: 1_000_000, step: 0.001, mode: "box" } : {}),
  };
}

/** A string of Jinja, whose escapes are Python's: those of JSON are among them. */
function literal(text: string): string {
  return `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
}
