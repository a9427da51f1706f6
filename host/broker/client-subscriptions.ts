/** Adds the subscriptions of one connected client, and sends it the retained messages that they match. */
import type { ErrorCode } from "../../protocols/table.ts";
import { REASON } from "../io/mqtt/reason-codes.ts";
import type { BrokerRules, Clock } from "../io/seams.ts";
import { parseFilter } from "./filter-index.ts";
import type { Identity } from "./identity.ts";
import type { Message } from "./message.ts";
import type { SubscriptionRequest, Version } from "./packets.ts";
import { ProtocolError } from "./protocol-error.ts";
import type { Router } from "./router.ts";
import type { Link, Session, Subscription } from "./session.ts";

export const SUBSCRIPTIONS_MAX = 10_000;

export interface SubscriberOptions {
  readonly version: Version;
  readonly isBridge: boolean;
  readonly session: Session;
  readonly who: Identity;
  readonly router: Router;
  readonly rules: BrokerRules<unknown>;
  readonly clock: Clock;
  readonly onRefused: (code: ErrorCode, topic: string, named?: string) => void;
}

interface Replay {
  readonly subscription: Subscription;
  messages: readonly Message[] | undefined;
}

export class ClientSubscriptions {
  readonly #options: SubscriberOptions;
  readonly #link: Pick<Link, "isClogged">;
  readonly #replays: Replay[] = [];

  constructor(options: SubscriberOptions, link: Pick<Link, "isClogged">) {
    this.#options = options;
    this.#link = link;
  }

  /** Retained messages are waiting to be sent. */
  get isReplaying(): boolean {
    return this.#replays.length > 0;
  }

  /** Returns the code for SUBACK: the granted QoS, or the reason for a refusal. */
  add(request: SubscriptionRequest, identifier: number | undefined): number {
    const { session, version, router, who, rules, isBridge, onRefused } = this.#options;
    const code = (reason: number): number => (version === 5 ? reason : REASON.unspecified);
    let shared: ReturnType<typeof parseFilter>;
    try {
      shared = parseFilter(request.filter);
    } catch {
      return code(REASON.filterInvalid);
    }
    // [MQTT-3.8.3-4].
    if (shared.group !== undefined && request.noLocal)
      throw new ProtocolError(REASON.protocolError, "a shared subscription must not set No Local");
    const isBarred = shared.group !== undefined && who.tags !== undefined;
    const refusal = isBarred ? "FORBIDDEN" : rules.subscribe(who, shared.filter);
    if (refusal !== undefined) {
      onRefused(refusal, shared.filter);
      return code(REASON.notAuthorized);
    }
    if (session.subscriptions.size >= SUBSCRIPTIONS_MAX && !session.subscriptions.has(request.filter))
      return code(REASON.quotaExceeded);
    const options = isBridge ? { noLocal: shared.group === undefined, retainAsPublished: true } : {};
    const isNew = router.sessions.subscribe(session, { ...request, ...options, identifier });
    const { retainHandling } = request;
    // [MQTT-3.3.1-9] to [MQTT-3.3.1-11]; none to shared ones (section 4.8.2).
    if (shared.group === undefined && (retainHandling === 0 || (retainHandling === 1 && isNew)))
      this.#replays.push({
        subscription: session.subscriptions.get(request.filter) as Subscription,
        messages: undefined,
      });
    return request.qos;
  }

  /** Retained messages go out as fast as the client reads; which ones is looked up when its turn comes. */
  replay(): void {
    const { router, session, who } = this.#options;
    // A timer or the disk can call this after the client has left, when no message could ever be sent.
    while (this.isReplaying && session.link === this.#link && session.isIdle && !this.#link.isClogged) {
      const replay = this.#replays[0] as Replay;
      const { subscription } = replay;
      const isAlive = session.subscriptions.get(subscription.text) === subscription;
      const messages = replay.messages ?? (isAlive ? router.retainedFor(subscription.filter, who.tags) : []);
      const count = router.replay(session, subscription, messages);
      if (count === messages.length) this.#replays.shift();
      else replay.messages = messages.slice(count);
    }
  }
}
