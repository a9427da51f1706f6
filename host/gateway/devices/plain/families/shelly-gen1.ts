/** Shelly's first generation (shelly-api-docs.shelly.cloud/gen1), which has a topic for each value. */
import { PERCENT } from "../accepted.ts";
import type { Control } from "../decoder.ts";
import { fieldsOf, isRecord, type Json } from "../payload.ts";
import type { Read, TopicNames, Topics } from "../reading.ts";
import { asJson, type Measuring, type Said, switched, written } from "../said.ts";

const FROM_WATT_MINUTES = { unit: "kWh", scale: 1 / 60_000, kind: "counter" } as const;
const FROM_WATT_HOURS = { unit: "kWh", scale: 1 / 1000, kind: "counter" } as const;
const READ_ONLY = { isSettable: false };
const NO_VALUE = "The device sends this number when it has no value.";

/** The values of a relay, roller, lamp or meter. */
const MEASURED: ReadonlyMap<string, Measuring> = new Map(
  Object.entries({
    power: { name: "power", unit: "W" },
    energy: { name: "energy", ...FROM_WATT_MINUTES },
    returned_energy: { name: "energy-returned-now", ...FROM_WATT_MINUTES, kind: "measurement" },
    total: { name: "energy", ...FROM_WATT_HOURS },
    total_returned: { name: "energy-returned", ...FROM_WATT_HOURS },
    reactive_power: { name: "reactive-power", unit: "var" },
    pf: { name: "power-factor", unit: "1" },
    current: { name: "current", unit: "A" },
    voltage: { name: "voltage", unit: "V" },
  } as const),
);
/** The values of battery devices. */
const SENSORS: ReadonlyMap<string, Measuring> = new Map(
  Object.entries({
    humidity: { unit: "%", class: "humidity" },
    battery: { unit: "%", class: "battery" },
    lux: { unit: "lx" },
    tilt: { unit: "°" },
    concentration: { unit: "ppm" },
  }),
);
/** States that the device sends either as 0 and 1 or as true and false, with their classes. */
const ALARMS: ReadonlyMap<string, string> = new Map([
  ["flood", "moisture"],
  ["smoke", "smoke"],
  ["motion", "motion"],
  ["vibration", "vibration"],
  ["charger", "plug"],
  ["ext_power", "plug"],
  ["overtemperature", "heat"],
]);

const UNITS_MAX = 50_000;

/** `sensor/temperature` is in the unit that the device is set to, which only its other topics name. */
export function shellyGen1(): Topics {
  const units = new Map<string, string>();
  const learn = (device: string, unit: Json | undefined): void => {
    if ((unit === "C" || unit === "F") && (units.size < UNITS_MAX || units.has(device)))
      units.set(device, unit);
  };
  const temperature: Read = (said, payload, { device }) => {
    const unit = units.get(device);
    said.measure("sensor/temperature", payload, {
      name: "temperature",
      unit: unit ?? "C",
      isUnitAssumed: unit === undefined,
    });
  };
  const infoWithUnit: Read = (said, payload, { device }) => {
    learn(device, fieldsOf(fieldsOf(payload).tmp).units);
    info(said, payload);
  };
  return [["sensor/temperature", temperature], ["info", infoWithUnit], ...TOPICS];
}

const TOPICS: Topics = [
  ["online", (said, payload) => said.presence(payload, { online: "true", offline: "false" })],
  ["announce", (said, payload) => said.version("fw_ver", fieldsOf(payload).fw_ver)],
  ["status", status],
  ["{what}", whole],
  ["{part}/{n}", part],
  ["{part}/{n}/{what}", detail],
];

/** The other values of this payload have topics of their own. */
function info(said: Said, payload: Json): void {
  said.uptime(fieldsOf(payload).uptime);
  const { connected, rssi } = fieldsOf(fieldsOf(payload).wifi_sta);
  if (connected === true) said.measure("wifi_sta.rssi", rssi, { name: "wifi-signal", unit: "dBm" });
}

function whole(said: Said, payload: Json, { what = "" }: TopicNames): void {
  if (what === "temperature") said.measure(what, payload, { unit: "C" });
  else if (what === "voltage") said.measure(what, payload, { unit: "V" });
  else alarm(said, { field: what, name: what }, payload);
}

/** Returns whether the name is that of an alarm. */
function alarm(
  said: Said,
  { field, name }: { readonly field: string; readonly name: string },
  payload: Json,
): boolean {
  const named = ALARMS.get(name);
  if (named !== undefined) said.state(field, truthOf(payload), { name, class: named, ...READ_ONLY });
  return named !== undefined;
}

