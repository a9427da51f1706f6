/**
 * Bounded queue of records between many threads; assembly/lockfree/mpmc-queue.ts has the algorithm, and what
 * a thread that dies inside it holds up.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { ERRORS } from "../../protocols/table.ts";
import { Endpoints, type Side } from "./endpoints.ts";
import { SharedEvent } from "./event.ts";
import { AT, Cursors, layoutOf, type Schema, type View, type Write, write } from "./schema.ts";
import { ITEMS_EVENT, ROOM_EVENT } from "./shared-exports.ts";
import { countOf, type Handle, needed, Space, whole } from "./space.ts";

const VALUE = 8;
const ROW = 2 ** 32;
const STALLED_MS = 100;
const STALLED = -ERRORS.SHARED_STALLED.number;

export interface QueueOptions<S extends Schema> {
  readonly schema: S;
  /** The number of records, a power of two from 2 to 2^26. */
  readonly capacity: number;
}

export class Queue<S extends Schema> implements AsyncIterable<View<S>> {
  readonly capacity: number;
  readonly handle: Handle<Queue<S>>;
  readonly #raw: Space["raw"];
  readonly #at: number;
  readonly #cursors: Cursors<S>;
  readonly #endpoints: Endpoints;
  readonly #items: SharedEvent;
  readonly #room: SharedEvent;
  #isStalled = false;

  private constructor(space: Space, at: number, options: QueueOptions<S>) {
    this.#raw = space.raw;
    this.#at = at;
    this.capacity = options.capacity;
    this.handle = space.handle("queue", at, options);
    this.#cursors = new Cursors(layoutOf(options.schema), space.words.buffer);
    this.#items = new SharedEvent(space, at + ITEMS_EVENT);
    this.#room = new SharedEvent(space, at + ROOM_EVENT);
    this.#endpoints = new Endpoints(space, at, [this.#items, this.#room]);
  }

  /** @internal */
  static bytes<S extends Schema>(space: Pick<Space, "raw">, { schema, capacity }: QueueOptions<S>): number {
    whole("A queue's capacity", capacity, { min: 2, max: 2 ** 26 });
    return needed(
      space.raw.mpmcBytes(capacity, layoutOf(schema).stride),
      `A queue's capacity must be a power of two from 2 to 2^26 and fit in 2^31 bytes; ${capacity} does not.`,
    );
  }

  /** @internal */
  static create<S extends Schema>(space: Space, { schema, capacity }: QueueOptions<S>): Queue<S> {
    const at = space.allocate(Queue.bytes(space, { schema, capacity }));
    space.raw.mpmcInit(at, capacity, layoutOf(schema).stride);
    return new Queue(space, at, { schema, capacity });
  }

  /** @internal */
  static open<S extends Schema>(handle: Handle<Queue<S>>): Queue<S> {
    return new Queue(Space.of(handle), handle.at, handle.detail as QueueOptions<S>);
  }

