/** Work-stealing deque of numbers; assembly/lockfree/deque.ts has the algorithm. */
import { TardigradeError } from "../../protocols/error.ts";
import { Endpoints, type Side } from "./endpoints.ts";
import { SharedEvent } from "./event.ts";
import { ITEMS_EVENT } from "./shared-exports.ts";
import { type Handle, needed, Space, whole } from "./space.ts";

export interface DequeOptions {
  /** How many numbers the deque holds, a power of two up to 2^26. */
  readonly capacity: number;
}

export class Deque {
  readonly capacity: number;
  readonly handle: Handle<Deque>;
  readonly #raw: Space["raw"];
  readonly #at: number;
  readonly #endpoints: Endpoints;
  readonly #items: SharedEvent;

  private constructor(space: Space, at: number, options: DequeOptions) {
    this.#raw = space.raw;
    this.#at = at;
    this.capacity = options.capacity;
    this.handle = space.handle("deque", at, options);
    this.#items = new SharedEvent(space, at + ITEMS_EVENT);
    this.#endpoints = new Endpoints(space, at, [this.#items]);
  }

  /** @internal */
  static bytes(space: Pick<Space, "raw">, { capacity }: DequeOptions): number {
    whole("A deque's capacity", capacity, { min: 1, max: 2 ** 26 });
    return needed(
      space.raw.dequeBytes(capacity),
      `A deque's capacity must be a power of two up to 2^26, not ${capacity}.`,
    );
  }

  /** @internal */
  static create(space: Space, { capacity }: DequeOptions): Deque {
    const at = space.allocate(Deque.bytes(space, { capacity }));
    space.raw.dequeInit(at, capacity);
    return new Deque(space, at, { capacity });
  }

  /** @internal */
  static open(handle: Handle<Deque>): Deque {
    return new Deque(Space.of(handle), handle.at, handle.detail as DequeOptions);
  }

  /** Makes this thread the owner, which pushes and takes. Throws ARGUMENT if another thread already is. */
  owner(): DequeOwner {
    this.#endpoints.take("producer");
    this.#raw.dequeRecover(this.#at);
    const close = (): void => this.#endpoints.close("producer");
    return {
      tryPush: (value) => this.#raw.dequePush(this.#at, word(value)) === 0,
      take: () => numberOf(this.#raw.dequeTakeNumber(this.#at)),
      close,
      [Symbol.dispose]: close,
    };
  }

  /** Removes and returns the oldest number, or undefined if there is none. Any thread may call it. */
  steal(): number | undefined {
    return numberOf(this.#raw.dequeStealNumber(this.#at));
  }

  /**
   * Blocks the thread until it can steal a number. Returns undefined after `timeoutMs`, or if the owner has
   * closed or died.
   */
  stealSync(timeoutMs?: number): number | undefined {
    while (true) {
      const value = this.steal();
      if (value !== undefined || this.#endpoints.isAway("producer")) return value;
      if (!this.#items.waitSync(() => this.count > 0 || this.#endpoints.isAway("producer"), timeoutMs))
        return undefined;
    }
  }

  /** How many numbers the deque holds now. Another thread can change that at any moment. */
  get count(): number {
    return this.#raw.dequeCount(this.#at) >>> 0;
  }

  /**
   * Releases the ownership after the owner's thread has exited. Others can steal what is left, and another
   * thread can become the owner.
   */
  abandon(_side: Side): void {
    this.#endpoints.abandon("producer");
  }
}

/** The owner's end of a deque, which only one thread may use. It holds whole numbers from 0 to 2^32 - 1. */
export interface DequeOwner extends Disposable {
  /** Pushes a number. Returns false if the deque is full. */
  tryPush(value: number): boolean;
  /** Removes and returns the newest number, or undefined if there is none. */
  take(): number | undefined;
  close(): void;
}

function numberOf(value: number): number | undefined {
  return value < 0 ? undefined : value;
}

function word(value: number): number {
  if (value >>> 0 === value) return value;
  throw new TardigradeError("ARGUMENT", `A deque holds whole numbers from 0 to 2^32 - 1, not ${value}.`, {
    context: { component: "lockfree" },
  });
}