function part(said: Said, payload: Json, { base, part: kind = "", n = "" }: TopicNames): void {
  const field = `${kind}/${n}`;
  const command = `${base}/${field}/command`;
  switch (kind) {
    case "relay":
    case "light":
    case "color":
    case "white":
      // With `overpower`, the relay has switched itself off.
      return said.state(field, payload === "overpower" ? "off" : payload, {
        control: switched(command, "on", "off"),
      });
    case "roller":
      return said.text(field, payload, { control: written(command) });
    case "input":
    case "ext_switch":
      return said.state(field, truthOf(payload), READ_ONLY);
    case "input_event": {
      const { event, event_cnt: count } = fieldsOf(payload);
      said.text(`${field}.event`, event, { name: `input-${n}-event`, ...READ_ONLY });
      said.state(`${field}.event_cnt`, count, { name: `input-${n}-count`, ...READ_ONLY });
      return said.event(`${field}.event`, event, {
        name: `input-${n}`,
        class: "button",
        countedBy: `${field}.event_cnt`,
      });
    }
    case "adc":
      return void said.measure(field, payload, { unit: "V" });
    case "ext_temperature":
      if (Number(payload) === 999) return said.ignore("", NO_VALUE);
      return void said.measure(field, payload, { unit: "C" });
    case "ext_humidity":
      if (Number(payload) === 999) return said.ignore("", NO_VALUE);
      return void said.measure(field, payload, { unit: "%", class: "humidity" });
    case "sensor":
      return sensor(said, payload, n);
    default:
  }
}

function sensor(said: Said, payload: Json, name: string): void {
  const field = `sensor/${name}`;
  if (/^(?:tilt|vibration)$/.test(name) && payload === "-1") return said.ignore("", NO_VALUE);
  if (alarm(said, { field, name }, payload)) return;
  // A door says `open` and `close`.
  if (name === "state" && payload !== "open" && payload !== "close")
    return said.ignore("", "This is neither open nor close.");
  if (name === "state")
    return said.state(field, payload === "open", { name: "open", class: "door", ...READ_ONLY });
  if (name === "gas" && /^(?:none|mild|heavy)$/.test(String(payload)))
    said.state(`${field} alarm`, payload !== "none", { name: "gas-alarm", class: "gas", ...READ_ONLY });
  if (!said.measure(field, payload, { name, ...SENSORS.get(name) }))
    said.text(field, payload, { name, ...READ_ONLY });
}

function detail(said: Said, payload: Json, { base, part: kind = "", n = "", what = "" }: TopicNames): void {
  const owner = `${kind}/${n}`;
  const field = `${owner}/${what}`;
  const known = MEASURED.get(what);
  if (kind === "emeter" && what === "energy")
    return said.ignore("", "This counts from the meter's last restart. The gateway stores `total` instead.");
  if (known !== undefined)
    return void said.measure(field, payload, { ...known, name: `${owner}-${known.name}` });
  const topic = `${base}/${owner}`;
  // A roller that is not calibrated has no position.
  if (what === "pos" && payload === "-1") said.ignore("", NO_VALUE);
  else if (what === "pos")
    said.state(field, payload, {
      name: `${owner}-position`,
      control: written(`${topic}/command/pos`),
      accepts: PERCENT,
    });
  else if (what === "status" && isRecord(payload)) {
    const isColor = payload.brightness === undefined || (payload.mode === "color" && "gain" in payload);
    const path = isColor ? "gain" : "brightness";
    const control: Control = (value) =>
      typeof value === "number" ? asJson(`${topic}/set`, { turn: "on", [path]: value }) : undefined;
    said.state(owner, payload.ison, { path: "ison", control: switched(`${topic}/command`, "on", "off") });
    said.state(`${owner}.brightness`, payload[path], { path, control, accepts: PERCENT });
  }
}

/** A radiator valve or a motion sensor sends all its values in one payload. */
function status(said: Said, payload: Json, { base }: TopicNames): void {
  const { bat, thermostats, lux, motion, vibration, tmp: own } = fieldsOf(payload);
  const battery = { name: "battery", unit: "%", class: "battery" };
  if (isRecord(bat)) said.measure("bat.value", bat.value, battery);
  else said.measure("bat", bat, battery);
  said.measure("lux", lux, { unit: "lx" });
  said.state("motion", motion, { class: "motion", ...READ_ONLY });
  said.state("vibration", vibration, { class: "vibration", ...READ_ONLY });
  thermometer(said, "tmp", own);
  for (const [at, one] of (Array.isArray(thermostats) ? (thermostats as Json[]) : []).entries()) {
    const { tmp, target_t: target, pos } = fieldsOf(one);
    const path = `thermostats.${at}`;
    thermometer(said, `${path}.tmp`, tmp);
    said.measure(`${path}.pos`, pos, { name: "valve", unit: "%" });
    const control = written(`${base}/thermostat/${at}/command/target_t`);
    said.state(`${path}.target_t.value`, fieldsOf(target).value, { name: "target-temperature", control });
  }
}

function thermometer(said: Said, path: string, payload: Json | undefined): void {
  const { value, units = "C", is_valid: isValid } = fieldsOf(payload);
  if (isValid === false) said.ignore(path, "The device says that this temperature is not valid.");
  else said.measure(`${path}.value`, value, { name: "temperature", unit: String(units) });
}

function truthOf(payload: Json): Json {
  if (payload === 0 || payload === "0") return false;
  return payload === 1 || payload === "1" ? true : payload;
}
