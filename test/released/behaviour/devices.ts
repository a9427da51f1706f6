/** The devices of a story as the broker sees them. They obey commands, and draw no random numbers. */
import type { Broker, Clock } from "../../../host/io/seams.ts";
import { DeviceModel } from "../../support/gateway/device-model.ts";
import {
  BOARD,
  CISTERN,
  COOLER,
  COOLER_FIELDS,
  DOOR,
  HOUR,
  IRON,
  METER,
  PLUGS,
  RANGES,
  SITE,
  THERMOMETER,
} from "./cast.ts";

export interface Surroundings {
  readonly clock: Clock;
  /** What is published while the gateway is off gets lost. */
  readonly broker: Pick<Broker, "publish" | "subscribe">;
  /** Records a command that has changed something at a device. */
  acted(device: string, what: string): void;
}

export interface Device {
  /** The device has power, and has reached the broker. */
  connect(): void;
  /** Its connection has ended. */
  disconnect(): void;
  losePower(): void;
  measure?(value: number, lateMs?: number): void;
  press?(): void;
}

/** The model of a board speaks this minor version of the protocol. */
const BOARD_MINOR = 17;
const PLUG_REPORT_MS = 300_000;
const RETAINED = { retain: true, qos: 1 } as const;
const nothing = (): void => undefined;
const nameOf = (id: string): string => id.slice(id.indexOf("-") + 1);

export function createDevice(id: string, restores: boolean, around: Surroundings): Device {
  if (id === BOARD) return createBoard(around);
  if (id === CISTERN || id === COOLER) return createTimedSensor(id, around);
  return id in PLUGS || id === IRON ? createPlug(id, restores, around) : createSensor(id, around);
}

/** Publishes what Zigbee2MQTT says about itself and its devices. */
export function announceBridge({ broker }: Surroundings): void {
  const binary = { type: "binary", value_on: "ON", value_off: "OFF" };
  const named = (name: string, access: number): object => ({ name, property: name, access });
  const exposes = {
    [nameOf(THERMOMETER)]: { type: "numeric", unit: "°C", ...named("temperature", 1) },
    [nameOf(DOOR)]: { ...binary, value_on: true, value_off: false, ...named("occupancy", 1) },
    freezer: { type: "switch", features: [{ ...binary, ...named("state", 7) }] },
  };
  const list = Object.entries(exposes).map(([name, exposed], at) => ({
    friendly_name: name,
    ieee_address: `0x000000000000000${at + 1}`,
    definition: { exposes: [exposed] },
  }));
  broker.publish("zigbee2mqtt/bridge/state", '{"state":"online"}', RETAINED);
  // This bridge sends no cache when it starts. Unless it says so, a device's first report counts as that cache.
  const config = { homeassistant: { enabled: false }, advanced: { cache_state_send_on_startup: false } };
  broker.publish("zigbee2mqtt/bridge/info", JSON.stringify({ config }), RETAINED);
  broker.publish("zigbee2mqtt/bridge/devices", JSON.stringify(list), RETAINED);
}

function sayAvailable(id: string, isOnline: boolean, { broker }: Surroundings): void {
  if (id.startsWith("tasmota"))
    broker.publish(`tele/${nameOf(id)}/LWT`, isOnline ? "Online" : "Offline", RETAINED);
  else broker.publish(`zigbee2mqtt/${nameOf(id)}/availability`, isOnline ? "online" : "offline", RETAINED);
}

function announceStart(id: string, { broker }: Surroundings): void {
  const event = { type: "device_announce", data: { friendly_name: nameOf(id) } };
  if (id.startsWith("tasmota")) broker.publish(`tele/${nameOf(id)}/INFO1`, '{"Info1":{}}');
  else broker.publish("zigbee2mqtt/bridge/event", JSON.stringify(event));
}

/** A sensor answers no question, and speaks only when it measures. */
function createSensor(id: string, around: Surroundings): Device {
  const { broker } = around;
  return {
    connect: () => sayAvailable(id, true, around),
    // Zigbee2MQTT needs a day to miss a device with a battery.
    disconnect: () => (id === METER ? sayAvailable(id, false, around) : undefined),
    losePower: nothing,
    measure: (value) => {
      if (id === METER) broker.publish("tele/inverter/SENSOR", JSON.stringify({ ENERGY: { Power: value } }));
      else {
        const values = { [RANGES[id]?.name ?? ""]: id === DOOR ? value === 1 : value };
        broker.publish(`zigbee2mqtt/${nameOf(id)}`, JSON.stringify(values));
      }
    },
  };
}

