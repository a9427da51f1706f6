/**
 * All that touches a node's machine, one thing after the other: applying entries, making snapshots and taking
 * them over. What fails in the state store is tried again until the node stops.
 *
 * Entries are applied when they are committed and durable here, so that the state is never ahead of the log.
 * They are kept until half of the log is used; then the state is made durable, and the older three quarters
 * of what is applied go. A peer that needs them is sent a snapshot.
 */
import { decodeBatch } from "./batch.ts";
import { Compaction } from "./compaction.ts";
import type { Consensus } from "./consensus.ts";
import type { Fitness } from "./fitness.ts";
import { DRIVER_DEFAULTS, type DriverOptions } from "./options.ts";
import type { Proposals } from "./proposals.ts";
import type { ReadQueue } from "./reads.ts";
import { SnapshotExchange } from "./snapshot-exchange.ts";

/** What the driver lends. */
export interface ApplierParts<Results> {
  readonly consensus: Consensus;
  readonly options: DriverOptions<Results>;
  readonly electionMs: number;
  readonly proposals: Proposals<Results>;
  readonly reads: ReadQueue;
  readonly fitness: Fitness;
  isStopped(): boolean;
  /** Asks for a round. */
  wake(): void;
  /** A change of the members was applied. */
  onMembers(): void;
  onFatal(error: Error): void;
}

export class Applier<Results> {
  readonly snapshots: SnapshotExchange;
  readonly #parts: ApplierParts<Results>;
  readonly #compaction: Compaction;
  #working: Promise<void> | undefined;

  constructor(parts: ApplierParts<Results>) {
    const { consensus, options, electionMs, isStopped } = parts;
    const { machine, logger } = options;
    this.#parts = parts;
    this.snapshots = new SnapshotExchange({
      ...{ consensus, machine, options, electionMs, isStopped },
      retried: (what, work) => this.#withRetry(what, work),
    });
    this.#compaction = new Compaction({
      ...{ consensus, lookMs: electionMs },
      flush: async () => {
        await this.#withRetry("flush", () => machine.flush());
        return !isStopped();
      },
      sendingIndex: () => this.snapshots.sendingIndex,
      onError: (error) => {
        if (!isStopped()) logger?.warn("compacting the Raft log failed, and will be retried", { error });
      },
    });
  }

  /** The work that is under way, if any. */
  get working(): Promise<void> | undefined {
    return this.#working;
  }

  tick(nowMs: number): void {
    this.snapshots.expire(nowMs);
    this.#compaction.tick(nowMs);
  }

  /** Begins with what is due, unless work is under way. */
  applyMore(): void {
    if (this.#working !== undefined || !this.#hasWork()) return;
    const { isStopped, wake, onFatal } = this.#parts;
    this.#working = this.#work()
      .catch(onFatal)
      .then(() => {
        this.#working = undefined;
        // Work that came between the last look and now.
        if (!isStopped() && this.#hasWork()) wake();
      });
  }

  #hasWork(): boolean {
    const { consensus, options } = this.#parts;
    const { hasCome, isWanted } = this.snapshots;
    return hasCome || isWanted || consensus.node.applicable > options.machine.appliedIndex;
  }

  async #work(): Promise<void> {
    const { options, proposals, isStopped, wake, onMembers } = this.#parts;
    // Behind the round's sync and messages, which begin a microtask later: it applies while the disk works.
    await Promise.resolve();
    while (!isStopped() && this.#hasWork()) {
      if (this.snapshots.hasCome) {
        if (await this.snapshots.install()) onMembers();
        // What it covers is never applied here.
        proposals.failUpTo(options.machine.appliedIndex, "RAFT_OUTCOME_UNKNOWN");
      } else if (this.snapshots.isWanted) await this.snapshots.make();
      else await this.#applyBatch();
      wake();
    }
  }

  async #applyBatch(): Promise<void> {
    const { consensus, options, proposals, reads, isStopped, onMembers } = this.#parts;
    const { node } = consensus;
    const { machine } = options;
    const from = machine.appliedIndex + 1;
    const { run } = node.entries(from, node.applicable);
    const { entries, hasConfiguration } = decodeBatch(run, from);
    const results = await this.#withRetry("apply", () => machine.apply(entries));
    if (results === undefined) return;
    options.onApplied?.(entries);
    if (isStopped()) return;
    node.setApplied(from + entries.length - 1);
    proposals.applied(entries, results);
    reads.applied(machine.appliedIndex);
    if (hasConfiguration) onMembers();
    this.#compaction.whenFull();
  }

  /** Undefined when the node stopped meanwhile. */
  async #withRetry<T>(what: string, work: () => Promise<T>): Promise<T | undefined> {
    const { options, fitness, isStopped } = this.#parts;
    while (!isStopped()) {
      try {
        const result = await work();
        fitness.succeeded(what);
        return result;
      } catch (error) {
        if (isStopped()) break;
        fitness.failed(what);
        options.meter?.count("tardigrade_raft_state_failures_total", { operation: what });
        options.logger?.error("writing to the state store failed, and will be retried", {
          operation: what,
          error,
        });
        await this.#delay(options.retryMs ?? DRIVER_DEFAULTS.retryMs);
      }
    }
    return undefined;
  }

  #delay(ms: number): Promise<void> {
    return new Promise((resolve) => this.#parts.options.clock.alarm(ms, resolve, { background: true }));
  }
}
