/**
 * Relays the topics of apps between the broker and the devices that this node serves. It stores nothing. A
 * device's subscriptions end with its session, and the app sends them again after each hello.
 */

import type { Topic } from "../../../../protocols/messages.generated.ts";
import { type ErrorCode, LIMITS, TOPIC_ACTIONS } from "../../../../protocols/table.ts";
import { topicMatches } from "../../../../protocols/topic-filter.ts";
import type { NamedTopics } from "../../../access/named-topic.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import type { Delivery, Dispose } from "../../../io/seams.ts";
import { reportError } from "../../../model/ports.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { type Grant, isGranted } from "./grants.ts";

const COMPONENT = "app-topics";
const SUBSCRIPTIONS_MAX = 32;
/** One device must not fill the broker's store of retained messages, which holds the site's state too. */
const RETAINED_TOPICS_MAX = 64;
/**
 * A busy topic must not fill a serial line and its queue, because acknowledgements use them too. The rate is
 * a third of 115,200 baud, and a burst takes at most half of the queue.
 */
const DOWN_BYTES_A_SECOND = 4096;
const DOWN_BURST_BYTES = 8192;
const MESSAGE_COST_BYTES_MIN = 256;

export function openRelay(grants: () => readonly Grant[], namedTopics: NamedTopics = () => []): Feature {
  return (host) => {
    const relays = new Map<string, DeviceRelay>();
    const unsubscribe = (device: string): void => relays.get(device)?.unsubscribe();
    return {
      name: COMPONENT,
      topic: (device, message) => {
        if (host.session(device) === undefined) return;
        const relay = relays.get(device) ?? new DeviceRelay(host, device, grants, namedTopics);
        relays.set(device, relay);
        relay.take(message);
      },
      greeted: unsubscribe,
      handedOver: unsubscribe,
      brokerUp: () => {
        for (const relay of relays.values()) relay.resubscribe();
      },
      dueMs: ON_EVENTS,
      tick: () => {
        for (const [device, relay] of relays) {
          if (host.row(device)?.isRemoved !== true) continue;
          relay.unsubscribe();
          relays.delete(device);
        }
      },
      close: () => {
        for (const relay of relays.values()) relay.unsubscribe();
      },
    };
  };
}

class DeviceRelay {
  readonly #host: GatewayHost;
  readonly #device: string;
  readonly #grants: () => readonly Grant[];
  readonly #namedTopics: NamedTopics;
  readonly #subscriptions = new Map<string, Dispose>();
  /** The topics on which the device has a retained message, since this gateway started. */
  readonly #retained = new Set<string>();
  #allowanceBytes = DOWN_BURST_BYTES;
  #allowedMs = 0;

  constructor(host: GatewayHost, device: string, grants: () => readonly Grant[], namedTopics: NamedTopics) {
    this.#namedTopics = namedTopics;
    this.#host = host;
    this.#device = device;
    this.#grants = grants;
  }

  take({ action, topic, payload }: Topic): void {
    const use = TOPIC_ACTIONS[action] === "subscribe" ? "subscribe" : "publish";
    if (!isGranted(this.#grants(), this.#device, use, topic)) {
      const what = `${use} ${use === "publish" ? "on" : "to"} ${JSON.stringify(topic)}`;
      this.#report(
        "MQTT_TOPIC_REFUSED",
        `may not ${what}. Use a topic below apps/${this.#device}/, or add one to appTopics.grants.`,
      );
    } else if (use === "subscribe") this.#subscribe(topic);
    else this.#publish(topic, payload, TOPIC_ACTIONS[action] === "retain");
  }

