/**
 * Ring of records between one producer and one consumer; assembly/lockfree/spsc-ring.ts has the algorithm.
 */
import { Endpoints, type Side } from "./endpoints.ts";
import { SharedEvent } from "./event.ts";
import {
  AT,
  type Cursor,
  type Layout,
  layoutOf,
  type Schema,
  type View,
  type Write,
  write,
} from "./schema.ts";
import { ITEMS_EVENT, ROOM_EVENT } from "./shared-exports.ts";
import { countOf, type Handle, needed, Space, whole } from "./space.ts";

export interface RingOptions<S extends Schema> {
  readonly schema: S;
  /** The number of records, a power of two up to 2^30. */
  readonly capacity: number;
}

/** A ring that each thread opens. One thread then takes the producer's end, and one the consumer's. */
export class Ring<S extends Schema> {
  readonly capacity: number;
  readonly handle: Handle<Ring<S>>;
  readonly #space: Space;
  readonly #at: number;
  readonly #layout: Layout<S>;
  readonly #endpoints: Endpoints;

  private constructor(space: Space, at: number, detail: RingOptions<S>) {
    this.#space = space;
    this.#at = at;
    this.capacity = detail.capacity;
    this.#layout = layoutOf(detail.schema);
    this.handle = space.handle("ring", at, detail);
    this.#endpoints = new Endpoints(space, at, [
      new SharedEvent(space, at + ITEMS_EVENT),
      new SharedEvent(space, at + ROOM_EVENT),
    ]);
  }

  /** @internal */
  static bytes<S extends Schema>(module: Pick<Space, "raw">, { schema, capacity }: RingOptions<S>): number {
    const { stride } = layoutOf(schema);
    whole("A ring's capacity", capacity, { min: 1, max: 2 ** 30 });
    return needed(
      module.raw.spscBytes(capacity, stride),
      `A ring's capacity must be a power of two up to 2^30 and fit in 2^31 bytes; ${capacity} does not.`,
    );
  }

  /** @internal */
  static create<S extends Schema>(space: Space, { schema, capacity }: RingOptions<S>): Ring<S> {
    const at = space.allocate(Ring.bytes(space, { schema, capacity }));
    space.raw.spscInit(at, capacity, layoutOf(schema).stride);
    return new Ring(space, at, { schema, capacity });
  }

  /** @internal */
  static open<S extends Schema>(handle: Handle<Ring<S>>): Ring<S> {
    return new Ring(Space.of(handle), handle.at, handle.detail as RingOptions<S>);
  }

  /** Makes this thread the producer. Throws ARGUMENT if another thread already is. */
  producer(): RingProducer<S> {
    this.#endpoints.take("producer");
    return new RingProducer(this.#space, this.#at, this.#layout, this.#endpoints);
  }

  /** Makes this thread the consumer. Throws ARGUMENT if another thread already is. */
  consumer(): RingConsumer<S> {
    this.#endpoints.take("consumer");
    return new RingConsumer(this.#space, this.#at, this.#layout, this.#endpoints);
  }

  /** The number of records in the ring. Another thread can change it at any moment. */
  get count(): number {
    return this.#space.raw.spscCount(this.#at) >>> 0;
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
export class RingProducer<S extends Schema> {
  readonly #raw: Space["raw"];
  readonly #at: number;
  readonly #view: Cursor<S>;
  readonly #endpoints: Endpoints;
  readonly #stride: number;
  readonly #room: SharedEvent;
  readonly #hasRoom: () => boolean;

  /** @internal */
  constructor(space: Space, at: number, layout: Layout<S>, endpoints: Endpoints) {
    this.#raw = space.raw;
    this.#at = at;
    this.#view = layout.view(space.words.buffer);
    this.#endpoints = endpoints;
    this.#stride = layout.stride;
    this.#room = new SharedEvent(space, at + ROOM_EVENT);
    this.#hasRoom = () => this.#raw.spscReserve(at, 1) !== 0 || endpoints.isAway("consumer");
  }

  /**
   * Writes a record: an object is copied, and a function gets a view to fill. Returns false if the ring is
   * full. Unlike `push`, it does not check that the consumer is still there.
   */
  tryPush(record: Write<S>): boolean {
    if (this.#raw.spscReserve(this.#at, 1) === 0) return false;
    this.#view[AT] = this.#raw.spscWriteAt(this.#at, 0);
    write(this.#view, record);
    this.#raw.spscPublish(this.#at, 1);
    return true;
  }

  /**
   * Writes a record, and waits for space. Rejects with SHARED_CLOSED or SHARED_PEER_GONE if the consumer has
   * ended.
   */
  async push(record: Write<S>): Promise<void> {
    while (true) {
      if (this.#endpoints.isAway("consumer")) throw this.#endpoints.error("consumer");
      if (this.tryPush(record)) return;
      await this.#room.wait(this.#hasRoom);
    }
  }

  /**
   * Writes a record, and blocks the thread until there is space. Returns false after `timeoutMs`. Throws the
   * same errors as `push`.
   */
  pushSync(record: Write<S>, timeoutMs?: number): boolean {
    while (true) {
      if (this.#endpoints.isAway("consumer")) throw this.#endpoints.error("consumer");
      if (this.tryPush(record)) return true;
      if (!this.#room.waitSync(this.#hasRoom, timeoutMs)) return false;
    }
  }

  /** Blocks the thread until there is space or the consumer has ended. Returns false after `timeoutMs`. */
  waitSync(timeoutMs?: number): boolean {
    return this.#room.waitSync(this.#hasRoom, timeoutMs);
  }

  /** Writes up to `count` records, as many as fit, and publishes them together. Returns how many. */
  pushBatch(count: number, fill: (record: View<S>, index: number) => void): number {
    const room = this.#raw.spscReserve(this.#at, countOf(count)) >>> 0;
    const view = this.#view;
    const first = this.#raw.spscWriteAt(this.#at, 0);
    // Slots lie in a row unless the batch passes the ring's end.
    const isRow = this.#raw.spscWriteAt(this.#at, room - 1) >= first;
    for (let index = 0; index < room; index += 1) {
      view[AT] = isRow ? first + index * this.#stride : this.#raw.spscWriteAt(this.#at, index);
      fill(view, index);
    }
    if (room > 0) this.#raw.spscPublish(this.#at, room);
    return room;
  }

  /** Closes the producer's end. The consumer reads the remaining records, and then ends. */
  close(): void {
    this.#endpoints.close("producer");
  }
  [Symbol.dispose](): void {
    this.close();
  }
}

/** The reading end of a ring. Only one thread may use it. */
export class RingConsumer<S extends Schema> implements AsyncIterable<View<S>> {
  readonly #raw: Space["raw"];
  readonly #at: number;
  readonly #view: Cursor<S>;
  readonly #endpoints: Endpoints;
  readonly #stride: number;
  readonly #items: SharedEvent;
  readonly #hasItems: () => boolean;

  /** @internal */
  constructor(space: Space, at: number, layout: Layout<S>, endpoints: Endpoints) {
    this.#raw = space.raw;
    this.#at = at;
    this.#view = layout.view(space.words.buffer);
    this.#endpoints = endpoints;
    this.#stride = layout.stride;
    this.#items = new SharedEvent(space, at + ITEMS_EVENT);
    this.#hasItems = () => this.#raw.spscReady(at, 1) !== 0 || endpoints.isAway("producer");
  }

  /**
   * Reads up to `count` records in place, frees them, and returns how many. A view is valid only inside
   * `read`.
   */
  shiftBatch(count: number, read: (record: View<S>, index: number) => void): number {
    const ready = this.#raw.spscReady(this.#at, countOf(count)) >>> 0;
    const view = this.#view;
    const first = this.#raw.spscReadAt(this.#at, 0);
    const isRow = this.#raw.spscReadAt(this.#at, ready - 1) >= first;
    for (let index = 0; index < ready; index += 1) {
      view[AT] = isRow ? first + index * this.#stride : this.#raw.spscReadAt(this.#at, index);
      read(view, index);
    }
    if (ready > 0) this.#raw.spscRelease(this.#at, ready);
    return ready;
  }

  /** Reads one record without waiting. Returns false if there is none. */
  tryShift(read: (record: View<S>) => void): boolean {
    if (this.#raw.spscReady(this.#at, 1) === 0) return false;
    this.#view[AT] = this.#raw.spscReadAt(this.#at, 0);
    read(this.#view);
    this.#raw.spscRelease(this.#at, 1);
    return true;
  }

  /**
   * Blocks the thread until there is a record. Returns false after `timeoutMs`, or if the producer has
   * closed. Throws SHARED_PEER_GONE.
   */
  shiftSync(read: (record: View<S>) => void, timeoutMs?: number): boolean {
    while (!this.tryShift(read)) {
      if (this.#isOver()) return false;
      if (!this.#items.waitSync(this.#hasItems, timeoutMs)) return false;
    }
    return true;
  }

  /** Blocks the thread until there is a record or the producer has ended. Returns false after `timeoutMs`. */
  waitSync(timeoutMs?: number): boolean {
    return this.#items.waitSync(this.#hasItems, timeoutMs);
  }

  /**
   * Waits for a record. Resolves to false if the producer has closed, and rejects with SHARED_PEER_GONE if
   * its thread has died.
   */
  async ready(): Promise<boolean> {
    while (this.#raw.spscReady(this.#at, 1) === 0) {
      if (this.#isOver()) return false;
      await this.#items.wait(this.#hasItems);
    }
    return true;
  }

  /**
   * Yields a view of each record, which is valid until the next one. It ends when the producer closes, and
   * throws SHARED_PEER_GONE if the producer's thread dies.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<View<S>, void, undefined> {
    while (await this.ready()) {
      this.#view[AT] = this.#raw.spscReadAt(this.#at, 0);
      try {
        yield this.#view;
      } finally {
        this.#raw.spscRelease(this.#at, 1);
      }
    }
  }

  /** True when the producer is away and all it published was read. */
  #isOver(): boolean {
    if (!this.#endpoints.isAway("producer")) return false;
    // It may have published between the look at the ring and the look at its flag.
    if (this.#raw.spscReady(this.#at, 1) !== 0) return false;
    if (this.#endpoints.isGone("producer")) throw this.#endpoints.error("producer");
    return true;
  }

  /** Closes the consumer's end, and notifies the producer. */
  close(): void {
    this.#endpoints.close("consumer");
  }
  [Symbol.dispose](): void {
    this.close();
  }
}
