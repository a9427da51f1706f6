/**
 * Session of one client (MQTT, section 4.1): its subscriptions, the messages on their way to it, and the
 * identifiers of QoS 2 messages that came from it. It outlives connections where the client asked for that.
 *
 * ```
 *   offer ─► waiting ─► sent ─ PUBACK ─────────────────► gone      QoS 1
 *                        sent ─ PUBREC ─► released ─ PUBCOMP ─► gone   QoS 2
 *   connection lost: what was sent waits again, marked as repeated; what was released is released again
 * ```
 * What must survive the process is noted in a store first. A QoS 2 message is sent, and released, when that
 * is on the disk: after a crash only the same identifier lets the client tell a repetition from a new message
 * [MQTT-4.3.3-1].
 */
import type { Identity } from "./identity.ts";
import { bytesOf, type HeldMessages, type Message } from "./message.ts";
import type { Qos } from "./packets.ts";

export interface Entry {
  readonly message: Message;
  readonly qos: Qos;
  readonly retain: boolean;
  /** Identifiers of the subscriptions that brought it [MQTT-3.3.4-3]. */
  readonly identifiers: readonly number[] | undefined;
  readonly group: ShareGroup | undefined;
  /** 0 at QoS 0. */
  id: number;
  state: "waiting" | "sent" | "released";
  isRepeated: boolean;
  /** When the store has it, see SessionStore.isDurable(). */
  ticket: number;
}

export type Offer = Pick<Entry, "message" | "qos" | "retain" | "identifiers" | "group">;

/** The connection that a client has. */
export interface Link {
  /** The client does not read; nothing is written until it does. */
  readonly isClogged: boolean;
  /** QoS 1 and 2 messages that it takes at once. */
  readonly receiveMax: number;
  /** False when it is too large for the client, which counts as delivered [MQTT-3.1.2-25]. */
  publish(entry: Entry): boolean;
  /** PUBREL, when what the ticket stands for is on the disk. */
  release(messageId: number, ticket: number): void;
}

/** Notes of one turn are on the disk together or not at all. A ticket tells when. */
export interface SessionStore {
  keep(session: Session, entry: Entry): number;
  released(session: Session, id: number): number;
  settled(session: Session, id: number): void;
  isDurable(ticket: number): boolean;
}

export interface SessionLimits {
  /** QoS 1 and 2 messages kept while the client is away. */
  readonly sessionMessagesMax: number;
  /** Bytes that wait for one client. */
  readonly clientQueueBytesMax: number;
}

const MESSAGE_IDS = 65_535;

export interface Subscription {
  readonly session: Session;
  /** Filter as the client wrote it. */
  readonly text: string;
  /** Without `$share/GROUP/`. */
  readonly filter: string;
  readonly group: ShareGroup | undefined;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  readonly identifier: number | undefined;
}

export class Session {
  readonly clientId: string;
  /** Owner of the session; nobody else may take it up. */
  readonly owner: string;
  /** Seconds that it outlives its connection. */
  expiryS = 0;
  /** What outlives a connection outlives the process. */
  isStored = false;
  /** On the monotonic clock; a restored session began before it. */
  beganMs = Number.NEGATIVE_INFINITY;
  /** Time of disconnection on the monotonic clock; undefined while connected. */
  awaySinceMs: number | undefined;
  /** Identity of the client, connected or last seen; unknown after a start. */
  identity: Identity | undefined;
  readonly subscriptions = new Map<string, Subscription>();
  /** QoS 2 messages that came and were not released yet [MQTT-4.3.3-10]. */
  readonly incoming = new Set<number>();
  /**
   * The incoming messages that the gateway has taken in this run, each with the promise that it is stored.
   */
  readonly storing = new Map<number, Promise<unknown> | undefined>();
  link: Link | undefined;
  /** Publishers that wait until the client has caught up. */
  readonly #waiters = new Set<() => void>();
  /** Waiting for it was in vain: it gets what it has room for until it has caught up. */
  #isGivenUp = false;
  readonly #store: SessionStore;
  readonly #heldMessages: HeldMessages;
  readonly #limits: SessionLimits;
  /** QoS 1 and 2, by identifier, oldest first. */
  readonly #open = new Map<number, Entry>();
  #waiting: Entry[] = [];
  #next = 0;
  /** Sent or released, and not yet acknowledged. */
  #sentCount = 0;
  #bytes = 0;
  #lastId = 0;

