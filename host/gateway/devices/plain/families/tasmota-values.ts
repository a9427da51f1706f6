/**
 * Reads Tasmota's payloads. A sensor is an object that is named after its chip, and Tasmota's drivers share
 * their keys and units. So a sensor that this file does not know is read like those that it knows.
 */

import { withoutEnding } from "../../../../../protocols/trim.ts";
import { PERCENT } from "../accepted.ts";
import type { Control } from "../decoder.ts";
import { fieldsOf, isRecord, type Json } from "../payload.ts";
import { type Measuring, type Said, switched, written } from "../said.ts";
import type { Settings } from "./tasmota-settings.ts";
import { isZigbee, readZigbee } from "./tasmota-zigbee.ts";

/** The device that sent a message. */
export interface Speaker extends Settings {
  readonly device: string;
  /** The topic below which it takes commands. */
  readonly commands: string;
  /** Only the announcement can say so, because every node gets that again after a restart. */
  readonly hasTimer?: boolean;
  readonly on: string;
  readonly off: string;
  readonly online: string;
  readonly offline: string;
}

type Fields = Readonly<Record<string, Json>>;

/** The keys that any sensor may have. */
const SENSOR_KEYS: ReadonlyMap<string, Measuring> = new Map(
  Object.entries({
    Humidity: { unit: "%", class: "humidity" },
    Illuminance: { unit: "lx" },
    Distance: { unit: "cm" },
    CarbonDioxide: { unit: "ppm", class: "carbon_dioxide" },
    eCO2: { unit: "ppm" },
    TVOC: { unit: "ppb" },
    Moisture: { unit: "%", class: "moisture" },
    Voltage: { unit: "V" },
    Current: { unit: "A" },
    Power: { unit: "W" },
    Frequency: { unit: "Hz" },
    CF1: { unit: "ug/m3" },
    "CF2.5": { unit: "ug/m3" },
    CF10: { unit: "ug/m3" },
    PM1: { unit: "ug/m3", class: "pm1" },
    "PM2.5": { unit: "ug/m3", class: "pm25" },
    PM10: { unit: "ug/m3", class: "pm10" },
    UvIndex: { unit: "1" },
    Noise: { unit: "dB" },
    Battery: { unit: "%", class: "battery" },
    BatteryPercentage: { unit: "%", class: "battery" },
    LinkQuality: { unit: "1" },
  }),
);
/** Keys whose meaning depends on the driver, by their paths. The scripts of smart meters use them too. */
const DRIVER_KEYS: readonly (readonly [RegExp, Measuring])[] = [
  [/^AS3935\.Distance$/, { unit: "km" }],
  [/^BME68[^.]*\.Gas$/, { unit: "kOhm" }],
  [/^HX711\.Weight$/, { unit: "kg" }],
  [/^ANALOG\.(?:CTEnergy\d*\.)?Energy$/, { unit: "kWh", kind: "counter" }],
  [/^TX2\d\.Dir\.(?:Deg|Avg|Min|Max)$/, { unit: "°", kind: "angle" }],
];
/** Keys whose unit users can choose: the key that names the unit, and its default. */
const CHOSEN_UNITS: ReadonlyMap<string, readonly [string, string]> = new Map([
  ["Temperature", ["TempUnit", "C"]],
  ["DewPoint", ["TempUnit", "C"]],
  ["HeatIndex", ["TempUnit", "C"]],
  ["Pressure", ["PressureUnit", "hPa"]],
  ["SeaPressure", ["PressureUnit", "hPa"]],
  ["Speed", ["SpeedUnit", "km/h"]],
]);

/** The keys of ENERGY. A list has a value for each phase, channel or tariff. */
const ENERGY: ReadonlyMap<string, Measuring & { readonly name: string }> = new Map(
  Object.entries({
    Power: { name: "power", unit: "W" },
    ApparentPower: { name: "apparent-power", unit: "VA" },
    ReactivePower: { name: "reactive-power", unit: "var" },
    Factor: { name: "power-factor", unit: "1" },
    Frequency: { name: "frequency", unit: "Hz" },
    Voltage: { name: "voltage", unit: "V" },
    Current: { name: "current", unit: "A" },
    ActivePower: { name: "active-power", unit: "W" },
    CurrentNeutral: { name: "current-neutral", unit: "A" },
    PhaseAngle: { name: "phase-angle", unit: "°" },
    Total: { name: "energy", unit: "kWh", kind: "counter" },
    Today: { name: "energy-today", unit: "kWh", kind: "counter" },
    Yesterday: { name: "energy-yesterday", unit: "kWh", kind: "measurement" },
    TodaySumImport: { name: "imported-today", unit: "kWh", kind: "counter" },
    TodaySumExport: { name: "exported-today", unit: "kWh", kind: "counter" },
    TotalTariff: { name: "energy-tariff", unit: "kWh", kind: "counter" },
    ExportTariff: { name: "exported-tariff", unit: "kWh", kind: "counter" },
    ExportActive: { name: "energy-exported", unit: "kWh", kind: "counter" },
    ImportActive: { name: "energy-imported", unit: "kWh", kind: "counter" },
    ExportReactive: { name: "reactive-exported", unit: "kvarh", kind: "counter" },
    ImportReactive: { name: "reactive-imported", unit: "kvarh", kind: "counter" },
  } as const),
);
/** Numbers that measure nothing. */
const NO_READING = new Set(["Id", "Address", "Endpoint", "Group", "Device", "Data", "Time"]);
/** Tasmota nests as deep as ANALOG.CTEnergy1.Power. */
const DEPTH_MAX = 2;
const TEXT = new TextDecoder();

