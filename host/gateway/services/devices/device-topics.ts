/**
 * The retained topics of each device: its state as JSON on `tardi/<site>/<device>`, and `availability` below
 * it.
 */
import { deviceTopic, stateTopic } from "../../../../protocols/topic.ts";
import type { Broker, Clock } from "../../../io/seams.ts";
import type { DeviceState, Waiting } from "../../../model/service/devices.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { stateJson } from "../../data/state/summary.ts";
import type { Feature } from "../../feature-api/feature.ts";
import { StateTopics } from "./state-topics.ts";

export const deviceTopics: Feature<never, { readonly limits: { readonly stateIntervalMs: number } }> = (
  host,
) => {
  const { site, broker, clock, ownership, projection } = host;
  const topics = new DeviceTopics({
    ...{ site, broker, clock, intervalMs: host.limits.stateIntervalMs, rows: projection.rows },
    stateOf: (device) => host.presence(device),
    waitingFor: (row) => row.sleep && host.queries.device(row.id)?.waiting,
    isCurrent: (device) =>
      !ownership.isShared ||
      (ownership.serves(device) && (host.session(device) !== undefined || host.isAsleep(device))),
  });
  return {
    name: "topics",
    applied: (applied) => {
      for (const { type, row } of applied) {
        topics.changed(row.id);
        if (type === "edited" && row.isRemoved) topics.remove(row.id);
      }
    },
    presence: (device, state) => {
      // A node that stands in for the owner would contradict it.
      if (ownership.serves(device)) topics.available(device, state);
      topics.changed(device);
    },
    waitingChanged: (device) => topics.changed(device),
    stateWanted: (device) => topics.publish(device),
    brokerUp: () => topics.announce(),
    closed: () => topics.close(),
  };
};

export interface DeviceTopicsOptions {
  readonly site: string;
  readonly broker: Broker;
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly rows: ReadonlyMap<string, DeviceRow>;
  readonly stateOf: (device: string) => DeviceState;
  readonly waitingFor?: (row: DeviceRow) => Waiting | undefined;
  /** In a shared site what stands here may be older than what another gateway said. */
  readonly isCurrent: (device: string) => boolean;
}

export class DeviceTopics {
  readonly #options: DeviceTopicsOptions;
  readonly #states: StateTopics;

  constructor(options: DeviceTopicsOptions) {
    this.#options = options;
    const { clock, intervalMs } = options;
    this.#states = new StateTopics({ clock, intervalMs, publish: (device) => this.publish(device) });
  }

  /** Its state is published soon, once for all changes until then. */
  changed(device: string): void {
    this.#states.changed(device);
  }

  publish(device: string): void {
    const { site, broker } = this.#options;
    const topic = stateTopic(site, device);
    if (this.#currentRow(device) === undefined || broker.retainLazily?.(topic, this.#stateAt)) return;
    this.#retain(topic, this.#stateAt(topic) as string);
  }

  available(device: string, state: DeviceState): void {
    const topic = deviceTopic(this.#options.site, device, "availability");
    if (!this.#options.broker.retainLazily?.(topic, () => state)) this.#retain(topic, state);
  }

  readonly #stateAt = (topic: string): string | undefined => {
    const row = this.#currentRow(topic.slice(topic.lastIndexOf("/") + 1));
    return row && stateJson(row, this.#options.stateOf(row.id), this.#options.waitingFor?.(row));
  };

  #currentRow(device: string): DeviceRow | undefined {
    const row = this.#options.rows.get(device);
    return row === undefined || row.isRemoved || !this.#options.isCurrent(device) ? undefined : row;
  }

  /** A broker that was away may have forgotten what it retained. */
  announce(): void {
    for (const [device, { isRemoved }] of this.#options.rows) {
      const state = this.#options.stateOf(device);
      if (isRemoved) continue;
      if (state !== "unknown" && this.#options.isCurrent(device)) this.available(device, state);
      this.changed(device);
    }
  }

  remove(device: string): void {
    this.#retain(stateTopic(this.#options.site, device), "");
    this.#retain(deviceTopic(this.#options.site, device, "availability"), "");
  }

  close(): void {
    this.#states.close();
  }

  #retain(topic: string, payload: string): void {
    this.#options.broker.publish(topic, payload, { retain: true, qos: 1 });
  }
}
