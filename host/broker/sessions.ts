/** All sessions, their subscriptions, and how they begin and end (MQTT, 3.1.2.4 and 4.1). */
import type { Clock, Logger } from "../io/seams.ts";
import type { BrokerStore } from "./broker-store.ts";
import { parseFilter } from "./filter-index.ts";
import type { Identity } from "./identity.ts";
import type { HeldMessages } from "./message.ts";
import type { SubscriptionRequest } from "./packets.ts";
import { type Entry, Session, type SessionLimits, ShareGroup, type Subscription } from "./session.ts";
import type { Route } from "./subscription.ts";
import { type AudienceOf, SubscriptionIndex } from "./subscription-index.ts";

export interface SessionsOptions {
  readonly store: BrokerStore;
  readonly heldMessages: HeldMessages;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: SessionLimits & { readonly sessionsMax: number };
  readonly audienceOf: AudienceOf;
  /** Shared messages that a client leaves behind. */
  readonly onShared: (entries: readonly Entry[]) => void;
  /** The session is over, and with it the wait for its will [MQTT-3.1.2-8]. */
  readonly onEnded: (session: Session) => void;
  readonly onSubscribed: (filter: string, change: 1 | -1) => void;
}

export class Sessions {
  readonly #options: SessionsOptions;
  readonly #byClient = new Map<string, Session>();
  readonly #subscriptions: SubscriptionIndex;
  readonly #groups = new Map<string, ShareGroup>();
  /** Sessions without a connection, the longest first. */
  readonly #away = new Set<Session>();
  #subscriptionCount = 0;

  constructor(options: SessionsOptions) {
    this.#options = options;
    this.#subscriptions = new SubscriptionIndex(options.audienceOf);
  }

  get count(): number {
    return this.#byClient.size;
  }
  get subscriptionCount(): number {
    return this.#subscriptionCount;
  }
  get(clientId: string): Session | undefined {
    return this.#byClient.get(clientId);
  }
  all(): IterableIterator<Session> {
    return this.#byClient.values();
  }
  away(): Iterable<Session> {
    return this.#away;
  }
  route(topic: string): Route {
    return this.#subscriptions.route(topic);
  }

  /** A restored session has no identity until its client is back, and only then are its tags known. */
  identify(session: Session, who: Identity): void {
    // A change of the index makes it forget the routes of all topics.
    const moved =
      JSON.stringify(session.identity?.tags) === JSON.stringify(who.tags)
        ? []
        : [...session.subscriptions.values()];
    for (const subscription of moved) this.#subscriptions.delete(subscription);
    session.identity = who;
    for (const subscription of moved) this.#subscriptions.add(subscription);
  }

  /** Takes up the client's session or begins another [MQTT-3.1.2-4], [MQTT-3.1.2-5]. */
  open(options: {
    readonly clientId: string;
    readonly owner: string;
    readonly isClean: boolean;
    readonly expiryS: number;
  }): { readonly session: Session; readonly isPresent: boolean } {
    const { clientId, owner, isClean, expiryS } = options;
    const { store } = this.#options;
    const before = this.#byClient.get(clientId);
    const isPresent = before !== undefined && !isClean && before.owner === owner;
    if (before !== undefined && !isPresent) this.end(before);
    const session = isPresent ? before : this.#create(clientId, owner);
    if (!isPresent) session.beganMs = this.#options.clock.monotonicMs();
    this.#away.delete(session);
    session.expiryS = expiryS;
    session.awaySinceMs = undefined;
    // One that ends with its connection is nothing for the next process.
    if (session.isStored && expiryS === 0) store.forgotten(clientId);
    session.isStored = expiryS > 0;
    if (session.isStored) store.session(session);
    return { session, isPresent };
  }

