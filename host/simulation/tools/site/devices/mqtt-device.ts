/**
 * A third-party device that speaks MQTT in bytes, to the nodes' real brokers or to the external one. When its
 * connection ends, it tries the next broker. It queues nothing meanwhile.
 */
import { checkOptions } from "../../../../../protocols/options.ts";
import type { ByteStream, Dispose } from "../../../../io/seams.ts";
import { msOf } from "../../firmware/test-clock.ts";
import type { MqttModel, SiteMqttDevice } from "../device-types.ts";
import { MqttWire } from "../mqtt-wire.ts";
import type { Surroundings } from "../surroundings.ts";
import { DEVICE_OPTIONS, Device, type Radio } from "./device.ts";

const KEEP_ALIVE_S = 5;
const RECONNECT_MS = 500;

export interface MqttDeviceOptions extends MqttModel {
  readonly onDisconnect?: () => void;
}

export class MqttDevice extends Device implements SiteMqttDevice {
  /** How often it has tried to connect. */
  attempts = 0;
  readonly #model: MqttDeviceOptions;
  #wire: MqttWire | undefined;
  /** The attempts that have failed since it was last connected. */
  #failures = 0;

  constructor(site: Surroundings, id: string, model: MqttDeviceOptions) {
    checkOptions("simulation", model, {
      ...DEVICE_OPTIONS,
      availability: "object",
      subscribe: Array.isArray(model?.subscribe) ? "any" : "string",
      qos: "number",
      reconnectsAfter: "any",
      onConnect: "function",
      onDisconnect: "function",
      onMessage: "function",
    });
    super(site, id, model);
    this.#model = model;
  }

  publish(topic: string, payload: string | Uint8Array | object, { retain = false } = {}): boolean {
    const bytes =
      payload instanceof Uint8Array
        ? payload
        : Buffer.from(typeof payload === "string" ? payload : JSON.stringify(payload));
    return this.send(topic, bytes, { retain }) && this.isConnected;
  }

  /** Returns whether the device believes that it is connected. */
  send(
    topic: string,
    payload: Uint8Array,
    options: { readonly retain?: boolean; readonly qos?: 0 | 1; readonly onAcknowledged?: () => void } = {},
  ): boolean {
    if (!this.isLinked) return false;
    const { retain = false, qos = this.#model.qos === 0 ? 0 : 1 } = options;
    this.#wire?.publish({ topic, payload, qos, retain }, options.onAcknowledged);
    return true;
  }

  /**
   * Ends the program, while its computer keeps running. So the broker learns of it at once: a program that stops
   * says that it is offline, and one that crashes leaves its last will. Returns what starts it again.
   */
  endProgram(how: "stop" | "crash"): Dispose {
    const { availability } = this.#model;
    if (how === "stop" && availability) {
      this.send(availability.topic, Buffer.from(availability.offline), { retain: true });
      this.#wire?.disconnect();
    } else this.hangUp();
    this.site.wake();
    const start = this.unpowered.begin();
    return () => {
      this.site.wake();
      start();
    };
  }

  protected hangUp(): void {
    this.#wire?.hangUp();
  }

  protected powerOn(radio: Radio): void {
    this.#failures = 0;
    this.#dialSoon(radio);
  }

  protected override powerOff(): void {
    this.#wire = undefined;
    this.isLinked = false;
    this.#model.onDisconnect?.();
  }

  #dialSoon(radio: Radio): void {
    radio.clock.alarm(RECONNECT_MS * (0.2 + this.random.unit()), () => this.#dial(radio));
  }

  #dial(radio: Radio): void {
    const broker = this.brokers[this.attempts % this.brokers.length];
    this.attempts += 1;
    radio.dial(broker?.address ?? "").then(
      (stream) => this.#greet(stream, radio),
      () => this.#retry(radio),
    );
  }

  #retry(radio: Radio): void {
    const { reconnectsAfter: wait } = this.#model;
    this.#failures += 1;
    if (wait === undefined) return this.#dialSoon(radio);
    const waitMs = msOf(typeof wait === "function" ? wait(this.#failures) : wait);
    radio.exactClock.alarm(waitMs, () => this.#dial(radio));
  }

  #greet(stream: ByteStream, radio: Radio): void {
    const { subscribe = [], availability, onConnect, onMessage } = this.#model;
    const filters = [subscribe].flat();
    const linked = (): void => {
      this.isLinked = true;
      this.#failures = 0;
      if (availability) this.publish(availability.topic, availability.online, { retain: true });
      onConnect?.();
    };
    this.#wire = new MqttWire(stream, radio.clock, {
      clientId: this.id,
      keepAliveSeconds: KEEP_ALIVE_S,
      will: availability && { topic: availability.topic, payload: availability.offline },
      onConnect: () => (filters.length > 0 ? this.#wire?.subscribe(filters, 0, linked) : linked()),
      onMessage: ({ topic, payload }) => onMessage?.(topic, payload),
      onClose: () => {
        this.powerOff();
        this.#retry(radio);
      },
    });
  }
}
