/** Shelly's first generation (shelly-api-docs.shelly.cloud/gen1: MQTT of each device): a topic a value. */
import type { Control } from "../decoder.ts";
import { isRecord, type Json } from "../payload.ts";
import type { Read } from "../reading.ts";
import { asJson, type Said, switched, written } from "../said.ts";

const WATT_MINUTES_IN_KWH = 1 / 60_000;
const WH_IN_KWH = 1 / 1000;

/** Values of a relay, roller, lamp or meter: name, unit, scale. */
const MEASURED: Readonly<Record<string, readonly [string, string, number?]>> = {
  power: ["power", "W"],
  energy: ["energy", "kWh", WATT_MINUTES_IN_KWH],
  returned_energy: ["energy-returned-now", "kWh", WATT_MINUTES_IN_KWH],
  total: ["energy", "kWh", WH_IN_KWH],
  total_returned: ["energy-returned", "kWh", WH_IN_KWH],
  reactive_power: ["reactive-power", "var"],
  pf: ["power-factor", "1"],
  current: ["current", "A"],
  voltage: ["voltage", "V"],
};
/** What battery devices tell. */
const SENSORS: Readonly<Record<string, string>> = {
  temperature: "C",
  humidity: "%",
  battery: "%",
  lux: "lx",
  tilt: "°",
  concentration: "ppm",
};
/** States that the device sends either as 0 and 1 or as true and false. */
const ALARMS = new Set(["flood", "smoke", "motion", "vibration", "charger", "ext_power", "overtemperature"]);

export const SHELLY_GEN1: readonly (readonly [string, Read])[] = [
  [
    "shellies/{device}/online",
    (said, payload) => said.presence(payload, { online: "true", offline: "false" }),
  ],
  ["shellies/{device}/announce", (said, payload) => said.version(isRecord(payload) ? payload.fw_ver : null)],
  ["shellies/{device}/status", thermostat],
  ["shellies/{device}/{what}", whole],
  ["shellies/{device}/{part}/{n}", part],
  ["shellies/{device}/{part}/{n}/{what}", detail],
];

function whole(said: Said, payload: Json, { what = "" }: { readonly what?: string }): void {
  if (what === "temperature") said.measure("temperature", payload, "C");
  else if (what === "voltage") said.measure("voltage", payload, "V");
  else if (ALARMS.has(what)) said.state(what, isOn(payload));
}

function part(
  said: Said,
  payload: Json,
  {
    device,
    part: kind = "",
    n = "",
  }: { readonly device: string; readonly part?: string; readonly n?: string },
): void {
  const name = `${kind}-${n}`;
  const command = `shellies/${device}/${kind}/${n}/command`;
  switch (kind) {
    case "relay":
    case "light":
    case "color":
    case "white":
      // `overpower` is off, by itself.
      return said.state(name, payload === "overpower" ? "off" : payload, switched(command, "on", "off"));
    case "roller":
      return said.text(name, payload, written(command));
    case "input":
    case "ext_switch":
      return said.state(name, isOn(payload));
    case "input_event":
      return said.text(`input-${n}-event`, isRecord(payload) ? payload.event : null);
    case "adc":
      return void said.measure(name, payload, "V");
    case "ext_temperature":
      return void said.measure(name, payload, "C");
    case "ext_humidity":
      return void said.measure(name, payload, "%");
    case "sensor":
      return sensor(said, payload, n);
    default:
  }
}

function sensor(said: Said, payload: Json, what: string): void {
  if (ALARMS.has(what)) return said.state(what, isOn(payload));
  // A door says `open` and `close`.
  if (what === "state") return said.state("open", payload === "open");
  if (!said.measure(what, payload, SENSORS[what])) said.text(what, payload);
}

function detail(
  said: Said,
  payload: Json,
  names: { readonly device: string; readonly part?: string; readonly n?: string; readonly what?: string },
): void {
  const { device, part: kind = "", n = "", what = "" } = names;
  const name = `${kind}-${n}`;
  const known = MEASURED[what];
  // A meter has both: since its last start in watt-minutes, and in all in watt-hours.
  if (kind === "emeter" && what === "energy") return;
  if (known !== undefined) return void said.measure(`${name}-${known[0]}`, payload, known[1], known[2]);
  const base = `shellies/${device}/${kind}/${n}`;
  if (what === "pos") said.state(`${name}-position`, payload, written(`${base}/command/pos`));
  else if (what === "status" && isRecord(payload)) {
    const set: Control = (value) =>
      typeof value === "number" ? asJson(`${base}/set`, { turn: "on", brightness: value }) : undefined;
    said.state(name, payload.ison, switched(`${base}/command`, "on", "off"));
    said.state(`${name}-brightness`, payload.brightness ?? payload.gain, set);
  }
}

/** A radiator valve tells all in one payload. */
function thermostat(said: Said, payload: Json, { device }: { readonly device: string }): void {
  if (!isRecord(payload)) return;
  if (isRecord(payload.bat)) said.measure("battery", payload.bat.value, "%");
  if (!Array.isArray(payload.thermostats)) return;
  payload.thermostats.forEach((one: Json, at) => {
    if (!isRecord(one)) return;
    const { tmp, target_t: target, pos } = one;
    if (isRecord(tmp)) said.measure("temperature", tmp.value, String(tmp.units ?? "C"));
    said.measure("valve", pos, "%");
    const command = `shellies/${device}/thermostat/${at}/command/target_t`;
    if (isRecord(target)) said.state("target-temperature", target.value, written(command));
  });
}

function isOn(payload: Json): Json {
  if (payload === 0 || payload === "0") return false;
  return payload === 1 || payload === "1" ? true : payload;
}