/**
 * A counter in timer mode gives the seconds between two pulses. Only its decimal point shows that, and the
 * number 0.000000 would lose it, so such a value becomes a text.
 */
export function withTimersQuoted(payload: Uint8Array): Uint8Array {
  const text = TEXT.decode(payload);
  if (!text.includes('"COUNTER"')) return payload;
  return new TextEncoder().encode(text.replace(/("C\d+":)(\d+\.\d+)(?=[,}])/g, '$1"$2"'));
}

export function readState(said: Said, payload: Json, speaker: Speaker): void {
  const fields = fieldsOf(payload);
  said.uptime(fields.UptimeSec ?? secondsOf(fields.Uptime));
  for (const [key, value] of Object.entries(fields)) {
    const command = `${speaker.commands}/${key}`;
    if (key === "Time") said.time(key, value);
    else if (/^POWER\d*$/.test(key)) readPower(said, { key, value }, speaker);
    else if (/^(?:Dimmer\d?|White|Channel\d+)$/.test(key))
      said.state(key, value, { control: written(command), accepts: PERCENT });
    else if (key === "CT")
      said.state(key, value, { control: written(command), accepts: speaker.colourTemperatures });
    else if (key === "FanSpeed") said.state(key, value, { control: written(command) });
    else if (/^(?:Color|HSBColor)$/.test(key)) said.text(key, value, { control: written(command) });
    else if (/^Shutter\d+$/.test(key)) readShutter(said, { key, value }, speaker);
    else if (/^(?:Button|Switch)\d+$/.test(key) || isAction(value)) readAction(said, { key, value }, speaker);
    else if (/^(?:Ir|Rf)Received$/.test(key))
      said.event(`${key}.Data`, fieldsOf(value).Data, {
        name: key === "IrReceived" ? "ir-received" : "rf-received",
      });
    else if (key === "Wifi")
      said.measure("Wifi.Signal", fieldsOf(value).Signal, { name: "wifi-signal", unit: "dBm" });
    else if (key === "UptimeSec") said.measure(key, value, { name: "uptime", unit: "s" });
    else if (key === "Vcc") said.measure(key, value, { name: "supply-voltage", unit: "V" });
  }
}

/** SetOption26 turns the POWER of a single relay into POWER1. A device that has had both names keeps both up to date. */
function readPower(
  said: Said,
  { key, value }: { readonly key: string; readonly value: Json },
  speaker: Speaker,
): void {
  const [truth, control] = [truthOf(value, speaker), switched(`${speaker.commands}/${key}`, "ON", "OFF")];
  said.state(key, truth, { control });
  if (key === "POWER" || key === "POWER1")
    said.state(key === "POWER" ? "POWER1" : "POWER", truth, { control, path: key, isFormer: true });
}

/** A switch has any key that SwitchText gives it, and announces that only with SetOption114. */
function isAction(value: Json): boolean {
  return isRecord(value) && Object.keys(value).join() === "Action";
}

/**
 * Reads INFO1, which a device sends once after each start, before its relays' states. It may have waited for
 * the network for minutes, but these states are the first since its start, so the start counts from now.
 */
export function readStart(said: Said, payload: Json): void {
  const { Info1: inner, Version: version } = fieldsOf(payload);
  said.version(inner === undefined ? "Version" : "Info1.Version", fieldsOf(inner).Version ?? version);
  said.uptime(0);
}

/** Reads a duration such as `1T02:03:04`. */
function secondsOf(uptime: Json | undefined): number | undefined {
  if (typeof uptime !== "string" || !/^\d+T\d\d:\d\d:\d\d$/.test(uptime)) return undefined;
  const [days = 0, hours = 0, minutes = 0, seconds = 0] = uptime.split(/[T:]/).map(Number);
  return ((days * 24 + hours) * 60 + minutes) * 60 + seconds;
}

/** Reads a button or a switch that is detached from its relay. */
function readAction(
  said: Said,
  { key, value }: { readonly key: string; readonly value: Json },
  speaker: Speaker,
): void {
  const [path, { Action: action = null }] = [`${key}.Action`, fieldsOf(value)];
  said.event(path, action, { name: key, class: "button" });
  const truth = truthOf(action, speaker);
  if (!/^Button\d+$/.test(key) && typeof truth === "boolean")
    said.state(key, truth, { path, isSettable: false });
}