  unsubscribe(): void {
    for (const dispose of this.#subscriptions.values()) dispose();
    this.#subscriptions.clear();
  }

  /** Gets the retained messages again, which may have changed while the broker was out of reach. */
  resubscribe(): void {
    const filters = [...this.#subscriptions.keys()];
    this.unsubscribe();
    for (const filter of filters) this.#subscribe(filter);
  }

  #publish(topic: string, payload: Uint8Array, retain: boolean): void {
    const foreign = this.#namedTopics(topic, payload).find((named) =>
      (["publish", "subscribe"] as const).every(
        (use) => !isGranted(this.#grants(), this.#device, use, named.topic),
      ),
    );
    if (foreign !== undefined)
      return this.#report(
        "MQTT_TOPIC_REFUSED",
        `may not use ${JSON.stringify(foreign.topic)}, which its discovery message names. Add it to appTopics.grants.`,
      );
    if (retain && payload.length === 0) this.#retained.delete(topic);
    else if (retain && !this.#retained.has(topic)) {
      if (this.#retained.size === RETAINED_TOPICS_MAX)
        return this.#report(
          "POOL_FULL",
          `may retain ${RETAINED_TOPICS_MAX} topics, so ${topic} was not published.`,
        );
      this.#retained.add(topic);
    }
    this.#host.broker.publish(topic, payload.slice(), { retain, isRelayed: true });
    this.#host.meter.count("tardigrade_app_topic_messages_total", { direction: "up" });
  }

  #subscribe(filter: string): void {
    const { broker, monitor } = this.#host;
    if (this.#subscriptions.has(filter)) return;
    if (this.#subscriptions.size === SUBSCRIPTIONS_MAX)
      return this.#report(
        "POOL_FULL",
        `may have ${SUBSCRIPTIONS_MAX} subscriptions, so ${filter} is ignored.`,
      );
    let isOpen = true;
    let dispose: Dispose | undefined;
    this.#subscriptions.set(filter, () => {
      isOpen = false;
      dispose?.();
    });
    // An external broker repeats its retained messages whenever the gateway subscribes for another device.
    const seen = new Set<string>();
    const handler = (delivery: Delivery): void => {
      const { topic, retain } = delivery;
      if (!isOpen || (retain && seen.has(topic))) return;
      if (seen.size < RETAINED_TOPICS_MAX) seen.add(topic);
      // The app passes a message to all its matching handlers, so one copy is enough.
      if (this.#firstMatch(topic) === filter) this.#deliver(delivery);
    };
    broker.subscribe(filter, handler, { isTemporary: true }).then(
      (opened) => {
        dispose = opened;
        if (!isOpen) opened();
      },
      (error) => reportError(monitor, COMPONENT, error),
    );
  }

  #firstMatch(topic: string): string | undefined {
    for (const filter of this.#subscriptions.keys()) if (topicMatches(filter, topic)) return filter;
    return undefined;
  }

  #deliver({ topic, payload }: Delivery): void {
    const device = this.#device;
    // A grant may have been withdrawn since the device subscribed.
    if (this.#host.session(device) === undefined || !isGranted(this.#grants(), device, "subscribe", topic))
      return;
    const topicBytes = new TextEncoder().encode(topic).length;
    if (topicBytes > LIMITS.TOPIC_BYTES_MAX || payload.length > LIMITS.TOPIC_PAYLOAD_BYTES_MAX) {
      const limits = `${LIMITS.TOPIC_BYTES_MAX} bytes of topic and ${LIMITS.TOPIC_PAYLOAD_BYTES_MAX} of payload`;
      this.#report(
        "PAYLOAD_OVERSIZE",
        `missed a message on ${topic.slice(0, 128)}, because an app takes at most ${limits}.`,
      );
    } else if (!this.#spend(Math.max(topicBytes + payload.length, MESSAGE_COST_BYTES_MIN)))
      this.#report(
        "QUEUE_FULL",
        `missed a message on ${topic}, because its topics are busier than its link allows.`,
      );
    else {
      this.#host.send(device, { kind: "topic", action: 0, topic, payload });
      this.#host.meter.count("tardigrade_app_topic_messages_total", { direction: "down" });
    }
  }

  #spend(bytes: number): boolean {
    const nowMs = this.#host.clock.monotonicMs();
    const earnedBytes = ((nowMs - this.#allowedMs) * DOWN_BYTES_A_SECOND) / 1000;
    this.#allowanceBytes = Math.min(this.#allowanceBytes + earnedBytes, DOWN_BURST_BYTES);
    this.#allowedMs = nowMs;
    if (this.#allowanceBytes < bytes) return false;
    this.#allowanceBytes -= bytes;
    return true;
  }

  #report(code: ErrorCode, predicate: string): void {
    const device = this.#device;
    this.#host.monitor.report(code, { component: COMPONENT, device, message: `${device} ${predicate}` });
  }
}
