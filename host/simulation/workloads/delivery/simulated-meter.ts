/**
 * A third-party MQTT device of a simulated site. It publishes 1, 2, 3 … at QoS 1 and keeps its own ledger of
 * each attempt and each PUBACK, to which the nodes' histories are held.
 */
import type { DeviceOptions } from "../../tools/site/device-types.ts";
import type { Surroundings } from "../../tools/site/surroundings.ts";
import { DeviceClient } from "./device-client.ts";

export const METER_METRIC = "n";
export const METER_RULE = {
  family: "meter",
  topic: "meter/{device}",
  fields: [{ path: METER_METRIC, metric: METER_METRIC }],
};
const EVERY_MS = 1_000;

export class SimulatedMeter {
  readonly id: string;
  readonly mqtt: DeviceClient;
  /** How often each value was sent. */
  readonly attempts = new Map<number, number>();
  readonly acknowledged = new Set<number>();
  readonly #topic: string;
  readonly #site: Surroundings;
  readonly #open = new Set<number>();
  #isStopped = false;
  #last = 0;

  constructor(site: Surroundings, number: number, route: DeviceOptions) {
    this.id = `meter-${number}`;
    this.#topic = `meter/${number}`;
    this.#site = site;
    const repeat = (): void => {
      for (const value of this.#open) this.#publish(value);
    };
    this.mqtt = new DeviceClient(site, this.id, { ...route, onConnect: repeat });
  }

  get isDrained(): boolean {
    return this.#open.size === 0;
  }

  start(): void {
    this.mqtt.connect();
    this.#measure(EVERY_MS * this.#site.random.unit());
  }

  cutOff(isCutOff: boolean): void {
    this.mqtt[isCutOff ? "disconnect" : "connect"]();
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
    this.#site.world.clock.alarm(afterMs, () => {
      if (this.#isStopped) return;
      this.#last += 1;
      this.#open.add(this.#last);
      this.#publish(this.#last);
      this.#measure(EVERY_MS);
    });
  }

  #publish(value: number): void {
    const payload = new TextEncoder().encode(`{"${METER_METRIC}":${value}}`);
    const onAcknowledged = (): void => {
      this.#open.delete(value);
      this.acknowledged.add(value);
    };
    if (this.mqtt.send(this.#topic, payload, { onAcknowledged }))
      this.attempts.set(value, (this.attempts.get(value) ?? 0) + 1);
  }
}
