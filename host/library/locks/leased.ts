/** What the locks of Redis and ZooKeeper share: the holder's side of a lease, and waits that can be ended. */
import { TardigradeError } from "../../../protocols/error.ts";
import type { Lock } from "../../cluster/coordination/coordination.ts";
import { KeptLease } from "../../cluster/coordination/kept-lease.ts";
import type { Clock, Random } from "../../io/seams.ts";

const CLOCK_SHARE = 0.05;

export interface LockSeams {
  readonly clock: Clock;
  readonly random: Random;
}

export interface Claim {
  /** Gives the token. The lease counts from before this call. */
  take(): Promise<number>;
  /** False when the server says that it is another's, or nobody's. */
  renew(): Promise<boolean>;
  giveBack(): Promise<void>;
}

export class Leases {
  readonly #seams: LockSeams;
  readonly #held = new Set<KeptLease>();
  readonly #closing = new AbortController();
  readonly #name: string;
  #count = 0;

  constructor(seams: LockSeams) {
    this.#seams = seams;
    this.#name = Array.from(seams.random.bytes(12), (byte) => byte.toString(16).padStart(2, "0")).join("");
  }

  /** No other claim of any process has it. */
  newOwner(): string {
    this.#count += 1;
    return `${this.#name}-${this.#count}`;
  }

  /** Aborts with `given`, or at close(). */
  signal(given: AbortSignal | undefined): AbortSignal {
    return given === undefined ? this.#closing.signal : AbortSignal.any([given, this.#closing.signal]);
  }

  async hold({ take, renew, giveBack }: Claim, ttlMs: number): Promise<Lock> {
    const keepAlive = async (): Promise<void> => {
      if (!(await renew())) throw new TardigradeError("KV_REFUSED", "The lock was lost.");
    };
    const { clock, random } = this.#seams;
    const store = { grantLease: take, keepAlive, revokeLease: giveBack };
    const lease = await KeptLease.grant(
      { clock, random, store, clockShare: CLOCK_SHARE, held: this.#held },
      { ttlMs },
    );
    return Object.assign(lease, { token: lease.id });
  }

  /** Until the time is over, `signal` aborts, or `begin` calls back. */
  wait(ms: number, signal: AbortSignal, begin?: (wake: () => void) => void): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        stop();
        own.removeEventListener("abort", wake);
        resolve();
      };
      // Node warns of more than ten listeners on one signal.
      const own = AbortSignal.any([signal]);
      const stop = this.#seams.clock.alarm(signal.aborted ? 0 : ms, wake);
      own.addEventListener("abort", wake);
      begin?.(wake);
    });
  }

  async close(): Promise<void> {
    this.#closing.abort(new TardigradeError("LINK_DOWN", "This lock client was closed."));
    await Promise.all([...this.#held].map((lease) => lease.close()));
  }
}
