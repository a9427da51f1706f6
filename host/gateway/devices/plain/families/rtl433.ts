/**
 * Sensors at 433, 868 and 915 MHz that rtl_433 hears: weather stations, thermometers, meters and contacts.
 * Each transmission is an object, in which a field's name ends in its unit. A device is known by its model,
 * channel and id. Many choose another id when their battery is changed, and are new devices then.
 */
import type { MetricMeaning } from "../../../../model/device-model.ts";
import type { Decoder } from "../decoder.ts";
import { isRecord, type Json } from "../payload.ts";
import { payloadOf } from "../reading.ts";
import { Said, stateOf } from "../said.ts";

/** The ends of names. Longer ones are first, so that `rain_rate_mm_h` is not read as hours. */
const UNITS: readonly (readonly [end: string, unit: string, scale?: number])[] = [
  ["_ug_m3", "ug/m3"],
  ["_mm_h", "mm/h"],
  ["_in_h", "mm/h", 25.4],
  ["_km_h", "km/h"],
  ["_mi_h", "km/h", 1.609344],
  ["_m_s", "m/s"],
  ["_hPa", "hPa"],
  ["_kPa", "kPa"],
  ["_psi", "psi"],
  ["_deg", "°"],
  ["_lux", "lx"],
  ["_kWh", "kWh"],
  ["_mV", "V", 0.001],
  ["_mm", "mm"],
  ["_in", "mm", 25.4],
  ["_km", "km"],
  ["_C", "C"],
  ["_F", "F"],
  ["_V", "V"],
  ["_W", "W"],
  ["_A", "A"],
];
/** The same for ends that stay part of the metric's name. */
const KEPT_ENDS: readonly (readonly [end: string, unit: string])[] = [
  ["_PSI", "psi"],
  ["_inHg", "inHg"],
  ["_ppm", "ppm"],
  ["_ppb", "ppb"],
  ["_klx", "klx"],
  ["_Hz", "Hz"],
  ["_pct", "%"],
  ["_cm", "cm"],
  ["_m3", "m3"],
  ["_gal", "gal"],
];
const MEANINGS: ReadonlyMap<string, MetricMeaning> = new Map([
  ["wind_dir", { kind: "angle" }],
  ["rain", { kind: "counter", class: "precipitation" }],
  ["rain2", { kind: "counter", class: "precipitation" }],
  ["consumption", { kind: "counter" }],
  ["consumption_data", { kind: "counter" }],
  ["Consumption", { kind: "counter" }],
  ["LastConsumptionCount", { kind: "counter" }],
  ["impulse", { kind: "measurement" }],
  ["strike_count", { kind: "counter" }],
  ["volume_m3", { kind: "counter" }],
  ["volume_gal", { kind: "counter" }],
  ["humidity", { class: "humidity" }],
  ["moisture", { class: "moisture" }],
  ["battery_pct", { class: "battery" }],
]);
const PERCENT = new Set(["humidity", "humidity_1", "humidity_2", "moisture"]);
/** Fields that are 0 or 1, with their classes. */
const ALARMS: ReadonlyMap<string, string> = new Map([
  ["leaking", "moisture"],
  ["leak_detected", "moisture"],
  ["detect_wet", "moisture"],
  ["water", "moisture"],
  ["battery_low", "battery"],
]);
const EVENTS = new Set(["button", "event", "command"]);
const ABOUT = /^(?:type|model|subtype|id|channel|mic|mod|protocol|sequence_num|freq[12]?|rssi|snr|noise)$/;
/** A sender repeats each frame several times, because nothing confirms it. */
const REPEAT_MS = 2000;

export function rtl433(filters: readonly string[]): Decoder {
  return {
    filters,
    decode: (_topic, payload) => {
      const event = payloadOf(payload);
      if (!isRecord(event) || typeof event.model !== "string") return undefined;
      const who = [event.model, event.subtype, event.channel, event.id];
      const sent = Object.entries(event).filter(([key]) => key !== "time" && !ABOUT.test(key));
      const frame = { content: JSON.stringify(sent), repeatMs: REPEAT_MS };
      const said = new Said("rtl433", who.filter((part) => part !== undefined && part !== "").join(" "), {
        frame,
      });
      for (const path of Object.keys(event)) read(said, path, event);
      return said.decoded();
    },
  };
}

function read(said: Said, path: string, event: Readonly<Record<string, Json>>): void {
  const value = event[path];
  if (path === "time") return said.time(path, value);
  if (ABOUT.test(path)) return said.use(path, "This says who sent the message, or how it was received.");
  if (path === "battery_ok")
    return void said.measure(path, value, { name: "battery", unit: "%", scale: 100, class: "battery" });
  if (EVENTS.has(path) && value !== 0) said.event(path, value);
  const alarm = ALARMS.get(path);
  if (alarm !== undefined && (value === 0 || value === 1))
    said.state(path, value === 1, { class: alarm, isSettable: false });
  if (typeof value === "string" && !PERCENT.has(path)) {
    // Codes are hexadecimal, and some of them look like numbers.
    const truth = stateOf(value);
    return said.exactly(path, typeof truth === "boolean" ? truth : value, { isSettable: false });
  }
  // Without a unit, this counts the tips of the gauge's bucket. Some gauges send it beside the amount.
  if (path === "rain") {
    const field = "rain_mm" in event || "rain_in" in event ? "rain_tips" : path;
    return void said.measure(field, value, { path, kind: "counter" });
  }
  // This decoder works out the power from the pulses of one interval.
  if (path === "energy_kWh" && event.model === "Efergy-Optical")
    return void said.measure("power", value, { path, unit: "kW" });
  const [
    end = "",
    unit = PERCENT.has(path) ? "%" : KEPT_ENDS.find(([one]) => path.endsWith(one))?.[1],
    scale,
  ] = UNITS.find(([one]) => path.endsWith(one)) ?? [];
  const stem = end === "_ug_m3" ? path : path.slice(0, path.length - end.length);
  // The unit is no part of the field, because an option of rtl_433 changes it.
  const field = stem === "battery" && end !== "" ? "battery-voltage" : stem;
  said.measure(field, value, { path, ...(unit && { unit }), ...(scale && { scale }), ...MEANINGS.get(stem) });
}
