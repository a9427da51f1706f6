/**
 * The gateway's subscriptions at an external broker, and their handlers. Devices that describe themselves add
 * thousands of exact topics, so those are looked up and only filters with wildcards are matched.
 *
 * The broker keeps the session's subscriptions while the gateway is away, and sends what has waited before
 * the gateway has read the descriptions again. Such a message waits here for the subscription that wants it.
 */
import { topicMatches } from "../../../protocols/topic-filter.ts";
import { systemClock } from "../clock.ts";
import type { Clock, Delivery } from "../seams.ts";

const UNCLAIMED_BYTES_MAX = 32 * 1024 * 1024;
const UNCLAIMED_MS = 60_000;
/** The other descriptions that name the same topic get this long to arrive. */
const CLAIM_MS = 1000;
/** What a waiting message costs beside its payload. */
const OVERHEAD_BYTES = 200;

export interface Subscription {
  readonly filter: string;
  readonly isTemporary: boolean;
  readonly handler: (delivery: Delivery) => void;
}

export class SubscriptionTable {
  readonly #exact = new Map<string, Set<Subscription>>();
  readonly #wildcards = new Set<Subscription>();
  readonly #unclaimed = new Map<string, Delivery[]>();
  readonly #onDropped: () => void;
  readonly #clock: Clock;
  #unclaimedBytes = 0;

  constructor(onDropped: () => void, clock: Clock = systemClock()) {
    this.#clock = clock;
    this.#onDropped = onDropped;
  }

  /** Returns the subscriptions with exactly this filter. */
  sharing(filter: string): Subscription[] {
    return [...this.#setOf(filter)].filter((other) => other.filter === filter);
  }

  add(subscription: Subscription): void {
    const { filter, handler } = subscription;
    const set = this.#setOf(filter).add(subscription);
    if (set !== this.#wildcards) this.#exact.set(filter, set);
    const waiting = this.#unclaimed.get(filter);
    if (waiting === undefined) return;
    this.#unclaimed.delete(filter);
    const redeliver = (): void => {
      for (const delivery of waiting)
        if (set.has(subscription)) handler({ ...delivery, isRedelivered: true });
    };
    this.#clock.alarm(CLAIM_MS, redeliver, { background: true });
  }

  /** Returns whether it was there. */
  delete(subscription: Subscription): boolean {
    const set = this.#setOf(subscription.filter);
    const wasThere = set.delete(subscription);
    if (set.size === 0) this.#exact.delete(subscription.filter);
    return wasThere;
  }

  clear(): void {
    for (const set of [this.#wildcards, ...this.#exact.values()]) set.clear();
    this.#exact.clear();
  }

  deliver(delivery: Delivery): void {
    const { topic } = delivery;
    const exact = this.#exact.get(topic);
    let isHeard = exact !== undefined;
    for (const { filter, handler } of this.#wildcards) {
      if (!topicMatches(filter, topic)) continue;
      isHeard = true;
      handler(delivery);
    }
    // A wildcard's handler may have added it, and the broker then sends the retained message again.
    for (const { handler } of exact ?? []) handler(delivery);
    // Another family's wildcard may match a topic that is not that family's.
    const isUnclaimed = exact === undefined && (!isHeard || delivery.isLate === true);
    if (isUnclaimed && !delivery.retain && !topic.startsWith("tardi/")) this.#keep(delivery, isHeard);
  }

  #keep(delivery: Delivery, isHeard: boolean): void {
    const forget = (): void => {
      this.#unclaimed.clear();
      this.#unclaimedBytes = 0;
    };
    if (this.#unclaimedBytes === 0) this.#clock.alarm(UNCLAIMED_MS, forget, { background: true });
    this.#unclaimedBytes += delivery.payload.length + OVERHEAD_BYTES;
    if (this.#unclaimedBytes > UNCLAIMED_BYTES_MAX) return isHeard ? undefined : this.#onDropped();
    const waiting = this.#unclaimed.get(delivery.topic) ?? [];
    // Nothing holds the message, so it is acknowledged long before it is claimed.
    const { hold: _hold, packet: _packet, ...rest } = delivery;
    waiting.push({ ...rest, payload: new Uint8Array(delivery.payload) });
    this.#unclaimed.set(delivery.topic, waiting);
  }

  #setOf(filter: string): Set<Subscription> {
    return /[#+]/.test(filter) ? this.#wildcards : (this.#exact.get(filter) ?? new Set());
  }
}
