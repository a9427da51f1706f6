/**
 * Takes the messages of an external broker, and acknowledges each one of QoS 1 when the gateway has stored it.
 * The real connection and the simulated one both use this class.
 *
 * Waiting has a price. A broker sends only a few unacknowledged messages, 20 for mosquitto, so behind a full or
 * slow disk an alarm would stay at the broker. To notice that, the gateway sends a marker to itself, which has to
 * pass through the same queue. While a marker is overdue, messages are acknowledged before they are stored.
 * Their number is retained at the broker first, because the disk has no room for it. A later process that finds
 * such a number reports those messages as lost. Each process has a topic of its own for that, since a busy broker
 * may hand over the old number only after it has got the new one.
 *
 * The first marker of a connection also ends the backlog. What comes before it has waited at the broker.
 *
 * A broker repeats a message whose acknowledgement it has not got. This class recognises the repetitions within
 * one process, and gateway/devices/links/receipts.ts those after a restart.
 */
import { crc32 } from "../../../protocols/crc.ts";
import { isTardigradeError } from "../../../protocols/error.ts";
import type { Acknowledgements, Clock, Delivery, Dispose } from "../seams.ts";

/** Markers go out at this interval, but only while messages of QoS 1 come. */
const MARKER = { everyMs: 1000, overdueMs: 2000, lostMs: 10_000 };
/** A gateway that stops waits this long for the broker to confirm its last acknowledgements. */
const SETTLE_MS = 500;
/** An earlier process's count stays at the broker this long, so that another crash cannot swallow its alert. */
const LOST_KEPT_MS = 300_000;
/** Beyond this many messages that are acknowledged and not stored, further ones are treated like QoS 0. */
export const UNSTORED_MAX = 5000;
/** Beyond this many, the oldest message is no longer recognised if it comes again. */
const REMEMBERED_MAX = 20_000;

/** The topics belong to this node alone. */
export interface OwnTopics {
  readonly marker: string;
  /** The id of a process follows as a further level. */
  readonly unstored: string;
}

export interface IncomingPacket {
  readonly topic: string;
  readonly payload: Uint8Array;
  readonly retain: boolean;
  /** It is absent at QoS 0. */
  readonly id?: number | undefined;
  readonly isDuplicate: boolean;
}

export interface IncomingParts {
  readonly clock: Clock;
  readonly topics: OwnTopics;
  deliver(delivery: Delivery): void;
  /** These three write to the connection in the order of their calls. */
  acknowledge(id: number): void;
  publish(topic: string, payload: string, onAcknowledged: () => void): void;
  retain(topic: string, payload: string): void;
}

