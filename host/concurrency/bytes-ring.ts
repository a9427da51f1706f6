/**
 * Ring of messages of any length between one producer and one consumer, read and written where they lie;
 * assembly/lockfree/record-ring.ts has the algorithm.
 */

import { TardigradeError } from "../../protocols/error.ts";
import { ERRORS } from "../../protocols/table.ts";
import { wantedBytes } from "../core/wanted-bytes.ts";
import { Endpoints, type Side } from "./endpoints.ts";
import { SharedEvent } from "./event.ts";
import { ITEMS_EVENT, ROOM_EVENT } from "./shared-exports.ts";
import { type Handle, needed, Space, whole } from "./space.ts";

const HEADER_BYTES = 8;
const TOO_LONG = -ERRORS.ARGUMENT.number;

export interface BytesRingOptions {
  /**
   * The ring's size in bytes, a power of two from 64 to 2^30. A message can have at most half that size minus
   * 8 bytes.
   */
  readonly capacityBytes: number;
}

type Bytes = Uint8Array<SharedArrayBuffer>;

export class BytesRing {
  readonly capacityBytes: number;
  readonly handle: Handle<BytesRing>;
  readonly #space: Space;
  readonly #at: number;
  readonly #endpoints: Endpoints;

  private constructor(space: Space, at: number, options: BytesRingOptions) {
    this.#space = space;
    this.#at = at;
    this.capacityBytes = options.capacityBytes;
    this.handle = space.handle("bytes-ring", at, options);
    this.#endpoints = new Endpoints(space, at, [
      new SharedEvent(space, at + ITEMS_EVENT),
      new SharedEvent(space, at + ROOM_EVENT),
    ]);
  }

  /** @internal */
  static bytes(space: Pick<Space, "raw">, { capacityBytes }: BytesRingOptions): number {
    whole("A ring's capacityBytes", capacityBytes, { min: 64, max: 2 ** 30 });
    return needed(
      space.raw.recordsBytes(capacityBytes),
      `A ring's capacityBytes must be a power of two from 64 to 2^30, not ${capacityBytes}.`,
    );
  }

  /** @internal */
  static create(space: Space, { capacityBytes }: BytesRingOptions): BytesRing {
    const at = space.allocate(BytesRing.bytes(space, { capacityBytes }));
    space.raw.recordsInit(at, capacityBytes);
    return new BytesRing(space, at, { capacityBytes });
  }

  /** @internal */
  static open(handle: Handle<BytesRing>): BytesRing {
    return new BytesRing(Space.of(handle), handle.at, handle.detail as BytesRingOptions);
  }

  /** Makes this thread the producer. Throws ARGUMENT if another thread already is. */
  producer(): BytesProducer {
    this.#endpoints.take("producer");
    return new BytesProducer(this.#space, this.#at, this.#endpoints);
  }

  /** Makes this thread the consumer. Throws ARGUMENT if another thread already is. */
  consumer(): BytesConsumer {
    this.#endpoints.take("consumer");
    return new BytesConsumer(this.#space, this.#at, this.#endpoints);
  }

  /** The bytes in use, including headers. Another thread can change it at any moment. */
  get usedBytes(): number {
    return this.#space.raw.recordsUsed(this.#at) >>> 0;
  }

  /**
   * Releases an end whose thread has exited. The other side is notified, and another thread can take that
   * end.
   */
  abandon(side: Side): void {
    this.#endpoints.abandon(side);
  }
}

/** The writing end of a ring. Only one thread may use it. */
export class BytesProducer {
  readonly #space: Space;
  readonly #at: number;
  readonly #endpoints: Endpoints;
  readonly #room: SharedEvent;

  /** @internal */
  constructor(space: Space, at: number, endpoints: Endpoints) {
    this.#space = space;
    this.#at = at;
    this.#endpoints = endpoints;
    this.#room = new SharedEvent(space, at + ROOM_EVENT);
    // What the last producer reserved and did not publish.
    space.raw.recordsCancel(at);
  }

  /**
   * Reserves space for a message, which you then write and publish. Returns undefined if the ring is full.
   * You can reserve several messages and publish them together. Throws ARGUMENT if the message can never fit.
   */
  reserve(length: number): Bytes | undefined {
    whole("A message's length", length, { min: 0, max: 2 ** 30 });
    const record = this.#space.raw.recordsReserve(this.#at, length);
    if (record > 0) return this.#space.bytes.subarray(record, record + length);
    if (record !== TOO_LONG) return undefined;
    throw new TardigradeError(
      "ARGUMENT",
      `A message of ${length} bytes is longer than half of the ring. Raise capacityBytes, or split the message.`,
      {
        context: { component: "lockfree", length },
      },
    );
  }

  /** Makes all reserved messages visible to the consumer. */
  publish(): void {
    this.#space.raw.recordsPublish(this.#at);
  }

  /** Copies a message into the ring. Returns false if the ring is full. */
  tryPush(message: Uint8Array): boolean {
    wantedBytes("lockfree", "A message", message);
    const room = this.reserve(message.length);
    if (room === undefined) return false;
    room.set(message);
    this.publish();
    return true;
  }

  /**
   * Copies a message into the ring, and waits for space. Rejects with SHARED_CLOSED or SHARED_PEER_GONE if
   * the consumer has ended.
   */
  async push(message: Uint8Array): Promise<void> {
    const { raw } = this.#space;
    while (true) {
      if (this.#endpoints.isAway("consumer")) throw this.#endpoints.error("consumer");
      if (this.tryPush(message)) return;
      await this.#room.wait(
        () => raw.recordsFits(this.#at, message.length) !== 0 || this.#endpoints.isAway("consumer"),
      );
    }
  }

  /** Closes the producer's end. The consumer reads the remaining messages, and then ends. */
  close(): void {
    this.#endpoints.close("producer");
  }
  [Symbol.dispose](): void {
    this.close();
  }
}

/** The reading end of a ring. Only one thread may use it. */
export class BytesConsumer implements AsyncIterable<Bytes> {
  readonly #space: Space;
  readonly #at: number;
  readonly #endpoints: Endpoints;
  readonly #items: SharedEvent;

  /** @internal */
  constructor(space: Space, at: number, endpoints: Endpoints) {
    this.#space = space;
    this.#at = at;
    this.#endpoints = endpoints;
    this.#items = new SharedEvent(space, at + ITEMS_EVENT);
    // What the last consumer read and did not release comes once more.
    space.raw.recordsRewind(at);
  }

  /**
   * Returns a view of the next message, or undefined if there is none. The view is valid until `release`, and
   * you can read several messages before that.
   */
  next(): Bytes | undefined {
    const record = this.#space.raw.recordsNext(this.#at);
    if (record < 0) return undefined;
    const length = Atomics.load(this.#space.words, (record - HEADER_BYTES) >>> 2);
    return this.#space.bytes.subarray(record, record + length);
  }

  /** Frees the space of the messages that have been read. */
  release(): void {
    this.#space.raw.recordsRelease(this.#at);
  }

  /**
   * Waits for an unread message. Resolves to false if the producer has closed, and rejects with
   * SHARED_PEER_GONE if its thread has died.
   */
  async ready(): Promise<boolean> {
    while (!this.#hasItem()) {
      if (this.#endpoints.isAway("producer") && !this.#hasItem()) {
        if (this.#endpoints.isGone("producer")) throw this.#endpoints.error("producer");
        return false;
      }
      await this.#items.wait(() => this.#hasItem() || this.#endpoints.isAway("producer"));
    }
    return true;
  }

  #hasItem(): boolean {
    return this.#space.raw.recordsReady(this.#at) !== 0;
  }

  /**
   * Yields a view of each message, which is valid until the next one. It ends when the producer closes, and
   * throws SHARED_PEER_GONE if the producer's thread dies.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<Bytes, void, undefined> {
    while (await this.ready()) {
      const message = this.next();
      if (message === undefined) continue;
      try {
        yield message;
      } finally {
        this.release();
      }
    }
  }

  /** Closes the consumer's end, and notifies the producer. */
  close(): void {
    this.#endpoints.close("consumer");
  }
  [Symbol.dispose](): void {
    this.close();
  }
}
