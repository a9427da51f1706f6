/** One interface for locks, whatever server keeps them. */
import { TardigradeError } from "../../../protocols/error.ts";
import { checkOptions, type Kinds } from "../../core/policy/options.ts";
import { argument } from "../../core/policy/policy.ts";
import type { Coordination, Lock, WaitOptions } from "../coordination/coordination.ts";

export type LockSource = Pick<Coordination, "lock" | "close">;

const NAME_CHARS_MAX = 128;
const OPTIONS: Kinds<WaitOptions> = { ttlMs: "number", signal: "object" };

/** Renewed until it is released or lost. */
export interface HeldLock extends AsyncDisposable {
  /** Fencing token: above that of each holder before. Give it to what you write to. */
  readonly token: number;
  /** Aborts with LOCK_LOST when another may hold it. */
  readonly signal: AbortSignal;
  /** By the clock: false after a pause even before the signal has had its turn. */
  readonly isHeld: boolean;
  /** Never rejects: where the server cannot be reached, the lock ends by itself. */
  release(): Promise<void>;
}

export class Locks {
  readonly #source: LockSource;
  /** Aborts the signal of each that is held. */
  readonly #held = new Set<() => void>();

  constructor(source: LockSource) {
    this.#source = source;
  }

  /**
   * Waits until it has the lock, or `signal` aborts. Rejects with TIMED_OUT when the server is out of reach.
   */
  async acquire(name: string, options: WaitOptions = {}): Promise<HeldLock> {
    checkOptions("locks", options, OPTIONS);
    if (typeof name !== "string" || name === "" || name.length > NAME_CHARS_MAX || !name.isWellFormed())
      throw argument("locks", `A lock's name must be a string of 1 to ${NAME_CHARS_MAX} characters.`);
    return new Held(name, await this.#source.lock(name, options), this.#held);
  }

  /** Holds the lock while `work` runs. Rejects with LOCK_LOST when it did not last until the end. */
  async using<T>(
    name: string,
    work: (lock: HeldLock) => T | Promise<T>,
    options: WaitOptions = {},
  ): Promise<T> {
    const lock = await this.acquire(name, options);
    try {
      const result = await work(lock);
      if (!lock.isHeld) throw lost(name);
      return result;
    } finally {
      await lock.release();
    }
  }

  /** Ends all waits, aborts the holders' signals, and gives their locks back. */
  async close(): Promise<void> {
    for (const abort of this.#held) abort();
    await this.#source.close();
  }
}

class Held implements HeldLock {
  readonly token: number;
  readonly #lock: Lock;
  readonly #controller = new AbortController();
  readonly #forget: () => void;

  constructor(name: string, lock: Lock, all: Set<() => void>) {
    const abort = (): void => {
      all.delete(abort);
      this.#controller.abort(lost(name));
    };
    this.token = lock.token;
    this.#lock = lock;
    this.#forget = () => all.delete(abort);
    all.add(abort);
    lock.onLost(abort);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }
  get isHeld(): boolean {
    return this.#lock.isHeld;
  }
  release(): Promise<void> {
    this.#forget();
    return this.#lock.close();
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

function lost(name: string): TardigradeError {
  const message = `The lock "${name}" is no longer held, and another process may have it. Stop the work, and acquire the lock again.`;
  return new TardigradeError("LOCK_LOST", message, { context: { component: "locks" } });
}