  /**
   * Pushes a record. Returns false if the queue is full or closed, or if a consumer is still reading the next
   * slot.
   */
  tryPush(record: Write<S>): boolean {
    if (this.#endpoints.isAway("producer")) return false;
    const slot = this.#raw.mpmcClaim(this.#at);
    this.#isStalled = slot === STALLED;
    if (slot < 0) return false;
    const view = this.#cursors.take(slot + VALUE);
    try {
      write(view, record);
    } finally {
      this.#cursors.give(view);
      // Whatever was written: a slot that is claimed and not published would hold up everybody.
      this.#raw.mpmcPublish(this.#at, slot);
    }
    return true;
  }

  /**
   * Passes a view of the oldest record to `read`. Returns false if there is none, or if its producer is still
   * writing it.
   */
  tryShift(read: (record: View<S>) => void): boolean {
    const slot = this.#raw.mpmcTake(this.#at);
    this.#isStalled = slot === STALLED;
    if (slot < 0) return false;
    const view = this.#cursors.take(slot + VALUE);
    try {
      read(view);
    } finally {
      this.#cursors.give(view);
      this.#raw.mpmcRelease(this.#at, slot);
    }
    return true;
  }

  /**
   * Writes up to `count` consecutive records, and returns how many. That is 0 if the queue is full or a
   * consumer is still reading the next slot. If `fill` throws, the partly written record and the unwritten
   * ones after it are still published.
   */
  pushBatch(count: number, fill: (record: View<S>, index: number) => void): number {
    if (this.#endpoints.isAway("producer")) return 0;
    const [position, won] = row(this.#raw.mpmcClaimRowNumber(this.#at, countOf(count)));
    if (won === 0) return 0;
    const view = this.#cursors.take(0);
    try {
      for (let index = 0; index < won; index += 1) {
        view[AT] = this.#raw.mpmcSlotAt(this.#at, position + index) + VALUE;
        fill(view, index);
      }
    } finally {
      this.#cursors.give(view);
      this.#raw.mpmcPublishRow(this.#at, position, won);
    }
    return won;
  }

  /**
   * Reads up to `count` records in place, and returns how many. If `read` throws, the rest of the batch is
   * lost.
   */
  shiftBatch(count: number, read: (record: View<S>, index: number) => void): number {
    const [position, won] = row(this.#raw.mpmcTakeRowNumber(this.#at, countOf(count)));
    if (won === 0) return 0;
    const view = this.#cursors.take(0);
    try {
      for (let index = 0; index < won; index += 1) {
        view[AT] = this.#raw.mpmcSlotAt(this.#at, position + index) + VALUE;
        read(view, index);
      }
    } finally {
      this.#cursors.give(view);
      this.#raw.mpmcReleaseRow(this.#at, position, won);
    }
    return won;
  }

  /**
   * Whether this thread's last attempt failed because another thread is in the middle of an operation. If
   * that persists, check whether that thread is still running.
   */
  get isStalled(): boolean {
    return this.#isStalled;
  }

  /** Pushes a record, and waits for space. Rejects with SHARED_CLOSED if the queue is closed. */
  async push(record: Write<S>): Promise<void> {
    while (true) {
      if (this.#endpoints.isAway("producer")) throw this.#endpoints.error("producer");
      if (this.tryPush(record)) return;
      await this.#room.wait(
        () => this.#raw.mpmcCanClaim(this.#at) !== 0 || this.#endpoints.isAway("producer"),
      );
    }
  }

  /**
   * Waits for a record. Resolves to false if the queue is closed and empty. Rejects with SHARED_STALLED if it
   * is closed and a stalled thread blocks the remaining records.
   */
  async shift(read: (record: View<S>) => void): Promise<boolean> {
    while (!this.tryShift(read)) {
      if (this.#isOver()) return false;
      if (!(await this.#items.wait(this.#news(), this.#patienceMs()))) throw stalled();
    }
    return true;
  }

  /**
   * Blocks the thread until there is a record. Returns false after `timeoutMs`, or if the queue is closed and
   * empty. Throws SHARED_STALLED like `shift`.
   */
  shiftSync(read: (record: View<S>) => void, timeoutMs = Number.POSITIVE_INFINITY): boolean {
    while (!this.tryShift(read)) {
      if (this.#isOver()) return false;
      const patienceMs = this.#patienceMs() ?? Number.POSITIVE_INFINITY;
      if (this.#items.waitSync(this.#news(), Math.min(patienceMs, timeoutMs))) continue;
      if (patienceMs <= timeoutMs) throw stalled();
      return false;
    }
    return true;
  }

  /**
   * Yields a view of each record, which is valid until the next one. It ends when the queue is closed and
   * empty, and throws SHARED_STALLED like `shift`.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<View<S>, void, undefined> {
    while (true) {
      const slot = this.#raw.mpmcTake(this.#at);
      if (slot >= 0) {
        const view = this.#cursors.take(slot + VALUE);
        try {
          yield view;
        } finally {
          this.#cursors.give(view);
          this.#raw.mpmcRelease(this.#at, slot);
        }
      } else if (this.#isOver()) return;
      else if (!(await this.#items.wait(this.#news(), this.#patienceMs()))) throw stalled();
    }
  }

  /** When to look again: also when the queue is closed meanwhile. */
  #news(): () => boolean {
    const wasClosed = this.#endpoints.isAway("producer");
    return () =>
      this.#raw.mpmcCanTake(this.#at) !== 0 ||
      (this.#endpoints.isAway("producer") && (!wasClosed || this.count === 0));
  }

  #isOver(): boolean {
    return this.#endpoints.isAway("producer") && this.count === 0;
  }

  /**
   * What is left in a closed queue comes within moments, or never: its producer died in the middle.
   */
  #patienceMs(): number | undefined {
    return this.#endpoints.isAway("producer") ? STALLED_MS : undefined;
  }

  /**
   * The number of records, including those being written or read. Another thread can change it at any moment.
   */
  get count(): number {
    return this.#raw.mpmcCount(this.#at) >>> 0;
  }

  /**
   * Closes the queue for all threads. Nothing more can be pushed, but the remaining records can be read. Let
   * the producers finish first, because consumers can miss a record that is pushed during the close.
   */
  close(): void {
    this.#endpoints.close("producer");
  }
  /** Closes the queue, whichever thread has exited. */
  abandon(_side: Side): void {
    this.close();
  }
  [Symbol.dispose](): void {
    this.close();
  }
}

function stalled(): TardigradeError {
  return new TardigradeError(
    "SHARED_STALLED",
    "The queue was closed while a thread had not finished writing the next record, and that thread has stalled. The records after it are lost.",
    { context: { component: "lockfree" } },
  );
}

/** A position, and how many from there. */
function row(won: number): readonly [number, number] {
  return [won % ROW, Math.floor(won / ROW)];
}
