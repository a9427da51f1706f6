/**
 * A replica of PBFT with no more around it than its tests need: a journal that a crash cuts short, and a
 * state that is a checksum of what was applied. A request is a word of eight bytes, and the client's
 * signature of it.
 */

import { type Checkpoint, CLIENT, Pbft, requestsOf } from "../../../host/core/pbft.ts";
import { simulatedSigner } from "../../../host/simulation/workloads/cluster/signers.ts";
import { crc32 } from "../../../protocols/crc.ts";

export const TIMES = { timeoutMs: 200, heartbeatMs: 40 } as const;

const client = simulatedSigner(CLIENT, 4);

export interface ReplicaOptions {
  readonly id: number;
  readonly replicas: number;
  readonly period: number;
  readonly module?: WebAssembly.Module | undefined;
}

export function requestOf(word: string): Uint8Array {
  const bytes = new TextEncoder().encode(word.padEnd(8));
  return Uint8Array.of(...bytes, ...client.sign(bytes).subarray(0, 8));
}

function isRequest(request: Uint8Array): boolean {
  return request.length === 16 && client.verify(CLIENT, request.subarray(0, 8), request.subarray(8));
}

export function wordsOf(batch: Uint8Array): string[] {
  return requestsOf(batch).map((request) => String.fromCharCode(...request.subarray(0, 8)).trim());
}

export class Replica {
  readonly id: number;
  node: Pbft;
  applied = 0;
  #sum = 0;
  readonly #options: ReplicaOptions;
  #view = 0;
  #journal: { readonly chunk: Uint8Array; readonly last: number }[] = [];
  #trimmedAt = 0;
  /** Sums of the state by slot, as they are on the disk. */
  readonly checkpoints = new Map<number, number>();
  #dueCheckpoints: (readonly [sequence: number, sum: number])[] = [];

  constructor(options: ReplicaOptions) {
    this.id = options.id;
    this.#options = options;
    this.node = this.restart(0);
  }

  /** What was not synced is gone. */
  restart(nowMs: number): Pbft {
    const { id, replicas, period, module } = this.#options;
    this.node = new Pbft({
      signer: simulatedSigner(id, replicas),
      isRequest,
      period,
      batchBytes: 1024,
      module,
    });
    this.node.restore(
      this.#view,
      this.#journal.map(({ chunk }) => chunk),
    );
    this.applied = Math.max(0, ...this.checkpoints.keys());
    this.#sum = this.checkpoints.get(this.applied) ?? 0;
    this.#dueCheckpoints = [];
    this.node.begin(nowMs, { applied: this.applied, ...TIMES });
    for (const [sequence, sum] of this.checkpoints) this.node.checkpoint(checkpointOf(sequence, sum));
    return this.node;
  }

  /** Makes journal and checkpoints durable, and cuts the journal as the host does. */
  sync(): void {
    const { node } = this;
    const before = this.#journal.length;
    for (let chunk = node.takeJournal(); chunk.length > 0; chunk = node.takeJournal())
      this.#journal.push({ chunk: chunk.slice(), last: node.last });
    if (node.low > this.#trimmedAt) {
      this.#journal = this.#journal.filter(({ last }, at) => at >= before || last > node.low);
      this.#trimmedAt = node.low;
      for (const sequence of this.checkpoints.keys())
        if (sequence < node.low) this.checkpoints.delete(sequence);
    }
    this.#view = node.term;
    node.saved(node.written);
    for (const [sequence, sum] of this.#dueCheckpoints.splice(0)) {
      this.checkpoints.set(sequence, sum);
      node.checkpoint(checkpointOf(sequence, sum));
    }
  }

  apply(onApplied: (sequence: number, words: readonly string[]) => void): void {
    while (this.applied < this.node.commit) {
      this.applied += 1;
      const batch = this.node.batch(this.applied);
      this.#sum = crc32(batch, this.#sum + 1);
      onApplied(this.applied, wordsOf(batch));
      if (this.applied % this.#options.period === 0) this.#dueCheckpoints.push([this.applied, this.#sum]);
    }
  }

  /** Takes the stable state from a peer that has it, when it is behind. */
  fetch(peers: readonly Replica[]): boolean {
    const { stable, commit } = this.node;
    const sum = peers.map(({ checkpoints }) => checkpoints.get(stable)).find((held) => held !== undefined);
    if (commit >= stable || sum === undefined) return false;
    this.applied = stable;
    this.#sum = sum;
    this.#dueCheckpoints = [];
    this.checkpoints.set(stable, sum);
    this.node.checkpoint(checkpointOf(stable, sum));
    return true;
  }
}

function checkpointOf(sequence: number, sum: number): Checkpoint {
  return { sequence, bytes: 4, digest: new Uint8Array(Uint32Array.of(sum, 0, 0, 0, 0, 0, 0, 0).buffer) };
}
