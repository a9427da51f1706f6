/** What gateways that share devices say when they begin, and what they tell. */
import type { CommonOptions } from "../../core/policy/policy.ts";
import type { KvClient } from "../client/kv-client.ts";
import type { Member } from "./membership.ts";

export type OwnershipStore = Pick<KvClient, "put" | "range" | "grantLease" | "keepAlive" | "revokeLease">;

export interface DeviceOwnershipOptions extends CommonOptions {
  readonly kv: OwnershipStore;
  /** Before all keys; those who share devices have the same. 1 to 200 characters, "ownership" by default. */
  readonly prefix?: string;
  /** This gateway: 1 to 63 letters, digits, dots, underscores and dashes. No other that lives may have it. */
  readonly id: string;
  /** Its share beside the others'; above 0, 1,000,000 at most, 1 by default. */
  readonly weight?: number;
  /** After a gateway's death its devices wait for so long, 1,000 to 600,000; 10,000 by default. */
  readonly leaseMs?: number;
  /**
   * How often the lease is renewed within its time, 2 to 20; 4 by default. More ride out a longer outage of
   * the store.
   */
  readonly renewals?: number;
  /** Part of the lease's time that clocks may drift apart in, 0.001 to 0.5; 0.05 by default. */
  readonly clockShare?: number;
  /**
   * Lease of this gateway's last run, as onLease told it, where that run has ended for certain: it is given
   * back at once, instead of waited for.
   */
  readonly formerLease?: number;
  /** Told of each lease before anything is owned under it. */
  readonly onLease?: (lease: number) => void;
  /** Time between reads of the membership, 20 to 60,000; 500 by default. A fifth during a handover. */
  readonly lookMs?: number;
  /** Devices that are served at the moment; release() gets those that go. */
  readonly devices?: () => Iterable<string>;
  /**
   * Devices that only this gateway can reach, such as those at its ports: no other owns them. 256 at most.
   */
  readonly local?: () => Iterable<string>;
  /**
   * Called with devices that are owned no more, as epoch() says already. Resolves when nothing is done for
   * them any more; others wait for it. After a rejection it is called again.
   */
  readonly release?: (devices: readonly string[]) => Promise<void> | void;
}

export interface OwnershipState {
  readonly status: "joining" | "member" | "closed";
  /** Members by the last membership adopted. */
  readonly members: readonly Member[];
  /** False during a handover. */
  readonly isSettled: boolean;
}

export interface OwnershipEvents {
  /** A membership is settled: what it gives to this member may be served. */
  readonly settled: { readonly epoch: number; readonly members: readonly Member[] };
  /**
   * Before a membership is settled: what it gives may be served, unless a member in `waitsFor` may have it.
   */
  readonly gained: { readonly epoch: number; readonly waitsFor: readonly string[] };
  /** Devices went to others. */
  readonly released: { readonly devices: readonly string[] };
  /** The lease is over, and nothing is owned; the member joins again. */
  readonly lost: Record<never, never>;
  /** A failure that is retried: the store's errors, MEMBER_TAKEN, FORMAT_VERSION, release()'s rejection. */
  readonly problem: { readonly error: Error };
}
