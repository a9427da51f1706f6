/** The devices of the smallest site, for each family: a pump, a leak sensor on the floor, and a thermometer. */
import type { Dispose } from "../../../host/io/seams.ts";
import { type App, Board, loadApp } from "../../../host/simulation/tools/site/devices/board.ts";
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { addDiscovered } from "./discovered.ts";
import type { Family } from "./orders.ts";
import type { Reading, Readings } from "./readings.ts";

export interface Member {
  readonly isConnected: boolean;
  /** Returns what gives it its power back. */
  cutPower(): Dispose;
}

export interface Cast {
  readonly load: Member & { readonly isOn: boolean; press(): void };
  readonly sensor: Member & { sense(isWet: boolean): void };
  readonly thermometer: {
    readonly isConnected: boolean;
    /** The place where a reading waits until the gateway has stored it. */
    readonly keptBy: "sensor" | "broker" | "nobody";
    measure(): void;
  };
  readonly bridge?: { endProgram(how: "stop" | "crash"): Dispose; save?(): void };
  /** Delivers an old value of the leak sensor, in the way that this family can. */
  sendLate(): void;
}

export interface Names {
  readonly families: readonly string[];
  readonly load: { readonly device: string; readonly state: string };
  readonly sensor: { readonly device: string; readonly state: string };
  readonly thermometer: { readonly device: string; readonly metric: string };
}

const ZIGBEE: Names = {
  families: ["zigbee2mqtt"],
  load: { device: "zigbee2mqtt-pump", state: "state" },
  sensor: { device: "zigbee2mqtt-floor", state: "water-leak" },
  thermometer: { device: "zigbee2mqtt-room", metric: "temperature" },
};

export const NAMES: Readonly<Record<Family, Names>> = {
  board: {
    families: [],
    load: { device: "pump", state: "power" },
    sensor: { device: "floor", state: "leak" },
    thermometer: { device: "floor", metric: "temperature" },
  },
  tasmota: {
    families: ["tasmota"],
    load: { device: "tasmota-pump", state: "power" },
    sensor: { device: "tasmota-floor", state: "switch1" },
    thermometer: { device: "tasmota-room", metric: "ds18b20-temperature" },
  },
  zigbee: ZIGBEE,
  "zigbee-ha": ZIGBEE,
  discovered: {
    families: ["homeassistant"],
    load: { device: "ha-pump", state: "power" },
    sensor: { device: "ha-floor", state: "water" },
    thermometer: { device: "ha-room", metric: "temperature" },
  },
};

export async function addCast(family: Family, site: SimulatedSite, readings: Readings): Promise<Cast> {
  if (family === "board") return addBoards(site, readings);
  if (family === "tasmota") return addTasmota(site, readings);
  if (family === "discovered") return addDiscovered(site, readings);
  return addZigbee(site, readings, family === "zigbee-ha");
}

interface Unit {
  readonly isConnected: boolean;
  readonly id: string;
}

function memberOf<More extends object>(site: SimulatedSite, unit: Unit, more: More): Member & More {
  const member = {
    get isConnected() {
      return unit.isConnected;
    },
    cutPower: () => site.inject("power cut", { at: unit.id }),
  };
  return Object.defineProperties(more, Object.getOwnPropertyDescriptors(member)) as Member & More;
}

function loadOf(site: SimulatedSite, unit: Unit, relay: { isOn: boolean }, press: () => void): Cast["load"] {
  return memberOf(site, unit, {
    press,
    get isOn() {
      return relay.isOn;
    },
  });
}

type Contacts<Name extends string> = Record<Name, { isPressed: boolean }>;
const apps = new Map<string, App>();

async function addBoards(site: SimulatedSite, readings: Readings): Promise<Cast> {
  const add = async <Parts>(id: string, analog?: () => number): Promise<Board<Parts>> => {
    const file = new URL(`../../fixtures/orders/${id}/app.ts`, import.meta.url);
    const app = apps.get(id) ?? (await site.world.clock.outside(() => loadApp(file)));
    apps.set(id, app);
    return site.add(new Board<Parts>(site, id, app, { ...(analog && { analog }) }));
  };
  const pump = await add<Contacts<"button"> & { relay: { isOn: boolean } }>("pump");
  const floor = await add<Contacts<"probe" | "water" | "trigger">>(
    "floor",
    () => readings.take(true).celsius / 100,
  );
  const { button, relay } = pump.parts;
  const { probe, water, trigger } = floor.parts;
  /** What the sensor has sent before the floor's last change, and since. */
  let before: Uint8Array[] | undefined;
  let since: Uint8Array[] = [];
  floor.onSent = (bytes) => since.push(bytes.slice());
  const press = (): void => {
    button.isPressed = true;
    site.world.after(60, () => {
      button.isPressed = false;
    });
  };
  return {
    load: loadOf(site, pump, relay, press),
    sensor: memberOf(site, floor, {
      sense(isWet: boolean) {
        before = since;
        since = [];
        probe.isPressed = isWet;
        water.isPressed = isWet;
      },
    }),
    thermometer: memberOf(site, floor, {
      keptBy: "sensor" as const,
      measure() {
        trigger.isPressed = !trigger.isPressed;
      },
    }),
    sendLate() {
      for (const bytes of before ?? since) floor.repeat(bytes);
    },
  };
}

