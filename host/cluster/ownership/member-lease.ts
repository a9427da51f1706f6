/**
 * Keeps one lease of a member alive. The member believes in it from when it sent the last request that was
 * confirmed, for the lease's time less the share by which clocks may drift apart.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import type { PolicySeams } from "../../core/policy/policy.ts";
import type { DeviceOwnershipOptions } from "./ownership-options.ts";

/** A renewal comes early by up to this share. It is never late, because the store may hold it briefly. */
const JITTER_SHARE = 0.1;

export interface MemberLeaseOptions {
  readonly kv: DeviceOwnershipOptions["kv"];
  readonly id: number;
  readonly leaseMs: number;
  readonly renewals: number;
  readonly clockShare: number;
  /** When the lease was asked for. */
  readonly askedMs: number;
  readonly onRenewed: (dueMs: number) => void;
  readonly onProblem: (error: Error) => void;
  readonly onLost: () => void;
}

export class MemberLease {
  readonly id: number;
  readonly leaseMs: number;
  /** The revision of the member's key. */
  revision = 0;
  readonly #seams: PolicySeams;
  readonly #options: MemberLeaseOptions;
  #untilMs: number;
  #stopAlarm: (() => void) | undefined;
  #isClosed = false;

  constructor(seams: PolicySeams, options: MemberLeaseOptions) {
    this.#seams = seams;
    this.#options = options;
    this.id = options.id;
    this.leaseMs = options.leaseMs;
    this.#untilMs = this.#beliefFrom(options.askedMs);
    this.#keepUp();
  }

  get isBelieved(): boolean {
    return this.#seams.clock.monotonicMs() < this.#untilMs;
  }

  /** Stops renewing it. */
  close(): void {
    this.#isClosed = true;
    this.#stopAlarm?.();
  }

  #beliefFrom(sentMs: number): number {
    return sentMs + this.leaseMs * (1 - this.#options.clockShare);
  }

  #keepUp(): void {
    const { clock, random } = this.#seams;
    const nowMs = clock.monotonicMs();
    const inMs = Math.min(
      (this.leaseMs / this.#options.renewals) * (1 - (JITTER_SHARE * random.u32()) / 2 ** 32),
      // The end is reported when it comes.
      Math.max(0, this.#untilMs - nowMs),
    );
    const renew = (): void => {
      if (!this.isBelieved) return this.#options.onLost();
      void this.#renew(nowMs + inMs);
      this.#keepUp();
    };
    this.#stopAlarm = clock.alarm(inMs, renew, { background: true });
  }

  async #renew(dueMs: number): Promise<void> {
    const { kv, onRenewed, onProblem, onLost } = this.#options;
    const sentMs = this.#seams.clock.monotonicMs();
    try {
      await kv.keepAlive(this.id);
      // An answer that comes when nobody believes in it any more comes too late: what it was for is let go.
      if (this.#isClosed || !this.isBelieved) return;
      this.#untilMs = Math.max(this.#untilMs, this.#beliefFrom(sentMs));
      onRenewed(dueMs);
    } catch (error) {
      if (this.#isClosed) return;
      onProblem(error as Error);
      if (error instanceof TardigradeError && error.code === "KV_REFUSED") onLost();
    }
  }
}
