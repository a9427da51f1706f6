/** The devices whose outputs are judged: two boards, a Tasmota plug, a radio valve and a Modbus coil. */
import type { Device } from "../../../host/simulation/tools/site/devices/device.ts";
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import type { Level } from "./ledger.ts";
import { type Plan, pick } from "./settings.ts";

const APP = new URL("../../fixtures/judged-relay/app.ts", import.meta.url);
const PLUGS = [{}, { reportsUptime: true, startsOn: false }, { reportsUptime: true, firmware: "14.4.1" }];
type Parts = Record<"relay" | "low" | "high", { isOn: boolean }> &
  Record<"button" | "knob", { isPressed: boolean }>;

export interface Hardware {
  readonly unit: Device;
  readonly isBoard?: boolean;
  /** It is off after a power cut, and does not show that it has restarted. */
  readonly isForgetful?: boolean;
  /** While this is set, it obeys, but its reports are lost. */
  isMuted?: boolean;
  read(): Level;
  report?(): void;
  /** Changes the output by hand. A board takes another 20 ms to debounce its contact. */
  press(): Promise<void> | void;
}

export async function addDevices(site: SimulatedSite): Promise<Record<Plan["name"], Hardware>> {
  const pump = await addBoard(site, "pump");
  const heater = await addBoard(site, "heater");
  const plug = site.addTasmotaPlug("plug", pick(site.world.random.fork("plug"), PLUGS));
  return {
    pump: pump.relay,
    dial: pump.dial,
    heater: heater.relay,
    plug: { unit: plug, read: () => plug.isOn, press: () => plug.switch(!plug.isOn) },
    valve: addValve(site),
    coil: addCoil(site),
  };
}

async function addBoard(site: SimulatedSite, id: string): Promise<Record<"relay" | "dial", Hardware>> {
  const unit = await site.addBoard<Parts>(id, APP);
  const { relay, low, high, button, knob } = unit.parts;
  const click = async (contact: Parts["button"]): Promise<void> => {
    contact.isPressed = true;
    await site.world.pass(60);
    contact.isPressed = false;
  };
  return {
    relay: { unit, isBoard: true, read: () => relay.isOn, press: () => click(button) },
    dial: {
      unit,
      isBoard: true,
      read: () => Number(low.isOn) + 2 * Number(high.isOn),
      press: () => click(knob),
    },
  };
}

function addValve(site: SimulatedSite): Hardware {
  let open = false;
  const move = (to: boolean): void => {
    open = to;
    if (!valve.isMuted) unit.publish("z/valve/state", { open });
  };
  const unit = site.addMqttDevice("z-valve", {
    availability: { topic: "z/valve/presence", online: "up", offline: "down" },
    subscribe: "z/valve/set",
    onMessage: (_topic, payload) => move(String(payload) === "1"),
    onConnect: () => move(open),
    onPower: () => move(false),
  });
  const valve: Hardware = {
    unit,
    isForgetful: true,
    read: () => open,
    press: () => move(!open),
    report: () => move(open),
  };
  site.world.every("5m", () => move(open));
  return valve;
}

function addCoil(site: SimulatedSite): Hardware {
  let isOn = false;
  const move = (to: boolean): void => {
    isOn = to;
  };
  const unit = site.addModbusDevice("drive", {
    read: () => [Number(isOn)],
    write: ({ values }) => move(values[0] === 1),
    onPower: () => move(false),
  });
  return { unit, isForgetful: true, read: () => isOn, press: () => move(!isOn) };
}
