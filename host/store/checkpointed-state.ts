/**
 * A state store with two ways to write. What a durable log can rebuild goes through derive(), and stays in
 * memory until the next checkpoint. Everything else goes through transaction(), and reaches the store below
 * at once. Reads see both.
 *
 * ```
 *   derive ──────► unsaved changes ── checkpoint ──┐
 *   transaction ───────────────────────────────────┴─► one transaction of the store below
 * ```
 * A transaction that changes a key with an unsaved change becomes a checkpoint. The store below therefore
 * always holds the derived state as it was at one place in the log.
 *
 * A checkpoint of a large fleet takes seconds. It sets the unsaved changes aside at once, and then encodes
 * them in slices. Deriving and reading go on between the slices, and transactions wait for its end.
 */
import { handledElsewhere } from "../../protocols/dropped-errors.ts";
import { Overlay } from "./overlay.ts";
import {
  commitTo,
  type StateReader,
  type StateStore,
  type StateTransaction,
  type Work,
} from "./state-store.ts";

/** Derived state that its owner keeps in a form of its own, and encodes only for a checkpoint. */
export interface Unencoded {
  /** Returns the value of a key that exists only in memory. Ranges do not list such keys. */
  get(key: string): Uint8Array | undefined;
  /**
   * Sets aside all that is unsaved, and returns the steps that put it into the checkpoint. They must put it as
   * it is now, whatever is derived between them.
   */
  setAside(transaction: StateTransaction): Iterable<Work>;
}

/** A checkpoint takes this many steps between two pauses. */
export const SLICE_STEPS = 200;

export class CheckpointedState implements StateStore {
  readonly #below: StateStore;
  readonly #unencoded: Unencoded;
  /** The store below, with the keys that exist only in memory. */
  readonly #base: StateReader;
  readonly #pause: (() => Promise<void>) | undefined;
  #unsaved: Overlay;
  #last: Promise<void> = Promise.resolve();
  /** After derive() has failed, the owner's memory matches no place in the log, so it must not be saved. */
  #failure: { readonly error: unknown } | undefined;

  constructor(below: StateStore, unencoded: Unencoded, pause?: () => Promise<void>) {
    this.#pause = pause;
    this.#below = below;
    this.#unencoded = unencoded;
    this.#base = {
      get: (key) => unencoded.get(key) ?? below.get(key),
      range: (options) => below.range(options),
    };
    this.#unsaved = new Overlay(this.#base);
  }

  get unsavedBytes(): number {
    return this.#unsaved.bytes;
  }

  get(key: string): Uint8Array | undefined {
    return this.#unsaved.get(key);
  }

  range(options: Parameters<StateReader["range"]>[0]): Iterable<readonly [string, Uint8Array]> {
    return this.#unsaved.range(options);
  }

  derive(work: Work): void {
    if (this.#failure !== undefined) throw this.#failure.error;
    this.#deriveIn(this.#unsaved, work);
  }

  transaction(work: Work): Promise<void> {
    return this.checkpointIf((transaction) => {
      work(transaction);
      return false;
    });
  }

  checkpoint(): Promise<void> {
    return this.#inTurn(() => this.#checkpoint());
  }

  /**
   * Runs a transaction, which is also a checkpoint if `work` returns true. If the store below fails after
   * `work` has run, the changes stay visible, and the next checkpoint saves them.
   */
  checkpointIf(work: (transaction: StateTransaction) => boolean): Promise<void> {
    return this.#inTurn(async () => {
      if (await this.#write(work)) await this.#checkpoint();
    });
  }

  /** Makes the transactions and checkpoints so far durable. It is not a checkpoint itself. */
  async flush(): Promise<void> {
    await this.#last;
    await this.#below.flush();
  }

  usedBytes(): number {
    return this.#below.usedBytes?.() ?? 0;
  }

  /** The store below stays open. */
  close(): Promise<void> {
    return this.#last;
  }

  #inTurn(write: () => Promise<void>): Promise<void> {
    const done = this.#last.then(write);
    this.#last = done.catch(handledElsewhere);
    return done;
  }

  #deriveIn(overlay: Overlay, work: Work): void {
    try {
      overlay.transact(work);
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }

  /** Resolves with true if the changes have joined the unsaved ones, and need a checkpoint. */
  async #write(work: (transaction: StateTransaction) => boolean): Promise<boolean> {
    let written: Overlay | undefined;
    await this.#orKeep(
      () => written,
      () =>
        this.#below.transaction((transaction) => {
          const changes = new Overlay(this.#unsaved);
          if (changes.transact(work) || changes.sharesKeyWith(this.#unsaved))
            return this.derive((unsaved) => changes.writeTo(unsaved));
          // Some stores show a transaction only when its promise resolves.
          written = changes;
          written.below = this.#base;
          this.#unsaved.below = written;
          written.writeTo(transaction);
        }),
    );
    return written === undefined;
  }

  async #checkpoint(): Promise<void> {
    const written = this.#unsaved;
    let steps: Iterable<Work> = [];
    this.derive((transaction) => {
      steps = this.#unencoded.setAside(transaction);
    });
    this.#unsaved = new Overlay(written);
    await this.#orKeep(
      () => written,
      async () => {
        let count = 0;
        for (const step of steps) {
          this.#deriveIn(written, step);
          count += 1;
          if (count % SLICE_STEPS === 0) await this.#pause?.();
        }
        await commitTo(this.#below, written);
      },
    );
  }

  /** If the write fails, its changes become unsaved ones. */
  async #orKeep(changes: () => Overlay | undefined, write: () => Promise<void>): Promise<void> {
    try {
      await write();
    } catch (error) {
      const written = changes();
      written?.absorb(this.#unsaved);
      this.#unsaved = written ?? this.#unsaved;
      throw error;
    } finally {
      this.#unsaved.below = this.#base;
    }
  }
}
