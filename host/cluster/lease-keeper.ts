/**
 * Does the leader's work for leases: it answers renewals, gives the log its time, and ends leases.
 *
 * In the log, a renewed lease waits for the next tick and counts its life from there (kv/leases.ts). Renewing
 * a lease that still waits changes nothing, so a linearizable read can confirm that renewal without a write.
 * The leader therefore writes no ticks while every holder is punctual, and all leases keep waiting.
 *
 * ```
 *   every lease was renewed here lately    no ticks, and renewals are reads
 *   a lease is new, inherited or late      ticks, so that it ages even if the leader keeps changing
 *   a lease's whole time has passed        this leader revokes it
 * ```
 * A later leader, of any version, finds the leases waiting and gives each its whole time. It needs nothing
 * from this leader's memory. etcd's lessor also renews in memory, and starts all leases anew in each term.
 */
import type { TardigradeError } from "../../protocols/error.ts";
import type { Clock } from "../io/seams.ts";
import type { ConsensusDriver } from "./driver/driver.ts";
import { type ProposalListener, refusal } from "./driver/proposals.ts";
import { encodeCommand, type KvCommand } from "./kv/command.ts";
import { CommandReader } from "./kv/command-reader.ts";
import type { KvMachine } from "./kv/machine.ts";
import { KV_CODES, KV_OPS, type KvResult, KvResults } from "./kv/result.ts";

/** A lease is late after half of its time, or after this. A change of leader adds no more to its life. */
const LATE_MS_MAX = 5_000;
/** One of this many renewals is written anyway. It keeps the client's session, and it tests the disks. */
const RENEWALS_A_WRITE = 32;
/** A renewal may wait for the next heartbeat for this share of its lease's time. */
const PATIENCE_SHARE = 1 / 16;
/** The most leases that are revoked together. The others follow when those are gone. */
const REVOCATIONS_MAX = 64;

export interface LeaseKeeperParts {
  readonly driver: Pick<ConsensusDriver<KvResults>, "propose" | "read" | "isLeader" | "hasSoleProposer">;
  readonly machine: KvMachine;
  readonly clock: Clock;
}

/** A keeper serves one term of one leader. */
export class LeaseKeeper {
  readonly #driver: LeaseKeeperParts["driver"];
  readonly #machine: KvMachine;
  readonly #clock: Clock;
  readonly #command = new CommandReader();
  /** For each lease, when its last renewal arrived in this term, and how many came before that. */
  readonly #renewals = new Map<number, { readonly arrivedMs: number; readonly count: number }>();
  /** The renewals that wait for their read. */
  readonly #reading = new Set<{ readonly listener: ProposalListener<KvResults> }>();
  /** The log's time, and this clock's, at this leader's first tick. */
  #base: { readonly logMs: number; readonly clockMs: number } | undefined;
  /** The number of ticks and revocations that are proposed and not yet applied. */
  #writes = 0;
  #isClosed = false;

  constructor({ driver, machine, clock }: LeaseKeeperParts) {
    this.#driver = driver;
    this.#machine = machine;
    this.#clock = clock;
  }

  /** Must see each command before it is proposed. Returns true for a renewal that it answers itself. */
  takes(command: Uint8Array, listener: ProposalListener<KvResults>): boolean {
    const isRenewal =
      command[1] === KV_OPS["lease-keep-alive"] && this.#command.read(command) === KV_CODES.OK;
    if (!isRenewal || !this.#driver.hasSoleProposer) return false;
    const lease = this.#machine.lease(this.#command.lease);
    if (lease === undefined) {
      // The state may be unreadable for a moment, and the time of an earlier renewal must not end the lease.
      this.#renewals.delete(this.#command.lease);
      return false;
    }
    const count = (this.#renewals.get(lease.id)?.count ?? -1) + 1;
    this.#renewals.set(lease.id, { arrivedMs: this.#clock.monotonicMs(), count });
    if (count % RENEWALS_A_WRITE === 0 || !this.#keepsWaiting(lease.id)) return false;
    const read = this.#driver.read(lease.ttlMs * PATIENCE_SHARE);
    const renewal = { listener };
    const copy = Uint8Array.from(command);
    this.#reading.add(renewal);
    const finish = (isConfirmed: boolean): void => {
      if (!this.#reading.delete(renewal)) return;
      if (isConfirmed) this.#confirm(listener);
      else this.#propose(copy, listener);
    };
    read.then(
      () => finish(this.#keepsWaiting(lease.id)),
      () => finish(false),
    );
    return true;
  }

  /** Revokes the leases whose time is over, and writes a tick unless all holders are punctual. */
  look(): void {
    if (this.#writes > 0 || this.#isClosed || !this.#driver.isLeader) return;
    const nowMs = this.#clock.monotonicMs();
    let punctual = 0;
    let hasMore = false;
    for (const [id, { arrivedMs }] of this.#renewals) {
      const ttlMs = this.#machine.lease(id)?.ttlMs;
      const silentMs = nowMs - arrivedMs;
      if (ttlMs === undefined) this.#renewals.delete(id);
      else if (silentMs < Math.min(ttlMs / 2, LATE_MS_MAX)) punctual += 1;
      else if (this.#writes >= REVOCATIONS_MAX) hasMore = true;
      else if (silentMs >= ttlMs) this.#write({ op: "lease-revoke", lease: id });
    }
    if (punctual === this.#machine.meta.leases) return;
    this.#write({ op: "tick", timeMs: this.#logTimeAt(nowMs) }, ({ more }) => {
      if (more || hasMore) queueMicrotask(() => this.look());
    });
  }

  /** Ends the term. The next leader may confirm the open reads, which says nothing about its own ticks. */
  close(): void {
    this.#isClosed = true;
    const open = [...this.#reading];
    this.#reading.clear();
    for (const { listener } of open) listener.failed(refusal("RAFT_NOT_LEADER"));
  }

  /** A tick on its way may bear a time from before the renewal, and the lease would count from that. */
  #keepsWaiting(lease: number): boolean {
    return this.#writes === 0 && this.#machine.lease(lease)?.isWaiting === true;
  }

  #confirm(listener: ProposalListener<KvResults>): void {
    const { revision, appliedIndex } = this.#machine;
    const results = new KvResults(1);
    const op = KV_OPS["lease-keep-alive"];
    results.set(0, { code: KV_CODES.OK, op, revision, value: 0, count: 0, more: false });
    listener.applied(results, 0, appliedIndex);
  }

  #logTimeAt(clockMs: number): number {
    // The time that the leaders before have given goes on; it may stand a little, and never jumps ahead.
    // A new leader may apply their last ticks only after it has sent its first, above all after a power cut.
    const logMs = this.#machine.timeMs;
    if (this.#base === undefined || logMs > this.#base.logMs + clockMs - this.#base.clockMs)
      this.#base = { logMs, clockMs };
    return Math.floor(this.#base.logMs + clockMs - this.#base.clockMs);
  }

  /** The next look repeats a write that has failed. */
  #write(command: KvCommand, onApplied?: (result: KvResult) => void): void {
    this.#writes += 1;
    this.#propose(encodeCommand(command), {
      applied: (results, slot) => {
        this.#writes -= 1;
        onApplied?.(results.at(slot));
      },
      failed: () => {
        this.#writes -= 1;
      },
    });
  }

  #propose(command: Uint8Array, listener: ProposalListener<KvResults>): void {
    try {
      this.#driver.propose(command, listener);
    } catch (error) {
      listener.failed(error as TardigradeError);
    }
  }
}
