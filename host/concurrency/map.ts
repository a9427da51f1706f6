/**
 * Map from whole numbers to 32-bit values between many threads; assembly/lockfree/hash-map.ts has the
 * algorithm and its bounds.
 */
import { TardigradeError } from "../../protocols/error.ts";
import { ERRORS } from "../../protocols/table.ts";
import { type Handle, needed, Space, whole } from "./space.ts";

const LOG2_MIN = 2;
const FULL = -ERRORS.SHARED_FULL.number;

export interface MapOptions {
  /**
   * How many different keys the map will ever see, including deleted ones. It is rounded up to a power of two
   * from 4 to 2^24. The map allocates 32 bytes for each at once.
   */
  readonly capacity: number;
  /**
   * The initial number of slots (default 64, at most the capacity). A small start keeps a small map in the
   * CPU's cache.
   */
  readonly initial?: number;
}

export class SharedMap {
  readonly capacity: number;
  readonly handle: Handle<SharedMap>;
  readonly #raw: Space["raw"];
  readonly #at: number;

  private constructor(space: Space, at: number, options: MapOptions) {
    this.#raw = space.raw;
    this.#at = at;
    this.capacity = 2 ** log2(options.capacity);
    this.handle = space.handle("map", at, options);
  }

  /** @internal */
  static bytes(space: Pick<Space, "raw">, options: MapOptions): number {
    const [first, last] = tables(options);
    return needed(
      space.raw.mapBytes(first, last),
      `A map's capacity must be 1 to 2^24 keys, and initial must not exceed it. They are ${options.capacity} and ${options.initial ?? 64}.`,
    );
  }

  /** @internal */
  static create(space: Space, options: MapOptions): SharedMap {
    const at = space.allocate(SharedMap.bytes(space, options));
    const [first, last] = tables(options);
    space.raw.mapInit(at, first, last);
    return new SharedMap(space, at, options);
  }

  /** @internal */
  static open(handle: Handle<SharedMap>): SharedMap {
    return new SharedMap(Space.of(handle), handle.at, handle.detail as MapOptions);
  }

  /** Returns a key's value. Keys are whole numbers from 0 to 2^53 - 2, and values from 0 to 2^32 - 1. */
  get(key: number): number | undefined {
    const value = this.#raw.mapGetNumber(this.#at, checked(key));
    return value < 0 ? undefined : value;
  }

  /** Sets a key's value. Throws SHARED_FULL if the map has already seen `capacity` different keys. */
  set(key: number, value: number): void {
    this.#room(this.#raw.mapSetNumber(this.#at, checked(key), word(value)));
  }

  /** Sets a key only if it has no value, and otherwise returns false. Throws SHARED_FULL. */
  add(key: number, value: number): boolean {
    return this.#room(this.#raw.mapAddNumber(this.#at, checked(key), word(value))) === 1;
  }

  /** Sets a key only if its value is `expected`. Returns false if it has another value or none. */
  compareAndSet(key: number, expected: number, value: number): boolean {
    return this.#raw.mapCompareAndSetNumber(this.#at, checked(key), word(expected), word(value)) === 1;
  }

  /** Deletes a key. Returns its previous value, or undefined. */
  delete(key: number): number | undefined {
    const value = this.#raw.mapDeleteNumber(this.#at, checked(key));
    return value < 0 ? undefined : value;
  }

  /** The number of keys that have a value. */
  get size(): number {
    return this.#raw.mapCount(this.#at) >>> 0;
  }

  /**
   * Yields the keys in no particular order. A key that is set or deleted meanwhile may or may not appear.
   * Every other key appears, possibly more than once if the map grows meanwhile.
   */
  *keys(): Generator<number, void, undefined> {
    const raw = this.#raw;
    let table = raw.mapTable(this.#at);
    for (let next = raw.mapNext(this.#at, table, 0); next !== 0;) {
      if (next < 0) {
        table += 1;
        next = raw.mapNext(this.#at, table, 0);
        continue;
      }
      yield raw.mapKeyNumber(this.#at, table, next - 1);
      next = raw.mapNext(this.#at, table, next);
      if (next === 0 && raw.mapTable(this.#at) !== table) next = -1;
    }
  }

  #room(status: number): number {
    if (status !== FULL) return status;
    throw new TardigradeError(
      "SHARED_FULL",
      `The map is full: it has seen ${this.capacity} different keys. Raise its capacity.`,
      { context: { component: "lockfree", capacity: this.capacity } },
    );
  }
}

function log2(count: number): number {
  return Math.max(LOG2_MIN, Math.ceil(Math.log2(count)));
}

function tables({ capacity, initial }: MapOptions): readonly [number, number] {
  whole("A map's capacity", capacity, { min: 1, max: 2 ** 24 });
  if (initial !== undefined) whole("A map's initial size", initial, { min: 1, max: 2 ** 24 });
  const last = log2(capacity);
  return [initial === undefined ? Math.min(6, last) : log2(initial), last];
}

function word(value: number): number {
  return whole("A value", value, { min: 0, max: 2 ** 32 - 1 });
}

function checked(key: number): number {
  if (Number.isInteger(key) && key >= 0 && key < Number.MAX_SAFE_INTEGER) return key;
  throw new TardigradeError("ARGUMENT", `A key must be a whole number from 0 to 2^53 - 2, not ${key}.`, {
    context: { component: "lockfree" },
  });
}
