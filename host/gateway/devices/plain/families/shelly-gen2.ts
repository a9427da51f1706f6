/**
 * Shelly's second generation and later (shelly-api-docs.shelly.cloud/gen2). A component's status comes in two
 * ways: on `<prefix>/events/rpc` by default, and on `<prefix>/status/<component>` if "Generic status update
 * over MQTT" is on.
 */
import { PERCENT } from "../accepted.ts";
import type { Control, OffTimer, Publish, Target } from "../decoder.ts";
import { fieldsOf, isRecord, type Json } from "../payload.ts";
import { payloadTimeOf } from "../payload-time.ts";
import type { TopicNames, Topics } from "../reading.ts";
import { asJson, type Measuring, type Said, switched, written } from "../said.ts";

const FROM_WATT_HOURS = { unit: "kWh", scale: 1 / 1000, kind: "counter" } as const;
const READ_ONLY = { isSettable: false };

/**
 * The keys of a component's status. `name` is added to the component's name. A three-phase meter's keys start
 * with `a_`, `b_`, `c_`, `n_` or `total_`.
 */
const MEASURED: ReadonlyMap<string, Measuring> = new Map(
  Object.entries({
    apower: { name: "power", unit: "W" },
    act_power: { name: "power", unit: "W" },
    aprtpower: { name: "apparent-power", unit: "VA" },
    aprt_power: { name: "apparent-power", unit: "VA" },
    voltage: { name: "voltage", unit: "V" },
    current: { name: "current", unit: "A" },
    pf: { name: "power-factor", unit: "1" },
    freq: { name: "frequency", unit: "Hz" },
    total_act_energy: { name: "energy", ...FROM_WATT_HOURS },
    total_act_ret_energy: { name: "energy-returned", ...FROM_WATT_HOURS },
    total_act: { name: "energy", ...FROM_WATT_HOURS },
    total_act_ret: { name: "energy-returned", ...FROM_WATT_HOURS },
    tC: { unit: "C" },
    rh: { unit: "%", class: "humidity" },
    lux: { unit: "lx" },
    percent: { unit: "%" },
    current_C: { name: "temperature", unit: "C" },
    rssi: { name: "signal", unit: "dBm" },
  } as const),
);
/** Values in an object of their own, with their key in it. */
const INNER: ReadonlyMap<string, readonly [string, Measuring]> = new Map([
  ["aenergy", ["total", { name: "energy", ...FROM_WATT_HOURS }]],
  ["ret_aenergy", ["total", { name: "energy-returned", ...FROM_WATT_HOURS }]],
  ["temperature", ["tC", { name: "temperature", unit: "C" }]],
  ["counts", ["total", { name: "count", unit: "1", kind: "counter" }]],
]);
const ALARM_CLASSES: ReadonlyMap<string, string> = new Map([
  ["smoke", "smoke"],
  ["flood", "moisture"],
]);

/** A cover takes other words than it reports. */
const COVER_COMMANDS: ReadonlyMap<unknown, string> = new Map([
  ["closed", "close"],
  ["stopped", "stop"],
]);

export const SHELLY_GEN2: Topics = [
  ["online", (said, payload) => said.presence(payload, { online: "true", offline: "false" })],
  ["status/{part}", (said, payload, { base, part = "" }) => component(said, part, { payload, base })],
  ["events/rpc", notification],
];

/** Returns the flip-back timer of a relay. */
export function timerOf({ field = "" }: Target): OffTimer | undefined {
  const id = /^switch:(\d+)\.output$/.exec(field)?.[1];
  if (id === undefined) return undefined;
  return {
    start: (inMs, on) => {
      const params = { id: Number(id), on: true, toggle_after: Math.ceil(inMs / 1000) };
      // The plain command goes too, because users can turn off RPC over MQTT.
      return [on, request(baseOf(on), "Switch.Set", params)];
    },
  };
}

/** Returns the request for a component's status. By itself, a Shelly reports only what has changed. */
export function queryOf({ field = "" }: Target, sent: Publish): Publish | undefined {
  const part = /^(\w+:\d+)\./.exec(field)?.[1];
  return part === undefined
    ? undefined
    : { topic: `${baseOf(sent)}/command/${part}`, payload: "status_update" };
}

export function baseOf({ topic }: Pick<Publish, "topic">): string {
  return topic.replace(/\/(?:rpc|command\/[^/]+)$/, "");
}

/** The answer goes to a topic named after `src`, where nobody listens. The device's next status counts. */
function request(base: string, method: string, params: object): Publish {
  return asJson(`${base}/rpc`, { id: 1, src: "tardigrade-set", method, params });
}