function createTimedSensor(id: string, { broker, clock }: Surroundings): Device {
  return {
    connect: nothing,
    disconnect: nothing,
    losePower: nothing,
    measure: (value, lateMs = 0) => {
      const time = clock.wallMs() - lateMs;
      const fields = Object.fromEntries(COOLER_FIELDS.map((field) => [field, value]));
      const point = { measurement: "refrigeration", tags: { circuit: "main" }, fields, time };
      if (id === COOLER) broker.publish("influx/cooler/refrigeration", JSON.stringify(point));
      else broker.publish("level/cistern", JSON.stringify({ percent: value, at: time }));
    },
  };
}

function createPlug(id: string, restores: boolean, around: Surroundings): Device {
  const { broker, clock } = around;
  const name = nameOf(id);
  const isTasmota = id.startsWith("tasmota");
  let isOn = false;
  let isConnected = false;
  /** A plug announces its start. If the gateway was off before it, nobody hears that, so other evidence must do. */
  let announces = false;
  let bootMs = -10 * HOUR;
  const report = (tasmotaTopic = `stat/${name}/RESULT`): void => {
    const word = isOn ? "ON" : "OFF";
    if (!isConnected) return;
    const uptime = id === IRON && { UptimeSec: Math.floor((clock.monotonicMs() - bootMs) / 1000) };
    if (isTasmota) broker.publish(tasmotaTopic, JSON.stringify({ ...uptime, POWER: word }));
    else broker.publish(`zigbee2mqtt/${name}`, JSON.stringify({ state: word }));
  };
  const reportRegularly = (): void => {
    report(`tele/${name}/STATE`);
    clock.alarm(PLUG_REPORT_MS, reportRegularly);
  };
  clock.alarm(PLUG_REPORT_MS / 7, reportRegularly);
  void broker.subscribe(isTasmota ? `cmnd/${name}/#` : `zigbee2mqtt/${name}/#`, ({ topic, payload }) => {
    if (!isConnected || !/\/(set|get|power1?|state)$/i.test(topic)) return;
    const [word] = /\b(ON|OFF)\b/.exec(new TextDecoder().decode(payload)) ?? [];
    if (word !== undefined && isOn !== (word === "ON")) {
      isOn = !isOn;
      around.acted(id, word);
    }
    report();
  });
  return {
    connect: () => {
      isConnected = true;
      sayAvailable(id, true, around);
      if (announces) announceStart(id, around);
      announces = false;
      report();
    },
    disconnect: () => {
      isConnected = false;
      sayAvailable(id, false, around);
    },
    losePower: () => {
      isOn &&= restores;
      announces = isConnected;
      bootMs = clock.monotonicMs();
    },
    press: () => {
      isOn = !isOn;
      report();
    },
  };
}

function createBoard({ broker, clock, acted }: Surroundings): Device {
  const topic = `tardi/${SITE}/${BOARD}`;
  let sessions = 0;
  let settings = "";
  const model = new DeviceModel({
    id: BOARD,
    minor: BOARD_MINOR,
    metrics: [{ name: "level", unit: "%" }],
    send: (payload) => broker.publish(`${topic}/up`, payload, { qos: 1 }),
    nowMs: () => clock.monotonicMs(),
    session: () => ++sessions,
  });
  model.onDesired = () => {
    const given = model.desired?.entries.map(({ key, value }) => `${key}=${value}`).join(" ") ?? "";
    if (given !== settings) acted(BOARD, given);
    settings = given;
    model.report();
  };
  void broker.subscribe(`${topic}/down`, ({ payload }) => model.linkUp && model.receive(payload));
  return {
    connect: () => model.connect(),
    disconnect: () => {
      model.disconnect();
      broker.publish(`${topic}/availability`, "offline", { qos: 1 });
    },
    losePower: () => {
      model.powerCut();
      model.desired = undefined;
      settings = "";
    },
    measure: (value) => {
      if (!model.open) model.hello();
      model.telemetry([value]);
    },
  };
}
