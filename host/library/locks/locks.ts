/** One interface for locks, whatever server keeps them. */
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Coordination, Lock, WaitOptions } from "../../cluster/coordination/coordination.ts";
import { checkOptions, type Kinds } from "../../core/policy/options.ts";
import { argument } from "../../core/policy/policy.ts";
import { observed } from "../../core/telemetry.ts";

export type LockSource = Pick<Coordination, "lock" | "close">;

const NAME_CHARS_MAX = 128;
const OPTIONS: Kinds<WaitOptions> = { ttlMs: "number", signal: "object" };

/** A lock that you hold. It is renewed automatically until it is released or lost. */
export interface HeldLock extends AsyncDisposable {
  /** The fencing token, which is higher than that of every earlier holder. Send it with each write. */
  readonly token: number;
  /** Aborts with LOCK_LOST as soon as another process could hold the lock. */
  readonly signal: AbortSignal;
  /**
   * Whether the lock is still held. It checks the clock, so after a pause it turns false even before `signal`
   * aborts.
   */
  readonly isHeld: boolean;
  /** Releases the lock. It never rejects: if the server is unreachable, the lock expires by itself. */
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
   * Waits until it has the lock, or until `signal` aborts. Rejects with TIMED_OUT if the server is
   * unreachable.
   */
  async acquire(name: string, options: WaitOptions = {}): Promise<HeldLock> {
    check(name, options);
    const lock = await observed({ part: "lock", operation: "acquire", id: name }, () =>
      this.#source.lock(name, options),
    );
    return new Held(name, lock, this.#held);
  }

  /**
   * Takes the lock if it is free, and otherwise resolves with undefined. It waits only for the server, and
   * rejects with TIMED_OUT if that is unreachable.
   */
  async tryAcquire(name: string, options: WaitOptions = {}): Promise<HeldLock | undefined> {
    check(name, options);
    const resultOf = (lock: unknown): string => (lock === undefined ? "busy" : "ok");
    const lock = await observed({ part: "lock", operation: "acquire", id: name, resultOf }, () =>
      this.#lockIfFree(name, options),
    );
    return lock && new Held(name, lock, this.#held);
  }

  /** Holds the lock while `work` runs. Rejects with LOCK_LOST if the lock was lost before the work ended. */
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

  /** Cancels all waits, aborts the signals of all held locks, and releases those locks. */
  async close(): Promise<void> {
    for (const abort of this.#held) abort();
    await this.#source.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #lockIfFree(name: string, options: WaitOptions): Promise<Lock | undefined> {
    const busy = new AbortController();
    const signal = AbortSignal.any([busy.signal, ...(options.signal ? [options.signal] : [])]);
    try {
      return await this.#source.lock(name, { ...options, signal, onBusy: () => busy.abort() });
    } catch (error) {
      if (busy.signal.aborted && error === busy.signal.reason) return undefined;
      throw error;
    }
  }
}

class Held implements HeldLock {
  readonly token: number;
  readonly #lock: Lock;
  readonly #controller = new AbortController();
  readonly #forget: () => void;

  constructor(name: string, lock: Lock, all: Set<() => void>) {
    const held = Promise.withResolvers<void>();
    // The holder learns of a loss through the signal.
    observed({ part: "lock", operation: "hold", id: name }, () => held.promise).catch(handledElsewhere);
    const abort = (): void => {
      all.delete(abort);
      this.#controller.abort(lost(name));
      held.reject(this.signal.reason);
    };
    this.token = lock.token;
    this.#lock = lock;
    this.#forget = () => {
      all.delete(abort);
      held.resolve();
    };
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

function check(name: string, options: WaitOptions): void {
  checkOptions("locks", options, OPTIONS);
  if (typeof name !== "string" || name === "" || name.length > NAME_CHARS_MAX || !name.isWellFormed())
    throw argument("locks", `A lock's name must be a string of 1 to ${NAME_CHARS_MAX} characters.`);
}

function lost(name: string): TardigradeError {
  const message = `The lock "${name}" is no longer held, and another process may have it. Stop the work, and acquire the lock again.`;
  return new TardigradeError("LOCK_LOST", message, { context: { component: "locks" } });
}
