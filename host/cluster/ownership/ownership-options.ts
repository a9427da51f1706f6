/** What gateways that share devices say when they begin, and what they tell. */
import type { CommonOptions } from "../../core/policy/policy.ts";
import type { KvClient } from "../client/kv-client.ts";
import type { Member } from "./membership.ts";

export type OwnershipStore = Pick<KvClient, "put" | "range" | "grantLease" | "keepAlive" | "revokeLease">;

export interface DeviceOwnershipOptions extends CommonOptions {
  readonly kv: OwnershipStore;
  /**
   * The prefix of all keys in the store, with 1 to 200 characters (default "ownership"). Programs that share
   * devices must use the same one.
   */
  readonly prefix?: string;
  /**
   * This member's id, with 1 to 63 letters, digits, dots, underscores and dashes. No other running member may
   * have it.
   */
  readonly id: string;
  /**
   * This member's share of the devices, relative to the others. It must be above 0 and at most 1,000,000. The
   * default is 1.
   */
  readonly weight?: number;
  /**
   * How long the devices of a failed member wait for a new owner, from 1,000 to 600,000 ms. The default is
   * 10,000.
   */
  readonly leaseMs?: number;
  /**
   * A shorter lease, from 1,000 ms to `leaseMs`, for as long as the renewals are punctual. The store must be
   * able to elect a new leader within half of this time. By default the lease is always `leaseMs`.
   */
  readonly quickLeaseMs?: number;
  /**
   * How often the lease is renewed within its duration, from 2 to 20 (default 4). More renewals survive a
   * longer outage of the store.
   */
  readonly renewals?: number;
  /**
   * The fraction of the lease time by which clocks may drift apart, from 0.001 to 0.5. The default is 0.05.
   */
  readonly clockShare?: number;
  /**
   * The lease of this member's previous run, as reported by onLease. It is revoked at once, so pass it only
   * if that run has certainly ended.
   */
  readonly formerLease?: number;
  /** Called with each new lease, before any device is owned under it. */
  readonly onLease?: (lease: number) => void;
  /**
   * Milliseconds between two reads of the membership, from 20 to 60,000 (default 500). During a handover it
   * is read five times as often.
   */
  readonly lookMs?: number;
  /**
   * Set this if you watch the store's keys and call look() for each change. A settled membership is then read
   * a tenth as often.
   */
  readonly isWatched?: boolean;
  /** Returns the devices that this member currently serves. Those that move away are passed to release(). */
  readonly devices?: () => Iterable<string>;
  /**
   * Returns up to 256 devices that only this member can reach, such as those on its serial ports. No other
   * member will own them.
   */
  readonly local?: () => Iterable<string>;
  /**
   * Called with devices that this member no longer owns. Resolve when all work for them has finished, because
   * the next owner waits for that. If it rejects, it is called again.
   */
  readonly release?: (devices: readonly string[]) => Promise<void> | void;
}

export interface OwnershipState {
  readonly status: "joining" | "member" | "closed";
  /** The members, according to the membership that this member last adopted. */
  readonly members: readonly Member[];
  /** False during a handover. */
  readonly isSettled: boolean;
}

export interface OwnershipEvents {
  /** A handover has finished, so this member may serve all devices that it owns. */
  readonly settled: { readonly epoch: number; readonly members: readonly Member[] };
  /**
   * A handover is in progress. This member may already serve its new devices, except those that a member in
   * `waitsFor` may still have.
   */
  readonly gained: { readonly epoch: number; readonly waitsFor: readonly string[] };
  /** Devices have moved to other members. */
  readonly released: { readonly devices: readonly string[] };
  /** The lease has expired, so this member owns no devices. It joins again automatically. */
  readonly lost: Record<never, never>;
  /**
   * A failure occurred and will be retried: an error of the store, MEMBER_TAKEN, FORMAT_VERSION, or a
   * rejection of release().
   */
  readonly problem: { readonly error: Error };
}
