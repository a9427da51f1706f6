/** The pump and the leak sensor of the smallest site, behind the real Zigbee2MQTT. They outlast the bridge. */
import { RealBridge, type RealBridgeOptions } from "../mqtt/real-zigbee2mqtt.ts";

const DEVICES = [
  { name: "pump", type: "Router", modelId: "01MINIZB", manufName: "SONOFF", clusters: [0, 6] },
  { name: "floor", type: "EndDevice", modelId: "SNZB-05P", manufName: "SONOFF", clusters: [0, 1, 0x500] },
] as const;
export const PUMP_ADDRESS = 1;
const FLOOR_ADDRESS = 2;
const CLUSTER = { power: 1, onOff: 6, zone: 0x500 };

export class RealZigbee {
  readonly bridge: RealBridge;
  /** The relay's state after each command. */
  readonly commanded: boolean[] = [];
  isOn = false;
  #sequence = 0;

  constructor(options: Pick<RealBridgeOptions, "folder" | "mqttPort" | "settings">) {
    this.bridge = new RealBridge({ ...options, devices: DEVICES, onAir: (command) => this.#take(command) });
  }

  /** Switches the relay, and reports its attribute onOff. */
  switch(isOn: boolean): void {
    this.isOn = isOn;
    this.#send(PUMP_ADDRESS, CLUSTER.onOff, "18", `0a000010${hexOf(Number(isOn))}`);
  }

  /** Sends a Zone Status Change Notification. */
  sense(isWet: boolean): void {
    this.#send(FLOOR_ADDRESS, CLUSTER.zone, "19", `00${hexOf(Number(isWet))}0000000000`);
  }

  /** The attribute counts half percents. */
  reportBattery(percent: number): void {
    this.#send(FLOOR_ADDRESS, CLUSTER.power, "18", `0a210020${hexOf(2 * percent)}`);
  }

  #take(command: string): void {
    if (command === `${PUMP_ADDRESS} read`)
      this.#send(PUMP_ADDRESS, CLUSTER.onOff, "18", `0100000010${hexOf(Number(this.isOn))}`);
    if (command !== `${PUMP_ADDRESS} on` && command !== `${PUMP_ADDRESS} off`) return;
    this.switch(command.endsWith("on"));
    this.commanded.push(this.isOn);
  }

  /** The bridge drops a frame that has the sequence number of the last one. */
  #send(address: number, clusterID: number, control: string, rest: string): void {
    this.#sequence = (this.#sequence + 1) % 256;
    this.bridge.send({ address, clusterID, hex: `${control}${hexOf(this.#sequence)}${rest}` });
  }
}

function hexOf(byte: number): string {
  return byte.toString(16).padStart(2, "0");
}
