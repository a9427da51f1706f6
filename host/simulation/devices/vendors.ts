/** Models of a Tasmota plug and of a sensor behind Zigbee2MQTT, with their default topics. */

import { TardigradeError } from "../../../protocols/error.ts";
import { checkOptions } from "../../../protocols/options.ts";
import type { Surroundings } from "../surroundings.ts";
import { MqttDevice } from "./mqtt-device.ts";
import type { TasmotaOptions, TasmotaPlug, ZigbeeSensor } from "./types.ts";

export class Plug extends MqttDevice implements TasmotaPlug {
  readonly #name: string;
  readonly #options: TasmotaOptions;
  #isSwitchedOn = false;
  /** The counter when the load last changed. */
  #counted = { kwh: 0, watts: 0, atMs: 0 };

  constructor(site: Surroundings, name: string, options: TasmotaOptions) {
    checkOptions("simulation", options, { watts: "number", reportsEvery: "any", onReport: "function" });
    super(site, `tasmota-${name}`, {
      availability: { topic: `tele/${name}/LWT`, online: "Online", offline: "Offline" },
      subscribe: `cmnd/${name}/#`,
      onMessage: (topic, payload) => /\/power1?$/i.test(topic) && this.#obey(String(payload)),
      onConnect: () => this.#report(),
    });
    this.#name = name;
    this.#options = options;
    const { world } = site;
    world.watch(
      () => this.isOn,
      (isOn) => world.note(`${site.name}/${this.id} goes ${isOn ? "on" : "off"}.`),
    );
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

  #count(kwh: number): void {
    this.#counted = { kwh, watts: this.#watts, atMs: this.site.world.nowMs };
  }

  get #watts(): number {
    return this.isOn ? (this.#options.watts ?? 0) : 0;
  }

  /** An empty command asks for the state. */
  #obey(command: string): void {
    if (/^(toggle|2)$/i.test(command)) this.switch(!this.isOn);
    else this.switch(command === "" ? this.isOn : /^(on|1|true)$/i.test(command));
  }

  #report(): void {
    this.publish(`tele/${this.#name}/STATE`, { POWER: this.isOn ? "ON" : "OFF" });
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
