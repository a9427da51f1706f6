/**
 * Changes kept in memory over a store that does not have them yet: reads see both as one, and a transaction
 * that throws leaves nothing. What is deleted here hides what is below.
 */
import { compareKeys, OrderedMap } from "./ordered-map.ts";
import { applyChanges, type Change, type StateReader, type StateTransaction } from "./state-store.ts";

/** What is kept for a key that was deleted: known by identity. */
const DELETED = new Uint8Array(0);

type Row = readonly [key: string, value: Uint8Array];

export class Overlay implements StateReader {
  /** What the changes stand over. */
  below: StateReader;
  #changes = new OrderedMap<Uint8Array>();
  #bytes = 0;
  #inTransaction = false;

  constructor(below: StateReader) {
    this.below = below;
  }

  /** Changed keys. */
  get size(): number {
    return this.#changes.size;
  }

  /** Bytes of all keys and values. */
  get bytes(): number {
    return this.#bytes;
  }

  get(key: string): Uint8Array | undefined {
    const change = this.#changes.get(key);
    if (change === undefined) return this.below.get(key);
    return change === DELETED ? undefined : change.slice();
  }

  range(options: Parameters<StateReader["range"]>[0]): Iterable<Row> {
    if (this.#changes.size === 0) return this.below.range(options);
    const { limit = Number.POSITIVE_INFINITY, reverse = false } = options;
    const entries: Row[] = [];
    let { from, to } = options;
    while (entries.length < limit && compareKeys(from, to) < 0) {
      const span = { ...options, from, to, limit: limit - entries.length, reverse };
      const below = [...this.below.range(span)];
      const changes = this.#changes.range(span);
      // What comes behind the last of a list that was cut is not known yet.
      const ends = [below, changes].flatMap((list) =>
        list.length < span.limit ? [] : (list.at(-1)?.[0] ?? []),
      );
      merge({ below, changes, reverse, ends }, (entry) => {
        if (entries.length < limit) entries.push(entry);
      });
      if (ends.length === 0) break;
      const end = ends.reduce((one, other) => (compareKeys(one, other) > 0 === reverse ? one : other));
      if (reverse) to = end;
      else from = `${end}\0`;
    }
    return entries;
  }

  /** Runs `work` over both layers; its changes stay here, or none when it throws. */
  transact<Result>(work: (transaction: StateTransaction) => Result): Result {
    if (this.#inTransaction) throw new Error("a transaction is already running");
    const undo: [key: string, before: Uint8Array | undefined][] = [];
    const bytes = this.#bytes;
    const change = (key: string, value: Uint8Array): void => {
      if (key === "") throw new RangeError("a key must not be empty");
      undo.push([key, this.#changes.get(key)]);
      this.#change(key, value);
    };
    this.#inTransaction = true;
    try {
      return work({
        get: (key) => this.get(key),
        range: (options) => this.range(options),
        put: (key, value) => change(key, value.slice()),
        adopt: change,
        delete: (key) => change(key, DELETED),
      });
    } catch (error) {
      for (const [key, before] of undo.reverse()) {
        if (before === undefined) this.#changes.delete(key);
        else this.#changes.set(key, before);
      }
      this.#bytes = bytes;
      throw error;
    } finally {
      this.#inTransaction = false;
    }
  }

  /** Every change in the order of keys; undefined where one was deleted. */
  forEach(visit: (key: string, value: Uint8Array | undefined) => void): void {
    this.#changes.forEach((key, value) => {
      visit(key, value === DELETED ? undefined : value);
    });
  }

  *[Symbol.iterator](): Generator<Change> {
    for (const [key, value] of this.#changes.entries()) yield [key, value === DELETED ? undefined : value];
  }

  writeTo(transaction: StateTransaction): void {
    applyChanges(transaction, this);
  }

  sharesKeyWith(other: Overlay): boolean {
    let isShared = false;
    this.#changes.forEach((key) => {
      isShared ||= other.#changes.get(key) !== undefined;
    });
    return isShared;
  }

  /** Takes over what `later` changed, which stood over this. Nobody may change `later` afterwards. */
  absorb(later: Overlay): void {
    if (later.size <= this.size) {
      for (const [key, value] of later.#changes.entries()) this.#change(key, value);
      return;
    }
    // Only the smaller of the two is copied, because a checkpoint can have many thousand keys.
    const earlier = this.#changes;
    this.#changes = later.#changes;
    this.#bytes = later.#bytes;
    earlier.forEach((key, value) => {
      if (this.#changes.get(key) === undefined) this.#change(key, value);
    });
  }

  #change(key: string, value: Uint8Array): void {
    const before = this.#changes.get(key);
    this.#bytes += value.length + (before === undefined ? key.length : -before.length);
    this.#changes.set(key, value);
  }
}

/**
 * Two ordered lists as one up to the first of `ends`; a change goes before what is below under the same key.
 */
function merge(
  lists: {
    readonly below: readonly Row[];
    readonly changes: readonly Row[];
    readonly reverse: boolean;
    readonly ends: readonly string[];
  },
  visit: (entry: Row) => void,
): void {
  const { below, changes, reverse, ends } = lists;
  const order = (a: string, b: string): number => (reverse ? compareKeys(b, a) : compareKeys(a, b));
  let [at, changeAt] = [0, 0];
  for (;;) {
    const [entry, change] = [below[at], changes[changeAt]];
    if (entry === undefined && change === undefined) return;
    const which = entry === undefined ? 1 : change === undefined ? -1 : order(entry[0], change[0]);
    if (which <= 0) at += 1;
    if (which >= 0) changeAt += 1;
    const next = (which < 0 ? entry : change) as Row;
    if (ends.some((end) => order(next[0], end) > 0)) return;
    if (which < 0) visit(next);
    else if (next[1] !== DELETED) visit([next[0], next[1].slice()]);
  }
}
