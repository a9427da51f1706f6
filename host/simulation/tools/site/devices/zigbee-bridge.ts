/**
 * Zigbee2MQTT and the devices on its radio. The habits come from its lib/mqtt.ts, lib/controller.ts,
 * lib/state.ts and lib/extension/homeassistant.ts, and test/peers/zigbee2mqtt.test.ts compares them with the real program:
 *
 * - It publishes states at QoS 0, retains none, and drops them while it has no broker. Its cache still takes them.
 * - Each message has the device's whole cache, whichever values were in the radio's frame.
 * - It saves the cache every five minutes and when it stops. A crash or a power cut takes it back to that copy.
 * - It publishes its settings, its devices and its cache when it starts. After a reconnection it only says "online".
 * - A message has the `linkquality` of the device's last frame. Between a start and the first frame it has none,
 *   or null if the Home Assistant integration is on.
 * - With that integration on, it repeats the cache 30 s after Home Assistant has said "online".
 *
 * A report is lost for good while the bridge is not running, so the cache can be out of date.
 */
import { TardigradeError } from "../../../../../protocols/error.ts";
import { checkOptions } from "../../../../../protocols/options.ts";
import type { Dispose } from "../../../../io/seams.ts";
import type {
  RelayOptions,
  SiteRelay,
  ZigbeeBridge,
  ZigbeeBridgeOptions,
  ZigbeeDevice,
} from "../device-types.ts";
import type { Surroundings } from "../surroundings.ts";
import { CommandCount } from "./command-count.ts";
import { Device, type Radio } from "./device.ts";
import { MqttDevice } from "./mqtt-device.ts";

const BASE = "zigbee2mqtt";
const STATE = { topic: `${BASE}/bridge/state`, online: '{"state":"online"}', offline: '{"state":"offline"}' };
const HOME_ASSISTANT = "homeassistant/status";
const CACHE_AFTER_MS = 30_000;
/** Its computer starts more slowly than a plug, so it misses the announcements after a power cut of the site. */
const BOOT_MS = 20_000;
/** The program alone starts in this time. */
const START_MS = 3000;
const SAVE_MS = 300_000;
const LINK_QUALITY = 90;
/** A message crosses the radio network in this time. */
const RADIO_MS = 50;
/** The bits of `access` say that a value is published, can be set, and can be asked for. */
const ACCESS = { published: 1, all: 7 };
const UNITS: Readonly<Record<string, string>> = { temperature: "°C", humidity: "%", battery: "%" };

interface BridgedSite extends Surroundings {
  add<D extends Device>(device: D): D;
}

export class Bridge extends MqttDevice implements ZigbeeBridge {
  readonly #site: BridgedSite;
  readonly #children = new Map<string, Child>();
  readonly #hasHomeAssistant: boolean;
  #cache = new Map<string, object>();
  #saved: ReadonlyMap<string, object> = new Map();
  /** The devices that it has heard since its start. */
  readonly #heard = new Set<string>();
  #startMs = BOOT_MS;
  #life: "new" | "off" | "running" = "new";
  readonly #timers = new Set<Dispose>();

  constructor(site: BridgedSite, options: ZigbeeBridgeOptions) {
    checkOptions("simulation", options, { hasHomeAssistant: "boolean", hasBattery: "boolean" });
    super(site, BASE, {
      hasBattery: options.hasBattery ?? false,
      availability: STATE,
      subscribe: [`${BASE}/#`, ...(options.hasHomeAssistant ? [HOME_ASSISTANT] : [])],
      qos: 0,
      reconnectsAfter: "1s",
      onConnect: () => this.#connected(),
      onMessage: (topic, payload) => this.#take(topic, String(payload)),
      onPower: (hasPower) => hasPower || this.#stop(),
    });
    this.#site = site;
    this.#hasHomeAssistant = options.hasHomeAssistant ?? false;
  }

  /** It hears its radio. */
  get isRunning(): boolean {
    return this.#life === "running";
  }

  addSensor(name: string, values: () => object): Sensor {
    return this.#add(new Sensor(this.#site, this, name, values));
  }

  addPlug(name: string, options: RelayOptions = {}): ZigbeePlug {
    return this.#add(new ZigbeePlug(this.#site, this, name, options));
  }

  /** Takes a report from the radio. */
  hear(name: string, values: object): void {
    this.#cache.set(name, { ...this.#cache.get(name), ...values });
    this.#heard.add(name);
    this.#publishState(name);
  }

  /** Saves the cache now, as its timer does. */
  save(): void {
    this.#saved = new Map(this.#cache);
  }

  override endProgram(how: "stop" | "crash"): Dispose {
    if (how === "stop") this.save();
    this.#startMs = START_MS;
    return super.endProgram(how);
  }

  protected override powerOn(radio: Radio): void {
    if (this.#life === "new") super.powerOn(radio);
    else radio.exactClock.alarm(this.#startMs, () => super.powerOn(radio));
    this.#startMs = BOOT_MS;
  }

  #add<C extends Child>(child: C): C {
    this.#site.add(child);
    this.#children.set(child.name, child);
    if (this.isRunning) this.#publishList();
    return child;
  }

  #stop(): void {
    this.#life = "off";
    this.#cache = new Map(this.#saved);
    this.#heard.clear();
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
  }

