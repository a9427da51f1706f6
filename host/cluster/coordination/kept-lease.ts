/**
 * A lease that is renewed until it is closed or lost. Its holder believes in it from before the request that
 * granted or renewed it, for its time less what clocks may drift apart; the store counts from when it applied
 * that request, so the holder's belief ends first.
 *
 * ```
 *   holder   asks ──────────── believes ─────────────► lost
 *   store          applies ─────────────── time ────────────────► ends: others may hold
 * ```
 */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { type PolicyRandom, whole } from "../../core/policy/policy.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import type { KvClient } from "../client/kv-client.ts";
import type { Lease, LeaseOptions } from "./coordination.ts";

export type LeaseStore = Pick<KvClient, "grantLease" | "keepAlive" | "revokeLease">;

export interface LeaseParts {
  readonly store: LeaseStore;
  readonly clock: Clock;
  readonly random: PolicyRandom;
  /** Part of the lease's time that clocks may drift apart in. */
  readonly clockShare: number;
  /** Those that were granted and have not ended. */
  readonly held: Set<KeptLease>;
}

const TTL_MS = 10_000;
const RENEWALS = 4;

export class KeptLease implements Lease {
  readonly id: number;
  readonly #parts: LeaseParts;
  readonly #ttlMs: number;
  readonly #listeners = new Set<() => void>();
  #untilMs: number;
  #state: "held" | "lost" | "closed" = "held";
  #alarm: Dispose = () => undefined;

  private constructor(parts: LeaseParts, grant: { readonly id: number; ttlMs: number; untilMs: number }) {
    this.id = grant.id;
    this.#parts = parts;
    this.#ttlMs = grant.ttlMs;
    this.#untilMs = grant.untilMs;
    parts.held.add(this);
    this.#keepUp();
  }

  /** Rejects with TIMED_OUT when the answer comes so late that the lease may have ended. */
  static async grant(parts: LeaseParts, { ttlMs = TTL_MS }: LeaseOptions = {}): Promise<KeptLease> {
    whole("coordination", "ttlMs", ttlMs, { min: 1_000, max: 600_000 });
    const untilMs = passedMs(parts.clock) + ttlMs * (1 - parts.clockShare);
    const id = await parts.store.grantLease(ttlMs);
    const lease = new KeptLease(parts, { id, ttlMs, untilMs });
    if (lease.isHeld) return lease;
    void lease.close();
    throw leaseEnded();
  }

  get isHeld(): boolean {
    return this.#state === "held" && passedMs(this.#parts.clock) < this.#untilMs;
  }

  onLost(listener: () => void): Dispose {
    const own = (): void => listener();
    if (this.#state === "lost") own();
    else this.#listeners.add(own);
    return () => this.#listeners.delete(own);
  }

  async close(): Promise<void> {
    if (this.#state !== "held") return;
    this.#end("closed");
    await this.#revoke();
  }

  #keepUp(): void {
    const { clock, random } = this.#parts;
    const everyMs = (this.#ttlMs / RENEWALS) * (0.75 + random.u32() / 2 ** 33);
    // The end is told of when it comes.
    const inMs = Math.min(everyMs, Math.max(0.001, this.#untilMs - passedMs(clock)));
    this.#alarm = clock.alarm(
      inMs,
      () => {
        if (!this.isHeld) {
          this.#lost();
          return;
        }
        void this.#renew();
        this.#keepUp();
      },
      { background: true },
    );
  }

  async #renew(): Promise<void> {
    const untilMs = passedMs(this.#parts.clock) + this.#ttlMs * (1 - this.#parts.clockShare);
    try {
      await this.#parts.store.keepAlive(this.id);
      // Once nobody believes in it any more, what it was for may have been let go.
      if (this.isHeld) this.#untilMs = Math.max(this.#untilMs, untilMs);
    } catch (error) {
      // Other failures are tried again, until its time is over.
      if (error instanceof TardigradeError && error.code === "KV_REFUSED") this.#lost();
    }
  }

  #lost(): void {
    if (this.#state !== "held") return;
    const listeners = [...this.#listeners];
    this.#end("lost");
    for (const listener of listeners) {
      try {
        listener();
      } catch (error) {
        void Promise.reject(error);
      }
    }
    // A renewal that was under way may lengthen it yet. What must still be ended here has the store's time.
    const { clock, clockShare } = this.#parts;
    clock.alarm(this.#ttlMs * clockShare, () => void this.#revoke(), { background: true });
  }

  #end(state: "lost" | "closed"): void {
    this.#state = state;
    this.#parts.held.delete(this);
    this.#alarm();
    this.#listeners.clear();
  }

  async #revoke(): Promise<void> {
    // It ends by itself where that fails.
    await this.#parts.store.revokeLease(this.id).catch(ignoring(OUTAGES, "KV_REFUSED"));
  }
}

export function leaseEnded(): TardigradeError {
  return new TardigradeError(
    "TIMED_OUT",
    "The lease expired before the store answered. Check that a majority of its nodes is running.",
    { context: { component: "coordination" } },
  );
}

/** Time that others have had, too: a machine that sleeps may stop its monotonic clock. */
function passedMs(clock: Clock): number {
  return clock.monotonicMs() + (clock.sleptMs?.() ?? 0);
}