interface Message {
  /** How many of the promises that it was held with are pending. A refused one stays pending. */
  holds: number;
  /** The broker no longer keeps it, and it is not stored yet. */
  isUnstored: boolean;
  /** The number of the last marker before its acknowledgement. */
  afterMarker: number;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export class IncomingMessages implements Acknowledgements {
  readonly #parts: IncomingParts;
  /** Tells this process's markers and counts from those of an earlier one. */
  readonly #run: string;
  /** The messages that the broker may repeat, by their digests. */
  readonly #remembered = new Map<number, Message>();
  /** MQTT wants acknowledgements in the order of the messages. */
  #unacknowledged: { readonly id: number; readonly message?: Message }[] = [];
  /** These were waiting when a marker became overdue. Nothing waits again until they are stored. */
  readonly #stalled = new Set<Message>();
  readonly #onSettled = new Set<(open: readonly number[]) => void>();
  readonly #onLost = new Set<(count: number) => void>();
  #marker: "unsubscribed" | "none" | "due" | "sent" | "overdue" = "none";
  #markerCount = 0;
  #stopAlarm: Dispose | undefined;
  #isConnected = false;
  #isLate = false;
  /** The gateway is shutting down. It has refused a message, which the next process must get. */
  #hasRefused = false;
  #isFlushDue = false;
  #unstoredCount = 0;
  /** The topics with the counts of earlier processes, each with what stops its removal. */
  readonly #earlier = new Map<string, Dispose>();
  readonly #expired = new Set<string>();
  /** It is undefined if the broker may have another number. */
  #retainedCount: number | undefined = 0;

  constructor(parts: IncomingParts) {
    this.#parts = parts;
    this.#run = Math.round(parts.clock.wallMs() + parts.clock.monotonicMs()).toString(36);
  }

  /** Call it when the broker accepts the connection, before any of its messages. */
  opened(hasSession: boolean): void {
    this.lost();
    this.#isConnected = true;
    this.#isLate = hasSession;
    this.#marker = "unsubscribed";
    for (const message of this.#remembered.values()) {
      message.afterMarker = this.#markerCount;
      if (!hasSession) this.#release(message);
    }
    if (!hasSession) this.#remembered.clear();
    if (this.#retainedCount !== 0) this.#retainedCount = undefined;
  }

  /** Call it when the connection has asked for its subscriptions, including those of the own topics. */
  subscribed(): void {
    this.#sendMarker();
    this.#flushSoon();
  }

  lost(): void {
    this.#isConnected = false;
    this.#unacknowledged = [];
    this.#marker = "none";
    this.#stopAlarm?.();
  }

  take({ topic, payload, retain, id, isDuplicate }: IncomingPacket): void {
    if (!this.#isConnected) return;
    const { topics, deliver } = this.#parts;
    const delivery = { topic, payload, retain, isPatient: id === undefined, isLate: this.#isLate };
    let message: Message | undefined;
    if (topic === topics.marker) this.#heardMarker(decoder.decode(payload));
    else if (topic.startsWith(`${topics.unstored}/`)) this.#heardCount(topic, decoder.decode(payload));
    else if (id !== undefined && !retain) message = this.#hold(delivery, id, isDuplicate);
    // Each connection subscribes again, and so gets a newer retained message than a repeated one.
    else if (!(retain && isDuplicate)) deliver(delivery);
    if (id === undefined) return;
    this.#unacknowledged.push({ id, ...(message && { message }) });
    if (message !== undefined) this.#markSoon();
    this.#flushSoon();
  }

  onSettled(listener: (open: readonly number[]) => void): Dispose {
    this.#onSettled.add(listener);
    return () => this.#onSettled.delete(listener);
  }

  onLost(listener: (count: number) => void): Dispose {
    this.#onLost.add(listener);
    return () => this.#onLost.delete(listener);
  }

  async settle(): Promise<void> {
    if (!this.#isConnected || this.#isLate) return;
    this.#flush();
    const { promise, resolve } = Promise.withResolvers<unknown>();
    const stops = [this.#parts.clock.alarm(SETTLE_MS, () => resolve(undefined)), this.onSettled(resolve)];
    this.#sendMarker();
    await promise;
    for (const stop of stops) stop();
  }

  /** Sends the acknowledgements that are due, and no further ones. */
  close(): void {
    this.#flush();
    this.lost();
    for (const stop of this.#earlier.values()) stop();
  }

  #hold(delivery: Delivery, id: number, isDuplicate: boolean): Message {
    const digest = crc32(delivery.payload, crc32(encoder.encode(`${id} ${delivery.topic}`)));
    const known = isDuplicate ? this.#remembered.get(digest) : undefined;
    const message = known ?? { holds: 0, isUnstored: false, afterMarker: 0 };
    message.afterMarker = Number.POSITIVE_INFINITY;
    if (known !== undefined) return known;
    if (this.#remembered.size >= REMEMBERED_MAX)
      this.#remembered.delete(this.#remembered.keys().next().value as number);
    this.#remembered.set(digest, message);
    const hold = (stored: Promise<void>): void => {
      message.holds += 1;
      stored.then(
        () => this.#stored(message),
        (error: unknown) => {
          if (isTardigradeError(error) && error.code === "LINK_DOWN") this.#hasRefused = true;
          else this.#stored(message);
        },
      );
    };
    const hasRoom = this.#unstoredCount < UNSTORED_MAX;
    this.#parts.deliver(hasRoom ? { ...delivery, hold, packet: { digest, isDuplicate } } : delivery);
    return message;
  }

  #stored(message: Message): void {
    message.holds -= 1;
    if (message.holds > 0) return;
    this.#stalled.delete(message);
    if (message.isUnstored) this.#unstoredCount -= 1;
    this.#flushSoon();
  }

  /** The broker will not repeat this message. */
  #release(message: Message): void {
    if (message.holds === 0 || message.isUnstored) return;
    message.isUnstored = true;
    this.#unstoredCount += 1;
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    queueMicrotask(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushDue = false;
    if (!this.#isConnected) return;
    const mayWait = this.#hasRefused || (this.#marker !== "overdue" && this.#stalled.size === 0);
    const first = this.#unacknowledged.findIndex(
      ({ message }) => mayWait && message !== undefined && message.holds > 0 && !message.isUnstored,
    );
    const due = this.#unacknowledged.splice(0, first < 0 ? this.#unacknowledged.length : first);
    for (const { message } of due) {
      if (message === undefined) continue;
      message.afterMarker = this.#markerCount;
      this.#release(message);
      this.#markSoon();
    }
    for (const topic of this.#expired) this.#parts.retain(topic, "");
    this.#expired.clear();
    const count = this.#unstoredCount;
    if (count !== this.#retainedCount) this.#parts.retain(this.#ownTopic, count === 0 ? "" : String(count));
    this.#retainedCount = count;
    for (const { id } of due) this.#parts.acknowledge(id);
  }

  get #ownTopic(): string {
    return `${this.#parts.topics.unstored}/${this.#run}`;
  }

  /** The broker sends each count again after each connection. */
  #heardCount(topic: string, text: string): void {
    if (topic === this.#ownTopic || this.#earlier.has(topic) || !/^\d{1,15}$/.test(text)) return;
    const expire = (): void => {
      this.#expired.add(topic);
      this.#flushSoon();
    };
    this.#earlier.set(topic, this.#parts.clock.alarm(LOST_KEPT_MS, expire, { background: true }));
    for (const listener of this.#onLost) listener(Number(text));
  }

  #markSoon(): void {
    if (this.#marker !== "none") return;
    this.#marker = "due";
    this.#after(MARKER.everyMs, () => this.#sendMarker());
  }

  #sendMarker(): void {
    this.#markerCount += 1;
    const number = this.#markerCount;
    if (this.#marker !== "overdue") this.#marker = "sent";
    this.#after(MARKER.overdueMs, () => this.#overdue());
    this.#parts.publish(this.#parts.topics.marker, `${number} ${this.#run}`, () => {
      if (number === this.#markerCount && !this.#isLate) this.#confirm();
    });
  }

  #overdue(): void {
    this.#marker = "overdue";
    for (const { message } of this.#unacknowledged) if (message?.holds) this.#stalled.add(message);
    this.#flush();
    // A broker drops the marker if its queue is full, or if its access list forbids the topic.
    this.#after(MARKER.lostMs - MARKER.overdueMs, () => {
      this.#isLate = false;
      this.#sendMarker();
    });
  }

  #heardMarker(text: string): void {
    if (text !== `${this.#markerCount} ${this.#run}`) return;
    this.#stopAlarm?.();
    this.#marker = "none";
    this.#isLate = false;
    this.#confirm();
    if (this.#remembered.size > 0) this.#markSoon();
  }

  /** The broker has got the last marker, and so every acknowledgement before it. */
  #confirm(): void {
    if (!this.#isConnected) return;
    for (const [digest, { afterMarker }] of this.#remembered)
      if (afterMarker < this.#markerCount) this.#remembered.delete(digest);
    const open = [...this.#remembered.keys()];
    for (const listener of this.#onSettled) listener(open);
  }

  #after(ms: number, call: () => void): void {
    this.#stopAlarm?.();
    this.#stopAlarm = this.#parts.clock.alarm(ms, call, { background: true });
  }
}
