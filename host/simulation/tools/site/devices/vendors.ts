/** Models of a Tasmota plug and of a sensor behind Zigbee2MQTT, with their default topics. */

import { createHash } from "node:crypto";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { checkOptions } from "../../../../../protocols/options.ts";
import type { Dispose } from "../../../../io/seams.ts";
import type { TasmotaOptions, TasmotaPlug, ZigbeeSensor } from "../device-types.ts";
import type { Surroundings } from "../surroundings.ts";
import { CommandCount } from "./command-count.ts";
import { MqttDevice } from "./mqtt-device.ts";

/** A plug sends its first STATE this long after the state of its relay. */
const FIRST_STATE_MS = 4000;
/** Each failure adds MqttRetry to the wait, up to a limit (MqttDisconnected() in xdrv_02_9_mqtt.ino). */
const REALISTIC = { qos: 0, reconnectsAfter: (failures: number) => Math.min(failures, 12) * 10_000 } as const;

export class Plug extends MqttDevice implements TasmotaPlug {
  readonly commands = new CommandCount();
  readonly #name: string;
  readonly #options: TasmotaOptions;
  readonly #mac: string;
  /** The running timers of TimedPower, by the state that each will set. */
  readonly #timers = new Map<boolean, Dispose>();
  #isSwitchedOn = false;
  #startedMs = 0;
  #hasConnected = false;
  /** The counter when the load last changed. */
  #counted = { kwh: 0, watts: 0, atMs: 0 };

  constructor(site: Surroundings, name: string, options: TasmotaOptions) {
    checkOptions("simulation", options, {
      watts: "number",
      reportsEvery: "any",
      onReport: "function",
      firmware: "string",
      reportsUptime: "boolean",
      startsOn: "boolean",
      isRealistic: "boolean",
    });
    super(site, `tasmota-${name}`, {
      availability: { topic: `tele/${name}/LWT`, online: "Online", offline: "Offline" },
      subscribe: `cmnd/${name}/#`,
      onMessage: (topic, payload) => this.#take(topic, String(payload)),
      onConnect: () => this.#connected(),
      onPower: () => this.#reset(),
      ...(options.isRealistic && REALISTIC),
    });
    this.#name = name;
    this.#options = options.isRealistic ? { ...options, reportsUptime: true } : options;
    this.#mac = createHash("sha256").update(name).digest("hex").slice(0, 12).toUpperCase();
    const { world } = site;
    this.noteSwitching(() => this.isOn);
    world.watch(
      () => this.isOn,
      () => this.#count(this.totalKwh),
    );
    world.every(options.reportsEvery ?? "5m", () => this.#report());
  }

  get totalKwh(): number {
    const { kwh, watts, atMs } = this.#counted;
    return kwh + (watts * (this.site.world.nowMs - atMs)) / 3.6e9;
  }

  set totalKwh(kwh: number) {
    this.#count(kwh);
  }

  get isOn(): boolean {
    return this.#isSwitchedOn && this.hasPower;
  }

  switch(isOn: boolean): void {
    this.#isSwitchedOn = isOn;
    this.publish(`stat/${this.#name}/RESULT`, { POWER: isOn ? "ON" : "OFF" });
  }

  press(): void {
    if (this.hasPower) this.switch(!this.isOn);
  }

  #reset(): void {
    this.#cancelTimers();
    this.#isSwitchedOn = this.#options.startsOn ?? this.#isSwitchedOn;
    this.#startedMs = this.site.world.nowMs;
    this.#hasConnected = false;
  }

  #connected(): void {
    const { firmware, reportsUptime, isRealistic } = this.#options;
    if (reportsUptime && !this.#hasConnected) {
      this.publish(`tele/${this.#name}/INFO1`, { Info1: { Version: `${firmware ?? "12.5.0"}(tasmota)` } });
      this.switch(this.isOn);
      this.site.world.clock.alarm(FIRST_STATE_MS, () => this.#report());
    } else if (!isRealistic) this.#report();
    this.#hasConnected = true;
    if (firmware === undefined) return;
    const config = { t: this.#name, ft: "%prefix%/%topic%/", sw: firmware };
    this.publish(`tasmota/discovery/${this.#mac}/config`, config, { retain: true });
  }

  #take(topic: string, payload: string): void {
    if (/\/power1?$/i.test(topic)) this.#obey(payload);
    else if (/\/timedpower1$/i.test(topic)) this.#time(payload);
    else if (/\/state$/i.test(topic)) this.#reportState("stat", "RESULT");
  }

  /** As in Tasmota, only an empty TimedPower or a restart cancels a timer. */
  #time(command: string): void {
    const [major = 0, minor = 0] = (this.#options.firmware ?? "").split(".").map(Number);
    if (major * 100 + minor < 1304)
      return void this.publish(`stat/${this.#name}/RESULT`, { Command: "Unknown" });
    if (command === "") {
      this.#cancelTimers();
      return void this.publish(`stat/${this.#name}/RESULT`, { TimedPower: "Done" });
    }
    const endsOn = /,\s*(off|0)$/i.test(command);
    const delayMs = Math.max(50, Number.parseInt(command, 10) || 0);
    this.#timers.get(endsOn)?.();
    this.#timers.set(
      endsOn,
      this.site.world.clock.alarm(delayMs, () => this.switch(endsOn)),
    );
    this.switch(!endsOn);
  }

  #cancelTimers(): void {
    for (const cancel of this.#timers.values()) cancel();
    this.#timers.clear();
  }

  #count(kwh: number): void {
    this.#counted = { kwh, watts: this.#watts, atMs: this.site.world.nowMs };
  }

  get #watts(): number {
    return this.isOn ? (this.#options.watts ?? 0) : 0;
  }

  /** An empty command asks for the state. */
  #obey(command: string): void {
    if (command === "") return this.switch(this.isOn);
    const isOn = /^(toggle|2)$/i.test(command) ? !this.isOn : /^(on|1|true)$/i.test(command);
    this.commands.add(isOn, this.isOn);
    this.switch(isOn);
  }

  #reportState(prefix: string, last: string): void {
    const uptime = { UptimeSec: Math.floor((this.site.world.nowMs - this.#startedMs) / 1000) };
    this.publish(`${prefix}/${this.#name}/${last}`, {
      ...(this.#options.reportsUptime && uptime),
      POWER: this.isOn ? "ON" : "OFF",
    });
  }

  #report(): void {
    this.#reportState("tele", "STATE");
    if (this.#options.watts === undefined) return;
    const energy = { Total: Number(this.totalKwh.toFixed(3)), Power: this.#watts };
    if (this.publish(`tele/${this.#name}/SENSOR`, { ENERGY: energy })) this.#options.onReport?.();
  }
}

export class Sensor extends MqttDevice implements ZigbeeSensor {
  battery = 90;
  readonly report: () => void;

  constructor(site: Surroundings, name: string, values: () => object) {
    super(site, `zigbee2mqtt-${name}`, {
      hasBattery: true,
      availability: { topic: `zigbee2mqtt/${name}/availability`, online: "online", offline: "offline" },
      onConnect: () => this.report(),
    });
    this.report = () => {
      const given = values();
      if (given instanceof Promise)
        throw new TardigradeError("ARGUMENT", `The values of ${name} must not be async.`);
      this.publish(`zigbee2mqtt/${name}`, { battery: this.battery, ...given });
    };
    site.world.every("30m", this.report);
  }
}
