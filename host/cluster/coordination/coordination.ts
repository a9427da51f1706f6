/**
 * What a gateway asks of the store that the gateways of a site share: values, leases, locks and elections.
 * It is narrow, so that another store can take the place of the replicated one; test/conform has the suite
 * that each must pass.
 *
 * While the store cannot be reached, requests reject with TIMED_OUT, and whether a write was done is then not
 * known; nor is it after KV_SESSION_EXPIRED, for who was away for long. Whoever holds a lease, a lock or an
 * office goes on until `isHeld` is false. That comes before anybody else can hold it: the time counts by the
 * holder's monotonic clock, from before the request that renewed it, and ends earlier than the store's by
 * what clocks may drift apart.
 *
 * A process can stand still between asking `isHeld` and acting. So whatever is done under a lock carries its
 * token, and whoever takes it refuses a lower one than it has seen.
 */
import type { Dispose } from "../../io/seams.ts";

export interface Entry {
  readonly key: string;
  /** Not to be written to. */
  readonly value: Uint8Array;
  /** Of the store when it was put: a later put has a higher one. */
  readonly revision: number;
}

export type Change =
  | ({ readonly type: "put" } & Entry)
  | { readonly type: "delete"; readonly key: string; readonly revision: number }
  /** Changes before this one may not have been told: read anew. */
  | { readonly type: "missed" };

/** Kept alive until it is closed or lost. */
export interface Lease {
  /** False once it may have ended, whether or not onLost() has told. Ask before everything that is done. */
  readonly isHeld: boolean;
  /**
   * Calls once when it is lost, at once when it is already; not after close(). A process that stood still is
   * told when it goes on.
   */
  onLost(listener: () => void): Dispose;
  /** Gives it back. Never rejects: where the store cannot be reached it ends by itself. */
  close(): Promise<void>;
}

export interface Lock extends Lease {
  /** Fencing token: higher than that of each holder before, and never given twice. */
  readonly token: number;
}

export interface Leader {
  /** What it campaigned with. */
  readonly value: Uint8Array;
  readonly token: number;
}

export interface LeaseOptions {
  /** After a holder's death the others wait for so long, 1,000 to 600,000; 10,000 by default. */
  readonly ttlMs?: number;
}

export interface WaitOptions extends LeaseOptions {
  /** Cancels the wait, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

export interface LockOptions extends WaitOptions {
  /** Called before each wait for another holder. To give up instead, abort `signal` in it. */
  readonly onBusy?: () => void;
}

/** Reads see every write that was acknowledged before. Names and values beyond their bounds: ARGUMENT. */
export interface Coordination {
  get(key: string): Promise<Entry | undefined>;
  /** Entries whose keys begin with the prefix, in the order of their keys. */
  list(prefix: string): Promise<readonly Entry[]>;
  /** With a lease, the key is deleted when that ends. Gives the entry's revision. */
  put(key: string, value: Uint8Array, options?: { readonly lease?: Lease }): Promise<number>;
  /** Puts when the key has the expected value; undefined: when there is no such key. False when not. */
  compareAndSet(key: string, expected: Uint8Array | undefined, value: Uint8Array): Promise<boolean>;
  /** False when there was no such key. */
  delete(key: string): Promise<boolean>;
  /**
   * Tells of each change of keys that begin with the prefix, in order and once, from the first `missed` on.
   * That comes when the watch has begun, and again whenever changes may have been lost. A list() that is
   * begun then, and the changes that follow, are the whole state: of what they say of a key, the highest
   * revision counts.
   */
  watch(prefix: string, listener: (change: Change) => void): Dispose;
  lease(options?: LeaseOptions): Promise<Lease>;
  /**
   * Waits in turn, and under a lease of its own: a waiter that dies holds nobody up for longer. Rejects with
   * TIMED_OUT when that lease ends first, because the store could not be reached.
   */
  lock(name: string, options?: LockOptions): Promise<Lock>;
  /** Campaigns: resolves when this one leads. As lock(), with a value that observers see. */
  elect(name: string, value: Uint8Array, options?: WaitOptions): Promise<Lock>;
  /** Who leads, as far as the store knows: it may have lost its office a moment ago. */
  leader(name: string): Promise<Leader | undefined>;
  /** Ends watches and waits, and gives leases back. The store's client stays open. */
  close(): Promise<void>;
}
