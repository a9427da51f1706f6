/** The devices whose outputs are judged: boards, plugs of three vendors, a radio valve and a Modbus coil. */

import type { SiteRelay } from "../../../host/simulation/tools/site/device-types.ts";
import { CommandCount } from "../../../host/simulation/tools/site/devices/command-count.ts";
import type { Device } from "../../../host/simulation/tools/site/devices/device.ts";
import type { Bridge } from "../../../host/simulation/tools/site/devices/zigbee-bridge.ts";
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import type { Level } from "./ledger.ts";
import { type Plan, pick } from "./settings.ts";

const APP = new URL("../../fixtures/judged-relay/app.ts", import.meta.url);
const PLUGS = [
  {},
  { reportsUptime: true, startsOn: false },
  { isRealistic: true, startsOn: false },
  { isRealistic: true, firmware: "14.4.1" },
];
type Parts = Record<"relay" | "low" | "high", { isOn: boolean }> &
  Record<"button" | "knob", { isPressed: boolean }>;

export interface Hardware {
  readonly unit: Device;
  readonly isBoard?: boolean;
  /** It is off after a power cut, and does not show that it has restarted. */
  readonly isForgetful?: boolean;
  /** While this is set, it obeys, but its reports are lost. */
  isMuted?: boolean;
  /** The device whose network it uses, if that is not its own. */
  readonly bridge?: Device;
  readonly commands?: CommandCount;
  read(): Level;
  report?(): void;
  /** Changes the output by hand. A board takes another 20 ms to debounce its contact. */
  press(): Promise<void> | void;
}

export async function addDevices(
  site: SimulatedSite,
  bridge: Bridge,
  plans: readonly Plan[],
): Promise<Hardware[]> {
  const random = site.world.random.fork("plug");
  const pump = await addBoard(site, "pump");
  const add: Record<Plan["name"], () => Hardware | Promise<Hardware>> = {
    pump: () => pump.relay,
    dial: () => pump.dial,
    heater: async () => (await addBoard(site, "heater")).relay,
    plug: () => relayOf(site.addTasmotaPlug("plug", pick(random, PLUGS))),
    lamp: () => relayOf(site.addShellyRelay("lamp", { startsOn: false })),
    freezer: () => ({ ...relayOf(bridge.addPlug("freezer", { startsOn: false })), bridge }),
    valve: () => addValve(site),
    coil: () => addCoil(site),
  };
  const all: Hardware[] = [];
  for (const { name } of plans) all.push(await add[name]());
  return all;
}

function relayOf(unit: Device & SiteRelay & { readonly commands: CommandCount }): Hardware {
  return { unit, commands: unit.commands, read: () => unit.isOn, press: () => unit.press() };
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
  const commands = new CommandCount();
  let open = false;
  const move = (to: boolean): void => {
    open = to;
    if (!valve.isMuted) unit.publish("z/valve/state", { open });
  };
  const unit = site.addMqttDevice("z-valve", {
    availability: { topic: "z/valve/presence", online: "up", offline: "down" },
    subscribe: "z/valve/set",
    onMessage: (_topic, payload) => {
      commands.add(String(payload) === "1", open);
      move(String(payload) === "1");
    },
    onConnect: () => move(open),
    onPower: () => move(false),
  });
  const valve: Hardware = {
    unit,
    commands,
    isForgetful: true,
    read: () => open,
    press: () => move(!open),
    report: () => move(open),
  };
  site.world.every("5m", () => move(open));
  return valve;
}

function addCoil(site: SimulatedSite): Hardware {
  const commands = new CommandCount();
  let isOn = false;
  const move = (to: boolean): void => {
    isOn = to;
  };
  const unit = site.addModbusDevice("drive", {
    read: () => [Number(isOn)],
    write: ({ values }) => {
      commands.add(values[0] === 1, isOn);
      move(values[0] === 1);
    },
    onPower: () => move(false),
  });
  return { unit, commands, isForgetful: true, read: () => isOn, press: () => move(!isOn) };
}
