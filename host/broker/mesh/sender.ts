/**
 * The way to one other broker. Messages of QoS 1 and 2 stay in memory until it acknowledges them, and are
 * sent again on the next connection; others go only while there is a connection with room. Retained messages
 * need no queue: a topic is marked, and what it holds when there is room is sent.
 */
import { ignoring, NETWORK_FAILURES, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { ByteStream, Clock, Logger, Meter } from "../../io/seams.ts";
import type { Envelope, Frame } from "./frames.ts";
import type { RetainedSync } from "./retained-sync.ts";
import { Wire } from "./wire.ts";

/** Beyond any of the three the oldest message is dropped and counted. */
export const QUEUE_MESSAGES_MAX = 10_000;
export const QUEUE_BYTES_MAX = 16 * 2 ** 20;
export const QUEUE_MS = 60_000;
/** Publishers wait so long for a silent node: longer than its connection lasts, shorter than its lease. */
export const AWAY_TICKS = 12;
/** What can wait is written below the first, what cannot below the second. */
const PUMP_BYTES = 256 * 1024;
const UNQUEUED_BYTES_MAX = 4 * 2 ** 20;

export interface SenderOptions {
  readonly node: string;
  readonly connect: () => Promise<ByteStream>;
  /** The first frames of each connection. */
  readonly greeting: () => Iterable<Frame>;
  readonly onAway: () => void;
  readonly retained: RetainedSync;
  readonly clock: Clock;
  readonly meter: Meter;
  readonly logger: Logger;
}

interface Queued {
  envelope: Envelope;
  readonly publishedMs: number;
  readonly settle: () => void;
}

export class Sender {
  /** The other side has answered on this connection. */
  isUp = false;
  readonly #options: SenderOptions;
  readonly #queue = new Map<number, Queued>();
  readonly #marked = new Set<string>();
  #offers: Iterator<Frame, undefined> | undefined;
  #wire: Wire | undefined;
  #queueBytes = 0;
  #lastSequence = 0;
  #sentSequence = 0;
  #silentTicks = 0;
  #isDialing = false;
  #isClosed = false;

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  get isAway(): boolean {
    return this.#silentTicks >= AWAY_TICKS;
  }

  /** For what the next greeting says anyway. */
  tell(frame: Frame): void {
    this.#wire?.send(frame);
  }

  sendOnce(envelope: Envelope): void {
    if (this.#wire === undefined) return;
    if (this.#wire.waitingBytes < UNQUEUED_BYTES_MAX) return this.#wire.send(["publish", 0, 0, envelope]);
    this.#dropped(envelope);
  }

  /** Resolves when the node has it on its disk, or is away. */
  enqueue(envelope: Envelope): Promise<void> {
    const { promise, resolve: settle } = Promise.withResolvers<void>();
    const queued = { envelope, publishedMs: this.#options.clock.monotonicMs(), settle };
    if (this.isAway) stopWaiting(queued);
    this.#lastSequence += 1;
    this.#queue.set(this.#lastSequence, queued);
    this.#queueBytes += bytesOf(envelope);
    this.#dropWhile(() => this.#queue.size > QUEUE_MESSAGES_MAX || this.#queueBytes > QUEUE_BYTES_MAX);
    this.#pump();
    return promise;
  }

  mark(topic: string): void {
    // The next comparison finds what is left out here.
    if (this.#wire === undefined || this.#marked.size > this.#options.retained.count) return;
    this.#marked.add(topic);
    this.#pump();
  }

  compareRetained(): void {
    this.#offers = this.#options.retained.offers();
    this.#pump();
  }

  tick(): void {
    const { clock, logger, node, onAway } = this.#options;
    this.#wire?.tick();
    this.#silentTicks += 1;
    if (this.#silentTicks === AWAY_TICKS) {
      logger.warn(
        "the broker of another node does not answer; that node is down or unreachable, or its mqtt.mode is not embedded",
        {
          node,
        },
      );
      for (const queued of this.#queue.values()) stopWaiting(queued);
      onAway();
    }
    const nowMs = clock.monotonicMs();
    this.#dropWhile(({ publishedMs }) => nowMs - publishedMs > QUEUE_MS);
    if (this.#wire === undefined && !this.#isDialing) void this.#dial();
  }

  close(): void {
    this.#isClosed = true;
    this.#wire?.close();
    for (const sequence of this.#queue.keys()) this.#settle(sequence);
  }

  async #dial(): Promise<void> {
    this.#isDialing = true;
    const stream = await this.#options.connect().catch(ignoring(OUTAGES, NETWORK_FAILURES));
    this.#isDialing = false;
    if (stream === undefined || this.#isClosed) return stream?.close();
    this.#wire = new Wire(stream, {
      onFrame: (frame) => this.#answered(frame),
      onRoom: () => this.#pump(),
      onClose: () => {
        this.#wire = undefined;
        this.isUp = false;
        this.#marked.clear();
      },
    });
    for (const frame of this.#options.greeting()) this.tell(frame);
    const [oldest = this.#lastSequence + 1] = this.#queue.keys();
    this.#sentSequence = oldest - 1;
    this.compareRetained();
  }

  #answered(frame: Frame): void {
    const { logger, node } = this.#options;
    this.#silentTicks = 0;
    if (frame[0] === "ack") this.#settle(frame[1]);
    if (frame[0] === "want") for (const topic of frame[1]) this.mark(topic);
    if (this.isUp) return;
    this.isUp = true;
    logger.info("the broker is now linked to the broker of another node", { node });
    this.#pump();
  }

  #pump(): void {
    while (this.isUp && this.#wire !== undefined && this.#wire.waitingBytes < PUMP_BYTES) {
      const frame = this.#next();
      if (frame === undefined) return;
      this.#wire.send(frame);
    }
  }

  /** The queue first: a newer retained message would make the receiver pass over those in it. */
  #next(): Frame | undefined {
    const { clock, retained } = this.#options;
    while (this.#sentSequence < this.#lastSequence) {
      this.#sentSequence += 1;
      const queued = this.#queue.get(this.#sentSequence);
      if (queued === undefined) continue;
      const ageMs = clock.monotonicMs() - queued.publishedMs;
      return ["publish", this.#sentSequence, ageMs, queued.envelope];
    }
    for (const topic of this.#marked) {
      this.#marked.delete(topic);
      const frame = retained.frameOf(topic);
      if (frame !== undefined) return frame;
    }
    return this.#offers?.next().value;
  }

  #settle(sequence: number): void {
    const queued = this.#queue.get(sequence);
    if (queued === undefined) return;
    this.#queue.delete(sequence);
    this.#queueBytes -= bytesOf(queued.envelope);
    queued.settle();
  }

  #dropWhile(isOver: (oldest: Queued) => boolean): void {
    for (const [sequence, queued] of this.#queue) {
      if (!isOver(queued)) return;
      this.#settle(sequence);
      this.#dropped(queued.envelope);
    }
  }

  #dropped({ packet, stamp }: Envelope): void {
    this.#options.meter.count("tardigrade_broker_link_dropped_total");
    if (stamp !== undefined) this.mark(packet.topic);
  }
}

/** Its clients still get the message. Its gateway must not: another may have acted on it by then. */
function stopWaiting(queued: Queued): void {
  queued.envelope = { ...queued.envelope, isForGateway: false };
  queued.settle();
}

export function bytesOf({ packet }: Envelope): number {
  return packet.topic.length + packet.payload.length + (packet.properties?.length ?? 0);
}
