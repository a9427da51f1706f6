/**
 * The floors and the rooms that interlocks and followed conditions read. Their sensors are rude: a report that
 * falls into a gap is lost, and nothing repeats it before the next regular one.
 */
import type { Device } from "../../../host/simulation/tools/site/devices/device.ts";
import type { Bridge } from "../../../host/simulation/tools/site/devices/zigbee-bridge.ts";
import type { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { InputLedger } from "./ledger.ts";
import { type Plan, THERMOMETER_MS } from "./settings.ts";

export interface Sensed {
  temperature: number;
  wet: boolean;
}

export class Input extends InputLedger {
  readonly unit: Device;
  readonly report: () => void;

  constructor(unit: Device, report: () => void, everyMs?: number) {
    super(everyMs);
    this.unit = unit;
    this.report = report;
  }
}

export function addFloor(site: SimulatedSite, bridge: Bridge, plan: Plan, sensed: Sensed): Input | undefined {
  if (!plan.writers.hasInterlock) return undefined;
  const name = `${plan.name}-floor`;
  if (plan.floorFamily === "zigbee2mqtt") {
    const sensor = bridge.addSensor(name, () => ({ water_leak: sensed.wet }));
    return new Input(sensor, () => sensor.report());
  }
  // A float switch at a Tasmota device can be asked. Its state is that of the device's relay.
  const float = site.addTasmotaPlug(name, { isRealistic: true });
  return new Input(float, () => float.switch(sensed.wet));
}

export function addThermometer(bridge: Bridge, plan: Plan, sensed: Sensed): Input | undefined {
  if (plan.writers.heating !== "followed") return undefined;
  const sensor = bridge.addSensor(`${plan.name}-room`, () => ({ temperature: sensed.temperature }));
  return new Input(sensor, () => sensor.report(), THERMOMETER_MS);
}