  #connected(): void {
    if (this.isRunning) return;
    const isNew = this.#life === "new";
    this.#life = "running";
    this.#saveLater();
    const config = { homeassistant: { enabled: this.#hasHomeAssistant }, advanced: { last_seen: "disable" } };
    this.publish(`${BASE}/bridge/info`, { version: "2.14.1", config }, { retain: true });
    this.#publishList();
    this.#publishCache();
    if (isNew) for (const child of this.#children.values()) child.report();
  }

  #saveLater(): void {
    this.#later(SAVE_MS, () => {
      this.save();
      this.#saveLater();
    });
  }

  #publishList(): void {
    const list = [...this.#children.values()].map((child, at) => ({
      friendly_name: child.name,
      ieee_address: `0x${(at + 1).toString(16).padStart(16, "0")}`,
      definition: { exposes: child.exposes() },
    }));
    this.publish(`${BASE}/bridge/devices`, list, { retain: true });
  }

  #publishCache(): void {
    for (const name of this.#children.keys()) if (this.#cache.has(name)) this.#publishState(name);
  }

  #publishState(name: string): void {
    const unknown = this.#hasHomeAssistant ? null : undefined;
    const linkquality = this.#heard.has(name) ? LINK_QUALITY : unknown;
    this.publish(`${BASE}/${name}`, { ...this.#cache.get(name), linkquality });
  }

  #take(topic: string, text: string): void {
    if (topic === HOME_ASSISTANT && text === "online")
      return this.#later(CACHE_AFTER_MS, () => {
        this.publish(STATE.topic, STATE.online, { retain: true });
        this.#publishCache();
      });
    if (topic === `${BASE}/bridge/request/health_check`)
      this.publish(`${BASE}/bridge/response/health_check`, { data: { healthy: true }, status: "ok" });
    const [, name = "", verb] = /^[^/]+\/(.+)\/(set|get)$/.exec(topic) ?? [];
    const child = this.#children.get(name);
    if (child instanceof ZigbeePlug)
      this.#later(RADIO_MS, () => child.take(verb === "set" ? JSON.parse(text).state : undefined));
  }

  #later(delayMs: number, call: () => void): void {
    const cancel = this.site.world.after(delayMs, () => this.#timers.delete(cancel) && call());
    this.#timers.add(cancel);
  }
}

/** A device on the bridge's radio. A network outage takes it out of range. */
abstract class Child extends Device implements ZigbeeDevice {
  readonly name: string;
  protected readonly bridge: Bridge;

  constructor(site: Surroundings, bridge: Bridge, name: string, hasBattery: boolean) {
    super(site, `${BASE}-${name}`, { hasBattery });
    this.bridge = bridge;
    this.name = name;
  }

  override get node(): Device["node"] {
    return this.bridge.node;
  }

  override get isConnected(): boolean {
    return this.reachesBridge && this.bridge.isConnected;
  }

  override get isReconnecting(): boolean {
    return false;
  }

  protected get reachesBridge(): boolean {
    return this.hasPower && !this.offline.isActive && this.bridge.isRunning;
  }

  report(): void {
    if (this.reachesBridge) this.bridge.hear(this.name, this.read());
  }

  abstract exposes(): object[];
  protected abstract read(): object;

  protected powerOn({ exactClock }: Radio): void {
    exactClock.alarm(1000, () => {
      const event = { type: "device_announce", data: { friendly_name: this.name } };
      if (this.reachesBridge) this.bridge.publish(`${BASE}/bridge/event`, event);
      this.report();
    });
  }
}

/** It sleeps, so it answers no question. */
export class Sensor extends Child {
  readonly #values: () => object;

  constructor(site: Surroundings, bridge: Bridge, name: string, values: () => object) {
    super(site, bridge, name, true);
    this.#values = values;
    site.world.every("30m", () => this.report());
  }

  exposes(): object[] {
    return Object.entries(this.read()).map(([name, value]) => ({
      name,
      property: name,
      access: ACCESS.published,
      ...(typeof value === "boolean"
        ? { type: "binary", value_on: true, value_off: false }
        : { type: typeof value === "number" ? "numeric" : "text", unit: UNITS[name] }),
    }));
  }

  protected read(): object {
    const given = this.#values();
    if (given instanceof Promise)
      throw new TardigradeError("ARGUMENT", `The values of ${this.name} must not be async.`);
    return { battery: 90, ...given };
  }
}

export class ZigbeePlug extends Child implements SiteRelay {
  readonly commands = new CommandCount();
  readonly #startsOn: boolean | undefined;
  #isSwitchedOn = false;

  constructor(site: Surroundings, bridge: Bridge, name: string, options: RelayOptions) {
    checkOptions("simulation", options, { startsOn: "boolean" });
    super(site, bridge, name, false);
    this.#startsOn = options.startsOn;
    this.noteSwitching(() => this.isOn);
    site.world.every("1h", () => this.report());
  }

  get isOn(): boolean {
    return this.#isSwitchedOn && this.hasPower;
  }

  press(): void {
    if (!this.hasPower) return;
    this.#isSwitchedOn = !this.isOn;
    this.report();
  }

  /** Takes a command such as "ON" from the radio. Without one, it is only asked. */
  take(command: string | undefined): void {
    if (!this.reachesBridge) return;
    if (command !== undefined) {
      const isOn = /^toggle$/i.test(command) ? !this.isOn : /^on$/i.test(command);
      this.commands.add(isOn, this.isOn);
      this.#isSwitchedOn = isOn;
      // The bridge publishes the new state when the plug has acknowledged it, and again for the plug's report.
      this.report();
    }
    this.report();
  }

  exposes(): object[] {
    const state = { name: "state", property: "state", value_on: "ON", value_off: "OFF" };
    return [{ type: "switch", features: [{ type: "binary", access: ACCESS.all, ...state }] }];
  }

  protected read(): object {
    return { state: this.isOn ? "ON" : "OFF" };
  }

  protected override powerOn(radio: Radio): void {
    this.#isSwitchedOn = this.#startsOn ?? this.#isSwitchedOn;
    super.powerOn(radio);
  }
}
