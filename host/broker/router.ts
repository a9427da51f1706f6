/**
 * Router of messages: what the rules mark "take" to the gateway's own handlers alone, all else to them and to
 * the clients that subscribe.
 *
 * A publish returns a ticket: what it stands for is on the disk before the publisher hears that its message
 * was taken. For most messages nothing is noted, and the ticket is 0.
 */

import { handledElsewhere } from "../../protocols/dropped-errors.ts";
import { topicMatches } from "../../protocols/topic-filter.ts";
import type { BrokerRules, Clock, Delivery, Dispose, Logger, Meter } from "../io/seams.ts";
import { BrokerStore } from "./broker-store.ts";
import { FilterIndex, hasWildcards } from "./filter-index.ts";
import type { Identity } from "./identity.ts";
import { LazyRetained, type PayloadOf } from "./lazy-retained.ts";
import { HeldMessages, type Message, type Stamp } from "./message.ts";
import type { Qos, Will } from "./packets.ts";
import { traceparentIn } from "./properties.ts";
import { Retained, type RetainedLimits } from "./retained.ts";
import type { Entry, Session, SessionLimits, Subscription } from "./session.ts";
import { Sessions } from "./sessions.ts";
import { type Target, withoutEcho } from "./subscription.ts";
import { Wills } from "./wills.ts";

export interface RouterLimits extends SessionLimits, RetainedLimits {
  readonly sessionsMax: number;
  /** Bytes of all messages in queues, each counted once; beyond it no queue takes another. */
  readonly keptBytesMax: number;
}

export interface RouterOptions {
  readonly rules: BrokerRules<unknown>;
  readonly clock: Clock;
  readonly meter: Meter;
  readonly logger: Logger;
  readonly limits: RouterLimits;
  readonly onRouted: ((delivery: Delivery, principal: unknown) => void) | undefined;
}

/** What a client or the gateway publishes. */
export interface Published {
  readonly topic: string;
  readonly payload: Buffer;
  readonly qos: Qos;
  readonly retain: boolean;
  readonly expiryS: number | undefined;
  readonly properties: Buffer | undefined;
  readonly to?: Message["to"];
}

/** The client that publishes, and what the rules say of its message. */
export interface Origin {
  readonly who: Identity;
  readonly decision: "take" | "route";
  /** It is undefined for a will, and for a sender without a connection. */
  readonly session: Session | undefined;
  /** Disconnects the client. */
  readonly shed?: () => void;
  readonly isPatient?: boolean;
  readonly receipt?: Delivery["receipt"];
}

/** Links to other brokers (mesh/mesh.ts). */
export interface Relay {
  /** Passes a message on, here and there; without an origin it is the gateway's. Returns a ticket. */
  publish(packet: Published, origin: Origin | undefined): number;
  subscribed(filter: string, change: 1 | -1): void;
  connected(clientId: string): void;
  /** Something came to the disk. */
  durable(): void;
  begin(): void;
  close(): void;
}

/** What linked brokers add to a message. */
export interface Scope {
  readonly stamp: Stamp | undefined;
  /** False for a shared subscription that another broker serves. */
  readonly hasGroup: (key: string) => boolean;
  /** Sessions that began later do not get it: their clients may have had it elsewhere. */
  readonly publishedMs?: number | undefined;
}

type Handler = (delivery: Delivery) => void;

export class Router {
  readonly store: BrokerStore;
  readonly sessions: Sessions;
  readonly retained: Retained;
  readonly wills: Wills;
  readonly heldMessages = new HeldMessages();
  /** Messages since the start. */
  readonly traffic = { received: 0, sent: 0, dropped: 0 };
  /** One who fell behind by what was published since the caller set it to undefined. */
  behind: Session | undefined;
  /** Somebody subscribes to what accept() took last. */
  isHeard = false;
  relay: Relay | undefined;
  /** It gets the messages that none of the gateway's handlers gets. */
  onUnheard: Handler | undefined;
  readonly #options: RouterOptions;
  readonly #handlers = new FilterIndex<Handler, readonly Handler[]>((_topic, handlers) => handlers);
  /** The message that accept() took last is in the hands of the gateway until these are settled. */
  #held: Promise<void>[] = [];
  readonly #holding = { hold: (stored: Promise<void>): void => this.hold(stored) };
  readonly #lazy = new LazyRetained();
  #order = 0;

