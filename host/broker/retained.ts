/** Retained messages (MQTT, section 3.3.1.3): the last of each topic, bounded in number and bytes. */
import type { BrokerStore } from "./broker-store.ts";
import { bytesOf, type HeldMessages, type Message, type Stamp } from "./message.ts";
import { RetainedTree } from "./retained-tree.ts";

export interface RetainedLimits {
  readonly retainedMessagesMax: number;
  readonly retainedBytesMax: number;
}

/** Beyond it the oldest is forgotten, and a node that was away since then brings that message back. */
const TOMBSTONES_MAX = 10_000;
const TOMBSTONE_CHARS_MAX = 2 ** 21;

interface Kept {
  readonly message: Message;
  /** What the gateway says itself it says again at each start. */
  readonly isStored: boolean;
  /** Present where brokers are linked. */
  readonly stamp?: Stamp | undefined;
}

export class Retained {
  /** Removed topics, where brokers are linked; the oldest first. */
  readonly tombstones = new Map<string, Stamp>();
  #tombstoneChars = 0;
  readonly #tree = new RetainedTree<Kept>();
  readonly #store: BrokerStore;
  readonly #heldMessages: HeldMessages;
  readonly #limits: RetainedLimits;
  #bytes = 0;

  constructor(parts: {
    readonly store: BrokerStore;
    readonly heldMessages: HeldMessages;
    readonly limits: RetainedLimits;
  }) {
    this.#store = parts.store;
    this.#heldMessages = parts.heldMessages;
    this.#limits = parts.limits;
  }

  get count(): number {
    return this.#tree.size;
  }

  get(topic: string): Kept | undefined {
    return this.#tree.get(topic);
  }

  /** Removed ones too. */
  *topics(): Generator<string> {
    for (const { message } of this.#tree.values()) yield message.topic;
    yield* this.tombstones.keys();
  }

  /** False when there is no room for another. An empty payload removes [MQTT-3.3.1-6]. */
  put(message: Message, { isStored, stamp }: Omit<Kept, "message">): boolean {
    const { topic } = message;
    const before = this.#tree.get(topic);
    if (message.payload.length === 0) {
      this.remove(topic, stamp);
      return true;
    }
    const { retainedMessagesMax, retainedBytesMax } = this.#limits;
    const bytes = this.#bytes + bytesOf(message) - (before === undefined ? 0 : bytesOf(before.message));
    const hasRoom =
      (before !== undefined || this.#tree.size < retainedMessagesMax) && bytes <= retainedBytesMax;
    // The older one is not what is so any more.
    if (!hasRoom) {
      this.remove(topic, stamp);
      return false;
    }
    this.#heldMessages.hold(message);
    if (before !== undefined) this.#heldMessages.release(before.message);
    this.#bytes = bytes;
    const isNoted = isStored || before?.isStored === true;
    this.#tree.set(topic, { message, isStored: isNoted, stamp });
    if (this.tombstones.size > 0) this.#dropTombstone(topic);
    if (isNoted) this.#store.retained(message, stamp);
    return true;
  }

  remove(topic: string, stamp?: Stamp): void {
    if (stamp !== undefined) this.#addTombstone(topic, stamp);
    const before = this.#tree.get(topic);
    if (before === undefined) return;
    this.#tree.delete(topic);
    this.#heldMessages.release(before.message);
    this.#bytes -= bytesOf(before.message);
    if (before.isStored && stamp === undefined) this.#store.unretained(topic);
  }

  isCurrent(message: Message): boolean {
    return this.#tree.get(message.topic)?.message === message;
  }

  /** Matching messages; expired ones are removed [MQTT-3.3.2-5]. */
  match(filter: string, nowMs: number): Message[] {
    const found: Message[] = [];
    for (const { message, stamp } of this.#tree.match(filter)) {
      if (message.expiresMs !== undefined && message.expiresMs <= nowMs) this.remove(message.topic, stamp);
      else found.push(message);
    }
    return found;
  }

  *stored(): Generator<Kept> {
    for (const kept of this.#tree.values()) if (kept.isStored) yield kept;
  }

  #addTombstone(topic: string, stamp: Stamp): void {
    this.#dropTombstone(topic);
    this.tombstones.set(topic, stamp);
    this.#tombstoneChars += topic.length;
    this.#store.unretained(topic, stamp);
    for (const oldest of this.tombstones.keys()) {
      if (this.tombstones.size <= TOMBSTONES_MAX && this.#tombstoneChars <= TOMBSTONE_CHARS_MAX) return;
      this.#dropTombstone(oldest);
    }
  }

  #dropTombstone(topic: string): void {
    if (this.tombstones.delete(topic)) this.#tombstoneChars -= topic.length;
  }
}
