/** The public interface of a simulated site's devices. */
import type { Part } from "../../../../boards/parts/circuit.ts";
import type { Duration } from "../firmware/test-clock.ts";

export interface SiteDevice {
  readonly id: string;
  readonly hasPower: boolean;
  /** A node can hear it now. */
  readonly isConnected: boolean;
}

export interface DeviceOptions {
  /** It keeps running in a power cut of the whole site. A board with a battery has no last will. */
  readonly hasBattery?: boolean;
  /** The nodes that it tries, in this order. The default is all of them, from a random one on. */
  readonly nodes?: readonly { readonly name: string }[];
  readonly onPower?: (hasPower: boolean) => void;
}

export interface BoardOptions<Wired> extends DeviceOptions {
  /** Returns the level at an analog input, from 0 to 1. */
  readonly analog?: (channel: number) => number;
  /** Connects the parts to your model before the first start, and again after replace(). */
  readonly wire?: (parts: Wired) => void;
}

export interface SiteBoard<Wired> extends SiteDevice {
  /** The parts of its wiring.yaml, by name. */
  readonly parts: Wired;
  /** Pulls a part's wires, and returns what plugs them in again. */
  unplug(part: Part): () => void;
  /** Puts a new board in its place, with new parts, empty flash and the first firmware. */
  replace(): void;
  /** Signs a release of its app, or of another app.ts, and starts to roll it out to this board. */
  update(version: string, app?: string | URL): Promise<void>;
}

export interface MqttModel extends DeviceOptions {
  /** It retains `online` at this topic, and leaves `offline` as its last will. */
  readonly availability?: { readonly topic: string; readonly online: string; readonly offline: string };
  /** A topic filter. */
  readonly subscribe?: string;
  readonly onConnect?: () => void;
  readonly onMessage?: (topic: string, payload: Buffer) => void;
}

export interface SiteMqttDevice extends SiteDevice {
  /** Publishes at QoS 1, and writes an object as JSON. Returns false if no node can hear the device. */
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
