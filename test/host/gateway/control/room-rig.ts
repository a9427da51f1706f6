import type { Overrides } from "../../../../host/config/overrides.ts";
import { AutomatedSite } from "../../../support/automations/site.ts";

export const ROOM = 'device("tasmota-room")';
export const LOAD = { name: "load", device: "tasmota-load", state: "power" };
export const COLD = { ...LOAD, while: `${ROOM}.ds18b20_temperature < 19` };

/** It shows that it lives when it is asked, but does not repeat its values. */
export function addRoom(site: AutomatedSite, options: object = {}) {
  const sensor = site.addMqttDevice("tasmota-room", {
    subscribe: "cmnd/room/STATE",
    onMessage: () => void sensor.publish("tele/room/STATE", { UptimeSec: 9000 }),
    ...options,
  });
  return sensor;
}

/** The sensor reports each minute, and has a last will. */
export async function rig(settings: Overrides, nodes = 1) {
  const site = new AutomatedSite(settings, nodes);
  const load = site.addTasmotaPlug("load", { startsOn: "interlocks" in settings });
  const availability = { topic: "tele/room/LWT", online: "Online", offline: "Offline" };
  const sensor = addRoom(site, { availability });
  const values = { celsius: 18, isQuiet: false, hasProbe: true };
  const report = () =>
    values.isQuiet ||
    sensor.publish("tele/room/SENSOR", {
      ...(values.hasProbe && { DS18B20: { Id: "00000000000A", Temperature: values.celsius } }),
      ENERGY: { Power: 3000 },
      Switch1: "OFF",
      TempUnit: "C",
    });
  site.world.every(60_000, report);
  await site.open();
  report();
  await site.pass(600);
  const cut = (seconds: number) => site.inject("power cut", { at: sensor, for: seconds * 1000 });
  return { site, load, values, cut };
}