  /** The connection is gone; the session may stay. */
  leave(session: Session, nowMs: number): void {
    const { store } = this.#options;
    const sent = [...session.entries()].filter(({ state }) => state === "sent").map(({ id }) => id);
    session.detach(nowMs);
    if (session.expiryS <= 0) return this.end(session);
    this.#away.add(session);
    store.sent(session, sent);
    store.session(session);
    if (this.#away.size > this.#options.limits.sessionsMax) this.#endOldest();
    if (this.#hasPeers(session)) this.#options.onShared(session.takeShared());
  }

  end(session: Session): void {
    if (this.#byClient.get(session.clientId) !== session) return;
    const { store, onShared, onEnded } = this.#options;
    const shared = session.takeShared();
    for (const subscription of session.subscriptions.values()) this.#remove(subscription);
    session.subscriptions.clear();
    this.#byClient.delete(session.clientId);
    this.#away.delete(session);
    session.clear();
    if (session.isStored) store.forgotten(session.clientId);
    session.isStored = false;
    onEnded(session);
    if (shared.length > 0) onShared(shared);
  }

  /** Ends those that were away for too long [MQTT-4.1.0-2]. */
  expire(nowMs: number): void {
    for (const session of [...this.#away]) {
      const { awaySinceMs = nowMs, expiryS } = session;
      if (nowMs - awaySinceMs >= expiryS * 1000) this.end(session);
    }
  }

  /** True when there was none of this filter. Takes the place of one that there was [MQTT-3.8.4-3]. */
  subscribe(
    session: Session,
    request: SubscriptionRequest & { readonly identifier: number | undefined },
  ): boolean {
    const { filter: text, qos, noLocal, retainAsPublished, identifier } = request;
    const { group: name, filter } = parseFilter(text);
    const before = session.subscriptions.get(text);
    if (before !== undefined) this.#remove(before);
    const group = name === undefined ? undefined : this.#groupOf(`${name}/${filter}`);
    const subscription = { session, text, filter, group, qos, noLocal, retainAsPublished, identifier };
    group?.add(subscription);
    session.subscriptions.set(text, subscription);
    this.#subscriptions.add(subscription);
    this.#subscriptionCount += 1;
    this.#options.onSubscribed(text, 1);
    if (session.isStored) this.#options.store.subscribed(subscription);
    return before === undefined;
  }

  /** False when there was none. */
  unsubscribe(session: Session, text: string): boolean {
    const subscription = session.subscriptions.get(text);
    if (subscription === undefined) return false;
    session.subscriptions.delete(text);
    this.#remove(subscription);
    if (session.isStored) this.#options.store.unsubscribed(session, text);
    return true;
  }

  /** Out of the store: its client is away. */
  restore(options: {
    readonly clientId: string;
    readonly owner: string;
    readonly expiryS: number;
    readonly awaySinceMs: number;
  }): Session {
    const session = this.#create(options.clientId, options.owner);
    session.expiryS = options.expiryS;
    session.awaySinceMs = options.awaySinceMs;
    session.isStored = true;
    this.#away.add(session);
    return session;
  }

  #create(clientId: string, owner: string): Session {
    const { store, heldMessages, limits } = this.#options;
    const session = new Session({ clientId, owner, store, heldMessages, limits });
    this.#byClient.set(clientId, session);
    return session;
  }

  #groupOf(key: string): ShareGroup {
    const group = this.#groups.get(key) ?? new ShareGroup(key);
    this.#groups.set(key, group);
    return group;
  }

  #remove(subscription: Subscription): void {
    const { group } = subscription;
    this.#subscriptions.delete(subscription);
    this.#subscriptionCount -= 1;
    this.#options.onSubscribed(subscription.text, -1);
    group?.delete(subscription);
    if (group?.size === 0) this.#groups.delete(group.key);
  }

  #hasPeers(session: Session): boolean {
    for (const { group } of session.subscriptions.values()) if (group?.hasLinked === true) return true;
    return false;
  }

  #endOldest(): void {
    const [oldest] = this.#away;
    if (oldest === undefined) return;
    this.#options.logger.warn(
      "there are too many sessions of disconnected clients, so the oldest one is discarded",
      {
        client: oldest.clientId,
      },
    );
    this.end(oldest);
  }
}
