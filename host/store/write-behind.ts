/**
 * A state store whose transactions are kept in memory and written to the store below it many at a time, in
 * one transaction there. For state that a durable log can rebuild: after a crash the store below holds an
 * earlier whole state, as before, only a little earlier. A commit of LMDB costs some 200 us and its sync
 * competes with the log's for the disk; a key that changes in each transaction is written once.
 *
 * ```
 *   get, range ─► changes in memory ─► changes being written ─► store below
 *   transaction ─► changes in memory ── bound reached, time over, flush() ─► one transaction below
 * ```
 * Transactions go on while a write is under way. Bounds: so many changed keys or bytes; the transaction that
 * goes beyond waits for a write. When that fails, the transaction is refused and nothing of it is kept; what
 * was taken before stays in memory, visible, and is written the next time.
 */
import { handledElsewhere } from "../../protocols/dropped-errors.ts";
import type { Clock, Dispose } from "../io/seams.ts";
import { Overlay } from "./overlay.ts";
import {
  applyChanges,
  type Change,
  commitTo,
  type StateReader,
  type StateStore,
  type StateTransaction,
} from "./state-store.ts";

export interface WriteBehindOptions {
  /** Store below; it is not closed by this one. */
  readonly store: StateStore;
  readonly clock: Clock;
  /** Changed keys kept in memory; 4,096 by default. */
  readonly keysMax?: number;
  /** Bytes of keys and values kept in memory; 1 MiB by default. One transaction may bring more. */
  readonly bytesMax?: number;
  /** Nothing is kept in memory alone for longer; 1 s by default. */
  readonly delayMs?: number;
}

export function writeBehind(options: WriteBehindOptions): StateStore {
  return new WriteBehind(options);
}

class WriteBehind implements StateStore {
  readonly #below: StateStore;
  readonly #clock: Clock;
  readonly #keysMax: number;
  readonly #bytesMax: number;
  readonly #delayMs: number;
  #changes: Overlay;
  #writing: Promise<void> | undefined;
  #alarm: Dispose | undefined;
  #closed = false;

  constructor({ store, clock, keysMax = 4096, bytesMax = 1024 * 1024, delayMs = 1000 }: WriteBehindOptions) {
    this.#below = store;
    this.#clock = clock;
    this.#keysMax = keysMax;
    this.#bytesMax = bytesMax;
    this.#delayMs = delayMs;
    this.#changes = new Overlay(store);
  }

  get(key: string): Uint8Array | undefined {
    this.#mustBeOpen();
    return this.#changes.get(key);
  }

  range(options: Parameters<StateReader["range"]>[0]): Iterable<readonly [string, Uint8Array]> {
    this.#mustBeOpen();
    return this.#changes.range(options);
  }

  async transaction(
    work: (transaction: StateTransaction) => void,
    options?: { readonly isLarge?: boolean },
  ): Promise<void> {
    this.#mustBeOpen();
    if (options?.isLarge === true) {
      while (this.#changes.size > 0 || this.#writing !== undefined) await this.#write();
      return this.#below.transaction(work, options);
    }
    if (this.#isAtBound) await this.#write();
    this.#mustBeOpen();
    this.#changes.transact(work);
    if (this.#changes.size > 0) this.#arm();
  }

  async commit(changes: Iterable<Change>): Promise<void> {
    if (!(changes instanceof Overlay))
      return this.transaction((transaction) => applyChanges(transaction, changes));
    if (this.#isAtBound) await this.#write();
    this.#mustBeOpen();
    this.#changes.absorb(changes);
    if (this.#changes.size > 0) this.#arm();
  }

  get #isAtBound(): boolean {
    return this.#changes.size >= this.#keysMax || this.#changes.bytes >= this.#bytesMax;
  }

  usedBytes(): number {
    return this.#below.usedBytes?.() ?? 0;
  }

  async flush(): Promise<void> {
    this.#mustBeOpen();
    await this.#write();
    await this.#below.flush();
  }

  /** What is in memory goes to the store below, which stays open. */
  async close(): Promise<void> {
    if (this.#closed) return;
    try {
      await this.#write();
    } finally {
      this.#closed = true;
      this.#alarm?.();
    }
  }

  /** Everything changed before the call is in the store below when this resolves. */
  async #write(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
    this.#alarm?.();
    this.#alarm = undefined;
    const written = this.#changes;
    if (written.size === 0) return;
    this.#changes = new Overlay(written);
    const done = commitTo(this.#below, written).then(
      () => {
        this.#changes.below = this.#below;
      },
      (error: unknown) => {
        written.absorb(this.#changes);
        this.#changes = written;
        throw error;
      },
    );
    // Who waits for its end hears of a failure by his own write.
    this.#writing = done.catch(handledElsewhere).then(() => {
      this.#writing = undefined;
    });
    await Promise.all([done, this.#writing]);
  }

  #arm(): void {
    this.#alarm ??= this.#clock.alarm(
      this.#delayMs,
      () => {
        this.#alarm = undefined;
        if (this.#closed) return;
        // A store that cannot be written is told of where a bound is reached.
        this.#write().catch(() => this.#arm());
      },
      { background: true },
    );
  }

  #mustBeOpen(): void {
    if (this.#closed) throw new Error("the state store is closed");
  }
}