  constructor(options: {
    readonly clientId: string;
    readonly owner: string;
    readonly store: SessionStore;
    readonly heldMessages: HeldMessages;
    readonly limits: SessionLimits;
  }) {
    this.clientId = options.clientId;
    this.owner = options.owner;
    this.#store = options.store;
    this.#heldMessages = options.heldMessages;
    this.#limits = options.limits;
  }

  get openCount(): number {
    return this.#open.size;
  }

  get isIdle(): boolean {
    return this.#next === this.#waiting.length;
  }

  /** The client is there and reads too slowly; whoever publishes to it should wait a little. */
  get isBehind(): boolean {
    return this.link !== undefined && !this.#isGivenUp && this.#bytes > this.#limits.clientQueueBytesMax / 2;
  }

  /** Calls when the client has caught up, or is gone. */
  whenCaughtUp(call: () => void): void {
    this.#waiters.add(call);
  }

  giveUp(): void {
    this.#isGivenUp = this.link !== undefined;
  }

  entries(): IterableIterator<Entry> {
    return this.#open.values();
  }

  /**
   * Takes a message for the client; pump() sends it. False when there is no room. At QoS 0 nothing is kept
   * for one that is away.
   */
  offer(offer: Offer): boolean {
    const entry: Entry = { ...offer, id: 0, state: "waiting", isRepeated: false, ticket: 0 };
    const { link } = this;
    if (entry.qos === 0) {
      if (link === undefined) return true;
      if (this.isIdle && !link.isClogged) {
        link.publish(entry);
        return true;
      }
    }
    if (!this.#hasRoom(entry)) return false;
    if (entry.qos > 0) {
      entry.id = this.#newId();
      this.#open.set(entry.id, entry);
    }
    this.#hold(entry);
    this.#waiting.push(entry);
    if (entry.qos > 0 && this.isStored) entry.ticket = this.#store.keep(this, entry);
    return true;
  }

  /** Sends what may go. */
  pump(nowMs: number): void {
    const { link } = this;
    if (link === undefined) return;
    while (this.#next < this.#waiting.length && !link.isClogged) {
      const entry = this.#waiting[this.#next] as Entry;
      const { expiresMs } = entry.message;
      const isOver = expiresMs !== undefined && expiresMs <= nowMs && !entry.isRepeated;
      if (!isOver && entry.qos > 0) {
        if (this.#sentCount >= link.receiveMax) break;
        if (entry.qos === 2 && !this.#store.isDurable(entry.ticket)) break;
      }
      this.#next += 1;
      if (entry.qos === 0) {
        if (!isOver) link.publish(entry);
        this.#release(entry);
      } else if (isOver || !link.publish(entry)) this.#settle(entry);
      else {
        entry.state = "sent";
        this.#sentCount += 1;
      }
    }
    this.#trim();
    if (this.#bytes < this.#limits.clientQueueBytesMax / 4) this.#caughtUp();
  }

  /** The end of a flow. Ignores what is unknown; false when the message is not where the answer belongs. */
  acknowledge(id: number, by: "puback" | "pubcomp" | "refusal"): boolean {
    const entry = this.#open.get(id);
    if (entry === undefined || entry.state === "waiting") return true;
    const isRight = by === "puback" ? entry.qos === 1 : entry.qos === 2;
    if (!isRight || (by === "pubcomp" && entry.state !== "released")) return false;
    this.#sentCount -= 1;
    this.#settle(entry);
    return true;
  }

  /**
   * PUBREC. The ticket after which PUBREL may go; undefined when there is no such message, false when it is
   * one of QoS 1.
   */
  received(id: number): number | false | undefined {
    const entry = this.#open.get(id);
    if (entry === undefined || entry.state === "waiting") return undefined;
    if (entry.qos !== 2) return false;
    if (entry.state === "sent" && this.isStored) entry.ticket = this.#store.released(this, id);
    entry.state = "released";
    return entry.ticket;
  }

  /** A connection takes up what an earlier one left [MQTT-4.4.0-1]. */
  attach(link: Link): void {
    this.link = link;
    this.awaySinceMs = undefined;
    this.#waiting = [];
    this.#next = 0;
    this.#sentCount = 0;
    for (const entry of this.#open.values()) {
      if (entry.state === "released") {
        this.#sentCount += 1;
        link.release(entry.id, entry.ticket);
      } else this.#waiting.push(entry);
    }
  }

  detach(nowMs: number): void {
    this.link = undefined;
    this.awaySinceMs = nowMs;
    for (const entry of this.#waiting.slice(this.#next)) if (entry.qos === 0) this.#release(entry);
    this.#waiting = [];
    this.#next = 0;
    for (const entry of this.#open.values()) {
      if (entry.state !== "sent") continue;
      entry.state = "waiting";
      entry.isRepeated = true;
    }
    this.#caughtUp();
  }

  /** Out of the store again, in order. */
  restore(entry: Entry): void {
    this.#open.set(entry.id, entry);
    this.#hold(entry);
    if (entry.id > this.#lastId) this.#lastId = entry.id;
  }

  /** Takes out shared QoS 1 messages without acknowledgement, for others [MQTT-4.8.2-5]. */
  takeShared(): Entry[] {
    const shared = [...this.#open.values()].filter(({ group, qos }) => group !== undefined && qos === 1);
    for (const entry of shared) this.#settle(entry);
    return shared;
  }

  /** Drops those that the client may not have any more. */
  keepOnly(isWanted: (entry: Entry) => boolean): void {
    for (const entry of [...this.#open.values()])
      if (entry.state === "waiting" && !isWanted(entry)) this.#settle(entry);
  }

  /** Lets go of everything. */
  clear(): void {
    for (const entry of this.#waiting.slice(this.#next)) if (entry.qos === 0) this.#release(entry);
    this.#waiting = [];
    this.#next = 0;
    for (const entry of this.#open.values()) this.#release(entry);
    this.#open.clear();
    this.incoming.clear();
    this.storing.clear();
  }

  #caughtUp(): void {
    this.#isGivenUp = false;
    if (this.#waiters.size === 0) return;
    const waiters = [...this.#waiters];
    this.#waiters.clear();
    for (const call of waiters) call();
  }

  #settle(entry: Entry): void {
    this.#open.delete(entry.id);
    this.#release(entry);
    if (this.isStored) this.#store.settled(this, entry.id);
  }

  #hold(entry: Entry): void {
    this.#heldMessages.hold(entry.message);
    this.#bytes += bytesOf(entry.message);
  }

  #release(entry: Entry): void {
    this.#heldMessages.release(entry.message);
    this.#bytes -= bytesOf(entry.message);
  }

  #hasRoom({ message }: Entry): boolean {
    const { sessionMessagesMax, clientQueueBytesMax } = this.#limits;
    if (this.link === undefined && this.#open.size >= sessionMessagesMax) return false;
    if (this.#open.size >= MESSAGE_IDS) return false;
    // One message always finds room.
    return this.#bytes === 0 || this.#bytes + bytesOf(message) <= clientQueueBytesMax;
  }

  #newId(): number {
    do this.#lastId = this.#lastId === MESSAGE_IDS ? 1 : this.#lastId + 1;
    while (this.#open.has(this.#lastId));
    return this.#lastId;
  }

  #trim(): void {
    if (this.#next === this.#waiting.length) {
      if (this.#next > 0) this.#waiting = [];
    } else if (this.#next > 1024 && this.#next * 2 > this.#waiting.length)
      this.#waiting = this.#waiting.slice(this.#next);
    else return;
    this.#next = 0;
  }
}

/** Clients that share a subscription take turns (MQTT 5, section 4.8.2). */
export class ShareGroup {
  readonly key: string;
  readonly #members: Subscription[] = [];
  #turn = 0;

  constructor(key: string) {
    this.key = key;
  }

  get size(): number {
    return this.#members.length;
  }

  get hasLinked(): boolean {
    return this.#members.some(({ session }) => session.link !== undefined);
  }

  add(subscription: Subscription): void {
    this.#members.push(subscription);
  }

  delete(subscription: Subscription): void {
    const at = this.#members.indexOf(subscription);
    if (at >= 0) this.#members.splice(at, 1);
  }

  /** One that is there and reads, else one that is there, else one whose session waits. */
  pick(mayHave: (session: Session) => boolean): Subscription | undefined {
    let [best, bestRank] = [undefined as Subscription | undefined, 0];
    const count = this.#members.length;
    for (let step = 0; step < count && bestRank < 3; step += 1) {
      const at = (this.#turn + step) % count;
      const member = this.#members[at] as Subscription;
      const { link } = member.session;
      const rank = link === undefined ? 1 : link.isClogged || !member.session.isIdle ? 2 : 3;
      if (rank > bestRank && mayHave(member.session)) {
        [best, bestRank] = [member, rank];
        if (rank === 3) this.#turn = at + 1;
      }
    }
    return best;
  }
}