function notification(said: Said, payload: Json, { base }: TopicNames): void {
  const { method, params } = fieldsOf(payload);
  if (!isRecord(params) || !/^Notify(?:Status|FullStatus|Event)$/.test(String(method))) return;
  for (const key of ["src", "dst", "method"]) said.use(key, "This is part of the notification's envelope.");
  said.time("ts", params.ts, (value) => {
    const time = payloadTimeOf(value);
    return time && { ...time, isOfSending: true };
  });
  if (method !== "NotifyEvent") {
    for (const [part, status] of Object.entries(params)) component(said, part, { payload: status, base });
    return;
  }
  for (const [at, one] of (Array.isArray(params.events) ? (params.events as Json[]) : []).entries()) {
    const { component: part, event } = fieldsOf(one);
    if (typeof part !== "string") continue;
    said.event(part, event, {
      path: `events.${at}`,
      ...(part.startsWith("input:") ? { class: "button" } : {}),
    });
  }
}

function component(
  said: Said,
  part: string,
  { payload, base }: { readonly payload: Json; readonly base: string },
): void {
  if (!isRecord(payload)) return;
  const [kind = "", id = "0"] = part.split(":");
  if (kind === "wifi")
    return void said.measure("wifi.rssi", payload.rssi, { name: "wifi-signal", unit: "dBm" });
  if (kind === "sys") {
    said.uptime(payload.uptime);
    return void said.measure("sys.uptime", payload.uptime, { name: "uptime", unit: "s" });
  }
  const { percent, V: volts } = fieldsOf(payload.battery);
  said.measure(`${part}.battery.percent`, percent, { name: "battery", unit: "%", class: "battery" });
  said.measure(`${part}.battery.V`, volts, { name: "battery-voltage", unit: "V" });
  if (kind === "bthomedevice")
    said.measure(`${part}.battery`, payload.battery, {
      name: `${part}-battery`,
      unit: "%",
      class: "battery",
    });
  for (const [key, value] of Object.entries(payload)) measure(said, part, { key, value });
  const command = `${base}/command/${part}`;
  const call =
    (method: string, paramsOf: (value: number) => object): Control =>
    (value) =>
      typeof value === "number" ? request(base, method, { id: Number(id), ...paramsOf(value) }) : undefined;
  const { output, state, brightness, current_pos: position, alarm, value, target_C: target } = payload;
  const name = part;
  if (kind !== "thermostat")
    said.state(`${part}.output`, output, {
      name,
      control: switched(command, "on", "off"),
      ...(payload.source === "init" && { isDefault: true }),
    });
  const method = kind === "light" ? "Light.Set" : `${kind.toUpperCase()}.Set`;
  said.state(`${part}.brightness`, brightness, {
    control: call(method, (level) => ({ brightness: level })),
    accepts: PERCENT,
  });
  if (kind === "cover") {
    said.text(`${part}.state`, state, {
      name,
      control: (word) => written(command)(COVER_COMMANDS.get(word) ?? word),
    });
    said.state(`${part}.current_pos`, position, {
      name: `${part}-position`,
      control: call("Cover.GoToPosition", (pos) => ({ pos })),
      accepts: PERCENT,
    });
  } else said.state(`${part}.state`, state, { name, ...READ_ONLY });
  const named = ALARM_CLASSES.get(kind);
  said.state(`${part}.alarm`, alarm, { name, ...READ_ONLY, ...(named && { class: named }) });
  if (!said.measure(`${part}.value`, value, { name }) && value !== null)
    said.state(`${part}.value`, value, { name, ...READ_ONLY });
  said.state(`${part}.target_C`, target, {
    name: `${part}-target`,
    unit: "C",
    ...(kind === "thermostat"
      ? { control: call("Thermostat.SetConfig", (degrees) => ({ config: { target_C: degrees } })) }
      : READ_ONLY),
  });
}

function measure(
  said: Said,
  part: string,
  { key, value }: { readonly key: string; readonly value: Json },
): void {
  const [innerKey, inner] = INNER.get(key) ?? [];
  if (innerKey !== undefined && isRecord(value))
    return void said.measure(`${part}.${key}.${innerKey}`, value[innerKey], {
      ...inner,
      name: `${part}-${inner?.name}`,
    });
  const whole = MEASURED.get(key);
  const phase = whole === undefined ? /^([abcn]|total)_(.+)$/.exec(key) : null;
  const known = whole ?? MEASURED.get(phase?.[2] ?? "");
  if (known === undefined) return;
  const name = [part, phase?.[1], known.name].filter((word) => word !== undefined).join("-");
  said.measure(`${part}.${key}`, value, { ...known, name });
}
