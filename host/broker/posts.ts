/**
 * Publishes for a sender that has no MQTT connection. Its messages pass the same rules as a client's at
 * QoS 1. Unlike a client, the sender also learns when the gateway could not use one.
 */
import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import { TOPIC_ROOT } from "../../protocols/topic.ts";
import { isStoredLater } from "../io/mqtt/reason-codes.ts";
import type { BrokerRules, Clock, Receipt, Refusal } from "../io/seams.ts";
import { LEVELS_MAX } from "./filter-index.ts";
import type { Identity } from "./identity.ts";
import type { Router } from "./router.ts";

/** Other clients get their turn after this many messages. */
const TURN_POSTS_MAX = 250;
const TOPIC_CHARS_MAX = 1024;

export interface Post {
  readonly topic: string;
  readonly payload: Buffer;
}

export interface PostsHost {
  readonly router: Router;
  readonly rules: BrokerRules<unknown>;
  readonly clock: Clock;
  readonly isServing: boolean;
  refused(refusal: Refusal): void;
}

export class Posts {
  readonly #host: PostsHost;
  #nextSync: PromiseWithResolvers<void> | undefined;

  constructor(host: PostsHost) {
    this.#host = host;
  }

  /**
   * Resolves when all messages are stored. If the rules refuse one, none is published. Rejects with
   * READINGS_DISCARDED if sending them again would not help.
   */
  async publish(posts: readonly Post[], principal: unknown, address: string): Promise<void> {
    const { rules, clock } = this.#host;
    const who = { id: "", principal, sender: rules.name(principal), address };
    for (const post of posts) this.#check(post, who);
    const outcomes: Promise<unknown>[] = [];
    for (const post of posts) {
      outcomes.push(this.#store(post, who).catch((error: unknown) => error));
      if (outcomes.length % TURN_POSTS_MAX === 0) await new Promise<void>((go) => clock.alarm(1, go));
    }
    const errors = (await Promise.all(outcomes)).filter((error) => error !== undefined);
    for (const error of errors) if (!isTardigradeError(error) || isStoredLater(error.code)) throw error;
    const [first] = errors;
    if (!isTardigradeError(first)) return;
    const share =
      posts.length > 1 ? ` ${posts.length - errors.length} of ${posts.length} messages were stored.` : "";
    const message = first.code === "PAYLOAD_UNREADABLE" ? `The payload ${first.message}.` : first.message;
    throw new TardigradeError("READINGS_DISCARDED", message + share, { cause: first });
  }

  /** Notes that the broker's journal has reached the disk. */
  synced(): void {
    this.#nextSync?.resolve();
    this.#nextSync = undefined;
  }

  #check(post: Post, who: Identity): void {
    const { rules } = this.#host;
    const { topic } = post;
    const levels = topic.split("/");
    const isTooLong = topic.length > TOPIC_CHARS_MAX || levels.length > LEVELS_MAX;
    if (isTooLong || levels[0] === TOPIC_ROOT || /^$|^\$|[+#\p{Cc}\p{NChar}]/u.test(topic))
      throw new TardigradeError(
        "TOPIC_INVALID",
        `Use a topic of 1 to ${TOPIC_CHARS_MAX} printable characters and at most ${LEVELS_MAX} levels, ` +
          `without + and #, that begins with neither $ nor ${TOPIC_ROOT}/.`,
      );
    const decision = rules.publish(who, topic);
    const named = decision === "route" ? rules.foreignTopicIn?.(who, post) : undefined;
    if (decision === "route" && named === undefined) return;
    const code = decision === "FORBIDDEN" ? decision : "TOPIC_FOREIGN";
    this.#host.refused({
      code,
      topic,
      named,
      clientId: who.sender,
      sender: who.sender,
      address: who.address,
    });
    throw new TardigradeError(
      code,
      `This log-in may not use the topic "${named ?? topic}". Grant it to a device with \`tardi device add --topic\`.`,
    );
  }

  async #store(post: Post, who: Identity): Promise<void> {
    const { router, isServing } = this.#host;
    if (!isServing) throw new TardigradeError("LINK_DOWN", "The gateway is starting or stopping. Try again.");
    const receipt: Receipt = { isRead: false };
    const ticket = router.accept(
      { ...post, qos: 1, retain: false, expiryS: undefined, properties: undefined },
      { who, decision: "route", session: undefined, receipt },
    );
    if (ticket !== 0) router.store.hurry();
    await router.takeHeld();
    while (!router.store.isDurable(ticket)) {
      this.#nextSync ??= Promise.withResolvers();
      await this.#nextSync.promise;
    }
    if (receipt.isRead && receipt.loss === undefined) return;
    throw new TardigradeError(
      "READINGS_DISCARDED",
      receipt.loss ??
        `Nothing found a value in the message on "${post.topic}". Check plain.families and plain.rules.`,
    );
  }
}
