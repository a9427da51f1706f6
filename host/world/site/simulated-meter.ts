/**
 * A third-party MQTT device of a simulated site. It publishes 1, 2, 3 … at QoS 1 and keeps its own ledger of
 * each attempt and each PUBACK, to which the nodes' histories are held.
 */
import type { Decoder } from "../../gateway/links/plain/decoder.ts";
import { ruleDecoder } from "../../gateway/links/plain/rule.ts";
import { MqttDevice, type MqttDeviceOptions } from "./mqtt-device.ts";

export const METER_METRIC = "n";
const EVERY_MS = 1_000;

export function meterDecoder(): Decoder {
  const fields = [{ path: METER_METRIC, metric: METER_METRIC }];
  return ruleDecoder({ rules: [{ family: "meter", topic: "meter/{device}", fields }], controls: [] });
}

export class SimulatedMeter {
  readonly id: string;
  readonly mqtt: MqttDevice;
  /** How often each value was sent. */
  readonly attempts = new Map<number, number>();
  readonly acknowledged = new Set<number>();
  readonly #topic: string;
  readonly #options: Pick<MqttDeviceOptions, "clock" | "random">;
  readonly #open = new Set<number>();
  #isStopped = false;
  #last = 0;

  constructor(number: number, options: Pick<MqttDeviceOptions, "clock" | "random" | "brokers" | "nodes">) {
    this.id = `meter-${number}`;
    this.#topic = `meter/${number}`;
    this.#options = options;
    const repeat = (): void => {
      for (const value of this.#open) this.#publish(value);
    };
    this.mqtt = new MqttDevice({ ...options, id: this.id, onUp: repeat, onDown: () => undefined });
  }

  get isDrained(): boolean {
    return this.#open.size === 0;
  }

  start(): void {
    this.mqtt.connect();
    this.#measure(EVERY_MS * this.#options.random.unit());
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Returns what is wrong with the values that a node has stored or forwarded, if anything. */
  judge(values: readonly number[]): string | undefined {
    const counts = Map.groupBy(values, (value) => value);
    for (const value of this.acknowledged)
      if (!counts.has(value)) return `reading ${value} of ${this.id} was acknowledged, and is lost`;
    for (const [value, { length }] of counts) {
      const attempts = this.attempts.get(value) ?? 0;
      if (length > attempts)
        return `reading ${value} of ${this.id} was sent ${attempts} times, and is there ${length} times`;
    }
    return undefined;
  }

  #measure(afterMs: number): void {
    this.#options.clock.alarm(afterMs, () => {
      if (this.#isStopped) return;
      this.#last += 1;
      this.#open.add(this.#last);
      this.#publish(this.#last);
      this.#measure(EVERY_MS);
    });
  }

  #publish(value: number): void {
    const payload = new TextEncoder().encode(`{"${METER_METRIC}":${value}}`);
    const isSent = this.mqtt.publish(this.#topic, payload, () => {
      this.#open.delete(value);
      this.acknowledged.add(value);
    });
    if (isSent) this.attempts.set(value, (this.attempts.get(value) ?? 0) + 1);
  }
}