  constructor(options: RouterOptions) {
    const { clock, logger, limits } = options;
    const { heldMessages } = this;
    this.#options = options;
    this.store = new BrokerStore(clock);
    const { store } = this;
    this.retained = new Retained({ store, heldMessages, limits });
    this.wills = new Wills({ clock, store, publish: (will, who) => this.#publishWill(will, who) });
    this.sessions = new Sessions({
      ...{ store, heldMessages, clock, logger, limits },
      audienceOf: (topic) => options.rules.audienceOf?.(topic),
      onShared: (entries) => this.#share(entries),
      onEnded: ({ clientId }) => this.wills.ended(clientId),
      onSubscribed: (filter, change) => this.relay?.subscribed(filter, change),
    });
  }

  /** Continues the order after a restored message. */
  seen(order: number): void {
    if (order >= this.#order) this.#order = order + 1;
  }

  /** Takes a message from a client. Returns a ticket. */
  accept(packet: Published, origin: Origin): number {
    const { who, decision, session: from } = origin;
    const { topic, payload } = packet;
    this.traffic.received += 1;
    if (this.#held.length > 0) this.#held = [];
    // What is passed on to a subscription that was there is new, whatever its sender wants kept
    // [MQTT-3.3.1-9].
    const delivery: { -readonly [Key in keyof Delivery]: Delivery[Key] } = {
      topic,
      payload,
      retain: false,
      clientId: who.id,
      sender: who.sender,
      address: who.address,
      isPatient: origin.isPatient === true,
    };
    if (packet.properties !== undefined) delivery.traceparent = traceparentIn(packet.properties);
    if (who.tags !== undefined) delivery.tags = who.tags;
    if (origin.receipt !== undefined) delivery.receipt = origin.receipt;
    if (packet.qos > 0) delivery.hold = this.#holding.hold;
    if (this.relay !== undefined) {
      if (decision === "route" && who.principal !== undefined)
        this.#options.onRouted?.(delivery, who.principal);
      this.isHeard = false;
      return this.relay.publish(packet, origin);
    }
    const handlers = this.#handlers.match(topic);
    for (const handler of handlers) handler(delivery);
    this.isHeard = handlers.length > 0;
    if (!this.isHeard) this.onUnheard?.(delivery);
    if (decision === "take") return 0;
    if (who.principal !== undefined) this.#options.onRouted?.(delivery, who.principal);
    return this.route(packet, from);
  }

  /** Gives the gateway alone a message that a client has repeated. */
  redeliver({ topic, payload }: Published, { id: clientId, sender, address }: Identity): void {
    this.#held = [];
    const again = { retain: false, isRedelivered: true, storeAt: "here" } as const;
    this.notify({ topic, payload, clientId, sender, address, ...again, ...this.#holding });
  }

  /** Delays the acknowledgement of the message that is being accepted. */
  hold(stored: Promise<void>): void {
    // Nobody waits for a will.
    stored.catch(handledElsewhere);
    this.#held.push(stored);
  }

  /** Returns what the acknowledgement of the last accepted message must wait for, if anything. */
  takeHeld(): Promise<unknown> | undefined {
    if (this.#held.length === 0) return undefined;
    const held = this.#held;
    this.#held = [];
    return held.length === 1 ? held[0] : Promise.all(held);
  }

  /** Passes a message on to the gateway's handlers. */
  notify(delivery: Delivery): void {
    const handlers = this.#handlers.match(delivery.topic);
    if (handlers.length === 0) this.onUnheard?.(delivery);
    for (const handler of handlers) {
      this.isHeard = true;
      handler(delivery);
    }
  }

  /** Passes a message on to subscribed clients. */
  route(packet: Published, from: Session | undefined, isOwn = false, scope?: Scope): number {
    const { store } = this;
    const { topic, retain } = packet;
    const { topicBytes, targets, groups } = this.sessions.route(topic);
    const isWanted = targets.length > 0 || groups.length > 0;
    if (isWanted) this.isHeard = true;
    else if (!retain) return 0;
    const nowMs = this.#options.clock.monotonicMs();
    const message = this.#messageOf(packet, topicBytes ?? Buffer.from(topic), nowMs);
    if (retain) this.#lazy.delete(topic);
    store.ticket = 0;
    if (retain && !this.retained.put(message, { isStored: !isOwn, stamp: scope?.stamp })) this.#dropped();
    for (const target of targets) {
      if (scope?.publishedMs !== undefined && target.session.beganMs > scope.publishedMs) continue;
      const wanted = target.session === from ? withoutEcho(target) : target;
      if (wanted !== undefined) this.#deliver(message, wanted, nowMs);
    }
    for (const group of groups) {
      if (scope?.hasGroup(group.key) === false) continue;
      const member = group.pick((session) => this.mayReceive(session, message));
      if (member !== undefined) this.#deliverShared(message, member, nowMs);
    }
    return store.ticket;
  }

  /**
   * Implements Broker.retainLazily(). Linked brokers need every retained message, and so does the journal.
   */
  retainLazily(topic: string, payloadOf: PayloadOf): boolean {
    if (this.relay !== undefined || this.retained.get(topic)?.isStored === true) return false;
    const { targets, groups } = this.sessions.route(topic);
    if (targets.length > 0 || groups.length > 0) return false;
    this.#lazy.set(topic, payloadOf);
    return true;
  }

  /** Returns the retained messages for a new subscription. With `tags`, it looks only at their topics. */
  retainedFor(filter: string, tags?: readonly string[]): Message[] {
    const allowed = tags && hasWildcards(filter) ? this.#options.rules.retainedFilters?.(tags) : undefined;
    if (allowed === undefined) return this.#retainedUnder(filter);
    return allowed
      .flatMap((one) => this.#retainedUnder(one))
      .filter(({ topic }) => topicMatches(filter, topic));
  }

  #retainedUnder(filter: string): Message[] {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [topic, text] of this.#lazy.take(filter)) {
      const payload = Buffer.from(text);
      const packet: Published = {
        topic,
        payload,
        qos: 1,
        retain: true,
        expiryS: undefined,
        properties: undefined,
      };
      const message = this.#messageOf(packet, Buffer.from(topic), nowMs);
      if (!this.retained.put(message, { isStored: false })) this.#dropped();
    }
    return this.retained.match(filter, nowMs);
  }

  #messageOf(packet: Published, topicBytes: Buffer, nowMs: number): Message {
    const { topic, payload, qos, retain, expiryS, properties, to } = packet;
    const expiresMs = expiryS === undefined ? undefined : nowMs + expiryS * 1000;
    const order = this.#order;
    this.#order += 1;
    return { topic, topicBytes, payload, qos, retain, properties, order, holders: 0, expiresMs, to };
  }

  /** A subscription with wildcards may bring what its client may not have. */
  mayReceive({ identity, owner }: Session, { topic, to }: Message): boolean {
    // admit() checks the queue of a restored session, but only by its topics.
    if (identity === undefined) return to === undefined || to === owner;
    return this.#options.rules.receive(identity, topic, to);
  }

  /** A client is back in its session; what it may have meanwhile is looked at again. */
  admit(session: Session, who: Identity): void {
    const { rules } = this.#options;
    for (const { text, filter } of [...session.subscriptions.values()])
      if (rules.subscribe(who, filter) !== undefined) this.sessions.unsubscribe(session, text);
    session.keepOnly(({ message }) => rules.receive(who, message.topic));
  }

  /** Retained messages come to the handler at once, as another broker would send them. */
  handle(filter: string, handler: Handler): Dispose {
    this.#handlers.add(filter, handler);
    this.relay?.subscribed(filter, 1);
    for (const { topic, payload } of this.retainedFor(filter)) handler({ topic, payload, retain: true });
    let isOpen = true;
    return () => {
      if (isOpen) this.relay?.subscribed(filter, -1);
      isOpen = false;
      this.#handlers.delete(filter, handler);
    };
  }

  /** Sends retained messages until the client does not read; says how far it came. */
  replay(session: Session, subscription: Subscription, messages: readonly Message[]): number {
    const nowMs = this.#options.clock.monotonicMs();
    let count = 0;
    for (const message of messages) {
      if (session.link === undefined || session.link.isClogged || !session.isIdle) break;
      count += 1;
      // Who subscribed before a message was replaced has got the newer one.
      if (!this.retained.isCurrent(message) || !this.mayReceive(session, message)) continue;
      const { identifier } = subscription;
      const identifiers = identifier === undefined ? undefined : [identifier];
      const qos = Math.min(message.qos, subscription.qos) as Qos;
      session.offer({ message, qos, retain: true, identifiers, group: undefined });
      session.pump(nowMs);
    }
    return count;
  }

  /** Queues a retained message that a client was not allowed to get when it subscribed. */
  offerRetained(session: Session, { identifier, qos: asked }: Subscription, message: Message): void {
    if (!this.mayReceive(session, message)) return;
    const identifiers = identifier === undefined ? undefined : [identifier];
    const qos = Math.min(message.qos, asked) as Qos;
    this.#offer(session, { message, qos, retain: true, identifiers, group: undefined });
    session.pump(this.#options.clock.monotonicMs());
  }

  #deliver(message: Message, target: Target, nowMs: number): void {
    const { session, identifiers } = target;
    const { retain } = message;
    if (!this.mayReceive(session, message)) return;
    const qos = Math.min(message.qos, target.qos) as Qos;
    this.#offer(session, {
      message,
      qos,
      retain: retain && target.retainAsPublished,
      identifiers,
      group: undefined,
    });
    session.pump(nowMs);
  }

  #deliverShared(
    message: Message,
    { session, group, identifier, ...asked }: Subscription,
    nowMs: number,
  ): void {
    const identifiers = identifier === undefined ? undefined : [identifier];
    const qos = Math.min(message.qos, asked.qos) as Qos;
    const retain = message.retain && asked.retainAsPublished;
    this.#offer(session, { message, qos, retain, identifiers, group });
    session.pump(nowMs);
  }

  #offer(session: Session, offer: Parameters<Session["offer"]>[0]): void {
    const mustWait = session.link === undefined || !session.isIdle;
    const isFull = mustWait && this.heldMessages.bytes > this.#options.limits.keptBytesMax;
    if (isFull || !session.offer(offer)) this.#dropped();
    else this.traffic.sent += 1;
    if (session.isBehind) this.behind = session;
  }

  /** Another member of the group gets what one has left behind. */
  #share(entries: readonly Entry[]): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const { message, group } of entries) {
      const member = group?.pick((session) => this.mayReceive(session, message));
      if (member === undefined) this.#dropped();
      else this.#deliverShared(message, member, nowMs);
    }
  }

  #publishWill(will: Will, who: Identity): void {
    // A will from before the last start was checked when its client connected.
    const decision = who.principal === undefined ? "route" : this.#options.rules.publish(who, will.topic);
    if (decision === "take" || decision === "route") this.accept(will, { who, decision, session: undefined });
  }

  #dropped(): void {
    this.traffic.dropped += 1;
    this.#options.meter.count("tardigrade_broker_dropped_total");
  }
}
