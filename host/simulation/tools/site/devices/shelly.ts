/**
 * A Shelly Plus 1 with its default MQTT settings (shelly-api-docs.shelly.cloud/gen2). It sends its whole status
 * when it connects, and then only what changes. So it does not answer a command that changes nothing.
 */
import { checkOptions } from "../../../../../protocols/options.ts";
import type { Dispose } from "../../../../io/seams.ts";
import type { RelayOptions, SiteRelay } from "../device-types.ts";
import type { Surroundings } from "../surroundings.ts";
import { CommandCount } from "./command-count.ts";
import { MqttDevice } from "./mqtt-device.ts";

export class Shelly extends MqttDevice implements SiteRelay {
  readonly commands = new CommandCount();
  readonly #prefix: string;
  #status = { id: 0, source: "init", output: false };
  #startedMs = 0;
  #cancelTimer: Dispose | undefined;

  constructor(site: Surroundings, name: string, options: RelayOptions) {
    checkOptions("simulation", options, { startsOn: "boolean" });
    const prefix = `shellyplus1-${name}`;
    super(site, prefix, {
      availability: { topic: `${prefix}/online`, online: "true", offline: "false" },
      subscribe: [`${prefix}/command/switch:0`, `${prefix}/rpc`],
      reconnectsAfter: "2s",
      onMessage: (topic, payload) => this.#take(topic, String(payload)),
      onConnect: () => {
        const uptime = Math.floor((site.world.nowMs - this.#startedMs) / 1000);
        this.#notify("NotifyFullStatus", { sys: { uptime } });
      },
      onPower: () => {
        this.#cancelTimer?.();
        this.#startedMs = site.world.nowMs;
        this.#status = { id: 0, source: "init", output: options.startsOn ?? this.#status.output };
      },
    });
    this.#prefix = prefix;
    this.noteSwitching(() => this.isOn);
  }

  get isOn(): boolean {
    return this.#status.output && this.hasPower;
  }

  press(): void {
    if (this.hasPower) this.#set(!this.isOn, "button");
  }

  #take(topic: string, text: string): void {
    if (topic.endsWith("/rpc")) {
      const { method, params } = JSON.parse(text);
      if (method === "Switch.Set") this.#obey(params.on, params.toggle_after);
    } else if (text === "status_update") this.publish(`${this.#prefix}/status/switch:0`, this.#status);
    else this.#obey(text === "toggle" ? !this.isOn : text === "on");
  }

  #obey(isOn: boolean, toggleAfterSeconds?: number): void {
    if (toggleAfterSeconds === undefined) this.commands.add(isOn, this.isOn);
    this.#set(isOn, "MQTT");
    if (toggleAfterSeconds !== undefined)
      this.#cancelTimer = this.site.world.after(toggleAfterSeconds * 1000, () => this.#set(!isOn, "timer"));
  }

  #set(output: boolean, source: string): void {
    this.#cancelTimer?.();
    if (output === this.#status.output) return;
    this.#status = { id: 0, source, output };
    this.#notify("NotifyStatus");
  }

  #notify(method: string, more: object = {}): void {
    const params = { ts: this.site.world.nowMs / 1000, "switch:0": this.#status, ...more };
    const src = this.#prefix;
    this.publish(`${src}/events/rpc`, { src, dst: `${src}/events`, method, params });
  }
}
