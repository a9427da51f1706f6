/** The public interface of a simulated site's devices. */
import type { Part } from "../../../../boards/parts/circuit.ts";
import type { Duration } from "../firmware/test-clock.ts";
import type { TestLine } from "../firmware/test-line.ts";

export interface SiteDevice {
  readonly id: string;
  readonly hasPower: boolean;
  /** A node can hear it now. */
  readonly isConnected: boolean;
}

export interface DeviceOptions {
  /** It keeps running in a power cut of the whole site. A board with a battery has no last will. */
  readonly hasBattery?: boolean;
  /** The nodes that it tries, in this order. The default is all of them, from a random one on. An external broker replaces them. */
  readonly nodes?: readonly { readonly name: string }[];
  readonly onPower?: (hasPower: boolean) => void;
}

export interface BoardOptions<Wired> extends DeviceOptions {
  /** Returns the level at an analog input, from 0 to 1. */
  readonly analog?: (channel: number) => number;
  /** Connects the parts to your model before the first start, and again after replace(). */
  readonly wire?: (parts: Wired) => void;
  /** Its hardware revision, if the app has any. */
  readonly revision?: string;
  /** If true, a trap of its app does not end the run, and `traps` lists it. Use it to try a bad release. */
  readonly allowTraps?: boolean;
}

export interface SiteBoard<Wired> extends SiteDevice {
  /** The parts of its wiring.yaml, by name. */
  readonly parts: Wired;
  /** Pulls the wires of a part, which may be given by its name. Returns what plugs them in again. */
  unplug(part: Part | string): () => void;
  /** Puts a new board in its place, with new parts, empty flash and the first firmware. */
  replace(): void;
  /** Does the same with a board of another hardware revision, or with another app.ts or released file. */
  replace(options: { readonly revision?: string; readonly app?: string | URL }): Promise<void>;
  /**
   * Signs a release of its app, or of another app.ts, and starts to roll it out to this board within `hours`. In place
   * of the version, you can name a file of `tardi release`. The release has a build for each hardware revision.
   */
  update(
    version: string | URL,
    app?: string | URL,
    hours?: { from: string; to: string; zone: string },
  ): Promise<void>;
  /** The traps of its apps so far, each with its line. Without `allowTraps`, the first one ends the run. */
  readonly traps: readonly string[];
}

export interface SiteGroup<Wired> {
  /** In the order of their numbers. */
  readonly boards: readonly SiteBoard<Wired>[];
  /** The RS-485 pair, which you can cut or disturb. */
  readonly line: TestLine;
  /** Gives the boards the group's tag, and starts one rollout to that tag. It works like a board's `update()`. */
  readonly update: SiteBoard<Wired>["update"];
}

export interface MqttModel extends DeviceOptions {
  /** It retains `online` at this topic, and leaves `offline` as its last will. */
  readonly availability?: { readonly topic: string; readonly online: string; readonly offline: string };
  /** One or more topic filters. */
  readonly subscribe?: string | readonly string[];
  /** The QoS of what it publishes. The default is 1. A broker keeps nothing of QoS 0 for a gateway that is away. */
  readonly qos?: 0 | 1;
  /** Its wait after it has lost or missed its broker, which may grow with the failures. The default is about 0.4 s. */
  readonly reconnectsAfter?: Duration | ((failures: number) => Duration);
  readonly onConnect?: () => void;
  readonly onMessage?: (topic: string, payload: Buffer) => void;
}

export interface SiteMqttDevice extends SiteDevice {
  /** Publishes a message, and writes an object as JSON. Returns false if no node can hear the device. */
  publish(
    topic: string,
    payload: string | Uint8Array | object,
    options?: { readonly retain?: boolean },
  ): boolean;
}

export interface TasmotaOptions {
  /** What its load draws. With it, the plug reports its power and its energy. */
  readonly watts?: number;
  /** Tasmota's TelePeriod. The default is "5m". */
  readonly reportsEvery?: Duration;
  /** The version that it announces, such as "14.4.1". From 13.4 on it has a timer. The default is none. */
  readonly firmware?: string;
  /** It reports its starts and its uptime, as a real plug does. The default is false. */
  readonly reportsUptime?: boolean;
  /** Tasmota's PowerOnState, which is the relay's state after a power cut. The default is its last state. */
  readonly startsOn?: boolean;
  /**
   * It is as terse as a real plug: it publishes at QoS 0, needs 10 s to 2 min to reconnect, and then says only that
   * it is online. This includes `reportsUptime`. The default is false.
   */
  readonly isRealistic?: boolean;
  /** Is called when it has sent its power and its energy. */
  readonly onReport?: () => void;
}

export interface TasmotaPlug extends SiteMqttDevice {
  /** The load has power. The relay keeps its state without a network. */
  readonly isOn: boolean;
  totalKwh: number;
  /** Switches it by its own button. */
  switch(isOn: boolean): void;
  /** Presses its button, which toggles the relay if the plug has power. */
  press(): void;
}

export interface ZigbeeSensor extends SiteMqttDevice {
  /** The charge in percent. */
  battery: number;
  /** Reports now, as it does when a value changes. */
  report(): void;
}

export interface RelayOptions {
  /** The relay's state after a power cut. The default is its last state. */
  readonly startsOn?: boolean;
}

export interface SiteRelay extends SiteDevice {
  /** The load has power. */
  readonly isOn: boolean;
  /** Presses its button, which toggles the relay if the device has power. */
  press(): void;
}

export interface ZigbeeBridgeOptions {
  /** Its Home Assistant integration is on, so the gateway can ask for its cache. The default is false. */
  readonly hasHomeAssistant?: boolean;
  /** It keeps running in a power cut of the whole site. */
  readonly hasBattery?: boolean;
}

/** Zigbee2MQTT. It drops what it hears while it has no broker, and needs 20 s to start after a power cut. */
export interface ZigbeeBridge extends SiteDevice {
  /** Adds the device zigbee2mqtt-NAME, which has a battery, sleeps, and reports these values twice an hour. */
  addSensor(name: string, values: () => object): ZigbeeDevice;
  /** Adds the device zigbee2mqtt-NAME, whose relay is the state `state`. */
  addPlug(name: string, options?: RelayOptions): SiteRelay;
}

export interface ZigbeeDevice extends SiteDevice {
  /** Reports now, as it does when a value changes. The report is lost if the bridge is not running. */
  report(): void;
}

export interface ModbusModel extends Omit<DeviceOptions, "nodes"> {
  /** Returns 16-bit words, or 0 and 1 for bits. With fewer than `count`, the device refuses the address. */
  read(request: ModbusAddress & { readonly count: number }): readonly number[];
  /** Without it, the device refuses writes. */
  write?(request: ModbusAddress & { readonly values: readonly number[] }): void;
}

export interface ModbusAddress {
  readonly table: "coil" | "discrete" | "holding" | "input";
  /** The first address, counted from 0. */
  readonly start: number;
}
