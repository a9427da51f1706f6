/**
 * Devices that are real MQTT clients, with the habits that have fooled the gateway. They drop what they would
 * say while they have no broker, retain no state, reconnect at their own pace, and start with their relay off.
 */
import { connect, type MqttClient } from "mqtt";

/** A contact, which only the test can see. */
export class Relay {
  isOn = false;
  commands = 0;
  /** The commands that moved nothing. */
  needless = 0;

  command(isOn: boolean): void {
    this.commands += 1;
    if (isOn === this.isOn) this.needless += 1;
    this.isOn = isOn;
  }
}

interface Presence {
  readonly topic: string;
  readonly online: string;
  readonly offline: string;
}

export abstract class Client {
  /** When it last had no broker, by performance.now(). */
  #awayMs = 0;
  #client: MqttClient | undefined;
  #startedMs = performance.now();
  readonly #port: number;
  readonly #retryMs: number;
  protected abstract readonly presence: Presence;
  protected abstract readonly filters: string[];

  constructor(port: number, retryMs: number) {
    this.#port = port;
    this.#retryMs = retryMs;
  }

  protected abstract connected(): void;
  protected abstract received(topic: string, text: string): void;

  get isConnected(): boolean {
    return this.#client?.connected ?? false;
  }

  get hasNetwork(): boolean {
    return this.#client !== undefined;
  }

  get awayMs(): number {
    return this.isConnected ? this.#awayMs : performance.now();
  }

  protected get uptimeSeconds(): number {
    return Math.floor((performance.now() - this.#startedMs) / 1000);
  }

  join({ hasRestarted = false } = {}): this {
    if (hasRestarted) this.#startedMs = performance.now();
    const { topic, online, offline } = this.presence;
    const client = connect(`mqtt://127.0.0.1:${this.#port}`, {
      reconnectPeriod: this.#retryMs,
      queueQoSZero: false,
      will: { topic, payload: Buffer.from(offline), retain: true },
    });
    this.#client = client;
    client.on("error", () => undefined);
    client.on("message", (to, payload) => this.received(to, String(payload)));
    client.on("connect", () => {
      this.#awayMs = performance.now();
      client.subscribe(this.filters);
      this.say(topic, online, true);
      this.connected();
    });
    return this;
  }

  /** The socket closes without a goodbye, so the broker publishes the will. */
  leave(): void {
    this.#client?.end(true);
    this.#client = undefined;
  }

  protected say(topic: string, payload: string | object, retain = false): void {
    const text = typeof payload === "string" ? payload : JSON.stringify(payload);
    if (this.isConnected) this.#client?.publish(topic, text, { retain });
  }
}

/** Its telemetry comes only every five minutes, so the model sends none. */
export class Tasmota extends Client {
  readonly relay = new Relay();
  protected readonly presence = { topic: "tele/pump/LWT", online: "Online", offline: "Offline" };
  protected readonly filters = ["cmnd/pump/#"];
  #isFirst = true;

  override join(options = { hasRestarted: false }): this {
    this.#isFirst ||= options.hasRestarted;
    return super.join(options);
  }

  protected connected(): void {
    if (!this.#isFirst) return;
    this.#isFirst = false;
    this.say("tele/pump/INFO1", { Info1: { Module: "Sonoff Basic", Version: "13.1.0(tasmota)" } });
    this.say("tele/pump/STATE", { UptimeSec: this.uptimeSeconds, POWER: this.#word });
  }

  protected received(topic: string, text: string): void {
    if (topic.endsWith("/STATE"))
      this.say("stat/pump/RESULT", { UptimeSec: this.uptimeSeconds, POWER: this.#word });
    if (!topic.endsWith("/POWER")) return;
    if (text !== "") this.relay.command(text === "ON");
    this.say("stat/pump/RESULT", { POWER: this.#word });
    this.say("stat/pump/POWER", this.#word);
  }

  get #word(): string {
    return this.relay.isOn ? "ON" : "OFF";
  }
}

const SHELLY = "shellyplus1-heater";

/** It does not answer a command that changes nothing. */
export class Shelly extends Client {
  readonly relay = new Relay();
  protected readonly presence = { topic: `${SHELLY}/online`, online: "true", offline: "false" };
  protected readonly filters = [`${SHELLY}/command/#`];
  #source = "init";

  override join(options = { hasRestarted: false }): this {
    if (options.hasRestarted) this.#source = "init";
    return super.join(options);
  }

  protected connected(): void {
    this.say(`${SHELLY}/status/sys`, { uptime: this.uptimeSeconds });
    this.say(`${SHELLY}/status/switch:0`, this.#status);
  }

  protected received(topic: string, text: string): void {
    if (topic.endsWith("/command")) return this.say(`${SHELLY}/status`, { "switch:0": this.#status });
    const wasOn = this.relay.isOn;
    if (text !== "status_update") this.relay.command(text === "on");
    if (wasOn !== this.relay.isOn) this.#source = "MQTT";
    if (wasOn !== this.relay.isOn || text === "status_update")
      this.say(`${SHELLY}/status/switch:0`, this.#status);
  }

  get #status(): object {
    return { id: 0, source: this.#source, output: this.relay.isOn };
  }
}

const EXPOSES = {
  floor: { type: "binary", property: "water_leak", access: 1, value_on: true, value_off: false },
  room: { type: "numeric", property: "temperature", access: 1, unit: "°C" },
  freezer: { type: "binary", property: "state", access: 7, value_on: "ON", value_off: "OFF" },
};
type Name = keyof typeof EXPOSES;
const NAMES = Object.keys(EXPOSES) as Name[];
const CACHE_AFTER_MS = 30_000;

/** Zigbee2MQTT with a plug, and with a leak sensor and a thermometer that sleep. */
export class Bridge extends Client {
  readonly relay = new Relay();
  isWet = false;
  temperature = 22;
  protected readonly presence = {
    topic: "zigbee2mqtt/bridge/state",
    online: '{"state":"online"}',
    offline: '{"state":"offline"}',
  };
  protected readonly filters = ["zigbee2mqtt/freezer/+", "homeassistant/status"];

  report(name: Name): void {
    const values = { floor: this.isWet, room: this.temperature, freezer: this.relay.isOn ? "ON" : "OFF" };
    this.say(`zigbee2mqtt/${name}`, { [EXPOSES[name].property]: values[name] });
  }

  restartFreezer(): void {
    this.relay.isOn = false;
    this.say("zigbee2mqtt/bridge/event", { type: "device_announce", data: { friendly_name: "freezer" } });
    this.report("freezer");
  }

  protected connected(): void {
    const list = NAMES.map((name, at) => ({
      friendly_name: name,
      ieee_address: `0x${at}`,
      definition: { exposes: [{ name: EXPOSES[name].property, ...EXPOSES[name] }] },
    }));
    this.say("zigbee2mqtt/bridge/devices", list, true);
  }

  protected received(topic: string, text: string): void {
    if (topic === "homeassistant/status")
      return void setTimeout(() => NAMES.map((name) => this.report(name)), CACHE_AFTER_MS).unref();
    if (topic.endsWith("/set")) this.relay.command(JSON.parse(text).state === "ON");
    this.report("freezer");
  }
}