/** The leak sensor is a float switch. A late message is its last report from before the floor's last change. */
function addTasmota(site: SimulatedSite, readings: Readings): Cast {
  const pump = site.addTasmotaPlug("pump", { isRealistic: true, startsOn: false, firmware: "14.4.1" });
  const timed = (values: object) => ({
    Time: new Date(site.world.nowMs).toISOString().slice(0, 19),
    ...values,
  });
  const addSensor = (name: string, read: () => object) => {
    let startedMs = 0;
    let isFirst = true;
    const state = () => timed({ UptimeSec: Math.floor((site.world.nowMs - startedMs) / 1000) });
    const report = (): void => {
      unit.publish(`tele/${name}/STATE`, state());
      unit.publish(`tele/${name}/SENSOR`, timed(read()));
    };
    const unit = site.addMqttDevice(`tasmota-${name}`, {
      availability: { topic: `tele/${name}/LWT`, online: "Online", offline: "Offline" },
      subscribe: `cmnd/${name}/#`,
      qos: 0,
      reconnectsAfter: (failures) => Math.min(failures, 12) * 10_000,
      onPower: () => {
        startedMs = site.world.nowMs;
        isFirst = true;
      },
      onConnect: () => {
        if (!isFirst) return;
        isFirst = false;
        unit.publish(`tele/${name}/INFO1`, { Info1: { Version: "14.4.1(tasmota)" } });
        site.world.after("4s", report);
      },
      onMessage: (topic, payload) => {
        if (/\/state$/i.test(topic)) unit.publish(`stat/${name}/RESULT`, state());
        if (/\/status$/i.test(topic) && String(payload) === "10")
          unit.publish(`stat/${name}/STATUS10`, { StatusSNS: timed(read()) });
      },
    });
    site.world.every("5m", report);
    return unit;
  };
  let level = "OFF";
  let last: object = {};
  let before: object | undefined;
  const readFloor = (): object => {
    last = timed({ Switch1: level });
    return last;
  };
  const readRoom = (): object => ({
    DS18B20: { Temperature: readings.take(room.isConnected).celsius },
    TempUnit: "C",
  });
  const floor = addSensor("floor", readFloor);
  const room: ReturnType<typeof addSensor> = addSensor("room", readRoom);
  return {
    load: loadOf(site, pump, pump, () => pump.press()),
    sensor: memberOf(site, floor, {
      sense(isWet: boolean) {
        before = last;
        level = isWet ? "ON" : "OFF";
        floor.publish("tele/floor/SENSOR", readFloor());
      },
    }),
    thermometer: memberOf(site, room, {
      keptBy: "nobody" as const,
      measure: () => void room.publish("tele/room/SENSOR", timed(readRoom())),
    }),
    sendLate: () => void floor.publish("tele/floor/SENSOR", before ?? last),
  };
}

/**
 * A late message is the sensor's report of its battery, to which the bridge adds the cached state of the floor. With the
 * integration on, Home Assistant also starts, which makes the bridge repeat its cache.
 */
function addZigbee(site: SimulatedSite, readings: Readings, hasHomeAssistant: boolean): Cast {
  const bridge = site.addZigbeeBridge({ hasHomeAssistant });
  const values = { water_leak: false };
  const pump = bridge.addPlug("pump", { startsOn: false });
  const floor = bridge.addSensor("floor", () => values);
  let reading: Reading | undefined;
  const room = bridge.addSensor("room", () => {
    reading = readings.take(false);
    return { temperature: reading.celsius };
  });
  const homeAssistant = hasHomeAssistant ? site.addMqttDevice("home-assistant") : undefined;
  return {
    bridge,
    load: loadOf(site, pump, pump, () => pump.press()),
    sensor: memberOf(site, floor, {
      sense(isWet: boolean) {
        values.water_leak = isWet;
        floor.report();
      },
    }),
    thermometer: memberOf(site, room, {
      keptBy: "nobody" as const,
      measure() {
        room.report();
        if (reading && room.isConnected) reading.isOwed = true;
      },
    }),
    sendLate() {
      if (bridge.isRunning && floor.hasPower) bridge.hear("floor", { battery: 89 });
      homeAssistant?.publish("homeassistant/status", "online");
    },
  };
}
