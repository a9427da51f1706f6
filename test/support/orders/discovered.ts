/**
 * A bridge that announces its devices by Home Assistant's discovery, with the habits of Z-Wave JS UI:
 *
 * - It does not retain its announcements. It makes them at its start, and when Home Assistant says "online".
 * - It retains its states, and publishes at QoS 1. What it hears without a broker waits for the next connection.
 * - At its start it publishes the states that it heard last, and misses what has happened since.
 */
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import type { Cast, Member } from "./cast.ts";
import type { Readings } from "./readings.ts";

const STATUS = { topic: "zwave/status", online: "online", offline: "offline" };
const TEMPLATE = { value_template: "{{ value_json.value }}" };
const ENTITIES = [
  [
    "switch",
    "pump",
    "power",
    { command_topic: "zwave/pump/power/set", payload_on: "on", payload_off: "off" },
  ],
  ["binary_sensor", "floor", "water", { device_class: "moisture", payload_on: 2, payload_off: 0 }],
  ["sensor", "room", "temperature", { device_class: "temperature", unit_of_measurement: "°C" }],
] as const;
/** The bridge asks a device that has mains power for its state this long after its start. */
const POLL_MS = 2000;

export function addDiscovered(site: SimulatedSite, readings: Readings): Cast {
  const now = { isOn: false, isWet: false };
  const hasPower = { pump: true, floor: true };
  /** The last value of each topic, which outlasts the program. */
  const heard = new Map<string, unknown>();
  let waiting: (() => void)[] = [];
  let isRunning = false;
  const publish = (topic: string, text: string, onAcknowledged = (): void => undefined): void => {
    const send = (): void => {
      if (!bridge.send(topic, Buffer.from(text), { retain: true, onAcknowledged })) waiting.push(send);
    };
    if (isRunning) send();
  };
  const tell = (topic: string, value: unknown): void => {
    if (isRunning) heard.set(topic, value);
    publish(topic, JSON.stringify({ value }));
  };
  const tellPump = (): void => tell("zwave/pump/power", now.isOn ? "on" : "off");
  const tellFloor = (): void => tell("zwave/floor/water", now.isWet ? 2 : 0);
  const announce = (): void => {
    for (const [component, device, name, more] of ENTITIES)
      bridge.publish(`homeassistant/${component}/${device}/${name}/config`, {
        name,
        unique_id: `${device}-${name}`,
        device: { identifiers: [device], name: device },
        state_topic: `zwave/${device}/${name}`,
        availability: [{ topic: STATUS.topic }, { topic: `zwave/${device}/status` }],
        availability_mode: "all",
        ...TEMPLATE,
        ...more,
      });
  };
  const bridge = site.addMqttDevice("zwave", {
    availability: STATUS,
    subscribe: ["homeassistant/status", "zwave/pump/power/set"],
    reconnectsAfter: "3s",
    onPower: () => {
      isRunning = false;
      waiting = [];
    },
    onConnect: () => {
      if (isRunning) {
        for (const send of waiting.splice(0)) send();
        return;
      }
      isRunning = true;
      for (const [, device] of ENTITIES)
        publish(`zwave/${device}/status`, device === "room" || hasPower[device] ? "online" : "offline");
      for (const [topic, value] of heard) tell(topic, value);
      if (heard.size === 0) tellFloor();
      announce();
      site.world.after(POLL_MS, () => hasPower.pump && tellPump());
    },
    onMessage: (topic, payload) => {
      if (topic === "homeassistant/status") return String(payload) === "online" ? announce() : undefined;
      if (!hasPower.pump) return;
      now.isOn = String(payload) === "on";
      tellPump();
    },
  });
  const cutPower = (device: "pump" | "floor", report: () => void): ReturnType<Member["cutPower"]> => {
    hasPower[device] = false;
    if (device === "pump") now.isOn = false;
    publish(`zwave/${device}/status`, "offline");
    return () => {
      hasPower[device] = true;
      publish(`zwave/${device}/status`, "online");
      report();
    };
  };
  return {
    bridge,
    load: {
      get isOn() {
        return now.isOn;
      },
      get isConnected() {
        return hasPower.pump && bridge.isConnected;
      },
      cutPower: () => cutPower("pump", tellPump),
      press() {
        now.isOn = !now.isOn;
        tellPump();
      },
    },
    sensor: {
      get isConnected() {
        return hasPower.floor && bridge.isConnected;
      },
      cutPower: () => cutPower("floor", tellFloor),
      sense(isWet) {
        now.isWet = isWet;
        if (hasPower.floor) tellFloor();
      },
    },
    thermometer: {
      keptBy: "broker",
      get isConnected() {
        return bridge.isConnected;
      },
      measure() {
        const reading = readings.take(false);
        publish("zwave/room/temperature", JSON.stringify({ value: reading.celsius }), () => {
          reading.isOwed = true;
        });
      },
    },
    // These messages have no time that the gateway reads, so only a repetition of the last one can be late.
    sendLate: () => tell("zwave/floor/water", heard.get("zwave/floor/water")),
  };
}