export function readSensors(said: Said, payload: Json, speaker: Speaker): void {
  if (isZigbee(payload)) return readZigbee(said, payload, speaker);
  const all = fieldsOf(payload);
  for (const [key, value] of Object.entries(all)) {
    if (key === "Time") said.time(key, value);
    else if (key === "ENERGY") readEnergy(said, value);
    else if (/^Switch\d*$/.test(key) || (typeof value === "string" && truthOf(value, speaker) !== value))
      said.state(key, truthOf(value, speaker), { isSettable: false });
    else if (/^Shutter\d+$/.test(key)) readShutter(said, { key, value }, speaker);
    else if (/^(?:Temp|Pressure|Speed)Unit$/.test(key)) said.use(key, "This is the unit of other fields.");
    else if (/^(?:Temperature|Humidity|Pressure)$/.test(key)) said.measure(key, value, meaningOf(key, all));
    else if (isRecord(value)) readSensor(said, { path: key, name: key, values: value, all }, DEPTH_MAX);
  }
}

/** StateText changes the words for on and off. */
function truthOf(value: Json, { on, off }: Speaker): Json {
  return String(value) === on ? true : String(value) === off ? false : value;
}

function readEnergy(said: Said, payload: Json): void {
  for (const [key, value] of Object.entries(fieldsOf(payload))) {
    const path = `ENERGY.${key}`;
    if (key === "Period") said.ignore(path, "This is what the total has risen by since the last message.");
    else measureEach(said, path, value, ENERGY.get(key) ?? { name: hyphenated(key) });
  }
}

function measureEach(
  said: Said,
  path: string,
  value: Json,
  measuring: Measuring & { readonly name: string },
): boolean {
  if (!Array.isArray(value)) return said.measure(path, value, measuring);
  for (const [at, one] of value.entries())
    said.measure(`${path}.${at}`, one, { ...measuring, name: `${measuring.name}-${at + 1}` });
  return true;
}

function readSensor(
  said: Said,
  sensor: { readonly path: string; readonly name: string; readonly values: Fields; readonly all: Fields },
  depth: number,
): void {
  const { all } = sensor;
  const address = addressOf(sensor.values);
  for (const [key, value] of Object.entries(sensor.values)) {
    const path = `${sensor.path}.${key}`;
    const name = `${sensor.name}-${hyphenated(key)}`;
    const meaning = sensor.path === "COUNTER" ? counterOf(value) : meaningOf(path, all);
    if (NO_READING.has(key)) said.ignore(path, "This identifies the sensor and measures nothing.");
    else if (isRecord(value)) {
      if (depth > 0) readSensor(said, { path, name, values: value, all }, depth - 1);
    } else if (
      !measureEach(said, path, value, { name, sensor: address, ...meaning }) &&
      /^(?:on|off|true|false)$/i.test(String(value))
    )
      said.state(path, value, { name, isSettable: false });
  }
}

/** Returns the serial number of a 1-Wire sensor. With 16 digits, a checksum and the chip's type surround it. */
function addressOf({ Id: id, Address: address = id }: Fields): string | undefined {
  if (typeof address !== "string" || !/^(?!0+$)(?:[\da-f]{8,12}|[\da-f]{16})$/i.test(address))
    return undefined;
  return (address.length === 16 ? address.slice(2, 14) : address).toUpperCase();
}

function hyphenated(key: string): string {
  return key.replace(/([a-z]{2})([A-Z])/g, "$1-$2");
}

function counterOf(value: Json): Measuring {
  return typeof value === "string" ? { unit: "s", kind: "measurement" } : { kind: "counter" };
}

function meaningOf(path: string, all: Fields): Measuring {
  const ofDriver = DRIVER_KEYS.find(([paths]) => paths.test(path));
  if (ofDriver !== undefined) return ofDriver[1];
  // An anemometer has several speeds, and the key of a particle size may have a dot in it.
  const key = /\.Speed\.(?:Act|Avg|Min|Max)$/.test(path)
    ? "Speed"
    : (/(?:^|\.)([^.]*(?:\.\d)?)$/.exec(path)?.[1] ?? "");
  const plain = withoutEnding(key, "0123456789");
  const chosen = CHOSEN_UNITS.get(key) ?? CHOSEN_UNITS.get(plain);
  if (chosen === undefined) return SENSOR_KEYS.get(key) ?? SENSOR_KEYS.get(plain) ?? {};
  const unit = all[chosen[0]];
  return { unit: typeof unit === "string" ? unit : chosen[1] };
}

function readShutter(
  said: Said,
  { key, value }: { readonly key: string; readonly value: Json },
  { commands, tilts }: Speaker,
): void {
  const number = Number(key.slice("Shutter".length));
  const to = (command: string): Control => written(`${commands}/${command}${number}`);
  // The answer to a command has the position alone.
  const { Position: position, Tilt: tilt } =
    typeof value === "number" ? { Position: value, Tilt: undefined } : fieldsOf(value);
  said.state(`${key}.Position`, position, {
    name: key,
    path: typeof value === "number" ? key : `${key}.Position`,
    control: to("ShutterPosition"),
    accepts: PERCENT,
  });
  said.state(`${key}.Tilt`, tilt, { control: to("ShutterTilt"), accepts: tilts?.[number - 1] });
}
